//! `cargo workbook update`: brings a copy to a newer release, and keeps the learner's work.
//!
//! An update needs three versions of the workbook: the release that the copy was made from (the *base*), the
//! copy as it is now, and the newest release. [`plan`] decides what to write. [`backups`] backs up the old
//! files and writes the new ones. No old file is changed before all new files are on disk, and the next
//! update finishes an interrupted one.

mod answers;
mod backups;
mod base;
mod base_release;
mod changelog;
mod embedded_release;
mod file_tree;
pub mod git;
mod handout;
mod merge;
mod new;
mod newest_release;
mod plan;
pub mod sealing;
#[cfg(test)]
mod tests;

use std::path::Path;

use anyhow::{Result, anyhow, ensure};
use colored::Colorize;
use lessons::text;
use repository::{Progress, Repo};
use terminal::say;

use self::backups::Backup;
use self::base::Base;
use self::file_tree::FileTree;
use self::git::{Git, HistoryUpdate};
pub use self::handout::Handout;
pub use self::new::new;
use self::newest_release::{Release, newest};
use self::plan::Plan;

/// Rebuilds the programs that were built from the old files.
type Rebuild = fn(&Repo) -> Result<()>;

/// Updates the copy to the newest release. With `check`, only reports what would happen.
pub fn update(repo: &Repo, check: bool, rebuild: Rebuild) -> Result<()> {
    let git = Git::of(&repo.root);
    if let Some(git) = &git {
        git.require_idle()?;
    }
    let _lock = if check { None } else { Some(backups::lock(repo)?) };
    say!("  Looking for the newest release, and comparing its files with yours.");
    let release = newest(git.as_ref(), &repo.root, embedded_release::tree()?)?;
    update_to(repo, git.as_ref(), &release, check, rebuild)
}

fn update_to(repo: &Repo, git: Option<&Git>, release: &Release, check: bool, rebuild: Rebuild) -> Result<()> {
    let unfinished = Backup::unfinished(repo)?;
    let read = |path: &Path| match &unfinished {
        Some((copies, _)) => copies.read(path),
        None => std::fs::read(repo.path(path)).ok(),
    };
    let number = base_release::number_of_copy(&read)?;
    if release.tree.release_number()? < Some(number) {
        ensure!(unfinished.is_none(), "an interrupted update needs a newer release. {}", release.up_to_date);
        say!("  This copy is newer than the release that was found, so nothing was changed.");
        say!("  {}", release.up_to_date);
        return Ok(());
    }
    let base = match &unfinished {
        Some((_, base)) => base.clone(),
        None => base_release::find(&repo.root, git, release, &read)?,
    };
    let handout = Handout::load(repo)?;
    let files = match &handout {
        Some(handout) => new::sealed(&release.tree, handout)?,
        None => release.tree.clone(),
    };
    let mut plan = plan::plan(&files, &base, handout.is_some(), &read)?;
    if plan.write.0.is_empty() && plan.remove.is_empty() && unfinished.is_none() {
        say!("  {}", release.up_to_date);
        for path in plan.preserved.iter().map(|path| repository::here().show(path)) {
            say!("  {path} differs from the release, because you have edited or reverted it.");
        }
        return Ok(());
    }
    let plan_of = |tree: &FileTree| {
        let read = |path: &Path| tree.0.get(path).map(|file| file.bytes.clone());
        let base = base_release::find(&repo.root, git, release, &read).unwrap_or_else(|_| base.clone());
        plan::plan(&files, &base, handout.is_some(), &read)
    };
    let history = git
        .zip(release.fetched.as_ref().filter(|_| !release.is_embedded))
        .map(|(git, commit)| HistoryUpdate::prepare(git, commit, plan_of))
        .transpose()
        .map_err(|why| anyhow!("{why:#}. Nothing was changed"))?;
    for note in history.iter().flat_map(|history| &history.staged_notes) {
        if !plan.notes.contains(note) {
            plan.notes.push(format!("In what you have staged, {note}"));
        }
    }
    let known = text::decode(&read(Path::new(changelog::FILE)).unwrap_or_default());
    let news = changelog::news(&known, &files.text(changelog::FILE).unwrap_or_default());
    print_plan(&base, &news, &plan, check);
    if check {
        say!("  Nothing was changed. To update: cargo workbook update\n");
        return Ok(());
    }
    // A progress file that cannot be read stops the update before any file is changed.
    Progress::load(repo)?;
    let copies = match unfinished {
        Some((copies, _)) => copies,
        None => Backup::make(repo, &plan.keep)?,
    };
    if let Some(history) = &history {
        copies.add_staged(&history.staged_files)?;
    }
    copies.replace(&base, &plan.write, &plan.remove)?;
    Progress::edit(repo, |_| forget_scores(repo))?;
    if let Some(history) = &history {
        history.record()?;
    }
    base_release::store(&repo.root, &files)?;
    if let Some(folder) = copies.finish()? {
        say!("  {}   your old files are backed up in {}", "Backup".bold(), repository::here().show(folder));
    }
    if let Err(error) = rebuild(repo) {
        let folder = repository::here().show("target/bin");
        say!("  {}     {folder} still has the old programs, because {error:#}", "Note".bold());
    }
    let has_steps = news.iter().any(|line| line == changelog::UPGRADING);
    let first = if has_steps { "the steps under \"Upgrading\" above, and then: " } else { "" };
    say!("  {}     {first}cargo workbook\n", "Next".bold());
    Ok(())
}

fn print_plan(base: &Base, news: &[String], plan: &Plan, check: bool) {
    say!(
        "\n  {} from {}\n",
        if check { "An update is available. It would start" } else { "Updating" },
        base.name
    );
    for (number, line) in news.iter().enumerate() {
        say!("  {}      {line}", if number == 0 { "New".bold() } else { "   ".normal() });
    }
    let answers = match plan.answers {
        1 => "1 answer".to_string(),
        number => format!("{number} answers"),
    };
    say!("  {}     {answers}, your progress, and the hints that you have used", "Kept".bold());
    for path in &plan.preserved {
        say!("           your changes to {}", repository::here().show(path));
    }
    for (number, line) in plan.notes.iter().map(|note| repository::here().convert(note)).enumerate() {
        say!("  {}     {line}", if number == 0 { "Note".bold() } else { "    ".normal() });
    }
}

/// Deletes the old results of `cargo test`. They are saved in `progress.toml`, and came from the old tests.
fn forget_scores(repo: &Repo) {
    for lab in &repo.labs {
        let _ = std::fs::remove_file(repo.last_score(lab));
    }
}

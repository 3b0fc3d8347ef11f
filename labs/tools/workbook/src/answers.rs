//! `reset`, `solution` and `diff`: the commands that compare or replace the learner's answers.

use std::fs;
use std::io::{self, BufRead, Write};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail, ensure};
use colored::Colorize;
use diffy::{DiffOptions, Line};
use formats::finished_steps::PROGRESS;
use formats::region::{self, Region};
use formats::report::HISTORY;
use formats::{files, scanner, seals};
use lessons::exercise_id::ExerciseId;
use lessons::labs::Lab;
use lessons::programs::{COMMANDS, Program};
use repository::{LabName, Progress, Repo, has_text, read_source};
use terminal::say;
use updater::Handout;

use crate::score::score_unscored;

/// Resets one exercise (`0.3`) or a whole lab (`0`) to its starter.
pub(crate) fn reset(repo: &Repo, name: LabName, yes: bool) -> Result<()> {
    if name.id().is_none() {
        let lab = repo.lab(name.lab)?;
        let sources = starter_sources(repo, lab)?;
        let ids = repo.exercises(lab)?.into_iter().map(|exercise| exercise.id).collect();
        return restore_starter(repo, &format!("lab {name}"), lab, ids, sources, yes);
    }
    let (lab, exercise) = repo.find_exercise(name)?;
    let (id, what) = (exercise.id, &format!("exercise {name}"));
    if lab.has_programs() {
        let path = lab.lab.join(&exercise.file);
        // The whole file is the learner's, who may have removed the markers.
        let file = repo.generated_files(&lab)?.remove_entry(&path).into_iter().collect();
        return restore_starter(repo, what, &lab, vec![id], file, yes);
    }
    let path = repo.file_of(&lab, &exercise);
    let text = read_source(&repo.path(&path))?;
    let regions = region::parse(&path, &text)?;
    ensure!(regions.iter().any(|region| region.id == id), missing_marker(&path, id));
    let text =
        region::replace(&text, &regions, |region| (region.id == id).then(|| exercise.first_body(region)));
    restore_starter(repo, what, &lab, vec![id], vec![(path, text)], yes)
}

/// Begins the course again: resets all labs, and forgets all results, hints and checkpoints.
pub(crate) fn reset_course(repo: &Repo, yes: bool) -> Result<()> {
    let mut changed = Vec::new();
    for lab in &repo.labs {
        mention_own_commands(repo, lab, &Vec::from_iter(repo.exercises(lab)?.iter().map(|one| one.id)));
        changed.extend(starter_sources(repo, lab)?);
    }
    changed.retain(|(path, text)| !has_text(&repo.path(path), text));
    for (path, _) in &changed {
        say!("  {}", repository::here().show(path));
    }
    if !yes && !confirm("Reset all labs and your progress? Both will be backed up. [y/N] ")? {
        say!("  Nothing was changed.");
        return Ok(());
    }

    // Save the results of any `cargo test` runs since the last command, so that the backup has them.
    Progress::edit(repo, |_| ())?;
    let progress = PathBuf::from(PROGRESS);
    let backup = repo.back_up(changed.iter().map(|(path, _)| path).chain([&progress]))?;
    say!("  Your code and your progress are backed up in {}", repository::here().show(backup));
    for (path, text) in &changed {
        files::write(&repo.path(path), text)?;
    }
    remove(&repo.path(HISTORY))?;
    remove(&repo.path(progress))?;
    for lab in &repo.labs {
        // A checkpoint only points to a backup, which stays.
        repo.exercises_and_task(lab)?.iter().try_for_each(|one| remove(&repo.checkpoint(one.id)))?;
    }
    say!(
        "  Reset all labs. The book keeps its own quiz results: to delete them, clear its site data in your browser."
    );
    say!("\n  {}  cargo workbook", "Next".bold());
    Ok(())
}

/// Deletes a file or a folder, if it exists.
fn remove(path: &Path) -> Result<()> {
    let result = if path.is_dir() { fs::remove_dir_all(path) } else { fs::remove_file(path) };
    match result {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        result => result.with_context(|| format!("cannot delete {}", path.display())),
    }
}

/// The path and the starter's text of each source file of a lab.
fn starter_sources(repo: &Repo, lab: &Lab) -> Result<Vec<(PathBuf, String)>> {
    let files = repo.generated_files(lab)?;
    Ok(files.into_iter().filter(|(path, _)| path.starts_with(lab.lab.join("src"))).collect())
}

/// A reset leaves a whole program in another language as it is, so this says how to set it aside.
fn mention_own_commands(repo: &Repo, lab: &Lab, ids: &[ExerciseId]) {
    for program in ids.iter().filter_map(|id| Program::of(&id.to_string())) {
        if let Ok(Some(_)) = program.command(&repo.path(&lab.lab)) {
            let (Program { id, name, .. }, file) = (program, repository::here().show(lab.lab.join(COMMANDS)));
            say!("  {id} counts as started until you remove the line for `{name}` from {file}.");
        }
    }
}

fn missing_marker(path: &Path, id: ExerciseId) -> String {
    let (file, lab) = (files::slashes(path), id.lab);
    format!(
        "{file} has no region `// <exercise {id}>` … `// </exercise>`. \
         Restore these two comment lines around the body, or reset the whole lab: cargo workbook reset {lab}"
    )
}

fn restore_starter(
    repo: &Repo,
    what: &str,
    lab: &Lab,
    ids: Vec<ExerciseId>,
    files: Vec<(PathBuf, String)>,
    yes: bool,
) -> Result<()> {
    mention_own_commands(repo, lab, &ids);
    let changed: Vec<_> =
        files.into_iter().filter(|(path, text)| !has_text(&repo.path(path), text)).collect();
    if changed.is_empty() {
        say!("  Nothing to reset: {what} is unchanged.");
        return Ok(());
    }
    for (path, _) in &changed {
        say!("  {}", repository::here().show(path));
    }
    if !yes && !confirm(&format!("Reset {what}? Your code will be backed up. [y/N] "))? {
        say!("  Nothing was changed.");
        return Ok(());
    }
    let backup = repo.back_up(changed.iter().map(|(path, _)| path))?;
    for (path, text) in &changed {
        files::write(&repo.path(path), text)?;
    }
    let exercises = repo.exercises_and_task(lab)?;
    Progress::edit(repo, |progress| {
        for exercise in exercises.iter().filter(|exercise| ids.contains(&exercise.id)) {
            progress.exercise(exercise.id).restart();
            progress.forget_drill(exercise);
        }
        progress.current_lab = Some(lab.id);
        // Discard the last score, which no longer applies.
        let _ = fs::remove_file(repo.last_score(lab));
    })?;
    repo.edit_history(lab, |history| {
        history.digests.retain(|id, _| !ids.contains(&ExerciseId::of(id)));
        history.selection.clear();
    })?;
    say!("  Reset {what}. Your code is backed up in {}", repository::here().show(backup));
    Ok(())
}

fn confirm(question: &str) -> Result<bool> {
    print!("  {question}");
    io::stdout().flush()?;
    let mut answer = String::new();
    io::stdin().lock().read_line(&mut answer).context("cannot read your answer")?;
    Ok(matches!(answer.trim(), "y" | "Y" | "yes"))
}

/// `Some` if the learner gives up. The inner value is the handout key, if one was given.
pub(crate) type GivesUp<'a> = Option<Option<&'a str>>;

/// Shows the reference answer if the exercise passes or the learner gives up.
pub(crate) fn solution(repo: &Repo, name: LabName, gives_up: GivesUp<'_>) -> Result<()> {
    let (lab, exercise) = repo.find_exercise(name)?;
    let id = exercise.id;
    if gives_up.is_none() {
        score_unscored(repo, Some(name))?;
    }
    if !Progress::load(repo)?.passed(id) {
        let Some(key) = gives_up else {
            bail!(
                "{id} does not pass yet, or was not scored after your last change. Try a hint first: cargo workbook hint {id}. \
                 To see the answer anyway: cargo workbook solution {id} --give-up"
            );
        };
        give_up(repo, id, key)?;
    }
    let path = lab.solution.join(&exercise.file);
    say!("\n  {} {}, {}\n", exercise.id, exercise.title, repository::here().show(&path));
    for function in functions_of(repo, &path, id)? {
        println!("{}\n", region::reindent(&function, "      ").trim_end());
    }
    Ok(())
}

/// Records that the learner has given up on this exercise, if that is allowed.
pub(crate) fn give_up(repo: &Repo, id: ExerciseId, key: Option<&str>) -> Result<()> {
    may_give_up(repo, key)?;
    Progress::edit(repo, |progress| progress.exercise(id).gave_up = true).map(drop)
}

/// Checks that the learner may give up, which only a handout restricts.
fn may_give_up(repo: &Repo, key: Option<&str>) -> Result<()> {
    Handout::load(repo)?.map_or(Ok(()), |handout| handout.may_give_up(key))
}

/// What to compare with.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Other<'a> {
    Starter,
    /// The reference: for passing exercises only, or for all if the learner gives up.
    Reference(GivesUp<'a>),
}

/// Compares the learner's regions of one exercise or a whole lab with the starter or the reference.
pub(crate) fn diff(repo: &Repo, name: LabName, other: Other<'_>) -> Result<()> {
    let lab = repo.lab(name.lab)?;
    let exercises = match name.id() {
        Some(_) => vec![repo.find_exercise(name)?.1],
        None => repo.exercises(lab)?,
    };
    if matches!(other, Other::Reference(None)) {
        score_unscored(repo, Some(name))?;
    }
    let progress = Progress::load(repo)?;
    if let Other::Reference(Some(key)) = other {
        may_give_up(repo, key)?;
    }
    let starter = matches!(other, Other::Starter);
    for exercise in exercises {
        let heading = format!("{} {}", exercise.id, exercise.title);
        if matches!(other, Other::Reference(None)) && !progress.passed(exercise.id) {
            say!("  {}  (does not pass yet, so the reference is hidden)", heading.dimmed());
            continue;
        }
        say!("  {}", heading.bold());
        let reference = regions_of(repo, &lab.solution.join(&exercise.file), exercise.id)?;
        let (unwritten, buggy) = (exercise.unwritten_body(), exercise.buggy_bodies());
        for (name, yours) in regions_of(repo, &repo.file_of(lab, &exercise), exercise.id)? {
            let other = reference.iter().find(|(other, _)| *other == name);
            let first = buggy.get(&name).copied().unwrap_or(&unwritten);
            let other = other.map_or("", |(_, body)| if starter { first } else { body });
            for line in line_diff(&region::reindent(other, ""), &region::reindent(&yours, "")) {
                println!("    {line}");
            }
        }
        println!();
    }
    let other = if starter { "the starter" } else { "the reference" };
    say!("  {} {other}   {} yours", "-".red(), "+".green());
    Ok(())
}

type Bodies = Vec<(String, String)>;

/// The bodies of an exercise in a file, with the names of their regions.
pub(crate) fn regions_of(repo: &Repo, path: &Path, id: ExerciseId) -> Result<Bodies> {
    let text = read_source(&repo.path(path))?;
    let regions = region::parse(path, &text)?;
    let mut bodies = Bodies::new();
    for region in regions.iter().filter(|region| region.id == id) {
        bodies.push((region.name(), seals::unsealed(&region.body(&text).join("\n"))?));
    }
    ensure!(!bodies.is_empty(), missing_marker(path, id));
    Ok(bodies)
}

/// The functions of an exercise in a solution's file, each with its signature. A design or a program is no
/// function's body, and is shown as it is.
fn functions_of(repo: &Repo, path: &Path, id: ExerciseId) -> Result<Vec<String>> {
    let text = read_source(&repo.path(path))?;
    let lines: Vec<&str> = text.lines().collect();
    let regions = region::parse(path, &text)?.into_iter().filter(|region| region.id == id);
    let whole = |(region, (_, body)): (Region, (String, String))| {
        let first = lines[..region.open].iter().rposition(|line| scanner::function(line).is_some());
        let Some(first) = first.filter(|_| !region.indent.is_empty()) else { return body };
        let signature = lines[first..region.open].join("\n");
        let body = region::reindent(&body, &region.indent);
        format!("{signature}\n{}\n{}", body.trim_end(), lines.get(region.close + 1).unwrap_or(&"}"))
    };
    Ok(regions.zip(regions_of(repo, path, id)?).map(whole).collect())
}

/// A full diff: lines only in `old` are red and start with `-`, lines only in `new` are green and start with
/// `+`.
pub(crate) fn line_diff(old: &str, new: &str) -> Vec<String> {
    if old == new {
        return old.lines().map(|line| format!("  {line}")).collect();
    }
    let patch = DiffOptions::new().set_context_len(old.len()).create_patch(old, new);
    let marked = |line: &Line<'_, str>| match line {
        Line::Context(text) => format!("  {}", text.trim_end()),
        Line::Delete(text) => format!("- {}", text.trim_end()).red().to_string(),
        Line::Insert(text) => format!("+ {}", text.trim_end()).green().to_string(),
    };
    patch.hunks().iter().flat_map(|hunk| hunk.lines()).map(marked).collect()
}

#[cfg(test)]
mod tests {
    use repository::fixture::small_workbook;

    use super::*;
    use crate::hints::hint;

    fn name(text: &str) -> LabName {
        text.parse().unwrap()
    }

    #[test]
    fn reset_backs_up_the_answer_that_it_replaces() {
        let (_folder, repo) = small_workbook();
        assert_eq!(repo.labs[0].title, "The wire");
        reset(&repo, name("0.1"), true).unwrap();
        let file = repo.path("labs/lab-0-wire/src/lib.rs");
        let text = files::read(&file).unwrap();
        assert!(
            text.contains("    // <exercise 0.1>\n    todo!(\"lab 0.1\")\n    // </exercise>\n"),
            "{text}"
        );
        let kept = files::read(&repo.path("progress-backup/001/labs/lab-0-wire/src/lib.rs")).unwrap();
        assert!(kept.contains("    2\n"));
        reset(&repo, name("0"), true).unwrap();
        assert!(files::read(&file).unwrap().contains("are yours; the rest is given"));
        assert!(repo.path("progress-backup/002").is_dir());
    }

    #[test]
    fn resetting_the_course_backs_up_the_answers_and_the_progress() {
        let (_folder, repo) = small_workbook();
        let (file, checkpoint) = ("labs/lab-0-wire/src/lib.rs", repo.checkpoint(ExerciseId::of("0.1")));
        let answer = files::read(&repo.path(file)).unwrap();
        repo.record_step("drill-0").unwrap();
        files::write(&checkpoint, "").unwrap();
        files::write(&repo.path(HISTORY).join("lab-0.quiz-offered"), "").unwrap();

        reset_course(&repo, true).unwrap();

        assert!(files::read(&repo.path(file)).unwrap().contains("todo!(\"lab 0.1\")"));
        assert!(Progress::load(&repo).unwrap().exercises.is_empty());
        assert!(!checkpoint.exists() && !repo.path(HISTORY).join("lab-0.quiz-offered").exists());
        let backup = repo.path("progress-backup/001");
        assert_eq!(files::read(&backup.join(file)).unwrap(), answer);
        assert!(files::read(&backup.join(PROGRESS)).unwrap().contains("drill-0"));
    }

    #[test]
    fn each_reference_answer_is_shown_as_whole_functions() {
        let repo = Repo::find().unwrap();
        for lab in repo.labs.iter().filter(|lab| !lab.has_programs()) {
            for exercise in repo.exercises(lab).unwrap().iter().filter(|one| !one.file.ends_with("task.rs")) {
                for text in functions_of(&repo, &lab.solution.join(&exercise.file), exercise.id).unwrap() {
                    let code = scanner::without_comments(&text);
                    assert!(scanner::function(&text).is_some() && text.ends_with('}'), "{text}");
                    assert_eq!(code.matches('{').count(), code.matches('}').count(), "{text}");
                }
            }
        }
    }

    #[test]
    fn reset_repairs_a_file_that_is_not_utf8() {
        let (_folder, repo) = small_workbook();
        let file = repo.path("labs/lab-0-wire/src/lib.rs");
        reset(&repo, name("0"), true).unwrap();
        let starter = files::read(&file).unwrap();
        // Windows line endings do not count as a change.
        fs::write(&file, starter.replace('\n', "\r\n")).unwrap();
        reset(&repo, name("0"), true).unwrap();
        assert!(!repo.path("progress-backup/002").exists());
        let utf16: Vec<u8> = format!("\u{feff}{starter}").encode_utf16().flat_map(u16::to_le_bytes).collect();
        let mut latin1 = b"// f\xfcr\n".to_vec();
        latin1.extend_from_slice(starter.as_bytes());
        for (number, (what, bytes)) in
            [("0", &utf16), ("0.1", &utf16), ("0", &latin1)].into_iter().enumerate()
        {
            fs::write(&file, bytes).unwrap();
            reset(&repo, name(what), true).unwrap();
            assert_eq!(files::read(&file).unwrap(), starter);
            let backup = format!("progress-backup/{:03}/labs/lab-0-wire/src/lib.rs", number + 2);
            assert_eq!(fs::read(repo.path(backup)).unwrap(), *bytes);
        }
    }

    #[test]
    fn unknown_labs_exercises_and_regions_give_clear_errors() {
        let (_folder, repo) = small_workbook();
        let error = |result: Result<()>| result.unwrap_err().to_string();
        assert_eq!(error(hint(&repo, Some(name("7.1")), false)), "there is no lab 7. Available labs: 0");
        assert_eq!(error(hint(&repo, Some(name("0.9")), false)), "lab 0 has no exercise 0.9. It has: 0.1");
        assert_eq!(error(solution(&repo, name("0"), None)), "0 is a whole lab; name an exercise of it: 0.1");
        reset(&repo, name("0.1"), true).unwrap();
        assert!(error(solution(&repo, name("0.1"), None)).starts_with("0.1 does not pass yet"));
        files::write(&repo.path("labs/lab-0-wire/src/lib.rs"), "pub fn one() -> u8 {\n    2\n}\n").unwrap();
        assert!(error(reset(&repo, name("0.1"), true)).contains("has no region `// <exercise 0.1>`"));
    }

    #[test]
    fn a_diff_includes_the_common_lines() {
        colored::control::set_override(false);
        assert_eq!(line_diff("a\nb\nc\n", "a\nx\nc\nd\n"), ["  a", "- b", "+ x", "  c", "+ d"]);
        assert_eq!(line_diff("a\n", "a\n"), ["  a"]);
    }
}

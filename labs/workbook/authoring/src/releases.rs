//! `cargo workbook author release` and `releases`: they check that updates preserve learners' answers.
//!
//! `tests/releases/` has the starters of each release, which an update needs as its base. It also has two
//! sets of answers: the reference's, and differently written ones in `answers/COMMIT/`. The check updates
//! these answers to the current tree, with both `git merge` and `cargo workbook update`. Their score must not
//! change, unless `answers/wrong.toml` says that an answer breaks a rule, and how it must fail.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{env, fs};

use anyhow::{Context, Result};
use formats::report::{Score, State};
use regions::region;
use repository::repo::{self, Repo};
use repository::scoring;
use serde::Deserialize;
use updater::file_tree::{File, FileTree};
use updater::releases::{ANSWERS, Base, FOLDER, Release, Releases, is_learners};
use updater::{answers, embedded_release, git, plan};

/// `answers/wrong.toml`. It is not part of `releases.toml`, because released programs reject new keys there.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct WrongAnswers {
    answer: Vec<WrongAnswer>,
}

/// A recorded answer that breaks a rule of its own release, which that release's suite did not check.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct WrongAnswer {
    commit: String,
    exercise: String,
    fingerprint: String,
}

impl WrongAnswer {
    fn explains(&self, score: &Score) -> bool {
        score.id == self.exercise
            && score.diagnosis.as_ref().is_some_and(|found| found.fingerprint == self.fingerprint)
    }
}

/// Stores the files that later updates from this commit need.
pub(crate) fn record(repo: &Repo, commit: &str) -> Result<()> {
    let git =
        git::Git::of(&repo.root).context("a release is a commit, and this folder is not a git clone")?;
    let tree = git.tree(commit)?;
    let starters = Path::new(FOLDER).join(commit).join("starters.tar.gz");
    let solved = Path::new(ANSWERS).join(format!("{commit}.tar.gz"));
    for (path, files) in
        [(starters, Base::of_tree(String::new(), &tree).record()), (solved, solved_labs(&tree)?)]
    {
        File { bytes: files.packed()?, executable: false }.write(&repo.path(&path))?;
        println!("  wrote {}", repo::slashes(&path));
    }
    println!("  Now add its entry to {FOLDER}/releases.toml, to list the changes made after this release.");
    Ok(())
}

/// The sources of a release's labs with the reference answers in them.
fn solved_labs(tree: &FileTree) -> Result<FileTree> {
    let mut solved = FileTree::default();
    for path in
        tree.0.keys().filter(|path| is_learners(path) && path.extension().is_some_and(|end| end == "rs"))
    {
        let starter = tree.text(path).unwrap_or_default();
        // labs/lab-5-failover/src/ballot.rs is generated from solutions/failover/src/ballot.rs.
        let mut parts = path.iter().skip(1);
        let lab = parts.next().map(|lab| lab.to_string_lossy().into_owned()).unwrap_or_default();
        let folder = lab.splitn(3, '-').nth(2).unwrap_or_default();
        let source = Path::new("solutions").join(folder).join(parts.collect::<PathBuf>());
        let source = tree.text(&source).with_context(|| format!("{} is missing", source.display()))?;
        let text =
            answers::filled(path, &starter, &answers::split_answers(path, &source, &starter)?.answers)?;
        solved.0.insert(path.clone(), File::text(text));
    }
    Ok(solved)
}

/// A simulated learner: the release that they started with, and their labs.
struct Learner {
    name: String,
    base: Base,
    labs: FileTree,
}

/// Updates each simulated learner to this release in `folder`, a copy of this tree. The copy is kept, with
/// the last release's reference answers in its labs. Returns true if all exercises pass, except those
/// declared as changed or wrong. A `sample` has only the oldest and the newest release.
pub(crate) fn check(repo: &Repo, folder: &Path, sample: bool) -> Result<bool> {
    let release = embedded_release::around(repo)?;
    release.write_changes(folder)?;
    let copy = Repo::open(&std::path::absolute(folder)?)?;
    let releases = Releases::of(&release)?;
    let mut good = true;
    let mut scored = BTreeSet::new();
    let wrong: WrongAnswers = repo::read_toml(&repo.path(ANSWERS).join("wrong.toml"))?;
    for (index, one) in releases.all.iter().enumerate() {
        if sample && index != 0 && index != releases.all.len() - 1 {
            continue;
        }
        let wrong = Vec::from_iter(wrong.answer.iter().filter(|answer| answer.commit == one.commit));
        for learner in learners(&release, &one.commit)? {
            let read = |path: &Path| learner.labs.0.get(path).map(|file| file.bytes.clone());
            let updated = plan::plan(&release, &learner.base, false, &read)?.write;
            let merged = merged_by_git(&learner, &release)?;
            for (method, labs) in [("by `git merge`", merged), ("by `update`", updated)] {
                println!("  {}, {method}:", learner.name);
                let since = releases.since(&Releases::of(&learner.base.texts)?).all;
                good &=
                    score(&copy, &labs, &old_exercises(&learner.base.texts)?, &since, &wrong, &mut scored)?;
            }
        }
    }
    Ok(good)
}

/// The learners of a release: one with other correct answers if it has any, and one with the reference's.
fn learners(release: &FileTree, commit: &str) -> Result<Vec<Learner>> {
    let base = Base::released(release, commit)?;
    let archive = Path::new(ANSWERS).join(format!("{commit}.tar.gz"));
    let solved = release.0.get(&archive).with_context(|| format!("{} is missing", archive.display()))?;
    let solved = FileTree::unpacked(&solved.bytes)?;
    let folder = Path::new(ANSWERS).join(commit);
    let mut others = solved.clone();
    for (path, file) in &release.0 {
        if let Ok(inside) = path.strip_prefix(&folder) {
            others.0.insert(inside.to_path_buf(), file.clone());
        }
    }
    let learner = |name: &str, labs| Learner { name: format!("{commit}, {name}"), base: base.clone(), labs };
    let alternative = (others.0 != solved.0).then(|| learner("alternative answers", others));
    Ok(alternative.into_iter().chain([learner("the reference answers", solved)]).collect())
}

/// The labs after a learner has pulled this release into a branch with their answers.
fn merged_by_git(learner: &Learner, release: &FileTree) -> Result<FileTree> {
    let folder = tempfile::tempdir().context("cannot create a temporary folder")?;
    let root = folder.path();
    let git = |args: &[&str]| {
        let mut command = repository::git::isolated_command(root);
        command.args(["-c", "user.name=a learner", "-c", "user.email=learner@localhost"]);
        git::run(command.args(args)).map(drop)
    };
    let commit = |files: &FileTree, message: &str| {
        let _ = fs::remove_dir_all(root.join("labs"));
        only(files, is_learners).write(root)?;
        git(&["add", "--all"])
            .and_then(|()| git(&["commit", "--quiet", "--allow-empty", "--message", message]))
    };
    git(&["init", "--quiet", "--initial-branch", "main"])?;
    commit(&learner.base.texts, "The release that the learner cloned")?;
    git(&["switch", "--quiet", "--create", "answers"])?;
    let mut answered = learner.base.texts.clone();
    answered.0.extend(learner.labs.0.clone());
    commit(&answered, "Answers")?;
    git(&["switch", "--quiet", "main"])?;
    commit(release, "This release")?;
    git(&["switch", "--quiet", "answers"])?;
    git(&["merge", "--quiet", "--no-edit", "main"])
        .with_context(|| format!("{}: `git merge` leaves conflicts to the learner", learner.name))?;
    FileTree::of_folder(root)
}

fn only(tree: &FileTree, wanted: impl Fn(&Path) -> bool) -> FileTree {
    let kept = tree.0.iter().filter(|(path, _)| wanted(path));
    FileTree(kept.map(|(path, file)| (path.clone(), file.clone())).collect())
}

/// The IDs of the exercises in a release's starters.
fn old_exercises(starters: &FileTree) -> Result<BTreeSet<String>> {
    let mut old_exercises = BTreeSet::new();
    for path in starters.0.keys().filter(|path| path.extension().is_some_and(|end| end == "rs")) {
        let text = starters.text(path).unwrap_or_default();
        old_exercises.extend(region::parse(path, &text)?.into_iter().map(|region| region.id));
    }
    Ok(old_exercises)
}

/// Scores the labs whose sources have not been scored yet. Every exercise must pass, unless it is declared as
/// changed or was added after the learner's release. A wrong answer must fail as declared.
fn score(
    copy: &Repo,
    labs: &FileTree,
    old_exercises: &BTreeSet<String>,
    since: &[Release],
    wrong: &[&WrongAnswer],
    scored: &mut BTreeSet<Vec<u8>>,
) -> Result<bool> {
    labs.write_changes(&copy.root)?;
    let changes = || since.iter().flat_map(|release| &release.changes);
    let changed =
        |id: &str| changes().any(|change| change.now.as_deref() == Some(id) && change.why.is_some());
    let mut good = true;
    for lab in &copy.labs {
        // An update lists only the files that it changes, so `labs` may not have the whole lab.
        if !scored.insert(FileTree::of_folder(&copy.path(&lab.lab))?.packed()?) {
            continue;
        }
        let report = scoring::run_suite(copy, &lab.package(), &[], false)?;
        let is_new = |score: &Score| score.state == State::NotStarted && !old_exercises.contains(&score.id);
        let scores = || report.iter().flat_map(|report| &report.exercises);
        for answer in wrong.iter().filter(|answer| scores().any(|score| score.id == answer.exercise)) {
            let is_rejected = scores().any(|score| answer.explains(score));
            let result = if is_rejected { "fails" } else { "DOES NOT FAIL" };
            println!("      {} is wrong, and {result} with: {}", answer.exercise, answer.fingerprint);
            good &= is_rejected;
        }
        let is_wrong = |score: &Score| wrong.iter().any(|answer| answer.explains(score));
        let failed: Option<Vec<String>> = report.map(|report| {
            let lost =
                report.open().filter(|score| !is_new(score) && !changed(&score.id) && !is_wrong(score));
            lost.map(Score::to_string).collect()
        });
        let result = match &failed {
            None => "does not compile".to_string(),
            Some(failed) if failed.is_empty() => "as before".to_string(),
            Some(failed) => format!("LOST {}", failed.join(", ")),
        };
        good &= failed.is_some_and(|failed| failed.is_empty());
        println!("      lab {:>2}: {result}", lab.id);
    }
    Ok(good)
}

pub(crate) fn default_folder(repo: &Repo) -> PathBuf {
    env::var_os("CARGO_TARGET_DIR").map_or_else(|| repo.path("target"), PathBuf::from).join("releases")
}

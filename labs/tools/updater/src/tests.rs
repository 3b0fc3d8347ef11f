//! End-to-end updates of small workbooks, with and without git.

mod git_errors;
mod git_settings;
mod git_states;
mod handouts;
mod other_files;
mod release_numbers;
mod renames;
mod staged;

use std::fs;
use std::path::PathBuf;

use formats::files;
use tempfile::TempDir;

use super::*;
use crate::git::commands;
use crate::newest_release::why_no_remote;

const STARTER: &str = "\
//! Docs.

pub fn one() -> u8 {
    // <exercise 0.1>
    todo!(\"lab 0.1\")
    // </exercise>
}
";

const LAB: &str = "labs/lab-0-wire/src/lib.rs";

/// A remote with one release, a clone of it, and a newer release that only the remote has.
struct World {
    folder: TempDir,
}

impl World {
    fn new() -> World {
        let world = World { folder: tempfile::tempdir().expect("a temporary folder") };
        let remote = world.path("remote");
        for (path, text) in [
            ("Cargo.toml", "[workspace.metadata]\nrelease = 1\n"),
            ("Cargo.lock", ""),
            ("README.md", "One\nTwo\nThree\n"),
            (".gitignore", "/target\n/progress.toml\n"),
            (
                "solutions/lab-0-wire/Cargo.toml",
                "[package]\ndescription = \"Chapter 0, the wire: answers\"\n",
            ),
            ("solutions/lab-0-wire/src/lib.rs", STARTER),
            ("solutions/lab-0-wire/exercises/0.1.toml", ""),
            ("tests/old.rs", ""),
            ("labs/AGENTS.md", "Coach."),
            (LAB, STARTER),
        ] {
            files::write(&remote.join(path), text).expect("a file");
        }
        world.git("remote", &["init", "--quiet", "--initial-branch", "main"]);
        world.commit("remote");
        world.git(".", &["clone", "--quiet", "remote", "mine"]);
        files::write(&remote.join(LAB), &STARTER.replace("Docs.", "Better docs.")).expect("a file");
        files::write(&remote.join("tests/new.rs"), "new").expect("a file");
        fs::remove_file(remote.join("tests/old.rs")).expect("it was there");
        world.git("remote", &["mv", "labs/AGENTS.md", "AGENTS.md"]);
        world.commit("remote");
        world
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    fn read(&self, name: &str) -> String {
        files::read(&self.path(name)).expect("a file").replace("\r\n", "\n")
    }

    fn write(&self, name: &str, text: &str) {
        files::write(&self.path(name), text).expect("a file");
    }

    fn try_git(&self, folder: &str, args: &[&str]) -> Result<Vec<u8>> {
        let mut command = commands::isolated_command(&self.path(folder));
        command.args(["-c", "user.name=a", "-c", "user.email=a@localhost"]).args(args);
        git::run(&mut command)
    }

    fn git(&self, folder: &str, args: &[&str]) -> String {
        String::from_utf8(self.try_git(folder, args).expect("git works")).expect("text").trim().to_string()
    }

    fn commit(&self, folder: &str) {
        self.git(folder, &["add", "--all"]);
        self.git(folder, &["commit", "--quiet", "--message", "."]);
    }

    fn answer(&self) {
        let solved = STARTER.replace("todo!(\"lab 0.1\")", "1");
        files::write(&self.path("mine").join(LAB), &solved).expect("a file");
    }

    fn update(&self) -> Result<()> {
        update(&Repo::open(&self.path("mine"))?, false, |_| Ok(()))
    }

    /// Asserts that the learner's lab is updated to the new release, and still has the answer.
    #[track_caller]
    fn is_new_and_answered(&self) {
        let text = files::read(&self.path("mine").join(LAB)).expect("the lab");
        assert_eq!(text, STARTER.replace("Docs.", "Better docs.").replace("todo!(\"lab 0.1\")", "1"));
        assert!(self.path("mine/tests/new.rs").exists() && !self.path("mine/tests/old.rs").exists());
    }
}

#[test]
fn uncommitted_answers_stay_uncommitted() {
    let world = World::new();
    world.answer();
    world.update().expect("an update");
    world.is_new_and_answered();
    assert_eq!(world.git("mine", &["status", "--short"]), format!("M {LAB}"));
    assert_eq!(world.git("mine", &["rev-parse", "HEAD"]), world.git("remote", &["rev-parse", "HEAD"]));
    let copy = files::read(&world.path("mine/progress-backup/001").join(LAB)).expect("a copy");
    assert!(copy.starts_with("//! Docs."));
    // A second update has nothing to do.
    world.update().expect("an update");
    assert!(!world.path("mine/progress-backup/002").exists());
}

#[test]
fn spare_files_and_helper_modules_stay_untouched() {
    let world = World::new();
    world.answer();
    let lab = world.path("mine").join(LAB);
    let mut files = repository::fixture::add_spares(&lab, &STARTER.replace("todo!(\"lab 0.1\")", "2"));
    files::write(&lab, &(files::read(&lab).expect("the lab") + "\nmod helper;\n")).expect("a file");
    world.write("mine/labs/lab-0-wire/src/helper/mod.rs", "fn helper() {}\n");
    files.push(lab.with_file_name("helper/mod.rs"));
    let contents = || Vec::from_iter(files.iter().map(|file| fs::read(file).expect("a file")));
    let before = contents();
    world.update().expect("an update");
    assert_eq!(contents(), before);
    let text = files::read(&lab).expect("the lab");
    assert!(["Better docs.", "    1\n", "mod helper;"].iter().all(|part| text.contains(part)), "{text}");
}

#[test]
fn a_new_workbook_gets_no_spare_files_from_the_enclosing_one() {
    let (_folder, repo) = repository::fixture::small_workbook();
    let expected = embedded_release::around(&repo).expect("a release");
    repository::fixture::add_spares(&repo.path(LAB), "an answer");
    assert_eq!(embedded_release::around(&repo).expect("a release"), expected);
}

#[test]
fn committed_answers_get_a_merge_commit() {
    let world = World::new();
    world.git("mine", &["switch", "--quiet", "--create", "answers"]);
    world.answer();
    files::write(&world.path("mine/notes.txt"), "mine").expect("a file");
    world.commit("mine");
    world.update().expect("an update");
    world.is_new_and_answered();
    assert_eq!(world.git("mine", &["status", "--short"]), "");
    assert_eq!(world.git("mine", &["rev-list", "--count", "HEAD"]), "4");
    assert_eq!(world.git("mine", &["show", "HEAD:notes.txt"]), "mine");
    // Git agrees that everything is merged.
    world.git("mine", &["merge", "--ff-only", "origin/HEAD"]);
}

#[test]
fn the_up_to_date_message_names_the_remote() {
    let world = World::new();
    let root = world.path("mine");
    let message = || newest(Git::of(&root).as_ref(), &root, None).map(|release| release.up_to_date);
    let origin = message().expect("a release");
    assert!(origin.starts_with("origin (") && origin.ends_with("git remote add upstream URL"), "{origin}");
    world.git("mine", &["remote", "rename", "origin", "upstream"]);
    assert!(message().expect("a release").ends_with("remote) has no new commits."));
    world.git("mine", &["remote", "set-url", "upstream", "https://token@localhost/workbook"]);
    assert_eq!(
        Git::of(&root).expect("a clone").describe("upstream"),
        "upstream (https://localhost/workbook)"
    );
}

#[test]
fn an_unreadable_git_clone_is_reported() {
    let world = World::new();
    let root = world.path("mine");
    fs::remove_file(root.join(".git/HEAD")).expect("it was there");
    assert!(why_no_remote(Git::of(&root).as_ref(), &root).contains("git cannot read it"));
    fs::remove_dir_all(root.join(".git")).expect("it was there");
    assert_eq!(why_no_remote(None, &root), "this folder is not a git clone");
}

#[test]
fn a_debug_build_without_a_remote_advises_a_release_build() {
    let folder = tempfile::tempdir().expect("a folder");
    let error = newest(None, folder.path(), None).map(drop).expect_err("there is no release").to_string();
    assert!(error.contains("it is a debug build") && error.contains("without `--debug`"), "{error}");
}

#[test]
fn a_failed_fetch_changes_no_files() {
    let world = World::new();
    world.answer();
    fs::rename(world.path("remote"), world.path("gone")).expect("it moves");
    let error = world.update().expect_err("there is no remote").to_string();
    assert!(error.starts_with("the newest release cannot be fetched from origin ("), "{error}");
    assert!(error.ends_with("Nothing was changed"), "{error}");
    assert_eq!(world.git("mine", &["status", "--short"]), format!("M {LAB}"));
}

/// Simulates an update that was interrupted while it replaced the first file.
fn interrupted(world: &World) -> Repo {
    world.answer();
    let repo = Repo::open(&world.path("mine")).expect("a workbook");
    let tree = git::Git::of(&repo.root).expect("a clone").tree("HEAD").expect("a commit");
    let copies = Backup::make(&repo, &[PathBuf::from(LAB)].into()).expect("copies");
    let half = FileTree([(PathBuf::from(LAB), file_tree::File::text("half a fi".into()))].into());
    copies.replace(&Base::of_tree("before".into(), &tree), &half, &["tests/old.rs".into()]).expect("a step");
    repo
}

#[test]
fn an_interrupted_update_is_resumed() {
    let world = World::new();
    let repo = interrupted(&world);
    world.update().expect("an update");
    world.is_new_and_answered();
    assert!(Backup::unfinished(&repo).is_ok_and(|left| left.is_none()));
}

#[test]
fn edits_after_an_interrupted_update_are_kept() {
    let world = World::new();
    let repo = interrupted(&world);
    let later = STARTER.replace("todo!(\"lab 0.1\")", "1 + 1");
    files::write(&repo.path(LAB), &later).expect("a file");
    let far = std::time::SystemTime::UNIX_EPOCH + std::time::Duration::from_secs(1 << 33);
    fs::File::options()
        .write(true)
        .open(repo.path(LAB))
        .and_then(|file| file.set_modified(far))
        .expect("a time");
    world.update().expect("an update");
    assert!(files::read(&repo.path(LAB)).is_ok_and(|text| text.contains("1 + 1") && text.contains("Better")));
}

#[test]
fn a_concurrent_update_is_rejected() {
    let world = World::new();
    let repo = Repo::open(&world.path("mine")).expect("a workbook");
    let _lock = backups::lock(&repo).expect("the first");
    assert_eq!(world.update().unwrap_err().to_string(), "another update of this folder is in progress");
}

#[test]
fn a_merge_in_progress_blocks_the_update() {
    let world = World::new();
    fs::write(world.path("mine/.git/MERGE_HEAD"), "").expect("a file");
    assert!(world.update().is_err_and(|error| error.to_string().contains("git merge --abort")));
}

#[test]
fn an_unwritable_backup_folder_blocks_the_update() {
    let world = World::new();
    fs::write(world.path("mine/progress-backup"), "no folder").expect("a file");
    assert!(world.update().is_err_and(|error| error.to_string().ends_with("Nothing was changed")));
}

#[test]
fn quiz_results_survive_an_update_that_moves_files() {
    let world = World::new();
    let repo = Repo::open(&world.path("mine")).expect("a workbook");
    let before =
        Progress::edit(&repo, |progress| progress.questions.entry("first".into()).or_default().streak = 1);
    world.update().expect("an update");
    assert_eq!(Progress::load(&repo).unwrap(), before.expect("it is saved"));
    assert!(repo.path("AGENTS.md").exists() && !repo.path("labs/AGENTS.md").exists());
}

#[test]
fn new_workbooks_and_handouts_include_questions_and_agents_md() {
    let repo = Repo::find().expect("this workbook");
    let new = embedded_release::around(&repo).expect("its files");
    let handout = new::sealed(&new, &Handout::with_key(None)).expect("a handout");
    for file in ["AGENTS.md", "solutions/lab-5-failover/questions.toml"].map(Path::new) {
        assert!(new.0.contains_key(file) && handout.0.contains_key(file), "{}", file.display());
    }
}

#[test]
fn the_finders_file_is_not_content() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let root = folder.path();
    fs::write(root.join(".DS_Store"), b"\0\0\0\x01Bud1\xff").expect("a file");
    assert!(file_tree::is_empty_folder(root) && file_tree::is_empty_folder(&root.join("missing")));
    fs::write(root.join(".gitignore"), "").expect("a file");
    assert!(!file_tree::is_empty_folder(root));
    let files = FileTree::of_folder(root).expect("a release").0;
    assert_eq!(Vec::from_iter(files.into_keys()), [PathBuf::from(".gitignore")]);
}

#[test]
fn the_embedded_release_has_every_file_that_git_tracks() {
    let root = Repo::find().expect("this workbook").root;
    if !root.join(".git").exists() {
        return std::io::Write::write_all(
            &mut std::io::stderr(),
            b"SKIPPED the_embedded_release_has_every_file_that_git_tracks: not a git clone\n",
        )
        .unwrap();
    }
    let list = |options: &[&str]| {
        let mut git = commands::command(&root);
        let names = git::run(git.args(["ls-files", "-z"]).args(options)).expect("git runs");
        Vec::from_iter(String::from_utf8_lossy(&names).split_terminator('\0').map(PathBuf::from))
    };
    // A learner may have deleted files, or committed their progress.
    let own = [list(&["--deleted"]), list(&["--cached", "--ignored", "--exclude-per-directory=.gitignore"])]
        .concat();
    let embedded = FileTree::of_folder(&root).expect("a release").0;
    let mut missing = list(&[]);
    assert!(!missing.is_empty());
    missing.retain(|path| !embedded.contains_key(path) && !own.contains(path));
    assert!(missing.is_empty(), "{missing:?}");
}

#[test]
fn a_release_omits_only_the_learners_own_progress() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    for path in ["progress.toml", "progress-backup/001/progress.toml", "tests/progress.toml"] {
        files::write(&folder.path().join(path), "").expect("a file");
    }
    let files = FileTree::of_folder(folder.path()).expect("a release").0;
    assert_eq!(Vec::from_iter(files.into_keys()), [PathBuf::from("tests/progress.toml")]);
}

//! The release's number keeps an update from going back, and from merging with a wrong base.

use super::*;

impl World {
    /// Gives the remote's files a new number and changes one of them, without a commit.
    pub(super) fn prepare_release(&self, number: u8) {
        self.write("remote/Cargo.toml", &format!("[workspace.metadata]\nrelease = {number}\n"));
        self.write("remote/tests/new.rs", &format!("release {number}"));
    }

    fn files(&self, folder: &str) -> FileTree {
        FileTree::of_folder(&self.path(folder)).expect("files")
    }
}

#[test]
fn an_older_program_does_not_downgrade_a_copy() {
    let world = World::new();
    let older = world.remote_tree();
    world.prepare_release(2);
    new::write_copy(&world.remote_tree(), &world.path("copy")).expect("a copy");
    world.update_with("copy", older).expect("nothing to do");
    assert_eq!(world.files("copy"), world.remote_tree());
}

#[test]
fn a_stale_fork_neither_holds_a_clone_back_nor_downgrades_it() {
    let world = World::new();
    world.prepare_release(2);
    world.update_from_program("mine");
    assert_eq!(world.files("mine"), world.remote_tree());
    world.update().expect("nothing to do");
    assert_eq!(world.files("mine"), world.remote_tree());
    // The program's update is not in the history, but it is not the learner's work either.
    world.prepare_release(3);
    world.commit("remote");
    world.update().expect("an update");
    assert_eq!(world.files("mine"), world.remote_tree());
}

#[test]
fn an_update_from_a_program_is_applied_again_after_a_stash() {
    let world = World::new();
    world.prepare_release(2);
    world.update_from_program("mine");
    world.git("mine", &["stash", "--include-untracked"]);
    world.update_from_program("mine");
    assert_eq!(world.files("mine"), world.remote_tree());
}

#[test]
fn a_reverted_update_blocks_the_next_one_until_it_is_restored() {
    let world = World::new();
    for number in [2, 3] {
        world.prepare_release(number);
        world.commit("remote");
        world.update().expect("an update");
    }
    world.git("mine", &["revert", "--no-edit", "HEAD"]);
    world.prepare_release(4);
    world.commit("remote");
    let error = world.update().expect_err("there is no base").to_string();
    assert!(error.contains("was undone") && error.contains("git revert"), "{error}");
    assert_eq!(world.git("mine", &["status", "--short"]), "");
    world.git("mine", &["revert", "--no-edit", "HEAD"]);
    world.update().expect("an update");
    assert_eq!(world.files("mine"), world.remote_tree());
}

#[test]
fn a_copy_without_a_release_number_is_left_unchanged_and_told_the_step() {
    let world = World::new();
    world.write("remote/Cargo.toml", "[workspace]\n");
    new::write_copy(&world.remote_tree(), &world.path("copy")).expect("a copy");
    let before = world.files("copy");
    world.prepare_release(2);
    let error = world.update_with("copy", world.remote_tree()).expect_err("it is too old").to_string();
    assert!(error.contains("no release number") && error.contains("CHANGELOG.md"), "{error}");
    assert_eq!(world.files("copy"), before);
}

#[test]
fn a_copy_without_a_record_or_a_history_is_left_unchanged() {
    let world = World::new();
    world.remote_tree().write(&world.path("copy")).expect("a copy");
    let before = world.files("copy");
    world.prepare_release(2);
    let error = world.update_with("copy", world.remote_tree()).expect_err("there is no base").to_string();
    assert!(error.contains("is unknown"), "{error}");
    assert_eq!(world.files("copy"), before);
}

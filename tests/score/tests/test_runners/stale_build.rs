//! The fake lab in a build folder, next to the dep-info files of the lab's library and programs.

use std::fs::{self, File};
use std::process::Command;
use std::time::{Duration, SystemTime};

use formats::report::HISTORY;
use regions::files;

use super::Checkout;

const DEPS: &str = "target/debug/deps";

fn source(name: &str) -> String {
    format!("labs/lab-9-fake/src/{name}")
}

/// A checkout whose library has a module `helper`, and which has two programs.
fn built() -> Checkout {
    let mut checkout = Checkout::untouched("programs");
    checkout.write("9.1", "main", "run()");
    for (name, text) in [("lib.rs", "mod helper;"), ("helper.rs", ""), ("a.rs", ""), ("b.rs", "")] {
        files::write(&checkout.path(&source(name)), text).unwrap();
    }
    fs::create_dir_all(checkout.path("target/debug/build")).unwrap();
    files::write(&checkout.path(&format!("{DEPS}/score-1.d")), "labs/lab-9-fake/tests/score.rs:\n").unwrap();
    let program = checkout.path(&format!("{DEPS}/score-1{}", std::env::consts::EXE_SUFFIX));
    // Another process copies the program. If we did, a child that another test is starting could inherit the
    // open file, and keep it from being run.
    match Command::new("cp").arg(&checkout.program).arg(&program).status() {
        Ok(status) => assert!(status.success()),
        Err(_) => drop(fs::copy(&checkout.program, &program).unwrap()),
    }
    checkout.program = program;
    for (name, root) in [("lab_9", "lib.rs"), ("my_a", "a.rs"), ("my_b", "b.rs")] {
        compile(&checkout, name, root);
    }
    checkout
}

/// Lets the compiler write a crate's dep-info file, and makes the suite newer, as linking it would.
fn compile(checkout: &Checkout, name: &str, root: &str) {
    let mut rustc = Command::new("rustc");
    rustc.current_dir(checkout.path("")).args(["--crate-type=lib", "--emit=dep-info,link"]);
    rustc.args(["--crate-name", name, "-Cextra-filename=-1", "--out-dir", DEPS, &source(root)]);
    assert!(rustc.status().unwrap().success());
    let linked = fs::metadata(checkout.path(&format!("{DEPS}/{name}-1.d"))).unwrap().modified().unwrap();
    set_time(&checkout.program, linked);
}

fn set_time(path: &std::path::Path, time: SystemTime) {
    let file = File::options().write(cfg!(windows)).read(true).open(path).unwrap();
    file.set_modified(time).unwrap();
}

/// Replaces a file with one that is older than the build.
fn restore(checkout: &Checkout, name: &str, text: &str) {
    let path = checkout.path(&source(name));
    fs::write(&path, text).unwrap();
    set_time(&path, SystemTime::UNIX_EPOCH + Duration::from_secs(1_000_000_000));
}

pub(crate) fn a_stale_build_is_neither_scored_nor_saved() {
    let checkout = built();
    assert!(checkout.run("9.1").0);
    fs::remove_dir_all(checkout.path(HISTORY)).unwrap();
    restore(&checkout, "helper.rs", "// restored");
    for _ in 0..2 {
        let (succeeds, screen) = checkout.run("9.1");
        assert!(!succeeds && screen.contains("stale") && screen.contains(&source("helper.rs")), "{screen}");
        assert!(cfg!(windows) || screen.contains(&format!("touch {}\n", source("lib.rs"))), "{screen}");
        assert!(!checkout.path(HISTORY).exists());
    }
    compile(&checkout, "lab_9", "lib.rs");
    assert!(checkout.run("9.1").0);
}

pub(crate) fn a_stale_program_is_found_after_another_was_rebuilt() {
    let checkout = built();
    assert!(checkout.run("9.1").0);
    restore(&checkout, "a.rs", "// restored");
    compile(&checkout, "my_b", "b.rs");
    let (succeeds, screen) = checkout.run("9.1");
    assert!(!succeeds && screen.contains(&source("a.rs")), "{screen}");
}

pub(crate) fn an_edit_during_the_build_is_not_scored() {
    let checkout = built();
    fs::write(checkout.path(&source("helper.rs")), "// edited").unwrap();
    let (succeeds, screen) = checkout.run("9.1");
    assert!(!succeeds && screen.contains("stale") && !screen.contains("touch"), "{screen}");
}

pub(crate) fn an_unchanged_lab_gets_no_warning() {
    let checkout = built();
    assert!(checkout.run("9.1").0);
    restore(&checkout, "helper.rs", "");
    for name in ["helper.rs.bak", "helper copy.rs", ".helper.rs.swp"] {
        restore(&checkout, name, "// spare");
    }
    let (succeeds, screen) = checkout.run("9.1");
    assert!(succeeds && !screen.contains("stale"), "{screen}");
}

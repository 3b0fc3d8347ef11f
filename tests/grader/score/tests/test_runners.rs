//! Calls a fake lab as cargo and nextest do. This binary is also that lab, if `FAKE_LAB` is set.

#[path = "test_runners/stale_build.rs"]
mod stale_build;

use std::path::PathBuf;
use std::process::{Command, ExitCode};
use std::{env, fs, thread};

use formats::digest::Sources;
use formats::files;
use formats::history::History;
use formats::report::{HISTORY, Report};
use libtest_mimic::{Arguments, Trial};
use score::{Check, Lab, Program, Task};
use serde_json::json;
use stale_build::*;
use tempfile::TempDir;

const IDS: [&str; 8] = ["9.1", "9.2", "9.3", "9.4", "9.5", "9.6", "9.7", "9.8"];

/// A lab of whole programs that pass once they are started, or of functions. Of these, 9.2 is an extra.
fn lab(has_programs: bool) -> Lab {
    let exercises = IDS.map(|id| {
        let (core, file) = (has_programs || id != "9.2", format!("lab/src/{id}.rs"));
        json!({"id": id, "title": "A", "points": 10, "core": core, "file": file})
    });
    let catalog = json!({"lab": 9, "programs": has_programs, "exercises": exercises, "recommended": "9.5", "task": {"id": "9.9"}});
    let catalog = catalog.to_string().leak();
    let check = |id| match has_programs {
        true => Check::program(id, Program { starter: Some(String::new()), stages: Ok(Vec::new()) }),
        false => Check::fixed(id, |_| Ok(())),
    };
    let task = (!has_programs).then_some(Task { judge: |_, _| unreachable!(), yours: "", starter: "" });
    let suite = || IDS.map(check).into();
    Lab { id: 9, package: "lab-9", catalog, subject: suite(), reference: suite(), task }
}

struct Checkout {
    root: TempDir,
    kind: &'static str,
    program: PathBuf,
}

impl Checkout {
    fn untouched(kind: &'static str) -> Checkout {
        let checkout =
            Checkout { root: tempfile::tempdir().unwrap(), kind, program: env::current_exe().unwrap() };
        fs::create_dir_all(checkout.path("tests/lab-9")).unwrap();
        for id in IDS {
            checkout.write(id, "other", &format!("todo!(\"lab {id}\")"));
        }
        checkout
    }

    fn path(&self, relative: &str) -> PathBuf {
        self.root.path().join(relative)
    }

    fn write(&self, id: &str, function: &str, body: &str) {
        let code =
            format!("pub fn {function}(\n) {{\n    // <exercise {id}>\n{body}\n    // </exercise>\n}}\n");
        files::write(&self.path(&format!("lab/src/{id}.rs")), &code).unwrap();
    }

    /// Whether the lab succeeds, and what it prints. Calls with `--exact` belong to one run of nextest.
    fn run(&self, arguments: &str) -> (bool, String) {
        let mut lab = Command::new(&self.program);
        lab.env("FAKE_LAB", self.kind).env("INSTA_WORKSPACE_ROOT", self.root.path()).env("COLUMNS", "100");
        lab.env("CARGO_TARGET_DIR", self.path("target")).env_remove("NEXTEST_RUN_ID");
        lab.envs(arguments.contains("--exact").then_some(("NEXTEST_RUN_ID", "a")));
        let output = lab.args(arguments.split_whitespace()).args(["--color", "never"]).output().unwrap();
        (output.status.success(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
    }

    fn list(&self, arguments: &str) -> String {
        self.run(&format!("--list --format terse {arguments}")).1.replace(": test\n", " ").trim().into()
    }
}

fn a_function_name_selects_its_exercise() {
    let checkout = Checkout::untouched("functions");
    checkout.write("9.7", "wait_step", "fn helper() {}");
    assert_eq!([checkout.list("wait_step"), checkout.list("helper")], ["9.7"; 2]);
}

fn a_filter_without_a_match_is_not_ok() {
    let checkout = Checkout::untouched("programs");
    let (succeeds, screen) = checkout.run("typo");
    assert!(succeeds && screen.contains("test result: NOTHING SCORED."), "{screen}");
    assert!(!checkout.path(HISTORY).exists(), "the current lab is unchanged");
    assert!(checkout.run("9.1 typo").1.contains("no exercise matches `typo`"));
}

fn nextest_skips_the_design_and_untouched_extras() {
    let checkout = Checkout::untouched("functions");
    assert_eq!(checkout.list("--ignored"), "9.2 9.9");
    checkout.write("9.2", "extra", "1");
    assert_eq!(checkout.list("--ignored"), "9.9");
}

fn other_programs_are_optional_once_one_is_started() {
    let checkout = Checkout::untouched("programs");
    assert_eq!(checkout.list("--ignored"), "");
    checkout.write("9.1", "main", "1");
    assert_eq!(checkout.list("--ignored"), IDS[1..].join(" "));
    assert!(!checkout.run("--exact 9.2 --ignored").0);
    let (succeeds, screen) = checkout.run("");
    assert!(succeeds && screen.contains("10 points, 70 more optional"), "{screen}");
}

fn the_recommended_exercise_is_offered_until_it_is_written() {
    let checkout = Checkout::untouched("programs");
    for (written, offered) in [("9.1", "9.5"), ("9.5", "9.2")] {
        checkout.write(written, "main", "1");
        let (_, screen) = checkout.run("");
        assert!(screen.contains(&format!("-- {offered}  (optional)")), "{screen}");
    }
}

fn nextest_runs_the_learners_own_tests() {
    let checkout = Checkout::untouched("functions");
    fs::write(checkout.path("lab/Cargo.toml"), "[workspace]\n[package]\nname = 'lab-9'").unwrap();
    fs::write(checkout.path("lab/src/lib.rs"), "#[test]\nfn bad() { panic!(\"my message\") }").unwrap();
    assert!(checkout.list("").ends_with("9.9 own-tests"));
    let (succeeds, screen) = checkout.run("--exact own-tests --nocapture");
    assert!(!succeeds && screen.contains("my message"), "{screen}");
}

fn parallel_processes_keep_all_results() {
    let checkout = &Checkout::untouched("programs");
    let folder = checkout.path(HISTORY);
    for _ in 0..10 {
        thread::scope(|scope| {
            for id in IDS {
                scope.spawn(move || checkout.run(&format!("--exact {id} --nocapture")));
            }
        });
        assert_eq!(Report::read(&folder.join("lab-9.json")).unwrap().ids(), IDS);
        assert_eq!(History::read(&folder, 9).selection.len(), IDS.len());
        fs::remove_dir_all(&folder).unwrap();
    }
}

fn a_run_records_the_code_that_it_scored() {
    let checkout = Checkout::untouched("programs");
    let modules = "#[path = \"9.1.rs\"] mod one; #[path = \"9.2.rs\"] mod two;";
    files::write(&checkout.path("lab/src/lib.rs"), modules).unwrap();
    checkout.run("");
    checkout.write("9.1", "one", "1");
    checkout.write("9.2", "two", "2");
    checkout.run("two");
    let (history, sources) =
        (History::read(&checkout.path(HISTORY), 9), Sources::read(&checkout.path("lab")));
    assert_eq!(["9.1", "9.2"].map(|id| history.digests[id] == sources.digest(id, &[])), [false, true]);
    assert_eq!(history.selection, ["9.2"]);
}

fn a_run_for_a_debugger_is_not_saved() {
    let checkout = Checkout::untouched("functions");
    let (_, screen) = checkout.run("9.1 --in-process");
    assert!(screen.contains("test result") && !checkout.path(HISTORY).exists(), "{screen}");
}

fn programs_cannot_run_in_process() {
    let (succeeds, screen) = Checkout::untouched("programs").run("9.1 --in-process");
    assert!(!succeeds && screen.contains("does not work for whole programs"), "{screen}");
}

fn main() -> ExitCode {
    if let Ok(kind) = env::var("FAKE_LAB") {
        return score::main(lab(kind == "programs"));
    }
    macro_rules! trials {
        ($($test:ident,)*) => {
            vec![$(Trial::test(stringify!($test), || { $test(); Ok(()) })),*]
        };
    }
    let trials = trials![
        a_function_name_selects_its_exercise,
        a_filter_without_a_match_is_not_ok,
        nextest_skips_the_design_and_untouched_extras,
        other_programs_are_optional_once_one_is_started,
        the_recommended_exercise_is_offered_until_it_is_written,
        nextest_runs_the_learners_own_tests,
        parallel_processes_keep_all_results,
        a_run_records_the_code_that_it_scored,
        a_run_for_a_debugger_is_not_saved,
        programs_cannot_run_in_process,
        a_current_build_is_scored_beside_outdated_ones,
        a_restored_file_is_refused_beside_current_builds,
        a_build_that_only_may_be_stale_gets_a_warning,
        an_edit_during_the_build_is_not_scored,
        an_unchanged_lab_gets_no_warning,
    ];
    libtest_mimic::run(&Arguments::from_args(), trials).exit_code()
}

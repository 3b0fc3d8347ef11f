//! Scores a fake lab of two whole programs. This binary is also that lab, if `FAKE_PROGRAMS` is set.

use std::process::{Command, ExitCode};
use std::{env, fs};

use libtest_mimic::{Arguments, Trial};
use score::{Check, EdgeCase, Failure, Lab, Program, Stage};

const CATALOG: &str = r#"{"lab": 9, "programs": true, "exercises": [
    {"id": "9.1", "title": "A", "core": true, "file": "a.rs", "chapter": "ch.html#a",
     "mistakes": [{"name": "n", "why": "it is silent", "fingerprint": "stage the vote | No vote."}]},
    {"id": "9.2", "title": "A", "core": true, "file": "b.rs", "test_file": "peers/b.rs"}]}"#;

/// What the two programs do, the arguments, whether the lab passes, and texts on the screen.
const CASES: [(&str, &[&str], bool, &[&str]); 11] = [
    ("untouched untouched", &[], false, &["every lab starts red"]),
    ("passes untouched", &[], true, &["1 passed; 0 failed; 1 ignored", "drill 9"]),
    ("untouched passes", &["9.1"], false, &["Start     9.1"]),
    ("passes fails", &[], false, &["1 of 2 stages", "Test      peers/b.rs"]),
    (
        "fails passes",
        &["9.1"],
        false,
        &["stage 2 of 2: the vote", "Passed    ping", "# down", "(99 times)", "it is silent", "#a-the-vote"],
    ),
    (
        "fragile passes",
        &["9.1"],
        false,
        &[
            "all 2 stages work; 2 edge cases are left",
            "an edge case in stage 1 of 2: ping",
            "Any bytes.",
            "#a-ping",
        ],
    ),
    ("passes fragile", &[], false, &["2 edge cases are left", "1 passed; 1 failed"]),
    ("panics-late passes", &["9.1"], false, &["a fault of the workbook"]),
    ("lacks-files passes", &[], false, &["error: 9.1 was not judged", "No files."]),
    ("misconfigured passes", &[], false, &["a typo"]),
    ("panics passes", &["9.1"], false, &["a fault of the workbook"]),
];

fn program(behaviour: &'static str) -> Program {
    let play = move |_| {
        assert_ne!(behaviour, "panics");
        let mut messages = vec!["# down".to_string()];
        messages.extend((0..50).map(|number| number.to_string()).chain(vec!["PING".into(); 99]));
        messages.extend((0..50).map(|number| format!("hello {number}")));
        if behaviour == "lacks-files" {
            return Err(std::io::Error::other("No files."));
        }
        Ok((behaviour == "fails").then(|| Failure {
            detail: "No vote.".into(),
            messages,
            routine: vec!["hello"],
            output: Vec::new(),
        }))
    };
    let edge_case = |rule, is_hard: bool| {
        let play = move |_| {
            assert_ne!(behaviour, "panics-late");
            let (detail, messages, routine, output) = Default::default();
            Ok((is_hard && behaviour != "passes").then_some(Failure { detail, messages, routine, output }))
        };
        EdgeCase { rule, play: Box::new(play) }
    };
    let stages = vec![
        Stage {
            name: "ping",
            rule: "It pings.",
            play: Box::new(|_| Ok(None)),
            edge_cases: vec![edge_case("Any case.", false), edge_case("Any bytes.", true)],
        },
        Stage {
            name: "the vote",
            rule: "It votes.",
            play: Box::new(play),
            edge_cases: vec![edge_case("Any epoch.", true)],
        },
    ];
    Program {
        starter: (behaviour == "untouched").then(|| "fn main() {}".into()),
        stages: if behaviour == "misconfigured" { Err("a typo".into()) } else { Ok(stages) },
    }
}

fn main() -> ExitCode {
    if let Ok(behaviours) = env::var("FAKE_PROGRAMS") {
        let programs = ["9.1", "9.2"].into_iter().zip(behaviours.leak().split(' ').map(program));
        let subject = programs.map(|(id, program)| Check::program(id, program)).collect();
        return score::main(Lab {
            id: 9,
            package: "lab-9",
            catalog: CATALOG,
            subject,
            reference: Vec::new(),
            task: None,
        });
    }
    let trials = CASES.map(|(behaviours, arguments, passes, texts)| {
        Trial::test(behaviours, move || {
            let root = tempfile::tempdir()?;
            fs::create_dir_all(root.path().join("tests/lab-9"))?;
            for (file, id) in [("a.rs", "9.1"), ("b.rs", "9.2")] {
                fs::write(root.path().join(file), format!("fn main() {{ todo!(\"lab {id}\") }}"))?;
            }
            let mut lab = Command::new(env::current_exe()?);
            lab.env("FAKE_PROGRAMS", behaviours)
                .env("INSTA_WORKSPACE_ROOT", root.path())
                .env("COLUMNS", "80");
            let output = lab.args(arguments).args(["--color", "never"]).output()?;
            let screen =
                String::from_utf8(if output.stdout.is_empty() { output.stderr } else { output.stdout })?;
            assert_eq!(output.status.success(), passes, "{screen}");
            assert!(texts.iter().all(|text| screen.contains(text)), "{screen}");
            assert!(arguments.is_empty() || screen.trim().lines().count() <= 24, "{screen}");
            Ok(())
        })
    });
    libtest_mimic::run(&Arguments::from_args(), trials.into()).exit_code()
}

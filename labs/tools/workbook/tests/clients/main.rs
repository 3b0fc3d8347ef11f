//! `drill client`, with the wrappers in `labs/clients` and with wrong ones. `.ci/clients` installs what
//! they need.
#![cfg(unix)]

#[path = "../drills/mod.rs"]
mod drills;
mod each_push;
mod nightly;

use std::path::{Path, PathBuf};

use drills::{Drill, Outcome};
use supervisor::release::Release;

const SHAPES: [&str; 3] = ["sentinel", "cluster", "endpoint"];

/// Where `labs/clients/README.md` installs redis-py.
const PYTHON: &str = "target/python/bin/python";

/// Where it installs ioredis.
const IOREDIS: &str = "labs/clients/ioredis/node_modules";

/// A program that `.ci/clients` installs or builds.
fn installed(path: &str) -> Option<PathBuf> {
    drills::require(Some(drills::root().join(path)).filter(|path| path.exists()), path)
}

/// Starts `drill client`. The arguments contain no spaces.
fn start(server: &Path, args: &str) -> Drill {
    Drill::start("client", server, &Vec::from_iter(args.split(' ')))
}

/// Drills a JavaScript module that runs in the folder of the wrappers for ioredis.
fn start_node_script(server: &Path, faults: &str, script: &str) -> Drill {
    let shell = r#"cd labs/clients/ioredis && exec node --input-type=module --eval "$0" script.mjs "$@""#;
    Drill::start("client", server, &["--fault", faults, "sh", "-c", shell, script])
}

/// A row of the report.
#[derive(Debug)]
struct Row {
    passes: bool,
    fault: String,
    /// The seconds that the program needed after the servers, or the word that says why it did not recover.
    recovery: Result<f64, Symptom>,
    errors: u32,
    twice: u32,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Symptom {
    Hangs,
    Fails,
    Exits,
}

fn rows(screen: &str) -> Vec<Row> {
    let row = |line: &str| {
        let words: Vec<&str> = line.split_whitespace().filter(|word| *word != "s").collect();
        let [mark @ ("✓" | "✗"), fault, servers, application, errors, _lost, twice] = words[..] else {
            return None;
        };
        let servers: f64 = servers.parse().ok()?;
        let recovery = match application {
            "hangs" => Err(Symptom::Hangs),
            "fails" => Err(Symptom::Fails),
            "exits" => Err(Symptom::Exits),
            seconds => Ok(seconds.parse::<f64>().ok()? - servers),
        };
        let (errors, twice) = (errors.parse().ok()?, twice.parse().ok()?);
        Some(Row { passes: mark == "✓", fault: fault.into(), recovery, errors, twice })
    };
    screen.lines().filter_map(row).collect()
}

/// Checks that a drill has played every fault of its shape, that all have passed, and that the program
/// has reported no error while the nodes were healthy.
fn assert_passes_all(shape: &str, Outcome { passes, screen }: &Outcome) {
    assert!(*passes, "{screen}");
    assert_eq!(rows(screen).len(), if shape == "endpoint" { 5 } else { 7 }, "{screen}");
    assert!(!screen.contains("Errors before the fault"), "{screen}");
}

fn run_pattern_tests(server: &Path) {
    let Outcome { passes, screen } = Drill::spawn(|port| {
        let mut python = std::process::Command::new(drills::root().join(PYTHON));
        python.arg("labs/clients/redis-py/test_patterns.py").arg(server).arg(port.to_string());
        python.env("CLUSTER_FLAGS", Release::of(server).unwrap().cluster_flags().join(" "));
        python
    })
    .finish();
    assert!(passes && screen.contains("Ran 16 tests"), "{}:\n{screen}", server.display());
}

// The suite of lab 12. The stages are in the crate `peers`; this file says which command they run.

use std::path::Path;

use lessons::programs::{self, Program};
use score::{Check, Failure, Stage};

#[expect(unused_imports, reason = "the programs are run, so nothing in their library is called")]
use self::lab as _;

/// A command such as `go run .` builds the program in the first stage, which may take this many timeouts.
const BUILD_TIMEOUTS: u32 = 12;

/// The path of a program in the package under test, which is either the lab or the solution.
macro_rules! binary {
    ($name:literal) => {
        option_env!(concat!("CARGO_BIN_EXE_my-", $name))
            .or(option_env!(concat!("CARGO_BIN_EXE_mini-", $name)))
    };
}

pub(crate) fn suite() -> Vec<Check> {
    vec![
        check(programs::REPLICA, binary!("replica"), peers::replica::STAGES),
        check(programs::SENTINEL, binary!("sentinel"), peers::sentinel::STAGES),
        check(programs::CLIENT, binary!("client"), peers::client::STAGES),
    ]
}

fn check(program: Program, binary: Option<&str>, stages: &'static [peers::Stage]) -> Check {
    // Cargo starts a test in its package's folder. `author mistakes` starts it in another one, whose setting
    // names a patched program.
    let directory = std::env::current_dir().unwrap_or_default();
    let setting = program.command(&directory).map_err(|error| error.to_string());
    let starter = (setting == Ok(None)).then(|| program.starter(""));
    let stages = setting.map(|command| {
        let mut may_build = command.is_some();
        let command = command.unwrap_or_else(|| vec![binary.map_or_else(|| program.binary(), String::from)]);
        let adapt =
            |stage| adapted(program, stage, command.clone(), &directory, std::mem::take(&mut may_build));
        stages.iter().map(adapt).collect()
    });
    Check::program(program.id, score::Program { starter, stages })
}

fn adapted(
    exercise: Program,
    stage: &'static peers::Stage,
    command: Vec<String>,
    directory: &Path,
    may_build: bool,
) -> Stage {
    let directory = directory.to_path_buf();
    let play = move |timeout| {
        let start_timeout = if may_build { BUILD_TIMEOUTS * timeout } else { timeout };
        let program =
            peers::Program { command: command.clone(), directory: directory.clone(), timeout, start_timeout };
        let peers::Failure { detail, messages, output } = stage.judge(&program)?;
        let routine = routine(exercise, &format!("{} {detail}", stage.rule));
        Some(Failure { detail, messages, routine, output })
    };
    Stage { name: stage.name, rule: stage.rule, play: Box::new(play) }
}

/// One round of a sentinel fills the screen, and would hide the votes. So a verdict shows pings and hellos
/// only if it is about them.
fn routine(exercise: Program, verdict: &str) -> Vec<&'static str> {
    let is_about = |words: [&str; 2]| words.iter().any(|word| verdict.contains(word));
    let mut texts = Vec::new();
    if exercise == programs::SENTINEL && !is_about(["PING", "ping"]) {
        texts.extend([": PING", ": +PONG"]);
    }
    if exercise == programs::SENTINEL && !is_about(["hello", "configuration"]) {
        texts.extend(["__sentinel__:hello", "(receivers)"]);
    }
    texts
}

//! Adapts the stages of the crate `peers` to the harness, and chooses the command that they run.

use std::path::Path;

use lessons::programs::{self, Program};
use score::{Check, EdgeCase, Failure, Stage};

/// A command such as `go run .` builds the program in the first stage, which may take this many timeouts.
const BUILD_TIMEOUTS: u32 = 12;

pub(super) fn check(program: Program, binary: Option<&str>, stages: &'static [peers::Stage]) -> Check {
    // Cargo starts a test in its package's folder. `author mistakes` starts it in another one, whose setting
    // names a patched program.
    let directory = std::env::current_dir().unwrap_or_default();
    let setting = program.command(&directory).map_err(|error| error.to_string());
    let starter = (setting == Ok(None)).then(|| program.starter(""));
    let stages = setting.map(|command| {
        let mut may_build = command.is_some();
        let command = command.unwrap_or_else(|| vec![binary.map_or_else(|| program.binary(), String::from)]);
        let adapt = |stage| adapted(program, stage, &command, &directory, std::mem::take(&mut may_build));
        stages.iter().map(adapt).collect()
    });
    Check::program(program.id, score::Program { starter, stages })
}

fn adapted(
    exercise: Program,
    stage: &'static peers::Stage,
    command: &[String],
    directory: &Path,
    may_build: bool,
) -> Stage {
    let adapt = |play: fn(&peers::Run) -> peers::Result, start_timeouts: u32| {
        let (command, directory) = (command.to_vec(), directory.to_path_buf());
        Box::new(move |timeout| {
            let (command, directory) = (command.clone(), directory.clone());
            let program =
                peers::Program { command, directory, timeout, start_timeout: start_timeouts * timeout };
            let peers::Failure { detail, messages, output } = program.judge(play)?;
            let routine = routine(exercise, &format!("{} {detail}", stage.rule));
            Some(Failure { detail, messages, routine, output })
        })
    };
    let edge_case = |&peers::EdgeCase { rule, play }| EdgeCase { rule, play: adapt(play, 1) };
    Stage {
        name: stage.name,
        rule: stage.rule,
        play: adapt(stage.play, if may_build { BUILD_TIMEOUTS } else { 1 }),
        edge_cases: stage.edge_cases.iter().map(edge_case).collect(),
    }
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

//! Adapts the stages of the crate `peers` to the harness, and chooses the command that they run.

use std::path::Path;

use lessons::programs::{self, Program};
use score::{Check, EdgeCase, Failure, Stage};

/// A command such as `go run .` builds the program in the first stage, which may take this many timeouts.
const BUILD_TIMEOUTS: u32 = 12;

/// This is shown among the messages, because a failure's detail must be the same in every language.
const BUFFERING_ADVICE: &str =
    "(Nothing arrived on standard output. If you print there, flush each line. Log to standard error.)";

pub(super) fn check(program: Program, binary: Option<&str>, stages: &'static [peers::Stage]) -> Check {
    // Cargo starts a test in its package's folder. `author mistakes` starts it in another one, whose setting
    // names a patched program.
    let directory = std::env::current_dir().unwrap_or_default();
    let setting = program.command(&directory).map_err(|error| error.to_string());
    let starter = (setting == Ok(None)).then(|| program.starter(""));
    let stages = setting.map(|command| {
        let mut may_build = command.is_some();
        let may_buffer = command.as_ref().is_some_and(|command| may_buffer(program, &command[0]));
        let command = command.unwrap_or_else(|| vec![binary.map_or_else(|| program.binary(), String::from)]);
        let adapt =
            |stage| adapted(program, stage, &command, &directory, std::mem::take(&mut may_build), may_buffer);
        stages.iter().map(adapt).collect()
    });
    Check::program(program.id, score::Program { starter, stages })
}

/// Whether a command's output may stay in its buffer. `peers` turns off Python's, except for the client.
fn may_buffer(exercise: Program, executable: &str) -> bool {
    let name = Path::new(executable).file_name().unwrap_or_default().to_string_lossy();
    exercise == programs::CLIENT || !name.starts_with("python")
}

fn adapted(
    exercise: Program,
    stage: &'static peers::Stage,
    command: &[String],
    directory: &Path,
    may_build: bool,
    may_buffer: bool,
) -> Stage {
    let adapt = |play: fn(&peers::Run) -> peers::Result, start_timeouts: u32| {
        let (command, directory) = (command.to_vec(), directory.to_path_buf());
        Box::new(move |timeout| {
            let (command, directory) = (command.clone(), directory.clone());
            let program =
                peers::Program { command, directory, timeout, start_timeout: start_timeouts * timeout };
            let Some(failure) = program.judge(play)? else { return Ok(None) };
            let peers::Failure { detail, mut messages, output, may_have_buffered } = failure;
            if may_buffer && may_have_buffered {
                messages.push(BUFFERING_ADVICE.into());
            }
            let routine = routine(exercise, &format!("{} {detail}", stage.rule));
            Ok(Some(Failure { detail, messages, routine, output }))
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
/// only if it is about them, or about the encoding of any message.
fn routine(exercise: Program, verdict: &str) -> Vec<&'static str> {
    let is_about = |words: [&str; 2]| words.iter().chain(&["RESP"]).any(|word| verdict.contains(word));
    let mut texts = Vec::new();
    if exercise == programs::SENTINEL && !is_about(["PING", "ping"]) {
        texts.extend([": PING", ": +PONG"]);
    }
    if exercise == programs::SENTINEL && !is_about(["hello", "configuration"]) {
        texts.extend(["__sentinel__:hello", "(receivers)"]);
    }
    texts
}

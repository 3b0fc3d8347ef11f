//! The parent process: starts a child for each exercise, and reports why a child has died.

use std::io::{self, PipeReader, Write};
use std::path::Path;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Mutex, OnceLock};
use std::{env, fs, thread};

use formats::report::{Diagnosis, Stars};
use tempfile::NamedTempFile;
use trace::Trace;

use crate::captured_output::{CapturedOutput, Case};
use crate::child::{self, End, Job};
use crate::compare::{self, Window};
use crate::error::Error;
use crate::verdict::{Outcome, Verdict};
use crate::watchdog::{MAX_EVENTS, Stop};
use crate::{Check, Lab, fingerprint, program, settings, sleep, snapshot};

/// How to run the children.
pub(crate) struct Options {
    pub(crate) job: Job,
    pub(crate) threads: usize,
    /// Forward everything that the answers print.
    pub(crate) echo: bool,
    /// Start no children, and run the answers in this process.
    pub(crate) in_process: bool,
}

/// Scores these exercises in parallel, and returns their outcomes in the same order. An ID that is not in the
/// suite refers to the design task. Fails if the machine cannot run one, so that no score is stored.
pub(crate) fn score_all(lab: &Lab, ids: &[String], options: &Options) -> Result<Vec<Outcome>, Error> {
    let next = AtomicUsize::new(0);
    let results: Vec<_> = ids.iter().map(|_| OnceLock::new()).collect();
    thread::scope(|scope| {
        for _ in 0..options.threads.clamp(1, ids.len().max(1)) {
            scope.spawn(|| {
                loop {
                    let turn = next.fetch_add(1, Relaxed);
                    let Some(id) = ids.get(turn) else { return };
                    results[turn].get_or_init(|| score(lab, id, options));
                }
            });
        }
    });
    let failed = |happened, details| Ok(Outcome::Failed(Box::new(Verdict::workbook(happened, details))));
    let outcomes = results.into_iter().map(|result| match result.into_inner() {
        Some(result @ (Ok(_) | Err(Error::Overloaded(_) | Error::Machine(..)))) => result,
        Some(Err(error)) => failed("The scoring did not work:", vec![error.to_string()]),
        None => failed("This exercise was not scored.", Vec::new()),
    });
    outcomes.collect()
}

fn score(lab: &Lab, id: &str, options: &Options) -> Result<Outcome, Error> {
    let check = lab.subject.iter().find(|check| check.id == id);
    if let Some(program) = check.and_then(|check| check.program.as_ref()) {
        return program::judge(lab, id, program, options);
    }
    if let Some(verdict) = check.and_then(|_| sleep::verdict(lab, id)) {
        return Ok(Outcome::Failed(Box::new(verdict)));
    }
    if options.in_process {
        return child::score_in_process(lab, id, &options.job);
    }

    // Many exercises may call one function that allocates without end, and each would fill the memory limit.
    // So parallel children share half of it, and those that need more run again, one at a time.
    static WHOLE_LIMIT: Mutex<()> = Mutex::new(());
    let share = (options.threads > 1).then(|| settings::memory() / options.threads / 2);
    let mut first = attempt(lab, id, Job { memory: share, ..options.job.clone() }, options.echo)?;
    let needs_more =
        share.is_some() && first.report.end.is_none() && matches!(Death::of(&first), Death::Memory);
    let _turn = needs_more.then(|| WHOLE_LIMIT.lock());
    if needs_more {
        first = attempt(lab, id, options.job.clone(), options.echo)?;
    }

    let events = match first.report.end {
        Some(End::Scored(mut outcome)) => {
            // A design's prints in the shown run are in its timeline, unless they bypass the macros.
            let has_output = match &outcome {
                Outcome::Judged(_, verdict) => {
                    let has_run = verdict.as_ref().is_some_and(|verdict| verdict.seed.is_some());
                    has_run && !first.printed.lines.is_empty()
                }
                _ => first.printed.any,
            };
            if let Some(verdict) = verdict_of(&mut outcome).filter(|_| has_output && !options.echo) {
                (verdict.case, verdict.printed) = printed_in_case(lab, id, verdict)?;
            }
            return Ok(outcome);
        }
        Some(End::Error(message)) => return Err(Error::Child(message)),
        Some(End::Overloaded) => return Err(Error::Overloaded(id.into())),
        Some(End::Stopped { events, .. }) => Some(events),
        None => None,
    };
    let Some(seed) = first.report.run else {
        return Err(Error::EarlyExit(id.into(), first.printed.lines.into()));
    };
    let reference = lab.reference.iter().find(|check| check.id == id);
    // For a design, repeat only the storm in which it crashed.
    let only = if reference.is_some() { options.job.seed } else { seed };
    let job = Job { seed: only, ..options.job.clone() };
    // The trace is lost in a crash. Run again and log each event, to find out where it happens.
    let events = match events {
        Some(events) => events,
        None => attempt(lab, id, Job { log_events: true, ..job.clone() }, false)?.report.events,
    };
    let death = Death::of(&first);
    let mut outcome = match reference {
        Some(reference) => death_of_exercise(reference, &death, seed, events),
        None => {
            // Replay the storm up to the call that never returned.
            let replay = attempt(lab, id, Job { until: Some(events), ..job }, false)?;
            let mut verdict = match replay.report.end {
                Some(End::Scored(Outcome::Judged(_, Some(verdict)))) => verdict,
                _ => Box::new(Verdict { seed, ..Verdict::default() }),
            };
            verdict.happened = death.sentence_for_design();
            Outcome::Judged(Stars::default(), Some(verdict))
        }
    };
    if let Some(verdict) = verdict_of(&mut outcome).filter(|_| !options.echo) {
        verdict.printed = CapturedOutput { any: false, ..first.printed };
        verdict.printed.lines.retain(|line| !is_runtime_noise(line));
    }
    Ok(outcome)
}

fn verdict_of(outcome: &mut Outcome) -> Option<&mut Verdict> {
    match outcome {
        Outcome::Failed(verdict) | Outcome::Judged(_, Some(verdict)) => Some(verdict),
        _ => None,
    }
}

/// Repeats the run that failed, to find out what the answer prints during the failing case. Also returns
/// the part of the run that this output is from.
fn printed_in_case(lab: &Lab, id: &str, verdict: &Verdict) -> Result<(Case, CapturedOutput), Error> {
    for (part, range) in verdict.case.parts() {
        let job = Job { seed: verdict.seed, case: Some(range), ..Job::default() };
        let printed = attempt(lab, id, job, false)?.printed;
        if !printed.lines.is_empty() {
            return Ok((part, printed));
        }
    }
    Ok((verdict.case.clone(), CapturedOutput { any: true, ..CapturedOutput::default() }))
}

/// The result of one child process.
struct Attempt {
    report: Report,
    status: Option<ExitStatus>,
    printed: CapturedOutput,
}

/// The child's report file.
#[derive(Default)]
struct Report {
    /// The seed of the last run: `None` before the first run, and `Some(None)` for the fixed scenario.
    run: Option<Option<u64>>,
    /// The number of runs that have started.
    runs: usize,
    events: usize,
    end: Option<End>,
}

impl Report {
    fn read(path: &Path) -> Report {
        Report::parse(&fs::read_to_string(path).unwrap_or_default())
    }

    fn parse(text: &str) -> Report {
        let mut report = Report::default();
        for line in text.lines() {
            let (word, rest) = line.split_once(' ').unwrap_or((line, ""));
            match word {
                "run" => {
                    report.run = Some(rest.parse().ok());
                    report.runs += 1;
                    report.events = 0;
                }
                "event" => report.events += 1,
                "end" => report.end = serde_json::from_str(rest).ok(),
                _ => {}
            }
        }
        report
    }
}

fn attempt(lab: &Lab, id: &str, job: Job, echo: bool) -> Result<Attempt, Error> {
    let spawn_error = |error: io::Error| Error::Spawn(id.into(), error);
    let report = NamedTempFile::new().map_err(spawn_error)?.into_temp_path();
    let backtrace = settings::backtrace();
    let job = serde_json::to_string(&Job { report: report.to_path_buf(), backtrace, ..job });
    let (output, writer) = io::pipe().map_err(spawn_error)?;
    let mut command = Command::new(env::current_exe().map_err(spawn_error)?);
    command
        .arg(job.map_err(|error| spawn_error(error.into()))?)
        .env(settings::CHILD, id)
        .env("INSTA_OUTPUT", "none")
        .env("INSTA_FORCE_PASS", "0")
        // Keep the runtime's output before an abort short. The panic hook itself prints nothing.
        .env("RUST_BACKTRACE", "0")
        // The child exits when this pipe closes.
        .stdin(Stdio::piped())
        .stdout(writer.try_clone().map_err(spawn_error)?)
        .stderr(writer);
    if let Some(root) = snapshot::root(lab.id) {
        command.env("INSTA_WORKSPACE_ROOT", root);
    }
    // Only the reference may update snapshots, or a wrong answer could overwrite them and pass.
    if !lab.package.starts_with("solution-") {
        command.env("INSTA_UPDATE", "no");
    }
    let child = command.spawn().map_err(spawn_error)?;
    // The command holds the pipe's write end. Drop it, or the reader would never see the end of the output.
    drop(command);
    let (status, printed) = wait(child, output, echo.then(|| id.to_string()), || show_progress(id, &report));
    Ok(Attempt { report: Report::read(&report), status, printed })
}

/// Waits for the child, and calls `still_running` once per timeout. The child has its own watchdog.
fn wait(
    mut child: Child,
    output: PipeReader,
    echo: Option<String>,
    still_running: impl Fn(),
) -> (Option<ExitStatus>, CapturedOutput) {
    let (sender, tail) = mpsc::channel();
    thread::spawn(move || sender.send(CapturedOutput::read(output, echo.as_deref())));
    loop {
        match tail.recv_timeout(settings::timeout()) {
            Err(RecvTimeoutError::Timeout) => still_running(),
            printed => return (child.wait().ok(), printed.unwrap_or_default()),
        }
    }
}

/// `cargo workbook` recognises this line by its first two words, and forwards it at once. If that reader
/// has been killed, nobody waits for the score, so the harness exits.
fn show_progress(id: &str, report: &Path) {
    let show = || writeln!(io::stderr(), "  Still scoring {id}, now in run {} …", Report::read(report).runs);
    if settings::shows_progress() && show().is_err_and(|error| error.kind() == io::ErrorKind::BrokenPipe) {
        std::process::exit(2);
    }
}

/// The outcome of an answer that died after `events` events. Marks that point in the reference's run.
fn death_of_exercise(reference: &Check, death: &Death, seed: Option<u64>, events: usize) -> Outcome {
    let timeline = rerun(reference, seed)
        .map(|run| compare::stuck_timeline(&run, events, Window::SHORT))
        .unwrap_or_default();
    let fingerprint = fingerprint::of_death(death.kind(), timeline.last().map(|(_, line)| line.as_str()));
    Outcome::Failed(Box::new(Verdict {
        seed,
        happened: death.sentence(),
        timeline,
        fingerprint,
        ..Verdict::default()
    }))
}

fn rerun(reference: &Check, seed: Option<u64>) -> Option<Trace> {
    let mut trace = Trace::default();
    let result = match seed {
        None => (reference.scenario)(&mut trace),
        Some(seed) => (reference.family.as_ref()?.run)(seed, &mut trace),
    };
    result.ok().map(|()| trace)
}

/// The exit code of an aborted process on Windows. On Unix, a signal ends the process, so it has no code.
const WINDOWS_ABORT: i32 = 0xC000_0409_u32.cast_signed();

/// Why a child ended abnormally.
enum Death {
    Stopped(Stop),
    Stack,
    Memory,
    Abort,
    Exit(String),
}

impl Death {
    fn of(attempt: &Attempt) -> Death {
        if let Some(End::Stopped { reason, .. }) = attempt.report.end {
            return Death::Stopped(reason);
        }
        // Rust's runtime prints these messages before it aborts, on every platform.
        if attempt.printed.contains("has overflowed its stack") {
            Death::Stack
        } else if attempt.printed.contains("memory allocation of") {
            Death::Memory
        } else {
            match attempt.status.map(|status| status.code()) {
                Some(None | Some(WINDOWS_ABORT)) => Death::Abort,
                // `ExitStatus` prints itself differently on each system.
                Some(Some(code)) => Death::Exit(format!("exit status: {code}")),
                None => Death::Exit("an unknown way".into()),
            }
        }
    }

    fn kind(&self) -> &'static str {
        match self {
            Death::Stopped(_) => Diagnosis::LOOPS,
            Death::Stack => Diagnosis::OVERFLOWS,
            Death::Memory => Diagnosis::EATS_MEMORY,
            Death::Abort => "aborts",
            Death::Exit(_) => "exits",
        }
    }

    /// A design parses no input, so the usual causes of an exercise's death do not apply.
    fn sentence_for_design(&self) -> String {
        match self {
            Death::Stack => "Your design overflowed the stack.".into(),
            Death::Memory => format!("The run needed more than {} MiB of memory.", settings::memory() >> 20),
            _ => self.sentence(),
        }
    }

    fn sentence(&self) -> String {
        match self {
            Death::Stopped(Stop::NoProgress) => format!(
                "Your code did not return within {} s, so it was stopped. Is there an endless loop?",
                settings::timeout().as_secs_f64()
            ),
            Death::Stopped(Stop::TooManyEvents) => format!(
                "The run had not ended after {MAX_EVENTS} events, so it was stopped. \
                 Does your code repeat a step without making progress?"
            ),
            Death::Stack => {
                "Your code overflowed the stack. Its recursion never ends, or is as deep as the input.".into()
            }
            Death::Memory => format!(
                "Your code asked for more than {} MiB of memory. Something grows without limit, \
                 or your code reserves memory for an announced length before the data has arrived.",
                settings::memory() >> 20
            ),
            Death::Abort => {
                "Your code aborted the process. (A panic during another panic does that, too.)".into()
            }
            Death::Exit(status) => format!("Your code ended the process: {status}."),
        }
    }
}

fn is_runtime_noise(line: &str) -> bool {
    [
        "has overflowed its stack",
        "stack overflow",
        "memory allocation of",
        "fatal runtime error",
        "stack backtrace",
        "skipping backtrace",
        "RUST_BACKTRACE",
    ]
    .iter()
    .any(|noise| line.contains(noise))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_report_shows_the_progress_of_the_child_process() {
        let report = Report::parse("run fixed\nevent\nevent\nrun 7\nevent\n");
        assert_eq!((report.run, report.runs, report.events), (Some(Some(7)), 2, 1));
        assert_eq!(Report::parse("run fixed\n").run, Some(None));
        // A line truncated by a crash is ignored.
        assert!(Report::parse("run 1\nend {\"Scored\":{\"Pas").end.is_none());
    }
}

//! The child process: scores one exercise and writes the result to a report file.
//!
//! The report has a line `run fixed` or `run 7` before each run of the answer, optionally a line `event` for
//! each event of that run, and finally `end` with an [`End`] as JSON. If the process dies, the lines so far
//! show how far it got.

use std::fs::File;
use std::io::{self, Write};
use std::ops::Range;
use std::path::PathBuf;
use std::process::ExitCode;
use std::sync::{Arc, OnceLock, mpsc};
use std::{env, fs, thread};

use serde::{Deserialize, Serialize};

use crate::error::Error;
use crate::judge::{self, Plan};
use crate::verdict::Outcome;
use crate::watchdog::{self, Stop};
use crate::{Lab, captured_output, panic, settings, snapshot, task};

/// Rust's default thread stack size. It is small, so unbounded recursion on a peer's input overflows early.
const STACK: usize = 2 << 20;

/// The report file, if the job logs each event.
static EVENT_LOG: OnceLock<Arc<File>> = OnceLock::new();
/// The range of events whose output is wanted. Set when the answer's first run starts.
static CASE: OnceLock<Option<Range<usize>>> = OnceLock::new();

/// What a child is asked to do. The parent passes this as JSON in the child's only argument.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Job {
    /// The file to which the child appends its report.
    pub(crate) report: PathBuf,
    /// Run only the scenario with this seed.
    pub(crate) seed: Option<u64>,
    /// How many random storms a design faces, if not the usual number.
    pub(crate) storms: Option<u64>,
    /// Capture the stack frames of a panic.
    pub(crate) backtrace: bool,
    /// Write a line for each event, to find out where the process dies.
    pub(crate) log_events: bool,
    /// Run a design only up to this call.
    pub(crate) until: Option<usize>,
    /// Keep only the output between these events, and stop after them.
    pub(crate) case: Option<Range<usize>>,
    /// A memory limit in bytes, instead of the usual one.
    pub(crate) memory: Option<usize>,
}

/// The result of a child that did not crash.
#[derive(Serialize, Deserialize)]
pub(crate) enum End {
    Scored(Outcome),
    /// The watchdog gave up after this many `events` of the last run.
    Stopped {
        reason: Stop,
        events: usize,
    },
    /// The watchdog gave up while none of the learner's code was running.
    Overloaded,
    /// The harness itself failed, with this message.
    Error(String),
}

/// The child's entry point. `id` is the exercise to score.
pub(crate) fn main(lab: Lab, id: &str) -> ExitCode {
    let job = env::args().nth(1).and_then(|job| serde_json::from_str::<Job>(&job).ok());
    let Some((Ok(report), job)) = job.map(|job| (File::options().append(true).open(&job.report), job)) else {
        eprintln!("{} is set without a job whose report can be written", settings::CHILD);
        return ExitCode::from(2);
    };
    exit_with_parent(job.report.clone());
    let report = Arc::new(report);
    if job.log_events {
        EVENT_LOG.get_or_init(|| Arc::clone(&report));
    }
    trace::watch(count_event);
    panic::set_hook(job.backtrace);
    let end = supervise(lab, id, job, &report);
    line(&report, &format!("end {}", serde_json::to_string(&end).unwrap_or_default()));
    // Exit instead of returning: the answer's thread may be in an endless loop.
    std::process::exit(0)
}

/// Standard input is a pipe from the parent, which the system closes even if the parent is killed.
fn exit_with_parent(report: PathBuf) {
    // Allocate the input's buffer now, so that it does not count as the answer's memory.
    let mut input = io::stdin();
    thread::spawn(move || {
        let _ = io::copy(&mut input, &mut io::sink());
        let _ = fs::remove_file(report);
        std::process::exit(2)
    });
}

/// Does a child's work in the calling process, because a debugger does not follow child processes. There is
/// no timeout, so the answer can wait at a breakpoint.
pub(crate) fn score_in_process(lab: &Lab, id: &str, job: &Job) -> Result<Outcome, Error> {
    panic::set_hook(settings::backtrace());
    score(lab, id, job, |_| {})
}

fn count_event() {
    let Some(events) = watchdog::count_event() else { return };
    match CASE.get() {
        Some(Some(case)) if events == case.start => captured_output::mark("the case"),
        Some(Some(case)) if events == case.end => std::process::exit(0),
        _ => {}
    }
    if let Some(mut file) = EVENT_LOG.get().map(|file| &**file) {
        let _ = file.write_all(b"event\n");
    }
}

/// Scores the exercise on a separate thread, while this thread is the watchdog.
fn supervise(lab: Lab, id: &str, job: Job, report: &Arc<File>) -> End {
    let is_design = lab.subject.iter().all(|check| check.id != id);
    let (sender, result) = mpsc::channel();
    let (id, report) = (id.to_string(), Arc::clone(report));
    let spawned = thread::Builder::new().name("answer".into()).stack_size(STACK).spawn(move || {
        let begin = |seed: Option<u64>| {
            watchdog::start_run();
            CASE.get_or_init(|| job.case.clone());
            captured_output::mark(&seed.map_or("fixed scenario".to_string(), |seed| format!("seed {seed}")));
            line(&report, &seed.map_or("run fixed".to_string(), |seed| format!("run {seed}")));
        };
        let end =
            score(&lab, &id, &job, begin).map_or_else(|error| End::Error(error.to_string()), End::Scored);
        let _ = sender.send(end);
    });
    if let Err(error) = spawned {
        return End::Error(format!("cannot start a thread: {error}"));
    }
    watchdog::wait(&result, is_design)
}

/// Scores an exercise or the design task. `begin` is called before each run of the answer.
fn score(lab: &Lab, id: &str, job: &Job, begin: impl Fn(Option<u64>)) -> Result<Outcome, Error> {
    let catalog = lab.parse_catalog()?;
    allocator::cap_memory(job.memory.unwrap_or_else(settings::memory));
    if let Some(task) = lab.task.as_ref().filter(|_| catalog.task.as_ref().is_some_and(|task| task.id == id))
    {
        let (stars, verdict) = task::judge(id, task, job, &mut |seed| begin(Some(seed)));
        return Ok(Outcome::Judged(stars, verdict.map(Box::new)));
    }
    let subject = lab.subject.iter().find(|check| check.id == id);
    let reference = lab.reference.iter().find(|check| check.id == id);
    let (subject, reference) = subject.zip(reference).ok_or_else(|| Error::NoExercise(lab.id, id.into()))?;
    let snapshots = snapshot::directory(lab.id)?;
    let needs = catalog.exercise(id).and_then(|exercise| exercise.needs.as_deref());
    let is_core = catalog.exercise(id).is_some_and(|exercise| exercise.core);
    let is_recommended = catalog.recommended.as_deref() == Some(id);
    let requires_reasons = lab.package.starts_with("solution-") && (is_core || is_recommended);
    let plan = Plan { subject, reference, needs, snapshots: &snapshots, requires_reasons, only: job.seed };
    Ok(judge::judge(&plan, begin))
}

fn line(mut report: &File, text: &str) {
    // Use one write per line, so that lines are never interleaved or left incomplete by a crash.
    let _ = report.write_all(format!("{text}\n").as_bytes());
}

//! The child process: scores one exercise and writes the result to a report file.
//!
//! The report has a line `run fixed` or `run 7` before each run of the answer, optionally a line `event` for
//! each event of that run, and finally `end` with an [`End`] as JSON. If the process dies, the lines so far
//! show how far it got.

use std::fs::File;
use std::io::Write;
use std::ops::Range;
use std::panic;
use std::process::ExitCode;
use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::{Duration, Instant};
use std::{env, thread};

use formats::catalog::Catalog;
use serde::{Deserialize, Serialize};

use crate::compare::Window;
use crate::judge::{self, Plan};
use crate::verdict::Outcome;
use crate::{Lab, bound, knobs, printed, snapshot, task};

/// Rust's default stack size for threads and tests, so that deep recursion on a peer's input overflows early.
const STACK: usize = 2 << 20;

/// The number of events in the current run. A child has one run at a time.
static EVENTS: AtomicUsize = AtomicUsize::new(0);
static CAREFUL: OnceLock<Mutex<File>> = OnceLock::new();
/// The range of events whose output is wanted. Set when the answer's first run starts.
static CASE: OnceLock<Option<Range<usize>>> = OnceLock::new();

/// The result of a child that did not crash.
#[derive(Serialize, Deserialize)]
pub(crate) enum End {
    Scored(Outcome),
    /// One run, or all runs together, took longer than `limit`. `events` counts the events of the last run.
    TimedOut {
        in_one_run: bool,
        limit: Duration,
        events: usize,
    },
    /// The harness itself failed, with this message.
    Error(String),
}

/// A message from the answer's thread to the thread that enforces the timeouts.
enum Message {
    RunStarts,
    Ended(End),
}

/// The child's entry point. `id` is the exercise to score.
pub(crate) fn main(lab: Lab, id: &str) -> ExitCode {
    let Some(path) = env::var_os(knobs::REPORT) else {
        eprintln!("{} is set without {}", knobs::CHILD, knobs::REPORT);
        return ExitCode::from(2);
    };
    let report = match File::options().append(true).open(&path) {
        Ok(file) => file,
        Err(error) => {
            eprintln!("cannot write the report {}: {error}", path.to_string_lossy());
            return ExitCode::from(2);
        }
    };
    if env::var_os(knobs::CAREFUL).is_some()
        && let Ok(file) = report.try_clone()
    {
        let _ = CAREFUL.set(Mutex::new(file));
    }
    sim::trace::watch(count_event);
    panic::set_hook(Box::new(judge::remember_panic));
    let report = Arc::new(Mutex::new(report));
    let end = supervise(lab, id, &report);
    line(&report, &format!("end {}", serde_json::to_string(&end).unwrap_or_default()));
    // Exit instead of returning: the answer's thread may be in an endless loop.
    std::process::exit(0)
}

/// The number of events in the current run.
pub(crate) fn events() -> usize {
    EVENTS.load(Relaxed)
}

fn requested_case() -> Option<Range<usize>> {
    let text = env::var(knobs::CASE).ok()?;
    let (start, end) = text.split_once("..")?;
    Some(start.parse().ok()?..end.parse().ok()?)
}

fn count_event() {
    let events = EVENTS.fetch_add(1, Relaxed) + 1;
    match CASE.get() {
        Some(Some(case)) if events == case.start => printed::mark("the case"),
        Some(Some(case)) if events == case.end => std::process::exit(0),
        _ => {}
    }
    if let Some(file) = CAREFUL.get()
        && let Ok(mut file) = file.lock()
    {
        let _ = file.write_all(b"event\n");
    }
}

/// Scores the exercise on a separate thread, and enforces the timeouts.
fn supervise(lab: Lab, id: &str, report: &Arc<Mutex<File>>) -> End {
    let (sender, inbox) = mpsc::channel();
    let (id, report) = (id.to_string(), Arc::clone(report));
    let spawned = thread::Builder::new().name("answer".into()).stack_size(STACK).spawn(move || {
        let begin = |seed: Option<u64>| {
            EVENTS.store(0, Relaxed);
            CASE.get_or_init(requested_case);
            printed::mark(&seed.map_or("fixed scenario".to_string(), |seed| format!("seed {seed}")));
            line(&report, &seed.map_or("run fixed".to_string(), |seed| format!("run {seed}")));
            let _ = sender.send(Message::RunStarts);
        };
        let _ = sender.send(Message::Ended(score(&lab, &id, begin).map_or_else(End::Error, End::Scored)));
    });
    if let Err(error) = spawned {
        return End::Error(format!("cannot start a thread: {error}"));
    }
    #[expect(
        clippy::disallowed_methods,
        reason = "the watch over an answer that does not come back needs a real clock"
    )]
    let begun = Instant::now();
    let (each, all) = (knobs::timeout(), knobs::timeout() * 6);
    // Only the workbook's code runs before the answer's first run, so allow more time on a busy machine.
    let mut patience = all;
    let timed_out = |in_one_run, limit| End::TimedOut { in_one_run, limit, events: events() };
    loop {
        match inbox.recv_timeout(patience) {
            Ok(Message::RunStarts) if begun.elapsed() < all => patience = each,
            Ok(Message::RunStarts) => return timed_out(false, all),
            Ok(Message::Ended(end)) => return end,
            Err(RecvTimeoutError::Timeout) => return timed_out(true, patience),
            Err(RecvTimeoutError::Disconnected) => {
                return End::Error("the scoring thread ended without an outcome".into());
            }
        }
    }
}

/// Scores an exercise or the design task. `begin` is called before each run of the answer.
fn score(lab: &Lab, id: &str, begin: impl Fn(Option<u64>)) -> Result<Outcome, String> {
    let catalog = Catalog::parse(lab.catalog)?;
    let window = if env::var_os(knobs::FULL).is_some() { Window::FULL } else { Window::SHORT };
    let only = knobs::number(knobs::SEED);
    bound::cap_memory(knobs::memory());
    if let Some(task) = lab.task.as_ref().filter(|_| catalog.task.as_ref().is_some_and(|task| task.id == id))
    {
        let (stars, verdict) = task::judge(id, task, only, window, &mut |seed| begin(Some(seed)));
        return Ok(Outcome::Judged(stars, verdict.map(Box::new)));
    }
    let subject = lab.subject.iter().find(|check| check.id == id);
    let reference = lab.reference.iter().find(|check| check.id == id);
    let (subject, reference) =
        subject.zip(reference).ok_or(format!("there is no exercise {id} in this suite"))?;
    let snapshots = snapshot::directory(lab.id)?;
    let needs = catalog.exercise(id).and_then(|exercise| exercise.needs.as_deref());
    Ok(judge::judge(&Plan { subject, reference, needs, snapshots: &snapshots, only, window }, begin))
}

fn line(report: &Arc<Mutex<File>>, text: &str) {
    if let Ok(mut file) = report.lock() {
        // Use one write per line, so that a crash leaves only complete lines.
        let _ = file.write_all(format!("{text}\n").as_bytes());
    }
}

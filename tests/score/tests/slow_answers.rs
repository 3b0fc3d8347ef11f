//! A slow answer gets the same score as a fast one. With `SCORE_FAKE`, this program is also the fake lab.

use std::process::{Command, ExitCode, Output};
use std::sync::atomic::{AtomicU32, Ordering::Relaxed};
use std::time::Duration;
use std::{env, fs, thread};

use core_types::{Broken, Millis};
use design::one_leader::OneLeader;
use design::{Id, Io, Member, launch};
use libtest_mimic::{Arguments, Failed, Trial};
use score::storm::{self, tasks::Sentinels};
use score::{Check, Lab, Task};
use trace::Trace;

const TIMEOUT: Duration = Duration::from_millis(400);

/// Together, these calls of a slow answer take nine timeouts.
const SLOW_CALLS: u32 = 180;

fn is_fake(kind: &str) -> bool {
    env::var("SCORE_FAKE").is_ok_and(|fake| fake == kind)
}

/// One call to an answer.
fn work() {
    static CALLS: AtomicU32 = AtomicU32::new(0);
    if CALLS.fetch_add(1, Relaxed) < SLOW_CALLS && is_fake("slow") {
        #[expect(clippy::disallowed_methods, reason = "simulates a busy machine, and waits for nothing")]
        thread::sleep(TIMEOUT / 20);
    }
}

/// A design that is safe because it never elects a leader.
struct Idle;

impl Member for Idle {
    type Task = OneLeader;
    type Message = ();
    type Disk = ();

    fn start(_: Option<()>, io: &mut Io<Self>) -> Self {
        io.alarm(Millis(500));
        Idle
    }

    fn message(&mut self, _: Id, (): (), _: &mut Io<Self>) {}

    fn alarm(&mut self, io: &mut Io<Self>) {
        work();
        io.alarm(Millis(500));
    }
}

fn reference(trace: &mut Trace) -> Result<(), Broken> {
    while is_fake("never_starts") {
        thread::park();
    }
    *trace = Trace::table("twice");
    for number in [0, 1, 2, 3, 40] {
        trace.call(format!("twice {number}"), (2 * number).to_string());
    }
    Ok(())
}

fn subject(trace: &mut Trace) -> Result<(), Broken> {
    while is_fake("never_ends") {
        trace::happened();
    }
    for _ in 0..SLOW_CALLS {
        work();
        trace::happened();
    }
    reference(trace)
}

fn main() -> ExitCode {
    if env::var_os("SCORE_FAKE").is_none() {
        let trials = vec![
            Trial::test("a_slow_exercise_and_a_slow_design_keep_their_scores", slow),
            Trial::test("a_run_without_end_is_stopped_although_its_calls_return", never_ends),
            Trial::test("a_test_that_cannot_start_stores_no_score", never_starts),
        ];
        return libtest_mimic::run(&Arguments::from_args(), trials).exit_code();
    }
    let judge =
        |request, begin: &mut dyn FnMut(u64)| storm::judge::<Sentinels>(launch::<Idle>, request, begin);
    score::main(Lab {
        id: 9,
        package: "lab-9",
        catalog: include_str!("fake/catalog.json"),
        subject: vec![Check::fixed("9.1", subject)],
        reference: vec![Check::fixed("9.1", reference)],
        task: Some(Task { judge, yours: "mine", starter: "given" }),
    })
}

/// Scores this kind of answer. Returns the output, and the JSON report if there is one.
fn run(kind: &str, ids: &[&str], timeout: Duration) -> Result<(Output, Option<String>), Failed> {
    let folder = tempfile::tempdir()?;
    let report = folder.path().join("score.json");
    let mut command = Command::new(env::current_exe()?);
    command.env("SCORE_FAKE", kind).env("SCORE_JSON", &report).env("SCORE_HISTORY", folder.path());
    command.env("SCORE_SNAPSHOTS", std::path::absolute(env!("CARGO_MANIFEST_DIR"))?.join("tests/fake"));
    command.env("SCORE_TIMEOUT_MS", timeout.as_millis().to_string()).env("STORM_SEEDS", "2");
    let output = command.args(ids).arg("--test-threads=2").output()?;
    Ok((output, fs::read_to_string(report).ok()))
}

fn slow() -> Result<(), Failed> {
    let (_, expected) = run("fast", &[], TIMEOUT)?;
    let (output, report) = run("slow", &[], TIMEOUT)?;
    assert_eq!(report, expected);
    assert!(output.status.success() && report.is_some_and(|json| json.contains(r#""safe": true"#)));
    let progress = String::from_utf8(output.stderr)?;
    for id in ["9.1", "9.3"] {
        assert!(progress.contains(&format!("  Still scoring {id}, now in run ")), "{progress}");
    }
    Ok(())
}

fn never_ends() -> Result<(), Failed> {
    let (output, report) = run("never_ends", &["9.1"], TIMEOUT)?;
    assert_eq!(output.status.code(), Some(101));
    assert!(report.is_some_and(|json| json.contains("had not ended after 500000 events")), "{output:?}");
    Ok(())
}

fn never_starts() -> Result<(), Failed> {
    let (output, report) = run("never_starts", &["9.1"], Duration::from_millis(10))?;
    assert_eq!((output.status.code(), report), (Some(2), None));
    assert!(String::from_utf8(output.stderr)?.contains("9.1 was not judged"));
    Ok(())
}

//! A score goes on for as long as it makes progress. With `SCORE_FAKE`, this program is also the fake lab.

use std::assert_matches;
use std::io::{self, BufRead, BufReader, ErrorKind, Read};
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::process::{self, Child, Command, ExitCode, Output, Stdio};
use std::time::Duration;
use std::{env, fs, thread};

use core_types::{Broken, Millis};
use design::one_leader::OneLeader;
use design::{Id, Io, Member, launch};
use libtest_mimic::{Arguments, Failed, Trial};
use score::storm::{self, tasks::one_leader::OneLeaderWorld};
use score::{Check, Lab, Task};
use trace::Trace;

const TIMEOUT: Duration = Duration::from_secs(1);

fn is_fake(kind: &str) -> bool {
    env::var("SCORE_FAKE").is_ok_and(|fake| fake == kind)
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
        // The test removes this folder, so that even a failing test leaves no process behind.
        if !env::var_os("SCORE_HISTORY").is_some_and(|folder| Path::new(&folder).exists()) {
            process::exit(0);
        }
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
    reference(trace)
}

fn main() -> ExitCode {
    if env::var_os("SCORE_FAKE").is_none() {
        let trials = vec![
            Trial::test("a_long_score_is_not_stopped_and_says_that_it_runs", slow),
            Trial::test("a_run_without_end_is_stopped_although_its_calls_return", never_ends),
            Trial::test("a_test_that_cannot_start_stores_no_score", never_starts),
            Trial::test("a_slow_judge_does_not_blame_the_design", slow_judge),
            Trial::test("the_child_ends_when_the_harness_is_killed", || ends_after(Child::kill)),
            Trial::test("a_long_score_ends_when_the_tool_that_reads_it_is_gone", || ends_after(close_pipe)),
        ];
        return libtest_mimic::run(&Arguments::from_args(), trials).exit_code();
    }
    // The system closes this connection when the child ends.
    let address = env::var("SCORE_CHILD").and(env::var("SCORE_FAKE_OBSERVER"));
    let _connection = address.map(|address| TcpStream::connect(address).expect("the test listens"));
    // This repeats the storms, so the score outlasts the test on any machine.
    let judge = |request, begin: &mut dyn FnMut(u64)| loop {
        storm::judge::<OneLeaderWorld>(launch::<Idle>, request, begin);
        // This stands for the judge's own work after the last run, on a machine that is far too busy.
        while is_fake("slow_judge") {
            thread::park();
        }
    };
    score::main(Lab {
        id: 9,
        package: "lab-9",
        catalog: include_str!("fake/catalog.json"),
        subject: vec![Check::fixed("9.1", subject)],
        reference: vec![Check::fixed("9.1", reference)],
        task: Some(Task { judge, yours: "mine", starter: "given" }),
    })
}

/// The command that scores this kind of answer, and writes its results into `folder`.
fn command(kind: &str, folder: &Path, timeout: Duration) -> Result<Command, Failed> {
    let mut command = Command::new(env::current_exe()?);
    command.env("SCORE_FAKE", kind).env("SCORE_JSON", folder.join("score.json")).env("SCORE_HISTORY", folder);
    command.env("SCORE_SNAPSHOTS", std::path::absolute(env!("CARGO_MANIFEST_DIR"))?.join("tests/fake"));
    command.env("SCORE_TIMEOUT_MS", timeout.as_millis().to_string());
    Ok(command)
}

/// Returns the output of a score, and the JSON report if there is one.
fn run(kind: &str, ids: &[&str], timeout: Duration) -> Result<(Output, Option<String>), Failed> {
    let folder = tempfile::tempdir()?;
    let output = command(kind, folder.path(), timeout)?.args(ids).output()?;
    Ok((output, fs::read_to_string(folder.path().join("score.json")).ok()))
}

/// A score prints one notice for each timeout.
fn slow() -> Result<(), Failed> {
    const NOTICES: usize = 7;
    let folder = tempfile::tempdir()?;
    let mut command = command("slow", folder.path(), TIMEOUT)?;
    let mut score = command.arg("9.3").stderr(Stdio::piped()).spawn()?;
    let lines = BufReader::new(score.stderr.as_mut().ok_or("no pipe")?).lines().map_while(Result::ok);
    let notices = lines.filter(|line| line.contains("Still scoring 9.3, now in run ")).take(NOTICES).count();
    score.kill()?;
    score.wait()?;
    assert_eq!(notices, NOTICES);
    Ok(())
}

/// Checks that the child of an endless score ends after `action` on the harness.
fn ends_after(action: fn(&mut Child) -> io::Result<()>) -> Result<(), Failed> {
    let (folder, observer) = (tempfile::tempdir()?, TcpListener::bind("127.0.0.1:0")?);
    let mut command = command("slow", folder.path(), TIMEOUT)?;
    command.env("SCORE_FAKE_OBSERVER", observer.local_addr()?.to_string());
    let mut score = command.arg("9.3").stderr(Stdio::piped()).spawn()?;
    let (mut connection, _) = observer.accept()?;
    connection.set_read_timeout(Some(30 * TIMEOUT))?;
    action(&mut score)?;
    let end = connection.read_to_end(&mut Vec::new()).map_err(|error| error.kind());
    score.kill()?;
    score.wait()?;
    assert_matches!(end, Ok(0) | Err(ErrorKind::ConnectionReset), "the child is still running");
    Ok(())
}

fn close_pipe(score: &mut Child) -> io::Result<()> {
    score.stderr = None;
    Ok(())
}

fn never_ends() -> Result<(), Failed> {
    let (output, report) = run("never_ends", &["9.1"], TIMEOUT)?;
    assert_eq!(output.status.code(), Some(101));
    assert!(report.is_some_and(|json| json.contains("had not ended after 500000 events")), "{output:?}");
    Ok(())
}

fn slow_judge() -> Result<(), Failed> {
    // Even a busy machine must finish each call to the design within this time.
    let timeout = Duration::from_millis(300);
    let (output, report) = run("slow_judge", &["9.3", "--seed", "0"], timeout)?;
    assert_eq!((output.status.code(), report), (Some(2), None), "{output:?}");
    assert!(String::from_utf8(output.stderr)?.contains("9.3 was not judged"));
    Ok(())
}

fn never_starts() -> Result<(), Failed> {
    let (output, report) = run("never_starts", &["9.1"], Duration::from_millis(10))?;
    assert_eq!((output.status.code(), report), (Some(2), None));
    assert!(String::from_utf8(output.stderr)?.contains("9.1 was not judged"));
    Ok(())
}

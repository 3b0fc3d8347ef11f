//! Waits for programs and threads with a timeout, so that no test hangs.

use std::io::Read;
use std::mem::DropGuard;
use std::path::Path;
use std::process::{Child, Command, ExitStatus, Output, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use std::time::Duration;

use crate::wait;

/// How long a program may run. It is generous, for programs that move thousands of keys.
const PROGRAM_TIMEOUT: Duration = Duration::from_secs(300);

/// Runs a program and captures both outputs.
///
/// # Panics
/// On timeout. The program is killed, and its output is shown.
pub fn output(command: &mut Command) -> Output {
    command.stdout(Stdio::piped()).stderr(Stdio::piped());
    end_of(command.spawn().expect("it runs"))
}

/// Runs a program without input. Returns both outputs as one text, and whether it succeeded.
pub fn run(program: &Path, args: &[&str]) -> (String, bool) {
    let mut command = Command::new(program);
    // A reader may have exported a password, which a client would send to our servers.
    command.env_remove("REDISCLI_AUTH").env_remove("VALKEYCLI_AUTH");
    printed(&output(command.args(args).stdin(Stdio::null())))
}

/// Returns both outputs as one text, and whether the program succeeded.
pub fn printed(output: &Output) -> (String, bool) {
    let text = String::from_utf8_lossy(&output.stdout) + String::from_utf8_lossy(&output.stderr);
    (text.into_owned(), output.status.success())
}

/// Starts a program with pipes for its input and both outputs.
pub fn spawn(command: &mut Command) -> Child {
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().expect("it runs")
}

/// Sends a signal, as `kill` takes it, to a process that the test has started.
pub fn signal(pid: u32, signal: &str) {
    assert!(supervisor::signal(pid, signal), "kill {signal}");
}

/// Closes a program's input, waits for it to exit, and captures its piped outputs.
///
/// # Panics
/// As [`output`].
pub fn end_of(mut child: Child) -> Output {
    drop(child.stdin.take());
    let outputs = (child.stdout.take().map(read_all), child.stderr.take().map(read_all));
    let status = wait::find_within(PROGRAM_TIMEOUT, || child.try_wait().expect("it is ours"));
    if status.is_none() {
        let _ = child.kill();
        let _ = child.wait();
    }
    // The program has exited, so both pipes are closed.
    let read = |thread: Option<JoinHandle<Vec<u8>>>| thread.map(join).unwrap_or_default();
    let (stdout, stderr) = (read(outputs.0), read(outputs.1));
    let Some(status) = status else {
        let [stdout, stderr] = [&stdout, &stderr].map(|text| String::from_utf8_lossy(text));
        panic!("a program runs for more than {PROGRAM_TIMEOUT:?}; so far it said:\n{stdout}\n{stderr}");
    };
    Output { status, stdout, stderr }
}

/// Waits for a program to exit, without reading its output.
///
/// # Panics
/// On timeout. The program is killed.
pub fn status_of(child: &mut Child) -> ExitStatus {
    let status = wait::find_within(wait::TIMEOUT, || child.try_wait().expect("it is ours"));
    status.unwrap_or_else(|| {
        let _ = child.kill();
        let _ = child.wait();
        panic!("a program that was to end is still there after {:?}", wait::TIMEOUT)
    })
}

/// Joins a thread, and propagates its panic.
///
/// # Panics
/// On timeout.
pub fn join<T>(thread: JoinHandle<T>) -> T {
    wait::until("a thread to end", || thread.is_finished());
    thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}

fn read_all(mut pipe: impl Read + Send + 'static) -> JoinHandle<Vec<u8>> {
    std::thread::spawn(move || {
        let mut bytes = Vec::new();
        // After an error, keep the bytes read so far.
        let _ = pipe.read_to_end(&mut bytes);
        bytes
    })
}

/// Sets the flag `stop` when the guard is dropped. Without it, a scope would wait forever for its threads
/// after a test has panicked.
pub fn stop_on_drop(stop: &AtomicBool) -> DropGuard<&AtomicBool, fn(&AtomicBool)> {
    DropGuard::new(stop, |stop| stop.store(true, Ordering::Relaxed))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn output_larger_than_a_pipe_buffer_is_captured() {
        let all = output(Command::new("sh").args(["-c", "head -c 1000000 /dev/zero; echo no >&2; exit 3"]));
        assert_eq!(
            (all.stdout.len(), &all.stderr[..], all.status.code()),
            (1_000_000, &b"no\n"[..], Some(3))
        );
    }

    #[test]
    fn threads_are_stopped_when_a_test_panics() {
        let stop = AtomicBool::new(false);
        let failed = std::panic::catch_unwind(|| {
            std::thread::scope(|scope| {
                let _stop = stop_on_drop(&stop);
                scope.spawn(|| wait::until("the word to stop", || stop.load(Ordering::Relaxed)));
                panic!("it fails");
            })
        });
        assert!(failed.is_err() && stop.load(Ordering::Relaxed));
    }
}

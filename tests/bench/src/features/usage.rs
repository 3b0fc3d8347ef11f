//! The CPU time and peak memory of a process, with its children and the threads that have exited.

use std::process::Command;
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::time::{Duration, Instant};

use anyhow::{Result, ensure};
use nix::sys::resource::{UsageWho, getrusage};
use nix::sys::time::TimeValLike;
use nix::time::clock_getcpuclockid;
use nix::unistd::Pid;

use super::connection::time_left;
use crate::measure::memory_field;

/// What one run has cost.
#[derive(Clone, Copy, Default)]
pub(super) struct Usage {
    pub(super) cpu_millis: f64,
    /// The peak resident memory above that of the idle process.
    pub(super) mebibytes: f64,
    /// The length of the replies or of the output, which shows whether both programs did the same job.
    pub(super) output: usize,
}

/// The CPU time of all threads that a process has had, in milliseconds.
pub(super) fn cpu_millis(pid: u32) -> Result<f64> {
    let time = clock_getcpuclockid(Pid::from_raw(pid.try_into()?))?.now()?;
    Ok(time.num_microseconds() as f64 / 1000.0)
}

/// Runs `work`, and returns the most memory that the children of a process did not share with it, in MiB.
pub(super) fn peak_of_children(pid: u32, work: impl FnOnce() -> Result<()>) -> Result<f64> {
    let private = move || -> f64 {
        let children =
            std::fs::read_to_string(format!("/proc/{pid}/task/{pid}/children")).unwrap_or_default();
        let of_child = |child: &str| memory_field(child.parse().ok()?, "smaps_rollup", "Private_Dirty:").ok();
        children.split_whitespace().filter_map(of_child).sum()
    };
    let (running, ended) = channel::<()>();
    let sampler = std::thread::spawn(move || {
        let mut peak = 0.0;
        while ended.recv_timeout(Duration::from_millis(20)) == Err(RecvTimeoutError::Timeout) {
            peak = private().max(peak);
        }
        peak
    });
    work()?;
    drop(running);
    Ok(system::timeout::join(sampler))
}

/// Runs a program to its end. Its peak memory is sampled, because the figure of `getrusage` includes the
/// memory that this process had when it started the program.
pub(super) fn of_program(command: &mut Command, deadline: Instant) -> Result<Usage> {
    let reaped_micros = || {
        getrusage(UsageWho::RUSAGE_CHILDREN)
            .map(|used| (used.user_time() + used.system_time()).num_microseconds())
    };
    let (before, mut child, mut mebibytes) = (reaped_micros()?, command.spawn()?, 0.0);
    while child.try_wait()?.is_none() {
        // Pages of the program's file and of its libraries belong to the idle process.
        mebibytes = memory_field(child.id(), "status", "RssAnon:").unwrap_or(0.0).max(mebibytes);
        if time_left(deadline).is_err() {
            child.kill()?;
        }
        std::thread::park_timeout(Duration::from_millis(1));
    }
    let status = child.wait()?;
    ensure!(status.success(), "{status}");
    Ok(Usage { cpu_millis: (reaped_micros()? - before) as f64 / 1000.0, mebibytes, output: 0 })
}

//! Finds the processes of a stage or an experiment that hang, and kills them.
//!
//! A timeout cannot tell a hang from a busy machine, so the watchdog measures the CPU time that a process has
//! used since its last sign of life. A node that is frozen, or waits for a core or for the disk, uses none.
//!
//! The watchdog has its own thread. Killing a process ends every wait for it, so those waits need not know
//! about hangs.

use std::io::{ErrorKind, Read};
use std::net::{Ipv4Addr, Shutdown, TcpStream};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;
use std::{fs, thread};

use super::{Cause, NodeFailure};
use crate::nodes::drill::is_interrupted;
use crate::nodes::process::{self, Signal, Usage};
use crate::nodes::shape::Node;
use crate::nodes::{cluster, log_path, pause, wait_until};
use crate::repo::Repo;

/// How much CPU time the processes of one watchdog may use together without a sign of life. The limit is
/// shared, because nodes with the same endless loop also share the cores.
const MAX_CPU: Duration = Duration::from_secs(3);

/// Once that limit is exceeded, each process that has used this much of it counts as hung.
const MAX_CPU_SHARE: Duration = Duration::from_millis(500);

/// How much memory the processes of one watchdog may allocate together without a sign of life.
const MAX_KILOBYTES: u64 = 256 * 1024;

/// A node is probed only after it has used this much, because each probe takes an ephemeral port.
const PROBE_AFTER: Usage = Usage { cpu: Duration::from_millis(100), kilobytes: 8 * 1024 };

const CONNECT_TIMEOUT: Duration = Duration::from_millis(20);

/// The pauses between two rounds. Outside Linux, each round starts `ps`.
const PAUSES: u32 = if cfg!(target_os = "linux") { 2 } else { 5 };

/// A silent process that has used no CPU time in this many rounds is not in an endless loop.
const IDLE_ROUNDS: u32 = 30;

/// Output beyond this size is no sign of life, because an endless loop may print.
const MAX_OUTPUT: u64 = 1 << 20;

/// How a process shows that it is alive.
pub(in crate::nodes::drill) enum Pulse {
    /// It closes a connection to this port that the watchdog has half closed. No command is sent, so the
    /// probe does not depend on the learner's decoder.
    Port(u16),
    /// This counter increases.
    Counter(Arc<AtomicU64>),
    /// Its log grows.
    Log,
}

/// Watches until it is dropped.
pub(in crate::nodes::drill) struct Watchdog(Arc<Mutex<State>>);

impl Watchdog {
    /// Watches these nodes whenever they run, also while they start. Their old logs must have been deleted.
    pub(in crate::nodes::drill) fn start(repo: &Repo, nodes: &[Node]) -> Watchdog {
        let watched = nodes.iter().filter(|node| !node.is_redis).map(|node| Watched {
            pid_file: Some(cluster::pid_path(repo, &node.name)),
            ..Watched::new(&node.name, &log_path(repo, node), Pulse::Port(node.port))
        });
        let state = Arc::new(Mutex::new(State { watched: watched.collect(), hang: None }));

        let weak = Arc::downgrade(&state);
        thread::spawn(move || {
            while weak.upgrade().map(|state| lock(&state).round()).is_some() {
                (0..PAUSES).for_each(|_| pause());
            }
        });
        Watchdog(state)
    }

    /// Also watches a child process that is not a node.
    pub(in crate::nodes::drill) fn add(&self, name: &str, pid: u32, log: &Path, pulse: Pulse) {
        lock(&self.0).watched.push(Watched { pid: Some(pid), ..Watched::new(name, log, pulse) });
    }

    /// The failure that is known so far. A hang comes first, because the kill may upset other processes.
    pub(in crate::nodes::drill) fn failure(&self) -> Option<NodeFailure> {
        let state = lock(&self.0);
        let crash = |one: &Watched| Some(one.failure(Cause::in_log(&one.log)?));
        state.hang.clone().or_else(|| state.watched.iter().find_map(crash))
    }

    /// Like [`Watchdog::failure`], but first waits until each node has answered or has turned out to hang.
    /// On a busy machine, a timeout can expire long before a spinning node has used its CPU time.
    pub(in crate::nodes::drill) fn diagnose(&self) -> Option<NodeFailure> {
        for one in &mut lock(&self.0).watched {
            one.is_questioned = matches!(one.pulse, Pulse::Port(_));
            (one.probe, one.idle_rounds) = (None, 0);
        }
        wait_until(u32::MAX, || is_interrupted() || !lock(&self.0).watched.iter().any(Watched::is_in_doubt));
        self.failure()
    }
}

fn lock(state: &Mutex<State>) -> MutexGuard<'_, State> {
    state.lock().unwrap_or_else(PoisonError::into_inner)
}

struct State {
    watched: Vec<Watched>,
    /// The first hang.
    hang: Option<NodeFailure>,
}

impl State {
    fn round(&mut self) {
        self.watched.iter_mut().for_each(Watched::read_pid_file);
        let usage = process::usage(&Vec::from_iter(self.watched.iter().filter_map(|one| one.pid)));
        for one in &mut self.watched {
            one.update(one.pid.and_then(|pid| usage.get(&pid).copied()));
        }

        let silent = Vec::from_iter(self.watched.iter().map(Watched::silent_usage));
        let Some((index, cause)) = culprit(&silent, self.hang.is_some()) else { return };
        let one = &mut self.watched[index];
        if one.kill() {
            self.hang.get_or_insert_with(|| one.failure(cause));
        }
    }
}

/// The index of a process that hangs, given what each has used since its last sign of life.
fn culprit(silent: &[Usage], has_seen_hang: bool) -> Option<(usize, Cause)> {
    if silent.iter().map(|usage| usage.kilobytes).sum::<u64>() > MAX_KILOBYTES {
        let largest = (0..silent.len()).max_by_key(|&index| silent[index].kilobytes)?;
        return Some((largest, Cause::Allocation));
    }

    let is_over_limit = has_seen_hang || silent.iter().map(|usage| usage.cpu).sum::<Duration>() > MAX_CPU;
    let busiest = (0..silent.len()).max_by_key(|&index| silent[index].cpu)?;
    (is_over_limit && silent[busiest].cpu > MAX_CPU_SHARE).then_some((busiest, Cause::Hang))
}

struct Watched {
    name: String,
    log: PathBuf,
    pulse: Pulse,
    /// A node gets a new process ID when it restarts.
    pid_file: Option<PathBuf>,
    pid: Option<u32>,
    /// The usage in the last round, and at the last sign of life.
    usage: Usage,
    baseline: Usage,
    /// The rounds since the process last used CPU time.
    idle_rounds: u32,
    /// The connection that the node has yet to close. It has no timeout, so a late answer counts too.
    probe: Option<TcpStream>,
    /// The last value of the counter, or the last size of the log.
    progress: u64,
    /// Whether a diagnosis waits for the next sign of life.
    is_questioned: bool,
}

impl Watched {
    fn new(name: &str, log: &Path, pulse: Pulse) -> Watched {
        Watched {
            name: name.into(),
            log: log.into(),
            pulse,
            pid_file: None,
            pid: None,
            usage: Usage::default(),
            baseline: Usage::default(),
            idle_rounds: 0,
            probe: None,
            progress: 0,
            is_questioned: false,
        }
    }

    fn read_pid_file(&mut self) {
        let Some(file) = &self.pid_file else { return };
        let pid = fs::read_to_string(file).ok().and_then(|text| text.trim().parse().ok());
        if pid != self.pid {
            self.forget_process();
            self.pid = pid;
        }
    }

    fn forget_process(&mut self) {
        (self.pid, self.probe) = (None, None);
        (self.usage, self.baseline) = (Usage::default(), Usage::default());
    }

    /// `usage` is `None` if the process is not running.
    fn update(&mut self, usage: Option<Usage>) {
        let Some(usage) = usage else {
            self.is_questioned = false;
            return self.forget_process();
        };
        self.idle_rounds = if usage.cpu == self.usage.cpu { self.idle_rounds + 1 } else { 0 };
        self.usage = usage;
        if self.has_sign_of_life() {
            (self.baseline, self.is_questioned) = (usage, false);
        }
    }

    fn has_sign_of_life(&mut self) -> bool {
        let progress = match &self.pulse {
            Pulse::Port(port) => return self.has_answered(*port),
            Pulse::Counter(counter) => counter.load(Ordering::Relaxed),
            Pulse::Log => self.log.metadata().map_or(0, |file| file.len().min(MAX_OUTPUT)),
        };
        std::mem::replace(&mut self.progress, progress) != progress
    }

    fn has_answered(&mut self, port: u16) -> bool {
        let Some(probe) = &mut self.probe else {
            let silent = self.silent_usage();
            if self.is_questioned || silent.cpu > PROBE_AFTER.cpu || silent.kilobytes > PROBE_AFTER.kilobytes
            {
                self.probe = open_probe(port);
            }
            return false;
        };
        let is_pending = probe.read(&mut [0]).is_err_and(|error| error.kind() == ErrorKind::WouldBlock);
        if !is_pending {
            self.probe = None;
        }
        !is_pending
    }

    /// What the process has used since its last sign of life.
    fn silent_usage(&self) -> Usage {
        Usage {
            cpu: self.usage.cpu.saturating_sub(self.baseline.cpu),
            kilobytes: self.usage.kilobytes.saturating_sub(self.baseline.kilobytes),
        }
    }

    fn is_in_doubt(&self) -> bool {
        self.is_questioned && self.idle_rounds < IDLE_ROUNDS
    }

    /// Returns false if the ID in an old PID file belongs to another program.
    fn kill(&mut self) -> bool {
        let pid = self.pid.filter(|&pid| self.pid_file.is_none() || process::is_ours(pid, &self.log));
        self.baseline = self.usage;
        pid.is_some_and(|pid| process::signal(pid, Signal::Kill).is_ok())
    }

    fn failure(&self, cause: Cause) -> NodeFailure {
        NodeFailure { name: self.name.clone(), cause }
    }
}

fn open_probe(port: u16) -> Option<TcpStream> {
    let socket = TcpStream::connect_timeout(&(Ipv4Addr::LOCALHOST, port).into(), CONNECT_TIMEOUT).ok()?;
    socket.set_nonblocking(true).and_then(|()| socket.shutdown(Shutdown::Write)).ok()?;
    Some(socket)
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;

    use super::*;

    fn usage(seconds: u64, megabytes: u64) -> Usage {
        Usage { cpu: Duration::from_secs(seconds), kilobytes: megabytes * 1024 }
    }

    #[test]
    fn only_cpu_time_or_memory_makes_a_silent_process_a_culprit() {
        assert_eq!(culprit(&[usage(0, 0), usage(2, 100)], false), None);
        assert_eq!(culprit(&[usage(0, 0), usage(1, 0)], true), Some((1, Cause::Hang)));
        assert_eq!(culprit(&[usage(1, 0), usage(3, 0)], false), Some((1, Cause::Hang)));
        assert_eq!(culprit(&[usage(0, 200), usage(0, 100)], false), Some((0, Cause::Allocation)));
    }

    #[test]
    fn a_late_answer_clears_a_node() {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).unwrap();
        let port = listener.local_addr().unwrap().port();
        let mut node = Watched::new("master", Path::new("master.log"), Pulse::Port(port));
        node.is_questioned = true;
        for _ in 0..=IDLE_ROUNDS {
            assert!(node.is_in_doubt());
            node.update(Some(usage(1, 0)));
        }
        assert!(!node.is_in_doubt(), "a frozen node does not delay the diagnosis for ever");
        assert_eq!(node.silent_usage(), usage(1, 0));

        drop(listener.accept().unwrap());
        assert!(wait_until(200, || {
            node.update(Some(usage(2, 0)));
            node.silent_usage() == usage(0, 0)
        }));
    }

    #[test]
    #[cfg(unix)]
    #[ignore = "spins for seconds"]
    fn a_spinning_process_is_killed() {
        let mut child = std::process::Command::new("sh").args(["-c", "while :; do :; done"]).spawn().unwrap();
        let watchdog = Watchdog::start(&Repo::find().unwrap(), &[]);
        watchdog.add("The client", child.id(), Path::new("no.log"), Pulse::Log);
        let has_exited = wait_until(2400, || child.try_wait().unwrap().is_some());
        let _ = child.kill();
        child.wait().unwrap();
        assert!(has_exited);
        assert_eq!(watchdog.failure().map(|failure| failure.cause), Some(Cause::Hang));
    }
}

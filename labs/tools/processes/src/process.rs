//! The list of running processes.

use std::ffi::OsString;
use std::time::Duration;

use nix::unistd::{self, getpgid, getsid};
use rustix::process::{Pid, Signal, getpid, kill_process};
use sysinfo::{ProcessRefreshKind, ProcessStatus, UpdateKind};

use crate::snapshot::snapshot;

/// The servers that the book's sessions start.
const SERVERS: [&str; 7] = [
    "ha-server",
    "ha-proxy",
    "ticket-server",
    "redis-server",
    "redis-sentinel",
    "valkey-server",
    "valkey-sentinel",
];

/// Longer than the ten seconds that a master waits for its replicas at shutdown (`shutdown-timeout`).
pub const SHUTDOWN_TIMEOUT: Duration = Duration::from_secs(15);

/// A running or suspended process.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Process {
    /// The process ID.
    pub pid: Pid,
    /// `None` if the parent is outside this container.
    pub parent: Option<Pid>,
    /// The leader of its process group. `None` if that is outside this container.
    pub group: Option<Pid>,
    /// The program's file name.
    pub name: String,
    /// The command line, as the system reports it. It may hold a password, so do not show it. Redis replaces
    /// it by a title, such as "redis-server *:6379".
    pub line: String,
    /// Whether the process was stopped by a signal, as after Ctrl-Z.
    pub is_suspended: bool,
}

impl Process {
    /// The process ID, in the type that the standard library uses.
    pub fn id(&self) -> u32 {
        self.pid.as_raw_nonzero().get().cast_unsigned()
    }

    /// Whether this is one of our servers or our proxy, or a server of Redis or Valkey.
    pub fn is_server(&self) -> bool {
        SERVERS.contains(&self.name.as_str())
    }

    /// Whether `shell`, which runs in the caller's terminal, has started this process.
    pub fn is_job_of(&self, shell: Pid) -> bool {
        // In a container the shell may be process 1, which adopts orphans. An orphan stays in its former
        // parent's process group, whereas a shell job leads its own group.
        let adopted = shell == Pid::INIT && self.group != Some(self.pid);
        self.parent == Some(shell) && !adopted && leader(getsid, self.pid) == leader(getsid, getpid())
    }

    /// Asks the process to exit.
    pub fn terminate(&self) {
        // The process may have exited already. A suspended one needs SIGCONT to handle the SIGTERM.
        let _ = kill_process(self.pid, Signal::TERM);
        let _ = kill_process(self.pid, Signal::CONT);
    }
}

/// The leader of a process's session or group. Returns `None` if it is outside this container. Linux then
/// reports process 0, on which `rustix` would panic, so these two system calls come from `nix`.
fn leader(system_call: fn(Option<unistd::Pid>) -> nix::Result<unistd::Pid>, pid: Pid) -> Option<Pid> {
    let pid = unistd::Pid::from_raw(pid.as_raw_nonzero().get());
    Pid::from_raw(system_call(Some(pid)).ok()?.as_raw())
}

/// All processes on this machine, except this one, in the order of their IDs.
pub fn running() -> Vec<Process> {
    let system = snapshot(None, ProcessRefreshKind::nothing().with_cmd(UpdateKind::Always));
    let mut all = Vec::from_iter(system.processes().values().filter_map(convert));
    all.retain(|process| process.pid != getpid());
    all.sort_by_key(Process::id);
    all
}

/// Those of `processes` that have not exited yet.
pub fn still_running(processes: &[Process]) -> Vec<Process> {
    let running = running();
    processes.iter().filter(|process| running.iter().any(|other| other.pid == process.pid)).cloned().collect()
}

/// Returns `None` for a zombie.
fn convert(process: &sysinfo::Process) -> Option<Process> {
    let to_pid = |pid: sysinfo::Pid| Pid::from_raw(pid.as_u32().cast_signed());
    let pid = to_pid(process.pid()).filter(|_| process.status() != ProcessStatus::Zombie)?;
    let name = process.name().to_string_lossy().into_owned();
    Some(Process {
        pid,
        parent: process.parent().and_then(to_pid),
        group: leader(getpgid, pid),
        line: command_line(&name, process.cmd()),
        name,
        is_suspended: process.status() == ProcessStatus::Stop,
    })
}

/// Redis overwrites its first argument with a title, and the others with zeros. On macOS, `sysinfo` skips the
/// zeros, and reports the kernel's strings that follow them as arguments.
fn command_line(name: &str, words: &[OsString]) -> String {
    let words = Vec::from_iter(words.iter().map(|word| word.to_string_lossy()));
    let sets_title = name.starts_with("redis-") || name.starts_with("valkey-");
    match words.first() {
        Some(title) if sets_title && title.contains(' ') => title.to_string(),
        _ => words.join(" "),
    }
}

#[cfg(test)]
mod tests {
    use std::io::{self, Read};
    use std::os::unix::process::CommandExt;
    use std::process::{Child, Command, Stdio};

    use rustix::process::{WaitId, WaitIdOptions, waitid};

    use super::*;

    /// The arguments with which this test program runs only [`stand_in_for_a_server`].
    const STAND_IN: &str = "--ignored stand_in_for_a_server";

    /// Set for the stand-in, which would otherwise wait for the terminal in `cargo test -- --ignored`.
    const IS_STAND_IN: &str = "PROCESSES_STAND_IN";

    #[test]
    #[ignore = "run by start_server"]
    fn stand_in_for_a_server() {
        if std::env::var_os(IS_STAND_IN).is_some() {
            io::copy(&mut io::stdin(), &mut io::sink()).unwrap();
        }
    }

    /// Starts this test program under the name `ha-server`, with this title in place of the program's path. A
    /// system tool would not do, because uutils and BusyBox choose the tool by that name.
    fn start_server(title: &str) -> Child {
        let folder = tempfile::Builder::new().prefix("Ann O'Hara's ").tempdir().unwrap();
        let program = folder.path().join("ha-server");
        std::os::unix::fs::symlink(std::env::current_exe().unwrap(), &program).unwrap();
        let mut command = Command::new(program);
        command.arg0(title).args(STAND_IN.split(' ')).env(IS_STAND_IN, "1");
        let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();

        // A new process has no command line at first. Wait until the test harness prints something.
        child.stdout.as_mut().unwrap().read_exact(&mut [0]).unwrap();
        child
    }

    fn find(child: &Child) -> Option<Process> {
        running().into_iter().find(|process| process.id() == child.id())
    }

    #[test]
    fn a_server_is_recognised_by_its_program_whatever_its_title() {
        let mut child = start_server("a title *:7000");
        let server = find(&child).unwrap();
        assert!(server.is_server(), "{server:?}");
        assert_eq!((&server.line, server.parent), (&format!("a title *:7000 {STAND_IN}"), Some(getpid())));
        assert!(server.is_job_of(getpid()) && !server.is_job_of(server.pid));
        child.wait().unwrap();
    }

    #[test]
    fn the_title_of_redis_is_its_whole_command_line() {
        let line = |name, words: [&str; 2]| command_line(name, &words.map(OsString::from));
        for (name, title) in
            [("redis-server", "redis-server *:7100"), ("valkey-server", "/opt/valkey-server *:7100")]
        {
            assert_eq!(line(name, [title, "ptr_munge="]), title);
        }
        assert_eq!(line("redis-server", ["redis-server", "redis.conf"]), "redis-server redis.conf");
        assert_eq!(line("cargo", ["/redis-labs/my tools/cargo", "test"]), "/redis-labs/my tools/cargo test");
    }

    #[test]
    fn a_suspended_process_is_listed_and_a_zombie_is_not() {
        let mut child = start_server("ha-server");
        let pid = Pid::from_child(&child);
        let is_suspended_after = |signal, state| {
            kill_process(pid, signal).unwrap();
            waitid(WaitId::Pid(pid), state | WaitIdOptions::NOWAIT).unwrap();
            find(&child).map(|process| process.is_suspended)
        };
        let states = [
            is_suspended_after(Signal::STOP, WaitIdOptions::STOPPED),
            is_suspended_after(Signal::CONT, WaitIdOptions::CONTINUED),
            is_suspended_after(Signal::KILL, WaitIdOptions::EXITED),
        ];
        child.wait().unwrap();
        assert_eq!(states, [Some(true), Some(false), None]);
    }

    #[test]
    #[cfg(target_os = "linux")]
    fn threads_are_not_listed() {
        let list = || (nix::unistd::gettid().as_raw().cast_unsigned(), running());
        let (thread, all) = std::thread::spawn(list).join().unwrap();
        assert!(all.iter().all(|process| process.id() != thread));
    }
}

//! `ha-server --stop`: stops the servers that were started from this terminal, in any shell.
//!
//! A shell's background jobs have the same parent as this program. Nodes of `cargo workbook cluster up`,
//! servers of other terminals, and system services have a different parent.

use std::process::{Command, ExitCode};
use std::time::Duration;

use rustix::process::{Pid, Signal, getpid, getppid, kill_process, test_kill_process};

/// The programs to stop. A session may also use real Redis and Valkey.
const SERVERS: [&str; 6] =
    ["ha-server", "ha-proxy", "redis-server", "redis-sentinel", "valkey-server", "valkey-sentinel"];

/// Longer than the ten seconds that a master waits for its replicas at shutdown (`shutdown-timeout`).
const TIMEOUT: Duration = Duration::from_secs(15);
const PAUSE: Duration = Duration::from_millis(50);

#[derive(Debug, Clone, PartialEq, Eq)]
struct Server {
    pid: Pid,
    parent: Option<Pid>,
    group: Option<Pid>,
    /// The command line, as the system reports it.
    line: String,
}

pub(crate) fn main() -> ExitCode {
    let (ours, others): (Vec<_>, Vec<_>) = running().into_iter().partition(Server::is_of_this_terminal);
    if ours.is_empty() {
        println!("This terminal has started no server that is still running.");
        let others: Vec<_> = others.iter().filter(|server| test_kill_process(server.pid).is_ok()).collect();
        if !others.is_empty() {
            println!("These were started elsewhere:");
            others.iter().for_each(|server| println!("  {:>7}  {}", server.pid, server.line));
            println!("To stop one left behind by a closed terminal, run `kill` with its process ID.");
            println!("To stop the nodes of `cargo workbook cluster up`: cargo workbook cluster down");
        }
        return ExitCode::SUCCESS;
    }
    for server in &ours {
        // The server may have exited already. A suspended one needs SIGCONT to handle the SIGTERM.
        let _ = kill_process(server.pid, Signal::TERM);
        let _ = kill_process(server.pid, Signal::CONT);
    }
    let left = wait_for_exit(&ours);
    // Report only now, after the servers' last log lines: they write to the same terminal.
    for server in ours.iter().filter(|server| !left.contains(server)) {
        println!("Ended: {}", server.line);
    }
    for server in &left {
        println!("Still running: {}", server.line);
        println!(
            "  It may be unable to save its data: check its log. To stop it anyway: kill -9 {}",
            server.pid
        );
    }
    if left.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

/// Waits for `servers` to exit, and returns those that are still running at the timeout.
fn wait_for_exit(servers: &[Server]) -> Vec<Server> {
    let mut waited = Duration::ZERO;
    loop {
        let running = running();
        let is_left = |server: &&Server| running.iter().any(|other| other.pid == server.pid);
        let left: Vec<Server> = servers.iter().filter(is_left).cloned().collect();
        if left.is_empty() || waited >= TIMEOUT {
            return left;
        }
        // Poll, because a process can wait only for its own children.
        crate::clock::pause(PAUSE);
        waited += PAUSE;
    }
}

impl Server {
    fn is_of_this_terminal(&self) -> bool {
        let parent = getppid();
        // In a container the shell may be process 1, which adopts orphans. An orphan stays in its former
        // parent's process group, whereas a shell job leads its own group.
        let adopted = parent == Some(Pid::INIT) && self.group != Some(self.pid);
        parent.is_some() && self.parent == parent && !adopted && session(self.pid) == session(getpid())
    }
}

/// Returns `None` if the session leader is outside this container. Linux then reports session 0, on which
/// rustix's `getsid` panics.
#[cfg(target_os = "linux")]
fn session(pid: Pid) -> Option<Pid> {
    let stat = std::fs::read_to_string(format!("/proc/{pid}/stat")).ok()?;
    Pid::from_raw(stat.rsplit_once(") ")?.1.split(' ').nth(3)?.parse().ok()?)
}

#[cfg(not(target_os = "linux"))]
fn session(pid: Pid) -> Option<Pid> {
    rustix::process::getsid(Some(pid)).ok()
}

/// All servers on this machine, except this process.
fn running() -> Vec<Server> {
    let all = if std::path::Path::new("/proc/self/stat").exists() { from_proc() } else { from_ps() };
    all.into_iter().filter(|server| server.pid != getpid()).collect()
}

/// Lists the servers from `/proc`, so that Linux needs no `ps`.
fn from_proc() -> Vec<Server> {
    let entries = std::fs::read_dir("/proc").into_iter().flatten().flatten();
    entries
        .filter_map(|entry| {
            let stat = std::fs::read_to_string(entry.path().join("stat")).ok()?;
            let (pid, rest) = stat.split_once(" (")?;
            let (name, rest) = rest.rsplit_once(") ")?;
            let mut rest = rest.split(' ');
            let (state, parent, group) = (rest.next()?, rest.next()?, rest.next()?);
            let line = std::fs::read(entry.path().join("cmdline")).ok()?;
            let line = String::from_utf8_lossy(&line).replace('\0', " ");
            server([pid, parent, group, state, name], &line)
        })
        .collect()
}

/// Lists the servers with POSIX `ps`, for macOS and other systems.
fn from_ps() -> Vec<Server> {
    let columns = ["pid=", "ppid=", "pgid=", "stat=", "ucomm=", "args="];
    let output =
        Command::new("ps").args(["-A", "-ww"]).args(columns.iter().flat_map(|name| ["-o", name])).output();
    let output = output.map(|output| output.stdout).unwrap_or_default();
    String::from_utf8_lossy(&output)
        .lines()
        .filter_map(|mut line| {
            let mut columns = [""; 5];
            for column in &mut columns {
                (*column, line) = line.trim_start().split_once(' ')?;
            }
            server(columns, line)
        })
        .collect()
}

/// Returns `None` for other programs and for zombies.
fn server([pid, parent, group, state, name]: [&str; 5], line: &str) -> Option<Server> {
    let number = |text: &str| Pid::from_raw(text.parse().ok()?);
    let runs = SERVERS.contains(&name) && !state.starts_with('Z');
    let (parent, group, line) = (number(parent), number(group), line.trim().to_owned());
    runs.then_some(Server { pid: number(pid)?, parent, group, line })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn zombies_and_other_programs_are_ignored() {
        let line = "/home/Ann O'Hara/ha-server --port 7000 ";
        let found = server(["12", "7", "12", "S+", "ha-server"], line).unwrap();
        assert_eq!((found.pid.as_raw_nonzero().get(), found.line.as_str()), (12, line.trim()));
        assert_eq!(server(["12", "7", "12", "Z", "ha-server"], line), None);
        assert_eq!(server(["12", "7", "12", "T", "vim"], "vim ha-server"), None);
        assert_eq!(server(["12", "0", "0", "S", "ha-server"], line).unwrap().parent, None);
    }

    /// macOS has only `ps`. On Linux, its result can be compared with `/proc`.
    #[test]
    #[cfg(target_os = "linux")]
    fn ps_and_procfs_give_the_same_process_information() {
        use std::io::{Read, Write};
        use std::process::Stdio;

        if Command::new("ps").output().is_err() {
            eprintln!("SKIPPED ps_and_procfs_give_the_same_process_information: ps not found");
            return;
        }
        let folder = std::env::temp_dir().join(format!("Ann O'Hara's {}", std::process::id()));
        std::fs::create_dir(&folder).expect("a folder with a difficult name");
        std::os::unix::fs::symlink("/bin/cat", folder.join("ha-server")).expect("a link");
        let mut command = Command::new(folder.join("ha-server"));
        let mut child =
            command.arg("-u").stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("it runs");
        // A new process has no command line at first. Wait until it echoes a byte.
        child.stdin.as_mut().expect("a pipe").write_all(b"?").expect("it listens");
        child.stdout.as_mut().expect("a pipe").read_exact(&mut [0]).expect("it answers");
        let pid = Pid::from_child(&child);
        let found = [from_proc(), from_ps()].map(|all| all.into_iter().find(|server| server.pid == pid));
        child.kill().and_then(|()| child.wait()).expect("it ends");
        std::fs::remove_dir_all(&folder).expect("the folder can go");
        assert!(found[0].as_ref().is_some_and(|server| server.line.ends_with("/ha-server -u")), "{found:?}");
        assert_eq!(found[0], found[1]);
    }
}

//! Starts members in a temporary folder, on free ports.

use std::io::{BufRead, BufReader, Read};
use std::net::Ipv4Addr;
use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::sync::mpsc::{self, Receiver};
use std::thread;
use std::time::Duration;

use supervisor::client::Connection;
use supervisor::{Deadline, Ports, Process};
use tempfile::TempDir;

/// Only a failing test waits this long.
pub(crate) const TIMEOUT: Duration = Duration::from_secs(60);

/// The folder and the ports of three members.
pub(crate) struct Group {
    folder: TempDir,
    first_port: u16,
    _reservation: Ports,
}

/// A member's process, which is killed when this is dropped.
pub(crate) struct Member {
    pub(crate) process: Process,
    port: u16,
    printed: Receiver<String>,
}

impl Group {
    pub(crate) fn new() -> Group {
        let mut reservation = Ports::new();
        // The reservation itself is a UDP socket on the first port, and a member needs its UDP port.
        let first_port = reservation.take_consecutive(4).expect("free ports") + 1;
        Group { folder: tempfile::tempdir().unwrap(), first_port, _reservation: reservation }
    }

    pub(crate) fn port(&self, member: u16) -> u16 {
        self.first_port + member
    }

    pub(crate) fn path(&self, file: &str) -> PathBuf {
        self.folder.path().join(file)
    }

    pub(crate) fn command(&self, member: u16, design: &str) -> Command {
        let mut command = Command::new(env!("CARGO_BIN_EXE_ticket-test-server"));
        command.args([&member.to_string(), "--design", design, "--port", &self.first_port.to_string()]);
        command.current_dir(&self.folder).env_remove("RUST_BACKTRACE");
        command
    }

    /// Starts a member, and does not wait for it.
    pub(crate) fn spawn(&self, member: u16, design: &str) -> Member {
        Member::spawn(self.command(member, design), self.port(member))
    }

    /// Starts a member, and waits until it is ready.
    pub(crate) fn start(&self, member: u16, design: &str) -> Member {
        let started = self.spawn(member, design);
        assert_eq!(started.next_line(), format!("member {member} is ready on 127.0.0.1:{}", started.port));
        started
    }
}

impl Member {
    pub(crate) fn spawn(mut command: Command, port: u16) -> Member {
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut process = Process::spawn(command).unwrap();
        let stdout = BufReader::new(process.child.stdout.take().unwrap());
        let (sender, printed) = mpsc::channel();
        thread::spawn(move || stdout.lines().map_while(Result::ok).try_for_each(|line| sender.send(line)));
        Member { process, port, printed }
    }

    pub(crate) fn next_line(&self) -> String {
        self.printed.recv_timeout(TIMEOUT).expect("the member prints a line")
    }

    pub(crate) fn connect(&self) -> Connection {
        Connection::open((Ipv4Addr::LOCALHOST, self.port), TIMEOUT).unwrap()
    }

    pub(crate) fn ask(&self, command: &str) -> String {
        self.connect().ask(command).unwrap().to_string()
    }

    /// Waits for the process to fail, and returns its standard error.
    pub(crate) fn stderr(mut self) -> String {
        let status = self.process.wait(Deadline::after(TIMEOUT)).expect("the member exits");
        assert!(!status.success());
        let mut text = String::new();
        self.process.child.stderr.take().unwrap().read_to_string(&mut text).unwrap();
        text
    }

    /// Asserts that the process fails with one line, which begins with `expected`.
    #[track_caller]
    pub(crate) fn assert_fails_with(self, expected: &str) {
        let text = self.stderr();
        assert!(text.starts_with(&format!("error: {expected}")) && text.lines().count() == 1, "{text}");
    }
}

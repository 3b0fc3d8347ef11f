//! The processes of `ticket-server`, or of a test program with the same command line.

use std::io::{BufRead, BufReader, Read};
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::mpsc::{self, Receiver};
use std::thread;

use supervisor::client::Connection;
use supervisor::{Deadline, Ports, Process};
use tempfile::TempDir;

use super::Group;
use crate::wait::TIMEOUT;

const MEMBERS: u16 = 3;

/// Starts single members of one group, in a temporary folder and on free ports.
#[derive(Debug)]
pub struct Launcher {
    program: PathBuf,
    folder: TempDir,
    first_port: u16,
    _reservation: Ports,
}

impl Launcher {
    /// Creates the folder and reserves the ports, but starts no member.
    pub fn new(program: impl AsRef<Path>) -> Launcher {
        // `Ports` reserves a block by binding its first port for UDP, so no member can use that port.
        let mut reservation = Ports::new();
        let block = reservation.take_consecutive(1 + MEMBERS).expect("ports have not run out");
        Launcher {
            program: program.as_ref().to_owned(),
            folder: tempfile::tempdir().expect("a temporary folder"),
            first_port: block + 1,
            _reservation: reservation,
        }
    }

    /// The member's port, for both TCP and UDP.
    pub fn port(&self, member: u16) -> u16 {
        self.first_port + member
    }

    /// The path of a file in the members' folder.
    pub fn path(&self, file: &str) -> PathBuf {
        self.folder.path().join(file)
    }

    /// The command that runs a member. `arguments` are separated by spaces, and follow the member's number.
    pub fn command(&self, member: u16, arguments: &str) -> Command {
        let mut command = Command::new(&self.program);
        command.arg(member.to_string()).args(arguments.split_whitespace());
        command.args(["--port", &self.first_port.to_string()]);
        command.current_dir(&self.folder).env_remove("RUST_BACKTRACE");
        command
    }

    /// Starts a member, and does not wait for it.
    pub fn spawn(&self, member: u16, arguments: &str) -> Member {
        Member::spawn(self.command(member, arguments), self.port(member))
    }

    /// Starts a member, and waits until it is ready.
    pub fn start(&self, member: u16, arguments: &str) -> Member {
        let started = self.spawn(member, arguments);
        let ready = format!("member {member} is ready on 127.0.0.1:{}", started.port);
        // A design may print when it starts.
        while started.next_line() != ready {}
        started
    }
}

/// A member's process. Dropping it kills the process, and prints its errors if the test has failed.
#[derive(Debug)]
pub struct Member {
    process: Process,
    port: u16,
    stdout: Receiver<String>,
    stderr: Receiver<String>,
}

impl Member {
    /// Runs a command whose member will listen on `port`.
    pub fn spawn(mut command: Command, port: u16) -> Member {
        command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut process = Process::spawn(command).expect("the program runs");
        let stdout = read_lines(process.child.stdout.take().expect("the output is piped"));
        let stderr = read_lines(process.child.stderr.take().expect("the errors are piped"));
        Member { process, port, stdout, stderr }
    }

    /// The process ID.
    pub fn pid(&self) -> u32 {
        self.process.child.id()
    }

    /// Waits for the next line on standard output.
    pub fn next_line(&self) -> String {
        self.stdout.recv_timeout(TIMEOUT).expect("the member prints a line")
    }

    /// Waits for the next line on standard error.
    pub fn next_warning(&self) -> String {
        self.stderr.recv_timeout(TIMEOUT).expect("the member prints a warning")
    }

    /// Opens a client's connection.
    pub fn connect(&self) -> Connection {
        Connection::open((Ipv4Addr::LOCALHOST, self.port), TIMEOUT).expect("the member listens")
    }

    /// Sends a command on a new connection, and returns the reply as text.
    pub fn ask(&self, command: &str) -> String {
        self.connect().ask(command).expect("the member replies").to_string()
    }

    /// Kills the process, and returns the lines on standard error that the test has not read.
    pub fn kill(&mut self) -> Vec<String> {
        self.process.kill();
        self.stderr.iter().collect()
    }

    /// Waits for the process to fail, and returns its standard error.
    pub fn wait_for_failure(mut self) -> String {
        let status = self.process.wait(Deadline::after(TIMEOUT)).expect("the member exits");
        assert!(!status.success());
        let lines: Vec<String> = self.stderr.iter().collect();
        lines.join("\n")
    }

    /// Asserts that the process fails with one line, which begins with `expected`.
    #[track_caller]
    pub fn assert_fails_with(self, expected: &str) {
        let text = self.wait_for_failure();
        assert!(text.starts_with(&format!("error: {expected}")) && text.lines().count() == 1, "{text}");
    }
}

impl Drop for Member {
    fn drop(&mut self) {
        if thread::panicking() {
            let state = self.process.status().map_or("running".into(), |status| status.to_string());
            let errors = self.kill().join("\n");
            eprintln!("--- errors of the member on port {} ({state}) ---\n{errors}", self.port);
        }
    }
}

/// Reads a pipe on a thread of its own, so that the process never blocks on a full pipe.
fn read_lines(pipe: impl Read + Send + 'static) -> Receiver<String> {
    let (sender, receiver) = mpsc::channel();
    let mut lines = BufReader::new(pipe).lines().map_while(Result::ok);
    thread::spawn(move || lines.try_for_each(|line| sender.send(line)));
    receiver
}

/// All three members, with the same arguments.
#[derive(Debug)]
pub struct TicketServers {
    // The members are dropped first, so that their ports are still reserved while they run.
    members: Vec<Member>,
    launcher: Launcher,
    arguments: String,
}

impl TicketServers {
    /// Starts the members, and waits until they are ready. `arguments` are those of [`Launcher::command`].
    pub fn start(program: impl AsRef<Path>, arguments: &str) -> TicketServers {
        let launcher = Launcher::new(program);
        let members = (0..MEMBERS).map(|member| launcher.start(member, arguments)).collect();
        TicketServers { members, launcher, arguments: arguments.to_owned() }
    }
}

impl Group for TicketServers {
    fn ports(&self) -> Vec<u16> {
        self.members.iter().map(|member| member.port).collect()
    }

    fn kill(&mut self, port: u16) {
        let number = port - self.launcher.first_port;
        let member = &mut self.members[usize::from(number)];
        // The other members would go on selling, and so hide that this one has crashed.
        assert_eq!(member.process.status(), None, "member {number} has exited on its own");
        member.kill();
    }

    fn restart(&mut self, port: u16) {
        let number = port - self.launcher.first_port;
        self.members[usize::from(number)] = self.launcher.start(number, &self.arguments);
    }
}

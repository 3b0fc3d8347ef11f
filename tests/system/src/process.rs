//! What servers, sentinels and proxies have in common: a process with a port, a folder and a log.

use std::fs::File;
use std::process::{Command, ExitStatus, Stdio};
use std::sync::Mutex;

use supervisor::Ports;
use tempfile::TempDir;

use crate::client::serves;
use crate::wait;

/// A free local port that no other running test has been given.
pub fn free_port() -> u16 {
    static PORTS: Mutex<Ports> = Mutex::new(Ports::new());
    PORTS.lock().ok().and_then(|mut ports| ports.take(|_| true)).expect("ports have not run out")
}

/// A program that listens on a port. Dropping it kills the program, and prints its log if the test has
/// failed.
#[derive(Debug)]
pub(crate) struct Process {
    pub(crate) port: u16,
    pub(crate) program: supervisor::Process,
    pub(crate) dir: TempDir,
    /// True if the test has killed the process and not restarted it.
    pub(crate) killed: bool,
}

impl Process {
    /// Starts a program that is configured with this port and this folder.
    pub(crate) fn spawn(command: Command, port: u16, dir: TempDir) -> Process {
        Process { port, program: spawn(command, &dir), dir, killed: false }
    }

    /// Kills the program, and starts `command` in its place.
    pub(crate) fn respawn(&mut self, command: Command) {
        self.kill();
        self.program = spawn(command, &self.dir);
        self.killed = false;
    }

    /// Waits until the program serves requests.
    ///
    /// # Errors
    /// If it exits instead.
    pub(crate) fn wait_for_answer(&mut self) -> Result<(), ExitStatus> {
        wait::find("the start of a program", || match self.program.status() {
            Some(status) => Some(Err(status)),
            None => serves(self.port).then_some(Ok(())),
        })
    }

    pub(crate) fn log(&self) -> String {
        String::from_utf8_lossy(&std::fs::read(self.dir.path().join("log")).unwrap_or_default()).into_owned()
    }

    pub(crate) fn kill(&mut self) {
        self.killed = true;
        self.program.kill();
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        if std::thread::panicking() {
            let state = self.program.status().map_or("running".into(), |status| status.to_string());
            eprintln!("--- log of the program on port {} ({state}) ---\n{}", self.port, self.log());
        }
    }
}

fn spawn(mut command: Command, dir: &TempDir) -> supervisor::Process {
    supervisor::open_files::raise_limit();
    let log = File::options().create(true).append(true).open(dir.path().join("log")).expect("a log file");
    // Windows has no watchdog. The pipe closes when the test ends in any way, and our programs then exit.
    command.env("HA_EXIT_WITH_PARENT", "1").stdin(Stdio::piped());
    command.stdout(log.try_clone().expect("a second handle")).stderr(log);
    supervisor::Process::spawn(command).expect("the program runs")
}

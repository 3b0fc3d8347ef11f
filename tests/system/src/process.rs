//! What servers, sentinels and proxies have in common: a process with a port, a folder and a log.

use std::fs::File;
use std::process::{Child, Command, ExitStatus, Stdio};

use tempfile::TempDir;

use crate::client::serves;
use crate::wait;

/// A program that listens on a port. Dropping it kills the program, and prints its log if the test has
/// failed.
#[derive(Debug)]
pub(crate) struct Process {
    pub(crate) port: u16,
    pub(crate) child: Child,
    pub(crate) dir: TempDir,
    /// True if the test has killed the process and not restarted it.
    pub(crate) killed: bool,
}

impl Process {
    /// Starts a program that is configured with this port and this folder.
    pub(crate) fn spawn(command: Command, port: u16, dir: TempDir) -> Process {
        Process { port, child: spawn(command, &dir), dir, killed: false }
    }

    /// Kills the program, and starts `command` in its place.
    pub(crate) fn respawn(&mut self, command: Command) {
        self.kill();
        self.child = spawn(command, &self.dir);
        self.killed = false;
    }

    /// Waits until the program serves requests.
    ///
    /// # Errors
    /// If it exits instead.
    pub(crate) fn wait_for_answer(&mut self) -> Result<(), ExitStatus> {
        wait::find("the start of a program", || match self.status() {
            Some(status) => Some(Err(status)),
            None => serves(self.port).then_some(Ok(())),
        })
    }

    /// The exit status, or `None` while the program runs.
    pub(crate) fn status(&mut self) -> Option<ExitStatus> {
        self.child.try_wait().expect("it is our child")
    }

    pub(crate) fn log(&self) -> String {
        String::from_utf8_lossy(&std::fs::read(self.dir.path().join("log")).unwrap_or_default()).into_owned()
    }

    pub(crate) fn kill(&mut self) {
        self.killed = true;
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        self.kill();
        if std::thread::panicking() {
            eprintln!("--- log of the program on port {} ---\n{}", self.port, self.log());
        }
    }
}

fn spawn(mut command: Command, dir: &TempDir) -> Child {
    // Concurrent tests share one limit, which starts at 256 on macOS.
    allow_open_files(4096);
    let log = File::options().create(true).append(true).open(dir.path().join("log")).expect("a log file");
    // The pipe closes when the test process ends in any way, and our programs then exit.
    command.env("HA_EXIT_WITH_PARENT", "1").stdin(Stdio::piped());
    command.stdout(log.try_clone().expect("a second handle")).stderr(log);
    command.spawn().expect("the program runs")
}

/// Raises the soft limit on open files to `count`, or as far as the hard limit allows.
pub fn allow_open_files(#[cfg_attr(not(unix), expect(unused_variables, reason = "no limit"))] count: u64) {
    #[cfg(unix)]
    {
        use rustix::process::{Resource, getrlimit, setrlimit};

        let mut limit = getrlimit(Resource::Nofile);
        let wanted = limit.maximum.unwrap_or(u64::MAX).min(count);
        limit.current = limit.current.map(|current| current.max(wanted));
        setrlimit(Resource::Nofile, limit).expect("a soft limit may rise up to the hard one");
    }
}

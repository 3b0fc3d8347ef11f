use std::path::Path;
use std::process::Command;

use core_types::Frame;

use crate::process::Process;
use crate::reply::{elements, pair_value, text_of};
use crate::{Client, Kind, ask, free_port, timeout, wait};

/// The file in which a sentinel keeps its state.
const FILE: &str = "sentinel.conf";

/// The name under which the tests' sentinels watch their master.
pub const WATCHED: &str = "watched";

/// A sentinel process with its own configuration file. Dropping it kills the process.
#[derive(Debug)]
pub struct Sentinel {
    kind: Kind,
    process: Process,
}

/// The result of a sentinel that failed to start.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Refusal {
    /// The process's exit code.
    pub code: Option<i32>,
    /// The error message, without the program's name and version.
    pub text: String,
}

impl Sentinel {
    /// Starts a sentinel that monitors the master on this port, with shortened periods so that tests run
    /// faster.
    ///
    /// The periods cannot be much shorter. A replica is not promoted if its `INFO` is older than five ping
    /// periods, and during a failover `INFO` arrives once a second. The leader may therefore need a second to
    /// see the promotion, while other sentinels demote the new master again after four hello periods.
    ///
    /// # Panics
    /// If the sentinel does not reply.
    pub fn start(kind: Kind, master: u16, quorum: usize) -> Sentinel {
        let sentinel = Sentinel::with_lines(kind, &watching(master, quorum));
        sentinel.shorten_periods();
        sentinel
    }

    /// Starts a sentinel with these configuration lines and the default periods, and waits until it replies.
    ///
    /// # Panics
    /// If it does not start.
    pub fn with_lines(kind: Kind, lines: &str) -> Sentinel {
        Sentinel::try_with_lines(kind, lines).expect("the sentinel takes its file")
    }

    /// Like `with_lines`, but returns the error if the sentinel rejects the file.
    ///
    /// # Panics
    /// If it neither replies nor exits.
    pub fn try_with_lines(kind: Kind, lines: &str) -> Result<Sentinel, Refusal> {
        Sentinel::try_with_flags(kind, lines, &["--sentinel"])
    }

    /// Like `try_with_lines`, with these flags after the file's name. They must include `--sentinel`.
    ///
    /// # Panics
    /// If it neither replies nor exits.
    pub fn try_with_flags(kind: Kind, lines: &str, flags: &[&str]) -> Result<Sentinel, Refusal> {
        let dir = tempfile::tempdir().expect("a temporary directory");
        let port = free_port();
        std::fs::write(dir.path().join(FILE), format!("port {port}\n{lines}")).expect("a file");
        let mut process = Process::spawn(command(kind, dir.path(), flags), port, dir);
        match process.wait_for_answer() {
            Ok(()) => Ok(Sentinel { kind, process }),
            Err(status) => Err(Refusal { code: status.code(), text: refusal_in(&process.log()) }),
        }
    }

    /// Shortens the sentinel's periods: see [`Sentinel::start`].
    ///
    /// # Panics
    /// If the sentinel replies with an error.
    pub fn shorten_periods(&self) {
        // An `INFO` is valid for three periods. That must exceed one second, the fixed period in a failover.
        self.ok("SENTINEL DEBUG ping-period 300 info-period 500 ask-period 100 publish-period 600");
    }

    /// The sentinel's port.
    pub fn port(&self) -> u16 {
        self.process.port
    }

    /// The implementation.
    pub fn kind(&self) -> Kind {
        self.kind
    }

    /// Opens a new connection to the sentinel.
    pub fn client(&self) -> Client {
        Client::connect(self.port()).expect("the sentinel takes connections")
    }

    /// Calls [`Client::run`] on a new connection.
    pub fn run(&self, command: &str) -> Frame {
        self.client().run(command)
    }

    /// Calls [`Client::ok`] on a new connection.
    pub fn ok(&self, command: &str) {
        self.client().ok(command);
    }

    /// The port that this sentinel reports for the master.
    pub fn master_port(&self) -> Option<u16> {
        match self.run(&format!("SENTINEL GET-MASTER-ADDR-BY-NAME {WATCHED}")) {
            Frame::Array(parts) => std::str::from_utf8(parts.get(1)?.as_bytes()?).ok()?.parse().ok(),
            _ => None,
        }
    }

    /// One field of `SENTINEL MASTER`.
    pub fn master_field(&self, name: &str) -> String {
        text_of(pair_value(&self.run(&format!("SENTINEL MASTER {WATCHED}")), name))
    }

    /// One field of each entry of `SENTINEL REPLICAS` or `SENTINEL SENTINELS`, sorted.
    pub fn fields_of(&self, which: &str, name: &str) -> Vec<String> {
        let list = self.run(&format!("SENTINEL {which} {WATCHED}"));
        let mut values: Vec<String> =
            elements(&list).iter().map(|one| text_of(pair_value(one, name))).collect();
        values.sort();
        values
    }

    /// Waits until the sentinel has discovered and reached this many other sentinels and replicas, and has
    /// each replica's `INFO`.
    pub fn wait_until_it_knows(&self, others: usize, replicas: usize) {
        wait::until(&format!("{others} other sentinels and {replicas} replicas to be known"), || {
            self.master_field("flags") == "master"
                && self.fields_of("SENTINELS", "flags") == vec!["sentinel"; others]
                && self.fields_of("REPLICAS", "flags") == vec!["slave"; replicas]
                && self.fields_of("REPLICAS", "master-link-status") == vec!["ok"; replicas]
        });
    }

    /// Waits until the sentinel reports the server on this port as the master.
    pub fn wait_until_it_names(&self, master: u16) {
        wait::until(&format!("a sentinel to name {master}"), || self.master_port() == Some(master));
    }

    /// The sentinel's log so far.
    pub fn log(&self) -> String {
        self.process.log()
    }

    /// The contents of the sentinel's configuration file.
    pub fn file(&self) -> String {
        std::fs::read_to_string(self.process.dir.path().join(FILE)).unwrap_or_default()
    }

    /// Stops the sentinel with a command or a signal such as `-TERM`, and returns its exit code.
    ///
    /// # Panics
    /// If it keeps running.
    pub fn end(&mut self, how: &str) -> Option<i32> {
        if how.starts_with('-') {
            assert!(self.process.program.signal(how), "kill {how}");
        } else {
            ask(self.port(), how);
        }
        timeout::status_of(&mut self.process.program.child).code()
    }

    /// Kills the process.
    pub fn kill(&mut self) {
        self.process.kill();
    }
}

/// The configuration lines that monitor the master on this port. The timeouts allow for a busy machine.
pub fn watching(master: u16, quorum: usize) -> String {
    format!(
        "sentinel monitor {WATCHED} 127.0.0.1 {master} {quorum}\n\
         sentinel down-after-milliseconds {WATCHED} 3000\nsentinel failover-timeout {WATCHED} 6000\n"
    )
}

/// Extracts the configuration error from a sentinel's output.
fn refusal_in(log: &str) -> String {
    let Some((_, text)) = log.split_once("*** FATAL CONFIG FILE ERROR (") else { return log.to_owned() };
    text.split_once(") ***\n").map_or(text, |(_, text)| text).to_owned()
}

fn command(kind: Kind, dir: &Path, flags: &[&str]) -> Command {
    let mut command = Command::new(kind.program());
    command.arg(dir.join(FILE)).args(flags).current_dir(dir);
    command
}

use std::path::Path;
use std::process::Command;

use core_types::Frame;

use crate::process::Process;
use crate::reply::{elements, pair_value, text_of};
use crate::{Client, Kind, ask, bounded, free_port, wait};

/// The file in which a sentinel keeps its state.
const FILE: &str = "sentinel.conf";

/// The name under which the tests' sentinels watch their master.
pub const WATCHED: &str = "watched";

/// A sentinel process with a file of its own. It ends when this is dropped.
#[derive(Debug)]
pub struct Sentinel {
    kind: Kind,
    process: Process,
}

/// What came of the start of a sentinel that does not start.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Refusal {
    /// The process's exit code.
    pub code: Option<i32>,
    /// What it printed, its name and version masked.
    pub text: String,
}

impl Sentinel {
    /// Starts a sentinel that watches the master on this port, and waits until it answers. Its rhythm is several
    /// times as fast as usual, so that a test need not wait for long. (`PING` no faster than that: a replica whose
    /// `INFO` is older than five of its periods is not promoted, and in a failover `INFO` comes once a second. For the
    /// same reason hellos are not faster either: four of their periods are the patience of those who do not lead with a
    /// replica that calls itself a master, and the leader may take that second to see that its own order was obeyed.)
    ///
    /// # Panics
    /// If it does not answer.
    pub fn start(kind: Kind, master: u16, quorum: usize) -> Sentinel {
        let sentinel = Sentinel::with_lines(kind, &watching(master, quorum));
        sentinel.hurry();
        sentinel
    }

    /// Starts a sentinel with these lines in its file, behind that of its port, and waits until it answers. Its rhythm
    /// is the usual one.
    ///
    /// # Panics
    /// If it does not start.
    pub fn with_lines(kind: Kind, lines: &str) -> Sentinel {
        Sentinel::try_with_lines(kind, lines).expect("the sentinel takes its file")
    }

    /// The same, or how it refuses the file.
    ///
    /// # Panics
    /// If it neither answers nor ends.
    pub fn try_with_lines(kind: Kind, lines: &str) -> Result<Sentinel, Refusal> {
        let dir = tempfile::tempdir().expect("a temporary directory");
        let port = free_port();
        std::fs::write(dir.path().join(FILE), format!("port {port}\n{lines}")).expect("a file");
        let mut process = Process::spawn(command(kind, dir.path()), port, dir);
        match process.wait_for_answer() {
            Ok(()) => Ok(Sentinel { kind, process }),
            Err(status) => Err(Refusal { code: status.code(), text: refusal_in(&process.log()) }),
        }
    }

    /// Makes its rhythm several times as fast as usual: see [`Sentinel::start`].
    ///
    /// # Panics
    /// If it refuses.
    pub fn hurry(&self) {
        self.ok("SENTINEL DEBUG ping-period 300 info-period 300 ask-period 100 publish-period 600");
    }

    /// Its port.
    pub fn port(&self) -> u16 {
        self.process.port
    }

    /// Whose it is.
    pub fn kind(&self) -> Kind {
        self.kind
    }

    /// A new connection to it.
    pub fn client(&self) -> Client {
        Client::connect(self.port()).expect("the sentinel takes connections")
    }

    /// [`Client::run`] on a connection of its own.
    pub fn run(&self, command: &str) -> Frame {
        self.client().run(command)
    }

    /// [`Client::ok`] on a connection of its own.
    pub fn ok(&self, command: &str) {
        self.client().ok(command);
    }

    /// The port of the master, as it believes.
    pub fn master_port(&self) -> Option<u16> {
        match self.run(&format!("SENTINEL GET-MASTER-ADDR-BY-NAME {WATCHED}")) {
            Frame::Array(parts) => std::str::from_utf8(parts.get(1)?.as_bytes()?).ok()?.parse().ok(),
            _ => None,
        }
    }

    /// One field of what it knows of its master.
    pub fn master_field(&self, name: &str) -> String {
        text_of(pair_value(&self.run(&format!("SENTINEL MASTER {WATCHED}")), name))
    }

    /// One field of what it knows of each replica, or of each other sentinel, in order.
    pub fn fields_of(&self, which: &str, name: &str) -> Vec<String> {
        let list = self.run(&format!("SENTINEL {which} {WATCHED}"));
        let mut values: Vec<String> =
            elements(&list).iter().map(|one| text_of(pair_value(one, name))).collect();
        values.sort();
        values
    }

    /// Waits until it knows so many other sentinels and so many replicas, reaches them all, and has each replica's `INFO`.
    pub fn wait_until_it_knows(&self, others: usize, replicas: usize) {
        wait::until(&format!("{others} other sentinels and {replicas} replicas to be known"), || {
            self.master_field("flags") == "master"
                && self.fields_of("SENTINELS", "flags") == vec!["sentinel"; others]
                && self.fields_of("REPLICAS", "flags") == vec!["slave"; replicas]
                && self.fields_of("REPLICAS", "master-link-status") == vec!["ok"; replicas]
        });
    }

    /// Waits until it names the server on this port as the master.
    pub fn wait_until_it_names(&self, master: u16) {
        wait::until(&format!("a sentinel to name {master}"), || self.master_port() == Some(master));
    }

    /// Everything it has logged so far.
    pub fn log(&self) -> String {
        self.process.log()
    }

    /// The file in which it keeps its state.
    pub fn file(&self) -> String {
        std::fs::read_to_string(self.process.dir.path().join(FILE)).unwrap_or_default()
    }

    /// Asks it to end, by a command or by a signal as `kill` takes it, and waits for its exit code.
    ///
    /// # Panics
    /// If it goes on.
    pub fn end(&mut self, how: &str) -> Option<i32> {
        if how.starts_with('-') {
            bounded::signal(self.process.child.id(), how);
        } else {
            ask(self.port(), how);
        }
        bounded::status_of(&mut self.process.child).code()
    }

    /// Ends it without warning.
    pub fn kill(&mut self) {
        self.process.kill();
    }
}

/// The lines of a file by which the tests' sentinels watch the master on this port. Its time to answer is long enough for a
/// machine that is busy.
pub fn watching(master: u16, quorum: usize) -> String {
    format!(
        "sentinel monitor {WATCHED} 127.0.0.1 {master} {quorum}\n\
         sentinel down-after-milliseconds {WATCHED} 3000\nsentinel failover-timeout {WATCHED} 6000\n"
    )
}

/// What it printed when it refused its file, without lines of the log and without its name.
fn refusal_in(log: &str) -> String {
    let Some((_, text)) = log.split_once("*** FATAL CONFIG FILE ERROR (") else { return log.to_owned() };
    text.split_once(") ***\n").map_or(text, |(_, text)| text).to_owned()
}

fn command(kind: Kind, dir: &Path) -> Command {
    let mut command = Command::new(kind.program());
    command.arg(dir.join(FILE)).arg("--sentinel").current_dir(dir);
    command
}

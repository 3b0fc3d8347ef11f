//! The client of a drill: `ha-cli --tally --json`, which appends numbers to lists and reads them back at the
//! end.

use std::fs::File;
use std::io::{self, BufRead, BufReader};
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{self, Receiver, TryRecvError};
use std::thread;

use serde::Deserialize;

use super::record::{Account, Record, Write};
use crate::nodes::shape::Node;
use crate::nodes::{EXIT_WITH_PARENT, sentinels};

/// The number of lists that the client writes to in turn.
pub(super) const LISTS: usize = 16;

/// Seconds between two writes.
const INTERVAL: &str = "0.01";

#[derive(Deserialize)]
#[serde(untagged)]
enum Line {
    Write(Write),
    Account(Account),
}

/// A child process that is killed when it goes out of scope.
pub(super) struct Process(pub(super) Child);

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

pub(super) struct Client {
    process: Process,
    lines: Receiver<Line>,
}

impl Client {
    /// Starts writing to these nodes. Errors go to `log`.
    pub(super) fn start(mut command: Command, nodes: &[Node], log: &Path) -> io::Result<Client> {
        let sentinel = nodes.iter().find(|node| node.watches.is_some());
        command.args(["--tally", "--json", "-i", INTERVAL]);
        command.args(["-p", &sentinel.unwrap_or(&nodes[0]).port.to_string()]);
        if sentinel.is_some() {
            command.args(["--sentinel", sentinels::WATCHED]);
        } else if nodes[0].in_cluster {
            command.arg("-c");
        }
        command.env(EXIT_WITH_PARENT, "1");
        let mut child =
            command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(File::create(log)?).spawn()?;
        let output = BufReader::new(child.stdout.take().expect("standard output is piped"));
        let (sender, lines) = mpsc::channel();
        thread::spawn(move || {
            // Lines that are not JSON come from a `println!` in the learner's code.
            let parsed =
                output.lines().map_while(Result::ok).filter_map(|line| serde_json::from_str(&line).ok());
            parsed.into_iter().try_for_each(|line| sender.send(line))
        });
        Ok(Client { process: Process(child), lines })
    }

    /// Adds the client's output to the record. Returns false if the client exited without its final report.
    pub(super) fn report(&self, record: &mut Record) -> bool {
        loop {
            match self.lines.try_recv() {
                Ok(Line::Write(write)) => record.writes.push(write),
                Ok(Line::Account(account)) => record.account = Some(account),
                Err(TryRecvError::Empty) => return true,
                Err(TryRecvError::Disconnected) => return record.account.is_some(),
            }
        }
    }

    /// Tells the client to stop writing and read everything back.
    pub(super) fn finish(&mut self) {
        drop(self.process.0.stdin.take());
    }
}

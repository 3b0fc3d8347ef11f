//! The clients of a drill: `ha-cli --tally --json`, which appends numbers to lists and reads them back at the
//! end, and `ha-cli --cluster`. Both may run the learner's code, so the watchdog watches them too.

use std::fs::{self, File};
use std::io::{self, BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{self, Receiver, TryRecvError};
use std::thread;

use anyhow::{Context, Result, ensure};
use node_control::folders::{CLIENTS_FOLDER, nodes_folder};
use node_control::lifecycle::{cluster_members, sentinels};
use node_control::process::{EXIT_WITH_PARENT, log_tail};
use node_control::programs::Programs;
use node_control::topology::Node;
use node_control::wait::wait_until;
use repository::repo::Repo;
use serde::Deserialize;

use crate::is_interrupted;
use crate::node_failure::{Pulse, Watchdog};
use crate::record::{Account, Record, Write};

/// The number of lists that the client writes to in turn.
pub(crate) const LISTS: usize = 16;

/// Seconds between two writes.
const INTERVAL: &str = "0.01";

/// How many poll intervals the creation of a cluster may take.
const CREATION_PAUSES: u32 = 1400;

/// What `ha-cli` prints when it begins to wait for the nodes to agree, and how many intervals that may take.
const JOINING: &str = "Waiting for the cluster to join";
const JOINING_PAUSES: u32 = 600;

/// What it prints if it gives up first.
const JOINING_TIMEOUT: &str = "Timed out waiting for the cluster to join";

#[derive(Deserialize)]
#[serde(untagged)]
enum Line {
    Write(Write),
    Account(Account),
}

/// A child process that is killed when it goes out of scope.
pub(crate) struct Process(pub(crate) Child);

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// The working directory of a client that logs to this file. `cluster down` recognises a client by it.
fn working_directory(log: &Path) -> io::Result<PathBuf> {
    let folder = log.with_file_name(CLIENTS_FOLDER);
    fs::create_dir_all(&folder).map(|()| folder)
}

/// Starts `ha-cli --cluster`, with all output in `log`.
pub(crate) fn start_tool(
    mut command: Command,
    name: &str,
    log: &Path,
    watchdog: &Watchdog,
) -> io::Result<Process> {
    let output = File::create(log)?;
    command.current_dir(working_directory(log)?);
    let child = command.stdin(Stdio::null()).stdout(output.try_clone()?).stderr(output).spawn()?;
    watchdog.add(name, child.id(), log, Pulse::Log);
    Ok(Process(child))
}

/// Makes a cluster of new nodes. The tool would wait for ever for a node that has failed.
pub(crate) fn create_cluster(
    repo: &Repo,
    programs: &Programs,
    nodes: &[Node],
    replicas: usize,
    watchdog: &Watchdog,
) -> Result<()> {
    let log = nodes_folder(repo).join("create.txt");
    let command = cluster_members::create_command(programs, nodes, replicas)?;
    let mut tool =
        start_tool(command, "ha-cli --cluster create", &log, watchdog).context("cannot run ha-cli")?;

    let has_printed = |text| fs::read_to_string(&log).is_ok_and(|output| output.contains(text));
    let (mut status, mut joining_pauses) = (None, 0);
    wait_until(CREATION_PAUSES, || {
        status = tool.0.try_wait().ok().flatten();
        joining_pauses += u32::from(has_printed(JOINING));
        status.is_some()
            || joining_pauses > JOINING_PAUSES
            || is_interrupted()
            || watchdog.failure().is_some()
    });

    // The tool's own advice is to check the bus port, which is no obstacle between local nodes.
    let has_timed_out = status.is_none() || has_printed(JOINING_TIMEOUT);
    ensure!(
        joining_pauses == 0 || !has_timed_out,
        "the new nodes were expected to agree on the owner of each slot and form a cluster, but never did."
    );
    let is_created = status.is_some_and(|status| status.success());
    ensure!(is_created, "the cluster could not be created:\n{}", log_tail(&log));
    Ok(())
}

pub(crate) struct Client {
    process: Process,
    lines: Receiver<Line>,
}

impl Client {
    /// Starts writing to these nodes. Errors go to `log`.
    pub(crate) fn start(
        mut command: Command,
        nodes: &[Node],
        log: &Path,
        watchdog: &Watchdog,
    ) -> io::Result<Client> {
        let sentinel = nodes.iter().find(|node| node.watches.is_some());
        command.args(["--tally", "--json", "-i", INTERVAL]);
        command.args(["-p", &sentinel.unwrap_or(&nodes[0]).port.to_string()]);
        if sentinel.is_some() {
            command.args(["--sentinel", sentinels::WATCHED]);
        } else if nodes[0].in_cluster {
            command.arg("-c");
        }
        command.env(EXIT_WITH_PARENT, "1").current_dir(working_directory(log)?);
        let mut child =
            command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(File::create(log)?).spawn()?;
        let output = BufReader::new(child.stdout.take().expect("standard output is piped"));
        let count = Arc::new(AtomicU64::new(0));
        watchdog.add("The client", child.id(), log, Pulse::Counter(Arc::clone(&count)));

        let (sender, lines) = mpsc::channel();
        thread::spawn(move || {
            // Lines that are not JSON come from a `println!` in the learner's code.
            let parsed =
                output.lines().map_while(Result::ok).filter_map(|line| serde_json::from_str(&line).ok());
            parsed.into_iter().try_for_each(|line| {
                count.fetch_add(1, Ordering::Relaxed);
                sender.send(line)
            })
        });
        Ok(Client { process: Process(child), lines })
    }

    /// Adds the client's output to the record. Returns false if the client exited without its final report.
    pub(crate) fn report(&self, record: &mut Record) -> bool {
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
    pub(crate) fn finish(&mut self) {
        drop(self.process.0.stdin.take());
    }
}

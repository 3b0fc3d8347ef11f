//! Runs `ha-cli` beside the nodes. It may run the learner's code, so the watchdog watches it too.

use std::fs::{self, File};
use std::io;
use std::path::PathBuf;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::Duration;

use log_reader::log_tail;
use node_control::{CLIENTS_FOLDER, Node, Programs, create_cluster_command, nodes_folder};

use super::watchdog::Pulse;
use super::{LIMIT, Problem, Testbed};

/// What `ha-cli --cluster create` prints when it begins to wait for the nodes to agree, and how long that may
/// take.
const JOINING: &str = "Waiting for the cluster to join";
const JOINING_LIMIT: Duration = Duration::from_secs(30);

/// What it prints if it gives up first.
const JOINING_TIMEOUT: &str = "Timed out waiting for the cluster to join";

/// A running `ha-cli`, which is killed when it goes out of scope.
pub(crate) struct Tool {
    pub(crate) child: Child,
    log: PathBuf,
}

impl Tool {
    pub(crate) fn exit_status(&mut self) -> Option<ExitStatus> {
        self.child.try_wait().ok().flatten()
    }

    pub(crate) fn log_tail(&self) -> String {
        log_tail(&self.log)
    }

    fn has_printed(&self, text: &str) -> bool {
        fs::read_to_string(&self.log).is_ok_and(|output| output.contains(text))
    }
}

impl Drop for Tool {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

impl Testbed<'_> {
    /// Starts `ha-cli`, and writes its output to the file `log`, beside the logs of the nodes.
    ///
    /// With [`Pulse::Counter`], only standard error goes to that file. Standard input and output are then
    /// pipes, because the caller reads the output itself and counts its lines to show progress.
    pub(crate) fn start_tool(
        &self,
        mut command: Command,
        name: &str,
        log: &str,
        pulse: Pulse,
    ) -> Result<Tool, Problem> {
        // `cluster down` recognises a client by its working directory.
        let [log, folder] = [log, CLIENTS_FOLDER].map(|name| nodes_folder(self.repo).join(name));
        let mut spawn = || -> io::Result<Child> {
            fs::create_dir_all(&folder)?;
            let output = File::create(&log)?;
            match pulse {
                Pulse::Counter(_) => command.stdin(Stdio::piped()).stdout(Stdio::piped()),
                _ => command.stdin(Stdio::null()).stdout(output.try_clone()?),
            };
            command.current_dir(&folder).stderr(output).spawn()
        };
        let child = spawn().map_err(|error| Problem::Operation(format!("cannot run ha-cli: {error}")))?;
        self.watchdog.add(name, child.id(), &log, pulse);
        Ok(Tool { child, log })
    }

    /// Makes a cluster of new nodes. By itself, the tool would wait for ever for a node that has failed.
    pub(super) fn create_cluster(
        &self,
        programs: &Programs,
        nodes: &[Node],
        replicas: usize,
    ) -> Result<(), Problem> {
        let command = create_cluster_command(programs, nodes, replicas)?;
        let mut tool = self.start_tool(command, "ha-cli --cluster create", "create.txt", Pulse::Log)?;
        let not_created =
            |tool: &Tool| Problem::Startup(format!("the cluster could not be created:\n{}", tool.log_tail()));
        // The tool's own advice is to check the bus port, which is no obstacle between local nodes.
        let never_agreed = || {
            let text = "the new nodes were expected to agree on the owner of each slot and form a cluster, but \
                        never did.";
            Problem::Startup(text.into())
        };

        self.wait(LIMIT, || {
            let is_configured = tool.exit_status().is_some() || tool.has_printed(JOINING);
            if is_configured { Ok(()) } else { Err(not_created(&tool)) }
        })?;
        let status = self.wait(JOINING_LIMIT, || tool.exit_status().ok_or_else(never_agreed))?;

        // A node that has exited explains more than the tool's output does.
        self.check()?;
        match status.success() {
            true => Ok(()),
            false if tool.has_printed(JOINING_TIMEOUT) => Err(never_agreed()),
            false => Err(not_created(&tool)),
        }
    }
}

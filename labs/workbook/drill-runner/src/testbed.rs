//! The nodes of one experiment, and the faults that its steps inject.

use std::collections::BTreeMap;
use std::fs;
use std::process::{Child, Stdio};

use anyhow::{Context, Result, ensure};
use node_control::discovery::pid_files;
use node_control::folders::log_path;
use node_control::lifecycle::{self, cluster_members, command, storage, wait_until_ready};
use node_control::logs::action_log;
use node_control::partition;
use node_control::process::{self, EXIT_WITH_PARENT, Signal};
use node_control::programs::Programs;
use node_control::status::exercise_calls::{self, Credit};
use node_control::topology::{Node, Plan};
use regions::copy::CHOSEN;
use repository::exercise_id::ExerciseId;
use repository::repo::Repo;

use crate::client::create_cluster;
use crate::node_failure::{NodeFailure, Watchdog};

/// What an experiment's nodes are started with.
pub(super) struct Setup<'a> {
    pub(super) repo: Repo,
    pub(super) programs: &'a Programs,
    pub(super) plan: Plan,
    /// The exercises for which the nodes run the learner's code, or the names of known mistakes.
    pub(super) choices: &'a [String],
    /// Whether the nodes outlive this process.
    pub(super) is_kept: bool,
}

pub(super) struct Testbed<'a> {
    setup: Setup<'a>,
    /// The processes of the nodes that should be running, by the node's number.
    children: BTreeMap<u16, Child>,
    watchdog: Watchdog,
}

impl<'a> Testbed<'a> {
    pub(super) fn new(setup: Setup<'a>) -> Testbed<'a> {
        let nodes = setup.plan.nodes();
        lifecycle::forget_logs(&setup.repo, &nodes);
        let watchdog = Watchdog::start(&setup.repo, &nodes);
        Testbed { setup, children: BTreeMap::new(), watchdog }
    }

    /// Starts all nodes without data. If `masters` is given, only that many of them form a cluster.
    pub(super) fn start(&mut self, masters: Option<usize>) -> Result<()> {
        let nodes = self.setup.plan.nodes();
        self.setup.plan.save(&self.setup.repo)?;
        for node in &nodes {
            storage::delete(&self.setup.repo, node);
            self.spawn(node)?;
        }

        let Setup { repo, programs, .. } = &self.setup;
        if nodes[0].in_cluster {
            let (members, replicas) = masters.map_or((&nodes[..], 1), |masters| (&nodes[..masters], 0));
            create_cluster(repo, programs, members, replicas, &self.watchdog)?;
        }
        match masters {
            Some(masters) => cluster_members::make_cluster(repo, programs, &nodes[..masters], 0),
            None => lifecycle::wait_for_discovery(repo, programs, &nodes),
        }
    }

    fn spawn(&mut self, node: &Node) -> Result<()> {
        let Setup { repo, programs, choices, is_kept, .. } = &self.setup;
        let mut command = command(repo, programs.of(node)?, node)?;
        command.env(CHOSEN, choices.join(",")).stdin(Stdio::null());
        if !is_kept {
            // The system closes this pipe even if the drill is killed.
            command.env(EXIT_WITH_PARENT, "1").stdin(Stdio::piped());
        }

        let mut child = process::detach(&mut command).spawn().context("cannot start a node")?;
        let ready = pid_files::write_pid_file(repo, node, child.id())
            .and_then(|()| wait_until_ready(repo, node, &mut child));
        self.children.insert(node.number, child);
        ready
    }

    /// The nodes in a list of names that are separated by commas.
    pub(super) fn find(&self, names: &str) -> Result<Vec<Node>> {
        names.split(',').map(|name| self.setup.plan.find(name)).collect()
    }

    pub(super) fn running(&self) -> Vec<Node> {
        let nodes = self.setup.plan.nodes().into_iter();
        nodes.filter(|node| self.children.contains_key(&node.number)).collect()
    }

    pub(super) fn log(&self, node: &Node) -> String {
        String::from_utf8_lossy(&fs::read(log_path(&self.setup.repo, node)).unwrap_or_default()).into_owned()
    }

    pub(super) fn kill(&mut self, name: &str) -> Result<()> {
        let node = self.setup.plan.find(name)?;
        let mut child = self.children.remove(&node.number).with_context(|| lifecycle::not_running(&node))?;
        action_log::record(&self.setup.repo, "kill", [name]);
        child.kill().and_then(|()| child.wait()).map(drop).with_context(|| format!("cannot kill {name}"))
    }

    pub(super) fn restart(&mut self, name: &str) -> Result<()> {
        action_log::record(&self.setup.repo, "up", [name]);
        self.spawn(&self.setup.plan.find(name)?)?;
        partition::apply(&self.running(), &self.setup.plan.partition).map(drop)
    }

    /// Suspends a node while `meanwhile` runs.
    pub(super) fn freeze(&mut self, name: &str, meanwhile: impl FnOnce()) -> Result<()> {
        let node = self.setup.plan.find(name)?;
        let pid = self.children.get(&node.number).with_context(|| lifecycle::not_running(&node))?.id();
        process::signal(pid, Signal::Stop)?;
        meanwhile();
        process::signal(pid, Signal::Continue)
    }

    /// Replaces the partition with one between these groups, or heals it if there is none.
    pub(super) fn partition(&mut self, groups: &str) -> Result<()> {
        let (nodes, Setup { repo, plan, .. }) = (self.running(), &mut self.setup);
        let groups = Vec::from_iter(groups.split_whitespace().map(str::to_owned));
        plan.partition = match groups.is_empty() {
            true => Vec::new(),
            false => partition::sides(plan, &groups, |name| plan.find(name))?,
        };
        action_log::record_partition(repo, plan);
        partition::apply(&nodes, &plan.partition)?;
        plan.save(repo)
    }

    /// Fails if a node has exited that no step has killed.
    pub(super) fn require_running(&mut self) -> Result<()> {
        for node in self.running() {
            let status = self.children.get_mut(&node.number).and_then(|child| child.try_wait().ok()?);
            ensure!(status.is_none(), "{} has exited", node.name);
        }
        Ok(())
    }

    /// The node that has hung or panicked. Any other exit is no evidence against the node's code.
    pub(super) fn diagnose(&self) -> Option<NodeFailure> {
        self.watchdog.diagnose()
    }

    /// The learner's exercises that have run in the nodes. For a node that no longer answers, its log names
    /// some of them.
    pub(super) fn calls(&self) -> Vec<ExerciseId> {
        let nodes = self.running();
        let counted = nodes.iter().flat_map(exercise_calls::calls).map(|(exercise, _)| exercise);
        let credits = exercise_calls::logged(&self.setup.repo, &nodes);
        counted.chain(credits.iter().flat_map(Credit::exercises)).collect()
    }
}

impl Drop for Testbed<'_> {
    fn drop(&mut self) {
        if self.setup.is_kept {
            return;
        }
        action_log::record(&self.setup.repo, "down", [""; 0]);
        // All are killed before the first wait, so that no node has time to log the others' end.
        self.children.values_mut().for_each(|child| drop(child.kill()));
        self.children.values_mut().for_each(|child| drop(child.wait()));
        self.setup.plan.nodes().iter().for_each(|node| storage::delete(&self.setup.repo, node));
    }
}

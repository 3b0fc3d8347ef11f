//! Runs one stage with real processes, and records what happens.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::PathBuf;
use std::time::Duration;

use colored::Colorize;
use core_types::Frame;
use log_reader::Change;
use node_control::discovery::pid_files;
use node_control::folders::{log_path, nodes_folder};
use node_control::lifecycle::{self, storage};
use node_control::logs::Follower;
use node_control::process::log_tail;
use node_control::programs::Programs;
use node_control::status::combined;
use node_control::status::exercise_calls::{self, Credit};
use node_control::topology::{Node, Plan};
use node_control::wait::{now, wait_until};
use node_control::{client, partition, ports};
use repository::exercise_id::ExerciseId;
use repository::repo::Repo;

use crate::client::{Client, LISTS, create_cluster, start_tool};
use crate::health::{self, Member, Problem};
use crate::narration::Narration;
use crate::node_failure::Watchdog;
use crate::record::{Outcome, Phase, Record, Write};
use crate::stages::{Incident, Stage};
use crate::{is_interrupted, report};

/// The timeouts of one step. Each allows three elections: after a split vote, a cluster retries in 20 s, and
/// sentinels in 40 s.
pub(crate) const LIMIT: Duration = Duration::from_secs(70);
pub(crate) const SENTINEL_LIMIT: Duration = Duration::from_secs(110);

/// A reshard saves `nodes.conf` hundreds of times, which takes long on a slow disk.
const RESHARD_LIMIT: Duration = Duration::from_secs(300);

/// The minimum number of polls before a timeout. It extends the wait on an overloaded or suspended machine.
pub(crate) const MIN_POLLS: u32 = 100;

/// The client has one list in each slot range of this size, so a reshard moves one list.
const MOVED_SLOTS: usize = 16384 / LISTS;

/// The exercises that run in `ha-cli` (redirections and resharding), where calls are not counted.
const IN_RESHARD: [ExerciseId; 3] = [ExerciseId::new(8, 6), ExerciseId::new(8, 7), ExerciseId::new(8, 8)];

/// Starts the nodes of a stage, and runs its incidents until the nodes fail to recover from one. The nodes
/// are left running.
pub(crate) fn play(repo: &Repo, programs: &Programs, stage: &Stage, narration: &Narration) -> Record {
    let nodes = stage.plan.nodes();
    let redis = nodes.iter().find(|node| node.is_redis).zip(stage.redis.as_ref());
    let redis = redis.map(|(node, version)| format!("{} is {version}", node.name));
    lifecycle::forget_logs(repo, &nodes);
    let mut driver = Driver {
        watchdog: Watchdog::start(repo, &nodes),
        repo,
        programs,
        plan: stage.plan.clone(),
        nodes,
        narration,
        client: None,
        victim: None,
        members: Vec::new(),
        logs: None,
        credits: BTreeSet::new(),
        calls: BTreeMap::new(),
        record: Record { shape: stage.plan.shape, redis, ..Record::default() },
    };
    narration.outline(&format!("  {}", report::title(&driver.record).bold()));
    let result = driver.play(stage);
    driver.record.problem = driver.diagnose(result).err();
    driver.update_record();
    if !is_interrupted() {
        narration.list("Decisions by your code, from the nodes' logs", &report::log_lines(&driver.credits));
    }
    driver.record
}

struct Driver<'a> {
    repo: &'a Repo,
    programs: &'a Programs,
    plan: Plan,
    nodes: Vec<Node>,
    narration: &'a Narration,
    watchdog: Watchdog,
    client: Option<Client>,
    /// The node that has crashed, is cut off, or has lost its files.
    victim: Option<Node>,
    /// The roles at the last checkpoint.
    members: Vec<Member>,
    /// `None` until the first checkpoint.
    logs: Option<Follower>,
    /// The credits that are already in the record.
    credits: BTreeSet<Credit>,
    /// The call counts that were read last, by node number and exercise.
    calls: BTreeMap<(u16, ExerciseId), u64>,
    record: Record,
}

impl Driver<'_> {
    fn play(&mut self, stage: &Stage) -> Result<(), Problem> {
        self.begin_phase("the nodes start".into());
        self.start()?;
        self.checkpoint()?;
        self.logs = Some(Follower::new());
        self.log_nodes("A client writes continuously and records each acknowledgement:");
        for (incident, announcement) in &stage.incidents {
            self.narration.outline(&format!("    {announcement}"));
            self.inject(*incident)?;
            let result = self.checkpoint();
            // The table would take a node that has failed for a problem of the network.
            self.diagnose(Ok(()))?;
            result.inspect_err(|_| self.record.final_state = self.log_nodes("Final state:"))?;
        }
        self.log_nodes("Final state:");
        self.client.iter_mut().for_each(Client::finish);
        let has_account = |driver: &Self| driver.record.account.is_some();
        self.wait(|driver| has_account(driver).then_some(()).ok_or(Problem::Unfinished("Reading back")))
    }

    /// A hang or a panic takes the place of any other result, because it causes timeouts and exits.
    fn diagnose(&self, result: Result<(), Problem>) -> Result<(), Problem> {
        self.watchdog.diagnose().map_or(result, |failure| Err(Problem::NodeFailed(failure)))
    }

    fn start(&mut self) -> Result<(), Problem> {
        self.plan.save(self.repo)?;
        for node in &self.nodes {
            storage::delete(self.repo, node);
            self.start_node(node)?;
        }
        if self.nodes[0].in_cluster {
            create_cluster(self.repo, self.programs, &self.nodes, 1, &self.watchdog)
                .map_err(|error| self.exited_node().unwrap_or_else(|| Problem::at_startup(&error)))?;
        }
        lifecycle::wait_for_discovery(self.repo, self.programs, &self.nodes)
            .map_err(|error| Problem::at_startup(&error))?;
        self.wait(|driver| health::check(&driver.nodes))?;
        let command = self.programs.client()?;
        let client = Client::start(command, &self.nodes, &self.log("client"), &self.watchdog);
        self.client = Some(client.map_err(cannot_run)?);
        Ok(())
    }

    fn start_node(&self, node: &Node) -> Result<(), Problem> {
        if is_interrupted() {
            return Err(Problem::Interrupted);
        }
        let program = self.programs.of(node)?;
        lifecycle::start(self.repo, program, node).map_err(|error| {
            // Another program may have taken a port while the node was down.
            let taken = ports::taken(self.repo, &Vec::from_iter(node.ports()));
            taken.map_or_else(|| Problem::at_startup(&error), Problem::Operation)
        })
    }

    fn inject(&mut self, incident: Incident) -> Result<(), Problem> {
        match incident {
            Incident::Disconnect => {
                self.begin_phase("replication links break".into());
                let master = self.master_of(0);
                self.ask(&master, "CLIENT KILL TYPE replica").map(drop)
            }
            Incident::Restart(name) => {
                self.begin_phase(format!("{name} restarts"));
                self.crash(self.plan.find(name)?)?;
                self.victim.take().map_or(Ok(()), |node| self.start_node(&node))
            }
            Incident::Crash => {
                let master = self.master_of(0);
                self.begin_phase(format!("{} crashes", master.name));
                self.crash(master)
            }
            Incident::Reshard => self.reshard(&self.master_of(0), &self.master_of(2)),
            Incident::Partition => {
                let master = self.master_of(1);
                self.begin_phase(format!("{} is cut off", master.name));
                let others =
                    self.nodes.iter().map(|node| node.number).filter(|other| *other != master.number);
                let sides = vec![vec![master.number], others.collect()];
                self.victim = Some(master);
                self.partition(sides)
            }
            Incident::Switchover => {
                let replica = self.replica_of(0)?;
                self.begin_phase(format!("{} takes over", replica.name));
                self.ask(&replica, "CLUSTER FAILOVER")?;
                let leads = |info: String| client::field(&info, "role") == Some("master");
                self.wait(|_| {
                    let is_done = client::ask(replica.port, "INFO replication").is_ok_and(leads);
                    is_done.then_some(()).ok_or(Problem::Unfinished("The manual failover"))
                })
            }
            Incident::MoveAndCrash => {
                let (master, replica) = (self.master_of(1), self.replica_of(2)?);
                self.begin_phase(format!("{} crashes", master.name));
                self.ask(&master, "CONFIG SET repl-diskless-sync-delay 600")?;
                let id = self.ask(&master, "CLUSTER MYID")?;
                self.ask(&replica, &format!("CLUSTER REPLICATE {id}"))?;
                self.crash(master)
            }
            Incident::Rebuild => {
                let master = self.master_of(0);
                self.begin_phase(format!("{} loses its disk", master.name));
                self.crash(master.clone())?;
                storage::delete(self.repo, &master);
                self.start_node(&master)
            }
            Incident::Repair => {
                let victim = self.victim.take().expect("a repair follows a crash or a partition");
                self.begin_phase(format!("{} rejoins", victim.name));
                if self.plan.partition.is_empty() {
                    self.start_node(&victim)
                } else {
                    self.partition(Vec::new())
                }
            }
        }
    }

    /// The current master of a node's shard. An overloaded machine may have caused an unplanned failover.
    fn master_of(&self, number: usize) -> Node {
        let node = &self.nodes[number];
        health::master_of(&self.members, node.port).unwrap_or(node).clone()
    }

    /// A current replica in a node's shard.
    fn replica_of(&self, number: usize) -> Result<Node, Problem> {
        let master = self.master_of(number);
        let replica = self.members.iter().find(|member| member.follows == Some(master.port));
        let missing = || Problem::Operation(format!("{} has no replica", master.name));
        replica.map(|member| member.node.clone()).ok_or_else(missing)
    }

    fn crash(&mut self, node: Node) -> Result<(), Problem> {
        self.require_running(&node)?;
        lifecycle::crash(self.repo, &node)?;
        // A killed node logs nothing, so the logs do not supply this event.
        self.narration.detail(&format!("      {}: runs → down", node.name));
        self.calls.retain(|(number, _), _| *number != node.number);
        self.victim = Some(node);
        Ok(())
    }

    fn partition(&mut self, sides: Vec<Vec<u16>>) -> Result<(), Problem> {
        self.plan.partition = sides;
        self.plan.save(self.repo)?;
        self.wait(|driver| Ok(partition::apply(&driver.nodes, &driver.plan.partition)?))?;
        Ok(())
    }

    fn reshard(&mut self, from: &Node, to: &Node) -> Result<(), Problem> {
        self.begin_phase(format!("{MOVED_SLOTS} slots move to {}", to.name));
        let log = self.log("reshard");
        let mut command = self.programs.client()?;
        command.args(["--cluster", "reshard", &format!("127.0.0.1:{}", from.port), "--cluster-yes"]);
        command.args(["--cluster-from", &self.ask(from, "CLUSTER MYID")?]);
        command.args(["--cluster-to", &self.ask(to, "CLUSTER MYID")?]);
        command.args(["--cluster-slots", &MOVED_SLOTS.to_string()]);
        let mut tool =
            start_tool(command, "ha-cli --cluster reshard", &log, &self.watchdog).map_err(cannot_run)?;
        if self.plan.mine.contains(&8) {
            self.record.add_runs(&IN_RESHARD);
        }
        let status = self.wait_within(RESHARD_LIMIT, |_| {
            tool.0.try_wait().ok().flatten().ok_or(Problem::Unfinished("The reshard"))
        })?;
        if status.success() { Ok(()) } else { Err(Problem::Ended("The reshard".into(), log_tail(&log))) }
    }

    /// Sends a command until the node accepts it, but never after a lost reply, because it may have run.
    fn ask(&mut self, node: &Node, command: &str) -> Result<String, Problem> {
        let mut may_send = true;
        self.wait(|_| {
            let mut reply = None;
            if may_send && client::ask(node.port, "PING").is_ok() {
                reply = client::request(node.port, &[command]).ok();
                may_send = matches!(reply, Some(client::Reply(Frame::Error(_))));
            }
            reply.and_then(|reply| reply.into_text().ok()).ok_or_else(|| Problem::Silent(node.name.clone()))
        })
    }

    fn begin_phase(&mut self, title: String) {
        let first = self.record.phases.last().map_or(0, |phase| phase.writes.end);
        self.record.phases.push(Phase { title, writes: first..first, ..Phase::default() });
    }

    /// Waits until the nodes have recovered, and every replica has all writes of the phase.
    fn checkpoint(&mut self) -> Result<(), Problem> {
        let first = self.record.writes.len();
        self.members = self.wait(|driver| {
            let working = driver.nodes.iter().filter(|node| Some(*node) != driver.victim.as_ref());
            let members = health::check(&working.cloned().collect::<Vec<_>>())?;
            if let Some(node) = driver.victim.as_ref().filter(|_| !driver.plan.partition.is_empty()) {
                health::check_stopped(node)?;
            }
            // The latest writes, two per list, must have gone to the current masters.
            let is_served = |write: &&Write| {
                write.outcome == Outcome::Acknowledged
                    && members.iter().any(|member| member.node.port == write.port)
            };
            if driver.record.writes[first..].iter().rev().take_while(is_served).count() < 2 * LISTS {
                return Err(Problem::NoWrites);
            }
            health::check_data(&members)?;
            Ok(members)
        })?;
        self.update_record();
        let masters = self.members.iter().filter(|member| member.follows.is_none());
        let phase = self.record.phases.last_mut().expect("a phase has begun");
        phase.masters = masters.map(|master| (master.node.port, master.node.name.clone())).collect();
        self.log_changes(Follower::flush);
        Ok(())
    }

    /// Adds the new writes and credits to the current phase. Also reads the nodes' call counts, which a crash
    /// would lose.
    fn update_record(&mut self) {
        for node in self.nodes.iter().filter(|node| !node.mine.is_empty()) {
            for (exercise, count) in exercise_calls::calls(node) {
                if self.calls.insert((node.number, exercise), count) != Some(count) {
                    self.record.add_runs(&[exercise]);
                }
            }
        }
        let credits = exercise_calls::logged(self.repo, &self.nodes);
        // A node that has failed no longer reports its calls, but its log names some of them.
        if matches!(self.record.problem, Some(Problem::NodeFailed(_))) {
            self.record.ran.extend(credits.iter().flat_map(Credit::exercises));
        }
        if let Some(phase) = self.record.phases.last_mut() {
            phase.credits.extend(credits.difference(&self.credits).cloned());
            if phase.masters.is_empty() {
                phase.writes.end = self.record.writes.len();
            }
        }
        self.credits = credits;
    }

    fn wait<T>(&mut self, check: impl FnMut(&Self) -> Result<T, Problem>) -> Result<T, Problem> {
        let has_sentinels = self.nodes.iter().any(|node| node.watches.is_some());
        self.wait_within(if has_sentinels { SENTINEL_LIMIT } else { LIMIT }, check)
    }

    /// Polls until `check` succeeds, and returns its last error on timeout. Fails at once if a process fails.
    fn wait_within<T>(
        &mut self,
        limit: Duration,
        mut check: impl FnMut(&Self) -> Result<T, Problem>,
    ) -> Result<T, Problem> {
        let deadline = now() + limit;
        let mut polls = 0;
        loop {
            let has_client = self.client.as_ref().is_none_or(|client| client.report(&mut self.record));
            let problem = match check(self) {
                Ok(value) if has_client => return Ok(value),
                Ok(_) => Problem::NoWrites,
                Err(problem) => problem,
            };
            if wait_until(4, is_interrupted) {
                return Err(Problem::Interrupted);
            }
            self.log_changes(Follower::poll);
            if let Some(problem) =
                self.watchdog.failure().map(Problem::NodeFailed).or_else(|| self.exited_node())
            {
                return Err(problem);
            }
            if !has_client {
                return Err(Problem::Ended("The client".into(), log_tail(&self.log("client"))));
            }
            polls += 1;
            if polls >= MIN_POLLS && now() >= deadline {
                return Err(problem);
            }
        }
    }

    /// Describes the first node that should be working, but has exited.
    fn exited_node(&self) -> Option<Problem> {
        let mut working = self.nodes.iter().filter(|node| Some(*node) != self.victim.as_ref());
        working.find_map(|node| self.require_running(node).err())
    }

    fn require_running(&self, node: &Node) -> Result<(), Problem> {
        if client::ask(node.port, "PING").is_err() && pid_files::running(self.repo, node).is_none() {
            return Err(Problem::Ended(node.name.clone(), log_tail(&log_path(self.repo, node))));
        }
        Ok(())
    }

    /// Narrates what the nodes have logged. `read` is [`Follower::poll`] or [`Follower::flush`].
    fn log_changes(&mut self, read: fn(&mut Follower, &Repo) -> Vec<Change>) {
        for change in self.logs.iter_mut().flat_map(|logs| read(logs, self.repo)) {
            self.narration.detail(&format!("      {}", change.text));
        }
    }

    /// Narrates the table of the nodes' roles, and returns it.
    fn log_nodes(&self, heading: &str) -> String {
        if is_interrupted() {
            return String::new();
        }
        let table = combined::state(self.repo, &self.plan);
        self.narration.detail(&format!("\n  {heading}\n\n{}", table.lines(None).join("\n")));
        format!("\n{}\n", table.lines(terminal::columns()).join("\n"))
    }

    fn log(&self, name: &str) -> PathBuf {
        nodes_folder(self.repo).join(format!("{name}.log"))
    }
}

fn cannot_run(error: io::Error) -> Problem {
    Problem::Operation(format!("cannot run ha-cli: {error}"))
}

//! Injects the faults of one [schedule] while a [client](tally_client) writes, and makes a [record] of what
//! happens.
//!
//! An incident ends when the nodes have *recovered*: they are [healthy](health), the client's writes succeed,
//! and every replica has them. At the end the client reads its writes back, and the record decides whether
//! the promises allow what is lost.

pub(crate) mod record;
pub(crate) mod report;
pub(crate) mod schedule;
mod tally_client;

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use colored::Colorize;
use core_types::Frame;
use lessons::exercise_id::ExerciseId;
use log_reader::Change;
use node_control::{Follower, Lifetime, Node, Programs, Servers};
use repository::Repo;
use supervisor::client::{info, local};

use self::record::{Incident, Outcome, Record, Write};
use self::schedule::{Fault, Schedule};
use self::tally_client::{Client, LISTS};
use crate::cleanup::is_interrupted;
use crate::decisions::{self, Decision};
use crate::narration::Narration;
use crate::testbed::health::{self, Member};
use crate::testbed::watchdog::Pulse;
use crate::testbed::{LIMIT, Problem, SENTINEL_LIMIT, Testbed};

/// A reshard saves `nodes.conf` hundreds of times, which takes long on a slow disk.
const RESHARD_LIMIT: Duration = Duration::from_secs(300);

/// The client has one list in each slot range of this size, so a reshard moves one list.
const MOVED_SLOTS: usize = 16384 / LISTS;

/// The exercises that run in `ha-cli` (redirections and resharding), where calls are not counted.
const IN_RESHARD: [ExerciseId; 3] = [ExerciseId::new(8, 6), ExerciseId::new(8, 7), ExerciseId::new(8, 8)];

/// Starts the nodes of a schedule, and injects its faults until the nodes fail to recover from one. The nodes
/// are left running.
pub(crate) fn play(repo: &Repo, programs: &Programs, schedule: &Schedule, narration: &Narration) -> Record {
    let testbed =
        &Testbed::new(repo, schedule.plan.clone(), Servers::Planned(programs), Lifetime::UntilStopped);
    let nodes = testbed.group.nodes();
    let redis = nodes.iter().find(|node| node.is_redis).zip(schedule.redis.as_ref());
    let redis = redis.map(|(node, version)| format!("{} is {version}", node.name));
    let mut driver = Driver {
        testbed,
        programs,
        nodes,
        narration,
        client: None,
        victim: None,
        members: Vec::new(),
        logs: None,
        decisions: BTreeSet::new(),
        calls: BTreeMap::new(),
        record: Record { shape: schedule.plan.shape, redis, ..Record::default() },
    };
    narration.outline(&format!("  {}", report::title(&driver.record).bold()));
    let result = driver.play(schedule);
    driver.record.problem = driver.diagnose(result).err();
    driver.update_record();
    if !is_interrupted() {
        narration.list("Decisions by your code, from the nodes' logs", &report::log_lines(&driver.decisions));
    }
    driver.record
}

struct Driver<'a> {
    testbed: &'a Testbed<'a>,
    programs: &'a Programs,
    nodes: Vec<Node>,
    narration: &'a Narration,
    client: Option<Client>,
    /// The node that has crashed, is cut off, or has lost its files.
    victim: Option<Node>,
    /// The roles at the last recovery.
    members: Vec<Member>,
    /// `None` until the nodes are healthy for the first time.
    logs: Option<Follower>,
    /// The decisions that are already in the record.
    decisions: BTreeSet<Decision>,
    /// The call counts that were read last, by node number and exercise.
    calls: BTreeMap<(u16, ExerciseId), u64>,
    record: Record,
}

impl Driver<'_> {
    fn play(&mut self, schedule: &Schedule) -> Result<(), Problem> {
        self.begin_incident("the nodes start".into());
        self.start()?;
        self.wait_for_recovery()?;
        self.logs = Some(Follower::from_now());
        self.log_nodes("A client writes continuously and records each acknowledgement:");
        for (fault, announcement) in &schedule.faults {
            self.narration.outline(&format!("    {announcement}"));
            self.inject(*fault)?;
            let result = self.wait_for_recovery();
            // The table would take a node that has failed for a problem of the network.
            self.diagnose(Ok(()))?;
            result.inspect_err(|_| self.record.final_state = self.log_nodes("Final state:"))?;
        }
        self.log_nodes("Final state:");
        self.client.iter_mut().for_each(Client::finish);
        let has_read_back = |driver: &Self| driver.record.read_back.is_some();
        self.wait(|driver| has_read_back(driver).ok_or(Problem::Unfinished("Reading back")))
    }

    fn diagnose(&self, result: Result<(), Problem>) -> Result<(), Problem> {
        self.testbed.diagnose().map_or(result, |failure| Err(Problem::NodeFailed(failure)))
    }

    fn start(&mut self) -> Result<(), Problem> {
        self.testbed.start_all(self.programs, None)?;
        self.wait(|driver| health::check(&driver.nodes))?;
        self.client = Some(Client::start(self.testbed, self.programs.client()?)?);
        Ok(())
    }

    fn inject(&mut self, fault: Fault) -> Result<(), Problem> {
        match fault {
            Fault::Disconnect => {
                self.begin_incident("replication links break".into());
                let master = self.master_of(0);
                self.ask(&master, "CLIENT KILL TYPE replica").map(drop)
            }
            Fault::Restart(name) => {
                self.begin_incident(format!("{name} restarts"));
                self.crash(self.testbed.group.plan().find(name)?)?;
                self.victim.take().map_or(Ok(()), |node| self.testbed.restart(&node))
            }
            Fault::Crash => {
                let master = self.master_of(0);
                self.begin_incident(format!("{} crashes", master.name));
                self.crash(master)
            }
            Fault::Reshard => self.reshard(&self.master_of(0), &self.master_of(2)),
            Fault::Partition => {
                let master = self.master_of(1);
                self.begin_incident(format!("{} is cut off", master.name));
                let others =
                    self.nodes.iter().map(|node| node.number).filter(|other| *other != master.number);
                let sides = vec![vec![master.number], others.collect()];
                self.victim = Some(master);
                self.partition(sides)
            }
            Fault::Switchover => {
                let replica = self.replica_of(0)?;
                self.begin_incident(format!("{} takes over", replica.name));
                self.ask(&replica, "CLUSTER FAILOVER")?;
                let leads = |info: String| info::field(&info, "role") == Some("master");
                self.wait(|_| {
                    let is_done = local::ask(replica.port, "INFO replication").is_ok_and(leads);
                    is_done.ok_or(Problem::Unfinished("The manual failover"))
                })
            }
            Fault::MoveAndCrash => {
                let (master, replica) = (self.master_of(1), self.replica_of(2)?);
                self.begin_incident(format!("{} crashes", master.name));
                self.ask(&master, "CONFIG SET repl-diskless-sync-delay 600")?;
                let id = self.ask(&master, "CLUSTER MYID")?;
                self.ask(&replica, &format!("CLUSTER REPLICATE {id}"))?;
                self.crash(master)
            }
            Fault::Rebuild => {
                let master = self.master_of(0);
                self.begin_incident(format!("{} loses its disk", master.name));
                self.crash(master.clone())?;
                self.testbed.start(&[master])
            }
            Fault::Repair => {
                let victim = self.victim.take().expect("a repair follows a crash or a partition");
                self.begin_incident(format!("{} rejoins", victim.name));
                if self.is_partitioned() { self.partition(Vec::new()) } else { self.testbed.restart(&victim) }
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
        self.testbed.crash(&node)?;
        // A killed node logs nothing, so the logs do not supply this event.
        self.narration.detail(&format!("      {}: runs → down", node.name));
        self.calls.retain(|(number, _), _| *number != node.number);
        self.victim = Some(node);
        Ok(())
    }

    fn partition(&mut self, sides: Vec<Vec<u16>>) -> Result<(), Problem> {
        self.wait(|driver| Ok(driver.testbed.group.partition(sides.clone())?))
    }

    fn is_partitioned(&self) -> bool {
        !self.testbed.group.plan().partition.is_empty()
    }

    fn reshard(&mut self, from: &Node, to: &Node) -> Result<(), Problem> {
        self.begin_incident(format!("{MOVED_SLOTS} slots move to {}", to.name));
        let mut command = self.programs.client()?;
        command.args(["--cluster", "reshard", &format!("127.0.0.1:{}", from.port), "--cluster-yes"]);
        command.args(["--cluster-from", &self.ask(from, "CLUSTER MYID")?]);
        command.args(["--cluster-to", &self.ask(to, "CLUSTER MYID")?]);
        command.args(["--cluster-slots", &MOVED_SLOTS.to_string()]);
        let mut tool =
            self.testbed.start_tool(command, "ha-cli --cluster reshard", "reshard.log", Pulse::Log)?;
        if self.testbed.group.plan().mine.contains(&8) {
            self.record.add_runs(&IN_RESHARD);
        }
        let status = self
            .wait_within(RESHARD_LIMIT, |_| tool.exit_status().ok_or(Problem::Unfinished("The reshard")))?;
        if status.success() { Ok(()) } else { Err(Problem::Ended("The reshard".into(), tool.log_tail())) }
    }

    /// Sends a command until the node accepts it, but never after a lost reply, because it may have run.
    fn ask(&mut self, node: &Node, command: &str) -> Result<String, Problem> {
        let mut may_send = true;
        self.wait(|_| {
            let mut reply = None;
            if may_send && local::ask(node.port, "PING").is_ok() {
                reply = local::request(node.port, &[command]).ok();
                may_send = matches!(reply, Some(supervisor::client::Reply(Frame::Error(_))));
            }
            reply.and_then(|reply| reply.into_text().ok()).ok_or_else(|| Problem::Silent(node.name.clone()))
        })
    }

    fn begin_incident(&mut self, title: String) {
        let first = self.record.incidents.last().map_or(0, |incident| incident.writes.end);
        self.record.incidents.push(Incident { title, writes: first..first, ..Incident::default() });
    }

    /// Waits until the nodes have recovered, and every replica has all writes of the incident.
    fn wait_for_recovery(&mut self) -> Result<(), Problem> {
        let first = self.record.writes.len();
        self.members = self.wait(|driver| {
            let working = driver.nodes.iter().filter(|node| Some(*node) != driver.victim.as_ref());
            let members = health::check(&working.cloned().collect::<Vec<_>>())?;
            if let Some(node) = driver.victim.as_ref().filter(|_| driver.is_partitioned()) {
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
        let incident = self.record.incidents.last_mut().expect("an incident has begun");
        incident.masters = masters.map(|master| (master.node.port, master.node.name.clone())).collect();
        self.log_changes(Follower::flush);
        Ok(())
    }

    /// Adds the new writes and decisions to the current incident. Also reads the nodes' call counts, which a
    /// crash would lose.
    fn update_record(&mut self) {
        for node in self.nodes.iter().filter(|node| !node.mine.is_empty()) {
            for (exercise, count) in node_control::exercise_calls(node) {
                if self.calls.insert((node.number, exercise), count) != Some(count) {
                    self.record.add_runs(&[exercise]);
                }
            }
        }
        let decisions = decisions::logged(self.testbed.repo, &self.nodes);
        // A node that has failed no longer reports its calls, but its log names some of them.
        if matches!(self.record.problem, Some(Problem::NodeFailed(_))) {
            self.record.ran.extend(decisions.iter().flat_map(Decision::exercises));
        }
        if let Some(incident) = self.record.incidents.last_mut() {
            incident.decisions.extend(decisions.difference(&self.decisions).cloned());
            if incident.masters.is_empty() {
                incident.writes.end = self.record.writes.len();
            }
        }
        self.decisions = decisions;
    }

    fn wait<T>(&mut self, check: impl FnMut(&Self) -> Result<T, Problem>) -> Result<T, Problem> {
        let has_sentinels = self.nodes.iter().any(|node| node.watches.is_some());
        self.wait_within(if has_sentinels { SENTINEL_LIMIT } else { LIMIT }, check)
    }

    /// Waits like the testbed, and meanwhile follows the client and the logs.
    fn wait_within<T>(
        &mut self,
        limit: Duration,
        mut condition: impl FnMut(&Self) -> Result<T, Problem>,
    ) -> Result<T, Problem> {
        let testbed = self.testbed;
        testbed.wait(limit, || {
            self.log_changes(Follower::poll);
            match self.client.as_ref().map_or(Ok(()), |client| client.report(&mut self.record)) {
                Ok(()) => condition(self).map(Ok),
                // This ends the wait. If a node has failed too, that is the likelier cause.
                Err(exit) => Ok(testbed.check().and(Err(exit))),
            }
        })?
    }

    /// Narrates what the nodes have logged. `read` is [`Follower::poll`] or [`Follower::flush`].
    fn log_changes(&mut self, read: fn(&mut Follower, &Repo) -> Vec<Change>) {
        for change in self.logs.iter_mut().flat_map(|logs| read(logs, self.testbed.repo)) {
            self.narration.detail(&format!("      {}", change.text));
        }
    }

    /// Narrates the table of the nodes' roles, and returns it.
    fn log_nodes(&self, heading: &str) -> String {
        if is_interrupted() {
            return String::new();
        }
        let table = node_control::state(self.testbed.repo, &self.testbed.group.plan());
        self.narration.detail(&format!("\n  {heading}\n\n{}", table.lines(None).join("\n")));
        format!("\n{}\n", table.lines(terminal::columns()).join("\n"))
    }
}

//! `#ending`: the common end of the tests of each procedure that fences, holds or changes a priority.
//!
//! Such a procedure can keep every write and still do harm: it can leave the operator stuck, or leave a
//! setting in a file that strikes weeks later. So writes must resume soon, and each node must still be able
//! to restart and to serve as the master.

use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use supervisor::Deadline;
use supervisor::client::info::field;

use super::Session;
use crate::session::programs::CommandLine;

/// How long writes may keep failing after the last step or fault.
const MAX_STALL: Duration = Duration::from_mins(1);

/// A test with a shorter `failover-timeout` would hide the sentinels' longest waits.
const DEFAULT_FAILOVER_TIMEOUT: &str = "\"180000\"";

/// A key in each third of the slots, so that one of them belongs to any shard of the book's clusters.
const COUNTERS: [&str; 3] = ["{b}turns", "{c}turns", "{a}turns"];

/// The nodes of one group or shard.
struct Group<'a> {
    ports: &'a [u16],
    master: u16,
    is_cluster: bool,
    /// A key that each master increments in its turn. Its first write is newer than all writes of the
    /// procedure, so a master that continues the count has lost none of those.
    counter: &'static str,
    count: u32,
}

impl Group<'_> {
    fn replicas(&self) -> Vec<u16> {
        self.ports.iter().copied().filter(|port| *port != self.master).collect()
    }
}

impl Session<'_> {
    /// Checks the nodes with these ports, which are one group or shard. It stops the clients and sentinels.
    pub(super) fn end_procedure(&mut self, ports: &[u16]) -> Result<()> {
        let stall = self.longest_stall;
        ensure!(stall <= MAX_STALL, "writes failed for {stall:.0?} after the last fault or pause");
        ensure!(!self.has_writers(), "`#lost` must come before `#ending`");

        self.limit = MAX_STALL;
        let mut group = self.find_group(ports)?;
        self.write_on_master(&mut group)?;
        self.stop_sentinels()?;

        if !group.is_cluster {
            self.restart_group(&group)?;
        }
        let mut turns = group.replicas();
        turns.push(group.master);
        for port in turns {
            // A cluster node keeps its role in `nodes.conf`, so it can restart while it is a replica.
            if group.is_cluster {
                self.shut_down(port)?;
                self.start_from_file(port)?;
            }
            self.take_turn(&mut group, port).with_context(|| format!("in the turn of {port} as master"))?;
        }
        Ok(())
    }

    fn find_group<'p>(&mut self, ports: &'p [u16]) -> Result<Group<'p>> {
        let mut masters = Vec::new();
        for &port in ports {
            if self.info(port, "role")? == "master" {
                masters.push(port);
            }
        }
        let [master] = masters[..] else { bail!("the procedure has ended with the masters {masters:?}") };

        let is_cluster = self.ask(master, "INFO cluster")?.contains("cluster_enabled:1");
        for counter in COUNTERS {
            if !self.ask(master, &format!("EXISTS {counter}"))?.contains("MOVED") {
                return Ok(Group { ports, master, is_cluster, counter, count: 0 });
            }
        }
        bail!("{master} serves none of {COUNTERS:?}")
    }

    /// Waits until the master accepts a write, and checks that it has the earlier ones.
    fn write_on_master(&mut self, group: &mut Group<'_>) -> Result<()> {
        let Group { master, counter, .. } = *group;
        let deadline = Deadline::after(MAX_STALL);
        let count = loop {
            let reply = self.ask(master, &format!("INCR {counter}"))?;
            if let Some(count) = reply.strip_prefix("(integer) ") {
                break count.parse::<u32>()?;
            }
            ensure!(deadline.pause_between_programs(), "the master {master} refuses writes: {reply}");
        };

        group.count += 1;
        ensure!(count == group.count, "the master {master} has lost writes: {counter} is {count}");
        Ok(())
    }

    /// The test chooses each master from here on, and the sentinels would revert that.
    fn stop_sentinels(&mut self) -> Result<()> {
        let is_sentinel = |port: &u16| self.start_commands[port].contains("--sentinel");
        let sentinels: Vec<u16> = self.servers.keys().copied().filter(is_sentinel).collect();
        for port in sentinels {
            // A test may have frozen one, which would never answer.
            if self.frozen.contains(&port) {
                self.servers.remove(&port);
                continue;
            }
            let settings = self.ask(port, "SENTINEL MASTER shop")?;
            let timeout = settings.lines().skip_while(|line| !line.contains("failover-timeout")).nth(1);
            let is_default = timeout.is_none_or(|line| line.ends_with(DEFAULT_FAILOVER_TIMEOUT));
            ensure!(is_default, "the sentinel {port} must have the default `failover-timeout`");
            self.servers.remove(&port);
        }
        Ok(())
    }

    /// Restarts all nodes, whose files must then give them the same roles, and let Sentinel promote them.
    fn restart_group(&mut self, group: &Group<'_>) -> Result<()> {
        for port in group.replicas() {
            self.shut_down(port)?;
        }
        self.shut_down(group.master)?;

        self.start_from_file(group.master)?;
        ensure!(self.info(group.master, "role")? == "master", "{} restarts as a replica", group.master);
        for port in group.replicas() {
            self.start_from_file(port)?;
            ensure!(self.info(port, "role")? == "slave", "{port} restarts as a second master");
        }

        for &port in group.ports {
            let reply = self.ask(port, "CONFIG GET replica-priority")?;
            let is_leftover = reply.ends_with("\"0\"") || reply.ends_with("\"1\"");
            ensure!(!is_leftover, "{port} restarts with the priority of the procedure: {reply}");
        }
        Ok(())
    }

    fn shut_down(&mut self, port: u16) -> Result<()> {
        // A node refuses while it writes its first AOF.
        self.wait(&self.client_command(port, "SHUTDOWN SAVE")?, "Could not connect")
    }

    fn start_from_file(&mut self, port: u16) -> Result<()> {
        let mut command = self.start_commands[&port].clone();
        // A test's flags would override what the procedure has left in the file.
        let line = CommandLine::parse(&command)?;
        if self.config_file(&line).lines().any(|directive| directive.starts_with("port ")) {
            command = format!("{} {}", line.program, line.arguments[0]);
        }

        let (output, has_ended) = self.start(&command, &[])?;
        ensure!(!has_ended, "{port} does not restart: {}", output.join(" / "));
        self.wait(&self.client_command(port, "INFO persistence | grep ^loading")?, "loading:0")?;
        // This only shortens the test.
        self.ask(port, "CONFIG SET repl-diskless-sync-delay 0").map(drop)
    }

    /// Makes this replica the master, which must then accept a write. No client writes meanwhile, so the
    /// promotion needs no handover.
    fn take_turn(&mut self, group: &mut Group<'_>, port: u16) -> Result<()> {
        self.await_catch_up(port, group.master)?;
        if group.is_cluster {
            self.wait(&self.client_command(port, "CLUSTER INFO")?, "cluster_state:ok")?;
        }
        let promotion = if group.is_cluster { "CLUSTER FAILOVER TAKEOVER" } else { "REPLICAOF NO ONE" };
        self.wait(&self.client_command(port, promotion)?, "OK")?;
        group.master = port;

        for replica in group.replicas() {
            self.attach(group, replica)?;
            self.await_catch_up(replica, port)?;
        }
        self.write_on_master(group)
    }

    fn attach(&mut self, group: &Group<'_>, replica: u16) -> Result<()> {
        let master = group.master;
        if !group.is_cluster {
            let command = format!("REPLICAOF {} {master}", self.addresses[&master].ip());
            return self.wait(&self.client_command(replica, &command)?, "OK");
        }

        // The cluster attaches them by itself, but Redis 8 before 8.12 can miss one.
        let id = self.ask(master, "CLUSTER MYID")?;
        self.await_info(replica, "role", "slave")?;
        let deadline = Deadline::after(self.limit);
        while self.info(replica, "master_port")? != master.to_string() {
            let reply = self.ask(replica, &format!("CLUSTER REPLICATE {id}"))?;
            ensure!(deadline.pause_between_programs(), "{replica} does not follow {master}: {reply}");
        }
        Ok(())
    }

    fn await_catch_up(&mut self, replica: u16, master: u16) -> Result<()> {
        self.await_info(replica, "master_link_status", "up")?;
        let target: u64 = self.info(master, "master_repl_offset")?.parse()?;
        let deadline = Deadline::after(self.limit);
        while self.info(replica, "master_repl_offset")?.parse::<u64>()? < target {
            ensure!(deadline.pause_between_programs(), "{replica} does not catch up with {master}");
        }
        Ok(())
    }

    fn await_info(&mut self, port: u16, name: &str, value: &str) -> Result<()> {
        let deadline = Deadline::after(self.limit);
        while self.info(port, name)? != value {
            ensure!(deadline.pause_between_programs(), "{port} never showed `{name}:{value}`");
        }
        Ok(())
    }

    /// A field of a node's `INFO replication`. It is empty if the node lacks the field, or does not run.
    fn info(&mut self, port: u16, name: &str) -> Result<String> {
        let info = self.ask(port, "INFO replication")?;
        Ok(field(&info, name).unwrap_or_default().into())
    }

    fn ask(&mut self, port: u16, command: &str) -> Result<String> {
        let (output, _) = self.once(&self.client_command(port, command)?)?;
        Ok(output.join("\n"))
    }

    fn client_command(&self, port: u16, command: &str) -> Result<String> {
        let address = self.addresses.get(&port);
        let address = address.with_context(|| format!("no server was started with port {port}"))?;
        Ok(format!("redis-cli -h {} -p {port} {command}", address.ip()))
    }
}

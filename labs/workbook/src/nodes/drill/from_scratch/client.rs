//! The learner's client increments counters in a real cluster, while a slot migrates and masters fail.

use std::process::Command;

use anyhow::{Context, Result, bail, ensure};

use super::testbed::{Testbed, address, execute, info};
use crate::nodes::cluster;
use crate::nodes::drill::is_interrupted;
use crate::nodes::shape::{Node, Shape};

/// The slots of the three masters, and a key on each.
const SHARDS: [(&str, &str); 3] =
    [("0 5460", "{b}:visits"), ("5461 10922", "{c}:visits"), ("10923 16383", "{a}:visits")];

/// How many poll intervals a master stays frozen at most. That is several of the client's timeouts.
const FROZEN_POLLS: u32 = 160;

pub(super) fn play(testbed: &mut Testbed<'_>) -> Result<()> {
    testbed.step("start", "Three masters with a replica each form a cluster.");
    let nodes = create_cluster(testbed)?;
    let mut counters = SHARDS.map(|(_, key)| Counter::new(key));

    testbed.step("routing", "Your client knows only node-0, and increments a counter on each master.");
    testbed.start_program(&[["--node", &address(&nodes[0])], ["--give-up-after", "60000"]])?;
    let round = |testbed: &mut Testbed<'_>, counters: &mut [Counter]| {
        counters.iter_mut().try_for_each(|counter| counter.increment(testbed))
    };
    round(testbed, &mut counters)?;
    without_moved(&nodes, || round(testbed, &mut counters))?;
    testbed.observe("It sends each command straight to the slot's owner.");

    migrate(testbed, &nodes, &mut counters[1])?;
    // Windows has no signal that freezes a process.
    if cfg!(unix) {
        freeze(testbed, &nodes[2], &mut counters[2])?;
    }

    testbed.step("failover", "node-0 crashes, and your client keeps incrementing.");
    set_node_timeout(&nodes, 2000)?;
    testbed.wait_until_healthy(&nodes)?;
    // Replication is asynchronous, and a write that is lost in the failover would not be the client's fault.
    testbed.wait_for_replica(&nodes[0], "{b}:replicated")?;
    cluster::crash(testbed.repo, &nodes[0])?;
    round(testbed, &mut counters)?;
    testbed.observe("It has found node-3, the promoted replica.");

    testbed.step("count", "The counters are read from their masters, and through your client.");
    for (counter, owner) in counters.iter_mut().zip([&nodes[3], &nodes[2], &nodes[2]]) {
        let read = format!("GET {}", counter.key);
        counter.check(&testbed.wait(|_| execute(owner, &read))?)?;
        testbed.program().type_line(&read);
        counter.check(&read_reply(testbed)?)?;
    }
    testbed.observe("No acknowledged INCR is missing, and none was counted twice.");
    Ok(())
}

/// Does the work of `--cluster create`, so that the drill needs neither `redis-cli` nor a build of `ha-cli`.
fn create_cluster(testbed: &mut Testbed<'_>) -> Result<Vec<Node>> {
    let nodes = testbed.plan(Shape::Cluster)?;
    testbed.start_nodes(&nodes)?;
    // A short timeout makes the heartbeats frequent, so the nodes agree sooner.
    set_node_timeout(&nodes, 2000)?;
    for (master, (slots, _)) in nodes.iter().zip(SHARDS) {
        execute(master, &format!("CLUSTER ADDSLOTSRANGE {slots}"))?;
    }
    for (index, node) in nodes.iter().enumerate() {
        execute(node, &format!("CLUSTER SET-CONFIG-EPOCH {}", index + 1))?;
        for other in &nodes[..index] {
            execute(node, &format!("CLUSTER MEET 127.0.0.1 {}", other.port))?;
        }
    }
    for (master, replica) in nodes.iter().zip(&nodes[SHARDS.len()..]) {
        let id = execute(master, "CLUSTER MYID")?;
        testbed.wait_for_reply(replica, &format!("CLUSTER REPLICATE {id}"), "OK")?;
    }
    testbed.wait_until_healthy(&nodes)?;
    // A frozen master must not be replaced.
    set_node_timeout(&nodes, 60_000)?;
    Ok(nodes)
}

fn set_node_timeout(nodes: &[Node], milliseconds: u32) -> Result<()> {
    let command = format!("CONFIG SET cluster-node-timeout {milliseconds}");
    nodes.iter().try_for_each(|node| execute(node, &command).map(drop))
}

/// Moves a counter's slot from node-1 to node-2, one key at a time.
fn migrate(testbed: &mut Testbed<'_>, nodes: &[Node], first: &mut Counter) -> Result<()> {
    let (source, target) = (&nodes[1], &nodes[2]);
    let (source_id, target_id) = (execute(source, "CLUSTER MYID")?, execute(target, "CLUSTER MYID")?);
    let slot = execute(source, &format!("CLUSTER KEYSLOT {}", first.key))?;
    let move_key = |key| execute(source, &format!("MIGRATE 127.0.0.1 {} {key} 0 10000", target.port));

    testbed.step("ASK", &format!("Slot {slot} migrates to node-2. One of its two keys has moved so far."));
    let mut second = Counter::new("{c}:orders");
    second.increment(testbed)?;
    execute(target, &format!("CLUSTER SETSLOT {slot} IMPORTING {source_id}"))?;
    execute(source, &format!("CLUSTER SETSLOT {slot} MIGRATING {target_id}"))?;
    move_key(first.key)?;
    without_moved(nodes, || first.increment(testbed).and_then(|()| second.increment(testbed)))?;
    testbed.observe("It follows ASK for that key, and still finds the other on node-1.");

    testbed.step("MOVED", "The migration finishes.");
    move_key(second.key)?;
    for node in [target, source, &nodes[0]] {
        execute(node, &format!("CLUSTER SETSLOT {slot} NODE {target_id}"))?;
    }
    // The client may reload its slot table from any node.
    testbed.wait_until_healthy(nodes)?;
    first.increment(testbed)?;
    without_moved(nodes, || second.increment(testbed))?;
    testbed.observe("It follows MOVED, and remembers the new owner.");
    Ok(())
}

/// Fails if a node replies with `MOVED` during `action`.
fn without_moved(nodes: &[Node], action: impl FnOnce() -> Result<()>) -> Result<()> {
    let count = |node| info(node, "errorstats", "errorstat_MOVED");
    let before = nodes.iter().map(count).collect::<Result<Vec<_>>>()?;
    action()?;
    for (node, before) in nodes.iter().zip(before) {
        ensure!(count(node)? == before, "{} replied MOVED, although your client knew the owner", node.name);
    }
    Ok(())
}

/// A frozen process still receives commands, and executes them when it resumes. So if the client repeats its
/// `INCR` after the timeout, the counter shows it.
fn freeze(testbed: &mut Testbed<'_>, master: &Node, counter: &mut Counter) -> Result<()> {
    testbed.step("timeout", &format!("{} freezes during an INCR, and resumes later.", master.name));
    let pid =
        cluster::running(testbed.repo, master).with_context(|| format!("{} has exited", master.name))?;
    let signal = |name: &str| {
        let status =
            Command::new("kill").args([name, &pid.to_string()]).status().context("cannot run kill")?;
        ensure!(status.success(), "cannot signal process {pid}: {status}");
        Ok(())
    };
    signal("-STOP")?;
    testbed.program().type_line(&format!("INCR {}", counter.key));
    let reply =
        (0..FROZEN_POLLS).take_while(|_| !is_interrupted()).find_map(|_| testbed.program().read_line());
    signal("-CONT")?;
    let reply = reply.map_or_else(|| read_reply(testbed), Ok)?;
    counter.record(&reply)?;
    counter.increment(testbed)?;
    testbed.observe(&format!("Your client prints {reply}, and does not repeat the command."));
    Ok(())
}

fn read_reply(testbed: &mut Testbed<'_>) -> Result<String> {
    testbed.wait(|testbed| testbed.program().read_line().context("your client prints no reply"))
}

/// A key that only the client increments, and the values that it may have.
struct Counter {
    key: &'static str,
    /// The last value seen, plus the increments that were acknowledged since.
    min: u32,
    /// The number of `INCR` commands that the client was given.
    max: u32,
}

impl Counter {
    fn new(key: &'static str) -> Counter {
        Counter { key, min: 0, max: 0 }
    }

    /// Gives the client `INCR` commands until one is acknowledged. On a busy machine any may time out.
    fn increment(&mut self, testbed: &mut Testbed<'_>) -> Result<()> {
        for _ in 0..10 {
            testbed.program().type_line(&format!("INCR {}", self.key));
            if self.record(&read_reply(testbed)?)? {
                return Ok(());
            }
        }
        bail!("your client answers every `INCR {}` with `(unknown)`", self.key)
    }

    /// Records the reply to an `INCR`. Returns whether it is an acknowledgement.
    fn record(&mut self, reply: &str) -> Result<bool> {
        self.max += 1;
        if reply == "(unknown)" {
            return Ok(false);
        }
        self.min += 1;
        self.check(reply).map(|()| true)
    }

    fn check(&mut self, reply: &str) -> Result<()> {
        let Counter { key, min, max } = *self;
        let value: u32 =
            reply.parse().ok().with_context(|| format!("expected the value of {key}, but got `{reply}`"))?;
        ensure!(value <= max, "{key} is {value} after {max} INCR commands, so your client has repeated one");
        ensure!(value >= min, "{key} is {value}, but your client's replies add up to {min}");
        self.min = value;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_increment_with_an_unknown_outcome_counts_at_most_once() {
        for (next, is_allowed) in [("1", false), ("2", true), ("3", true), ("4", false), ("(nil)", false)] {
            let mut counter = Counter::new("visits");
            assert!(counter.record("1").unwrap());
            assert!(!counter.record("(unknown)").unwrap());
            assert_eq!(counter.record(next).is_ok(), is_allowed, "{next}");
        }
    }
}

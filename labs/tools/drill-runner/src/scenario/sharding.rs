//! Creates a cluster and migrates slots with plain commands, so a drill needs no `redis-cli` or `ha-cli`.

use anyhow::Result;
use node_control::Node;

use super::{Scenario, execute};

/// The slots of node-0, node-1 and node-2.
const SLOTS: [&str; 3] = ["0 5460", "5461 10922", "10923 16383"];

/// Makes a cluster of six nodes that have just been started. node-3 replicates node-0, and so on.
pub(crate) fn create_cluster(scenario: &Scenario<'_>, nodes: &[Node]) -> Result<()> {
    // A short timeout makes the heartbeats frequent, so the nodes agree sooner.
    set_node_timeout(nodes, 2000)?;
    for (master, slots) in nodes.iter().zip(SLOTS) {
        execute(master, &format!("CLUSTER ADDSLOTSRANGE {slots}"))?;
    }
    // From the last to the first, because a node accepts its epoch only while it knows no other.
    for (index, node) in nodes.iter().enumerate().rev() {
        // The replicas get the smaller epochs. Otherwise a master of Redis 8.12 can take its new replica's
        // packets for stale ones, and list it as a master for ever.
        execute(node, &format!("CLUSTER SET-CONFIG-EPOCH {}", nodes.len() - index))?;
        for other in &nodes[index + 1..] {
            execute(node, &format!("CLUSTER MEET 127.0.0.1 {}", other.port))?;
        }
    }
    for (master, replica) in nodes.iter().zip(&nodes[SLOTS.len()..]) {
        let id = execute(master, "CLUSTER MYID")?;
        scenario.wait_for_reply(replica, &format!("CLUSTER REPLICATE {id}"), "OK")?;
    }
    scenario.wait_until_healthy(nodes)?;
    // A frozen master must not be replaced, unless a scenario shortens this again.
    set_node_timeout(nodes, 60_000)
}

pub(crate) fn set_node_timeout(nodes: &[Node], milliseconds: u32) -> Result<()> {
    let command = format!("CONFIG SET cluster-node-timeout {milliseconds}");
    nodes.iter().try_for_each(|node| execute(node, &command).map(drop))
}

/// A slot that is migrating from one master to another.
pub(crate) struct Migration<'a> {
    source: &'a Node,
    target: &'a Node,
    slot: String,
}

impl<'a> Migration<'a> {
    /// Opens the slot of `key` on both masters, but moves no key yet.
    pub(crate) fn begin(source: &'a Node, target: &'a Node, key: &str) -> Result<Self> {
        let slot = execute(source, &format!("CLUSTER KEYSLOT {key}"))?.into_text()?;
        execute(target, &format!("CLUSTER SETSLOT {slot} IMPORTING {}", execute(source, "CLUSTER MYID")?))?;
        execute(source, &format!("CLUSTER SETSLOT {slot} MIGRATING {}", execute(target, "CLUSTER MYID")?))?;
        Ok(Migration { source, target, slot })
    }

    pub(crate) fn move_key(&self, key: &str) -> Result<()> {
        execute(self.source, &format!("MIGRATE 127.0.0.1 {} {key} 0 10000", self.target.port)).map(drop)
    }

    /// Moves the remaining keys, and tells all three masters that the target owns the slot.
    pub(crate) fn finish(self, third_master: &Node) -> Result<()> {
        let Migration { source, target, slot } = &self;
        let keys = execute(source, &format!("CLUSTER GETKEYSINSLOT {slot} 10000"))?;
        keys.into_list()?.iter().try_for_each(|key| self.move_key(key))?;
        let command = format!("CLUSTER SETSLOT {slot} NODE {}", execute(target, "CLUSTER MYID")?);
        [*target, *source, third_master].into_iter().try_for_each(|node| execute(node, &command).map(drop))
    }
}

//! What must hold among the nodes of a cluster, whatever happens to them; written down once more, beside the program.
//!
//! An [`Audit`] looks at all nodes, after every step. It judges by what was *told* on the bus (`wiretap.rs`) and by what the
//! nodes really are, and takes a node's own view only for what a node cannot know better.
//!
//! # What is guaranteed
//!
//! - [`ONE_VOTE`], also across a crash: what a voter has told of its vote it never tells otherwise. [`KEEPS_PROMISES`]: an
//!   epoch in which a node has voted, asked for votes or owned slots is on its disk before anybody hears of it.
//! - [`ONE_WINNER`]: of the same masters' votes, an epoch is won by one node, and [`MAJORITY`] says how many votes that takes.
//!   Two nodes that know different masters may both win it; see `Audit::check_winner`.
//! - [`RIGHT_TO_ASK`] and [`RIGHT_TO_VOTE`]: only the replica of a failed master stands, if no operator says otherwise.
//! - [`ONE_FOR_EACH_MASTER`]: a voter helps one replica of a master, and gives it time to win.
//! - [`RANK`] and [`BEST`]: a replica waits for those that have more of the data.
//! - [`FAIL_BY_MAJORITY`]: a node is flagged `FAIL` only if a majority of the masters with slots consider it down.
//! - [`ONE_OWNER`]: of two masters that have ever claimed slots in one epoch, one has taken that epoch without votes. There
//!   are four ways to do so: `TAKEOVER`, `BUMPEPOCH`, the end of a slot's move, and the resolution of such a collision.
//!   Where none of this was done, no two masters share an epoch, not even for a moment. [`COLLISIONS_END`] by
//!   themselves, and with them the second owner of a slot.
//! - [`NEW_EPOCH`]: a node that takes over slots uses an epoch greater than any it has announced before.
//! - [`EPOCHS_GROW`] in a process, on each of its connections, and on its disk. Across a crash an epoch that was only
//!   *heard of* may be forgotten, in Redis as here; one that was used may not (see above).
//!
//! [`Lineage`] knows which shard's history each node holds. It needs no audit, and also copes with nodes that lose their disk.
//!
//! - [`HAS_HISTORY`], unless an operator forces the failover. A paused or partitioned node counts as running: it would
//!   copy the empty master when it comes back. With `cluster-replica-validity-factor 0` only reachable replicas count.
//! - [`OWN_MASTER`], and not from a new node that has taken the master's address.
//! - [`OWN_OFFSET`]: siblings compare the offsets that they announce, so each must count bytes of the same history.
//! - [`SWITCHOVER`]: at its promotion the replica has every key of its old master, unless that has failed or restarted.
//!
//! # What is not
//!
//! A write that was acknowledged may be lost, and where is said here: a master that dies, or that is cut off and replaced,
//! takes with it what its successor had not received; a process that begins without its data has lost them; and so has an owner
//! that was overruled by `FORCE` or `TAKEOVER`. [`EXPLAINED`] says that there is no other way, and each lost write is traced
//! to the event that lost it. [`SUCCESSOR`]: a successor lacks only the writes after the offset at which it took over.
//!
//! A slot may be nobody's once the machine of its new owner has died soon after a move: the end of a move is written and not
//! synced, in Redis as here. The old owner has given it away, the new one has forgotten that it has it, and only an operator
//! can give it to somebody again, as `redis-cli --cluster fix` does. Until then nodes disagree about it.
//!
//! What holds only after everything is repaired ([`settled`]) is asked for by the scenario.

mod audit;
mod client;
mod convergence;
mod elections;
mod layout;
mod lineage;
mod losses;
mod mover;
mod node_record;
mod wiretap;

use node::Node;

pub use audit::{Audit, Roster, Stage};
pub use client::{Ack, ClusterClient};
pub use convergence::{Shard, settled, unequal};
pub use layout::{Layout, Member};
pub use lineage::{Lineage, ShardId};
pub use losses::{LOST, LOST_IN_RESTART};
pub use mover::Mover;
pub(super) use wiretap::Wiretap;

/// See the [module](self).
pub const ONE_VOTE: &str = "a voter votes once per epoch, even across a crash";
/// See the [module](self).
pub const KEEPS_PROMISES: &str = "a node saves an epoch to its disk before it tells others that it uses it";
/// See the [module](self).
pub const ONE_WINNER: &str = "the same masters elect at most one node per epoch";
/// See the [module](self).
pub const MAJORITY: &str = "the winner of an election has the votes of a majority of the masters with slots";
/// See the [module](self).
pub const RIGHT_TO_ASK: &str =
    "only a replica whose master has failed asks for votes, and only once per epoch";
/// See the [module](self).
pub const RIGHT_TO_VOTE: &str =
    "only a master with slots votes, and only for a replica whose master has failed";
/// See the [module](self).
pub const ONE_FOR_EACH_MASTER: &str =
    "after a vote, a voter gives the replica time to take over before it votes for a sibling";
/// See the [module](self).
pub const RANK: &str = "before it asks for votes, a replica waits half a second, plus a second for each replica that is ahead of it";
/// See the [module](self).
pub const BEST: &str = "with nothing else broken, the replica with the greatest offset asks for votes first";
/// See the [module](self).
pub const FAIL_BY_MAJORITY: &str =
    "a node is flagged FAIL only when a majority of the masters with slots consider it down";
/// See the [module](self).
pub const ONE_OWNER: &str = "two masters share an epoch only if one of them took it without votes";
/// See the [module](self).
pub const COLLISIONS_END: &str = "masters that share an epoch end up with different epochs";
/// See the [module](self).
pub const NEW_EPOCH: &str = "a node that takes over slots uses an epoch greater than any it knew before";
/// See the [module](self).
pub const EPOCHS_GROW: &str = "a node's epochs never go back";
/// See the [module](self).
pub const SUCCESSOR: &str = "a promoted replica holds every acknowledged write that it had received";
/// See the [module](self).
pub const EXPLAINED: &str = "an acknowledged write is lost only in a failover, a restart or a slot migration";
/// See the [module](self).
pub const HAS_HISTORY: &str =
    "a node with none of a shard's history never takes over while a running node has it";
/// See the [module](self).
pub const OWN_MASTER: &str = "a replica copies data only from the node whose replica it is";
/// See the [module](self).
pub const OWN_OFFSET: &str = "a replica announces no offset from another shard's history";
/// See the [module](self).
pub const SWITCHOVER: &str = "an unforced CLUSTER FAILOVER loses no write";

/// What a node is about, in a few words, for the trace.
pub(super) fn describe(node: &Node) -> Option<String> {
    let view = node.cluster_view()?;
    let myself = view.myself();
    let down = if view.serves() { "" } else { ", cluster down" };
    Some(match myself.master() {
        None if myself.is_master() => {
            format!("Master of {} slots, epoch {}{down}", myself.slots().len(), myself.config_epoch())
        }
        master => {
            let link = node.link_state().map_or(String::new(), |link| format!(", {link}"));
            format!("Replica of {}{link}{down}", master.as_ref().map_or("nobody", |id| id.short()))
        }
    })
}

//! The cluster bus: the protocol between the nodes of a cluster.
//!
//! Every node opens one link to each member, so any two nodes share two links. A reply uses the link of its
//! request. The layers of chapters 7 and 9 ([`crate::layers`]) make the decisions, and this module applies
//! them:
//!
//! # Packets
//!
//! | packet | sent when | carries |
//! |---|---|---|
//! | PING, PONG, MEET | periodically, as a reply, or when our slots change | role, slots, gossip |
//! | FAIL | we have counted a majority | the failed member |
//! | UPDATE | a node claims slots that have an owner with a greater epoch | the owner and its epoch |
//! | PUBLISH, PUBLISHSHARD | a client publishes | the message |
//! | AUTH_REQUEST, AUTH_ACK, MFSTART | see `election` | |
//!
//! An unknown node gets replies to its heartbeats; its other packets are ignored. Two heartbeat extensions
//! are read: the sender's host name, and its forgotten nodes (since Redis 7.2).
//!
//! # Durable before it is sent
//!
//! If a node announced an epoch and then lost it in a crash, the epoch could be used for two configurations.
//! So after a change that must survive a restart ([`must_sync`](super::Cluster::must_sync)), packets wait
//! until `nodes.conf` is durable.
//!
//! # Differences from Redis
//!
//! - A packet with this node's own ID changes nothing. Redis applies it to itself, and may become a replica.
//! - Only failure reports from masters with slots count, as in Valkey 8 and later. Redis 7.0 counts any
//!   master.
//! - The size of the majority is computed on demand. For its first two seconds, a Redis master assumes that
//!   it is the only one.
//! - A node that names itself as its master is a master. Redis 7.0 loops on such a chain.
//! - A member learned from gossip gets only the flags that any node can observe. Redis copies all of them,
//!   including `myself`.
//! - The header identifies a packet's sender. Redis 7.0 attributes all packets on a link to its first sender.
//! - Heartbeats announce support for extensions, as in Redis 7.2; otherwise newer nodes would send none. A
//!   member that a newer node has forgotten is forgotten here too, which Redis 7.0 does not do. Our own
//!   `CLUSTER FORGET` affects only this node, as in Redis 7.0.
//! - Heartbeats are not queued while a link is connecting, because its first ping carries the same data. All
//!   other packets are queued, and precede that ping.
//! - A master that comes back with a new ID is replaced, and its replicas keep their data. In Redis 7.0 it is
//!   never replaced, and the replicas copy the empty node (exercise 11.3).
//! - A replica follows its master to a new address that it learns from gossip. A Redis replica keeps the old
//!   one.
//! - `MEET` is repeated until the other node has connected, and again one node timeout after its handshake
//!   fails. Redis sends it once. So a node that has only just joined can return after `CLUSTER FORGET`,
//!   unless it is reset or stopped within that time.
//! - A late packet cannot undo its sender's promotion. In Redis 7.0 it can (exercise 11.4).
//! - When a master announces that it now replicates its successor, its slots pass to the successor. In Redis
//!   7.0 they have no owner until the successor's own heartbeat arrives.
//! - A replica broadcasts a change of master at once, and does not stay a replica of a replica.

mod cron;
mod election;
mod failures;
mod gossip;
mod links;
mod receive;
mod roles;
mod send;

use std::collections::BTreeMap;

use bytes::BytesMut;
use core_types::Millis;

pub(crate) use self::links::BusLink;
use super::LinkId;

/// The state of the bus, apart from the members.
#[derive(Debug, Default)]
pub(crate) struct Bus {
    pub(super) links: BTreeMap<LinkId, BusLink>,
    last_link: u64,
    pub(super) next_tick: Millis,
    /// The number of cron ticks so far.
    ticks: u64,
    /// The buffer in which packets are built, kept to reuse its memory.
    scratch: BytesMut,
}

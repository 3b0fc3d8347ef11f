//! The cluster bus: what the nodes of a cluster say to one another.
//!
//! Every node keeps one connection to each member that it knows, and speaks on it; the others do the same, so that there
//! are two connections between any two. What is asked on a connection is answered on the same one. What is *decided* is
//! in the layers of chapters 7 and 9 ([`crate::layers`]); here is what the decisions are applied to:
//!
//! | file | |
//! |---|---|
//! | `links` | connections: opened, accepted, closed |
//! | `send` | packets: their header, their gossip, to which members they go |
//! | `receive` | a packet arrives: which member has sent it, and what follows |
//! | `gossip` | the gossip entries in it, and new members |
//! | `failures` | which members are down: `PFAIL`, reports, `FAIL` |
//! | `roles` | which members are masters, whose replicas the others are, whose the slots are |
//! | `election` | the messages of elections and manual failovers |
//! | `cron` | ten times a second: connections, pings, silent members |
//!
//! # What is said
//!
//! | packet | said when | heard |
//! |---|---|---|
//! | PING, PONG, MEET | by the clock; as an answer; to all when our slots change | who the sender is, its slots, news of others |
//! | FAIL | we have counted a majority | that member has failed |
//! | UPDATE | a node claims slots that another one owns in a greater epoch | the owner and its epoch |
//! | PUBLISH, PUBLISHSHARD | a client says so | by subscribers here |
//! | AUTH_REQUEST, AUTH_ACK, MFSTART | see `election` | |
//!
//! Nodes that are no members are answered; nothing else that they send counts. Of the extensions of a heartbeat two are read:
//! the sender's host name, and the nodes that it was made to forget, which nodes since Redis 7.2 tell one another.
//!
//! # On disk before it leaves
//!
//! An epoch that was told and then forgotten could be used for two configurations. So once something has changed that a
//! restart must not undo ([`must_sync`](super::Cluster::must_sync)), packets wait on their connections until the file is
//! on the disk.
//!
//! # Differences from Redis
//!
//! - A packet with this node's own id changes nothing. A node of Redis takes it for its own, and may become a replica by it.
//! - Only masters with slots are heard about failures, as in Valkey since version 8: it is their majority that counts. To
//!   Redis 7.0 the word of any master counts towards it.
//! - The majority is counted when it is asked for. In its first two seconds a master of Redis takes itself for the only
//!   one.
//! - A node that calls itself its own master is a master. Redis 7.0 follows such a chain round and round.
//! - Of a member that we hear of for the first time, the flags are taken that any member can see in it. Redis
//!   takes all of them, `myself` included.
//! - The sender of a packet is who its header says. Redis 7.0 takes a connection's first sender for all later ones.
//! - Heartbeats say that extensions are understood, as those of Redis 7.2 do: newer nodes tell theirs to no others. A
//!   member that a newer node was made to forget is forgotten here, too, as in Redis 7.2; to Redis 7.0 that is unknown.
//!   `CLUSTER FORGET` at a node of ours concerns this node alone, as in Redis 7.0.
//! - Heartbeats that are due while a connection is being made are not queued: the ping that follows when it stands says
//!   the same. Everything else is, and comes before that ping.
//! - A member whose address now belongs to another node is flagged `PFAIL` and `FAIL` like any silent member. Redis 7.0 stops
//!   watching it, so a master that comes back with a new ID is never replaced.
//! - A replica begins to synchronise only after its master has answered on the bus, and follows a new address that it learns
//!   from gossip. A replica of Redis copies whichever node listens at the old address.
//! - `MEET` is repeated until the other node has connected. Redis sends it once.
//! - A packet that was overtaken by a newer one does not change its sender's role or slots. In Redis 7.0 it can undo a
//!   promotion.
//! - When a master says that it now follows its successor, its slots pass to the successor. In Redis 7.0 they have no owner
//!   until the successor's own heartbeat arrives.
//! - A replica tells all members at once when it follows another master, and does not stay a replica of a replica.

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

/// What the bus keeps besides the members themselves.
#[derive(Debug, Default)]
pub(crate) struct Bus {
    /// Open connections.
    pub(super) links: BTreeMap<LinkId, BusLink>,
    last_link: u64,
    pub(super) next_tick: Millis,
    /// How many ticks there have been.
    ticks: u64,
    /// Packets are put together here; kept to reuse its memory.
    scratch: BytesMut,
}

//! The cluster bus: the protocol between the nodes of a cluster.
//!
//! Each node has to learn which other nodes exist, which slots they claim, and which of them have failed. Its
//! own timeout cannot tell a dead node from a broken link, so the nodes exchange heartbeats with gossip about
//! each other, and it takes a majority of the masters to declare a failure. The book explains [failure
//! detection] and [slot claims]; these links work while `cargo workbook start` serves it.
//!
//! # Packets
//!
//! Every node opens one link ([`BusLink`]) to each member, so two connected nodes share two links. A `PONG`
//! returns on the link of its `PING` or `MEET`. All other packets, including votes, use the sender's own
//! link.
//!
//! | packet | sent when | carries |
//! |---|---|---|
//! | PING, PONG, MEET | periodically, as a reply, or to announce a change | role, slots, gossip |
//! | FAIL | we have counted a majority | the failed member |
//! | UPDATE | a node claims slots that have an owner with a greater epoch | the owner and its epoch |
//! | PUBLISH, PUBLISHSHARD | a client publishes | the message |
//! | AUTH_REQUEST, AUTH_ACK, MFSTART | see `election` | |
//!
//! Three heartbeat extensions are read: the sender's host name and, since Redis 7.2, its forgotten nodes and
//! its shard ID.
//!
//! # States of a member
//!
//! The state is in each member's [`Flag`](super::Flag)s:
//!
//! - **`Handshake`**: `CLUSTER MEET`, or a `MEET` from an unknown node, has given us an address. The member
//!   has a random ID until its `PONG` brings the real one, and is removed if none arrives in time. A member
//!   that we learn of by gossip skips this state, because the gossip entry has its ID.
//! - **`MaybeFail`** (`PFAIL`): our ping is unanswered, and the member has sent nothing else either, for the
//!   node timeout. Our gossip spreads the suspicion, and the member's next pong clears it.
//! - **`Fail`**: we suspect the member and have counted a majority, or another node has sent `FAIL`. A pong
//!   clears the flag at once if the member has no slots. A master with slots keeps it for at least two node
//!   timeouts, which gives its replicas time to replace it.
//! - **`NoAddress`**: a node with another ID has answered at the member's address. We stop connecting until
//!   the member's own ping, or gossip, gives us a new address.
//!
//! # Invariants
//!
//! - **Strangers need an introduction.** Otherwise a node that was removed with `CLUSTER FORGET` would
//!   rejoin, because it keeps pinging. An unknown node gets a pong for its ping, because its handshake needs
//!   our ID, but its slots, votes and `FAIL` messages are ignored, and its gossip is read only in a `MEET`
//!   (`sender_of` and `greet` in `receive.rs`).
//! - **A majority declares a failure**, so that one node with a broken link cannot cause a failover.
//!   `gossip.rs` takes failure reports from masters with slots, and `failures.rs` counts them. A report
//!   expires after two node timeouts unless it is repeated. The receiver of a `FAIL` message trusts the
//!   sender's count.
//! - **Saved before sent.** If a node announced an epoch and then lost it in a crash, the epoch could be used
//!   for two configurations. So after a change that must survive a restart
//!   ([`must_sync`](super::Cluster::must_sync)), `send_packet` tags each packet with that change, and the
//!   host holds the packet until `nodes.conf` is durable.
//! - **A stale packet does not change its sender's role or slots.** Packets on the two links can overtake
//!   each other, so one that a replica sent before its promotion could undo the failover. `is_stale_packet`
//!   in `receive.rs` recognises such a packet by its epochs.
//!
//! # A master fails and returns
//!
//! A, B and C are masters, c1 replicates C, and the node timeout is one second. The messages are from
//! `book/src/traces/ch07-pfail-to-fail.json`, and the other lines from the same run's `ch07-log.json`.
//!
//! ```text
//!   ms
//!    0  C                     is killed
//! 1352  A                     flags C as PFAIL
//! 1463  c1                    flags C as PFAIL, but a replica's suspicion does not count
//! 1489  B                     flags C as PFAIL, and has no report from A yet
//! 1652  A → B      PING       gossip: A suspects C
//! 1653  B                     counts A and itself, 2 of 3 masters; flags C as FAIL
//! 1653  B → A, c1  FAIL       about C
//! 1654  c1                    flags C as FAIL, without a count of its own
//! 2500  C                     restarts, and has not been replaced
//! 3791  B                     clears FAIL, more than two node timeouts after it set the flag
//! ```
//!
//! # Files and exercises
//!
//! The layers of chapters 7, 9 and 11 ([`crate::layers`]) make the decisions, and these files apply them:
//!
//! | file | subject | exercises |
//! |---|---|---|
//! | `links` | opening and closing links | |
//! | `cron` | when to ping, reconnect and suspect | 7.2, 7.3, 11.3 |
//! | `send` | building packets, and choosing gossip entries | 7.4 |
//! | `receive` | identifying the sender; the handshake; stale packets | 7.1, 11.4 |
//! | `gossip` | processing gossip entries, and adding members | 7.1, 7.5 |
//! | `failures` | failure reports, `PFAIL` and `FAIL` | 7.6, 7.7 |
//! | `roles` | roles, slot claims and epoch collisions | 9.7, 9.8 |
//! | `election` | the packets of elections and manual failovers | |
//!
//! [failure detection]: http://localhost:3000/ch07-gossip.html#from-doubt-to-certainty
//! [slot claims]: http://localhost:3000/ch09-election.html#whose-slot-it-is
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
//! - Heartbeats carry a shard ID, as in Redis 7.2, which adds 48 bytes. Redis 7.0 gets it only in the first
//!   heartbeat of a link, and logs "Received unknown extension type 3". The ID is saved in the last line of
//!   `nodes.conf`, and no command shows it.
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
mod shard_id;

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

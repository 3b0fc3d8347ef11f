//! A whole Redis node as one machine without input or output.
//!
//! The node owns everything that decides: connections and their parsing, the command table, the data
//! set, replication in both directions, timers. It owns no socket, no file and no clock. A driver
//! (`server` on tokio, `sim` in virtual time) tells it what happened and carries out what it asks for:
//!
//! - bytes in by [`Node::receive`], bytes out from [`Node::pending`], acknowledged by [`Node::sent`];
//! - time by [`Node::tick`], not later than [`Node::next_deadline`];
//! - everything else as an [`Effect`], in order.
//!
//! # Why it does not implement `core_types::Machine` literally
//!
//! The small machines of the chapters do. Here the input is most often a slice of the driver's read
//! buffer, parsed where it lies, and the output most often a reply appended to a buffer that is there
//! already. Wrapping both in owned enum values would cost a copy and an allocation a command, which is
//! a third of what a `GET` costs. The contract is the same: one event at a time, `now` as an argument,
//! effects in order, the next deadline, invariants.
//!
//! # Layers
//!
//! What a chapter teaches lives in that chapter's crate and is named once, in [`layers`]. With the
//! feature `lab-1` the same name means the learner's crate; nothing else in the tree knows.
//!
//! # Differences from Redis
//!
//! - Snapshots, for replicas and for files, are made in small steps between commands; Redis forks.
//! - A replica loads a snapshot beside its old data and swaps when the snapshot is complete and its
//!   checksum holds (`repl-diskless-load swapdb` in Redis). A torn transfer therefore costs no data.
//! - A snapshot is streamed to the replicas that understand an end mark, and kept whole for the others, in
//!   one go; Redis makes one kind for all. Nothing of it goes to the disk in either case
//!   (`repl-diskless-sync no` only makes all of them take it whole).
//! - `repl-diskless-load` is always `swapdb` in effect. Only where it says so are `REPLICAOF` and the like refused while newer
//!   data of the same history arrive. `repl-disable-tcp-nodelay` is accepted, and the driver never waits to fill a segment.
//! - For tests of ours, and only if the configuration allows it, a node can be cut off from others: see `partition`.
//! - A `+CONTINUE` that was not asked for, or with something behind it that is no id, ends the attempt.

mod acl;
mod address;
mod bus_node;
mod cluster;
pub mod config;
mod digest;
mod effect;
mod meters;
mod node;
mod quoted;
pub mod replication;
mod reply;
mod sentinel;
mod table;

pub use bus_node::{BusEffect, BusNode};
pub use cluster::{ClusterView, MemberView};
pub use effect::{ConnId, ConnectError, Effect, FileEffect, FileEvent, FileId, Peer, ProgramEnd};
pub use meters::{Host, Meters, OomScore};
pub use node::{Node, REDIS_VERSION, Watched, WatchedReplica};

/// Each layer of the node, named once: the reference answers, or the learner's under the lab's feature. With the
/// feature `switch`, the reference comes with its known wrong answers.
pub mod layers {
    macro_rules! layer {
        ($name:ident, $feature:literal, $lab:ident, $solution:ident) => {
            #[cfg(all(not(feature = $feature), feature = "switch"))]
            pub use switch::$name;
            #[cfg(feature = $feature)]
            pub use $lab as $name;
            #[cfg(not(any(feature = $feature, feature = "switch")))]
            pub use $solution as $name;
        };
    }

    layer!(wire, "lab-0", lab_0, solution_0);
    layer!(one_replica, "lab-1", lab_1, solution_1);
    layer!(offsets, "lab-2", lab_2, solution_2);
    layer!(trees, "lab-3", lab_3, solution_3);
    layer!(watching, "lab-4", lab_4, solution_4);
    layer!(failover, "lab-5", lab_5, solution_5);
    layer!(sharding, "lab-6", lab_6, solution_6);
    layer!(gossip, "lab-7", lab_7, solution_7);
    layer!(redirection, "lab-8", lab_8, solution_8);
    layer!(election, "lab-9", lab_9, solution_9);

    // The safeguards have no lab.
    #[cfg(not(feature = "switch"))]
    pub use solution_11 as safeguards;
    #[cfg(feature = "switch")]
    pub use switch::safeguards;
}

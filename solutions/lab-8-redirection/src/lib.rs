//! Chapter 8: Cluster: redirection and resharding.
//!
//! **The problem.** A slot and its keys move to another machine while clients keep reading and writing. Nodes
//! and clients learn of the move at different times, and there is no proxy to forward commands.
//!
//! **The idea.** A node that does not have a key redirects the client to the node that does. During a
//! migration, each key of the slot is on one of two nodes. The old owner serves the keys that it still has,
//! and redirects single commands for the others. When it has no keys left, the slot changes owner.
//!
//! | exercise | kind               | file          | subject                          |
//! | -------- | ------------------ | ------------- | -------------------------------- |
//! | 8.2      | core               | `route.rs`    | MOVED redirection                |
//! | 8.3      | core               | `route.rs`    | ASK redirection during migration |
//! | 8.6      | core               | `cache.rs`    | A smart client's slot cache      |
//! | 8.11     | design task        | `task.rs`     | Live slot migration              |
//! | 8.7      | extra, recommended | `transfer.rs` | Migrating one slot               |
//! | 8.1      | extra              | `route.rs`    | CROSSSLOT and CLUSTERDOWN        |
//! | 8.4      | extra              | `asking.rs`   | The ASKING and READONLY flags    |
//! | 8.5      | extra              | `setslot.rs`  | CLUSTER SETSLOT                  |
//! | 8.8      | extra              | `plan.rs`     | Planning a reshard               |
//! | 8.9      | extra              | `plan.rs`     | Planning a rebalance             |
//! | 8.10     | extra              | `fix.rs`      | Fixing an open slot              |
//!
//! [`topology`] is given. It parses the slot tables and redirections that nodes send to clients.
//!
//! # Differences from Redis
//!
//! - When a command gets no answer, `redis-cli` (`clusterManagerMoveSlot`) stops, and leaves the slot to
//!   `fix`. [`Transfer`] sends the command again.
//! - After `BUSYKEY`, `redis-cli` stops, unless `--cluster-replace` was given or `DEBUG` (disabled by
//!   default) shows that both values are equal. [`Transfer`] overwrites the target's copy: until the slot is
//!   handed over, clients use the source's copy.
//! - [`reshard`] and [`rebalance`] calculate exactly, while `redis-cli` uses single precision. So a share
//!   that is very close to a whole number may differ by one slot.
//! - [`close`] clears a `MIGRATING` flag on a node that does not own the slot. `redis-cli` tries to migrate
//!   from that node if another node is importing, and fails.
//! - If the only node with keys does not own the slot, [`close`] gives it the slot at once. `redis-cli` does
//!   so later, when it looks for slots without an owner.
//! - [`close`] transfers a slot only to the target of the owner's `MIGRATING` flag.

pub mod asking;
pub mod cache;
pub mod fix;
pub mod plan;
pub mod route;
pub mod setslot;
#[allow(missing_docs, reason = "types of a design are its author's own")]
pub mod task;
pub mod topology;
pub mod transfer;

pub use asking::{LastCommand, RoutingFlags};
pub use cache::{Answer, Cache, InFlightRequest, MAX_RETRIES, Next};
pub use fix::{NoClearOwner, Repair, SlotReport, close, cover};
pub use plan::{Move, Pick, Portion, WeightedMaster, moves, rebalance, reshard};
pub use route::{
    CommandInfo, KeyCounts, Route, Serving, View, refused, route, route_migrating, route_stable,
};
pub use setslot::{Effects, MigrationFlags, SetSlot, SetSlotError, SlotState};
pub use topology::{Shard, Topology, parse_error};
pub use transfer::{NodeCommand, NodeReply, Progress, Stage, Transfer};

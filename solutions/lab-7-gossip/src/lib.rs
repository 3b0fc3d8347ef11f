//! Chapter 7: Cluster: gossip.
//!
//! **The problem.** A cluster has no coordinator, yet every node must learn which other nodes exist, which of
//! them have failed, and whether the cluster can serve.
//!
//! **The idea.** Each node pings the others, and gossips about a few of them in every heartbeat. One node's
//! suspicion is not enough: a node is declared failed when a majority of the masters suspect it.
//!
//! | exercise | kind               | file               | subject                              |
//! | -------- | ------------------ | ------------------ | ------------------------------------ |
//! | 7.2      | core               | `heartbeat.rs`     | Pings, timeouts and PFAIL            |
//! | 7.5      | core               | `entries.rs`       | Processing a gossip entry            |
//! | 7.7      | core               | `failure.rs`       | From PFAIL to FAIL                   |
//! | 7.10     | design task        | `task.rs`          | Spreading failure news by gossip     |
//! | 7.8      | extra, recommended | `cluster_state.rs` | Cluster state: stopping and resuming |
//! | 7.1      | extra              | `handshake.rs`     | CLUSTER MEET: the handshake          |
//! | 7.3      | extra              | `heartbeat.rs`     | The extra random ping                |
//! | 7.4      | extra              | `entries.rs`       | Choosing gossip entries              |
//! | 7.6      | extra              | `reports.rs`       | Failure reports and their expiry     |
//! | 7.9      | extra              | `bandwidth.rs`     | Gossip bandwidth                     |
//!
//! # Differences from Redis
//!
//! - Redis makes at most three draws per wanted entry, so a heartbeat may have too few entries.
//!   [`entries::draw`] draws without repetition, and always fills the heartbeat.
//! - In Redis 7.0 a master without slots may report a failure, although only masters with slots are counted
//!   for the majority. Here, as in Valkey since version 8.0, only masters with slots report.

pub mod bandwidth;
pub mod cluster_state;
pub mod entries;
pub mod failure;
pub mod handshake;
pub mod heartbeat;
pub mod reports;
#[allow(missing_docs, reason = "types of a design are its author's own")]
pub mod task;

pub use bandwidth::TrafficModel;
pub use cluster_state::{ClusterState, ClusterView, DownReason};
pub use entries::{Candidate, GossipEntry, GossipUpdate, ReceiverView, choose, draw, merge, wanted};
pub use failure::{Evidence, should_clear_fail, should_flag_fail};
pub use handshake::{
    Expected, HeartbeatActions, HeartbeatKind, PongSender, classify_pong, handshake_timeout, on_heartbeat,
    should_add_node,
};
pub use heartbeat::{Contact, Due, due, extra_ping};
pub use reports::Reports;

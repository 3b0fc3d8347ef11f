//! Chapter 2: offsets, the backlog and partial resynchronisation.
//!
//! **The problem.** After a one-second disconnection, a replica lacks one second of writes, but must load
//! the whole data set again. And a client that gets `OK` does not know whether any replica has its write.
//!
//! **The idea.** Both sides count the bytes of the same stream. So a replica can report its offset, and a
//! master that keeps a backlog can continue from there. Each replica also reports its offset once a second,
//! so the master knows which replicas are alive and which writes they have.
//!
//! | exercise | kind               | file           | subject                             |
//! | -------- | ------------------ | -------------- | ----------------------------------- |
//! | 2.1      | core               | `backlog.rs`   | The backlog: appending and trimming |
//! | 2.3      | core               | `psync.rs`     | PSYNC: partial or full resync       |
//! | 2.7      | core               | `acks.rs`      | ACKs and WAIT                       |
//! | 2.10     | design task        | `task.rs`      | Partial resynchronisation           |
//! | 2.8      | extra, recommended | `acks.rs`      | min-replicas-to-write               |
//! | 2.2      | extra              | `backlog.rs`   | Reading from the backlog            |
//! | 2.4      | extra              | `psync.rs`     | The replica's PSYNC request         |
//! | 2.5      | extra              | `heartbeat.rs` | The master's heartbeat              |
//! | 2.6      | extra              | `heartbeat.rs` | The replica's heartbeat             |
//! | 2.9      | extra              | `lifecycle.rs` | Creating and freeing the backlog    |
//!
//! # Differences from Redis
//!
//! - Redis keeps at least one byte more than `repl-backlog-size` in its backlog, and has longer blocks for
//!   long commands. Our blocks all have the same length, so a division finds the block of an offset.
//! - Redis counts the good replicas once a second and when one comes or goes, and allows or refuses writes by
//!   that count. Our node counts them at each write.
//! - Redis disconnects a replica that stops reading its snapshot only in a diskless transfer, where a child
//!   process waits for that replica. Our node always disconnects it.
//! - Redis times its `PING`s by counting timer ticks, so each slow command can delay the next one, and it
//!   skips one that is due during a manual failover. Our node sends each one a period after the last, or as
//!   soon as writes resume.
//! - After a timeout, a Redis replica reconnects at once. Our node waits a second.

pub mod acks;
pub mod backlog;
pub mod heartbeat;
pub mod lifecycle;
pub mod psync;
#[allow(missing_docs, reason = "types of a design are its author's own")]
pub mod task;

pub use acks::{Acks, NoReplicas, Wait, WaitStep, WaitTrigger, WriteGate, may_write, wait_step};
pub use backlog::{BLOCK_SIZE, Backlog};
pub use heartbeat::{ACK_PERIOD, Keepalive, MasterBeat, Peer, PeerState, ReplicaBeat, Timers, master_beat};
pub use lifecycle::{BacklogAction, NodeState, backlog_action};
pub use psync::{FullSyncReason, PsyncDecision, ReplicaPosition, Window, psync, psync_request};

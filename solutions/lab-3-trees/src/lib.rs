//! Chapter 3: many replicas and trees.
//!
//! **The problem.** A master feeds many replicas, and a replica can feed its own replicas. Each reads at its
//! own pace, may reconnect, and may outlive its master. That must not cost a copy of the stream per replica.
//! And two nodes that report the same position must have the same data.
//!
//! **The ideas.** A replica is a *cursor* in one shared log. A replica forwards its master's bytes unchanged,
//! so an offset means the same in the whole tree. A promoted node takes a new replication ID, and remembers
//! the offset up to which the old one is valid.
//!
//! | exercise | kind               | file              | subject                              |
//! | -------- | ------------------ | ----------------- | ------------------------------------ |
//! | 3.2      | core               | `fanout.rs`       | Feeding replicas from the shared log |
//! | 3.5      | core               | `relay.rs`        | Relaying the stream to sub-replicas  |
//! | 3.6      | core               | `history.rs`      | PSYNC2: the secondary replication ID |
//! | 3.9      | design task        | `task.rs`         | Replicating to thirty replicas       |
//! | 3.7      | extra, recommended | `history.rs`      | PSYNC after a role change or restart |
//! | 3.1      | extra              | `fanout.rs`       | Replica cursors in a shared log      |
//! | 3.3      | extra              | `snapshot.rs`     | Sharing one snapshot among replicas  |
//! | 3.4      | extra              | `limits.rs`       | Output buffer limits                 |
//! | 3.8      | extra              | `sub_replicas.rs` | When to disconnect sub-replicas      |
//!
//! # Differences from Redis
//!
//! - Redis makes one kind of snapshot at a time: if one of the waiting replicas does not understand an EOF
//!   delimiter, all get a disk-backed one. Our node serves both kinds in one go.
//! - Redis measures the time at the soft limit in whole seconds, and our node in milliseconds.

pub mod fanout;
pub mod history;
pub mod limits;
pub mod relay;
pub mod snapshot;
pub mod sub_replicas;
#[allow(missing_docs, reason = "types of a design are its author's own")]
pub mod task;

pub use fanout::Fanout;
pub use history::{DataOrigin, continued, promoted, psync_position, restarted, resynchronised};
pub use limits::{Exceeded, OutputLimit, SoftLimitTimer};
pub use relay::{LocalCommand, Relay, may_add};
pub use snapshot::{RunningSnapshot, SnapshotPolicy, Start, Waiter, may_join, start_snapshot};
pub use sub_replicas::{NoMasterLink, SubReplicaAction, UpstreamEvent, accepts_psync, sub_replica_action};

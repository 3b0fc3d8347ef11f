//! Chapter 10: Running it.
//!
//! **The problem.** Everything works until a link breaks, a buffer is too small, a rack loses power, or all
//! clients request the same key. An operator should know in advance what happens then.
//!
//! **The idea.** Inject faults, and observe. Your answers are fault schedules ([`drill::Schedule`]),
//! configuration lines ([`drill::Settings`]) and plans. The simulator runs them on complete nodes, always
//! with the reference answers of chapters 0 to 9, and only the outcome counts. `ha-server` uses no code from
//! this lab, so it has no Cargo feature for it. The first score compiles these nodes, which takes about two
//! minutes.
//!
//! | exercise | kind               | file                | subject                              |
//! | -------- | ------------------ | ------------------- | ------------------------------------ |
//! | 10.1     | core               | `loss.rs`           | Losing an acknowledged write         |
//! | 10.2     | core               | `bound.rs`          | Limiting the loss: min-replicas      |
//! | 10.3     | core               | `confirmed.rs`      | Losing a write despite WAIT          |
//! | 10.9     | extra, recommended | `stuck_clusters.rs` | Six clusters that cannot fail over   |
//! | 10.4     | extra              | `resync_loop.rs`    | The full resynchronisation loop      |
//! | 10.5     | extra              | `sizes.rs`          | Sizing the output buffer and backlog |
//! | 10.6     | extra              | `stale.rs`          | Stale reads from a replica           |
//! | 10.7     | extra              | `stop.rs`           | A partition that stops the cluster   |
//! | 10.8     | extra              | `racks.rs`          | Placing nodes in racks               |
//! | 10.10    | extra              | `skew.rs`           | Data skew: big keys and hot keys     |
//!
//! # Differences from Redis
//!
//! None: the settings are Redis's own directives.

pub mod bound;
pub mod confirmed;
pub mod loss;
pub mod racks;
pub mod resync_loop;
pub mod sizes;
pub mod skew;
pub mod stale;
pub mod stop;
pub mod stuck_clusters;

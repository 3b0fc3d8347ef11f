//! Chapter 9: Cluster: failover election.
//!
//! **The problem.** A master has failed, and several replicas could replace it. Exactly one should be
//! promoted, and all nodes must agree on which, including those that were unreachable.
//!
//! **The idea.** A replica requests the masters' votes in a new epoch. With a majority, it claims the slots
//! under that epoch. When two masters claim a slot, the greater epoch wins.
//!
//! | exercise | kind               | file                   | subject                               |
//! | -------- | ------------------ | ---------------------- | ------------------------------------- |
//! | 9.3      | core               | `votes.rs`             | Granting a vote                       |
//! | 9.5      | core               | `candidate.rs`         | The candidate: running an election    |
//! | 9.7      | core               | `claims.rs`            | Slot claims and configuration epochs  |
//! | 9.11     | design task        | `task.rs`              | Failover without lost writes          |
//! | 9.4      | extra, recommended | `votes.rs`             | Saving a vote before sending it       |
//! | 9.1      | extra              | `rank.rs`              | Replica rank and election delay       |
//! | 9.2      | extra              | `age.rs`               | Replica validity: the age of the data |
//! | 9.6      | extra              | `promotion.rs`         | Promoting the winner                  |
//! | 9.8      | extra              | `epochs.rs`            | Epoch collisions                      |
//! | 9.9      | extra              | `manual.rs`            | Manual failover                       |
//! | 9.10     | extra              | `replica_migration.rs` | Replica migration                     |
//!
//! # Differences from Redis
//!
//! - [`candidate::Candidate`] counts voters, not packets, so a duplicate vote counts once. It resets after it
//!   wins, so a node that becomes a replica again has no old election state.
//! - [`age::too_old`] counts milliseconds where Redis counts whole seconds.
//! - If several masters have no replicas, [`replica_migration::destination`] chooses the one with the
//!   smallest ID. Redis chooses the first one in its hash table.
//! - When [`replica_migration::destination`] looks for the smallest ID, it skips the replicas of failed
//!   masters, because they must hold an election. Redis counts them.

pub mod age;
pub mod candidate;
pub mod claims;
pub mod epochs;
pub mod manual;
pub mod promotion;
pub mod rank;
pub mod replica_migration;
#[allow(missing_docs, reason = "types of a design are its author's own")]
pub mod task;
pub mod votes;

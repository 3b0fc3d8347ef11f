//! Chapter 5: Sentinel, second half: electing a leader and failing over.
//!
//! **The problem.** Enough sentinels agree that the master is down. Now exactly one of them must promote the
//! best replica. Eventually all sentinels must learn the new master, even those that were down or cut off.
//!
//! **The idea.** Each failover attempt has a number, its *epoch*. A sentinel has one vote per epoch. It votes
//! for the first candidate that asks, and saves the vote before it replies. A candidate becomes the leader
//! with the votes of a majority of *all known* sentinels, and at least the quorum. The new configuration
//! carries the epoch of its failover, and the configuration with the greater epoch always wins.
//!
//! | exercise | kind               | file             | subject                                |
//! | -------- | ------------------ | ---------------- | -------------------------------------- |
//! | 5.1      | core               | `ballot.rs`      | Voting: one vote per epoch             |
//! | 5.2      | core               | `leader.rs`      | Leader election: counting votes        |
//! | 5.5      | core               | `stages.rs`      | The failover state machine             |
//! | 5.9      | design task        | `task.rs`        | Electing one leader                    |
//! | 5.4      | extra, recommended | `selection.rs`   | Selecting the replica to promote       |
//! | 5.3      | extra              | `attempt.rs`     | Failover attempts and retries          |
//! | 5.6      | extra              | `reconfigure.rs` | Reconfiguring the other replicas       |
//! | 5.7      | extra              | `config.rs`      | Configuration epochs                   |
//! | 5.8      | extra              | `config.rs`      | Fixing an instance with the wrong role |
//!
//! # Differences from Redis
//!
//! - If candidates have equally many votes, [`whom_to_vote_for`] takes the smallest run ID. Redis takes the
//!   first one in its hash table.
//! - Only votes of the attempt's epoch count ([`leader()`]), so the node begins a new attempt if elections
//!   for other masters have overtaken that epoch. Redis counts the other sentinels' votes of its current
//!   epoch, which can grow during the attempt. Its new configuration still gets the attempt's epoch.
//! - A vote counts as long as the attempt lasts. Redis forgets a sentinel's vote, together with its opinion,
//!   when that sentinel has not answered for more than five seconds.
//! - While the promoted replica is down, [`Failover::step`] reconfigures no replica. Redis keeps doing so.
//! - [`next_to_reconfigure`] repeats a `REPLICAOF` that has had no effect for ten seconds. Redis does not.

pub mod attempt;
pub mod ballot;
pub mod config;
pub mod leader;
pub mod reconfigure;
pub mod selection;
pub mod stages;
#[allow(missing_docs, reason = "types of a design are its author's own")]
pub mod task;

pub use attempt::{Attempt, Timing, election_timed_out, may_start};
pub use ballot::{Ballot, VoteReply, VoteRequest};
pub use config::{AdvertisedConfig, Correction, CorrectionContext, Reported, correction, should_adopt};
pub use leader::{failures_survived, leader, votes_needed, whom_to_vote_for};
pub use reconfigure::{InfoReply, Reconfiguration, all_reconfigured, next_to_reconfigure, state_after_info};
pub use selection::{MasterState, Replica, select_replica};
pub use stages::{Act, Facts, Failover, Stage};

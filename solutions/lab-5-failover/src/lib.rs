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
//! | file | subject | exercise |
//! |---|---|---|
//! | [`ballot`] | one vote per epoch, on disk first | 5.1 |
//! | [`mod@leader`] | how many votes a leader needs, and which candidate has them | 5.2 |
//! | [`attempt`] | when to start, abort and retry a failover | 5.3 |
//! | [`selection`] | which replica becomes the new master | 5.4 |
//! | [`stages`] | the failover state machine and its timeouts | 5.5 |
//! | [`reconfigure`] | when each of the other replicas is reconfigured | 5.6 |
//! | [`config`] | which configuration is newer, and which instances to correct | 5.7, 5.8 |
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

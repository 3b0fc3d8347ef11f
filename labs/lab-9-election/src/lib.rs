//! Chapter 9: Cluster: failover election.
//!
//! **The problem.** A master has failed, and several replicas could take its place. Exactly one of them should, and all
//! nodes should end up with the same answer, including those that were away.
//!
//! **The idea.** A replica asks the masters for their votes, in an epoch that nobody has used. With a majority of them
//! it claims the slots under that epoch. Of two claims to a slot, the one with the greater epoch counts.
//!
//! | file | what is decided there | exercise |
//! |---|---|---|
//! | [`mod@rank`] | which replica asks first | 9.1 |
//! | [`age`] | whether a replica's data is fresh enough | 9.2 |
//! | [`votes`] | who gets a vote, and in which order a voter acts | 9.3, 9.4 |
//! | [`candidate`] | a replica's election, from the delay to the majority | 9.5 |
//! | [`mod@takeover`] | what the winner does | 9.6 |
//! | [`claims`] | who owns a slot that two masters claim | 9.7 |
//! | [`epochs`] | two masters with the same epoch; an epoch without a vote | 9.8 |
//! | [`manual`] | `CLUSTER FAILOVER` in its three forms, at the replica and at its master | 9.9 |
//! | [`wander`] | which replica moves to a master that has lost all of its replicas | 9.10 |
//!
//! # Differences from Redis
//!
//! - [`candidate::Candidate`] counts voters, not packets, so a vote that arrives twice counts once. It forgets an
//!   election that it has won, so a node that becomes a replica again starts with nothing.
//! - [`age::too_old`] counts milliseconds where Redis counts whole seconds.
//! - Of several masters without replicas, [`wander::destination`] takes the one with the smallest id. Redis takes the
//!   first one in its hash table.
//! - When [`wander::destination`] looks for the smallest id, it leaves out the replicas of failed masters, because they
//!   have an election to hold. Redis counts them.

// Bodies between `// <exercise N.M>` and `// </exercise>` are yours; the rest is given. This crate starts from
// generated code: `cargo workbook reset N.M` puts a body back.
//
// The last two lines of `Cargo.toml` turn off a few warnings, such as those about unused variables.
// While bodies are missing, what they will use looks unused or odd. Delete these two lines when you are done.

pub mod age;
pub mod candidate;
pub mod claims;
pub mod epochs;
pub mod manual;
pub mod rank;
pub mod takeover;
#[allow(missing_docs, reason = "types of a design are its author's own")]
pub mod task;
pub mod votes;
pub mod wander;

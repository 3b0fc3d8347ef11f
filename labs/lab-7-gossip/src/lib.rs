//! Chapter 7: Cluster: gossip.
//!
//! **The problem.** No node of a cluster is in charge, yet every node must learn which other nodes there are, which of
//! them have failed, and whether the cluster can serve.
//!
//! **The idea.** Each node pings the others itself, and reports on a few of them in every heartbeat. One node's
//! suspicion decides nothing; the same suspicion of a majority of the masters does.
//!
//! | file | what is decided there | exercise |
//! |---|---|---|
//! | [`handshake`] | which nodes become members | 7.1 |
//! | [`heartbeat`] | which members a node pings, and when it suspects one | 7.2, 7.3 |
//! | [`rumour`] | which members a heartbeat reports on, and what its receiver does with that | 7.4, 7.5 |
//! | [`reports`] | which masters report a member as failing, and for how long a report counts | 7.6 |
//! | [`failure`] | when `PFAIL` becomes `FAIL`, and when `FAIL` is cleared | 7.7 |
//! | [`health`] | when a node stops serving, and when it resumes | 7.8 |
//! | [`cost`] | how much bandwidth all this takes | 7.9 |
//!
//! # Differences from Redis
//!
//! - Redis stops after three times as many draws as it needs entries, so a heartbeat may have fewer entries than it
//!   should. [`rumour::draw`] draws without repetition, and always fills the heartbeat.
//! - In Redis 7.0 a master without slots may report a failure, although only masters with slots are counted for the
//!   majority. Here, as in Valkey since version 8.0, only masters with slots report.

// Bodies between `// <exercise N.M>` and `// </exercise>` are yours; the rest is given. This crate starts from
// generated code: `cargo workbook reset N.M` puts a body back.
//
// The last two lines of `Cargo.toml` turn off a few warnings, such as those about unused variables.
// While bodies are missing, what they will use looks unused or odd. Delete these two lines when you are done.

pub mod cost;
pub mod failure;
pub mod handshake;
pub mod health;
pub mod heartbeat;
pub mod reports;
pub mod rumour;
#[allow(missing_docs, reason = "types of a design are its author's own")]
pub mod task;

pub use cost::Plan;
pub use failure::{Opinion, agreed, lifted};
pub use handshake::{
    Expected, Greeting, Introduction, Welcome, introduced, patience, welcome, worth_meeting,
};
pub use health::{Seen, Serving, Why};
pub use heartbeat::{Contact, Due, due, extra_ping};
pub use reports::Reports;
pub use rumour::{Belief, Candidate, GossipEntry, Known, Rumour, choose, draw, merge, wanted};

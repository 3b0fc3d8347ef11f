//! Chapter 2: offsets, the backlog and partial resynchronisation.
//!
//! **The problem.** After a network failure of a second, a replica lacks a second of writes, but it gets the whole
//! data set again. And a client that is told `OK` does not know whether any replica has its write.
//!
//! **The idea.** Both sides have counted the bytes of the same stream. So a replica can say how many it has, and a
//! master that keeps the end of the stream can continue from there. Once a second, each replica reports this number
//! again. That tells the master which replicas are alive, and which writes they have.
//!
//! | file | what is decided there | exercise |
//! |---|---|---|
//! | [`backlog`] | how much of the stream is kept, and how it is read again | 2.1, 2.2 |
//! | [`mod@psync`] | whether a replica can continue, and what it asks for | 2.3, 2.4 |
//! | [`heartbeat`] | how each side shows that it is alive, and notices that the other is not | 2.5, 2.6 |
//! | [`acks`] | which replicas have a write (`WAIT`), and when a master refuses writes | 2.7, 2.8 |
//! | [`life`] | when a node keeps a backlog at all | 2.9 |
//!
//! # Differences from Redis
//!
//! - Redis keeps at least one byte more than `repl-backlog-size` in its backlog, and has longer blocks for long
//!   commands. Our blocks all have the same length, so a division finds the block of an offset.
//! - Redis counts the good replicas once a second and when one comes or goes, and allows or refuses writes by that
//!   count. Our node counts them at each write.
//! - Redis gives up a replica that takes no more of its snapshot only in a diskless transfer, because then a child
//!   process waits for that replica. Our node always gives it up.
//! - Redis sends its `PING`s by a counter that runs from the start of the server. Our node sends each a period
//!   after the last one.

// Bodies between `// <exercise N.M>` and `// </exercise>` are yours; the rest is given. This crate starts from
// generated code: `cargo workbook reset N.M` puts a body back.
//
// The last two lines of `Cargo.toml` turn off a few warnings, such as those about unused variables.
// While bodies are missing, what they will use looks unused or odd. Delete these two lines when you are done.

pub mod acks;
pub mod backlog;
pub mod heartbeat;
pub mod life;
pub mod psync;
#[allow(missing_docs, reason = "types of a design are its author's own")]
pub mod task;

pub use acks::{Acks, Moment, NoReplicas, Wait, WaitStep, WriteGate, may_write, wait_step};
pub use backlog::{BLOCK, Backlog};
pub use heartbeat::{
    ACK_PERIOD, Keepalive, MasterBeat, Peer, PeerState, Pulse, ReplicaBeat, Timers, master_beat,
};
pub use life::{Holder, Life, backlog_life};
pub use psync::{Held, Verdict, Why, Window, psync, psync_request};

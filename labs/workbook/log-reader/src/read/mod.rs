//! The first stage: reads the input as a stream, and keeps the lines that matter.
//!
//! `line`, `line_prefixes` and `timestamp` find the server's line inside whatever wraps it. `messages` turns
//! its message into an `event`, and `reader` keeps that as an `entry`, unless it only `repeats` another.

mod entry;
mod event;
pub(crate) mod line;
mod line_prefixes;
mod messages;
mod pattern;
mod peer;
mod reader;
mod repeats;
mod routine;
pub(crate) mod symptoms;
mod timestamp;

pub(crate) use entry::{Counts, Entry, File, Process};
pub use event::Cause;
pub(crate) use event::{
    Abort, Action, Answer, Cluster, Event, LinkFailure, Master, Monitored, ReplId, Replica, Sentinel, Server,
    Stall,
};
pub(crate) use line::Role;
pub(crate) use line_prefixes::file_stem;
pub(crate) use peer::Peer;
pub use peer::{Address, Id};
pub use reader::{Reader, YOU};
pub use timestamp::{FORMAT, now};
pub(crate) use timestamp::{HOUR, Timestamp, date, duration, wall_times};

//! The first stage: reads the input as a stream, and keeps the lines that matter.
//!
//! `line`, `line_prefixes` and `timestamp` find the server's line inside whatever wraps it. `messages` turns
//! its message into an `event`, and `reader` keeps that as an `entry`, unless it only `repeats` another.
//! The lines of `config_errors` have no time, so they are kept apart from the entries.

mod config_errors;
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

pub(crate) use self::config_errors::ConfigError;
pub(crate) use self::entry::{Counts, Entry, File, Process};
pub use self::event::Cause;
pub(crate) use self::event::{
    Abort, Action, Answer, Cluster, Event, LinkFailure, Master, Monitored, ReplId, Replica, Sentinel, Server,
    Stall,
};
pub(crate) use self::line::Role;
pub(crate) use self::line_prefixes::file_stem;
pub(crate) use self::peer::Peer;
pub use self::peer::{Address, Id};
pub use self::reader::{Reader, YOU};
pub use self::timestamp::{FORMAT, now};
pub(crate) use self::timestamp::{HOUR, Timestamp, date, duration, wall_times};

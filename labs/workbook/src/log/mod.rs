//! Merges the logs of Redis, Valkey and `ha-server` into one account of what happened.
//!
//! The analysis reads only types, and text is made last.
//!
//! | module | job |
//! |---|---|
//! | `line`, `timestamp`, `line_prefixes` | find the server's line inside whatever wraps it |
//! | `messages`, `routine`, `symptoms` | turn the messages that matter into an `event` |
//! | `reader`, `repeats` | read as a stream, and keep only those |
//! | `sources`, `clocks`, `timeline` | tell the logs apart, and put their lines in one order |
//! | `context`, `psync` | follow each log by itself |
//! | `identity` | find the log behind an ID or an address (`peer`) |
//! | `syncs`, `failovers`, `outages` | join the lines that report one of these |
//! | `incidents`, `conclusions` | divide the timeline, and derive each `finding` with its lines |
//! | `wording` | print it |
//!
//! Any log may be missing, may lack its beginning, or may have a wrong clock. That can cost a conclusion, but
//! must not make one false. The simulator checks this.

mod clocks;
mod conclusions;
mod context;
mod event;
mod failovers;
mod finding;
mod identity;
mod incidents;
mod line;
mod line_prefixes;
mod messages;
mod outages;
mod pattern;
mod peer;
mod psync;
mod reader;
mod repeats;
mod routine;
mod sources;
mod symptoms;
mod syncs;
#[cfg(test)]
mod tests;
mod timeline;
mod timestamp;
mod wording;

pub use event::Cause;
pub use finding::{Conclusion, Cost, Emptiness, Finding, Gap, Reason, Stage, SyncResult};
pub use identity::Node;
pub use peer::{Address, Id};
pub use reader::Reader;
pub use timeline::Timeline;
pub use timestamp::{FORMAT, now};
pub use wording::{Change, Layout, Seen};

/// The name of the log with the reader's own actions. Its messages begin with `You: `.
pub const YOU: &str = "you";

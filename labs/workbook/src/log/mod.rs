//! Merges the logs of Redis, Valkey and `ha-server` into one account of what happened.
//!
//! | module | job |
//! |---|---|
//! | `line`, `timestamp`, `line_prefixes` | find the server's line inside whatever wraps it |
//! | `messages`, `symptoms` | recognise the messages that matter |
//! | `reader` | read as a stream, and keep only those messages |
//! | `nodes`, `clocks`, `names` | tell the nodes apart, align their clocks, and name IDs and addresses |
//! | `timeline`, `syncs`, `failovers` | join the lines that report one step, synchronisation or failover |
//! | `incidents`, `outcome` | divide the timeline into incidents, and say how each ended |
//! | `rows`, `report` | print them |
//!
//! The account claims only what the lines show. Where a log or a step is missing, it says so.

mod clocks;
mod failovers;
mod incidents;
mod line;
mod line_prefixes;
mod messages;
mod names;
mod nodes;
mod outcome;
mod pattern;
mod reader;
mod report;
mod rows;
mod symptoms;
mod syncs;
#[cfg(test)]
mod tests;
mod timeline;
mod timestamp;

pub use reader::Reader;
pub use report::Layout;
pub use rows::{Change, Seen};
pub use timeline::Timeline;
pub use timestamp::{FORMAT, now};

/// The name of the log with the reader's own actions. Its messages begin with `You: `.
pub const YOU: &str = "you";

//! Types that several chapters share.
//!
//! A lab never depends on another lab, so types that two chapters need are here. That is why a running node
//! can mix your layers with the reference's: all of them use the same types.
//!
//! Nothing in this crate performs I/O, reads a clock, or uses a random source, and neither does any
//! *decision* built on it. The caller passes the time as [`Millis`], and randomness as a seeded [`Rng`]. So
//! the same code runs in the simulator and on real sockets.

mod args;
mod cluster;
mod frame;
mod ids;
pub mod learner;
mod log;
mod machine;
mod not_redis;
mod replication;
mod reply;
mod rng;
mod sentinel;
mod show;
mod time;

pub use args::{Args, ArgsBuf, Span};
pub use cluster::{Slot, SlotRange, SlotSet};
pub use frame::{Frame, Protocol};
pub use ids::{Endpoint, Epoch, NodeId, Offset, ParseIdError, ReplId, RunId};
pub use log::LogLevel;
pub use machine::{Broken, Machine};
pub use not_redis::{NotRedis, airplay_listens_on};
pub use replication::{ExpiredKey, History, Origin, Position, Role, StreamLog, write_command};
pub use reply::{Reply, format_double};
pub use rng::Rng;
pub use sentinel::Periods;
pub use show::{show_bytes, show_command};
pub use time::Millis;

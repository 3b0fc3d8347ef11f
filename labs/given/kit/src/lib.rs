//! The parts of lab 12's programs that teach nothing about high availability: their arguments, a RESP
//! connection, and a reader for snapshots. You may use them, or write your own.

mod args;
mod connection;
mod frame;
mod snapshot;

pub use args::{ClientArgs, ReplicaArgs, SentinelArgs};
pub use connection::Connection;
pub use frame::Frame;
pub use snapshot::read_snapshot;

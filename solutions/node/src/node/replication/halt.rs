//! What our master has and this node does not: a command, a database, a type of value.
//!
//! A replica that skipped it would be no copy any more, and would go on being counted by `WAIT`, and be promoted one day.
//! So the link ends in front of it, with one line in the log, and stays down until an operator says `REPLICAOF` or starts
//! the node again; then everything is copied anew. Until that copy is complete this node tells sentinels that its priority
//! is 0, and does not stand for election in a cluster. Libraries of functions hold no data: they are passed over.
//!
//! # Differences from Redis
//!
//! - Redis logs that the command is unknown, and goes on behind it. A type of value that it does not know ends the process.

use std::fmt;

use core_types::Args;
use keyspace::rdb::{RdbError, RdbErrorKind};

/// Something that cannot be applied here. Displays as the subject of a sentence.
pub(super) enum Obstacle {
    Command(String),
    Value { command: String, kind: &'static str },
    Database { db: usize, databases: usize },
    Snapshot(RdbError),
}

impl Obstacle {
    pub(super) fn command(args: Args<'_>) -> Obstacle {
        Obstacle::Command(String::from_utf8_lossy(args.name()).into_owned())
    }

    /// Whatever else is wrong with a snapshot is the fault of this one copy of it: the next may be sound.
    pub(super) fn snapshot(error: RdbError) -> Option<Obstacle> {
        use RdbErrorKind::{Database, UnknownOpcode, Unsupported};
        let lasts = matches!(error.kind, UnknownOpcode(_) | Unsupported { .. } | Database(..));
        lasts.then_some(Obstacle::Snapshot(error))
    }
}

impl fmt::Display for Obstacle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Obstacle::Command(name) => write!(f, "the command '{name}' (it is not known here)"),
            Obstacle::Value { command, kind } => {
                write!(f, "the command '{command}' (its value is a {kind}, a type that does not exist here)")
            }
            Obstacle::Database { db, databases } => {
                write!(f, "a write to database {db} ('databases' is {databases} here)")
            }
            Obstacle::Snapshot(error) => write!(f, "the snapshot ({error})"),
        }
    }
}

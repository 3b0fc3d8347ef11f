//! Halting: what a replica does with a write that it cannot apply.
//!
//! The cause may be an unknown command, subcommand or option, a missing database or type, or a command that
//! fails here. A replica that skipped the write would diverge, yet `WAIT` would count it, and it might be
//! promoted. So the replica logs one line and closes the link before that write, or before its whole
//! transaction. The link stays down until an operator sends `REPLICAOF` or restarts the node, and a full sync
//! follows. Until that sync is complete, the node reports priority 0 to sentinels, and does not run for
//! election in a cluster.
//!
//! # Differences from Redis
//!
//! - If a command from its master is unknown or fails, Redis logs the error and continues, unless
//!   `propagation-error-behavior` makes it panic. `ha-server` always halts: it drops the link, keeps serving
//!   its old data, and is neither counted by `WAIT` nor promoted. `REPLICAOF` or a restart begins a full
//!   sync.
//! - This also holds if the replica's own data make the command fail: after a client's write to a writable
//!   replica, or with `replica-ignore-maxmemory no`.
//! - A transaction in which a command fails is not applied at all. There is one exception: if the failure is
//!   due to the replica's own data, and the transaction touches a large value or several databases at once,
//!   the commands before the failure stay in memory. They are never acknowledged, passed on or written to the
//!   append-only file.
//! - The same errors in an append-only file stop the start. Redis stops only for an unknown command.
//! - A snapshot with an unknown type halts the link, too. In Redis it ends the process.
//! - Function libraries are skipped, with a line in the log. They hold no data: a function's writes arrive as
//!   plain commands.

use keyspace::rdb::{RdbError, RdbErrorKind};

/// Would the master's next snapshot cause this error too? Other errors may come from one corrupt transfer.
pub(super) fn is_permanent(error: &RdbError) -> bool {
    use RdbErrorKind::{Database, UnknownOpcode, Unsupported};
    matches!(error.kind, UnknownOpcode(_) | Unsupported { .. } | Database(..))
}

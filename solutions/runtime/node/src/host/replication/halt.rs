//! Halting: what a replica does with a write that it does not understand.
//!
//! The cause may be an unknown command, subcommand or option, or a missing database or type. This node lacks
//! parts of Redis, so such a write is valid, and a replica that skipped it would lose data while `WAIT` still
//! counted it. So the replica logs one line and closes the link before that write, or before its whole
//! transaction. The link stays down until an operator sends `REPLICAOF` or restarts the node. After
//! `REPLICAOF`, a full sync follows. Until that is complete, the node reports priority 0 to sentinels, and
//! does not run for election in a cluster, except as the last resort with `cluster-replica-validity-factor
//! 0`.
//!
//! A command can also fail because the replica's data differ from its master's, with `WRONGTYPE` for example.
//! The replica then logs the error, counts it in `unexpected_error_replies` and continues, as Redis does. To
//! tell such an error from an option that it does not know, it runs the command again on an empty data set.
//!
//! # Differences from Redis
//!
//! - If its master sends a command, option, type or database that it lacks, Redis logs the error and
//!   continues. `ha-server` halts instead: it drops the link, keeps serving its old data, and is neither
//!   counted by `WAIT` nor promoted. `REPLICAOF` begins a full sync. After a restart, the replica may resume
//!   from its RDB file, and halt at the same command.
//! - If a command in a transaction fails on the data, the log names that command instead of `EXEC`.
//! - With `propagation-error-behavior panic` or `panic-on-replicas`, every replica halts at every error. In
//!   Redis a read-only replica crashes, and a writable one continues.
//! - If a replica halts in a transaction, it applies none of it. There is one exception: if the failure is
//!   due to the replica's own data, and the transaction touches a large value or several databases at once,
//!   the commands before the failure stay in memory. They are never acknowledged, passed on or written to the
//!   append-only file.
//! - In an append-only file, an unknown option, type or database stops the start, whereas Redis stops only
//!   for an unknown command.
//! - A snapshot with an unknown type or a module's data halts the link, too. In Redis it ends the process.
//! - Function libraries are kept but not compiled, so a change to them never fails: a library from the master
//!   replaces one with the same name, and deleting a missing library has no effect.

use core_types::Args;
use keyspace::rdb::{RdbError, RdbErrorKind};

use crate::config::PropagationError;
use crate::host::Node;
use crate::propagated::{ApplyError, Write, skip_warning};

impl Node {
    /// Logs and counts a write that has failed, if replication may continue without it. Otherwise returns
    /// the reason to halt.
    #[cold]
    pub(super) fn skip_or_halt(
        &mut self,
        db: usize,
        write: &Write,
        args: Args<'_>,
        failure: ApplyError,
    ) -> Result<(), ApplyError> {
        let may_skip = self.config.propagation_error_behavior == PropagationError::Ignore;
        let (true, ApplyError::Failed { error, .. }) = (may_skip, &failure) else { return Err(failure) };
        write.dry_run(&mut self.keyspace.empty_like(), db, self.now, args)?;
        self.stats.unexpected_errors += 1;
        self.warn(skip_warning("replica", "master", write, error));
        Ok(())
    }
}

/// Would the master's next snapshot cause this error too? Other errors may come from one corrupt transfer.
pub(super) fn is_permanent(error: &RdbError) -> bool {
    use RdbErrorKind::{CompressedFile, Database, NewerPart, UnknownOpcode, Unsupported, UnsupportedPart};
    matches!(
        error.kind,
        UnknownOpcode(_)
            | Unsupported { .. }
            | UnsupportedPart(_)
            | NewerPart(_)
            | CompressedFile(_)
            | Database(..)
    )
}

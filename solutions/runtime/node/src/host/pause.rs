//! `CLIENT PAUSE`: suspends clients for a limited time.
//!
//! A paused command stays in its connection's input, and the connection is *postponed*. When the pause ends,
//! the input is processed as if it had just arrived. Replicas are never paused, because the purpose of a
//! pause is to let them catch up. The stream from our own master is paused like any client.

use core_types::{Args, Millis};
use keyspace::{CommandSpec, Flags};

use crate::host::Node;
use crate::host::conn::{Conn, Kind};

/// The scope and the deadline of a pause.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Pause {
    pub(crate) until: Millis,
    /// All commands are paused, not only writes.
    pub(crate) all: bool,
}

impl Node {
    /// Starts a pause. An existing pause is never shortened or weakened.
    pub(crate) fn pause(&mut self, until: Millis, all: bool) {
        let (until, all) = match self.paused {
            Some(before) => (before.until.max(until), before.all || all),
            None => (until, all),
        };
        self.paused = Some(Pause { until, all });
    }

    /// Ends a `CLIENT PAUSE`, if there is one.
    pub(crate) fn unpause(&mut self) {
        self.paused = None;
        self.release_postponed();
    }

    /// Makes the client's next command wait for the end of the pause.
    #[cold]
    pub(super) fn postpone(&mut self, conn: &mut Conn) {
        conn.postponed = true;
        self.postponed.insert(conn.id);
    }

    /// Resumes all postponed clients. They are postponed again if another pause is still active.
    pub(crate) fn release_postponed(&mut self) {
        self.replication.pause_ended();
        for id in std::mem::take(&mut self.postponed) {
            if let Some(conn) = self.conns.get_mut(id) {
                conn.postponed = false;
                self.blocking.resume(id);
            }
        }
    }

    pub(crate) fn end_due_pause(&mut self) {
        if self.paused.is_some_and(|pause| self.now >= pause.until) {
            self.unpause();
        }
    }

    /// Are writes paused? The cause is `CLIENT PAUSE`, or a failover or shutdown that waits for replicas.
    #[inline]
    pub(crate) fn is_paused(&self) -> bool {
        self.paused.is_some()
            || self.replication.is_failing_over()
            || self.process.shutdown.deadline().is_some()
            || self.cluster.as_ref().is_some_and(|cluster| cluster.holds_writes(self.now))
    }

    /// True if this command has to wait for the end of a pause.
    #[inline]
    pub(crate) fn is_paused_for(&self, conn: &Conn, spec: &CommandSpec) -> bool {
        if !self.is_paused() {
            return false;
        }
        let all = self.paused.is_some_and(|pause| pause.all);
        let queued = conn.transaction.as_ref().filter(|_| spec.name == "exec");
        let writes = [Flags::WRITE, Flags::MAY_REPLICATE]
            .into_iter()
            .any(|flag| spec.flags.contains(flag) || queued.is_some_and(|queued| queued.any(flag)));
        // A manual failover fixes the offset, so the new master would not learn of a slot's new state.
        let sets_slot = self.cluster.as_ref().is_some_and(|cluster| cluster.holds_writes(self.now))
            && (spec.name == "cluster|setslot"
                || queued.is_some_and(|queued| {
                    queued.commands().any(|args| args.is(0, "CLUSTER") && args.is(1, "SETSLOT"))
                }));
        matches!(conn.kind, Kind::Client) && !conn.is_monitor && (all || writes || sets_slot)
    }

    /// True if this command of our master's stream has to wait for the end of a pause.
    #[inline]
    pub(crate) fn is_paused_for_master(&self, args: Args<'_>) -> bool {
        let Some(pause) = self.paused else { return false };
        let writes = |spec: &CommandSpec| {
            [Flags::WRITE, Flags::MAY_REPLICATE].iter().any(|flag| spec.flags.contains(*flag))
        };
        // Newer masters also propagate writes that are not in our command table.
        let command = self.config.commands.lookup_propagated(args.name());
        let has_writing_subcommands = |spec: &CommandSpec| ["cluster", "function"].contains(&spec.name);
        pause.all
            || command.is_none_or(|command| writes(command.spec) || has_writing_subcommands(command.spec))
    }
}

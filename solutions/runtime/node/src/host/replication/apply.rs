//! Applies our master's stream to the data set. The commands produce no replies.

use core_types::{Args, ArgsBuf, Origin};
use keyspace::Undo;

use crate::host::Node;
use crate::host::memory::OUT_OF_MEMORY;
use crate::host::monitor::{is_monitored, monitor_line};
use crate::host::pubsub::Space;
use crate::layers::one_replica::expired_key;
use crate::propagated::{self, Action, ApplyError, Write};
use crate::replication::{Batch, Handling, Read};
use crate::table::Call;

/// A command of the stream, decoded.
struct Step<'a> {
    db: usize,
    args: Args<'a>,
    action: Action,
    /// The command under which `INFO commandstats` counts it.
    call: Option<Call>,
}

impl Node {
    /// Handles bytes from our master.
    pub(in crate::host) fn receive_from_master(&mut self, data: &[u8]) {
        if let Some(batch) = self.in_replication(|context| context.receive_from_master(data)) {
            self.apply_batch(batch);
        }
    }

    /// Applies the part of the stream that was held back, and then `fresh`.
    pub(in crate::host) fn apply_stream(&mut self, fresh: &[u8]) {
        if let Some(batch) = self.replication.begin_batch(fresh) {
            self.apply_batch(batch);
        }
    }

    /// Runs the commands of a batch. Stops at the first command that is paused or cannot be applied, and
    /// after a `FLUSHALL` that blocks the node.
    fn apply_batch(&mut self, mut batch: Batch<'_>) {
        self.resource_usage.start();
        let activity = self.activity();
        while !self.is_blocked() && batch.has_command() {
            if self.paused.is_some() && self.is_paused_for_master(batch.command()) {
                break;
            }
            let applied = match self.in_replication_during(activity, |context| context.read(&mut batch)) {
                Read::Nothing => Ok(()),
                Read::Command(handling) => self.apply_command(handling, batch.command()),
                Read::Transaction(commands) => self.apply_transaction(&commands),
            };
            if let Err(error) = applied {
                self.stats.unexpected_errors += 1;
                return self.in_replication(|context| context.halt_batch(batch, &error.to_string()));
            }
            if !self.replication_host.is_draining {
                self.block_for_flushall(None);
            }
        }
        self.in_replication(|context| context.end_batch(batch));
    }

    #[inline]
    fn decode_step<'a>(&self, handling: Handling, args: Args<'a>) -> Result<Step<'a>, ApplyError> {
        let names = &self.config.commands;
        let (action, command) = if handling.must_run {
            propagated::decode(names, args)?
        } else {
            (Action::Nothing, args.get(0).and_then(|name| names.lookup_propagated(name)))
        };
        Ok(Step { db: handling.db, args, action, call: command.map(|command| Call::of(command, args)) })
    }

    /// Evicts keys for a command, if this replica enforces its own memory limit. Returns false if there is
    /// still no memory for the command, and it must be skipped.
    #[inline]
    fn admit_step(&mut self, step: &Step<'_>) -> Result<bool, ApplyError> {
        match &step.action {
            Action::Write(write) if !self.enforce_maxmemory_for_master(write.command.spec) => {
                self.stats.command(write.command.index).rejected += 1;
                self.stats.count_error(OUT_OF_MEMORY.as_bytes());
                let failure = ApplyError::failed(step.args, OUT_OF_MEMORY.into());
                self.skip_or_halt(step.db, write, step.args, failure).map(|()| false)
            }
            _ => Ok(true),
        }
    }

    #[inline]
    fn apply_command(&mut self, handling: Handling, args: Args<'_>) -> Result<(), ApplyError> {
        let step = self.decode_step(handling, args)?;
        if self.admit_step(&step)? {
            self.apply(&step)?;
            self.show_step(&step);
        }
        Ok(())
    }

    /// Shows an applied command in `CLIENT LIST` and to the monitors.
    #[inline]
    fn show_step(&mut self, step: &Step<'_>) {
        let master = self.replication_host.master.and_then(|id| self.conns.get_mut(id));
        let (Some(master), Some(Call { spec, .. })) = (master, step.call) else { return };
        master.last_command = spec.name;
        if !self.diagnostics.monitors.is_empty() && is_monitored(spec) {
            let line = monitor_line(self.now, step.db, &master.addr, spec.name, step.args);
            self.send_to_monitors(&line);
        }
    }

    /// Applies a transaction. If the replica must halt, the old values of the keys are restored.
    ///
    /// If saving the old values would cost too much, the commands get a dry run instead. A dry run misses
    /// only errors that depend on the data, and such an error means that the replica had already diverged.
    fn apply_transaction(&mut self, commands: &[(Handling, ArgsBuf)]) -> Result<(), ApplyError> {
        // All commands are decoded first, so that an unknown one halts the replica before anything changes.
        let steps = commands
            .iter()
            .map(|(handling, command)| self.decode_step(*handling, command.as_args()))
            .collect::<Result<Vec<_>, _>>()?;

        // As in Redis, a command that is rejected before it runs discards its whole transaction.
        let mut has_memory = true;
        for step in &steps {
            has_memory &= self.admit_step(step)?;
        }
        if !has_memory {
            return Ok(());
        }

        // A halted replica still serves reads, which must not see half of a transaction.
        let undo = self.save_keys(&steps);
        if undo.is_none() {
            self.dry_run(&steps)?;
        }
        self.apply_or_undo(&steps, undo)
    }

    /// Runs the writes on an empty data set, to find the errors that do not depend on the data.
    fn dry_run(&self, steps: &[Step<'_>]) -> Result<(), ApplyError> {
        let mut scratch = self.keyspace.empty_like();
        for step in steps {
            if let Action::Write(write) = &step.action {
                write.dry_run(&mut scratch, step.db, self.now, step.args)?;
            }
        }
        Ok(())
    }

    /// Applies the commands as one atomic unit. If one of them fails, restores the keys in `undo`.
    fn apply_or_undo(&mut self, steps: &[Step<'_>], undo: Option<Undo<'_>>) -> Result<(), ApplyError> {
        let events_before = self.listeners.events.len();
        self.propagation.begin_unit();

        // Messages and changes to libraries cannot be undone, but they cannot fail either, so they go last.
        let goes_last =
            |step: &&Step<'_>| matches!(step.action, Action::Publish { .. } | Action::Functions(_));
        let first = steps.iter().filter(|step| !goes_last(step));
        let last = steps.iter().filter(goes_last);
        let applied = first.chain(last).try_for_each(|step| self.apply(step));

        if applied.is_ok() {
            self.end_unit();
            for step in steps {
                self.show_step(step);
            }
        } else {
            // Neither the append-only file nor a subscriber may learn of a change that is undone.
            self.propagation.discard_unit();
            if let Some(undo) = undo {
                undo.restore(&mut self.keyspace);
                self.listeners.events.truncate(events_before);
            }
        }
        applied
    }

    /// Saves the values of all keys that these commands may change. `None` if that would cost too much.
    fn save_keys<'a>(&self, steps: &'a [Step<'a>]) -> Option<Undo<'a>> {
        let mut undo = Undo::default();
        let is_complete = steps.iter().all(|step| match &step.action {
            Action::Write(write) => {
                undo.save(&self.keyspace, step.db, write.command.spec, write.args(step.args))
            }
            Action::DeleteSlots(_) | Action::SetSlot => false,
            Action::Select(_) | Action::Publish { .. } | Action::Functions(_) | Action::Nothing => true,
        });
        is_complete.then_some(undo)
    }

    /// Runs and counts one command. An error leaves the data unchanged.
    #[inline]
    fn apply(&mut self, step: &Step<'_>) -> Result<(), ApplyError> {
        let applied = self.apply_action(step.db, &step.action, step.args);
        if let Some(call) = step.call {
            self.stats.commands_processed += 1;
            let took = self.resource_usage.lap(self.resource_usage.begun());
            let counted = self.stats.command(call.index);
            counted.count(took, self.config.latency_tracking);
            if let Err(ApplyError::Failed { error, .. }) = &applied {
                counted.failed += 1;
                self.stats.count_error(error.as_bytes());
            }
            self.note_command_latency(call.spec, took);
            if self.is_slow(call.spec, took)
                && let Some(master) = self.replication_host.master.and_then(|id| self.conns.get(id))
            {
                let max_len = self.config.slowlog_max_len;
                self.diagnostics.slowlog.add(self.now, took, call.spec.name, step.args, master, max_len);
            }
        }
        match (applied, &step.action) {
            (Err(failure), Action::Write(write)) => self.skip_or_halt(step.db, write, step.args, failure),
            (applied, _) => applied,
        }
    }

    #[inline]
    fn apply_action(&mut self, db: usize, action: &Action, args: Args<'_>) -> Result<(), ApplyError> {
        match action {
            Action::Write(write) => self.apply_write(db, write, args)?,
            Action::DeleteSlots(ranges) => {
                for (db, key) in
                    propagated::delete_slots(&mut self.keyspace, self.config.cluster_enabled, ranges)
                {
                    self.note_dropped_key(db, &key);
                }
            }
            Action::Publish { sharded } => {
                let space = if *sharded { Space::Shard } else { Space::Channel };
                self.publish(space, &args[1], &args[2], None);
            }
            Action::Functions(change) => self.change_libraries(db, change, args),
            Action::SetSlot => _ = self.in_cluster(|context| context.apply_set_slot(args)),
            // The stream's reader keeps track of the database.
            Action::Select(_) | Action::Nothing => {}
        }
        Ok(())
    }

    /// Applies one of the master's writes to the data set.
    #[inline]
    fn apply_write(&mut self, db: usize, write: &Write, args: Args<'_>) -> Result<(), ApplyError> {
        self.propagation.effects.wanted = self.wanted_events(Origin::MasterLink);
        let expired = expired_key(self.replication.role(), Origin::MasterLink);
        write.run(&mut self.keyspace, &mut self.propagation.effects, (db, self.now, expired), args)?;
        self.note_changes(db);
        // Sub-replicas get the master's original bytes, so record the write only in our append-only file.
        if self.persistence.aof.is_recording() {
            let effects = std::mem::take(&mut self.propagation.effects);
            effects.propagated(write.args(args)).for_each(|command| self.propagate(db, command));
            self.propagation.effects = effects;
        }
        let is_flushall = self.propagation.effects.emptied;
        self.propagation.effects.clear();
        if is_flushall {
            self.save_at_flushall();
        }
        Ok(())
    }
}

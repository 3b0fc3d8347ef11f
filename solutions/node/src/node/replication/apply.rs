//! Our master's stream runs on the data set. Its commands were executed there, so no client hears a reply.

use core_types::{Args, ArgsBuf, LogLevel, Origin};
use keyspace::Handler;

use super::halt::Obstacle;
use super::newer::trimmed_slots;
use crate::layers::one_replica::expired_key;
use crate::node::Node;
use crate::node::memory::OUT_OF_MEMORY;
use crate::node::pubsub::Space;
use crate::replication::{Batch, Work};
use crate::table::{Command, Run};

impl Node {
    /// Bytes on the connection to our master.
    pub(in crate::node) fn receive_from_master(&mut self, data: &[u8]) {
        if let Some(batch) = self.in_replication(|context| context.receive_from_master(data)) {
            self.apply_batch(batch);
        }
    }

    /// Runs the commands of a batch, up to the first that a pause holds back or that cannot run here.
    pub(super) fn apply_batch(&mut self, mut batch: Batch<'_>) {
        self.gauges.start();
        let activity = self.activity();
        while batch.has_command() && !(self.paused.is_some() && self.is_paused_for_master(batch.command())) {
            let applied =
                match self.in_replication_during(activity, |context| context.read_command(&mut batch)) {
                    Work::Nothing => Ok(()),
                    Work::Command(db) => self.apply_command(db, batch.command()),
                    Work::Transaction(commands) => self.apply_transaction(&commands),
                };
            if let Err(obstacle) = applied {
                return self.in_replication(|context| context.halt_batch(batch, &obstacle.to_string()));
            }
        }
        self.in_replication(|context| context.end_batch(batch));
    }

    fn apply_transaction(&mut self, commands: &[(usize, ArgsBuf)]) -> Result<(), Obstacle> {
        // Before any of them runs.
        commands
            .iter()
            .try_for_each(|(db, command)| self.find_for_master(*db, command.as_args()).map(drop))?;
        self.propagation.begin_unit();
        let done = commands.iter().try_for_each(|(db, command)| self.apply_command(*db, command.as_args()));
        self.end_unit();
        done
    }

    /// The command that our master means; `None` for `TRIMSLOTS`, which is in no table.
    #[inline]
    fn find_for_master(&self, db: usize, args: Args<'_>) -> Result<Option<&'static Command>, Obstacle> {
        let databases = self.keyspace.databases();
        match self.config.commands.lookup_propagated(args.name()) {
            Some(Command { run: Run::Data(_), .. }) if db >= databases => {
                Err(Obstacle::Database { db, databases })
            }
            None if trimmed_slots(args).is_none() => Err(Obstacle::command(args)),
            found => Ok(found),
        }
    }

    /// Runs one command and counts it. `Err`: there is no such thing here, and nothing has happened.
    fn apply_command(&mut self, db: usize, args: Args<'_>) -> Result<(), Obstacle> {
        let Some(command) = self.find_for_master(db, args)? else {
            self.trim(&trimmed_slots(args).unwrap_or_default());
            return Ok(());
        };
        let error = match command.run {
            Run::Data(_) if !command.spec.accepts(args.len()) => {
                Some(format!("ERR wrong number of arguments for '{}' command", command.spec.name))
            }
            Run::Data(_) if !self.has_room_for(command.spec) => Some(OUT_OF_MEMORY.to_owned()),
            Run::Data(handler) => self.apply_data(db, handler, args)?,
            Run::Node(_) => {
                self.apply_message(command.spec.name, args);
                None
            }
        };
        self.count_from_master(command, error.as_deref());
        Ok(())
    }

    /// Changes the data as the master did. Returns the error that a client would have been told.
    fn apply_data(
        &mut self,
        db: usize,
        handler: Handler,
        args: Args<'_>,
    ) -> Result<Option<String>, Obstacle> {
        self.propagation.effects.wanted = self.wanted_events(Origin::MasterLink);
        let expired = expired_key(self.replication.role(), Origin::MasterLink);
        let error = self.run_unanswered(db, expired, handler, args);
        self.note_changes(db);
        // Replicas of this replica get the master's own bytes; only our files hear of it here.
        if self.persistence.aof.is_recording() {
            let effects = std::mem::take(&mut self.propagation.effects);
            effects.propagated(args).for_each(|command| self.propagate(db, command));
            self.propagation.effects = effects;
        }
        let missing = self.propagation.effects.missing;
        self.propagation.effects.clear();
        match missing {
            Some(kind) => {
                Err(Obstacle::Value { kind, command: String::from_utf8_lossy(args.name()).into_owned() })
            }
            None => Ok(error),
        }
    }

    /// Commands that touch no data, `MULTI` and `EXEC` included, have no effect here, except for messages.
    fn apply_message(&mut self, name: &str, args: Args<'_>) {
        let space = match (name, args.len()) {
            ("publish", 3) => Space::Channel,
            ("spublish", 3) => Space::Shard,
            ("function", _) => {
                // They hold no data: a replica without them is a whole copy.
                return self.log(LogLevel::Notice, "Skipped libraries of functions from the master");
            }
            _ => return,
        };
        self.publish(space, &args[1], &args[2], None);
    }

    /// A command that failed here has not failed there: the data differ. Redis says so in these words, and goes on.
    fn count_from_master(&mut self, command: &Command, error: Option<&str>) {
        self.stats.commands_processed += 1;
        let took = self.gauges.lap(self.gauges.begun());
        let counted = self.stats.command(command.index);
        counted.count(took, self.config.latency_tracking);
        let Some(error) = error else { return };
        counted.failed += 1;
        self.stats.count_error(error.as_bytes());
        let text = format!(
            "== CRITICAL == This replica is sending an error to its master: '{error}' after processing the command \
             '{}'",
            command.spec.name
        );
        self.log(LogLevel::Warning, text);
    }
}

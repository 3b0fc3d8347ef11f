//! What happens after a write, in order: it is counted, transactions that watch its keys are aborted, it is
//! propagated to replicas and the append-only file, and clients blocked on its keys are served.

use core_types::{Args, ArgsBuf, Origin};
use keyspace::{Classes, Effects};

use crate::host::Node;
use crate::host::conn::Conn;

/// The state of propagation to replicas and the append-only file.
#[derive(Default)]
pub(super) struct Propagation {
    /// The changes made by the current command. Empty between commands, and reused to avoid allocations.
    pub(super) effects: Effects,
    /// The commands of an atomic unit, such as a transaction. They are propagated together at its end.
    unit: Option<Vec<(usize, ArgsBuf, Target)>>,
}

/// Where a command is propagated to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Target {
    /// The replicas and the append-only file.
    All,
    /// Only the replicas, because the command changes no data.
    Replicas,
}

impl Propagation {
    /// Starts an atomic unit, which lasts until [`Node::end_unit`].
    pub(super) fn begin_unit(&mut self) {
        self.unit = Some(Vec::new());
    }

    /// Ends the unit without propagating it.
    pub(super) fn discard_unit(&mut self) {
        self.unit = None;
    }

    pub(super) fn in_unit(&self) -> bool {
        self.unit.is_some()
    }
}

impl Node {
    /// The event classes that a command must record: the published classes, plus all changes if any key is
    /// watched. A replica also records all changes by its own clients.
    #[inline]
    pub(super) fn wanted_events(&self, origin: Origin) -> Classes {
        let published = self.config.notify_keyspace_events;
        let own = origin == Origin::Client && self.replication.is_replica();
        if own || !self.watches.is_empty() { published.with(Classes::CHANGES) } else { published }
    }

    /// Handles the effects of a client's data command.
    pub(super) fn after_data(&mut self, conn: &Conn, args: Args<'_>) {
        let effects = &mut self.propagation.effects;
        self.stats.keyspace_hits += effects.hits;
        self.stats.keyspace_misses += effects.misses;
        self.stats.expired_keys += effects.expired;
        if let Some(why) = effects.damaged.take() {
            self.warn(format!("Refused to restore a key: {why}"));
        }

        if self.replication.is_replica() {
            self.after_data_on_replica();
        }
        self.note_changes(conn.db);

        // The stream is held during the save after `FLUSHALL`. Earlier writes are being acknowledged, so the
        // replicas get them first.
        let is_flushall = self.propagation.effects.emptied;
        if is_flushall {
            self.in_replication(|context| context.feed_now());
        }

        // Even a read may have deleted expired keys. Replicas do not expire keys, so they need those `DEL`s.
        let effects = &self.propagation.effects;
        let has_changes =
            effects.has_written() || !effects.before.is_empty() || !effects.elsewhere.is_empty();
        if has_changes {
            if self.is_propagating() {
                let effects = std::mem::take(&mut self.propagation.effects);
                self.propagate_effects(conn, args, &effects);
                self.propagation.effects = effects;
            }
            self.blocking.keys_ready(self.propagation.effects.ready.drain(..));
        }

        self.propagation.effects.clear();
        if is_flushall {
            self.save_at_flushall();
        }
    }

    /// Tracks what a client has changed on a writable replica.
    fn after_data_on_replica(&mut self) {
        let effects = &mut self.propagation.effects;
        self.expiry.remember_own(&self.keyspace, &effects.events);
        // A write deletes an expired key that the replica was only hiding. Without a `DEL`, the append-only
        // file would replay the write on the old value.
        for event in effects.events.iter().filter(|event| event.class == Classes::EXPIRED) {
            effects.elsewhere.push((event.db, ArgsBuf::from_parts([b"DEL".as_slice(), &event.key])));
        }
    }

    /// Counts a command's changes, and notifies watchers and subscribers.
    #[inline]
    pub(super) fn note_changes(&mut self, db: usize) {
        self.persistence.changes += self.propagation.effects.dirty;
        if self.keyspace.db(db).has_leftovers() {
            self.schedule_background_work();
        }
        if !self.propagation.effects.events.is_empty() {
            let mut events = std::mem::take(&mut self.propagation.effects.events);
            events.drain(..).for_each(|event| self.on_key_event(event));
            self.propagation.effects.events = events;
        }
        if !self.propagation.effects.replaced.is_empty() {
            self.data_replaced(&self.propagation.effects.replaced.clone());
        }
    }

    /// Propagates a command, or its rewritten form, as one atomic unit.
    fn propagate_effects(&mut self, conn: &Conn, args: Args<'_>, effects: &Effects) {
        let commands = effects.elsewhere.len() + effects.propagated(args).take(2).count();
        // The `DEL`s for expired keys that `SCAN` and `RANDOMKEY` find need not be atomic.
        let by_chance = ["scan", "randomkey"].contains(&conn.last_command);
        let alone = self.propagation.in_unit() || commands < 2 || by_chance;
        if !alone {
            self.propagation.begin_unit();
        }
        for (other, del) in &effects.elsewhere {
            self.propagate(*other, del.as_args());
        }
        for command in effects.propagated(args) {
            self.propagate(conn.db, command);
        }
        if !alone {
            self.end_unit();
        }
    }

    /// Does a replica or the append-only file need the writes?
    fn is_propagating(&self) -> bool {
        self.replication.is_feeding() || self.persistence.aof.is_recording()
    }

    /// Propagates one command, now or with the rest of its unit.
    pub(super) fn propagate(&mut self, db: usize, command: Args<'_>) {
        if self.is_propagating() {
            self.propagate_to(Target::All, db, command);
        }
    }

    /// Propagates a command that changes no data, such as `PUBLISH`, to the replicas only.
    pub(super) fn propagate_message(&mut self, db: usize, command: Args<'_>) {
        if self.replication.is_feeding() {
            self.propagate_to(Target::Replicas, db, command);
        }
    }

    /// A replica adds nothing to its stream here, because sub-replicas get the master's bytes unchanged.
    fn propagate_to(&mut self, target: Target, db: usize, command: Args<'_>) {
        if let Some(unit) = &mut self.propagation.unit {
            return unit.push((db, command.to_buf(), target));
        }
        self.replication.append(db, command);
        if target == Target::All {
            self.persistence.aof.record(db, command, self.config.aof_timestamp_enabled.then_some(self.now));
        }
    }

    /// Propagates the commands since `begin_unit`. Several commands are wrapped in `MULTI` and `EXEC`, so
    /// that a replica applies all of them or none.
    pub(super) fn end_unit(&mut self) {
        let mut commands = self.propagation.unit.take().unwrap_or_default();
        if let [(first, ..), .., (last, ..)] = commands[..] {
            commands.insert(0, (first, ArgsBuf::from_parts(["MULTI"]), Target::All));
            // Use the last command's database, so that no `SELECT` precedes `EXEC`.
            commands.push((last, ArgsBuf::from_parts(["EXEC"]), Target::All));
        }
        for (db, command, target) in commands {
            self.propagate_to(target, db, command.as_args());
        }
    }
}

//! What follows from a write, in this order: it is counted, clients that watch its keys hear of it, it goes to the replicas and
//! to the append-only file, and clients that wait for its keys get their turn.

use core_types::{Args, ArgsBuf, Origin};
use keyspace::{Classes, Effects};

use crate::node::Node;
use crate::node::conn::Conn;

/// Commands on their way to the replicas and the append-only file.
#[derive(Default)]
pub(super) struct Propagation {
    /// What the command that runs right now has changed. Empty between commands, and kept to reuse its memory.
    pub(super) effects: Effects,
    /// While commands run as one: what is propagated at their end, together.
    unit: Option<Vec<(usize, ArgsBuf, Target)>>,
}

/// Who gets a command that has run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Target {
    /// The replicas, and the append-only file.
    All,
    /// The replicas alone: it has changed no data.
    Replicas,
}

impl Propagation {
    /// From here to [`Node::end_unit`] commands are one to the replicas.
    pub(super) fn begin_unit(&mut self) {
        self.unit = Some(Vec::new());
    }

    /// Ends the unit, and propagates none of it.
    pub(super) fn discard_unit(&mut self) {
        self.unit = None;
    }

    pub(super) fn in_unit(&self) -> bool {
        self.unit.is_some()
    }
}

impl Node {
    /// Which events a command has to note: those to be published, and all changes if a client watches a key. A replica
    /// has to know what its clients write beside its master.
    #[inline]
    pub(super) fn wanted_events(&self, origin: Origin) -> Classes {
        let published = self.config.notify_keyspace_events;
        let own = origin == Origin::Client && self.replication.is_replica();
        if own || !self.watches.is_empty() { published.with(Classes::CHANGES) } else { published }
    }

    /// A client's command on data has run.
    pub(super) fn after_data(&mut self, conn: &Conn, args: Args<'_>) {
        let effects = &mut self.propagation.effects;
        self.stats.keyspace_hits += effects.hits;
        self.stats.keyspace_misses += effects.misses;
        self.stats.expired_keys += effects.expired;
        if let Some(why) = effects.damaged.take() {
            self.warn(format!("Refused to restore a key: {why}"));
        }
        if self.replication.is_replica() {
            self.expiry.remember_own(&self.keyspace, &self.propagation.effects.events);
        }
        self.note_changes(conn.db);
        let effects = &self.propagation.effects;
        if effects.dirty > 0 || !effects.before.is_empty() || !effects.elsewhere.is_empty() {
            if self.is_propagating() {
                let effects = std::mem::take(&mut self.propagation.effects);
                self.propagate_effects(conn, args, &effects);
                self.propagation.effects = effects;
            }
            self.blocking.keys_ready(self.propagation.effects.ready.drain(..));
        }
        self.propagation.effects.clear();
    }

    /// Counts what a command has changed, and informs the clients that watch those keys.
    #[inline]
    pub(super) fn note_changes(&mut self, db: usize) {
        self.persistence.changes += self.propagation.effects.dirty;
        self.persistence.emptied_now |= self.propagation.effects.emptied;
        if self.keyspace.db(db).has_leftovers() {
            self.leave_work();
        }
        if !self.propagation.effects.events.is_empty() {
            let mut events = std::mem::take(&mut self.propagation.effects.events);
            events.drain(..).for_each(|event| self.happened(event));
            self.propagation.effects.events = events;
        }
        if !self.propagation.effects.replaced.is_empty() {
            self.data_replaced(&self.propagation.effects.replaced.clone());
        }
    }

    /// Propagates what a command has done: itself, or the commands that stand for it, as one unit.
    fn propagate_effects(&mut self, conn: &Conn, args: Args<'_>, effects: &Effects) {
        let commands = effects.elsewhere.len() + effects.propagated(args).take(2).count();
        // Expired keys that these two meet by chance need not go together.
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

    /// Writes have a reader: replicas, or the append-only file.
    fn is_propagating(&self) -> bool {
        self.replication.is_feeding() || self.persistence.aof.is_recording()
    }

    /// Propagates one command, now or with the rest of its unit.
    pub(super) fn propagate(&mut self, db: usize, command: Args<'_>) {
        if self.is_propagating() {
            self.propagate_to(Target::All, db, command);
        }
    }

    /// The same for a message, which is no business of the append-only file.
    pub(super) fn propagate_message(&mut self, db: usize, command: Args<'_>) {
        if self.replication.is_feeding() {
            self.propagate_to(Target::Replicas, db, command);
        }
    }

    /// A replica's own replicas get nothing from here: they get its master's bytes.
    fn propagate_to(&mut self, target: Target, db: usize, command: Args<'_>) {
        if let Some(unit) = &mut self.propagation.unit {
            return unit.push((db, command.to_buf(), target));
        }
        self.replication.append(db, command);
        if target == Target::All {
            self.persistence.aof.record(db, command, self.config.aof_timestamp_enabled.then_some(self.now));
        }
    }

    /// Propagates what ran since `begin_unit`: one command as it is, several between `MULTI` and
    /// `EXEC`, so that a replica applies all of them or none.
    pub(super) fn end_unit(&mut self) {
        let mut commands = self.propagation.unit.take().unwrap_or_default();
        if let [(first, ..), .., (last, ..)] = commands[..] {
            commands.insert(0, (first, ArgsBuf::from_parts(["MULTI"]), Target::All));
            // In the database that is selected by then, so that no SELECT comes before it.
            commands.push((last, ArgsBuf::from_parts(["EXEC"]), Target::All));
        }
        for (db, command, target) in commands {
            self.propagate_to(target, db, command.as_args());
        }
    }
}

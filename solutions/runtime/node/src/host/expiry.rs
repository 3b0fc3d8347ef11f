//! Active expiry, and notifications about changed keys.

use std::collections::{BTreeMap, BTreeSet};

use core_types::{ArgsBuf, Millis};
use keyspace::{Classes, Deleted, Entry, Event, Keyspace};

use crate::host::Node;

impl Node {
    /// Handles an event on a key: aborts transactions that watch it, and queues a keyspace notification.
    pub(crate) fn on_key_event(&mut self, event: Event) {
        if Classes::CHANGES.meets(event.class) {
            self.touch_key(event.db, &event.key);
        }
        if self.config.notify_keyspace_events.meets(event.class) {
            self.listeners.announce(event);
        }
    }

    /// Handles the replacement of whole databases, which produces no events for single keys.
    pub(crate) fn data_replaced(&mut self, databases: &[usize]) {
        self.schedule_background_work();
        for &db in databases {
            self.touch_database(db);
            self.blocking.recheck(&self.keyspace, db);
        }
    }

    /// Starts a new expiry cycle, if the last one has finished.
    pub(crate) fn begin_expiry(&mut self) {
        if !self.replication.is_replica() {
            self.expiry.clear_own();
            self.keyspace.begin_expiry();
        }
    }

    /// Deletes a few expired keys. Returns false if there is little left to delete. A replica expires only
    /// keys written by its own clients, which the master may not have. Other keys wait for the master's
    /// `DEL`.
    pub(crate) fn expire_step(&mut self) -> bool {
        // While loading, a later command may still extend a key's TTL.
        if self.expiry.only_on_access || self.is_paused() || self.is_loading() {
            return false;
        }
        let mut deleted = Vec::new();
        let left = match self.replication.is_replica() {
            true => self.expiry.own.expire_some(&mut self.keyspace, self.now, &mut deleted),
            false => self.keyspace.expire_some(self.now, &mut deleted),
        };
        for Deleted { db, key } in deleted {
            self.stats.expired_keys += 1;
            let del = ArgsBuf::from_parts([b"DEL".as_slice(), &key]);
            self.on_key_event(Event { class: Classes::EXPIRED, name: "expired", db, key });
            self.propagate(db, del.as_args());
        }
        left
    }
}

/// The state of active expiry.
#[derive(Default)]
pub(super) struct Expiry {
    /// Active expiry is disabled by `DEBUG SET-ACTIVE-EXPIRE 0`.
    pub(super) only_on_access: bool,
    own: OwnExpiries,
}

impl Expiry {
    /// Stops tracking the keys that clients have written on a replica.
    pub(super) fn clear_own(&mut self) {
        self.own = OwnExpiries::default();
    }

    /// Tracks the TTLs of keys that a client has changed on a replica.
    pub(super) fn remember_own(&mut self, keyspace: &Keyspace, events: &[Event]) {
        for Event { db, key, .. } in events {
            self.own.note(keyspace, *db, key);
        }
    }
}

/// Keys with a TTL that clients have written on a writable replica. The master may not have them.
#[derive(Default)]
struct OwnExpiries {
    until: BTreeMap<(usize, Box<[u8]>), Millis>,
    /// The same keys, ordered by expiry time.
    order: BTreeSet<(Millis, usize, Box<[u8]>)>,
}

/// How many of these keys one step examines.
const OWN_KEYS_PER_STEP: usize = 20;

impl OwnExpiries {
    /// Records the key's current expiry time.
    fn note(&mut self, keyspace: &Keyspace, db: usize, key: &[u8]) {
        let name = (db, Box::from(key));
        if let Some(before) = self.until.remove(&name) {
            self.order.remove(&(before, db, key.into()));
        }
        if let Some(until) = keyspace.db(db).get(key).and_then(Entry::expire_at) {
            self.until.insert(name, until);
            self.order.insert((until, db, key.into()));
        }
    }

    /// Deletes some expired keys. Returns true if there may be more.
    fn expire_some(&mut self, keyspace: &mut Keyspace, now: Millis, deleted: &mut Vec<Deleted>) -> bool {
        for _ in 0..OWN_KEYS_PER_STEP {
            let Some((_, db, key)) = self.order.first().filter(|(until, ..)| now > *until).cloned() else {
                return false;
            };
            // Check again, because the master may have extended the key's TTL.
            if keyspace.db(db).get(&key).is_some_and(|entry| entry.is_expired(now)) {
                keyspace.db_mut(db).delete(&key);
                deleted.push(Deleted { db, key: key.clone() });
            }
            self.note(keyspace, db, &key);
        }
        true
    }
}

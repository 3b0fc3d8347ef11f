//! Keys whose time is up, and keys that change: who hears of them.

use std::collections::{BTreeMap, BTreeSet};

use core_types::{ArgsBuf, Millis};
use keyspace::{Classes, Deleted, Entry, Event, Keyspace};

use crate::node::Node;

impl Node {
    /// Something has happened to a key. Transactions that watch it are called off, and clients that listen will be told.
    pub(crate) fn happened(&mut self, event: Event) {
        if Classes::CHANGES.meets(event.class) {
            self.touch_key(event.db, &event.key);
        }
        if self.config.notify_keyspace_events.meets(event.class) {
            self.listeners.announce(event);
        }
    }

    /// The keys of these databases are others now, without an event for each.
    pub(crate) fn data_replaced(&mut self, databases: &[usize]) {
        self.leave_work();
        self.touch_databases(databases);
        if self.blocking.clients() > 0 {
            self.recheck_waiting();
        }
    }

    /// Another data set takes the place of the present one: that of our master, or one from a file.
    pub(crate) fn take_data(&mut self, keyspace: Keyspace) {
        let old = std::mem::replace(&mut self.keyspace, keyspace);
        self.keyspace.free_later(old);
        self.config.apply_to(&mut self.keyspace);
        self.expiry.own.clear();
        let all: Vec<usize> = (0..self.keyspace.databases()).collect();
        self.data_replaced(&all);
    }

    /// A new round begins, if the last one is over.
    pub(crate) fn begin_expiry(&mut self) {
        if !self.replication.is_replica() {
            self.expiry.own.clear();
            self.keyspace.begin_expiry();
        }
    }

    /// Deletes a few keys whose time is up; false if there were few of them. A replica waits for its master's `DEL`, but for
    /// keys that its own clients have written: the master may know nothing of them.
    pub(crate) fn expire_step(&mut self) -> bool {
        // A key that is being loaded may still get more time.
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
            self.happened(Event { class: Classes::EXPIRED, name: "expired", db, key });
            self.propagate(db, del.as_args());
        }
        left
    }
}

/// How keys expire.
#[derive(Default)]
pub(super) struct Expiry {
    /// `DEBUG SET-ACTIVE-EXPIRE 0`
    pub(super) only_on_access: bool,
    own: OwnExpiries,
}

impl Expiry {
    /// A client has changed these keys of a replica.
    pub(super) fn remember_own(&mut self, keyspace: &Keyspace, events: &[Event]) {
        for Event { db, key, .. } in events {
            self.own.note(keyspace, *db, key);
        }
    }
}

/// On a replica that takes writes: keys with an expiry that our master may know nothing of.
#[derive(Default)]
struct OwnExpiries {
    until: BTreeMap<(usize, Box<[u8]>), Millis>,
    /// The same keys in the order in which their time ends.
    order: BTreeSet<(Millis, usize, Box<[u8]>)>,
}

/// So many of these keys are looked at in one step.
const OWN_AT_ONCE: usize = 20;

impl OwnExpiries {
    fn clear(&mut self) {
        *self = OwnExpiries::default();
    }

    /// Notes until when a key lives now.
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

    /// Deletes some of those whose time is up. True if there may be more.
    fn expire_some(&mut self, keyspace: &mut Keyspace, now: Millis, deleted: &mut Vec<Deleted>) -> bool {
        for _ in 0..OWN_AT_ONCE {
            let Some((_, db, key)) = self.order.first().filter(|(until, ..)| now > *until).cloned() else {
                return false;
            };
            // The master may have given it more time.
            if keyspace.db(db).get(&key).is_some_and(|entry| entry.is_expired(now)) {
                keyspace.db_mut(db).delete(&key);
                deleted.push(Deleted { db, key: key.clone() });
            }
            self.note(keyspace, db, &key);
        }
        true
    }
}

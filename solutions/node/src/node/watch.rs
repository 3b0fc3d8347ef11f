//! `WATCH`: a transaction is called off if a watched key was written since.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use core_types::{Args, Millis, Reply};
use keyspace::Keyspace;

use crate::effect::ConnId;
use crate::node::Node;
use crate::node::conn::{Conn, Conns, size_of_name};

/// Who watches a key, and whether it was there when the watch began.
type Watchers = BTreeMap<ConnId, bool>;

/// Who watches which key. A connection is here exactly for the keys in its own list.
#[derive(Default)]
pub(super) struct Watches {
    /// By database and name.
    keys: BTreeMap<(usize, Box<[u8]>), Watchers>,
    /// The connection whose command runs has written a key that it watches itself. It is taken out meanwhile.
    broke_own: bool,
}

/// Whether clients see such a key.
fn is_alive(keyspace: &Keyspace, now: Millis, db: usize, key: &[u8]) -> bool {
    keyspace.db(db).get(key).is_some_and(|entry| !entry.is_expired(now))
}

/// Calls off the transactions of those who watch a key. One that was not there when the watch began and is not there
/// now has not changed: a write in between would have called it off.
fn call_off(conns: &mut Conns, own: &mut bool, watching: &Watchers, alive: bool) {
    for (id, _) in watching.iter().filter(|(_, existed)| **existed || alive) {
        match conns.get_mut(*id) {
            Some(conn) => conn.watch_broken = true,
            None => *own = true,
        }
    }
}

/// Has a key changed that this connection watches? One that was alive when the watch began and has expired since has changed,
/// even if no command has looked.
pub(super) fn is_broken(conn: &Conn, keyspace: &Keyspace, now: Millis) -> bool {
    conn.watch_broken
        || conn.watched.iter().any(|(db, key, existed)| *existed && !is_alive(keyspace, now, *db, key))
}

impl Watches {
    #[inline]
    pub(super) fn is_empty(&self) -> bool {
        self.keys.is_empty()
    }

    /// This connection's command is over.
    #[inline]
    pub(super) fn settle(&mut self, conn: &mut Conn) {
        conn.watch_broken |= std::mem::take(&mut self.broke_own);
    }

    pub(super) fn unwatch_all(&mut self, conn: &mut Conn) {
        for (db, name, _) in conn.watched.drain(..) {
            conn.names -= size_of_name(&name);
            let key = (db, name);
            if let Some(ids) = self.keys.get_mut(&key) {
                ids.remove(&conn.id);
                if ids.is_empty() {
                    self.keys.remove(&key);
                }
            }
        }
        conn.watch_broken = false;
    }
}

impl Node {
    /// This key has changed: transactions that watch it are called off.
    pub(super) fn touch_key(&mut self, db: usize, key: &[u8]) {
        if self.watches.is_empty() {
            return;
        }
        if let Some(watching) = self.watches.keys.get(&(db, Box::from(key))) {
            let alive = is_alive(&self.keyspace, self.now, db, key);
            call_off(&mut self.conns, &mut self.watches.broke_own, watching, alive);
        }
    }

    /// The keys of these databases are others now.
    pub(super) fn touch_databases(&mut self, databases: &[usize]) {
        for ((db, key), watching) in self.watches.keys.iter().filter(|((db, _), _)| databases.contains(db)) {
            let alive = is_alive(&self.keyspace, self.now, *db, key);
            call_off(&mut self.conns, &mut self.watches.broke_own, watching, alive);
        }
    }
}

/// `WATCH key …`
pub(super) fn watch(node: &mut Node, conn: &mut Conn, args: Args<'_>) {
    if conn.transaction.is_some() {
        return conn.encoder().error("ERR WATCH inside MULTI is not allowed");
    }
    for key in args.iter().skip(1) {
        let watching = node.watches.keys.entry((conn.db, key.into())).or_default();
        if let Entry::Vacant(place) = watching.entry(conn.id) {
            let alive = *place.insert(is_alive(&node.keyspace, node.now, conn.db, key));
            conn.names += size_of_name(key);
            conn.watched.push((conn.db, key.into(), alive));
        }
    }
    conn.encoder().simple("OK");
}

/// `UNWATCH`
pub(super) fn unwatch(watches: &mut Watches, conn: &mut Conn) {
    watches.unwatch_all(conn);
    conn.encoder().simple("OK");
}

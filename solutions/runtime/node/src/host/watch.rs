//! `WATCH`: a transaction is aborted if a watched key has been modified.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use core_types::{Args, Millis, Reply};
use keyspace::Keyspace;

use crate::effect::ConnId;
use crate::host::Node;
use crate::host::blocking::{Key, keys_of};
use crate::host::conn::{Conn, Conns, size_of_name};

/// The clients that watch a key, each with whether the key existed at its `WATCH`.
type Watchers = BTreeMap<ConnId, bool>;

/// The watchers of each key. This is the inverse of the connections' `watched` lists.
#[derive(Default)]
pub(super) struct Watches {
    /// Indexed by database and key.
    keys: BTreeMap<Key, Watchers>,
    /// The current command has modified a key that its own connection watches.
    broke_own: bool,
}

/// Does the key exist and has it not expired?
fn is_alive(keyspace: &Keyspace, now: Millis, db: usize, key: &[u8]) -> bool {
    keyspace.db(db).get(key).is_some_and(|entry| !entry.is_expired(now))
}

/// Aborts the transactions of a key's watchers. A key that was missing at `WATCH` and is missing now counts
/// as unchanged: any write in between would already have aborted the transaction.
fn abort_watchers(conns: &mut Conns, own: &mut bool, watching: &Watchers, alive: bool) {
    for (id, _) in watching.iter().filter(|(_, existed)| **existed || alive) {
        match conns.get_mut(*id) {
            Some(conn) => conn.watch_broken = true,
            None => *own = true,
        }
    }
}

/// Has a key that this connection watches changed? A key that has expired since `WATCH` counts as changed,
/// even if it has not been deleted yet.
pub(super) fn is_broken(conn: &Conn, keyspace: &Keyspace, now: Millis) -> bool {
    conn.watch_broken
        || conn.watched.iter().any(|(db, key, existed)| *existed && !is_alive(keyspace, now, *db, key))
}

impl Watches {
    #[inline]
    pub(super) fn is_empty(&self) -> bool {
        self.keys.is_empty()
    }

    /// Applies `broke_own` after a command. The connection was taken out while the command ran.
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
    /// Aborts the transactions that watch this modified key.
    pub(super) fn touch_key(&mut self, db: usize, key: &[u8]) {
        if self.watches.is_empty() {
            return;
        }
        if let Some(watching) = self.watches.keys.get(&(db, Box::from(key))) {
            let alive = is_alive(&self.keyspace, self.now, db, key);
            abort_watchers(&mut self.conns, &mut self.watches.broke_own, watching, alive);
        }
    }

    /// Aborts the transactions that watch keys of this replaced database.
    pub(super) fn touch_database(&mut self, db: usize) {
        for ((_, key), watching) in self.watches.keys.range(keys_of(db)) {
            let alive = is_alive(&self.keyspace, self.now, db, key);
            abort_watchers(&mut self.conns, &mut self.watches.broke_own, watching, alive);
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
        if let Entry::Vacant(entry) = watching.entry(conn.id) {
            let alive = *entry.insert(is_alive(&node.keyspace, node.now, conn.db, key));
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

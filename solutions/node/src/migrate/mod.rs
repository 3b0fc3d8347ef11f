//! `MIGRATE` as a state machine: sends keys to another node, and deletes them once that node has them.
//!
//! The keys are sent as `RESTORE` commands (`RESTORE-ASKING` in a cluster). Until the reply arrives, a key
//! may exist on both nodes, and a write to the local copy would be lost when that copy is deleted. Redis
//! prevents this by blocking until the last reply arrives. Here the node keeps serving, so it has to protect
//! these *in-flight keys*. Chapter 8 shows where `MIGRATE` fits into [a slot migration][steps]; links to the
//! book work while `cargo workbook start` serves it.
//!
//! Events are methods of [`Migrations`]. Connections, deletions and replies are [`Output`]s for the host.
//!
//! # States
//!
//! Each `MIGRATE` that finds a key is one [`Migration`]. No enum names its states, but it passes through
//! these:
//!
//! 1. **Connecting.** [`Migration::new`] serialises the keys, and [`Migrations::begin`] marks them as in
//!    flight. Unless a connection to the target is cached, [`Output::Connect`] asks the host for one, and the
//!    migration waits for it in `Migrations::running`.
//! 2. **Waiting for replies**, still in `running`. [`Migrations::connected`] sends one pipeline: `AUTH` and
//!    `SELECT` if they are needed, and then a `RESTORE` for each key. If a cached connection closes before
//!    any reply, the migration is sent once more on a new one, because the target may have closed the old one
//!    long ago.
//! 3. **Finished**, after the last reply, a timeout or a lost connection ([`Ended`]). The command's timeout
//!    applies to each step, not to the whole transfer. On [`Output::Finished`], the host deletes the accepted
//!    keys (not with `COPY`), propagates a `DEL` for them, and answers the client with `OK` or the first
//!    error.
//! 4. **Deferred** instead of finished (`Migrations::deferred`), if the target has accepted keys while this
//!    master's writes are paused. Deleting them is a write, so they stay in flight, and the migration
//!    finishes after the pause.
//!
//! After the last reply, the connection is cached in `Migrations::idle` for [`CACHE_TTL`], if there is room.
//!
//! # Invariants
//!
//! - **A migration deletes a key only after the target has accepted it**, because the local copy may
//!   otherwise be the only one. `receive_one` in `transfer.rs` adds a key to `Migration::arrived` when its
//!   `RESTORE` succeeds, unless `AUTH` or `SELECT` has failed and the key may be in the wrong database. The
//!   converse does not hold: after a timeout both nodes may have the key, and [a deleted key can come
//!   back][timeout].
//! - **A write to an in-flight key waits.** The value has already been serialised, so the target would not
//!   get the change. The host asks [`Migrations::conflicts`] before it runs a command, and postpones the
//!   command along with its client's later ones. A blocked client that would write such a key keeps its
//!   position, and is retried afterwards. The check looks up keys in the client's selected database, so it
//!   misses `COPY source destination DB n REPLACE` from another one.
//! - **The local value is authoritative until it is deleted.** So reads are served, and a key that still
//!   exists here gets no `ASK`. A key that expires or is evicted meanwhile is deleted only here, as if
//!   `MIGRATE` had finished a moment earlier.
//!
//! # A write during a migration
//!
//! This is shortened from "An in-flight key blocks writes, but not reads" in
//! `solutions/node/tests/transcripts/migrate.txt`. `mover` and `writer` are clients of the source, 7000. `>`
//! sends commands, `<` reads pending replies, and the comments are added here.
//!
//! ```text
//! 7000> MSET a 1 b 1
//! hold 7001 7000                                        # The target's replies are delayed.
//! mover> MIGRATE 127.0.0.1 7001 a 0 1000  ⇒ (nothing)   # RESTORE is sent, and a is in flight.
//! 7000> GET a; SET b 2                    ⇒ $1 1 +OK    # A read of a and a write to b are served.
//! writer> APPEND a x; PING                ⇒ (nothing)   # APPEND waits, and PING waits behind it.
//! release 7001 7000                                     # The replies arrive, and 7000 deletes a.
//! mover<                                  ⇒ +OK
//! writer<                                 ⇒ :1 +PONG    # APPEND has created a new key.
//! 7001> GET a                             ⇒ $1 1        # The target has the value that was sent.
//! ```
//!
//! These two nodes are not in a cluster. In a migrating slot, the postponed `APPEND` would be routed again,
//! find no key, and be [redirected with `ASK`][ask].
//!
//! # Files and exercises
//!
//! | file | subject |
//! |---|---|
//! | `mod.rs` | the migrations in progress, the in-flight keys and the cache of connections |
//! | `request.rs` | the command's arguments |
//! | `transfer.rs` | one migration: its commands, the target's replies, and the retry |
//! | `node/migrate.rs` (the host) | connections, deletions, and which commands must wait |
//!
//! No decision in this module is an exercise. The learner writes those around it: the redirections during a
//! migration (exercise 8.3), `CLUSTER SETSLOT` (8.5), and the steps of the tool that sends `MIGRATE` (8.7).
//!
//! [steps]: http://localhost:3000/ch08-redirection.html#moving-one-slot
//! [timeout]: http://localhost:3000/ch08-redirection.html#migrate-timeout
//! [ask]: http://localhost:3000/ch08-redirection.html#a-slot-on-the-move
//!
//! # Differences from Redis
//!
//! - The node serves other clients during `MIGRATE`, and delays writes to in-flight keys. Commands that
//!   change the node's role or all of its data (`FLUSHALL`, `SWAPDB`, `REPLICAOF`, `FAILOVER`, `SHUTDOWN`)
//!   wait for the end, and so does a replica's `CLUSTER FAILOVER`.
//! - Inside `MULTI`, the whole node blocks, as Redis does.
//! - Bus packets do not wait. If a slot is lost meanwhile, its keys are still transferred, as if `MIGRATE`
//!   had come first. If this node is demoted by a failover, nothing is deleted, and the client gets the
//!   result of the transfer. In Redis, the `DEL` would be one of the writes that such a failover loses.

mod request;
mod transfer;

use std::collections::{BTreeMap, BTreeSet};

use bytes::BytesMut;
use core_types::{Args, Endpoint, Frame, Millis};
use keyspace::{CommandSpec, Flags};

use crate::effect::ConnId;
pub(crate) use request::Request;
pub(crate) use transfer::{Ended, Migration};

/// How long an idle connection is cached, and the size of the cache (`MIGRATE_SOCKET_CACHE_TTL` and
/// `MIGRATE_SOCKET_CACHE_ITEMS` in Redis's `cluster.c`).
const CACHE_TTL: Millis = Millis::from_secs(10);
const MAX_CACHED: usize = 64;

/// Commands that conflict with every key in flight, because they change the role or whole databases.
const GLOBAL: [&str; 7] = ["flushall", "flushdb", "swapdb", "replicaof", "slaveof", "failover", "shutdown"];

/// The migrations in progress, and the cache of idle connections.
#[derive(Default)]
pub(crate) struct Migrations {
    /// The keys, with their databases, that must not be written.
    in_flight: BTreeSet<(usize, Box<[u8]>)>,
    running: BTreeMap<ConnId, Migration>,
    idle: BTreeMap<Endpoint, Vec<IdleSocket>>,
    /// Finished migrations whose keys cannot be deleted until writes are no longer paused.
    deferred: Vec<Migration>,
    outputs: Vec<Output>,
}

struct IdleSocket {
    conn: ConnId,
    since: Millis,
    /// The database that is selected on the target, if it is known.
    selected_db: Option<i64>,
}

/// A request to the host, which carries out the outputs of an event in order.
pub(crate) enum Output {
    /// Connect to the target, and pass the connection and the migration to [`Migrations::connecting`].
    Connect(Migration),
    Send(ConnId, BytesMut),
    Close(ConnId),
    /// Delete the keys that the target accepted, call [`Migrations::release_keys`], and reply to the client.
    Finished(Migration),
}

impl Migrations {
    /// Starts a migration, on a cached connection if there is one.
    pub(crate) fn begin(&mut self, now: Millis, mut migration: Migration) {
        self.in_flight.extend(migration.keys());
        let Some(socket) = self.idle.get_mut(migration.target()).and_then(Vec::pop) else {
            return self.outputs.push(Output::Connect(migration));
        };
        (migration.reused, migration.selected_db) = (true, socket.selected_db);
        self.connecting(socket.conn, migration);
        self.connected(now, socket.conn);
    }

    /// Assigns a migration to the connection that the host has opened for it.
    pub(crate) fn connecting(&mut self, conn: ConnId, migration: Migration) {
        self.running.insert(conn, migration);
    }

    /// Sends the keys, if the established connection belongs to a migration.
    pub(crate) fn connected(&mut self, now: Millis, conn: ConnId) {
        if let Some(migration) = self.running.get_mut(&conn) {
            self.outputs.push(Output::Send(conn, migration.send(now)));
        }
    }

    /// The driver has written some of the output, or all of it if `is_complete`.
    pub(crate) fn sent(&mut self, now: Millis, conn: ConnId, is_complete: bool) {
        if let Some(migration) = self.running.get_mut(&conn) {
            migration.restart_timeout(now);
            migration.unsent = !is_complete;
        }
    }

    /// Handles the target's replies. After the last one, the connection is cached.
    pub(crate) fn receive(&mut self, now: Millis, conn: ConnId, replies: &[Frame]) {
        let is_over = self.running.get_mut(&conn).is_some_and(|migration| migration.receive(now, replies));
        if is_over && let Some(migration) = self.running.remove(&conn) {
            if self.cached() < MAX_CACHED {
                let socket = IdleSocket { conn, since: now, selected_db: migration.selected_db };
                self.idle.entry(migration.target().clone()).or_default().push(socket);
            } else {
                self.outputs.push(Output::Close(conn));
            }
            self.outputs.push(Output::Finished(migration));
        }
    }

    /// Handles a connection that has closed, has timed out, or could not be established.
    pub(crate) fn lost(&mut self, now: Millis, conn: ConnId, ended: Ended) {
        self.idle.values_mut().for_each(|sockets| sockets.retain(|socket| socket.conn != conn));
        self.idle.retain(|_, sockets| !sockets.is_empty());
        if let Some(mut migration) = self.running.remove(&conn) {
            let retry = migration.retry_or_fail(now, ended);
            self.outputs.push(if retry { Output::Connect(migration) } else { Output::Finished(migration) });
        }
    }

    /// Keeps a finished migration until [`finish_deferred`](Self::finish_deferred).
    pub(crate) fn defer(&mut self, migration: Migration) {
        self.deferred.push(migration);
    }

    pub(crate) fn finish_deferred(&mut self) {
        self.outputs.extend(self.deferred.drain(..).map(Output::Finished));
    }

    /// Allows writes to the keys of a finished migration again.
    pub(crate) fn release_keys(&mut self, migration: &Migration) {
        migration.keys().for_each(|key| _ = self.in_flight.remove(&key));
    }

    pub(crate) fn take_outputs(&mut self) -> Vec<Output> {
        std::mem::take(&mut self.outputs)
    }

    /// Must this command, in database `db`, wait for the keys in flight?
    pub(crate) fn conflicts(&self, db: usize, spec: &CommandSpec, args: Args<'_>) -> bool {
        GLOBAL.contains(&spec.name) || self.writes_key_in_flight(db, spec, args)
    }

    pub(crate) fn writes_key_in_flight(&self, db: usize, spec: &CommandSpec, args: Args<'_>) -> bool {
        self.has_keys_in_flight()
            && spec.flags.contains(Flags::WRITE)
            && spec.key_places(args).any(|index| self.in_flight.contains(&(db, Box::from(&args[index]))))
    }

    pub(crate) fn has_keys_in_flight(&self) -> bool {
        !self.in_flight.is_empty()
    }

    pub(crate) fn has_deferred(&self) -> bool {
        !self.deferred.is_empty()
    }

    /// Is this client waiting for its `MIGRATE`?
    pub(crate) fn has_client(&self, client: ConnId) -> bool {
        self.running.values().chain(&self.deferred).any(|migration| migration.client == client)
    }

    /// Is a migration using this connection?
    pub(crate) fn is_running(&self, conn: ConnId) -> bool {
        self.running.contains_key(&conn)
    }

    /// The number of idle connections (`INFO stats`).
    pub(crate) fn cached(&self) -> usize {
        self.idle.values().map(Vec::len).sum()
    }

    /// The earliest timeout of a migration.
    pub(crate) fn deadline(&self) -> Option<Millis> {
        self.running.values().map(|migration| migration.deadline).min()
    }

    /// The connections whose migration has timed out.
    pub(crate) fn timed_out(&self, now: Millis) -> Vec<ConnId> {
        self.running
            .iter()
            .filter(|(_, migration)| now >= migration.deadline)
            .map(|(conn, _)| *conn)
            .collect()
    }

    /// The connections that have been idle for too long.
    pub(crate) fn expired_sockets(&self, now: Millis) -> Vec<ConnId> {
        let sockets = self.idle.values().flatten();
        sockets.filter(|socket| now.since(socket.since) > CACHE_TTL).map(|socket| socket.conn).collect()
    }
}

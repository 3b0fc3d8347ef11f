//! `MIGRATE` as a state machine: sends keys to another node, and deletes them once that node has them.
//!
//! The keys are sent as `RESTORE` commands over a cached connection. Each key that the target accepts is
//! deleted here, and a `DEL` is propagated.
//!
//! # Concurrent commands
//!
//! Redis blocks until the last reply arrives, with the command's timeout for each step. Here only the client
//! that sent `MIGRATE` waits. So that no write is lost, a command that may write an *in-flight key* is
//! postponed, along with its client's later commands. Reads are served: the local value is authoritative
//! until the key is deleted, and no client is redirected for a key that exists here. A blocked client that
//! would write an in-flight key keeps its position and is retried afterwards. A key that expires or is
//! evicted meanwhile is deleted only here, as if `MIGRATE` had finished a moment earlier.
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

mod socket;

use std::collections::{BTreeMap, BTreeSet};

use core_types::{Args, ArgsBuf, Endpoint, Millis, NodeId, Reply};
use keyspace::{Classes, Event, rdb};

pub(crate) use socket::{Ended, MigrateSocket, Migration};

use crate::cluster::{LinkId, integer_at};
use crate::effect::ConnId;
use crate::node::Node;
use crate::node::conn::Conn;
use crate::table::Call;

/// A key of a database.
type Place = (usize, Box<[u8]>);

/// All that is being moved, and the connections that wait for more.
#[derive(Default)]
pub(crate) struct Migrations {
    /// Keys under way: not to be written.
    under_way: BTreeSet<Place>,
    running: BTreeMap<ConnId, Migration>,
    /// Connections without work, by where they are, with the time of their last.
    idle: BTreeMap<Endpoint, Vec<(ConnId, Millis)>>,
    /// Waiting clients whose turn would have written a key under way: the keys that woke them.
    passed_over: Vec<Place>,
    /// Migrations that are over while writes are suspended: what is to be deleted must wait for the end of
    /// that.
    arrived: Vec<Migration>,
    /// A replica wants our place (`MFSTART`, on this connection): when all keys have arrived.
    pub(super) pause_wanted: Option<(LinkId, NodeId)>,
}

/// Commands that no key under way may outlast: they change whose data these are, or where each is.
const AFTER_ALL: [&str; 7] =
    ["flushall", "flushdb", "swapdb", "replicaof", "slaveof", "failover", "shutdown"];

impl Migrations {
    /// Connections that are kept for the next time (`INFO stats`).
    pub(crate) fn cached(&self) -> usize {
        self.idle.values().map(Vec::len).sum()
    }

    /// Are keys on their way? What is deleted for them belongs before the offset that a replica hears that
    /// asks for our place.
    pub(super) fn is_any_under_way(&self) -> bool {
        !self.under_way.is_empty()
    }
}

/// What `MIGRATE` was asked for.
pub(super) struct Request {
    to: Endpoint,
    db: i64,
    timeout: Millis,
    copy: bool,
    replace: bool,
    /// The `AUTH` that is sent first.
    auth: Option<ArgsBuf>,
    keys: Vec<Box<[u8]>>,
}

/// `MIGRATE host port key|"" db timeout [COPY] [REPLACE] [AUTH password | AUTH2 user password] [KEYS key …]`
pub(crate) fn migrate(node: &mut Node, conn: &mut Conn, args: Args<'_>) {
    let request = match parse(args) {
        Ok(request) => request,
        Err(text) => return conn.encoder().error(&text),
    };
    let alive =
        |key: &[u8]| node.keyspace.db(conn.db).get(key).is_some_and(|entry| !entry.is_expired(node.now));
    let keys: Vec<Box<[u8]>> = request.keys.iter().filter(|key| alive(key)).cloned().collect();
    if keys.is_empty() {
        return conn.encoder().simple("NOKEY");
    }
    if node.propagation.in_unit() {
        node.block_transaction(conn);
    }
    node.blocking.block_until_done(conn, args);
    node.begin_migration(conn.id, conn.db, Request { keys, ..request });
}

fn parse(args: Args<'_>) -> Result<Request, String> {
    const SYNTAX: &str = "ERR syntax error";
    let (mut copy, mut replace, mut auth, mut keys) = (false, false, None, None);
    let mut place = 6;
    while place < args.len() {
        let more = args.len() - 1 - place;
        if args.is(place, "copy") {
            copy = true;
        } else if args.is(place, "replace") {
            replace = true;
        } else if args.is(place, "auth") {
            let password = args.get(place + 1).ok_or(SYNTAX)?;
            auth = Some(ArgsBuf::from_parts([b"AUTH", password]));
            place += 1;
        } else if args.is(place, "auth2") {
            if more < 2 {
                return Err(SYNTAX.into());
            }
            auth = Some(ArgsBuf::from_parts([b"AUTH", &args[place + 1], &args[place + 2]]));
            place += 2;
        } else if args.is(place, "keys") {
            if !args[3].is_empty() {
                return Err(
                    "ERR When using MIGRATE KEYS option, the key argument must be set to the empty string"
                        .into(),
                );
            }
            keys = Some(args.iter().skip(place + 1).map(Box::from).collect());
            break;
        } else {
            return Err(SYNTAX.into());
        }
        place += 1;
    }
    let timeout = integer_at(args, 5)?;
    let db = integer_at(args, 4)?;
    let port = crate::layers::wire::parse_integer(&args[2]).and_then(|port| u16::try_from(port).ok());
    Ok(Request {
        // A port that cannot be is a node that cannot be reached.
        to: Endpoint::new(String::from_utf8_lossy(&args[1]), port.unwrap_or(0)),
        db,
        timeout: if timeout <= 0 { Millis::from_secs(1) } else { Millis(timeout as u64) },
        copy,
        replace,
        auth,
        keys: keys.unwrap_or_else(|| vec![Box::from(&args[3])]),
    })
}

impl Node {
    /// Encodes the keys and sends them.
    fn begin_migration(&mut self, client: ConnId, from_db: usize, request: Request) {
        let restore = if self.cluster.is_some() { "RESTORE-ASKING" } else { "RESTORE" };
        let mut commands: Vec<ArgsBuf> = Vec::new();
        let db = self.keyspace.db(from_db);
        for key in &request.keys {
            let Some(entry) = db.get(key) else { continue };
            let left = entry.expire_at().map_or(0, |at| at.since(self.now).0.max(1));
            let (left, payload) = (left.to_string(), rdb::dump(&entry.value));
            let mut command =
                ArgsBuf::from_parts([restore.as_bytes(), &key[..], left.as_bytes(), &payload[..]]);
            if request.replace {
                command.push(b"REPLACE");
            }
            commands.push(command);
        }
        self.cluster_host.migrations.under_way.extend(request.keys.iter().map(|key| (from_db, key.clone())));
        let mut migration = Migration::new(client, from_db, request, commands);
        migration.on_replica = self.replication.is_replica();
        self.send_migration(migration, true);
    }

    /// True if the command has to wait: it may write a key under way, or what it does concerns them all.
    #[inline]
    pub(crate) fn waits_for_migration(&self, conn: &Conn, call: Call, args: Args<'_>) -> bool {
        !self.cluster_host.migrations.under_way.is_empty() && self.writes_under_way(conn, call, args)
    }

    #[cold]
    fn writes_under_way(&self, conn: &Conn, call: Call, args: Args<'_>) -> bool {
        if call.spec.name == "exec" {
            let Some(transaction) = &conn.transaction else { return false };
            let mut db = conn.db;
            return transaction.commands().any(|args| {
                let Ok(call) = self.config.commands.resolve(args, false) else { return false };
                if call.spec.name == "select" {
                    let chosen = args.get(1).and_then(crate::layers::wire::parse_integer);
                    db = chosen.and_then(|number| usize::try_from(number).ok()).unwrap_or(db);
                }
                self.comes_after(db, call, args)
            });
        }
        conn.transaction.is_none() && self.comes_after(conn.db, call, args)
    }

    fn comes_after(&self, db: usize, call: Call, args: Args<'_>) -> bool {
        let name = call.spec.name;
        AFTER_ALL.contains(&name)
            || (name == "migrate" && self.cluster_host.migrations.pause_wanted.is_some())
            || self.names_under_way(db, call, args)
    }

    fn names_under_way(&self, db: usize, call: Call, args: Args<'_>) -> bool {
        call.spec.flags.contains(keyspace::Flags::WRITE)
            && call.spec.key_places(args).any(|place| self.is_under_way(db, &args[place]))
    }

    fn is_under_way(&self, db: usize, key: &[u8]) -> bool {
        self.cluster_host.migrations.under_way.contains(&(db, Box::from(key)))
    }

    /// A waiting client's turn has come by this key, but its command would write a key under way: later.
    pub(crate) fn pass_over(&mut self, db: usize, command: Args<'_>, woken_by: &Place) -> bool {
        if self.cluster_host.migrations.under_way.is_empty() {
            return false;
        }
        let Ok(call) = self.config.commands.resolve(command, false) else { return false };
        let later = self.names_under_way(db, call, command);
        if later {
            self.cluster_host.migrations.passed_over.push(woken_by.clone());
        }
        later
    }

    /// Does this client wait for keys on their way?
    pub(crate) fn is_migrating(&self, client: ConnId) -> bool {
        let migrations = &self.cluster_host.migrations;
        migrations.running.values().chain(&migrations.arrived).any(|migration| migration.client == client)
    }

    /// The end of a migration: what has arrived is deleted here, the client is answered, and the commands
    /// that waited go on.
    pub(crate) fn finish_migration(&mut self, migration: Migration) {
        if self.arrived_too_early(migration.client) {
            return self.let_wait(migration);
        }
        if self.is_paused() && !migration.arrived.is_empty() && !self.replication.is_replica() {
            // A delete is a write, and writes are suspended.
            return self.cluster_host.migrations.arrived.push(migration);
        }
        for key in &migration.request.keys {
            self.cluster_host.migrations.under_way.remove(&(migration.db, key.clone()));
        }
        if !migration.request.copy && (migration.on_replica || !self.replication.is_replica()) {
            self.delete_arrived(migration.db, &migration.arrived);
        }
        if self.cluster_host.migrations.under_way.is_empty()
            && let Some((link, replica)) = self.cluster_host.migrations.pause_wanted.take()
        {
            self.grant_pause(link, replica);
        }
        let answer = |reply: &mut dyn Reply| match &migration.failure {
            None => reply.simple("OK"),
            Some(text) => reply.error(text),
        };
        if self.has_blocked_transaction() {
            self.resume_transaction(answer);
        } else {
            self.answer_waiting(migration.client, answer);
        }
        self.release_postponed();
        let woken = std::mem::take(&mut self.cluster_host.migrations.passed_over);
        self.blocking.keys_ready(woken);
        self.serve_waiting();
        self.resume_clients();
    }

    fn delete_arrived(&mut self, db: usize, keys: &[Box<[u8]>]) {
        let mut del = ArgsBuf::from_parts(["DEL"]);
        for key in keys {
            // It may have expired meanwhile.
            if self.keyspace.db_mut(db).remove(key).is_some() {
                self.persistence.changes += 1;
                self.on_key_event(Event { class: Classes::GENERIC, name: "del", db, key: key.clone() });
                del.push(key);
            }
        }
        if del.as_args().len() > 1 {
            self.propagate(db, del.as_args());
        }
    }

    /// Time passes: migrations that take too long end, and so do connections that are not needed.
    pub(crate) fn migrate_tick(&mut self) {
        if !self.cluster_host.migrations.arrived.is_empty() && !self.is_paused() {
            let arrived = std::mem::take(&mut self.cluster_host.migrations.arrived);
            arrived.into_iter().for_each(|migration| self.finish_migration(migration));
        }
        let now = self.now;
        let late = |(id, migration): (&ConnId, &Migration)| (now >= migration.deadline).then_some(*id);
        let due: Vec<ConnId> = self.cluster_host.migrations.running.iter().filter_map(late).collect();
        for id in due {
            self.migrate_failed(id, Ended::Silent);
            self.close(id);
        }
    }

    /// When `migrate_tick` is wanted next.
    pub(crate) fn migrate_deadline(&self) -> Option<Millis> {
        self.cluster_host.migrations.running.values().map(|migration| migration.deadline).min()
    }
}

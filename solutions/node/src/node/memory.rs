//! Limits: on the memory of the process, and on what may wait in a client's buffers.
//!
//! # What counts
//!
//! `maxmemory` is compared with what the allocator has handed out, told by the driver's
//! [`Meters`](crate::meters::Meters), less what waits to be sent to replicas: a slow replica must not cost keys, and
//! the deletions would only make its stream longer. The figure of the allocator is the truth. A count of
//! the data set's own would be deterministic, but it would have to follow every change of every value, and
//! would still know nothing of tables that are half empty.

use core_types::{ArgsBuf, LogLevel};
use keyspace::{Classes, CommandSpec, Event, Flags};

use crate::config::{OutputLimit, Policy};
use crate::effect::ConnId;
use crate::layers::offsets::BLOCK;
use crate::layers::trees::{self, OverLimit};
use crate::node::Node;
use crate::node::conn::{Conn, Kind};
use crate::node::upkeep::PARTS;

pub(crate) const OUT_OF_MEMORY: &str = "OOM command not allowed when used memory > 'maxmemory'.";

/// How many keys, and how many microseconds, one command may have to wait for: the time is Redis's with the usual
/// `maxmemory-eviction-tenacity` (`evictionTimeLimitUs` in its `evict.c`).
const EVICT_AT_ONCE: usize = 256;
const EVICT_MICROS: u64 = 500;

/// About how many bytes a block of the log takes beside its own and its place in the list: its count of references.
const BESIDE_A_BLOCK: usize = 32;

/// Commands that are let through although a transaction is open and memory is short.
const NEVER_QUEUED: [&str; 5] = ["discard", "multi", "watch", "quit", "reset"];

/// What came of an attempt to make room.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Room {
    /// There is enough.
    Enough,
    /// Something has gone, which may be enough.
    MayCome,
    /// Too much is used, and nothing can go.
    None,
}

impl Node {
    /// Keeps to `maxmemory`: evicts, and if that does not help, refuses what would need more.
    #[inline]
    pub(crate) fn make_room(&mut self, conn: &Conn, spec: &CommandSpec) -> Result<(), String> {
        if self.config.maxmemory == 0 || self.evict() {
            return Ok(());
        }
        let refused = match &conn.transaction {
            // Queued commands take memory, too.
            Some(queued) if spec.name == "exec" => queued.any(Flags::DENYOOM),
            Some(_) => !NEVER_QUEUED.contains(&spec.name),
            None => spec.flags.contains(Flags::DENYOOM),
        };
        if refused { Err(OUT_OF_MEMORY.into()) } else { Ok(()) }
    }

    /// The same for a command of our master's stream: a replica with a limit of its own keeps to it.
    pub(crate) fn has_room_for(&mut self, spec: &CommandSpec) -> bool {
        self.config.maxmemory == 0 || self.evict() || !spec.flags.contains(Flags::DENYOOM)
    }

    /// Evicts keys while too much memory is used, for a moment at most: the rest is done between commands. False if too
    /// much is used and nothing is left to evict.
    pub(crate) fn evict(&mut self) -> bool {
        if !self.is_over_limit() {
            return true;
        }
        let begun = self.gauges.meters.micros();
        let mut took = 0;
        let mut room = Room::MayCome;
        for _ in 0..EVICT_AT_ONCE {
            room = self.evict_one();
            took = self.gauges.meters.micros().saturating_sub(begun);
            if room != Room::MayCome || took >= EVICT_MICROS {
                break;
            }
        }
        if room == Room::MayCome {
            self.leave_work();
        }
        self.note_latency("eviction-cycle", took);
        room != Room::None
    }

    /// The same as one step of the work that is left.
    pub(crate) fn evict_step(&mut self) -> bool {
        self.evict_one() == Room::MayCome
    }

    /// More memory is used than `maxmemory`, and this node has to see to that now. A replica leaves it to its master, unless
    /// `replica-ignore-maxmemory` is `no`. Within a transaction, no key goes.
    fn is_over_limit(&self) -> bool {
        let limit = self.config.maxmemory;
        let left_to_master = self.replication.is_replica() && self.config.replica_ignore_maxmemory;
        let unsafe_now = self.is_paused() || self.is_loading() || self.propagation.in_unit();
        limit != 0 && !left_to_master && !unsafe_now && self.counted_memory() > limit
    }

    fn evict_one(&mut self) -> Room {
        if !self.is_over_limit() {
            return Room::Enough;
        }
        // What was deleted already comes first: its memory may be all that is needed.
        if self.keyspace.free_some(PARTS) > 0 {
            return Room::MayCome;
        }
        let Policy::Evict { by, volatile } = self.config.maxmemory_policy else { return Room::None };
        let victim = self.keyspace.draw_victim(by, volatile, self.config.maxmemory_samples, self.now);
        let Some((db, key)) = victim else { return Room::None };
        self.keyspace.db_mut(db).delete(&key);
        self.stats.evicted_keys += 1;
        let del = ArgsBuf::from_parts([b"DEL".as_slice(), &key]);
        self.happened(Event { class: Classes::EVICTED, name: "evicted", db, key });
        self.propagate(db, del.as_args());
        Room::MayCome
    }

    /// Closes clients while all of them take more than `maxmemory-clients`: those that take most first.
    pub(crate) fn evict_clients(&mut self) {
        self.conns.crowded = false;
        let Some(limit) = self.config.limit_of_clients() else { return };
        let clients = self.conns.iter().filter(|conn| matches!(conn.kind, Kind::Client));
        let mut clients: Vec<(usize, ConnId, bool)> =
            clients.map(|conn| (conn.memory(), conn.id, conn.no_evict)).collect();
        let mut total: usize = clients.iter().map(|(size, ..)| size).sum();
        clients.sort_unstable();
        for (size, id, _) in clients.into_iter().rev().filter(|(.., stays)| !stays) {
            if total as u64 <= limit {
                return;
            }
            total -= size;
            self.stats.evicted_clients += 1;
            let addr = self.conns.get(id).map_or("", |conn| &conn.addr);
            self.log(LogLevel::Notice, format!("Evicting client: addr={addr} tot-mem={size}"));
            self.drop_now(id);
        }
    }

    /// Notes if a connection takes more than an equal share of what all may take: if all together take too much, one
    /// of them does.
    #[inline]
    pub(crate) fn check_share(&mut self, conn: &Conn) {
        let limit = self.config.limit_of_clients();
        self.conns.crowded |= limit.is_some_and(|limit| (conn.memory() * self.conns.len()) as u64 > limit);
    }

    fn counted_memory(&self) -> u64 {
        self.gauges.meters.used_memory().saturating_sub(self.memory_for_slow_replicas())
    }

    /// What is kept only because replicas have not taken it yet: on their connections, and in the log beyond
    /// the backlog.
    pub(crate) fn memory_for_slow_replicas(&self) -> u64 {
        let log = self.replication.log();
        let beyond = log.map_or(0, |log| log.len().saturating_sub(log.size()));
        let list = log.map_or(0, |log| log.list_size());
        (self.replica_buffers() + beyond + beyond / BLOCK * BESIDE_A_BLOCK + list) as u64
    }

    /// Closes a client for which more waits than it may. What waits is dropped: it would take memory for as
    /// long as the client does not read.
    #[inline]
    pub(crate) fn check_output(&mut self, conn: &mut Conn) {
        let class = match conn.kind {
            // Replication knows what waits for a replica.
            Kind::Replica | Kind::MasterLink | Kind::Sentinel(_) | Kind::Migrate(_) | Kind::Bus(_) => return,
            Kind::Client if conn.subscriptions.is_empty() => 0,
            Kind::Client => 2,
        };
        let OutputLimit { hard, soft, patience } = self.config.client_output_buffer_limit[class];
        let (limit, waiting) = (trees::OutputLimit { hard, soft, patience }, conn.out.len() as u64);
        if conn.over_limit.check(self.now, waiting, &limit).is_some() && !conn.closing {
            let text = format!(
                "Client id={} addr={} scheduled to be closed ASAP for overcoming of output buffer limits.",
                conn.client_id, conn.addr
            );
            self.log(LogLevel::Warning, text);
            self.drop_taken(conn);
        }
    }

    /// Once a second: the limits that only time breaks.
    pub(crate) fn check_all_outputs(&mut self) {
        let late: Vec<ConnId> = self
            .conns
            .iter()
            .filter(|conn| conn.over_limit != OverLimit::default())
            .map(|conn| conn.id)
            .collect();
        for id in late {
            if let Some(conn) = self.conns.take(id) {
                self.finish(conn);
            }
        }
    }

    /// Closes a client that sends more than it may without a whole command in it.
    pub(crate) fn check_input(&mut self, conn: &mut Conn, waiting: usize) -> bool {
        if waiting <= self.config.client_query_buffer_limit || !matches!(conn.kind, Kind::Client) {
            return true;
        }
        let text = format!(
            "Closing client that reached max query buffer length: id={} addr={}",
            conn.client_id, conn.addr
        );
        self.log(LogLevel::Warning, text);
        self.drop_taken(conn);
        false
    }

    /// Closes a connection that is taken out, without its last words.
    pub(crate) fn drop_taken(&mut self, conn: &mut Conn) {
        self.close_taken(conn);
        conn.out = bytes::BytesMut::new();
    }

    /// The same for one that is in its place.
    pub(crate) fn drop_now(&mut self, id: ConnId) {
        if let Some(mut conn) = self.conns.take(id) {
            self.drop_taken(&mut conn);
            self.finish(conn);
        }
    }
}

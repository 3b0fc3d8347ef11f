//! Limits on the memory of the process and on the size of client buffers.
//!
//! # What counts
//!
//! `maxmemory` is compared with the allocator's total, from the driver's [`Meters`](crate::meters::Meters),
//! minus the bytes that wait to be sent: the output for replicas, and the encoded part of a snapshot. A slow
//! replica must not cause evictions, which would only make its stream longer.
//!
//! The total also includes deleted values that are not freed yet, and the old values that a snapshot keeps
//! alive. Their size is unknown, so the node gets rid of them before it evicts a key or refuses a command: it
//! frees the former, and has the snapshot encode the latter. This takes short slices, like eviction, unless a
//! command's admission depends on the result.
//!
//! Counting the data set's size ourselves would be deterministic, but the count would have to follow every
//! change of every value, and would still miss the unused space in tables.

use core_types::{ArgsBuf, LogLevel};
use keyspace::{Classes, CommandSpec, ErrorReply, Event, Flags};

use crate::config::{OutputLimit, Policy};
use crate::effect::ConnId;
use crate::host::Node;
use crate::host::background::PARTS;
use crate::host::conn::{Conn, Kind};
use crate::host::latency_monitor::LatencyEvent;
use crate::layers::offsets::BLOCK_SIZE;
use crate::layers::trees;

pub(crate) const OUT_OF_MEMORY: &str = "OOM command not allowed when used memory > 'maxmemory'.";

/// The maximum keys and microseconds that one command spends on eviction. The time matches Redis's default
/// `maxmemory-eviction-tenacity` (`evictionTimeLimitUs` in `evict.c`).
const EVICT_KEYS: usize = 256;
const EVICT_MICROS: u64 = 500;

/// The approximate size of the reference count of a block in the replication log, in bytes.
const BLOCK_OVERHEAD: usize = 32;

/// Commands that are allowed inside a transaction even when memory is full.
const NEVER_QUEUED: [&str; 5] = ["discard", "multi", "watch", "quit", "reset"];

/// The result of one eviction step.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Eviction {
    /// Memory use is within the limit.
    Enough,
    /// Some memory was freed, which may be enough.
    Freed,
    /// Memory use is over the limit, and nothing can be evicted.
    None,
}

impl Node {
    /// Enforces `maxmemory`: evicts keys, and if that fails, rejects commands that need more memory.
    #[inline]
    pub(crate) fn enforce_maxmemory(&mut self, conn: &Conn, spec: &CommandSpec) -> Result<(), ErrorReply> {
        if self.config.maxmemory == 0 {
            return Ok(());
        }
        let needs_memory = match &conn.transaction {
            // Inside a transaction, even queueing a command takes memory.
            Some(queued) if spec.name == "exec" => queued.any(Flags::DENYOOM),
            Some(_) => !NEVER_QUEUED.contains(&spec.name),
            None => spec.flags.contains(Flags::DENYOOM),
        };
        if self.evict(needs_memory) { Ok(()) } else { Err(OUT_OF_MEMORY.into()) }
    }

    /// Like `enforce_maxmemory`, for a command from our master. Returns false if it must be rejected.
    pub(crate) fn enforce_maxmemory_for_master(&mut self, spec: &CommandSpec) -> bool {
        self.config.maxmemory == 0 || self.evict(spec.flags.contains(Flags::DENYOOM))
    }

    /// Evicts keys for a limited time. Any remaining work is done between commands. Returns false if the
    /// current command `needs_memory`, memory is over the limit, and nothing is left to evict.
    pub(crate) fn evict(&mut self, needs_memory: bool) -> bool {
        if !self.is_over_limit() {
            return true;
        }
        let begun = self.resource_usage.meters.micros();
        let mut steps = 0;
        let (result, took) = loop {
            let result = self.evict_one();
            steps += 1;
            let took = self.resource_usage.meters.micros().saturating_sub(begun);
            let is_spent = steps >= EVICT_KEYS || took >= EVICT_MICROS;
            // Keep going if no later eviction could make up for a write that is wrongly accepted.
            if result != Eviction::Freed || (is_spent && (!needs_memory || self.can_evict_later())) {
                break (result, took);
            }
        };
        if result == Eviction::Freed {
            self.schedule_background_work();
        }
        self.note_latency(LatencyEvent::EvictionCycle, took);
        result != Eviction::None || !needs_memory
    }

    /// One step of background eviction. Returns true if there may be more to do.
    pub(crate) fn evict_step(&mut self) -> bool {
        self.evict_one() == Eviction::Freed
    }

    /// Is memory over `maxmemory`, and may this node evict now? A replica leaves eviction to its master
    /// unless `replica-ignore-maxmemory` is `no`. No key is evicted during a transaction or a load.
    fn is_over_limit(&self) -> bool {
        let limit = self.config.maxmemory;
        let left_to_master = self.replication.is_replica() && self.config.replica_ignore_maxmemory;
        let is_loading = self.is_loading() || self.is_loading_from_master();
        if limit == 0 || left_to_master || is_loading || self.is_paused() || self.propagation.in_unit() {
            return false;
        }
        let used = self.resource_usage.meters.used_memory();
        used > limit && used.saturating_sub(self.uncounted_memory()) > limit
    }

    fn evict_one(&mut self) -> Eviction {
        if !self.is_over_limit() {
            return Eviction::Enough;
        }
        if self.keyspace.free_some(PARTS) > 0 || self.persistence.encode_job_ahead(&mut self.keyspace) {
            return Eviction::Freed;
        }
        let Some((db, key)) = self.draw_victim() else { return Eviction::None };
        self.keyspace.db_mut(db).delete(&key);
        self.stats.evicted_keys += 1;
        let del = ArgsBuf::from_parts([b"DEL".as_slice(), &key]);
        self.on_key_event(Event { class: Classes::EVICTED, name: "evicted", db, key });
        self.propagate(db, del.as_args());
        Eviction::Freed
    }

    /// Will there be a key to evict after the next write?
    fn can_evict_later(&mut self) -> bool {
        matches!(self.config.maxmemory_policy, Policy::Evict { volatile: false, .. })
            || self.draw_victim().is_some()
    }

    fn draw_victim(&mut self) -> Option<(usize, Box<[u8]>)> {
        let Policy::Evict { by, volatile } = self.config.maxmemory_policy else { return None };
        self.keyspace.draw_victim(by, volatile, self.config.maxmemory_samples, self.now)
    }

    /// Enforces `maxmemory-clients`.
    #[inline]
    pub(crate) fn enforce_clients_limit(&mut self) {
        if let Some(limit) = self.config.limit_of_clients()
            && self.conns.clients_memory() as u64 > limit
        {
            self.evict_clients(limit);
        }
    }

    /// Closes clients, largest first, until their total memory is within `limit`.
    #[cold]
    fn evict_clients(&mut self, limit: u64) {
        while self.conns.clients_memory() as u64 > limit
            && let Some((size, id)) = self.conns.pop_evictable()
        {
            self.with_conn(id, |node, conn| node.evict_client(conn, size));
        }
    }

    fn evict_client(&mut self, conn: &mut Conn, size: usize) {
        self.stats.evicted_clients += 1;
        self.log(LogLevel::Notice, format!("Evicting client: addr={} tot-mem={size}", conn.addr));
        self.drop_taken(conn);
    }

    /// The memory that does not count against `maxmemory`.
    pub(crate) fn uncounted_memory(&self) -> u64 {
        let snapshots =
            self.persistence.job_memory(&self.keyspace) + self.replication.whole_snapshots_memory();
        (self.memory_for_slow_replicas() + snapshots) as u64
    }

    /// The memory used by lagging replicas: their output buffers, and the stream beyond the backlog.
    fn memory_for_slow_replicas(&self) -> usize {
        let Some(log) = self.replication.log() else { return self.replica_buffers() };
        // The writes that follow a snapshot wait in the replica's queue, which keeps them when the log is
        // trimmed.
        let waiting = self.replication.replicas().map(|id| self.replication.waiting_for(id) as usize);
        let beyond = waiting.fold(log.len(), usize::max).saturating_sub(log.size());
        self.replica_buffers() + beyond + beyond / BLOCK_SIZE * BLOCK_OVERHEAD + log.list_memory()
    }

    /// The `client-output-buffer-limit` of a normal or Pub/Sub client. Replication enforces that of replicas.
    #[inline]
    fn output_limit(&self, conn: &Conn) -> Option<OutputLimit> {
        let class = if conn.subscriptions.is_empty() { 0 } else { 2 };
        matches!(conn.kind, Kind::Client).then(|| self.config.client_output_buffer_limit[class])
    }

    /// Makes the output buffer discard what would get its client closed anyway, so that one huge reply takes
    /// no more memory than the limits allow. As in Redis, the command still runs to its end.
    #[inline]
    pub(crate) fn limit_output(&self, conn: &mut Conn) {
        conn.out.limit = self.output_limit(conn).and_then(|OutputLimit { hard, .. }| {
            let of_all = self.config.limit_of_clients().filter(|_| !conn.no_evict);
            let lowest = of_all.into_iter().chain((hard > 0).then_some(hard)).min()?;
            usize::try_from(lowest).ok()
        });
    }

    /// Closes a client that exceeds its output buffer limit. The pending output is discarded, because the
    /// client may never read it.
    #[inline]
    pub(crate) fn check_output(&mut self, conn: &mut Conn) {
        let Some(OutputLimit { hard, soft, soft_timeout }) = self.output_limit(conn) else {
            // The client may have become a replica after a reply was discarded.
            if conn.out.has_overflowed() {
                self.drop_taken(conn);
            }
            return;
        };
        let (limit, waiting) = (trees::OutputLimit { hard, soft, soft_timeout }, conn.out.len() as u64);
        let is_over = conn.over_limit.check(self.now, waiting, &limit).is_some();
        if is_over && (!conn.closing || conn.out.has_overflowed()) {
            let text = format!(
                "Client id={} addr={} flags={} omem={waiting} scheduled to be closed ASAP for overcoming of output \
                 buffer limits.",
                conn.client_id,
                conn.addr,
                super::commands::client_flags(conn)
            );
            self.log(LogLevel::Warning, text);
            self.drop_taken(conn);
        } else if conn.out.has_overflowed() {
            // The lower of the two limits was `maxmemory-clients`.
            self.evict_client(conn, conn.memory().max(conn.out.len()));
        }
    }

    /// Closes a client whose unprocessed input exceeds the query buffer limit. Returns false if it did.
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

    /// Closes a connection that is taken out, and discards its pending output.
    pub(crate) fn drop_taken(&mut self, conn: &mut Conn) {
        self.close_taken(conn);
        conn.out.clear();
    }

    /// Like `drop_taken`, for a connection that is in the table.
    pub(crate) fn drop_now(&mut self, id: ConnId) {
        self.with_conn(id, Node::drop_taken);
    }
}

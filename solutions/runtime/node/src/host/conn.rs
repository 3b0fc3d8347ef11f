use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};

use bytes::BytesMut;
use core_types::{Endpoint, Frame, Millis, Offset, Protocol};

use crate::acl::UserId;
use crate::command_buffer::CommandBuffer;
use crate::effect::ConnId;
use crate::host::Node;
use crate::host::blocking::Blocked;
use crate::host::cluster::BusConn;
use crate::host::durability_barrier::Holds;
use crate::host::pubsub::Subscriptions;
use crate::host::sentinel::SentinelConn;
use crate::host::transaction::Transaction;
use crate::layers::redirection::RoutingFlags;
use crate::layers::trees::SoftLimitTimer;
use crate::layers::wire::{CommandDecoder, FrameDecoder};
use crate::output_buffer::{Encoder, OutputBuffer};
use crate::replication::Hello;

/// The purpose of a connection.
#[derive(Debug, Default)]
pub(crate) enum Kind {
    /// A client that sends commands.
    #[default]
    Client,
    /// A replica that receives our replication stream. A reply would corrupt the stream, so it closes the
    /// link.
    Replica,
    /// Our outgoing link to our master.
    MasterLink,
    /// A connection that the sentinel opened.
    Sentinel(Box<SentinelConn>),
    /// A link of the cluster bus.
    Bus(Box<BusConn>),
    /// A connection over which `MIGRATE` sends keys.
    Migrate(Box<ReplyDecoder>),
}

/// Input that has not been executed yet, and the state of its parser.
#[derive(Debug, Default)]
pub(crate) struct Input {
    pub(crate) decoder: CommandDecoder,
    pub(crate) pending: CommandBuffer,
}

/// Decodes the replies of another server on an outgoing connection.
#[derive(Debug, Default)]
pub(crate) struct ReplyDecoder {
    decoder: FrameDecoder,
    buffer: BytesMut,
}

impl ReplyDecoder {
    /// Returns the replies that these bytes complete, and whether a protocol error follows them.
    pub(crate) fn receive(&mut self, data: &[u8]) -> (Vec<Frame>, bool) {
        self.buffer.extend_from_slice(data);
        let mut frames = Vec::new();
        loop {
            match self.decoder.decode(&mut self.buffer) {
                Ok(Some(frame)) => frames.push(frame),
                end => return (frames, end.is_err()),
            }
        }
    }
}

/// Which of a client's commands get a reply (`CLIENT REPLY`).
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum Replies {
    /// Every command gets a reply.
    #[default]
    On,
    /// No command gets a reply.
    Off,
    /// The next command gets no reply.
    SkipNext,
    /// The current command gets no reply.
    Skip,
}

#[derive(Debug, Default)]
pub(crate) struct Conn {
    pub(crate) id: ConnId,
    /// The value of `CLIENT ID`. It increases by one with each connection.
    pub(crate) client_id: u64,
    pub(crate) kind: Kind,
    pub(crate) addr: String,
    pub(crate) local_addr: String,
    /// The address we connected to, for an outgoing connection.
    pub(crate) target: Option<Endpoint>,
    /// The server at the other end has sent its first bytes.
    pub(crate) has_received: bool,
    pub(crate) name: Vec<u8>,
    pub(crate) db: usize,
    pub(crate) protocol: Protocol,
    pub(crate) authenticated: bool,
    /// The ACL user whose permissions apply.
    pub(crate) user: UserId,
    pub(crate) since: Millis,
    /// When bytes were last read or written. `timeout` and the `idle` field of `CLIENT LIST` count from here.
    pub(crate) last_interaction: Millis,
    pub(crate) last_command: &'static str,
    pub(crate) input: Input,
    pub(crate) out: OutputBuffer,
    /// The total number of bytes written so far.
    pub(crate) sent: u64,
    /// The parts of the output that wait for a change to become durable.
    pub(crate) holds: Holds,
    /// Still connecting. Output is held until the connection is established.
    pub(crate) connecting: bool,
    /// The connection is in the node's queue of writers.
    pub(crate) queued: bool,
    /// `Effect::Close` has been requested. Nothing more is read or executed.
    pub(crate) closing: bool,
    /// Commands queued since `MULTI`.
    pub(crate) transaction: Option<Transaction>,
    /// Watched keys: database, name, and whether the key existed at `WATCH`.
    pub(crate) watched: Vec<(usize, Box<[u8]>, bool)>,
    /// A watched key has been modified.
    pub(crate) watch_broken: bool,
    /// The command that the client is blocked in. Later input waits for it.
    pub(crate) blocked: Option<Blocked>,
    /// The next command waits for the end of a pause.
    pub(crate) postponed: bool,
    /// The input waits for its turn, because the node is blocked.
    pub(crate) deferred: bool,
    /// The client has sent `MONITOR`.
    pub(crate) is_monitor: bool,
    /// The client is exempt from client eviction (`CLIENT NO-EVICT`).
    pub(crate) no_evict: bool,
    pub(crate) replies: Replies,
    /// The index in `out` at which the current command's reply begins, after any Pub/Sub messages.
    pub(crate) reply_begins: usize,
    /// Whether the output exceeds the soft limit, and since when.
    pub(crate) over_limit: SoftLimitTimer,
    /// The replication offset after the client's last command. `WAIT` waits for this offset. As in Redis 7.0,
    /// reads also update it. Since Redis 7.2, only propagated commands do.
    pub(crate) last_write_offset: Offset,
    pub(crate) subscriptions: Subscriptions,
    /// The approximate memory, in bytes, of the names of watched keys and subscribed channels.
    pub(crate) names: usize,
    /// This connection's part of [`Conns::clients_memory`].
    pub(crate) counted_memory: usize,
    /// What the client has announced with `REPLCONF`.
    pub(crate) hello: Hello,
    /// The flags set by `ASKING` and `READONLY` in a cluster.
    pub(crate) routing: RoutingFlags,
}

impl Conn {
    /// Does `CLIENT LIST` show this connection? It omits sentinel links, bus links and `MIGRATE` sockets.
    pub(crate) fn is_client(&self) -> bool {
        match self.kind {
            Kind::Client | Kind::Replica | Kind::MasterLink => true,
            Kind::Sentinel(_) | Kind::Bus(_) | Kind::Migrate(_) => false,
        }
    }

    pub(crate) fn is_replica(&self) -> bool {
        matches!(self.kind, Kind::Replica)
    }

    fn is_evictable(&self) -> bool {
        self.counted_memory > 0 && !self.no_evict
    }

    /// Is the peer on this machine? An address that does not parse is the path of a Unix socket.
    pub(crate) fn is_local(&self) -> bool {
        let addr = self.addr.parse::<std::net::SocketAddr>();
        addr.map_or(true, |addr| addr.ip().to_canonical().is_loopback())
    }

    /// The approximate memory of the buffers, queued commands, watches and subscriptions. An argument counts
    /// as soon as its length is known, so that an oversized argument is detected before its data arrives.
    pub(crate) fn memory(&self) -> usize {
        let queued = self.transaction.as_ref().map_or(0, Transaction::size);
        let input = self.input.pending.len().max(self.input.decoder.pending_span().end);
        CONN_OVERHEAD + self.out.capacity() + input + queued + self.names
    }

    /// An encoder for replies in the client's protocol version.
    pub(crate) fn encoder(&mut self) -> Encoder<'_> {
        Encoder::new(&mut self.out, self.protocol)
    }

    /// Is the client blocked, postponed or deferred? Its input is then buffered but not executed.
    pub(crate) fn waits(&self) -> bool {
        self.blocked.is_some() || self.postponed || self.deferred
    }

    /// The position of the end of the output, counted from the start of the connection.
    pub(crate) fn queued_until(&self) -> u64 {
        self.sent + self.out.len() as u64
    }
}

/// The approximate memory for one watched key or subscribed channel. The name is stored twice: in the
/// connection and in the node's index.
pub(crate) fn size_of_name(name: &[u8]) -> usize {
    const BESIDE: usize = 128;
    2 * name.len() + BESIDE
}

/// The approximate size of a [`Conn`] in bytes. Memory estimates use constants instead of `size_of`, because
/// `INFO` shows them. If its length depended on the platform, a simulated network would split it differently,
/// and the same seed would give another run in the browser, which has 32 bits.
const CONN_OVERHEAD: usize = 700;

/// The connection table. Slots are reused, and a generation number tells old and new connections apart.
///
/// While a command runs, its connection is taken out of the table, so that the command can modify both the
/// connection and the node: see [`Node::with_conn`].
#[derive(Debug, Default)]
pub(crate) struct Conns {
    slots: Vec<Slot>,
    free: Vec<u32>,
    /// The connections that `CLIENT LIST` shows, by `CLIENT ID`.
    clients: BTreeMap<u64, ConnId>,
    /// All other connections: see [`Conn::is_client`].
    links: BTreeSet<ConnId>,
    next_client_id: u64,
    /// The memory of all normal and Pub/Sub clients, which `maxmemory-clients` limits.
    clients_memory: usize,
    /// The clients that may be evicted, by their memory. Updating it slows every command, so it exists only
    /// while clients are being evicted.
    evictable: Option<BTreeSet<(usize, ConnId)>>,
    /// How often [`Conns::iter`] has been called.
    scans: Cell<u64>,
}

#[derive(Debug, Default)]
struct Slot {
    generation: u32,
    conn: Option<Box<Conn>>,
}

impl Conns {
    pub(crate) fn open(&mut self, kind: Kind, addr: String, local_addr: String, now: Millis) -> ConnId {
        let slot = self.free.pop().unwrap_or_else(|| {
            self.slots.push(Slot::default());
            (self.slots.len() - 1) as u32
        });
        let entry = &mut self.slots[slot as usize];
        let id = ConnId { slot, generation: entry.generation };
        self.next_client_id += 1;
        let conn = entry.conn.insert(Box::new(Conn {
            id,
            kind,
            client_id: self.next_client_id,
            addr,
            local_addr,
            since: now,
            last_interaction: now,
            last_command: "NULL",
            reply_begins: usize::MAX,
            ..Conn::default()
        }));
        if conn.is_client() {
            self.clients.insert(conn.client_id, id);
        } else {
            self.links.insert(id);
        }
        id
    }

    /// Removes a connection. Returns `None` if it is not open, or is taken out.
    pub(crate) fn remove(&mut self, id: ConnId) -> Option<Box<Conn>> {
        let slot = self.slot_mut(id)?;
        let conn = slot.conn.take()?;
        slot.generation = slot.generation.wrapping_add(1);
        self.free.push(id.slot);
        self.clients.remove(&conn.client_id);
        self.links.remove(&id);
        self.clients_memory -= conn.counted_memory;
        if let Some(evictable) = &mut self.evictable {
            evictable.remove(&(conn.counted_memory, id));
        }
        Some(conn)
    }

    pub(crate) fn get(&self, id: ConnId) -> Option<&Conn> {
        let slot = self.slots.get(id.slot())?;
        if slot.generation == id.generation { slot.conn.as_deref() } else { None }
    }

    pub(crate) fn get_mut(&mut self, id: ConnId) -> Option<&mut Conn> {
        self.slot_mut(id)?.conn.as_deref_mut()
    }

    /// The client with this `CLIENT ID`. Returns `None` if it is taken out.
    pub(crate) fn find_client(&self, client_id: u64) -> Option<&Conn> {
        self.get(*self.clients.get(&client_id)?)
    }

    /// The number of connections that `CLIENT LIST` shows.
    pub(crate) fn client_count(&self) -> usize {
        self.clients.len()
    }

    /// The connections that `CLIENT LIST` omits.
    pub(crate) fn links(&self) -> impl Iterator<Item = &Conn> {
        self.links.iter().filter_map(|id| self.get(*id))
    }

    pub(crate) fn scans(&self) -> u64 {
        self.scans.get()
    }

    /// Visits all connections. There may be many thousands, so a command should use an index if it can.
    pub(crate) fn iter(&self) -> impl Iterator<Item = &Conn> {
        self.scans.update(|scans| scans + 1);
        self.slots.iter().filter_map(|slot| slot.conn.as_deref())
    }

    /// The number of open connections, including any that are taken out.
    pub(crate) fn len(&self) -> usize {
        self.clients.len() + self.links.len()
    }

    pub(crate) fn clients_memory(&self) -> usize {
        self.clients_memory
    }

    /// Updates `clients_memory` after a connection has changed.
    #[inline]
    pub(crate) fn count_memory(&mut self, conn: &mut Conn) {
        // An evicted client stays in the table until its socket is closed, and must not cause another
        // eviction.
        let is_gone = conn.closing && conn.out.is_empty();
        let memory = if matches!(conn.kind, Kind::Client) && !is_gone { conn.memory() } else { 0 };
        let before = std::mem::replace(&mut conn.counted_memory, memory);
        self.clients_memory -= before;
        self.clients_memory += memory;
        if let Some(evictable) = &mut self.evictable {
            update_evictable(evictable, conn, before);
        }
    }

    /// Removes the largest client from those that may be evicted, and returns it with its memory.
    pub(crate) fn pop_evictable(&mut self) -> Option<(usize, ConnId)> {
        if self.evictable.is_none() {
            let clients = self.iter().filter(|conn| conn.is_evictable());
            self.evictable = Some(clients.map(|conn| (conn.counted_memory, conn.id)).collect());
        }
        self.evictable.as_mut()?.pop_last()
    }

    /// Stops tracking the clients that may be evicted, until the next eviction.
    pub(crate) fn forget_evictable(&mut self) {
        self.evictable = None;
    }

    /// Drops `count` bytes that the driver has written. Returns the connection, and whether its output has
    /// reached a new chunk.
    #[inline]
    pub(crate) fn mark_sent(&mut self, now: Millis, id: ConnId, count: usize) -> Option<(&Conn, bool)> {
        let mut conn = self.slot_mut(id)?.conn.take()?;
        let count = count.min(conn.out.front().len());
        conn.sent += count as u64;
        // We acknowledge our offset every second even if our master is dead, so those writes do not count.
        if count > 0 && !matches!(conn.kind, Kind::MasterLink) {
            conn.last_interaction = now;
        }
        let has_next_chunk = conn.out.advance(count);
        self.count_memory(&mut conn);
        Some((self.slots[id.slot()].conn.insert(conn), has_next_chunk))
    }

    fn slot_mut(&mut self, id: ConnId) -> Option<&mut Slot> {
        self.slots.get_mut(id.slot()).filter(|slot| slot.generation == id.generation)
    }
}

/// Moves a connection within [`Conns::evictable`]. `before` is the memory under which it was listed.
#[cold]
fn update_evictable(evictable: &mut BTreeSet<(usize, ConnId)>, conn: &Conn, before: usize) {
    evictable.remove(&(before, conn.id));
    if conn.is_evictable() {
        evictable.insert((conn.counted_memory, conn.id));
    }
}

impl Node {
    /// Takes a connection out of the table for the duration of `work`. Afterwards, checks its limits and
    /// queues its new output. Returns `None` if the connection is closed, or is already taken out.
    #[inline]
    pub(crate) fn with_conn<T>(
        &mut self,
        id: ConnId,
        work: impl FnOnce(&mut Node, &mut Conn) -> T,
    ) -> Option<T> {
        let mut conn = self.conns.slot_mut(id)?.conn.take()?;
        self.limit_output(&mut conn);
        let result = work(self, &mut conn);
        self.finish(&mut conn);
        // The slot has not been reused, because a connection cannot be removed while it is taken out.
        self.conns.slots[id.slot()].conn = Some(conn);
        Some(result)
    }
}

use bytes::{Buf, BytesMut};
use core_types::{Endpoint, Frame, Millis, Offset, Protocol};

use crate::acl::UserId;
use crate::effect::ConnId;
use crate::layers::redirection::RoutingFlags;
use crate::layers::trees::OverLimit;
use crate::layers::wire::{CommandDecoder, Encoder, FrameDecoder};
use crate::node::barrier::Holds;
use crate::node::blocking::Blocked;
use crate::node::cluster::BusConn;
use crate::node::pubsub::Subscriptions;
use crate::node::sentinel::SentinelConn;
use crate::node::transaction::Transaction;
use crate::replication::Hello;

/// What a connection is for.
#[derive(Debug, Default)]
pub(crate) enum Kind {
    /// A client that sends commands.
    #[default]
    Client,
    /// A replica that has asked for our stream. It hears that and nothing else: a reply ends the connection.
    Replica,
    /// Our own link to our master. We opened it.
    MasterLink,
    /// A connection that the sentinel opened.
    Sentinel(Box<SentinelConn>),
    /// A connection between nodes of a cluster.
    Bus(Box<BusConn>),
    /// A connection by which `MIGRATE` sends keys.
    Migrate(Box<crate::node::cluster::MigrateSocket>),
}

/// Bytes received and not yet executed, and how far they are understood.
#[derive(Debug, Default)]
pub(crate) struct Input {
    pub(crate) decoder: CommandDecoder,
    pub(crate) pending: BytesMut,
}

/// What another server answers on a connection that we have opened.
#[derive(Debug, Default)]
pub(crate) struct Answers {
    decoder: FrameDecoder,
    buffer: BytesMut,
}

impl Answers {
    /// The answers that these bytes complete, and whether something follows them that is no answer.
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

/// Which commands of a client are answered: `CLIENT REPLY`.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub(crate) enum Replies {
    /// All of them.
    #[default]
    On,
    /// None.
    Off,
    /// All but the next one.
    SkipNext,
    /// All but this one.
    Skip,
}

/// One connection.
#[derive(Debug, Default)]
pub(crate) struct Conn {
    pub(crate) id: ConnId,
    /// What `CLIENT ID` shows: grows by one with each connection.
    pub(crate) client_id: u64,
    pub(crate) kind: Kind,
    pub(crate) addr: String,
    pub(crate) local_addr: String,
    /// Where it leads to, if we have opened it.
    pub(crate) target: Option<Endpoint>,
    /// Something has arrived on it.
    pub(crate) heard: bool,
    pub(crate) name: Vec<u8>,
    pub(crate) db: usize,
    pub(crate) protocol: Protocol,
    pub(crate) authenticated: bool,
    /// Whose rules its commands are checked against.
    pub(crate) user: UserId,
    pub(crate) since: Millis,
    pub(crate) last_input: Millis,
    pub(crate) last_command: &'static str,
    pub(crate) input: Input,
    /// Bytes to write. What has been written is dropped from the front.
    pub(crate) out: BytesMut,
    /// How many bytes were ever taken from the front of `out`.
    pub(crate) sent: u64,
    /// What of the output waits for a file.
    pub(crate) holds: Holds,
    /// We have asked for it, and it does not stand yet: its output waits.
    pub(crate) connecting: bool,
    /// It is in the node's list of connections to write to.
    pub(crate) queued: bool,
    /// Set once `Effect::Close` is on its way: nothing more is read or executed.
    pub(crate) closing: bool,
    /// Its input was left where it is, since too many replies wait to be written.
    pub(crate) throttled: bool,
    /// Commands queued since `MULTI`.
    pub(crate) transaction: Option<Transaction>,
    /// Watched keys: database, name, and whether it was there when the watch began.
    pub(crate) watched: Vec<(usize, Box<[u8]>, bool)>,
    /// A watched key was written since.
    pub(crate) watch_broken: bool,
    /// A command that waits. What else the client sends waits behind it.
    pub(crate) blocked: Option<Blocked>,
    /// Its next command waits for the end of a pause.
    pub(crate) postponed: bool,
    /// It gets every command that any client sends (`MONITOR`).
    pub(crate) is_monitor: bool,
    /// It shall not be chosen when clients have to go (`CLIENT NO-EVICT`).
    pub(crate) no_evict: bool,
    /// Which of its commands are answered.
    pub(crate) replies: Replies,
    /// Where in `out` the reply to the command that runs begins, behind messages that came meanwhile.
    pub(crate) reply_begins: usize,
    /// Whether its output has been over the soft limit, and since when.
    pub(crate) over_limit: OverLimit,
    /// Where the stream stood after its last command: what `WAIT` waits for. As in Redis 7.0, a read moves
    /// it, too. Since Redis 7.2 only a command that adds to the stream does.
    pub(crate) spoken_at: Offset,
    /// What it listens to.
    pub(crate) subscriptions: Subscriptions,
    /// About how many bytes the names of what it watches and listens to take.
    pub(crate) names: usize,
    /// What it said of itself by `REPLCONF` so far.
    pub(crate) hello: Hello,
    /// In a cluster: what it said by `ASKING` and `READONLY`.
    pub(crate) says: RoutingFlags,
}

impl Conn {
    /// One of those that `CLIENT LIST` shows. Those that the node opens for itself are none: a sentinel's questions, the bus, keys on
    /// their way.
    pub(crate) fn is_client(&self) -> bool {
        match self.kind {
            Kind::Client | Kind::Replica | Kind::MasterLink => true,
            Kind::Sentinel(_) | Kind::Bus(_) | Kind::Migrate(_) => false,
        }
    }

    pub(crate) fn is_replica(&self) -> bool {
        matches!(self.kind, Kind::Replica)
    }

    /// Its peer is on this machine. What is no address is the path of a socket in the file system.
    pub(crate) fn is_local(&self) -> bool {
        let addr = self.addr.parse::<std::net::SocketAddr>();
        addr.map_or(true, |addr| addr.ip().to_canonical().is_loopback())
    }

    /// About how many bytes are there for it alone: its buffers, what it has queued, watches and listens to. An argument
    /// counts from the moment at which its length is known: who announces too much need not send it first.
    pub(crate) fn memory(&self) -> usize {
        let queued = self.transaction.as_ref().map_or(0, Transaction::size);
        let input = self.input.pending.len().max(self.input.decoder.arriving().end);
        size_of::<Conn>() + self.out.capacity() + input + queued + self.names
    }

    /// Writes a reply, in the protocol that the client has chosen.
    pub(crate) fn encoder(&mut self) -> Encoder<'_> {
        Encoder::new(&mut self.out, self.protocol)
    }

    /// It executes nothing at the moment: what it sends waits.
    pub(crate) fn waits(&self) -> bool {
        self.blocked.is_some() || self.postponed
    }

    /// Drops `count` bytes that the driver has written.
    pub(crate) fn mark_sent(&mut self, count: usize) {
        let count = count.min(self.out.len());
        self.out.advance(count);
        self.sent += count as u64;
        if self.out.is_empty() {
            // The room in front, too, can be written to again. Otherwise it would stay behind, and uncounted, when
            // the buffer has to grow.
            let _ = self.out.try_reclaim(self.out.capacity() + 1);
            if self.out.capacity() > KEEP_OUT {
                // One large reply must not hold its memory for the rest of the connection's life.
                self.out = BytesMut::new();
            }
        }
    }

    /// Position in the whole of what this connection was ever given to send.
    pub(crate) fn queued_until(&self) -> u64 {
        self.sent + self.out.len() as u64
    }
}

/// About how many bytes it takes that a connection watches a key or listens to a channel of this name: the name is in two
/// tables, the connection's and the node's.
pub(crate) fn size_of_name(name: &[u8]) -> usize {
    const BESIDE: usize = 128;
    2 * name.len() + BESIDE
}

/// How much empty output buffer a connection may keep, in bytes.
const KEEP_OUT: usize = 64 * 1024;

/// All connections, by a dense index, with a generation that tells a reused index from its past.
///
/// While a connection's input is executed it is taken out, so that a command can change it and the
/// node at the same time; `put_back` returns it.
#[derive(Debug, Default)]
pub(crate) struct Conns {
    slots: Vec<Slot>,
    free: Vec<u32>,
    open: usize,
    next_client_id: u64,
    /// A client has come to take more than its share of `maxmemory-clients`.
    pub(super) crowded: bool,
}

#[derive(Debug, Default)]
struct Slot {
    generation: u32,
    conn: Option<Box<Conn>>,
}

impl Conns {
    pub(crate) fn open(&mut self, addr: String, local_addr: String, now: Millis) -> ConnId {
        let slot = self.free.pop().unwrap_or_else(|| {
            self.slots.push(Slot::default());
            (self.slots.len() - 1) as u32
        });
        let entry = &mut self.slots[slot as usize];
        let id = ConnId { slot, generation: entry.generation };
        self.next_client_id += 1;
        entry.conn = Some(Box::new(Conn {
            id,
            client_id: self.next_client_id,
            addr,
            local_addr,
            since: now,
            last_input: now,
            last_command: "NULL",
            reply_begins: usize::MAX,
            ..Conn::default()
        }));
        self.open += 1;
        id
    }

    /// Forgets a connection. `None` if it was not open (or is taken out right now).
    pub(crate) fn remove(&mut self, id: ConnId) -> Option<Box<Conn>> {
        let slot = self.slot_mut(id)?;
        let conn = slot.conn.take()?;
        slot.generation = slot.generation.wrapping_add(1);
        self.free.push(id.slot);
        self.open -= 1;
        Some(conn)
    }

    pub(crate) fn get(&self, id: ConnId) -> Option<&Conn> {
        let slot = self.slots.get(id.slot())?;
        if slot.generation == id.generation { slot.conn.as_deref() } else { None }
    }

    pub(crate) fn get_mut(&mut self, id: ConnId) -> Option<&mut Conn> {
        self.slot_mut(id)?.conn.as_deref_mut()
    }

    pub(crate) fn take(&mut self, id: ConnId) -> Option<Box<Conn>> {
        self.slot_mut(id)?.conn.take()
    }

    pub(crate) fn put_back(&mut self, conn: Box<Conn>) {
        if let Some(slot) = self.slot_mut(conn.id) {
            slot.conn = Some(conn);
        }
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &Conn> {
        self.slots.iter().filter_map(|slot| slot.conn.as_deref())
    }

    /// How many are open, one that is taken out included.
    pub(crate) fn len(&self) -> usize {
        self.open
    }

    fn slot_mut(&mut self, id: ConnId) -> Option<&mut Slot> {
        self.slots.get_mut(id.slot()).filter(|slot| slot.generation == id.generation)
    }
}

//! A minimal host for the replication state machine: connections, a few commands, and a checksum as data.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};

use bytes::{Buf, Bytes, BytesMut};
use core_types::{Args, Broken, Millis, ReplId, Reply, Rng};
use node::ConnId;
use node::config::Config;
use node::layers::wire::{CommandDecoder, Encoder, Limits};
use node::replication::{Activity, Batch, Client, Context, Hello, Output, Replconf, Replication, Work};
use sim::{Boot, Conn, Host, Input, Io};

const CRON: Millis = Millis(100);

/// A snapshot repeats the checksum this many times, once per cron tick, so that writes can interleave.
const PIECES: usize = 4;

#[derive(Default)]
struct Peer {
    hello: Hello,
    input: BytesMut,
    output: BytesMut,
    /// Close the connection once its output is sent.
    closing: bool,
}

pub(crate) struct Bare {
    pub(crate) replication: Replication,
    /// The data: a checksum over all writes, in their order.
    pub(crate) data: u64,
    config: Config,
    rng: Rng,
    peers: BTreeMap<Conn, Peer>,
    master: Option<Conn>,
    /// The data at the start of the current snapshot, and the number of pieces left.
    saving: Option<(u64, usize)>,
    /// The bytes of the master's snapshot that have arrived so far.
    loading: Option<Vec<u8>>,
    crons: u64,
    next_cron: Millis,
}

fn id_of(conn: Conn) -> ConnId {
    ConnId::new(conn.number())
}

impl Bare {
    pub(crate) fn new(config: Config, boot: &Boot) -> Bare {
        let mut rng = Rng::new(boot.seed);
        let replication = Replication::new(ReplId::random(&mut rng));
        let (peers, next_cron) = (BTreeMap::new(), boot.now);
        Bare {
            replication,
            data: 0,
            config,
            rng,
            peers,
            master: None,
            saving: None,
            loading: None,
            crons: 0,
            next_cron,
        }
    }

    /// A client's write.
    pub(crate) fn write(&mut self, command: Args<'_>, io: &mut Io<'_, '_>) {
        self.run(command);
        self.replication.append(0, command);
        self.end_turn(io);
    }

    fn run(&mut self, command: Args<'_>) {
        let mut hasher = DefaultHasher::new();
        (self.data, command.iter().collect::<Vec<_>>()).hash(&mut hasher);
        self.data = hasher.finish();
    }

    fn enter<T>(&mut self, io: &mut Io<'_, '_>, event: impl FnOnce(&mut Context<'_>) -> T) -> T {
        let activity = Activity { is_saving: self.saving.is_some(), ..Activity::default() };
        let Bare { replication, config, rng, .. } = self;
        let result = event(&mut Context { replication, now: io.now(), config, rng, activity });
        for output in self.replication.take_outputs() {
            self.carry_out(output, io);
        }
        result
    }

    fn carry_out(&mut self, output: Output, io: &mut Io<'_, '_>) {
        match output {
            Output::Log { text, .. } => io.note(text),
            Output::Send(id, bytes) => self.peer(id).output.extend_from_slice(&bytes),
            Output::Close(id) => self.peer(id).closing = true,
            Output::Abort(id) => *self.peer(id) = Peer { closing: true, ..Peer::default() },
            Output::BeginSnapshot => self.saving = Some((self.data, PIECES)),
            Output::Connect(to) => {
                let conn = *self.master.insert(io.connect(&to));
                self.peers.insert(conn, Peer::default());
            }
            Output::SendToMaster(bytes) => {
                if let Some(master) = self.master {
                    self.peer(id_of(master)).output.extend_from_slice(&bytes);
                }
            }
            Output::Disconnect => {
                if let Some(master) = self.master.take() {
                    self.peer(id_of(master)).closing = true;
                }
            }
            Output::BeginLoad => self.loading = Some(Vec::new()),
            Output::Load(bytes) => self.loading.as_mut().expect("a load has begun").extend_from_slice(&bytes),
            Output::DiscardLoad => self.loading = None,
            Output::FinishLoad => {
                let snapshot = self.loading.take().expect("a load has begun");
                self.data = snapshot.as_slice().get_u64();
                assert_eq!(snapshot, self.data.to_be_bytes().repeat(PIECES), "a snapshot arrives whole");
                self.cancel_snapshot(io);
                self.enter(io, |context| context.snapshot_loaded(Ok(0)));
            }
            Output::Apply(bytes) => {
                let batch = self.replication.begin_batch(&bytes);
                self.apply(batch, io);
            }
            // The other outputs concern clients and the cluster, which this host does not have.
            _ => {}
        }
    }

    fn peer(&mut self, id: ConnId) -> &mut Peer {
        let found = self.peers.iter_mut().find(|(conn, _)| id_of(**conn) == id);
        found.expect("replication names only connections that are open").1
    }

    fn apply(&mut self, batch: Option<Batch<'_>>, io: &mut Io<'_, '_>) {
        let Some(mut batch) = batch else { return };
        while batch.has_command() {
            if let Work::Command(_) = self.enter(io, |context| context.read_command(&mut batch)) {
                self.run(batch.command());
            }
        }
        self.enter(io, |context| context.end_batch(batch));
    }

    /// Handles bytes from a replica, or from a client that is starting the replication handshake.
    fn serve(&mut self, conn: Conn, bytes: &[u8], io: &mut Io<'_, '_>) {
        let id = id_of(conn);
        let mut input = std::mem::take(&mut self.peer(id).input);
        input.extend_from_slice(bytes);
        let mut decoder = CommandDecoder::default();
        while let Some(length) = decoder.decode(&input, &Limits::DEFAULT).expect("replicas speak RESP") {
            let args = decoder.args(&input);
            let reply = if args.is(0, "PING") {
                Ok(Some("PONG"))
            } else if args.is(0, "PSYNC") {
                let (addr, hello) = (io.peer_address(conn), self.peer(id).hello.clone());
                let client = Client { conn: id, id: conn.number().into(), addr, hello, has_output: false };
                self.enter(io, |context| context.attach_replica(client, args)).map(|()| None)
            } else if let Ok(Replconf::Ack(Some(offset))) = self.peer(id).hello.replconf(args) {
                self.enter(io, |context| context.replica_acked(id, offset));
                Ok(None)
            } else {
                Ok(Some("OK"))
            };
            let mut encoder = Encoder::new(&mut self.peer(id).output, core_types::Protocol::Resp2);
            match reply {
                Ok(None) => {}
                Ok(Some(status)) => encoder.simple(status),
                Err(text) => encoder.error(&text),
            }
            input.advance(length);
        }
        self.peer(id).input = input;
    }

    fn cancel_snapshot(&mut self, io: &mut Io<'_, '_>) {
        self.saving = None;
        self.enter(io, |context| context.snapshot_cancelled());
    }

    fn cron(&mut self, io: &mut Io<'_, '_>) {
        self.next_cron = io.now() + CRON;
        self.crons += 1;
        if self.crons.is_multiple_of(10) {
            self.enter(io, |context| context.cron());
        }
        match self.saving {
            None => self.enter(io, |context| context.start_due_snapshot()),
            Some(_) if !self.replication.needs_snapshot() => self.cancel_snapshot(io),
            Some((_, 0)) => {
                self.saving = None;
                self.enter(io, |context| context.snapshot_complete());
            }
            Some((data, left)) => {
                self.saving = Some((data, left - 1));
                self.enter(io, |context| context.snapshot_piece(Bytes::copy_from_slice(&data.to_be_bytes())));
            }
        }
    }

    /// Alternates between ending the state machine's turn and sending output, until both have no work.
    fn end_turn(&mut self, io: &mut Io<'_, '_>) {
        loop {
            while self.replication.wants_turn() {
                self.enter(io, |context| context.end_turn());
            }
            let mut waiting = self.peers.iter_mut().filter(|(_, peer)| !peer.output.is_empty());
            let written = waiting.find_map(|(conn, peer)| {
                let count = io.write(*conn, &peer.output);
                peer.output.advance(count);
                (count > 0).then_some((id_of(*conn), count))
            });
            let Some((id, count)) = written else { break };
            self.enter(io, |context| context.replica_sent(id, count));
        }
        self.peers.retain(|conn, peer| {
            let is_over = peer.closing && peer.output.is_empty();
            if is_over {
                io.close(*conn);
            }
            !is_over
        });
    }
}

impl Host for Bare {
    fn handle(&mut self, input: Input<'_>, io: &mut Io<'_, '_>) {
        match input {
            Input::Start => {
                if let Some(master) = self.config.replicaof.clone() {
                    self.enter(io, |context| context.start_as_replica(master));
                }
            }
            Input::Accepted { conn, .. } => _ = self.peers.insert(conn, Peer::default()),
            Input::Connected { .. } => self.enter(io, |context| context.link_connected()),
            Input::Refused { conn, why } => {
                self.peers.remove(&conn);
                self.master = None;
                self.enter(io, |context| context.link_failed(why));
            }
            Input::Received { conn, bytes } if self.master == Some(conn) => {
                let batch = self.enter(io, |context| context.receive_from_master(bytes));
                self.apply(batch, io);
            }
            Input::Received { conn, .. } if self.peer(id_of(conn)).closing => {}
            Input::Received { conn, bytes } => self.serve(conn, bytes, io),
            Input::Closed { conn } => {
                self.peers.remove(&conn);
                match self.master.take_if(|master| *master == conn) {
                    Some(_) => self.enter(io, |context| context.link_closed()),
                    None => self.enter(io, |context| context.replica_closed(id_of(conn))),
                }
            }
            Input::Writable { .. } => {}
            Input::Tick => {
                if io.now() >= self.next_cron {
                    self.cron(io);
                }
                self.enter(io, |context| context.tick());
            }
        }
        self.end_turn(io);
    }

    fn next_deadline(&self) -> Option<Millis> {
        self.replication.next_deadline(&self.config).into_iter().chain([self.next_cron]).min()
    }

    fn check_invariants(&self) -> Result<(), Broken> {
        self.replication.check_invariants()
    }
}

//! Commands that block the whole node while they wait for the disk or for another node, as they do in Redis.
//!
//! These are `MIGRATE`, `SAVE`, `FLUSHALL` with save points, `CONFIG REWRITE`, `ACL LOAD`, `ACL SAVE`,
//! `CLUSTER SAVECONFIG`, `DEBUG RELOAD`, `DEBUG LOADAOF`, and an operator's changes to a sentinel. Nothing
//! else runs until such a command ends, and only then do monitors see it.
//!
//! The final save of a [shutdown](super::shutdown) blocks the node in the same way, until it exits or the
//! save fails.
//!
//! `FLUSHALL` needs no result from the disk, so the rest of its transaction runs before the node blocks. Its
//! file is encoded by then, and the [durability barrier](super::durability_barrier) holds all output from the
//! `FLUSHALL` on, so no client can tell.
//!
//! Redis simply waits in a system call. The node does no I/O itself, so it returns to its driver, and defers
//! every event that the command does not need:
//!
//! ```text
//!  command ─┐                      ┌─ reply ─ rest of its transaction ─┐
//!           └─ disk or target ─────┘                                   │
//!  other events: ───▶ queued in order ─────────────────────────────────┴─▶ those events, the timers, and
//!                                                                          the client's next command
//! ```
//!
//! Meanwhile only files, snapshots and `MIGRATE` connections make progress. The cluster bus is silent, so a
//! node that is blocked for longer than `cluster-node-timeout` is considered failed.
//!
//! The driver reads once from each connection, and then waits ([`Node::accepts_input`]). So the queue stays
//! short, and every connection gets its turn between two blocking commands. Redis runs a client's whole
//! pipeline first, but here a long row of `MIGRATE`s does not delay the bus by more than one per client.

use std::collections::VecDeque;

use bytes::BytesMut;
use core_types::{Args, ArgsBuf, Protocol};
use keyspace::ErrorReply;

use crate::effect::{ConnId, ConnectError};
use crate::host::Node;
use crate::host::conn::{Conn, Kind, Replies};
use crate::layers::wire::Encoder;
use crate::reply::ReplyExt;
use crate::table::Call;

/// The command that blocks the node, if any, and the events that wait for it.
#[derive(Default)]
pub(super) struct BlockedNode {
    block: Option<Box<Block>>,
    events: VecDeque<Event>,
    /// The number of blocks that have ended.
    ended: u64,
}

#[derive(Default)]
struct Block {
    /// The client that sent the command; `None` for our master, and after a failed final save.
    client: Option<ConnId>,
    /// The node waits for the file of a `FLUSHALL` that has already run.
    is_for_flushall: bool,
    command: Option<Unfinished>,
    /// The `EXEC` of the command's transaction.
    exec: Option<Unfinished>,
    /// The commands of its transaction that have not run yet.
    rest: Option<std::vec::IntoIter<ArgsBuf>>,
    /// The client has turned replies off.
    mute: bool,
    /// The reply, once the command has ended.
    reply: Option<BytesMut>,
}

/// A command that is counted in the statistics, and shown to the monitors, when it ends.
struct Unfinished {
    call: Call,
    args: ArgsBuf,
    /// In microseconds.
    started_at: u64,
}

/// An event that is deferred while the node is blocked.
pub(super) enum Event {
    Received(ConnId, Box<[u8]>),
    Connected(ConnId, Box<str>),
    ConnectFailed(ConnId, ConnectError, Box<str>),
    EndOfInput(ConnId),
    Closed(ConnId),
    /// A signal has scheduled a shutdown.
    Signal,
    /// Our master's snapshot is on disk, so its stream may be applied.
    SyncFileDone,
    Tick,
}

impl BlockedNode {
    /// Is this the client whose command blocks the node?
    #[inline]
    pub(super) fn is_blocked_by(&self, id: ConnId) -> bool {
        self.block.as_ref().is_some_and(|block| block.client == Some(id))
    }

    /// If this command, or one in this `EXEC`, has just blocked the node, keeps it until it ends, and returns
    /// true.
    #[inline]
    pub(super) fn keep_command(&mut self, call: Call, args: Args<'_>, started_at: u64) -> bool {
        let Some(block) = &mut self.block else { return false };
        let slot = if call.spec.name == "exec" { &mut block.exec } else { &mut block.command };
        if slot.is_some() {
            return false;
        }
        *slot = Some(Unfinished { call, args: args.to_buf(), started_at });
        true
    }

    /// Keeps the rest of the transaction whose command has just blocked the node.
    pub(super) fn keep_transaction(&mut self, rest: std::vec::IntoIter<ArgsBuf>) {
        if let Some(block) = &mut self.block {
            block.rest = Some(rest);
        }
    }
}

impl Node {
    /// True while a command or the final save blocks the whole node.
    #[inline]
    pub fn is_blocked(&self) -> bool {
        self.blocked.block.is_some() || self.persistence.is_exiting()
    }

    /// Should the driver accept new connections? Not during the final save, when they would only use up the
    /// file descriptors, and a client beyond `maxclients` would get a reply.
    pub fn accepts_connections(&self) -> bool {
        !self.persistence.is_exiting()
    }

    /// How often the node has been blocked and has resumed. When this changes, the driver should ask again
    /// whether the node accepts [input](Node::accepts_input) and [connections](Node::accepts_connections).
    pub fn blocks_ended(&self) -> u64 {
        self.blocked.ended
    }

    /// Should the driver read from this connection? Not while its earlier input waits for a blocked node.
    ///
    /// Unread replies are no reason to stop reading, because a client may write a whole pipeline before it
    /// reads. As in Redis, only `client-output-buffer-limit` and `maxmemory-clients` bound them.
    pub fn accepts_input(&self, id: ConnId) -> bool {
        self.conns.get(id).is_none_or(|conn| !conn.deferred)
    }

    /// Blocks the node until [`unblock_node`](Self::unblock_node) delivers the current command's result.
    pub(super) fn block_node(&mut self, conn: &mut Conn) {
        let mute = conn.replies != Replies::On;
        self.blocked.block = Some(Box::new(Block { client: Some(conn.id), mute, ..Block::default() }));
        conn.deferred = true;
    }

    /// Blocks the node if the file of a `FLUSHALL` is being saved. `conn` is `None` for our master.
    #[inline]
    pub(super) fn block_for_flushall(&mut self, conn: Option<&mut Conn>) {
        if self.persistence.pending_flushall().is_none() || self.is_blocked() {
            return;
        }
        let client = conn.map(|conn| {
            conn.deferred = true;
            conn.id
        });
        self.blocked.block = Some(Box::new(Block { client, is_for_flushall: true, ..Block::default() }));
    }

    /// Ends the block of a `FLUSHALL`, but not that of a later command in its transaction, such as `MIGRATE`.
    pub(super) fn unblock_after_flushall(&mut self) {
        if self.blocked.block.as_ref().is_some_and(|block| block.is_for_flushall) {
            // The reply is in the client's output already.
            self.unblock_node_with(BytesMut::new());
        }
    }

    /// Resumes the node at the end of the current event, because its final save has failed.
    pub(super) fn unblock_after_final_save(&mut self) {
        self.blocked.block = Some(Box::new(Block { reply: Some(BytesMut::new()), ..Block::default() }));
    }

    /// Ends the blocking command with `+OK` or an error. The node resumes at the end of the current event.
    pub(super) fn unblock_node(&mut self, result: Result<(), impl Into<ErrorReply>>) {
        let mut reply = BytesMut::new();
        Encoder::new(&mut reply, Protocol::Resp2).done(result);
        self.unblock_node_with(reply);
    }

    /// Like `unblock_node`, with an encoded reply.
    pub(super) fn unblock_node_with(&mut self, reply: BytesMut) {
        if let Some(block) = &mut self.blocked.block {
            block.reply = Some(reply);
        }
    }

    /// If the blocking command has ended, replies to it, and runs the rest of its transaction or of our
    /// master's stream.
    #[inline]
    pub(super) fn end_block(&mut self) -> bool {
        let Some(block) = self.blocked.block.take_if(|block| block.reply.is_some()) else { return false };
        self.blocked.ended += 1;
        // The connection still exists even if its peer has closed it, because close events are deferred too.
        let client = block.client;
        match client {
            Some(id) => _ = self.with_conn(id, |node, conn| node.resume_client(conn, *block)),
            None if block.is_for_flushall => self.apply_stream(&[]),
            None => {}
        }
        if !self.is_blocked() {
            self.queue_next_turn(client);
        }
        true
    }

    #[cold]
    fn resume_client(&mut self, conn: &mut Conn, block: Block) {
        let begin = conn.out.len();
        conn.out.extend_from_slice(&block.reply.unwrap_or_default());
        if let Some(command) = block.command {
            self.finish_command(conn, &command, begin);
        }
        if let Some(rest) = block.rest {
            self.run_queue(conn, rest);
        }
        if block.mute {
            conn.out.truncate(begin);
        }

        // Another command of the transaction has blocked the node.
        if let Some(again) = &mut self.blocked.block {
            again.mute = block.mute;
            again.exec = block.exec;
            return;
        }

        if let Some(exec) = block.exec {
            // An error among its replies does not make `EXEC` fail, so none of them is passed as its reply.
            self.finish_command(conn, &exec, conn.out.len());
        }
        self.after_command(conn);
    }

    /// Counts a command that has ended, and shows it to the monitors. `begin` is its reply's index in the
    /// output.
    fn finish_command(&mut self, conn: &mut Conn, command: &Unfinished, begin: usize) {
        let took = self.resource_usage.lap(command.started_at);
        self.record_command(conn, command.call, command.args.as_args(), begin, took);
        self.show_to_monitors(conn, command.call.spec, command.args.as_args());
    }

    /// Queues the timers, and then the client's remaining input, behind the events of all other connections.
    #[cold]
    fn queue_next_turn(&mut self, client: Option<ConnId>) {
        let is_own = |event: &Event| matches!(event, Event::Received(id, _) | Event::EndOfInput(id) | Event::Closed(id) if Some(*id) == client);
        let events = &mut self.blocked.events;
        let own: VecDeque<Event>;
        (own, *events) = events.drain(..).partition(is_own);
        events.push_back(Event::Tick);
        events.extend(client.map(|id| Event::Received(id, Box::default())));
        events.extend(own);
    }

    /// Handles the deferred events, until one of them blocks the node again.
    #[cold]
    pub(super) fn handle_deferred(&mut self) {
        let now = self.now;
        self.resume_clients();
        while !self.is_blocked()
            && let Some(event) = self.blocked.events.pop_front()
        {
            match event {
                Event::Received(id, data) => {
                    self.conns.get_mut(id).into_iter().for_each(|conn| conn.deferred = false);
                    self.receive(now, id, &data);
                }
                Event::Connected(id, addr) => self.connected(now, id, &addr),
                Event::ConnectFailed(id, error, why) => self.not_connected(now, id, error, &why),
                Event::EndOfInput(id) => {
                    self.close(id);
                    self.end_event();
                }
                Event::Closed(id) => self.closed(now, id),
                Event::Signal => {
                    self.handle_signal();
                    self.end_event();
                }
                Event::SyncFileDone => self.in_replication(|context| context.start_stream()),
                Event::Tick => {
                    // After a stall, the sockets hold input that the timeouts must not overtake. The driver's
                    // own tick follows when it has read them.
                    if !self.timers.note_tick(now) {
                        self.tick(now);
                    }
                    // The driver cannot end the turn if the next event blocks the node again.
                    self.end_turn(now);
                }
            }
        }
    }

    /// Must this connection's events be deferred?
    #[inline]
    pub(super) fn must_wait(&self, id: ConnId) -> bool {
        self.is_blocked() && !self.conns.get(id).is_some_and(|conn| matches!(conn.kind, Kind::Migrate(_)))
    }

    /// Defers an event until the node is no longer blocked.
    #[cold]
    pub(super) fn defer(&mut self, event: Event) {
        if let Event::Received(id, _) = event
            && let Some(conn) = self.conns.get_mut(id)
        {
            conn.deferred = true;
        }
        self.blocked.events.push_back(event);
    }
}

//! One attached replica, as its master sees it.

use std::collections::VecDeque;

use bytes::Bytes;
use core_types::{Millis, Offset};

use super::{Client, Context, Output, Replication};
use crate::effect::ConnId;
use crate::layers::one_replica::{Attachment, Phase};
use crate::layers::trees::OverLimit;

pub(super) struct Replica {
    pub(super) client: Client,
    pub(super) attachment: Attachment,
    /// When it asked for the stream.
    pub(super) asked_at: Millis,
    /// When it last took bytes.
    pub(super) progress_at: Millis,
    /// What is to be handed to the connection next, before more is read from the log.
    pub(super) queue: VecDeque<Bytes>,
    /// How many bytes its connection was handed, and how many of them have left.
    pub(super) handed: u64,
    pub(super) sent: u64,
    pub(super) payload: Payload,
    pub(super) over_limit: OverLimit,
    /// It asked by the old `SYNC`, which knows no `+FULLRESYNC` and never acknowledges.
    pub(super) old_sync: bool,
}

/// How much of a snapshot is still on its way to a replica.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Payload {
    /// Nothing: there is none, or it is through.
    None,
    /// It is made and handed to the connection at the same time.
    Streamed,
    /// So many bytes at the front of the queue belong to it.
    Queued(usize),
    /// The connection has all of it. It is through when so many bytes have been sent.
    EndsAt(u64),
}

impl Replica {
    pub(super) fn new(client: Client, attachment: Attachment, now: Millis) -> Replica {
        Replica {
            client,
            attachment,
            asked_at: now,
            progress_at: now,
            queue: VecDeque::new(),
            handed: 0,
            sent: 0,
            payload: Payload::None,
            over_limit: OverLimit::default(),
            old_sync: false,
        }
    }

    pub(super) fn conn(&self) -> ConnId {
        self.client.conn
    }

    /// Hands bytes to its connection.
    pub(super) fn send(&mut self, bytes: Bytes, outputs: &mut Vec<Output>) {
        self.handed += bytes.len() as u64;
        outputs.push(Output::Send(self.conn(), bytes));
    }

    /// Queues what the layer has for this replica.
    pub(super) fn enqueue(&mut self, decide: impl FnOnce(&mut Attachment, &mut Vec<Bytes>)) {
        let mut out = Vec::new();
        decide(&mut self.attachment, &mut out);
        self.queue.extend(out);
    }

    /// How many bytes wait on its connection.
    pub(super) fn unsent(&self) -> usize {
        self.handed.saturating_sub(self.sent) as usize
    }

    pub(super) fn queued(&self) -> usize {
        self.queue.iter().map(Bytes::len).sum()
    }

    /// Nothing waits for its connection to take it.
    pub(super) fn has_taken_all(&self) -> bool {
        self.unsent() == 0 && self.queue.is_empty()
    }

    /// It has got its snapshot, or needs none.
    pub(super) fn has_snapshot(&self) -> bool {
        matches!(self.attachment.phase(), Phase::AwaitAck | Phase::Online)
    }

    /// How far it is, in Redis's words.
    pub(super) fn state_word(&self) -> &'static str {
        match self.attachment.phase() {
            // A snapshot with an EOF delimiter is made and sent at the same time.
            Phase::Sending if !self.attachment.eof() => "send_bulk",
            Phase::WaitSnapshot | Phase::Snapshotting | Phase::Sending => "wait_bgsave",
            Phase::AwaitAck | Phase::Online => "online",
        }
    }
}

impl Replication {
    pub(super) fn replica(&self, id: ConnId) -> Option<&Replica> {
        self.replicas.iter().find(|replica| replica.conn() == id)
    }

    pub(super) fn replica_mut(&mut self, id: ConnId) -> Option<&mut Replica> {
        self.replicas.iter_mut().find(|replica| replica.conn() == id)
    }

    /// True from a client's `PSYNC` until its connection is to be closed.
    pub fn is_attached(&self, id: ConnId) -> bool {
        self.replica(id).is_some()
    }

    /// Up to where this replica has been handed the stream; `None` while it waits for a snapshot.
    pub fn cursor(&self, id: ConnId) -> Option<Offset> {
        self.fanout.at(id)
    }

    /// How many bytes of the stream wait for this replica and are not on its connection yet.
    pub fn waiting_for(&self, id: ConnId) -> u64 {
        let Some(replica) = self.replica(id) else { return 0 };
        let snapshot = if let Payload::Queued(left) = replica.payload { left } else { 0 };
        let taken = replica.queued().saturating_sub(snapshot) + replica.attachment.held_bytes();
        taken as u64 + self.log.as_ref().map_or(0, |log| self.fanout.behind(id, log.end()))
    }
}

impl Context<'_> {
    /// A replica's connection has ended, or the host closes it.
    pub fn replica_closed(&mut self, id: ConnId) {
        let replication = &mut *self.replication;
        let Some(at) = replication.replicas().position(|known| known == id) else { return };
        let replica = replication.replicas.remove(at);
        replication.fanout.detach(id);
        replication.acks.detach(id);
        if let Some(outgoing) = &mut replication.outgoing {
            outgoing.forget(id);
        }
        if replication.replicas.is_empty() {
            replication.alone_since = self.now;
        }
        replication.turn.feed = true;
        replication.turn.acked = true;
        self.warn(format!("Connection with replica {} lost.", replica.client.name()));
    }

    pub(super) fn close_replica(&mut self, id: ConnId) {
        self.replica_closed(id);
        self.ask(Output::Close(id));
    }
}

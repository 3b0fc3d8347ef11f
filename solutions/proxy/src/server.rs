//! A link to one server of a pool, and whose answers it owes.

use std::collections::VecDeque;

use bytes::BytesMut;
use core_types::{Millis, Protocol};

use crate::LinkId;
use crate::failure::Failure;
use crate::reply::Scanner;

/// A server that owes so many bytes of commands is fed no more: the clients that want it wait.
const UNSENT: usize = 16 * 1024 * 1024;

#[derive(Default)]
pub(crate) struct Server {
    pub(crate) pool: usize,
    /// Its index in the pool.
    pub(crate) place: usize,
    /// What is spoken on the link: the answers have the types that the clients expect.
    pub(crate) protocol: Protocol,
    pub(crate) link: Option<LinkId>,
    /// The link stands; until then what is to be sent waits.
    pub(crate) connected: bool,
    pub(crate) out: BytesMut,
    /// It stands in the list of those with something to write.
    pub(crate) queued: bool,
    pub(crate) input: BytesMut,
    pub(crate) scanner: Scanner,
    /// The current reply is too large for its client, and is discarded as it arrives.
    pub(crate) discarding: bool,
    /// Whose answer comes next.
    pub(crate) tickets: VecDeque<Ticket>,
}

/// An answer that a server owes.
#[derive(Clone, Copy)]
pub(crate) struct Ticket {
    pub(crate) requester: Requester,
    /// When it was asked.
    pub(crate) since: Millis,
}

#[derive(Clone, Copy)]
pub(crate) enum Requester {
    /// Part `part` of command `number` of a client.
    Client { client: LinkId, number: u64, part: u32 },
    /// The proxy itself, before anything else; what it means if the server refuses.
    Greeting(Failure<'static>),
}

impl Server {
    pub(crate) fn new(pool: usize, place: usize, protocol: Protocol) -> Server {
        Server { pool, place, protocol, ..Server::default() }
    }

    /// May more be asked of it?
    pub(crate) fn has_room(&self) -> bool {
        self.out.len() < UNSENT
    }

    /// Forgets the link. The answers it owed are returned.
    pub(crate) fn unlink(&mut self) -> VecDeque<Ticket> {
        self.link = None;
        self.connected = false;
        self.out = BytesMut::new();
        self.input = BytesMut::new();
        self.discarding = false;
        self.scanner = Scanner::default();
        std::mem::take(&mut self.tickets)
    }
}

//! A link to one server of a pool, and its in-flight requests.

use std::collections::VecDeque;

use bytes::BytesMut;
use core_types::{Millis, Protocol};

use crate::LinkId;
use crate::failure::Failure;
use crate::reply::Scanner;

/// When a server has this many bytes of unsent commands, the clients that send to it are paused.
const MAX_UNSENT: usize = 16 * 1024 * 1024;

#[derive(Default)]
pub(crate) struct Server {
    pub(crate) pool: usize,
    /// The server's index in its pool.
    pub(crate) position: usize,
    /// The link's protocol, which matches that of the clients who use it.
    pub(crate) protocol: Protocol,
    pub(crate) link: Option<LinkId>,
    /// True once the link is established. Until then, output is buffered.
    pub(crate) connected: bool,
    pub(crate) out: BytesMut,
    /// True while the link is in `Proxy::writers`.
    pub(crate) queued: bool,
    pub(crate) input: BytesMut,
    pub(crate) scanner: Scanner,
    /// The current reply is too large for its client, and is discarded as it arrives.
    pub(crate) discarding: bool,
    /// The in-flight requests, oldest first.
    pub(crate) tickets: VecDeque<Ticket>,
}

/// An in-flight request.
#[derive(Clone, Copy)]
pub(crate) struct Ticket {
    pub(crate) requester: Requester,
    /// When the request was queued.
    pub(crate) since: Millis,
}

#[derive(Clone, Copy)]
pub(crate) enum Requester {
    /// Part `part` of command `number` of a client.
    Client { client: LinkId, number: u64, part: u32 },
    /// A handshake command from the proxy, with the failure to report if the server refuses it.
    Handshake(Failure<'static>),
}

impl Server {
    pub(crate) fn new(pool: usize, position: usize, protocol: Protocol) -> Server {
        Server { pool, position, protocol, ..Server::default() }
    }

    /// True if the output buffer is below its limit.
    pub(crate) fn has_capacity(&self) -> bool {
        self.out.len() < MAX_UNSENT
    }

    /// Resets the link, and returns its in-flight requests.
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

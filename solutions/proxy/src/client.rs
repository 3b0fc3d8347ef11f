//! A client's connection, which returns replies in the order of its commands.

use std::collections::VecDeque;

use bytes::{Bytes, BytesMut};
use core_types::{Frame, Protocol};
use node::layers::sharding::{Join, Part, join};
use node::layers::wire::CommandDecoder;

use crate::buffer::consume;
use crate::frames::{read, write};
use crate::server::Server;

/// The proxy stops reading from a client that has this many commands in flight.
const UNDER_WAY: usize = 4096;

/// The proxy stops reading from a client that has this many bytes of unread replies.
const UNREAD: usize = 1024 * 1024;

#[derive(Default)]
pub(crate) struct Client {
    pub(crate) pool: usize,
    /// The number that `CLIENT ID` returns.
    pub(crate) id: i64,
    /// The name from `CLIENT SETNAME`.
    pub(crate) name: Vec<u8>,
    /// The protocol chosen with `HELLO`. Commands are sent over server links with the same protocol.
    pub(crate) protocol: Protocol,
    pub(crate) decoder: CommandDecoder,
    /// The received bytes of an incomplete command.
    pub(crate) input: BytesMut,
    pub(crate) out: BytesMut,
    /// An offset in `out` at which a reply ends: the output can be cut there without breaking the protocol.
    reply_boundary: usize,
    /// Bytes of replies that wait for an earlier reply, or for their other parts.
    held: usize,
    /// The last server whose full queue this client has added to.
    pub(crate) full_server: Option<usize>,
    /// True while the client is in `Proxy::writers`.
    pub(crate) queued: bool,
    /// True if the client has sent the pool's password, or none is needed.
    pub(crate) authenticated: bool,
    /// No more commands are accepted. The connection closes after the last reply.
    pub(crate) leaving: bool,
    /// The driver has been asked to close the connection.
    pub(crate) closing: bool,
    /// The driver has been told to stop reading from this client.
    pub(crate) paused: bool,
    /// The commands whose replies are not in `out` yet, oldest first, and the sequence number of the first.
    waiting: VecDeque<Answer>,
    first: u64,
}

/// The state of a pending reply.
enum Answer {
    /// Waiting for a single server.
    Expected,
    /// Complete, but waiting for an earlier reply.
    Here(Bytes),
    /// Waiting for several servers.
    Parts(Box<Divided>),
}

/// A command that was split across several servers.
struct Divided {
    join: Join,
    protocol: Protocol,
    parts: Vec<Part>,
    replies: Vec<Option<Frame>>,
    /// The size of `replies` as they arrived.
    bytes: usize,
}

impl Client {
    pub(crate) fn new(pool: usize, id: i64, authenticated: bool) -> Client {
        Client { pool, id, authenticated, ..Client::default() }
    }

    /// True if the proxy may read more commands from this client.
    pub(crate) fn has_room(&self, servers: &[Server]) -> bool {
        self.waiting.len() < UNDER_WAY
            && self.unread() < UNREAD
            && self.full_server.is_none_or(|index| servers[index].has_room())
    }

    /// Bytes of replies that the proxy stores for this client.
    pub(crate) fn unread(&self) -> usize {
        self.out.len() + self.held
    }

    /// Removes the first `count` bytes of the output, which have been written.
    pub(crate) fn sent(&mut self, count: usize) {
        consume(&mut self.out, count);
        self.reply_boundary = self.reply_boundary.checked_sub(count).unwrap_or(self.out.len());
    }

    /// True if no reply is pending.
    pub(crate) fn is_idle(&self) -> bool {
        self.waiting.is_empty()
    }

    /// Registers a command for one server. Returns its sequence number.
    pub(crate) fn expect(&mut self) -> u64 {
        self.push(Answer::Expected)
    }

    /// Registers a command that was split across several servers. Returns its sequence number.
    pub(crate) fn expect_parts(&mut self, join: Join, parts: Vec<Part>) -> u64 {
        let replies = vec![None; parts.len()];
        self.push(Answer::Parts(Box::new(Divided {
            join,
            protocol: self.protocol,
            parts,
            replies,
            bytes: 0,
        })))
    }

    /// Queues a reply that the proxy has produced itself.
    pub(crate) fn answer(&mut self, reply: &[u8]) {
        if self.waiting.is_empty() {
            self.first += 1;
            self.out.extend_from_slice(reply);
        } else {
            self.held += reply.len();
            self.push(Answer::Here(Bytes::copy_from_slice(reply)));
        }
    }

    /// Drops all replies except those that are partly written, and ends the connection with `last_reply`.
    pub(crate) fn hang_up(&mut self, last_reply: &[u8]) {
        self.leaving = true;
        self.first += self.waiting.len() as u64;
        self.waiting.clear();
        self.held = 0;
        self.out = BytesMut::from(&self.out[..self.reply_boundary]);
        self.out.extend_from_slice(last_reply);
    }

    fn push(&mut self, answer: Answer) -> u64 {
        self.waiting.push_back(answer);
        self.first + (self.waiting.len() - 1) as u64
    }

    /// Stores a server's reply to `part` of command `number`. Moves complete replies to the output, in order.
    pub(crate) fn answered(&mut self, number: u64, part: usize, reply: &[u8]) {
        let Some(index) = number.checked_sub(self.first) else { return };
        let Some(answer) = self.waiting.get_mut(index as usize) else { return };
        match answer {
            Answer::Expected if index == 0 => {
                // The common case: copy the reply straight to the output.
                self.out.extend_from_slice(reply);
                self.waiting.pop_front();
                self.first += 1;
            }
            Answer::Expected => {
                self.held += reply.len();
                *answer = Answer::Here(Bytes::copy_from_slice(reply));
            }
            Answer::Here(_) => return,
            Answer::Parts(divided) => {
                divided.replies[part] = Some(read(reply));
                divided.bytes += reply.len();
                self.held += reply.len();
                if divided.replies.iter().any(Option::is_none) {
                    return;
                }
                let replies = divided.replies.iter_mut().filter_map(Option::take).collect();
                let joined = write(&join(divided.join, &divided.parts, replies), divided.protocol);
                self.held = self.held - divided.bytes + joined.len();
                *answer = Answer::Here(joined);
            }
        }
        while let Some(Answer::Here(reply)) = self.waiting.front() {
            self.held -= reply.len();
            self.out.extend_from_slice(reply);
            self.waiting.pop_front();
            self.first += 1;
        }
    }
}

//! A client's connection: what it asked, and the answers in the order of its questions.

use std::collections::VecDeque;

use bytes::{Bytes, BytesMut};
use core_types::{Frame, Protocol};
use node::layers::sharding::{Join, Part, join};
use node::layers::wire::CommandDecoder;

use crate::buffer::consume;
use crate::frames::{read, write};
use crate::server::Server;

/// A client that has so many commands under way is not read until some are answered.
const UNDER_WAY: usize = 4096;

/// A client that has so many bytes to read is not served until it has read some.
const UNREAD: usize = 1024 * 1024;

#[derive(Default)]
pub(crate) struct Client {
    pub(crate) pool: usize,
    /// Its number, for `CLIENT ID`.
    pub(crate) id: i64,
    /// What `CLIENT SETNAME` called it.
    pub(crate) name: Vec<u8>,
    /// What `HELLO` agreed on. Its commands go to servers that answer in the same.
    pub(crate) protocol: Protocol,
    pub(crate) decoder: CommandDecoder,
    /// What has been received and is no whole command yet.
    pub(crate) input: BytesMut,
    pub(crate) out: BytesMut,
    /// An offset in `out` at which a reply ends: the output can be cut there without breaking the protocol.
    reply_boundary: usize,
    /// Bytes of replies that wait for an earlier reply, or for their other parts.
    held: usize,
    /// The last server whose full queue this client has added to.
    pub(crate) full_server: Option<usize>,
    /// It stands in the list of those with something to write.
    pub(crate) queued: bool,
    /// It has given the pool's password, or none is needed.
    pub(crate) authenticated: bool,
    /// No more commands are taken: it ends when everything is answered.
    pub(crate) leaving: bool,
    /// The driver has been asked to close it.
    pub(crate) closing: bool,
    /// It was told to wait with its commands.
    pub(crate) paused: bool,
    /// The commands that have no complete answer yet, oldest first, and the number of the first.
    waiting: VecDeque<Answer>,
    first: u64,
}

/// What is known of an answer.
enum Answer {
    /// Nothing: one server will send it.
    Expected,
    /// All of it, but an earlier one is missing.
    Here(Bytes),
    /// Some of its parts.
    Parts(Box<Divided>),
}

/// A command that several servers answer.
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

    /// May more of what it sends be read?
    pub(crate) fn has_room(&self, servers: &[Server]) -> bool {
        self.waiting.len() < UNDER_WAY
            && self.unread() < UNREAD
            && self.full_server.is_none_or(|index| servers[index].has_room())
    }

    /// Bytes of replies that the proxy stores for this client.
    pub(crate) fn unread(&self) -> usize {
        self.out.len() + self.held
    }

    /// The first `count` bytes of the output have been written.
    pub(crate) fn sent(&mut self, count: usize) {
        consume(&mut self.out, count);
        self.reply_boundary = self.reply_boundary.checked_sub(count).unwrap_or(self.out.len());
    }

    /// Every command has its answer.
    pub(crate) fn is_idle(&self) -> bool {
        self.waiting.is_empty()
    }

    /// A command that one server answers; the number by which its answer will be given.
    pub(crate) fn expect(&mut self) -> u64 {
        self.push(Answer::Expected)
    }

    /// A command that several servers answer, each a part.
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

    /// A command that is answered on the spot.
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

    /// A server's answer to command `number`, or to part `part` of it. What is complete, and has no gap before
    /// it, goes out.
    pub(crate) fn answered(&mut self, number: u64, part: usize, reply: &[u8]) {
        let Some(index) = number.checked_sub(self.first) else { return };
        let Some(answer) = self.waiting.get_mut(index as usize) else { return };
        match answer {
            Answer::Expected if index == 0 => {
                // By far the most common case: no copy but the one into the output.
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

//! A client's connection, which returns replies in the order of its commands.

use std::collections::VecDeque;

use bytes::{Bytes, BytesMut};
use core_types::{Frame, Protocol};
use node::layers::sharding::proxy::MISFIT;
use node::layers::sharding::{Join, Part, join};
use node::layers::wire::CommandDecoder;

use crate::buffer::consume;
use crate::frames::{read, write};
use crate::server::Server;

/// The proxy stops reading from a client that has this many commands in flight.
const MAX_IN_FLIGHT: usize = 4096;

/// The proxy stops reading from a client that has this many bytes of unread replies.
const MAX_UNREAD: usize = 1024 * 1024;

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
    /// The last server to which this client sent a command while that server's queue was full.
    pub(crate) full_server: Option<usize>,
    /// True while the client is in `Proxy::writers`.
    pub(crate) queued: bool,
    /// True if the client has sent the pool's password, or none is needed.
    pub(crate) authenticated: bool,
    /// No more commands are accepted. The connection closes after the last reply.
    pub(crate) draining: bool,
    /// The driver has been asked to close the connection.
    pub(crate) closing: bool,
    /// The driver has been told to stop reading from this client.
    pub(crate) paused: bool,
    /// The commands whose replies are not in `out` yet, oldest first, and the sequence number of the first.
    waiting: VecDeque<PendingReply>,
    first: u64,
}

/// The state of a pending reply.
enum PendingReply {
    /// Waiting for a single server.
    Expected,
    /// Complete, but waiting for an earlier reply.
    Complete(Bytes),
    /// Waiting for several servers.
    Parts(Box<SplitCommand>),
}

/// A command that was split across several servers.
struct SplitCommand {
    join: Join,
    protocol: Protocol,
    parts: Vec<Part>,
    replies: Vec<Option<Frame>>,
    /// The total size of `replies` in bytes, as received.
    bytes: usize,
}

impl Client {
    pub(crate) fn new(pool: usize, id: i64, authenticated: bool) -> Client {
        Client { pool, id, authenticated, ..Client::default() }
    }

    /// True if the proxy may read more commands from this client.
    pub(crate) fn has_capacity(&self, servers: &[Server]) -> bool {
        self.waiting.len() < MAX_IN_FLIGHT
            && self.unread() < MAX_UNREAD
            && self.full_server.is_none_or(|index| servers[index].has_capacity())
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
        self.push(PendingReply::Expected)
    }

    /// Registers a command that was split across several servers. Returns its sequence number.
    pub(crate) fn expect_parts(&mut self, join: Join, parts: Vec<Part>) -> u64 {
        let replies = vec![None; parts.len()];
        self.push(PendingReply::Parts(Box::new(SplitCommand {
            join,
            protocol: self.protocol,
            parts,
            replies,
            bytes: 0,
        })))
    }

    /// Queues a reply that the proxy has produced itself.
    pub(crate) fn reply(&mut self, reply: &[u8]) {
        if self.waiting.is_empty() {
            self.first += 1;
            self.out.extend_from_slice(reply);
        } else {
            self.held += reply.len();
            self.push(PendingReply::Complete(Bytes::copy_from_slice(reply)));
        }
    }

    /// Drops all replies except those that are partly written, and ends the connection with `last_reply`.
    pub(crate) fn hang_up(&mut self, last_reply: &[u8]) {
        self.draining = true;
        self.first += self.waiting.len() as u64;
        self.waiting.clear();
        self.held = 0;
        self.out = BytesMut::from(&self.out[..self.reply_boundary]);
        self.out.extend_from_slice(last_reply);
    }

    fn push(&mut self, pending: PendingReply) -> u64 {
        self.waiting.push_back(pending);
        self.first + (self.waiting.len() - 1) as u64
    }

    /// Stores a server's reply to `part` of command `number`. Moves complete replies to the output, in order.
    pub(crate) fn on_reply(&mut self, number: u64, part: usize, reply: &[u8]) {
        let Some(index) = number.checked_sub(self.first) else { return };
        let Some(pending) = self.waiting.get_mut(index as usize) else { return };
        match pending {
            PendingReply::Expected if index == 0 => {
                // The common case: copy the reply straight to the output.
                self.out.extend_from_slice(reply);
                self.waiting.pop_front();
                self.first += 1;
            }
            PendingReply::Expected => {
                self.held += reply.len();
                *pending = PendingReply::Complete(Bytes::copy_from_slice(reply));
            }
            PendingReply::Complete(_) => return,
            PendingReply::Parts(split) => {
                split.replies[part] = Some(checked(read(reply), split.join, &split.parts[part]));
                split.bytes += reply.len();
                self.held += reply.len();
                if split.replies.iter().any(Option::is_none) {
                    return;
                }
                let replies = split.replies.iter_mut().filter_map(Option::take).collect();
                let joined = write(&join(split.join, &split.parts, replies), split.protocol);
                self.held = self.held - split.bytes + joined.len();
                *pending = PendingReply::Complete(joined);
            }
        }
        while let Some(PendingReply::Complete(reply)) = self.waiting.front() {
            self.held -= reply.len();
            self.out.extend_from_slice(reply);
            self.waiting.pop_front();
            self.first += 1;
        }
    }
}

/// Replaces a reply that no Redis would send for `part` with an error, so that [`join`] can trust its input.
fn checked(reply: Frame, how: Join, part: &Part) -> Frame {
    let keys = part.elements.len();
    let fits = match (how, &reply) {
        (_, Frame::Error(_)) => true,
        (Join::List, Frame::Array(values)) => values.len() == keys,
        (Join::Sum, Frame::Integer(count)) => usize::try_from(*count).is_ok_and(|count| count <= keys),
        (Join::Status, Frame::Simple(status)) => status == "OK",
        _ => false,
    };
    if fits { reply } else { Frame::Error(MISFIT.to_owned()) }
}

#[cfg(test)]
mod tests {
    use core_types::ArgsBuf;

    use super::*;

    #[test]
    fn a_reply_that_does_not_fit_its_part_reaches_join_as_an_error() {
        let part = Part { server: 0, command: ArgsBuf::default(), elements: vec![0, 2] };
        for (how, fitting, misfits) in [
            (Join::List, "*2\r\n$1\r\na\r\n$-1", ["*1\r\n$-1", "*3\r\n$-1\r\n$-1\r\n$-1", ":2"]),
            (Join::Sum, ":2", [":-1", ":9223372036854775807", "+OK"]),
            (Join::Status, "+OK", ["+QUEUED", ":1", "$-1"]),
        ] {
            let frame = |text| read(format!("{text}\r\n").as_bytes());
            for text in [fitting, "-LOADING wait"] {
                assert_eq!(checked(frame(text), how, &part), frame(text));
            }
            for text in misfits {
                assert_eq!(checked(frame(text), how, &part), Frame::Error(MISFIT.into()), "{text:?}");
            }
        }
    }
}

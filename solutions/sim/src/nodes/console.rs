//! An operator at the machine itself: orders that reach the node whatever the network does.

use core_types::{ArgsBuf, Broken, Millis, write_command};
use node::{ConnId, Peer};

use super::NodeHost;
use crate::world::{HostId, Io, World};

impl World<'_> {
    /// Gives the node on a host an [order](NodeHost::order), and returns its reply in RESP. Empty while the node is down.
    ///
    /// # Errors
    /// If an invariant doesn't hold afterwards.
    pub fn order(&mut self, host: HostId, command: &str) -> Result<String, Broken> {
        Ok(self.act(host, |node: &mut NodeHost, io| node.order(io, command))?.unwrap_or_default())
    }

    /// As [`order`](World::order), for a command whose reply is a bulk string: returns its text.
    ///
    /// # Errors
    /// If an invariant doesn't hold afterwards.
    pub fn query(&mut self, host: HostId, command: &str) -> Result<String, Broken> {
        let reply = self.order(host, command)?;
        Ok(reply.split_once("\r\n").map_or(reply.as_str(), |(_, body)| body.trim_end()).to_string())
    }
}

impl NodeHost {
    /// Gives the node one command, its words separated by spaces (a `"quoted part"` is one word), on a connection of its own that is closed again,
    /// and returns what the node has said by then. A command that blocks is cut off.
    pub fn order(&mut self, io: &mut Io<'_, '_>, command: &str) -> String {
        let id = self.ask(io.now(), &words(command));
        let said = String::from_utf8_lossy(&self.hang_up(io.now(), id)).into_owned();
        io.note(format!("{command} → {}", said.trim_end().chars().take(80).collect::<String>()));
        self.serve(io);
        said
    }

    /// The same with words that are already taken apart, and without a remark in the trace. Returns the bytes of the answer,
    /// also of one that has to wait for the disk.
    pub fn order_words(&mut self, io: &mut Io<'_, '_>, command: &ArgsBuf) -> Vec<u8> {
        let id = self.ask(io.now(), command);
        self.serve(io);
        let said = self.hang_up(io.now(), id);
        self.serve(io);
        said
    }

    fn ask(&mut self, now: Millis, command: &ArgsBuf) -> ConnId {
        let peer = Peer { addr: "127.0.0.1:1".into(), local_addr: "127.0.0.1:1".into(), loopback: true };
        let id = self.node.accept(now, peer);
        let mut bytes = bytes::BytesMut::new();
        if let Some(password) = self.node.config().requirepass.clone() {
            write_command(&mut bytes, ArgsBuf::from_parts(["AUTH", &password]).as_args().iter());
            self.node.receive(now, id, &bytes);
            let said = self.node.pending(id).len();
            self.node.sent(now, id, said);
            bytes.clear();
        }
        write_command(&mut bytes, command.as_args().iter());
        self.node.receive(now, id, &bytes);
        id
    }

    fn hang_up(&mut self, now: Millis, id: ConnId) -> Vec<u8> {
        let said = self.node.pending(id).to_vec();
        self.node.sent(now, id, said.len());
        self.node.closed(now, id);
        said
    }
}

/// The words of a command as somebody types it: separated by spaces, and a `"quoted part"` is one word.
pub(super) fn words(command: &str) -> ArgsBuf {
    // Every other part is between quotes.
    let parts = command.split('"').enumerate().flat_map(|(index, part)| {
        let words: Vec<&str> = if index % 2 == 1 { vec![part] } else { part.split_whitespace().collect() };
        words
    });
    ArgsBuf::from_parts(parts.collect::<Vec<_>>())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quoted_parts_are_one_word() {
        let command = words("CONFIG SET a \"b c\" d");
        assert_eq!(command, ArgsBuf::from_parts(["CONFIG", "SET", "a", "b c", "d"]));
    }
}

//! Fuzzes the payloads of `RESTORE` and `FUNCTION RESTORE`.

use std::assert_matches;

use bytes::BytesMut;
use core_types::{Frame, Millis, write_command};
use keyspace::rdb::crc64;
use node::config::Config;
use node::{ConnId, Node, Peer};
use solution_0::FrameDecoder;

use crate::{bounded, rdb};

/// Commands that read or change a value, one per line. Commands for another type just get `WRONGTYPE`.
const COMMANDS: &str = include_str!("dump_commands.txt");

/// The RDB version appended to a payload. It is that of Redis 8.12, which includes all older types.
pub const VERSION: u16 = 17;

/// Restores `data` as it is, and again with a valid version and checksum appended.
///
/// # Panics
/// If a property is violated: see the crate documentation.
pub fn check(data: &[u8]) {
    check_payload(data);
    let mut payload = [data, &VERSION.to_le_bytes()].concat();
    payload.extend_from_slice(&crc64(&payload).to_le_bytes());
    check_payload(&payload);
}

fn check_payload(payload: &[u8]) {
    bounded(payload.len(), rdb::FACTOR, || {
        let mut session = Session::start();
        session.restore_libraries(payload);
        let restored = session.call(&[b"RESTORE", b"key", b"0", payload]);
        if restored == ok() {
            session.restore_copy();
            for command in COMMANDS.lines() {
                session.run(command);
            }
            session.node.check_invariants().expect("an invariant of the node");
            session.restore_copy();
        } else {
            assert_matches!(restored, Frame::Error(_));
        }
    });
}

fn ok() -> Frame {
    Frame::Simple("OK".into())
}

/// A node with a client.
struct Session {
    node: Node,
    client: ConnId,
}

impl Session {
    const NOW: Millis = Millis(1_700_000_000_000);

    fn start() -> Session {
        let config = Config::from_text("enable-debug-command yes").expect("a good configuration");
        let mut node = Node::new(config, 1, Session::NOW);
        let peer = Peer { addr: "127.0.0.1:2".into(), local_addr: "127.0.0.1:1".into(), loopback: true };
        let client = node.accept(Session::NOW, peer);
        Session { node, client }
    }

    fn run(&mut self, command: &str) -> Frame {
        let args: Vec<&[u8]> = command.split(' ').map(str::as_bytes).collect();
        self.call(&args)
    }

    /// Runs a command, which must get exactly one reply.
    fn call(&mut self, args: &[&[u8]]) -> Frame {
        let mut bytes = BytesMut::new();
        write_command(&mut bytes, args.iter().copied());
        self.node.receive(Session::NOW, self.client, &bytes);
        let mut reply = BytesMut::new();
        while let chunk @ [_, ..] = self.node.pending(self.client) {
            reply.extend_from_slice(chunk);
            self.node.sent(Session::NOW, self.client, chunk.len());
        }
        let frame = FrameDecoder::new().decode(&mut reply).expect("a reply is well formed");
        assert!(reply.is_empty(), "one command, one reply");
        frame.expect("a command is answered")
    }

    /// Checks that the libraries of an accepted payload are unchanged after `FUNCTION DUMP` and `RESTORE`.
    fn restore_libraries(&mut self, payload: &[u8]) {
        if self.call(&[b"FUNCTION", b"RESTORE", payload]) == ok() {
            let (listed, dumped) = (self.run("FUNCTION LIST WITHCODE"), self.run("FUNCTION DUMP"));
            let dumped = dumped.as_bytes().expect("a payload");
            assert_eq!(self.call(&[b"FUNCTION", b"RESTORE", dumped, b"FLUSH"]), ok());
            assert_eq!(self.run("FUNCTION LIST WITHCODE"), listed);
        }
    }

    /// Checks that the value, if it still exists, is unchanged after `DUMP` and `RESTORE`.
    fn restore_copy(&mut self) {
        let dumped = self.run("DUMP key");
        let Some(payload) = dumped.as_bytes() else { return };
        assert_eq!(self.call(&[b"RESTORE", b"copy", b"0", payload, b"REPLACE"]), ok());
        let Frame::Array(digests) = self.run("DEBUG DIGEST-VALUE key copy") else {
            panic!("DEBUG DIGEST-VALUE answers with an array");
        };
        assert_eq!(digests[0], digests[1], "the value, and what its dump restores");
        self.run("DEL copy");
    }
}

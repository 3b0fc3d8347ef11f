//! A replica with its own `maxmemory`, whose master writes ten times as much. Time is virtual, memory is
//! real.

use core_types::Millis;
use node::config::Config;
use node::{ConnId, Effect, Meters, Node};

#[global_allocator]
static ALLOCATOR: server::Counting<std::alloc::System> = server::Counting(std::alloc::System);

/// Measures memory but not time, so that an eviction cycle never hits its time limit.
struct Memory;

impl Meters for Memory {
    fn used_memory(&self) -> u64 {
        server::used_memory()
    }
}

const LIMIT: u64 = 4 << 20;

/// An empty RDB file: the header, the EOF marker, and a zero checksum.
const EMPTY: &[u8] = b"REDIS0011\xff\0\0\0\0\0\0\0\0";

/// Plays the master's side of the handshake and full sync. Returns the replication link.
fn synchronise(node: &mut Node, now: Millis) -> ConnId {
    node.tick(now);
    let connect = std::iter::from_fn(|| node.poll_effect()).find_map(|effect| match effect {
        Effect::Connect { conn, .. } => Some(conn),
        _ => None,
    });
    let link = connect.expect("a replica looks for its master");
    node.connected(now, link, "127.0.0.1:1");
    loop {
        let request = String::from_utf8_lossy(node.pending(link)).into_owned();
        node.sent(now, link, request.len());
        assert!(!request.is_empty(), "the replica has fallen silent");
        for command in request.split('*').skip(1) {
            if command.contains("PSYNC") {
                let reply = format!("+FULLRESYNC {} 0\r\n${}\r\n", "a".repeat(40), EMPTY.len());
                node.receive(now, link, &[reply.as_bytes(), EMPTY].concat());
                return link;
            }
            node.receive(now, link, if command.contains("PING") { b"+PONG\r\n" } else { b"+OK\r\n" });
        }
    }
}

#[test]
fn a_replica_stays_within_its_maxmemory_under_constant_writes() {
    let lines = format!(
        "replicaof 127.0.0.1 1\nreplica-ignore-maxmemory no\nmaxmemory {LIMIT}\nmaxmemory-policy allkeys-lru"
    );
    let config = Config::from_text(&lines).expect("a configuration");
    let now = Millis(1_000_000);
    let mut node = Node::new(config, 1, now);
    node.set_meters(Box::new(Memory));
    let link = synchronise(&mut node, now);
    let value = "x".repeat(1_000);
    // No time passes, so the limit must be enforced during the writes and not by a later tick.
    for number in 0..40_000 {
        let key = format!("key:{number}");
        let command = format!("*3\r\n$3\r\nSET\r\n${}\r\n{key}\r\n$1000\r\n{value}\r\n", key.len());
        node.receive(now, link, command.as_bytes());
        while node.poll_effect().is_some() {}
        let used = server::used_memory();
        assert!(used < LIMIT + LIMIT / 8, "{used} bytes after {number} keys");
    }
    let kept = node.keyspace().len(0);
    assert!(kept > 1_000, "most of the limit is for data: {kept} keys");
}

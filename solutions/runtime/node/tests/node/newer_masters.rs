//! Full synchronisations from a newer master, whose part the test plays.

use crate::harness::Process;

/// Answers the replica's latest connection with `snapshot`, and closes it. Returns what the replica sent.
fn synchronise(replica: &mut Process, snapshot: &[u8]) -> String {
    let (link, _) = *replica.opened.last().expect("a connection to the master");
    let replies = format!("+PONG\r\n+OK\r\n+OK\r\n+FULLRESYNC {} 0\r\n", "a".repeat(40));
    replica.node.receive(replica.now, link, replies.as_bytes());
    let handshake = replica.take(link);
    replica.node.receive(replica.now, link, &[b"$1000\r\n", snapshot].concat());
    if !replica.closed(link) {
        replica.node.closed(replica.now, link);
    }
    replica.pass(3000);
    handshake
}

#[test]
fn a_snapshot_in_a_newer_format_halts_the_link() {
    for (snapshot, named) in [
        (&b"VALKEY081\x17\x03odd"[..], "key \"odd\""),
        (b"REDIS0018\x10\x03odd\x01x", "key \"odd\""),
        (b"REDIS0018\xf0", "opcode 240"),
        (b"VCS\x01\x01\x00\x01\x04\x22", "LZ4"),
    ] {
        let mut replica = Process::with("replicaof 127.0.0.1 7000");
        synchronise(&mut replica, snapshot);
        let is_reason = |line: &String| line.contains(named) && line.contains("written by a newer server");
        assert!(replica.log.iter().any(is_reason), "{:#?}", replica.log);
        assert_eq!(replica.opened.len(), 1, "{:#?}", replica.log);
    }
}

/// Valkey aborts a snapshot at a value that is newer than the version of the replica.
#[test]
fn a_replica_asks_for_the_newest_format_after_an_aborted_snapshot() {
    let mut replica = Process::with("replicaof 127.0.0.1 7000");
    assert!(!synchronise(&mut replica, b"REDIS0011").contains("version"));
    let handshake = synchronise(&mut replica, b"VALKEY081");
    assert!(handshake.contains("version\r\n$11\r\n255.255.255\r\n"), "{handshake:?}");
}

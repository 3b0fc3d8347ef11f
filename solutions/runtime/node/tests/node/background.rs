//! Background work is done promptly and in small steps. In virtual time, the node is woken at each deadline.

use std::cell::Cell;
use std::rc::Rc;

use core_types::Millis;
use node::{Effect, Host, Meters, Node};

use crate::harness::Process;

/// The most keys that one slice may delete: 2,000, plus a last batch of 20.
const SLICE: usize = 2_020;

/// Advances time without running the disk, and calls `inspect` after each event.
fn watch(process: &mut Process, millis: u64, mut inspect: impl FnMut(&mut Node)) {
    let end = process.now + Millis(millis);
    while let Some(deadline) = process.node.next_deadline().filter(|deadline| *deadline <= end) {
        process.now = deadline.max(process.now);
        process.node.tick(process.now);
        inspect(&mut process.node);
    }
    process.now = end;
}

/// Writes keys that expire after 100 ms, and checks how fast they are deleted.
fn expire_together(process: &mut Process, keys: usize) {
    let client = process.client();
    for number in 0..keys {
        assert_eq!(process.call_before_disk(client, &format!("SET key:{number} v PX 100")), "+OK\r\n");
    }
    let mut left = keys;
    watch(process, 300, |node| {
        let now = node.keyspace().len(0);
        assert!(left - now <= SLICE, "{} keys in one event", left - now);
        left = now;
    });
    assert!(left <= keys / 10, "{left} of {keys} keys are left 200 ms after their time");
}

#[test]
fn mass_expiry_finishes_promptly_in_small_steps() {
    expire_together(&mut Process::with(""), 30_000);
}

#[test]
fn a_writable_replica_expires_its_own_keys_in_small_steps() {
    let mut process = Process::with("replicaof 127.0.0.1 1\nreplica-read-only no");
    expire_together(&mut process, 30_000);
    assert!(process.node.keyspace().is_empty());
}

#[test]
fn avg_ttl_follows_every_change_of_an_expiry() {
    let (mut process, client) = Process::with_client("");
    for (command, millis, average) in [
        ("SET forever v", 0, 0),
        ("SET a v EX 10", 0, 10_000),
        ("SET b v EX 30", 1_000, 19_000),
        ("EXPIRE a 11", 0, 20_000),
        ("SET b w KEEPTTL", 0, 20_000),
        ("RENAME b c", 0, 20_000),
        ("COPY c d", 0, 23_000),
        ("PERSIST c", 0, 20_000),
        ("SET d v", 0, 11_000),
        ("SET e v EX 21", 12_000, 9_000),
        ("DEL e", 0, 0),
        ("SET f v EX 99\r\nFLUSHALL\r\nSET g v EX 5", 0, 5_000),
    ] {
        process.call(client, command);
        process.pass(millis);
        let info = process.call(client, "INFO keyspace");
        assert!(info.contains(&format!(",avg_ttl={average}\r\n")), "after {command}: {info}");
    }
}

#[test]
fn active_expiry_continues_during_a_snapshot() {
    let (mut process, client) = Process::with_client("");
    process.call_before_disk(client, "SET stays v");
    // Write more data than the disk queue holds. The disk is never run, so the snapshot cannot finish.
    let value = "x".repeat(1_000);
    for number in 0..10_000 {
        process.call_before_disk(client, &format!("SET key:{number} {value} PX 100"));
    }
    process.call_before_disk(client, "BGSAVE");
    watch(&mut process, 300, |_| {});
    assert!(process.call_before_disk(client, "INFO persistence").contains("rdb_bgsave_in_progress:1"));
    assert_eq!(process.node.keyspace().len(0), 1);
}

#[test]
fn flushed_keys_are_freed_in_small_steps() {
    let (mut process, client) = Process::with_client("");
    for number in 0..10_000 {
        process.call_before_disk(client, &format!("SET key:{number} v"));
    }
    assert_eq!(process.call_before_disk(client, "FLUSHALL"), "+OK\r\n");
    let pending = |line: &str| line.strip_prefix("lazyfree_pending_objects:")?.parse::<usize>().ok();
    let mut left = process
        .call_before_disk(client, "INFO everything")
        .lines()
        .find_map(pending)
        .expect("a field of INFO");
    assert!(left >= 10_000 - SLICE, "the client waits for one slice at most: {left}");
    watch(&mut process, 50, |node| {
        let now = node.keyspace().leftovers();
        assert!(left - now <= SLICE, "{} keys in one event", left - now);
        left = now;
    });
    assert_eq!(left, 0);
}

/// Counts how often the node returns memory to the operating system.
struct Releases(Rc<Cell<usize>>);

impl Host for Releases {
    fn release_memory(&mut self) {
        self.0.update(|count| count + 1);
    }
}

#[test]
fn memory_purge_frees_flushed_keys_at_once_and_releases_their_memory() {
    let (mut process, client) = Process::with_client("");
    let releases = Rc::new(Cell::new(0));
    process.node.set_host(Box::new(Releases(Rc::clone(&releases))));
    for number in 0..3 * SLICE {
        process.call_before_disk(client, &format!("SET key:{number} v"));
    }
    assert_eq!(process.call_before_disk(client, "FLUSHDB\r\nMEMORY PURGE"), "+OK\r\n+OK\r\n");
    assert_eq!(process.node.keyspace().leftovers(), 0);
    assert_eq!(releases.get(), 1);
}

/// Reports more memory than any limit in these tests, however much is freed.
struct Full;

impl Meters for Full {
    fn used_memory(&self) -> u64 {
        1 << 40
    }
}

#[test]
fn flushed_keys_are_freed_in_small_steps_above_maxmemory() {
    // A command's own eviction, and the slice that follows it.
    const EVENT: usize = 10_000;
    for (policy, command, reply) in [
        ("noeviction", "PING", "+PONG\r\n"),
        ("volatile-lru", "GET key:0", "$-1\r\n"),
        ("allkeys-lru", "SET new v", "+OK\r\n"),
    ] {
        let (mut process, client) =
            Process::with_client(&format!("maxmemory 1gb\nmaxmemory-policy {policy}"));
        let mut left = 3 * EVENT;
        for number in 0..left {
            process.call_before_disk(client, &format!("SET key:{number} v"));
        }
        process.node.set_meters(Box::new(Full));
        let mut check = |node: &mut Node| {
            let now = node.keyspace().len(0) + node.keyspace().leftovers();
            assert!(left.saturating_sub(now) <= EVENT, "{policy}: from {left} to {now} keys in one event");
            left = now;
        };
        assert_eq!(process.call_before_disk(client, "FLUSHALL ASYNC"), "+OK\r\n");
        check(&mut process.node);
        assert_eq!(process.call_before_disk(client, command), reply);
        check(&mut process.node);
        watch(&mut process, 50, check);
        assert_eq!(left, 0, "{policy}");
    }
}

#[test]
fn many_clients_are_closed_in_small_batches() {
    let (mut process, client) = Process::with_client("");
    for _ in 0..1_000 {
        process.client();
    }
    process.send(client, "CLIENT KILL TYPE normal");
    assert_eq!(process.take(client), ":1000\r\n");
    let closes = |node: &mut Node| {
        let effects = std::iter::from_fn(|| node.poll_effect());
        effects.filter(|effect| matches!(effect, Effect::Close { .. })).count()
    };
    let mut closed = closes(&mut process.node);
    assert!(closed < 200, "{closed} in one event");
    watch(&mut process, 50, |node| {
        let some = closes(node);
        assert!(some < 100, "{some} in one event");
        closed += some;
    });
    assert_eq!(closed, 1_000);
}

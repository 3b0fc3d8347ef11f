//! A master at its `maxmemory`, whose snapshot is not read. Each test runs on our server and on Redis.

use std::io::Write;
use std::net::TcpStream;

use core_types::Frame;
use system::reply::ok;
use system::{Client, Kind, Server, both, wait};

/// The size of the cache. It is far more than the sockets can buffer.
const DATA: usize = 32 << 20;

/// Enough memory for the backlog and the clients' buffers.
const SPARE: u64 = 4 << 20;

/// Writes this many bytes, in values of `size` bytes. Every write must succeed.
fn write(client: &mut Client, prefix: &str, bytes: usize, size: usize) {
    let value = vec![b'x'; size];
    for number in 0..bytes / size {
        assert_eq!(client.set(&format!("{prefix}:{number}"), &value), ok());
    }
}

/// A full cache, and a replica's connection that has asked for a snapshot and reads nothing.
fn stalled(kind: Kind, diskless: &str, size: usize) -> (Server, TcpStream) {
    stalled_with(kind, "allkeys-lru", diskless, 0, |client| write(client, "old", DATA, size))
}

/// Like `stalled`, with the data that `fill` writes, and `spare` bytes below the limit.
fn stalled_with(
    kind: Kind,
    policy: &str,
    diskless: &str,
    spare: u64,
    fill: impl FnOnce(&mut Client),
) -> (Server, TcpStream) {
    let flags = ["--maxmemory-policy", policy, "--rdbcompression", "no", "--repl-diskless-sync", diskless];
    let master = Server::start(kind, &flags);
    let mut client = master.client();
    fill(&mut client);
    master.configure("maxmemory", &(client.number("used_memory") + spare).to_string());
    let mut replica = TcpStream::connect(("127.0.0.1", master.port())).expect("the master listens");
    replica.write_all(b"REPLCONF capa eof\r\n").expect("the master reads");
    wait::until("the reply to REPLCONF", || master.text("CLIENT LIST").contains("cmd=replconf"));
    replica.write_all(b"PSYNC ? -1\r\n").expect("the master reads");
    master.wait_for_log("Starting BGSAVE for SYNC");
    if diskless == "no" {
        master.wait_for_info("rdb_bgsave_in_progress", "0");
    }
    (master, replica)
}

/// Our snapshots keep small and large values in different ways.
#[test]
fn a_stalled_snapshot_causes_no_evictions() {
    for kind in both() {
        for (diskless, size) in [("yes", 10_000), ("yes", 200_000), ("no", 10_000)] {
            let (master, _replica) = stalled(kind, diskless, size);
            let before = master.size();
            write(&mut master.client(), "new", DATA / 8, size);
            let after = master.size();
            let case = format!("{kind:?}, diskless {diskless}, {size} bytes: {after} of {before} keys");
            assert!((before * 9 / 10..before * 11 / 10).contains(&after), "{case}");
        }
    }
}

#[test]
fn a_flushed_cache_can_be_refilled_during_a_stalled_snapshot() {
    for kind in both() {
        let (master, _replica) = stalled(kind, "yes", 10_000);
        master.ok("FLUSHDB");
        write(&mut master.client(), "new", DATA / 2, 10_000);
        assert_eq!(master.size(), (DATA / 2 / 10_000) as i64, "{kind:?}");
    }
}

/// Runs `command` for 1,000 bytes of [`DATA`] at a time. `#` is a counter, and `@` an offset.
fn build(client: &mut Client, command: &str) {
    let value = "x".repeat(1000);
    let nth = |n: usize| {
        format!("{} {value}", command.replace('#', &n.to_string()).replace('@', &format!("{n}000")))
    };
    let replies = client.run_all((1..DATA / 1000).map(nth));
    assert_eq!(replies.iter().find(|reply| matches!(reply, Frame::Error(_))), None, "{command}");
}

/// The snapshot is in the middle of the value, and keeps the old one alive.
#[test]
fn rewriting_a_large_value_during_a_stalled_snapshot_evicts_and_refuses_nothing() {
    for kind in both() {
        for (policy, command, between) in [
            ("allkeys-lru", "HSET large #", "DEL large"),
            ("allkeys-lru", "HSET large #", "PING"),
            ("allkeys-lru", "RPUSH large", "FLUSHDB"),
            ("noeviction", "HSET large #", "PING"),
            ("noeviction", "SETRANGE large @", "PING"),
            ("noeviction", "RPUSH large", "LTRIM large 0 0"),
        ] {
            let (master, _replica) =
                stalled_with(kind, policy, "yes", SPARE, |client| build(client, command));
            master.run(between);
            build(&mut master.client(), command);
            let state = ["evicted_keys", "rdb_bgsave_in_progress"].map(|field| master.info(field));
            assert_eq!(state, ["0", "1"], "{kind:?}, {policy}: {command}, {between}");
        }
    }
}

/// The value has both versions of each field, until it takes its chunks back from the snapshot.
#[test]
fn a_rewritten_value_needs_no_more_memory_after_a_rename_or_a_cancelled_snapshot() {
    for kind in both() {
        let fill = |client: &mut Client| build(client, "HSET large #");
        let (master, _replica) = stalled_with(kind, "noeviction", "yes", SPARE, fill);
        master.ok("RENAME large renamed");
        build(&mut master.client(), "HSET renamed #");

        let (master, replica) = stalled_with(kind, "noeviction", "yes", SPARE + 2 * DATA as u64, fill);
        fill(&mut master.client());
        drop(replica);
        master.wait_for_info("rdb_bgsave_in_progress", "0");
        write(&mut master.client(), "new", DATA * 3 / 2, 1 << 20);
    }
}

/// Nothing can be evicted afterwards, so a write that is wrongly accepted stays.
#[test]
fn writes_are_refused_at_maxmemory_whatever_a_stalled_snapshot_holds() {
    const VALUE: usize = 1 << 20;
    let mixed_keys: fn(&mut Client) = |client| {
        write(client, "small", 800, 1);
        write(client, "large", DATA, 30_000);
    };
    let one_hash: fn(&mut Client) = |client| build(client, "HSET large #");
    for kind in both() {
        for (fill, between) in [(mixed_keys, "FLUSHDB"), (one_hash, "DEL large"), (one_hash, "PING")] {
            let (master, replica) = stalled_with(kind, "noeviction", "yes", SPARE, fill);
            let (mut client, value) = (master.client(), vec![b'x'; VALUE]);
            client.run(between);
            let accepted = (0..200).take_while(|n| client.set(&format!("new:{n}"), &value) == ok()).count();
            drop(replica);
            let limit = client.number("maxmemory");
            let around_limit = limit - 3 * VALUE as u64..limit + 3 * VALUE as u64;
            wait::until(
                &format!("{kind:?} to be at its limit, after {between} and {accepted} writes"),
                || {
                    client.info("rdb_bgsave_in_progress") == "0"
                        && around_limit.contains(&client.number("used_memory"))
                },
            );
        }
    }
}

/// The stream and the old values each grow to the output limit, and then the replica is dropped.
#[test]
fn a_stalled_replica_cannot_make_memory_grow_beyond_its_output_limit() {
    const LIMIT: usize = DATA / 4;
    for kind in both() {
        let (master, _replica) = stalled(kind, "yes", 10_000);
        master.configure("client-output-buffer-limit", &format!("replica {LIMIT} 0 0"));
        let mut client = master.client();
        write(&mut client, "new", 3 * DATA, 10_000);
        master.wait_for_log("overcoming of output buffer limits");
        let excess = client.number("used_memory_peak") - client.number("maxmemory");
        assert!(excess < 3 * LIMIT as u64, "{kind:?}: {excess} bytes above maxmemory");
    }
}

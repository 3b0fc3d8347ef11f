//! A master at its `maxmemory`, whose snapshot is not read. Each test runs on our server and on Redis.

use std::io::Write;
use std::net::TcpStream;

use system::reply::ok;
use system::{Client, Kind, Server, both, wait};

/// The size of the cache. It is far more than the sockets can buffer.
const DATA: usize = 32 << 20;

/// Writes this many bytes, in values of `size` bytes. Every write must succeed.
fn write(client: &mut Client, prefix: &str, bytes: usize, size: usize) {
    let value = vec![b'x'; size];
    for number in 0..bytes / size {
        assert_eq!(client.set(&format!("{prefix}:{number}"), &value), ok());
    }
}

/// A full cache, and a replica's connection that has asked for a snapshot and reads nothing.
fn stalled(kind: Kind, diskless: &str, size: usize) -> (Server, TcpStream) {
    let flags =
        ["--maxmemory-policy", "allkeys-lru", "--rdbcompression", "no", "--repl-diskless-sync", diskless];
    let master = Server::start(kind, &flags);
    let mut client = master.client();
    write(&mut client, "old", DATA, size);
    master.configure("maxmemory", &client.number("used_memory").to_string());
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

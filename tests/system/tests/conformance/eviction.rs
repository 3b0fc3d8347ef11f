//! `maxmemory`: which keys are evicted, and what clients and replicas see. Each policy is tested on both
//! kinds of server.

use std::assert_matches;

use core_types::Frame;
use system::reply::{error, ok};
use system::topology::settle;
use system::{Client, Kind, Server, both, wait};

const OOM: &str = "OOM command not allowed when used memory > 'maxmemory'.";

/// The number of keys in a group, and the size of their values. A group is much larger than the server's
/// overhead of a few hundred KiB.
const KEYS: usize = 200;
const VALUE: usize = 10_000;

fn value() -> Vec<u8> {
    vec![b'x'; VALUE]
}

/// Starts a server with the largest sample size, for the most accurate eviction.
fn start(kind: Kind) -> Server {
    Server::start(kind, &["--maxmemory-samples", "64"])
}

/// Writes `KEYS` keys, starting at `name:0`, with an optional TTL in seconds.
fn fill(client: &mut Client, name: &str, expire: Option<u64>) {
    let (value, expiry) =
        ("x".repeat(VALUE), expire.map(|seconds| format!(" EX {seconds}")).unwrap_or_default());
    let replies = client.run_all((0..KEYS).map(|number| format!("SET {name}:{number} {value}{expiry}")));
    assert!(replies.iter().all(|reply| *reply == ok()));
}

/// The keys of a group, with spaces between them.
fn keys(name: &str) -> String {
    (0..KEYS).map(|number| format!("{name}:{number}")).collect::<Vec<_>>().join(" ")
}

/// How many keys of a group are left. `EXISTS` does not count as an access in either server.
fn left(client: &mut Client, name: &str) -> usize {
    client.integer(&format!("EXISTS {}", keys(name))) as usize
}

/// Sets the limit just above what is used now.
fn limit_to_now(client: &mut Client, policy: &str) -> u64 {
    client.ok(&format!("CONFIG SET maxmemory-policy {policy}"));
    let limit = client.number("used_memory") + 20 * VALUE as u64;
    client.ok(&format!("CONFIG SET maxmemory {limit}"));
    limit
}

/// Writes new keys until `enough` returns true. Every write must succeed.
fn write_keys_until(client: &mut Client, mut enough: impl FnMut(&mut Client) -> bool) {
    for number in 0..100 * KEYS {
        assert_eq!(client.set(&format!("new:{number}"), &value()), ok());
        if number % 10 == 9 && enough(client) {
            return;
        }
    }
    panic!("nothing was evicted that should have been");
}

/// Accesses every key of a group. It avoids `GET`, whose replies would count as used memory.
fn touch(client: &mut Client, name: &str) {
    assert_eq!(client.integer(&format!("TOUCH {}", keys(name))), KEYS as i64, "keys of {name} have gone");
}

/// Accesses the hot keys until the cold ones have been idle for three seconds. The LRU clock counts seconds.
fn let_cool_down(client: &mut Client, cold: &str, hot: &str) {
    wait::until("the cold keys are cold", || {
        touch(client, hot);
        matches!(client.run(&format!("OBJECT IDLETIME {cold}:{}", KEYS - 1)), Frame::Integer(3..))
    });
}

#[test]
fn noeviction_refuses_writes_but_allows_reads_and_deletes() {
    for kind in both() {
        let server = start(kind);
        let mut client = server.client();
        fill(&mut client, "k", None);
        client.ok("CONFIG SET maxmemory-policy noeviction");
        client.ok("CONFIG SET maxmemory 100kb");
        let refused = Frame::Error(OOM.into());
        for command in ["SET k v", "LPUSH l x", "INCR n", "HSET h f v", "SETRANGE k:0 1 x", "COPY k:0 k"] {
            assert_eq!(client.run(command), refused, "{kind:?}: {command}");
        }
        assert_matches!(client.run("GET k:0"), Frame::Bulk(_), "{kind:?}: reading passes");
        assert_eq!(client.run("EXPIRE k:0 1000"), Frame::Integer(1), "{kind:?}");
        assert_eq!(client.run("DEL k:0"), Frame::Integer(1), "{kind:?}");
        // In a transaction, a command that needs memory is refused when it is queued.
        client.ok("MULTI");
        assert_eq!(client.run("SET k v"), refused, "{kind:?}");
        let aborted = error("EXECABORT Transaction discarded because of previous errors.");
        assert_eq!(client.run("EXEC"), aborted, "{kind:?}");
        assert_eq!(client.info("evicted_keys"), "0", "{kind:?}");
        client.ok("FLUSHALL");
        client.ok("CONFIG SET maxmemory 100mb");
        assert_eq!(client.run("SET k v"), ok(), "{kind:?}");
    }
}

/// Redis frees the keys before it replies. We free them later, which must not cost the write.
#[test]
fn a_write_right_after_flushall_is_accepted_above_maxmemory() {
    for kind in both() {
        let server = start(kind);
        let mut client = server.client();
        client.run_all((0..100_000).map(|number| format!("SET key:{number} v")));
        let limit = client.number("used_memory") / 2;
        client.ok(&format!("CONFIG SET maxmemory {limit}"));
        let replies = client.run_all(["SET k v", "FLUSHALL", "SET k v"].map(String::from));
        assert_eq!(replies, [error(OOM), ok(), ok()], "{kind:?}");
    }
}

#[test]
fn allkeys_lru_evicts_idle_keys_on_master_and_replica() {
    for kind in both() {
        let master = start(kind);
        let replicas: Vec<Server> =
            both().into_iter().map(|kind| Server::start_replica(kind, &master, &[])).collect();
        let mut client = master.client();
        fill(&mut client, "cold", None);
        fill(&mut client, "hot", None);
        let_cool_down(&mut client, "cold", "hot");
        let limit = limit_to_now(&mut client, "allkeys-lru");
        write_keys_until(&mut client, |client| {
            touch(client, "hot");
            left(client, "cold") < KEYS / 2
        });
        assert_eq!(left(&mut client, "hot"), KEYS, "{kind:?}: no key that is used has gone");
        let evicted = client.number("evicted_keys");
        assert!(evicted >= KEYS as u64 / 2, "{kind:?}: {evicted}");
        replicas.iter().for_each(|replica| replica.wait_for_offset_of(&master));
        // Check after the replica has caught up: its pending output is in `used_memory`, but exempt from the
        // limit.
        let used = client.number("used_memory");
        assert!(used <= limit + 20 * VALUE as u64, "{kind:?}: {used} of {limit}");
        // Lift the limit, or even `DEBUG DIGEST` could evict another key.
        client.ok("CONFIG SET maxmemory 0");
        replicas.iter().for_each(|replica| settle(&[&master, replica]));
    }
}

#[test]
fn volatile_lru_evicts_only_keys_with_a_ttl() {
    for kind in both() {
        let server = start(kind);
        let mut client = server.client();
        fill(&mut client, "stays", None);
        fill(&mut client, "cold", Some(10_000));
        fill(&mut client, "hot", Some(1_000));
        let_cool_down(&mut client, "cold", "hot");
        limit_to_now(&mut client, "volatile-lru");
        write_keys_until(&mut client, |client| {
            touch(client, "hot");
            left(client, "cold") < KEYS / 2
        });
        assert_eq!(left(&mut client, "hot"), KEYS, "{kind:?}: they expire sooner, and are used");
        // Eventually all volatile keys are evicted, and then writes fail.
        let mut replies = (0..100 * KEYS).map(|number| client.set(&format!("more:{number}"), &value()));
        assert_eq!(replies.find(|reply| *reply != ok()), Some(error(OOM)), "{kind:?}");
        assert_eq!(left(&mut client, "hot") + left(&mut client, "cold"), 0, "{kind:?}");
        assert_eq!(left(&mut client, "stays"), KEYS, "{kind:?}");
    }
}

#[test]
fn lfu_policies_keep_frequently_used_keys() {
    for kind in both() {
        for (policy, expire) in [("allkeys-lfu", None), ("volatile-lfu", Some(10_000))] {
            let server = start(kind);
            let mut client = server.client();
            client.ok(&format!("CONFIG SET maxmemory-policy {policy}"));
            // Disable the LFU counter decay, which happens at each full minute.
            client.ok("CONFIG SET lfu-decay-time 0");
            fill(&mut client, "hot", expire);
            fill(&mut client, "stays", None);
            // The LFU counter grows probabilistically, but fifty accesses always raise it.
            (0..50).for_each(|_| touch(&mut client, "hot"));
            if expire.is_none() {
                (0..50).for_each(|_| touch(&mut client, "stays"));
            }
            fill(&mut client, "cold", expire);
            limit_to_now(&mut client, policy);
            write_keys_until(&mut client, |client| left(client, "cold") < KEYS / 2);
            assert_eq!(
                left(&mut client, "hot"),
                KEYS,
                "{kind:?} {policy}: no key that is used often has gone"
            );
            assert_eq!(left(&mut client, "stays"), KEYS, "{kind:?} {policy}");
        }
    }
}

#[test]
fn volatile_ttl_evicts_the_shortest_ttls_first() {
    for kind in both() {
        let server = start(kind);
        let mut client = server.client();
        fill(&mut client, "stays", None);
        fill(&mut client, "late", Some(100_000));
        fill(&mut client, "soon", Some(1_000));
        limit_to_now(&mut client, "volatile-ttl");
        write_keys_until(&mut client, |client| left(client, "soon") < KEYS / 2);
        assert_eq!(left(&mut client, "late"), KEYS, "{kind:?}");
        assert_eq!(left(&mut client, "stays"), KEYS, "{kind:?}");
    }
}

#[test]
fn random_policies_stay_within_maxmemory() {
    for kind in both() {
        let server = start(kind);
        let mut client = server.client();
        fill(&mut client, "k", None);
        fill(&mut client, "volatile", Some(10_000));
        let limit = limit_to_now(&mut client, "volatile-random");
        write_keys_until(&mut client, |client| left(client, "volatile") < KEYS / 2);
        assert_eq!(left(&mut client, "k"), KEYS, "{kind:?}: these do not expire");
        client.ok("CONFIG SET maxmemory-policy allkeys-random");
        write_keys_until(&mut client, |client| left(client, "k") < KEYS / 2);
        let used = client.number("used_memory");
        assert!(used <= limit + 20 * VALUE as u64, "{kind:?}: {used} of {limit}");
    }
}

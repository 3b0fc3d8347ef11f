//! Slots move away and back under load. No client gets an error, no key is lost or duplicated, and no node
//! fails.
//!
//! The clients are redis-rs's, which follow redirections themselves. `HA_RESHARD_SLOTS` sets how many slots
//! move (100 if it is not set), and `HA_RESHARD_KEYS` how many keys they hold (1,500).

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use core_types::{Frame, Rng};
use redis::cluster::{ClusterClient, ClusterConnection};
use solution_6::key_slot;
use system::cluster::{manage, try_manage};
use system::reply::{bulk, ok};
use system::timeout::stop_on_drop;
use system::wait::TIMEOUT;
use system::{Cluster, Kind, Server, ha_cli, redis_tool_or_skip, setting, with_redis};

use Kind::{Ours, Redis};

const WRITERS: usize = 2;
/// The slots move until each writer has made this many writes, because a reshard can outrun a writer.
const MIN_WRITES: u64 = 50;

/// Keys in the lowest slots, which a reshard from the first master moves first.
fn keys_below(slots: u32, count: u32) -> Vec<String> {
    let names = (0..).map(|number| format!("key:{number}"));
    let below = names.filter(|name| u32::from(key_slot(name.as_bytes()).number()) < slots);
    below.take(count as usize).collect()
}

fn connect(cluster: &Cluster) -> ClusterConnection {
    let urls: Vec<String> =
        (0..cluster.servers.len()).map(|index| format!("redis://{}", cluster.address(index))).collect();
    // By default, the client waits at least 1.28 s after a `TRYAGAIN`, and would miss most of the reshard.
    let (min_wait, max_wait) = (10, 20);
    let builder = ClusterClient::builder(urls)
        .connection_timeout(TIMEOUT)
        .response_timeout(TIMEOUT)
        .min_retry_wait(min_wait)
        .retry_wait_formula(max_wait, 1)
        .retries((TIMEOUT.as_millis() as u64 / min_wait) as u32);
    builder.build().expect("addresses").get_connection().expect("a cluster")
}

/// Writes and reads back `keys` until `stop` is set, and counts the writes. Returns the keys' last values.
fn write(
    cluster: &Cluster,
    keys: &[String],
    seed: u64,
    count: &AtomicU64,
    stop: &AtomicBool,
) -> BTreeMap<String, u64> {
    let mut client = connect(cluster);
    let mut rng = Rng::new(seed);
    let mut last = BTreeMap::new();
    while !stop.load(Ordering::Relaxed) {
        let key = rng.pick(keys).expect("some keys");
        let writes = count.fetch_add(1, Ordering::Relaxed) + 1;
        redis::cmd("SET").arg(key).arg(writes).exec(&mut client).expect("a write succeeds");
        let read: u64 = redis::cmd("GET").arg(key).query(&mut client).expect("a read succeeds");
        assert_eq!(read, writes, "{key}");
        last.insert(key.clone(), writes);
        // Use two keys of one slot, so that a command may find only one of them migrated (TRYAGAIN).
        let (one, two) = (format!("{{{key}}}one"), format!("{{{key}}}two"));
        redis::cmd("MSET").arg(&one).arg(writes).arg(&two).arg(writes).exec(&mut client).expect("two writes");
        let read: (u64, u64) = redis::cmd("MGET").arg(&one).arg(&two).query(&mut client).expect("two reads");
        assert_eq!(read, (writes, writes), "{key}");
        last.insert(one, writes);
        last.insert(two, writes);
    }
    last
}

fn slots_move_away_and_back(kinds: [Kind; 3]) {
    let cluster = Cluster::masters(&kinds, &[]);
    let slots = setting("HA_RESHARD_SLOTS", 100) as u32;
    let keys = keys_below(slots, setting("HA_RESHARD_KEYS", 1500) as u32);
    let replies = cluster.servers[0].client().run_all(keys.iter().map(|key| format!("SET {key} 0")));
    assert!(replies.iter().all(|reply| *reply == ok()));
    let mut expected: BTreeMap<String, u64> = keys.iter().map(|key| (key.clone(), 0)).collect();
    let stop = AtomicBool::new(false);
    let counts: [AtomicU64; WRITERS] = Default::default();
    std::thread::scope(|scope| {
        let cluster = &cluster;
        let stop = &stop;
        let stop_guard = stop_on_drop(stop);
        let shares = keys.chunks(keys.len().div_ceil(WRITERS)).zip(&counts).zip(1..);
        let writers: Vec<_> = shares
            .map(|((share, count), seed)| scope.spawn(move || write(cluster, share, seed, count, stop)))
            .collect();
        loop {
            manage(&ha_cli(), &cluster.reshard(0, 1, slots));
            assert!(cluster.servers[1].size() >= keys.len() as i64, "the keys have moved");
            manage(&ha_cli(), &cluster.reshard(1, 0, slots));
            let had_load = counts.iter().all(|count| count.load(Ordering::Relaxed) >= MIN_WRITES);
            if had_load || writers.iter().any(|writer| writer.is_finished()) {
                break;
            }
        }
        drop(stop_guard);
        for writer in writers {
            expected.extend(writer.join().expect("no error reaches a client"));
        }
    });
    // `MIGRATE` blocks the source, but never for so long that the others give it up.
    for log in cluster.servers.iter().map(Server::log) {
        assert!(!log.contains("as failing"), "{log}");
    }
    // All keys are back at the first master, and nowhere else.
    let sizes: Vec<i64> = cluster.servers.iter().map(Server::size).collect();
    assert_eq!(sizes, [expected.len() as i64, 0, 0]);
    let found = cluster.servers[0].client().run_all(expected.keys().map(|key| format!("GET {key}")));
    for ((key, last), found) in expected.iter().zip(found) {
        assert_eq!(found, bulk(&last.to_string()), "{key}");
    }
}

#[test]
fn slots_move_between_our_nodes() {
    slots_move_away_and_back([Ours, Ours, Ours]);
}

#[test]
fn slots_move_from_our_nodes_to_redis_and_back() {
    with_redis(|| slots_move_away_and_back([Ours, Redis, Ours]));
}

#[test]
fn slots_move_from_redis_to_our_nodes_and_back() {
    with_redis(|| slots_move_away_and_back([Redis, Ours, Redis]));
}

/// All nodes require a password. Both CLIs move slots between both kinds of node.
#[test]
fn slots_move_between_nodes_that_require_a_password() {
    let Some(redis_cli) = redis_tool_or_skip("redis-cli") else { return };
    const SLOTS: u32 = 20;
    let cluster = Cluster::masters(&[Ours, Redis, Ours], &[]);
    let keys = keys_below(SLOTS, 200);
    let mut first = cluster.servers[0].client();
    for key in &keys {
        assert_eq!(first.call(&["SET", key, "value"]), ok());
    }
    let (first_id, reshards) = (cluster.id(0), [cluster.reshard(0, 1, SLOTS), cluster.reshard(1, 0, SLOTS)]);
    for server in &cluster.servers {
        server.run("CONFIG SET requirepass secret masterauth secret");
    }
    let mut clients = [0, 1].map(|index| {
        let mut client = cluster.servers[index].client();
        client.ok("AUTH secret");
        client
    });
    let size = |client: &mut system::Client| client.run("DBSIZE");
    let all = Frame::Integer(keys.len() as i64);
    for program in [&ha_cli(), &redis_cli] {
        for (from, to) in [(0, 1), (1, 0)] {
            for (password, succeeds) in [("wrong", false), ("secret", true)] {
                let (output, succeeded) = try_manage(program, &format!("{} -a {password}", reshards[from]));
                assert_eq!(succeeded, succeeds, "{} with {password}:\n{output}", program.display());
            }
            assert_eq!(size(&mut clients[to]), all);
            assert_eq!(size(&mut clients[from]), Frame::Integer(0));
        }
    }
    // Try `MIGRATE` directly, with right and wrong credentials. Without credentials it would succeed, because
    // the cached connection is already authenticated.
    let port = cluster.servers[1].port_text();
    let key = keys[0].as_str();
    let importing = format!("CLUSTER SETSLOT {} IMPORTING {}", key_slot(key.as_bytes()).number(), first_id);
    clients[1].ok(&importing);
    let mut migrate = |auth: &[&str]| {
        clients[0]
            .call(&[&["MIGRATE", "127.0.0.1", &port, key, "0", "5000", "COPY", "REPLACE"][..], auth].concat())
    };
    for (auth, wanted) in [
        (&["AUTH", "secret"][..], "OK"),
        (&["AUTH2", "default", "secret"], "OK"),
        (&["AUTH", "wrong"], "WRONGPASS"),
        (&["AUTH2", "nobody", "secret"], "WRONGPASS"),
    ] {
        let (Frame::Simple(output) | Frame::Error(output)) = migrate(auth) else {
            panic!("{auth:?}: no answer")
        };
        assert!(output.contains(wanted), "{auth:?}: {output}");
    }
}

//! A replica equals its master after random writes of all types. Real Redis is tested in both roles.
//!
//! Two connections write concurrently, and the full sync happens during the writes. Both servers are then
//! read key by key and compared.
//!
//! - `HA_LOAD_OPS`: the minimum number of commands and transactions (a few seconds' worth by default).
//! - `HA_LOAD_SEED`: the random seed. With two writers a run does not replay exactly, but the kinds of
//!   commands are the same.

mod load;

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use load::{Load, Refused};
use system::timeout::stop_on_drop;
use system::topology::each_pair;
use system::{Kind, Server, data, setting, wait};

/// Commands in one pipeline of a writer.
const PIPELINE: usize = 50;

/// Writes in pipelines until `stop` is set.
fn write(master: &Server, mut load: Load, done: &AtomicU64, stop: &AtomicBool) -> Refused {
    let mut client = master.client();
    let mut refused = Refused::default();
    while !stop.load(Ordering::Relaxed) {
        let commands: Vec<_> = (0..PIPELINE).flat_map(|_| load.next()).collect();
        let replies = client.pipeline(&commands);
        refused.note(&commands, &replies);
        done.fetch_add(PIPELINE as u64, Ordering::Relaxed);
    }
    refused
}

/// Writes to a master, and attaches a replica after a third of the load.
fn equal_after_load(master: Kind, replica: Kind) {
    let (operations, seed) = (setting("HA_LOAD_OPS", 30_000), setting("HA_LOAD_SEED", 1));
    let master = Server::start(master, &[]);
    let (done, stop) = (AtomicU64::new(0), AtomicBool::new(false));
    let (replica, refused) = std::thread::scope(|scope| {
        let _stop = stop_on_drop(&stop);
        let writers = [2 * seed, 2 * seed + 1].map(|seed| {
            let (master, done, stop) = (&master, &done, &stop);
            scope.spawn(move || write(master, Load::new(seed), done, stop))
        });
        // There is no timeout while the writers run, because a long load takes a long time.
        let wait_for = |count: u64| {
            let reached = || done.load(Ordering::Relaxed) >= count;
            let ended = || writers.iter().any(|writer| writer.is_finished());
            while wait::find_within(wait::TIMEOUT, || (reached() || ended()).then_some(())).is_none() {}
        };
        wait_for(operations / 3);
        let replica = Server::start_replica(replica, &master, &[]);
        wait_for(operations.max(done.load(Ordering::Relaxed) + operations / 3));
        stop.store(true, Ordering::Relaxed);
        (replica, writers.map(|writer| writer.join().expect("the writer ends")))
    });
    refused.iter().for_each(Refused::check);
    let expected = read_when_settled(&master);
    replica.wait_for_offset_of(&master);
    assert_varied(&expected);
    println!("HA_LOAD_SEED={seed}");
    data::assert_equal(&expected, &data::read(&replica));
}

/// Reads an idle master, once its short-lived keys have expired.
fn read_when_settled(master: &Server) -> data::Contents {
    // The load's keys live for less than a second, or for hours.
    let soon = master.client().number("server_time_usec") as i64 / 1000 + 1_000_000;
    let lasts = |value: &data::Content| value.expires == -1 || value.expires > soon;
    wait::find("the end of the short-lived keys", || {
        Some(data::read(master)).filter(|all| all.values().all(lasts))
    })
}

/// Guards against a trivial comparison: all types must be present, in several databases, some with a TTL.
fn assert_varied(contents: &data::Contents) {
    for kind in ["string", "list", "hash", "set", "zset"] {
        assert!(contents.values().filter(|value| value.kind == kind).count() >= 10, "too few of type {kind}");
    }
    let databases: BTreeSet<_> = contents.keys().map(|(db, _)| *db).collect();
    assert!(databases.len() >= 3, "{databases:?}");
    assert!(contents.values().filter(|value| value.expires != -1).count() >= 10, "nothing expires");
}

#[test]
fn a_replica_equals_its_master_after_writes_of_all_data_types() {
    each_pair(equal_after_load);
}

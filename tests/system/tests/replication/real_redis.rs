//! Real Redis as the master of our replica, and as the replica of our master.

use core_types::Frame;
use system::topology::each_pair;
use system::{Kind, Server, cases, data, redis_or_skip, wait, with_redis};

use Kind::{Ours, Redis};

/// Syncs a replica under load. A diskless snapshot has an EOF delimiter, and one from disk has a length.
fn follows(master: Kind, diskless: &str, replica: Kind, replica_flags: &[&str]) {
    let master = Server::start(master, &["--repl-diskless-sync", diskless]);
    let replica =
        data::write_around(&master, 4000, || Server::start_replica(replica, &master, replica_flags));
    data::write(&mut master.client(), 3, 400);
    data::assert_copy(&master, &replica, 8000);
}

#[test]
fn our_replica_loads_disk_and_diskless_snapshots_from_redis() {
    with_redis(|| ["yes", "no"].into_iter().for_each(|diskless| follows(Redis, diskless, Ours, &[])));
}

#[test]
fn redis_loads_our_disk_and_diskless_snapshots() {
    with_redis(|| ["yes", "no"].into_iter().for_each(|diskless| follows(Ours, diskless, Redis, &[])));
}

#[test]
fn redis_loads_our_snapshot_with_repl_diskless_load() {
    with_redis(|| follows(Ours, "yes", Redis, &["--repl-diskless-load", "swapdb"]));
}

#[test]
fn a_replica_syncs_once_a_wrong_masterauth_is_fixed() {
    each_pair(|master, replica| {
        let master = Server::start(master, &["--requirepass", "secret"]);
        let mut client = master.client();
        client.ok("AUTH secret");
        client.ok("SET k v");
        let replica = Server::start(replica, &["--replicaof", "127.0.0.1", &master.port_text()]);
        replica.wait_for_log("NOAUTH Authentication required");
        replica.configure("masterauth", "wrong");
        let tries = || replica.log().matches("Unable to AUTH to MASTER: -WRONGPASS").count();
        wait::until("a second attempt", || tries() >= 2);
        assert_eq!(replica.info("master_link_status"), "down");
        replica.configure("masterauth", "secret");
        replica.wait_for_link();
        assert_eq!(replica.text("GET k"), "v");
    });
}

#[test]
fn a_stream_with_transactions_and_select_is_applied() {
    let Some(master) = redis_or_skip(&[]) else { return };
    let replica = Server::start_replica(Ours, &master, &[]);
    let mut client = master.client();
    for command in cases(include_str!("../../scripts/streams.txt"), "transactions and select") {
        let reply = client.run(command);
        assert!(!matches!(reply, Frame::Error(_)), "{command}: {reply:?}");
    }
    data::assert_copy(&master, &replica, 5);
}

//! Scenarios with one sentinel, which monitors nodes of the same or another kind.

use std::assert_matches;

use core_types::Frame;
use system::reply::{bulk, ok};
use system::topology::{each_newer, together};
use system::{Kind, Sentinel, Server, WATCHED, ask, both, wait, watching, with_redis};

use super::{delay_snapshots, inflate_offset, is_master, loses_keys, winner_lacks, within};
use crate::Group;

/// Redis refuses `SAVE` until it has noticed that the snapshot for its replica is complete.
fn save(master: &Server) {
    wait::until("SAVE to be accepted", || master.run("SAVE") == ok());
}

/// A master with the key `order`, and a replica that has it.
fn pair(kind: Kind) -> (Server, Server) {
    let master = Server::start(kind, &[]);
    let replica = Server::start_replica(kind, &master, &[]);
    master.ok("SET order paid");
    replica.wait_for_offset_of(&master);
    (master, replica)
}

/// Starts a sentinel, and waits until it has the `INFO` of `replicas` replicas.
fn watch(kind: Kind, master: &Server, replicas: usize) -> Sentinel {
    let sentinel = Sentinel::with_lines(kind, &watching(master.port(), 1));
    wait::until("all replicas to be known", || {
        sentinel.fields_of("REPLICAS", "master-port") == vec![master.port_text(); replicas]
    });
    sentinel
}

/// Moves a replica from another master to `master`. The replica has a greater offset, and will not get a
/// snapshot in time.
fn move_in_replica(master: &Server) -> Server {
    let other = Server::start(master.kind(), &[]);
    let moved = Server::start_replica(master.kind(), &other, &[]);
    inflate_offset(&other, "filler");
    moved.wait_for_offset_of(&other);
    delay_snapshots(master);
    let attached = master.client().number("connected_slaves");
    moved.ok(&format!("REPLICAOF 127.0.0.1 {}", master.port()));
    master.wait_for_info("connected_slaves", &(attached + 1).to_string());
    moved
}

pub(super) fn promotes_moved_replica(sentinel: Kind, nodes: Kind) -> bool {
    let (mut master, replica) = pair(nodes);
    let moved = move_in_replica(&master);
    let _sentinel = watch(sentinel, &master, 2);
    master.kill();
    winner_lacks(&[&moved, &replica], "order")
}

pub(super) fn promotes_empty_replica(sentinel: Kind, nodes: Kind) -> bool {
    let (mut master, replica) = pair(nodes);
    let mut preferred = Server::start_replica(nodes, &master, &["--replica-priority", "10"]);
    let _sentinel = watch(sentinel, &master, 2);
    master.kill();
    // Ignore the RDB file from the replica's sync, so that the replica restarts empty.
    preferred.restart_at(preferred.port(), &["--dbfilename", "missing.rdb"]);
    winner_lacks(&[&preferred, &replica], "order")
}

pub(super) fn keeps_emptied_master(sentinel: Kind, nodes: Kind) -> bool {
    let (mut master, replica) = pair(nodes);
    let sentinel = watch(sentinel, &master, 1);
    sentinel.ok(&format!("SENTINEL SET {WATCHED} down-after-milliseconds 30000"));
    let delay = match (sentinel.kind(), nodes) {
        // Our replica must keep its data even without a snapshot delay.
        (_, Kind::Ours) => "0",
        // Other replicas accept the empty snapshot, so our sentinel can save their data only before it is
        // sent. With this delay, the result does not depend on how fast the machine is.
        (Kind::Ours, _) => "100",
        // Redis's default.
        _ => "5",
    };
    master.restart_at(master.port(), &["--repl-diskless-sync-delay", delay]);
    loses_keys(&replica, 0)
}

pub(super) fn keeps_outdated_master(kind: Kind) -> bool {
    let (mut master, replica) = pair(kind);
    save(&master);
    master.ok("SET later 1");
    replica.wait_for_offset_of(&master);
    let sentinel = watch(kind, &master, 1);
    sentinel.ok(&format!("SENTINEL SET {WATCHED} down-after-milliseconds 30000"));
    master.restart_at(master.port(), &["--repl-diskless-sync-delay", "5"]);
    loses_keys(&replica, 1)
}

pub(super) fn waits_for_dead_master(kind: Kind) -> bool {
    let (mut master, last) = pair(kind);
    let mut preferred = Server::start_replica(kind, &master, &["--replica-priority", "10"]);
    let sentinel = watch(kind, &master, 2);
    // This replica cannot authenticate to the new master, so the failover is still open when that master
    // dies.
    last.ok("CONFIG SET masterauth wrong");
    master.kill();
    sentinel.wait_until_it_names(preferred.port());
    preferred.kill();
    !within(25, || is_master(&last))
}

/// Increments a counter at the master until it refuses, and returns the last value that it acknowledged.
fn count_until_demoted(master: &Server) -> i64 {
    let mut acknowledged = 0;
    wait::until("the old master to refuse writes", || {
        match ask(master.port(), "INCR count") {
            Some(Frame::Integer(count)) => acknowledged = count,
            Some(Frame::Error(_)) => return true,
            _ => {}
        }
        false
    });
    acknowledged
}

pub(super) fn switchover_loses_writes(sentinel: Kind, nodes: Kind) -> bool {
    let (master, replica) = pair(nodes);
    let sentinel = watch(sentinel, &master, 1);
    master.run("INCR count");
    if sentinel.run(&format!("SENTINEL FAILOVER {WATCHED} COORDINATED")) != ok() {
        sentinel.ok(&format!("SENTINEL FAILOVER {WATCHED}"));
    }
    let acknowledged = count_until_demoted(&master).max(1);
    sentinel.wait_until_it_names(replica.port());
    wait::find("the counter", || ask(replica.port(), "GET count")) != bulk(&acknowledged.to_string())
}

/// All pairs of sentinel and node kinds.
fn all_pairs() -> Vec<(Kind, Kind)> {
    both().into_iter().flat_map(|sentinel| both().into_iter().map(move |nodes| (sentinel, nodes))).collect()
}

/// Pairs of sentinel and node kinds in which at least one is ours.
fn mixed() -> Vec<(Kind, Kind)> {
    all_pairs()
        .into_iter()
        .filter(|(sentinel, nodes)| *sentinel == Kind::Ours || *nodes == Kind::Ours)
        .collect()
}

#[test]
fn a_failover_prefers_a_replica_that_has_synced() {
    together(mixed(), |(sentinel, nodes)| {
        assert!(!promotes_moved_replica(*sentinel, *nodes), "the moved replica was promoted");
        assert!(!promotes_empty_replica(*sentinel, *nodes), "the empty replica was promoted");
    });
}

#[test]
fn a_replica_that_has_restarted_from_its_aof_keeps_its_priority() {
    together(mixed(), |(sentinel, nodes)| {
        let (mut master, other) = pair(*nodes);
        let options = ["--replica-priority", "10", "--appendonly", "yes"];
        let mut preferred = Server::start_replica(*nodes, &master, &options);
        preferred.wait_for_info("aof_rewrite_scheduled", "0");
        preferred.wait_for_info("aof_rewrite_in_progress", "0");
        let sentinel = watch(*sentinel, &master, 2);
        sentinel.ok(&format!("SENTINEL SET {WATCHED} down-after-milliseconds 30000"));
        master.kill();
        preferred.restart_at(preferred.port(), &[]);
        wait::until("the restart to be noticed", || sentinel.log().contains("+reboot slave"));
        sentinel.ok(&format!("SENTINEL SET {WATCHED} down-after-milliseconds 2000"));
        wait::until("a promotion", || is_master(&preferred) || is_master(&other));
        assert!(is_master(&preferred), "{}", sentinel.log());
    });
}

/// An empty replica reports offset 1. One that has copied a master without a backlog reports 0 until the
/// stream begins, although it has all the data.
#[test]
fn only_redis_sentinel_prefers_an_empty_replica_to_one_at_offset_0() {
    together(all_pairs(), |(sentinel, nodes)| {
        let mut master = Server::start(*nodes, &["--repl-ping-replica-period", "3600"]);
        master.ok("SET order paid");
        let synced = Server::start_replica(*nodes, &master, &[]);
        master.kill();
        let empty = Server::start(*nodes, &["--replicaof", "127.0.0.1", &master.port_text()]);
        assert_eq!([&synced, &empty].map(|replica| replica.info("slave_repl_offset")), ["0", "1"]);

        // The sentinel starts only now, because its hellos would have entered the master's stream.
        let known = [&synced, &empty]
            .map(|replica| format!("sentinel known-replica {WATCHED} 127.0.0.1 {}\n", replica.port()));
        let timeout = format!("sentinel down-after-milliseconds {WATCHED} 600000\n");
        let lines = watching(master.port(), 1) + &timeout + &known.concat();
        let sentinel = Sentinel::with_lines(*sentinel, &lines);
        wait::until("both replicas to be known", || {
            sentinel.fields_of("REPLICAS", "master-port") == vec![master.port_text(); 2]
                && sentinel.fields_of("REPLICAS", "flags") == ["slave"; 2]
        });
        sentinel.ok(&format!("SENTINEL FAILOVER {WATCHED}"));
        assert_eq!(winner_lacks(&[&synced, &empty], "order"), sentinel.kind() != Kind::Ours);
    });
}

/// While the master is down, the moved node's unknown replication IDs could be the master's last ones, and an
/// AOF stores no ID at all. So our sentinel goes by the number of keys, and Redis's by the last offsets.
#[test]
fn a_replica_that_was_moved_and_promoted_unseen_outranks_one_that_has_loaded_its_aof() {
    together(both(), |kind| {
        let (mut master, moved) = pair(*kind);
        let mut restarted = Server::start_replica(*kind, &master, &["--appendonly", "yes"]);
        restarted.wait_for_info("aof_rewrite_scheduled", "0");
        restarted.wait_for_info("aof_rewrite_in_progress", "0");
        let other = Server::start(*kind, &[]);
        other.ok("MSET first 1 second 2");

        // The sentinel asks for no `INFO` until the replica has been moved and promoted.
        let sentinel = watch(*kind, &master, 2);
        sentinel.ok(&format!("SENTINEL SET {WATCHED} down-after-milliseconds 600000"));
        sentinel.ok("SENTINEL DEBUG info-period 600000");
        master.kill();
        moved.ok(&format!("REPLICAOF 127.0.0.1 {}", other.port()));
        moved.wait_until_it_follows(&other);
        moved.ok("REPLICAOF NO ONE");
        restarted.restart_at(restarted.port(), &[]);

        sentinel.ok("SENTINEL DEBUG info-period 500");
        wait::until("both changes to be noticed", || {
            let roles = sentinel.fields_of("REPLICAS", "role-reported");
            roles.contains(&"master".into()) && sentinel.log().contains("+reboot slave")
        });
        sentinel.ok(&format!("SENTINEL SET {WATCHED} down-after-milliseconds 2000"));
        sentinel.wait_until_it_names(moved.port());
    });
}

#[test]
fn a_master_that_restarts_empty_is_replaced() {
    assert!(!keeps_emptied_master(Kind::Ours, Kind::Ours));
}

#[test]
fn a_redis_master_that_restarts_empty_is_replaced() {
    with_redis(|| assert!(!keeps_emptied_master(Kind::Ours, Kind::Redis)));
}

/// Redis reports its files and its last start in other fields than `ha-server` does.
#[test]
fn a_redis_master_that_has_loaded_its_files_is_kept() {
    with_redis(|| {
        together(["yes", "no"], |appendonly| {
            let mut master = Server::start(Kind::Redis, &["--appendonly", appendonly]);
            let replica = Server::start_replica(Kind::Redis, &master, &[]);
            master.ok("SET order paid");
            replica.wait_for_offset_of(&master);
            let sentinel = watch(Kind::Ours, &master, 1);
            sentinel.ok(&format!("SENTINEL SET {WATCHED} down-after-milliseconds 30000"));
            save(&master);
            master.restart_at(master.port(), &["--repl-diskless-sync-delay", "3"]);
            wait::until("the restart to be noticed", || sentinel.log().contains("+reboot master"));
            replica.wait_for_link();
            assert!(!sentinel.log().contains("+sdown"), "{}", sentinel.log());
        });
    });
}

#[test]
fn the_only_replica_is_promoted_although_it_has_not_synced() {
    together(both(), |kind| {
        let mut master = Server::start(*kind, &["--appendonly", "yes"]);
        master.ok("SET order paid");
        let moved = move_in_replica(&master);
        let sentinel = watch(*kind, &master, 1);
        master.kill();
        sentinel.wait_until_it_names(moved.port());
    });
}

fn hands_over(sentinels: [Kind; 3], nodes: Kind) {
    let Group { master, preferred, other, sentinels } = Group::start(sentinels, [nodes; 3], &[], "");
    let order = |option: &str| sentinels[0].run(&format!("SENTINEL FAILOVER {WATCHED} {option}"));
    assert_matches!(order("GENTLY"), Frame::Error(text) if text.starts_with("ERR"));
    master.run("INCR count");
    assert_eq!(order("COORDINATED"), ok());
    let acknowledged = count_until_demoted(&master).max(1);
    sentinels.iter().for_each(|sentinel| sentinel.wait_until_it_names(preferred.port()));
    [master, other].iter().for_each(|replica| replica.wait_until_it_follows(&preferred));
    assert_eq!(
        wait::find("a write", || ask(preferred.port(), "INCR count")),
        Frame::Integer(acknowledged + 1)
    );
}

#[test]
fn a_coordinated_failover_loses_no_write() {
    together(both(), |kind| hands_over([Kind::Ours, *kind, *kind], *kind));
}

#[test]
fn a_coordinated_failover_works_with_newer_servers() {
    each_newer(|newer| {
        hands_over([Kind::Ours, newer, newer], newer);
        if newer == Kind::Valkey {
            hands_over([newer, Kind::Ours, Kind::Ours], Kind::Ours);
        }
    });
}

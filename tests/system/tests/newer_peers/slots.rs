//! Slot migration with newer servers: by `ha-cli`, by their own CLI, and atomically.

use core_types::Frame;
use system::cluster::{manage, try_manage};
use system::topology::{each_newer, settle};
use system::{Cluster, Kind, Server, data, ha_cli, redis_tool, wait};

use Kind::{Ours, Valkey};

/// Writes 200 keys of slot 0, of every type.
fn write(server: &Server) {
    assert_eq!(server.run("CLUSTER KEYSLOT {06S}"), Frame::Integer(0));
    let mut client = server.client();
    for number in 0..200 {
        let name = format!("{{06S}}{number}");
        let line = match number % 5 {
            0 => format!("SET {name} v{number}"),
            1 => format!("HSET {name} a v{number} b w"),
            2 => format!("RPUSH {name} a v{number} a"),
            3 => format!("SADD {name} a v{number} 17"),
            _ => format!("ZADD {name} 1 a 2.5 v{number}"),
        };
        assert!(!matches!(client.run(&line), Frame::Error(_)), "{line}");
    }
}

/// The migrated keys must reach a Redis 7.0 replica in a form that it understands.
#[test]
fn slots_migrate_to_and_from_newer_servers() {
    each_newer(|newer| {
        let cluster = Cluster::masters(&[Ours, newer, Ours], &[]);
        // This replica is outside the cluster. It is Redis 7.0 if that is installed.
        let kind = if redis_tool("redis-server").is_some() { Kind::Redis } else { Ours };
        let replica = Server::start_replica(kind, &cluster.servers[0], &[]);
        write(&cluster.servers[0]);
        let before = data::read(&cluster.servers[0]);
        // Our node owns slot 0, and the lowest slots move first.
        manage(&ha_cli(), &cluster.reshard(0, 1, 20));
        assert_eq!((cluster.servers[0].size(), cluster.servers[1].size()), (0, 200));
        assert_eq!(data::read(&cluster.servers[1]), before);

        manage(&ha_cli(), &cluster.reshard(1, 0, 20));
        assert_eq!((cluster.servers[0].size(), cluster.servers[1].size()), (200, 0));
        assert_eq!(data::read(&cluster.servers[0]), before);
        settle(&[&cluster.servers[0], &replica]);
    });
}

/// The newer `redis-cli` or `valkey-cli` manages a cluster in which two of three masters are ours.
#[test]
fn newer_clis_manage_a_cluster_with_our_nodes() {
    each_newer(|newer| {
        let tool = crate::tools::cli_of(newer);
        let mut cluster = Cluster::apart(&[Ours, newer, Ours], &[]);
        let first = cluster.address(0);
        manage(&tool, &format!("create {}", cluster.addresses()));
        cluster.wait_until_up();
        write(&cluster.servers[0]);
        let before = data::read(&cluster.servers[0]);
        for (from, to) in [(0, 1), (1, 2), (2, 0)] {
            manage(&tool, &cluster.reshard(from, to, 10));
            assert_eq!(cluster.servers[to].size(), 200, "from {from} to {to}");
            assert_eq!(data::read(&cluster.servers[to]), before);
            cluster.wait_until_agreed();
        }
        let master = cluster.id(1);
        cluster.servers.push(Server::start_member(Ours, &[]));
        let new = cluster.address(3);
        manage(&tool, &format!("add-node {new} {first} --cluster-slave --cluster-master-id {master}"));
        cluster.servers[3].wait_for_link();
        cluster.wait_until_agreed();
        manage(&tool, &format!("rebalance {first}"));
        cluster.wait_until_agreed();
        assert!(manage(&tool, &format!("check {first}")).contains("[OK] All 16384 slots covered."));
        manage(&tool, &format!("del-node {first} {}", cluster.id(3)));
        cluster.servers.pop();
        cluster.wait_until_agreed();
        manage(&tool, &format!("fix {}", cluster.address(2)));
    });
}

/// Moves slots 0 to 10, which hold all `keys` keys. Returns false if this version has no atomic migration.
pub(crate) fn migrate_atomically(cluster: &Cluster, from: usize, to: usize, keys: i64) -> bool {
    let (source, target) = (&cluster.servers[from], &cluster.servers[to]);
    let answer = match source.kind() {
        Valkey => source.run(&format!("CLUSTER MIGRATESLOTS SLOTSRANGE 0 10 NODE {}", cluster.id(to))),
        _ => target.run("CLUSTER MIGRATION IMPORT 0 10"),
    };
    if let Frame::Error(text) = &answer {
        assert!(text.contains("unknown subcommand"), "{text}");
        return false;
    }
    wait::until("the move", || (source.size(), target.size()) == (0, keys));
    true
}

/// Redis's `CLUSTER MIGRATION` and Valkey's `CLUSTER MIGRATESLOTS` move slots between two newer masters. Our
/// replicas, inside and outside the cluster, end up with the same keys as their masters.
#[test]
fn our_replicas_follow_atomic_migrations_of_newer_masters() {
    each_newer(|newer| {
        let cluster = Cluster::with_replicas(&[newer; 3], &[Ours; 2], &[]);
        let outside = [0, 1].map(|index| Server::start_replica(Ours, &cluster.servers[index], &[]));
        write(&cluster.servers[0]);
        cluster.servers[0].run("SET {06S}expires v EX 10000");
        for (from, to) in [(0, 1), (1, 0)] {
            if !migrate_atomically(&cluster, from, to, 201) {
                return;
            }
            for index in [from, to] {
                settle(&[&cluster.servers[index], &cluster.servers[3 + index], &outside[index]]);
            }
        }
    });
}

/// Redis 8.8 does not count the keys of a slot that it neither owns nor imports.
#[test]
fn keys_stranded_on_newer_servers_are_found_and_collected() {
    each_newer(|newer| {
        let cluster = Cluster::masters(&[newer; 3], &[]);
        let (owner, other) = (&cluster.servers[0], &cluster.servers[1]);
        owner.ok("MSET {b}1 1 {b}2 2 {b}3 3");
        other.ok(&format!("CLUSTER SETSLOT 3300 IMPORTING {}", cluster.id(0)));
        owner.ok(&format!("MIGRATE 127.0.0.1 {} {{b}}1 0 10000", other.port()));
        other.ok("CLUSTER SETSLOT 3300 STABLE");
        let line = |task| format!("{task} {} --cluster-search-multiple-owners", cluster.address(0));
        let (text, succeeded) = try_manage(&ha_cli(), &line("check"));
        assert!(!succeeded, "{text}");
        manage(&ha_cli(), &line("fix"));
        assert_eq!(owner.text("GET {b}1"), "1");
        manage(&ha_cli(), &line("check"));
    });
}

/// Valkey 9 allows several databases in a cluster.
#[test]
fn resharding_newer_servers_moves_the_keys_of_all_databases() {
    each_newer(|newer| {
        if newer != Valkey
            || Server::start(newer, &[]).run("CONFIG GET cluster-databases") == Frame::Array(vec![])
        {
            return;
        }
        let mut cluster = Cluster::apart(&[Valkey; 2], &["--cluster-databases", "4"]);
        cluster.servers.push(Server::start_member(Ours, &[]));
        let (tool, first) = (ha_cli(), cluster.address(0));
        manage(&tool, &format!("create {}", cluster.addresses()));
        let mut client = cluster.servers[0].client();
        for db in [0, 1, 3] {
            client.ok(&format!("SELECT {db}"));
            (0..15).for_each(|number| client.ok(&format!("SET {{06S}}{number} {db}")));
        }
        let before = cluster.servers[0].run("DEBUG DIGEST");
        assert!(manage(&tool, &format!("info {first}")).contains("[OK] 45 keys in 3 masters."));

        let (text, succeeded) = try_manage(&tool, &cluster.reshard(0, 2, 20));
        assert!(!succeeded && text.contains("The keys in database 1 of"), "{text}");
        manage(&tool, &format!("check {first}"));

        assert!(manage(&tool, &cluster.reshard(0, 1, 20)).contains("[OK] 20 slots and 45 keys moved."));
        assert_eq!(cluster.servers[1].run("DEBUG DIGEST"), before);

        // `fix` completes a migration in the other direction.
        cluster.servers[0].ok(&format!("CLUSTER SETSLOT 0 IMPORTING {}", cluster.id(1)));
        cluster.servers[1].ok(&format!("CLUSTER SETSLOT 0 MIGRATING {}", cluster.id(0)));
        manage(&tool, &format!("fix {first}"));
        assert_eq!(cluster.servers[0].run("DEBUG DIGEST"), before);
    });
}

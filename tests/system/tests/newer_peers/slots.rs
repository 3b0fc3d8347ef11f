//! Slots and their keys: moved by our `ha-cli`, by their own tool, and all at once.

use core_types::Frame;
use system::cluster::{cluster_flags, run};
use system::topology::{each_newer, settle};
use system::{Cluster, Kind, Server, wait};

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

/// What those keys hold.
fn read(server: &Server) -> Vec<String> {
    let mut client = server.client();
    let look = |number| {
        let name = format!("{{06S}}{number}");
        let line = match number % 5 {
            0 => format!("GET {name}"),
            1 => format!("HGET {name} a"),
            2 => format!("LRANGE {name} 0 -1"),
            3 => format!("SMISMEMBER {name} a v{number} 17"),
            _ => format!("ZRANGE {name} 0 -1 WITHSCORES"),
        };
        format!("{:?}", client.run(&line))
    };
    (0..200).map(look).collect()
}

/// Our replica and one of Redis 7.0's level hear of the keys in words that both understand.
#[test]
fn slots_move_between_ours_and_newer_ones_with_their_keys() {
    each_newer("slots_move_between_ours_and_newer_ones_with_their_keys", |newer| {
        let cluster = Cluster::masters(&[Ours, newer, Ours], &["--enable-debug-command", "yes"]);
        let replica = follower(&cluster.servers[0]);
        write(&cluster.servers[0]);
        let before = read(&cluster.servers[0]);
        // Ours has the slots from 0 on: the first is the one that moves first.
        cluster.reshard(0, 1, 20);
        assert_eq!((cluster.size(0), cluster.size(1)), (0, 200));
        assert_eq!(read(&cluster.servers[1]), before);

        cluster.reshard(1, 0, 20);
        assert_eq!((cluster.size(0), cluster.size(1)), (200, 0));
        assert_eq!(read(&cluster.servers[0]), before);
        settle(&[&cluster.servers[0], &replica]);
    });
}

/// A replica that is no node of the cluster: of Redis 7.0 where that is installed.
fn follower(master: &Server) -> Server {
    let kind = if system::redis_tool("redis-server").is_some() { Kind::Redis } else { Ours };
    let flags = ["--enable-debug-command", "yes", "--replicaof", "127.0.0.1", &master.port_text()];
    let replica = Server::start(kind, &flags);
    replica.wait_for_link();
    replica
}

/// `redis-cli` or `valkey-cli` of the same release looks after a cluster in which two of three masters are ours.
#[test]
fn the_tools_of_newer_ones_look_after_clusters_of_ours() {
    each_newer("the_tools_of_newer_ones_look_after_clusters_of_ours", |newer| {
        let tool = crate::tools::cli_of(newer);
        let manage = |args: &[&str]| {
            let (text, well) = run(&tool, &[&["--cluster"], args, &["--cluster-yes"]].concat());
            assert!(well, "`{} --cluster {}` fails:\n{text}", tool.display(), args.join(" "));
            text
        };
        let start = |kind| {
            let flags = cluster_flags();
            Server::start(kind, &flags.iter().map(String::as_str).collect::<Vec<_>>())
        };
        let mut cluster = Cluster { servers: [Ours, newer, Ours].map(start).into() };
        let places: Vec<String> = (0..3).map(|index| cluster.place(index)).collect();
        manage(&[&["create"], &places.iter().map(String::as_str).collect::<Vec<_>>()[..]].concat());
        cluster.wait_until_up();
        write(&cluster.servers[0]);
        let before = read(&cluster.servers[0]);
        for (from, to) in [(0, 1), (1, 2), (2, 0)] {
            let (one, other) = (cluster.id(from), cluster.id(to));
            manage(&[
                "reshard",
                &places[0],
                "--cluster-from",
                &one,
                "--cluster-to",
                &other,
                "--cluster-slots",
                "10",
            ]);
            assert_eq!(cluster.size(to), 200, "from {from} to {to}");
            assert_eq!(read(&cluster.servers[to]), before);
            cluster.wait_until_agreed();
        }
        let master = cluster.id(1);
        cluster.servers.push(start(Ours));
        let new = cluster.place(3);
        manage(&["add-node", &new, &places[0], "--cluster-slave", "--cluster-master-id", &master]);
        cluster.servers[3].wait_for_link();
        cluster.wait_until_agreed();
        manage(&["rebalance", &places[0]]);
        cluster.wait_until_agreed();
        assert!(manage(&["check", &places[0]]).contains("[OK] All 16384 slots covered."));
        manage(&["del-node", &places[0], &cluster.id(3)]);
        cluster.servers.pop();
        cluster.wait_until_agreed();
        manage(&["fix", &places[2]]);
    });
}

/// `CLUSTER MIGRATION` of Redis and `CLUSTER MIGRATESLOTS` of Valkey move slots between two newer masters. Their replicas of ours,
/// one in the cluster and one outside of it, have the same keys as they in the end.
#[test]
fn replicas_of_ours_follow_newer_ones_that_move_slots_at_once() {
    each_newer("replicas_of_ours_follow_newer_ones_that_move_slots_at_once", |newer| {
        let debug = ["--enable-debug-command", "yes"];
        let cluster = Cluster::with_replicas(&[newer; 3], &[Ours; 2], &debug);
        let outside = [0, 1].map(|index| {
            let replica = Server::start(
                Ours,
                &[&debug[..], &["--replicaof", "127.0.0.1", &cluster.servers[index].port_text()]].concat(),
            );
            replica.wait_for_link();
            replica
        });
        write(&cluster.servers[0]);
        cluster.servers[0].run("SET {06S}expires v EX 10000");
        for (from, to) in [(0, 1), (1, 0)] {
            let (source, target) = (&cluster.servers[from], &cluster.servers[to]);
            let answer = match newer {
                Valkey => {
                    source.run(&format!("CLUSTER MIGRATESLOTS SLOTSRANGE 0 10 NODE {}", cluster.id(to)))
                }
                _ => target.run("CLUSTER MIGRATION IMPORT 0 10"),
            };
            if let Frame::Error(text) = &answer {
                assert!(text.contains("unknown subcommand"), "{text}");
                return;
            }
            wait::until("the move", || (cluster.size(from), cluster.size(to)) == (0, 201));
            for index in [from, to] {
                settle(&[&cluster.servers[index], &cluster.servers[3 + index], &outside[index]]);
            }
        }
    });
}

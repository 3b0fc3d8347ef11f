//! Compares the replies of a single cluster node with those of Redis.
//!
//! Node IDs, the order of keys in a slot, and `HELP` are not compared. Only our node refuses `MIGRATE` in a
//! transaction.

use core_types::Frame;
use system::compare::play;
use system::reply::{elements, ok};
use system::{Cluster, Kind, Server, both, has_redis, wait};

fn start(kind: Kind) -> Server {
    Server::start_member(kind, &["--cluster-node-timeout", "500"])
}

fn pair() -> Option<(Server, Server)> {
    has_redis().then(|| (start(Kind::Ours), start(Kind::Redis)))
}

#[test]
fn an_empty_node_replies_as_redis_does() {
    let Some((ours, real)) = pair() else { return };
    play(ours.port(), real.port(), include_str!("../../scripts/cluster_empty.txt"));
}

#[test]
fn a_node_with_all_slots_replies_as_redis_does() {
    let Some((ours, real)) = pair() else { return };
    for server in [&ours, &real] {
        server.ok("CLUSTER ADDSLOTSRANGE 0 16383");
        server.wait_for_state("ok");
    }
    let script = include_str!("../../scripts/cluster_serving.txt");
    play(ours.port(), real.port(), script);
}

#[test]
fn keys_migrate_to_and_from_redis() {
    let Some((ours, real)) = pair() else { return };
    for server in [&ours, &real] {
        server.run("CLUSTER ADDSLOTSRANGE 0 16383");
        server.wait_for_state("ok");
    }
    for (from, to) in [(&ours, &real), (&real, &ours), (&ours, &real)] {
        if from.run("DBSIZE") == Frame::Integer(0) {
            from.run("SET {k}string value");
            from.run("RPUSH {k}list 1 2 3");
            from.run("HSET {k}hash field value");
            from.run("SADD {k}set 1 2 3");
            from.run("ZADD {k}zset 1.5 member");
        }
        let keys = ["{k}string", "{k}list", "{k}hash", "{k}set", "{k}zset"];
        let digest = |server: &Server| {
            [
                "GET {k}string",
                "LRANGE {k}list 0 -1",
                "HGETALL {k}hash",
                "SCARD {k}set",
                "ZRANGE {k}zset 0 -1 WITHSCORES",
            ]
            .map(|command| server.run(command))
        };
        let before = digest(from);
        let port = to.port_text();
        let head = ["MIGRATE", "127.0.0.1", &port, "", "0", "5000", "KEYS"];
        let moved = from.client().call(&[&head[..], &keys].concat());
        assert_eq!(moved, ok());
        assert_eq!(from.run("DBSIZE"), Frame::Integer(0));
        assert_eq!(digest(to), before);
    }
}

#[test]
fn nodes_conf_is_interchangeable_with_redis() {
    let Some((mut ours, mut real)) = pair() else { return };
    for server in [&ours, &real] {
        server.run("CLUSTER ADDSLOTSRANGE 0 100 200 300 5000 5000");
        server.run("CLUSTER SET-CONFIG-EPOCH 7");
        server.run("CLUSTER SAVECONFIG");
    }
    let file = |server: &Server| server.dir().join("nodes.conf");
    let text = |server: &Server| std::fs::read_to_string(file(server)).expect("nodes.conf");
    // The ports differ between the servers. Everything else must be identical.
    let tail = |text: &str| {
        let line = text.lines().find(|line| line.contains("myself")).expect("its own line").to_string();
        line.split(' ').skip(2).map(str::to_string).collect::<Vec<_>>().join(" ")
    };
    assert_eq!(tail(&text(&ours)), tail(&text(&real)));
    ours.kill();
    real.kill();
    let (of_ours, of_real) = (text(&ours), text(&real));
    std::fs::write(file(&ours), &of_real).expect("a file");
    std::fs::write(file(&real), &of_ours).expect("a file");
    ours.restart();
    real.restart();
    for (server, written) in [(&ours, of_real), (&real, of_ours)] {
        let id =
            written.lines().find(|line| line.contains("myself")).expect("its own line")[..40].to_string();
        assert_eq!(server.run("CLUSTER MYID"), Frame::Bulk(id.into_bytes().into()));
        let nodes = server.text("CLUSTER NODES");
        assert!(nodes.contains("7 connected 0-100 200-300 5000"), "{nodes}");
    }
}

/// A slot assignment is durable once it has been acknowledged.
#[test]
fn assigned_slots_survive_a_crash() {
    for kind in both() {
        let mut server = start(kind);
        for round in 0..4 {
            let commands = (0..16).map(|nth| format!("CLUSTER ADDSLOTS {}", round * 16 + nth));
            assert_eq!(server.client().run_all(commands), vec![ok(); 16]);
            server.restart();
            let assigned = server.cluster_info("cluster_slots_assigned");
            assert_eq!(assigned, ((round + 1) * 16).to_string(), "{kind:?}");
        }
    }
}

#[test]
fn bus_links_are_not_listed_as_clients() {
    for kind in both() {
        let servers = Cluster::apart(&[kind; 2], &[]).servers;
        servers[0].meet(&servers[1]);
        let mut client = servers[0].client();
        // The test's earlier connections may still be closing.
        wait::until("two links, and one client", || {
            elements(&client.run("CLUSTER LINKS")).len() == 2
                && client.text("CLIENT LIST").lines().count() == 1
                && client.info("connected_clients") == "1"
        });
    }
}

//! Compares the replies of a single cluster node with those of Redis.
//!
//! Node IDs, the order of keys in a slot, and `HELP` are not compared. Only our node refuses `MIGRATE` in a
//! transaction.

use system::compare::play;
use system::reply::{elements, ok};
use system::{Cluster, Kind, Server, both, data, has_redis, wait};

fn start(kind: Kind) -> Server {
    Server::start_member(kind, &["--cluster-node-timeout", "500"])
}

fn pair() -> Option<(Server, Server)> {
    has_redis().then(|| (start(Kind::Ours), start(Kind::Redis)))
}

#[test]
fn an_empty_node_replies_as_redis_does() {
    let Some((ours, real)) = pair() else { return };
    // For its first two seconds, a master does not compute the cluster state, and reports a size of 1.
    for server in [&ours, &real] {
        wait::until("the first computed state", || server.cluster_info("cluster_size") == "0");
    }
    play(ours.port(), real.port(), include_str!("../../scripts/cluster_empty.txt"));
}

/// Like `pair`, and each node serves all slots.
fn serving_pair() -> Option<(Server, Server)> {
    let (ours, real) = pair()?;
    for server in [&ours, &real] {
        server.ok("CLUSTER ADDSLOTSRANGE 0 16383");
        server.wait_for_state("ok");
    }
    Some((ours, real))
}

#[test]
fn a_node_with_all_slots_replies_as_redis_does() {
    let Some((ours, real)) = serving_pair() else { return };
    play(ours.port(), real.port(), include_str!("../../scripts/cluster_serving.txt"));
}

#[test]
fn keys_migrate_to_and_from_redis() {
    let Some((ours, real)) = serving_pair() else { return };
    let writes =
        ["SET {k}1 value", "RPUSH {k}2 1 2 3", "HSET {k}3 f v", "SADD {k}4 1 2 3", "ZADD {k}5 1.5 m"];
    ours.client().run_all(writes.map(String::from));
    let before = data::read(&ours);
    for (from, to) in [(&ours, &real), (&real, &ours), (&ours, &real)] {
        let head = ["MIGRATE", "127.0.0.1", &to.port_text(), "", "0", "5000", "KEYS"];
        assert_eq!(
            from.client().call(&[&head[..], &["{k}1", "{k}2", "{k}3", "{k}4", "{k}5"]].concat()),
            ok()
        );
        assert_eq!((from.size(), to.size()), (0, 5));
        data::assert_equal(&data::read(to), &before);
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
    let file = |server: &Server| std::fs::read_to_string(server.dir().join("nodes.conf")).expect("its file");
    let own_line = |text: &str| -> Vec<String> {
        let line = text.lines().find(|line| line.contains("myself")).expect("its own line");
        line.split(' ').map(String::from).collect()
    };
    let (of_ours, of_real) = (file(&ours), file(&real));
    // The IDs and ports differ between the servers. Everything else must be identical.
    assert_eq!(own_line(&of_ours)[2..], own_line(&of_real)[2..]);
    for (server, written) in [(&mut ours, of_real), (&mut real, of_ours)] {
        server.restart_with_file("nodes.conf", written.as_bytes());
        assert_eq!(server.member_id(), own_line(&written)[0]);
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

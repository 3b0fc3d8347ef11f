//! Failed handshakes, duplicate node IDs and conflicting slot claims, compared with Redis.

use std::cmp::Ordering;
use std::io::Write;
use std::net::TcpListener;

use core_types::Frame;
use system::cluster::{NodeLine, nodes};
use system::reply::{bulk, ok};
use system::topology::together;
use system::{Cluster, FakePeer, Kind, Server, both, free_port, wait};

use crate::mixtures;

use Kind::Ours;

/// The number of nodes that are still in handshake.
fn handshakes(server: &Server) -> usize {
    server.cluster_view().values().filter(|line| line.is("handshake")).count()
}

#[test]
fn a_failed_cluster_meet_adds_no_node() {
    for kind in both() {
        let node = Server::start_member(kind, &["--cluster-node-timeout", "1000"]);
        // A server of another protocol, which sends a greeting first.
        let chatter = TcpListener::bind("127.0.0.1:0").expect("a port");
        let chatter_port = chatter.local_addr().expect("its address").port();
        let talk = std::thread::spawn(move || {
            while let Ok((mut stream, _)) = chatter.accept() {
                if stream.write_all(b"220 ready, and far longer than the first eight bytes\r\n").is_err() {
                    break;
                }
            }
        });
        let own = (node.port(), node.bus_port());
        let other = Server::start(kind, &[]);
        let dead = (free_port(), free_port());
        for (what, (port, bus_port)) in [
            ("itself", own),
            ("a dead host", dead),
            ("a client port", (other.port(), other.port())),
            ("its own client port", (own.0, own.0)),
            ("somebody who talks", (chatter_port, chatter_port)),
        ] {
            node.ok(&format!("CLUSTER MEET 127.0.0.1 {port} {bus_port}"));
            wait::until(&format!("{kind:?} to have met {what} in vain"), || handshakes(&node) == 0);
            let view = node.cluster_view();
            assert_eq!(view.len(), 1, "{what}: {view:?}");
            assert!(
                view.values()
                    .all(|line| line.address.starts_with("127.0.0.1:") || line.address.starts_with(':')),
                "{view:?}"
            );
        }
        // Both servers are unaffected.
        assert_eq!(other.text("PING"), "PONG");
        assert_eq!(node.text("PING"), "PONG");
        drop(talk);
    }
}

/// A copy of a node starts with the same `nodes.conf`. The cluster maps the ID to whichever address used it
/// last, and recovers once the copy is gone.
#[test]
fn a_cluster_recovers_once_a_duplicate_node_id_is_gone() {
    for kinds in mixtures() {
        let mut cluster = Cluster::masters(&kinds, &["--cluster-node-timeout", "3000"]);
        let (id, view) = (cluster.id(0), cluster.servers[0].cluster_view());
        let file = std::fs::read(cluster.servers[0].dir().join("nodes.conf")).expect("its file");
        let mut copy = Server::start_member(kinds[0], &["--cluster-node-timeout", "3000"]);
        copy.restart_with_file("nodes.conf", &file);
        assert_eq!(copy.member_id(), id);
        let moved = format!("127.0.0.1:{}@{}", copy.port(), copy.bus_port());
        for server in &cluster.servers[1..] {
            wait::until("the name to be elsewhere", || server.cluster_view()[&id].address == moved);
        }
        // All nodes still reply, including the original and the copy.
        for server in cluster.servers.iter().chain([&copy]) {
            assert_eq!(server.text("PING"), "PONG");
        }
        copy.kill();
        for server in &cluster.servers {
            wait::until("the name to be where it was", || {
                server.cluster_view()[&id].address == view[&id].address
            });
        }
        cluster.wait_until_up();
        for server in &mut cluster.servers {
            assert!(server.is_alive());
        }
    }
}

/// Two nodes that repeatedly meet each other at the same time form one cluster of two.
#[test]
fn simultaneous_meets_form_one_cluster() {
    for kind in both() {
        let [one, other] = [Ours, kind].map(|kind| Server::start_member(kind, &[]));
        for _ in 0..2 {
            one.meet(&other);
            other.meet(&one);
        }
        wait::until("two of them", || {
            [&one, &other].iter().all(|server| {
                let view = server.cluster_view();
                let is_empty_master = |line: &NodeLine| line.flags == ["master"] && line.slots.is_empty();
                view.len() == 2 && view.values().all(|line| line.connected && is_empty_master(line))
            })
        });
    }
}

/// A forgotten node cannot rejoin by sending PINGs.
#[test]
fn a_forgotten_node_cannot_rejoin_by_pinging() {
    for kind in both() {
        let node = Server::start_member(kind, &[]);
        let name = "ffffffffffffffffffffffffffffffffffffffff";
        let mut peer = FakePeer::member(&node, name.parse().expect("an id"));
        assert_eq!(node.cluster_view().len(), 2);
        node.ok(&format!("CLUSTER FORGET {name}"));
        assert_eq!(node.cluster_view().len(), 1);
        // The forgotten node's links are closed, and a new link does not make it a member again.
        wait::until("an answer on a new connection", || peer.settle());
        assert_eq!(node.cluster_view().len(), 1, "{:?}", node.cluster_view());
        peer.end();
    }
}

const KEY_OF_SLOT_5: &str = "key:720";

/// Describes one node's view: the slots of both nodes, and which has the greater epoch.
fn outcome(server: &Server, ids: &[String; 2]) -> String {
    let nodes = nodes(server);
    let found = |id: &String| nodes.iter().find(|node| node.id == *id);
    let [Some(first), Some(second)] = [&ids[0], &ids[1]].map(found) else { return "strangers".into() };
    let epochs = match first.epoch.cmp(&second.epoch) {
        _ if second.master.is_some() || first.master.is_some() => "",
        Ordering::Less => ", the second's is newer",
        Ordering::Equal => ", equal",
        Ordering::Greater => ", the first's is newer",
    };
    let role = |node: &NodeLine| match &node.master {
        Some(_) => "replica".to_string(),
        None => node.slots.join(" "),
    };
    format!("{} | {}{epochs}", role(first), role(second))
}

/// The initial epochs and slots, the expected outcome, and each node's final value of the key. The node with
/// the smaller ID comes first in each pair.
type Case = ([u64; 2], [&'static str; 2], &'static str, [&'static str; 2]);

/// Two nodes were assigned the same slot before they met. The greater epoch wins. If both epochs are zero,
/// the node with the smaller ID bumps its own. The loser drops the slot and its keys, and becomes a replica
/// if it has no other slots.
#[test]
fn a_slot_assigned_to_two_nodes_ends_up_with_one_owner() {
    let kinds = both();
    let pairs = kinds.iter().flat_map(|one| kinds.iter().map(|other| [*one, *other]));
    let cases: [Case; 4] = [
        ([0, 0], ["5 7", "5 9"], "5 7 | 9, the first's is newer", ["first", ""]),
        ([1, 2], ["5 7", "5 9"], "7 | 5 9, the second's is newer", ["", "second"]),
        ([2, 1], ["5 7", "5 9"], "5 7 | 9, the first's is newer", ["first", ""]),
        ([1, 2], ["5", "5 9"], "replica | 5 9", ["second", "second"]),
    ];
    together(pairs, |kinds| {
        for (epochs, slots, wanted, values) in &cases {
            let flags = ["--cluster-node-timeout", "5000", "--cluster-require-full-coverage", "no"];
            let mut servers = kinds.map(|kind| Server::start_member(kind, &flags));
            // Reset both nodes until the first has the smaller ID.
            let in_order = || {
                servers.iter().for_each(|server| server.ok("CLUSTER RESET HARD"));
                servers[0].member_id() < servers[1].member_id()
            };
            assert!((0..200).any(|_| in_order()), "two hundred times the greater name first");
            let ids = servers.each_ref().map(Server::member_id);
            for (index, name) in ["first", "second"].into_iter().enumerate() {
                let server = &servers[index];
                if epochs[index] > 0 {
                    server.ok(&format!("CLUSTER SET-CONFIG-EPOCH {}", epochs[index]));
                }
                server.ok(&format!("CLUSTER ADDSLOTS {}", slots[index]));
                wait::until("it to serve", || server.run(&format!("SET {KEY_OF_SLOT_5} {name}")) == ok());
            }
            servers[0].meet(&servers[1]);
            let case = format!("{kinds:?}, epochs {epochs:?}, slots {slots:?}");
            for server in &servers {
                wait::for_success(&format!("{case} in the eyes of {:?}", server.kind()), || {
                    let found = outcome(server, &ids);
                    (found == *wanted).ok_or(found)
                });
            }
            for (server, value) in servers.iter_mut().zip(values) {
                let mut client = server.client();
                client.run("READONLY");
                let held = || match value.is_empty() {
                    true => client.run("DBSIZE") == Frame::Integer(0),
                    false => client.run(&format!("GET {KEY_OF_SLOT_5}")) == bulk(value),
                };
                wait::until(&format!("{case}: what {:?} holds to be {value:?}", server.kind()), held);
            }
        }
    });
}

//! Pub/Sub in a mixed cluster. A channel reaches every node, and a shard channel only the nodes that serve
//! its slot. Shard subscribers are unsubscribed when the slot moves.

use std::assert_matches;

use core_types::Frame;
use system::cluster::wait_for_bus_links;
use system::compare::alike;
use system::reply::bulk;
use system::topology::each_newer;
use system::{Client, Cluster, Kind, Server, both, has_redis, wait};

use Kind::{Ours, Redis};

/// Channels in slot 3300 (on the first of three masters) and slot 15495 (on the last).
const LOW: &str = "{b}news";
const HIGH: &str = "{a}news";

fn message(kind: &str, channel: &str, text: &str) -> Frame {
    Frame::Array(vec![bulk(kind), bulk(channel), bulk(text)])
}

fn subscriber(server: &Server, command: &str, channel: &str) -> Client {
    let mut client = server.client();
    let answer = client.call(&[command, channel]);
    assert_matches!(answer, Frame::Array(_));
    client
}

fn messages_through(masters: [Kind; 3], replicas: [Kind; 3]) {
    let cluster = Cluster::with_replicas(&masters, &replicas, &[]);
    let servers = &cluster.servers;
    wait_for_bus_links(servers);

    // Every subscriber gets every message once. `PUBLISH` counts only the local subscribers.
    let mut subscribers: Vec<Client> =
        servers.iter().map(|server| subscriber(server, "SUBSCRIBE", "news")).collect();
    let long = "x".repeat(300_000);
    for server in servers {
        for text in ["hello", "", long.as_str()] {
            let receivers = server.client().call(&["PUBLISH", "news", text]);
            assert_eq!(receivers, Frame::Integer(1));
            for client in &mut subscribers {
                assert_eq!(client.next_reply().expect("a message"), message("message", "news", text));
            }
        }
    }
    assert!(subscribers.iter_mut().all(Client::is_silent), "each message comes once");

    // A shard channel works on the master and on its replica, without `READONLY`.
    for (channel, master) in [(LOW, 0), (HIGH, 2)] {
        let replica = 3 + master;
        let mut subscribers = [
            subscriber(&servers[master], "SSUBSCRIBE", channel),
            subscriber(&servers[replica], "SSUBSCRIBE", channel),
        ];
        for elsewhere in (0..6).filter(|index| ![master, replica].contains(index)) {
            let refused = servers[elsewhere].run(&format!("SPUBLISH {channel} lost"));
            assert_matches!(&refused, Frame::Error(text) if text.starts_with("MOVED "));
        }
        for at in [master, replica] {
            assert_eq!(servers[at].run(&format!("SPUBLISH {channel} hello")), Frame::Integer(1));
            for client in &mut subscribers {
                assert_eq!(client.next_reply().expect("a message"), message("smessage", channel, "hello"));
            }
        }
        assert!(subscribers.iter_mut().all(Client::is_silent), "each message comes once");
        // Nodes that do not serve the slot received nothing.
        let receivers =
            |index: usize| servers[index].cluster_info("cluster_stats_messages_publishshard_received");
        assert_eq!(receivers(replica), "1");
        assert_eq!(receivers(1), "");
    }
    let sent = servers[0].cluster_info("cluster_stats_messages_publish_sent");
    assert_eq!(sent, "15", "three messages to five others");
}

#[test]
fn published_messages_reach_all_our_nodes() {
    messages_through([Ours; 3], [Ours; 3]);
}

#[test]
fn published_messages_reach_all_nodes_of_a_mixed_cluster() {
    if has_redis() {
        messages_through([Ours, Redis, Redis], [Redis, Ours, Ours]);
        messages_through([Redis, Ours, Ours], [Ours, Redis, Redis]);
    }
}

/// Valkey nodes use light headers among themselves, but not with our nodes.
#[test]
fn published_messages_reach_our_nodes_and_newer_servers() {
    each_newer(|newer| messages_through([Ours, newer, newer], [newer, Ours, Ours]));
}

/// Shard subscribers get `sunsubscribe` on both master and replica, even the client that removes the slot.
#[test]
fn moving_a_slot_unsubscribes_its_shard_channels() {
    for kind in both() {
        let cluster = Cluster::with_replicas(&[kind; 3], &[kind], &[]);
        let [first, second, _, replica] = &cluster.servers[..] else { panic!("four") };
        let gone = Frame::Array(vec![bulk("sunsubscribe"), bulk(LOW), Frame::Integer(0)]);
        let mut subscribers = [subscriber(first, "SSUBSCRIBE", LOW), subscriber(replica, "SSUBSCRIBE", LOW)];
        // Migrate the slot manually.
        let (from, to) = (first.member_id(), second.member_id());
        second.ok(&format!("CLUSTER SETSLOT 3300 IMPORTING {from}"));
        first.ok(&format!("CLUSTER SETSLOT 3300 MIGRATING {to}"));
        for server in [second, first] {
            server.ok(&format!("CLUSTER SETSLOT 3300 NODE {to}"));
        }
        for client in &mut subscribers {
            assert_eq!(client.next_reply().expect("a word"), gone, "{kind:?}");
        }
        wait::until(
            "the replica to know the new owner",
            || matches!(replica.run(&format!("SPUBLISH {LOW} x")), Frame::Error(text) if text.ends_with(&second.port_text())),
        );

        // For the client that removes the slot, the notifications precede the reply.
        let mut own = cluster.servers[2].client();
        own.send(b"HELLO 3\r\nSSUBSCRIBE {a}1\r\nSSUBSCRIBE {a}2\r\n").expect("it is sent");
        own.read_until(b"{a}2\r\n:2\r\n");
        own.send(b"CLUSTER DELSLOTS 15495\r\n").expect("it is sent");
        let received = String::from_utf8_lossy(&own.read_until(b"+OK\r\n")).into_owned();
        let of = |name: &str, left: u32| format!(">3\r\n$12\r\nsunsubscribe\r\n$4\r\n{name}\r\n:{left}\r\n");
        assert_eq!(received, of("{a}1", 1) + &of("{a}2", 0) + "+OK\r\n", "{kind:?}");
    }
}

/// `cluster-allow-pubsubshard-when-down`, `cluster-allow-reads-when-down` and
/// `cluster-require-full-coverage`, changed while the cluster is down.
#[test]
fn a_down_cluster_allows_the_same_commands_as_redis() {
    alike(|kind| {
        let server = Server::start_member(kind, &[]);
        server.ok("CLUSTER ADDSLOTSRANGE 0 16382");

        let mut answers = Vec::new();
        let mut client = server.client();
        let mut ask = |client: &mut Client| {
            for command in
                ["SSUBSCRIBE {b}1", "SUNSUBSCRIBE {b}1", "SPUBLISH {b}1 x", "GET {b}1", "SET {b}1 x", "PING"]
            {
                answers.push(format!("{command}: {:?}", client.run(command)));
            }
        };
        ask(&mut client);
        client.run("CONFIG SET cluster-allow-pubsubshard-when-down no");
        ask(&mut client);
        client.run("CONFIG SET cluster-allow-reads-when-down yes");
        ask(&mut client);
        client.run("CONFIG SET cluster-require-full-coverage no");
        server.wait_for_state("ok");
        ask(&mut client);
        client.run("CONFIG SET cluster-require-full-coverage yes");
        // The state is recomputed only after a change.
        client.run("CLUSTER DELSLOTS 0");
        server.wait_for_state("fail");
        ask(&mut client);
        answers
    });
}

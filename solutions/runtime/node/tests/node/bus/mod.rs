//! The cluster bus, tested on one node whose peers are faked.

mod claims;
mod debug;
mod elections;
mod failure_detection;
mod fake_packets;
mod helpers;
mod hostile;
mod loading;
mod nodes_conf;
mod shard_id;

use bus::{Body, Kind, message_flag, node_flag};
use core_types::{Epoch, NodeId};

use fake_packets::{bits, id};

use crate::harness::Process;

#[test]
fn cluster_meet_adds_the_peer_and_the_nodes_in_its_gossip() {
    let mut node = Process::member();
    let (peer, third) = (id(1), id(2));
    node.ok("CLUSTER MEET 10.0.0.7 7000 17007");
    node.pass(100);
    let link = node.connected_to("10.0.0.7:17007");
    assert_eq!(node.sent(link).kinds(), [Kind::Meet], "the first packet is a MEET");
    // The pong carries the peer's real ID, and gossip about a third node.
    node.recv(link, &fake_packets::pong(peer).gossip(third, "10.0.0.9"));
    let nodes = node.nodes();
    assert!(nodes[&peer].starts_with("10.0.0.7:7000@17007 master -"), "{nodes:?}");
    assert!(!nodes.contains_key(&third), "the gossip in the pong that ends a handshake is ignored");
    node.recv(link, &fake_packets::pong(peer).gossip(third, "10.0.0.9"));
    assert!(node.nodes()[&third].starts_with("10.0.0.9:7100@17100 master -"));
    // The third node is already a member, so it gets a PING instead of a MEET.
    node.pass(100);
    let link = node.connected_to("10.0.0.9:17100");
    assert_eq!(node.sent(link).kinds(), [Kind::Ping]);
}

#[test]
fn an_unanswered_handshake_times_out() {
    let mut node = Process::member();
    node.ok("CLUSTER MEET 10.0.0.7 7000");
    node.ok("CLUSTER MEET 10.0.0.7 7000");
    assert_eq!(node.lines("handshake"), 1, "one handshake at a time with one address");
    node.pass(2_000);
    assert_eq!(node.lines("handshake"), 1);
    node.pass(100);
    assert_eq!(node.lines("handshake"), 0, "after the node timeout");
}

#[test]
fn meeting_oneself_or_a_known_node_changes_nothing() {
    let mut node = Process::member();
    let peer = node.add_peer(1, "10.0.0.7");
    let me = node.me();
    for (name, address) in [(me, "10.0.0.1"), (peer, "10.0.0.7")] {
        let before = node.nodes();
        node.ok(&format!("CLUSTER MEET {address} 7000 17001"));
        node.pass(100);
        let link = node.connected_to(&format!("{address}:17001"));
        assert_eq!(node.sent(link).kinds(), [Kind::Meet]);
        node.recv(link, &fake_packets::pong(name));
        assert_eq!(node.lines("handshake"), 0);
        assert_eq!(node.nodes().keys().collect::<Vec<_>>(), before.keys().collect::<Vec<_>>());
        assert!(node.closed(link), "the connection of the handshake is of no more use");
    }
}

#[test]
fn another_node_at_a_members_address_sets_noaddr() {
    let mut node = Process::member();
    let peer = node.add_peer(1, "10.0.0.7");
    let link = node.link(peer);
    node.recv(link, &fake_packets::pong(id(9)));
    assert!(node.nodes()[&peer].starts_with(":0@0 master,noaddr -"), "{:?}", node.nodes());
    assert!(node.closed(link));
    node.pass(1_000);
    assert_eq!(node.nodes()[&id(1)].split(' ').nth(1), Some("master,noaddr"), "nobody knows where it is");
    // The member's own ping gives us its new address.
    let inbound = node.accept_from("10.0.0.8");
    node.recv(inbound, &fake_packets::ping(peer).at(7008, 17008));
    assert!(node.nodes()[&peer].starts_with("10.0.0.8:7008@17008 master -"), "{:?}", node.nodes());
}

#[test]
fn an_unknown_node_is_added_by_meet_but_not_by_ping() {
    let mut node = Process::member();
    let inbound = node.accept_from("10.0.0.7");
    node.recv(inbound, &fake_packets::ping(id(1)).gossip(id(2), "10.0.0.8"));
    assert_eq!(node.sent(inbound).kinds(), [Kind::Pong]);
    assert_eq!(node.nodes().len(), 1);
    // A MEET starts a handshake in the other direction.
    node.recv(inbound, &fake_packets::meet(id(1)).at(7007, 17007));
    assert_eq!(node.sent(inbound).kinds(), [Kind::Pong]);
    assert_eq!(node.lines("handshake"), 1);
    node.pass(100);
    let link = node.connected_to("10.0.0.7:17007");
    assert_eq!(node.sent(link).kinds(), [Kind::Ping], "it knows us already");
    node.recv(link, &fake_packets::pong(id(1)).at(7007, 17007));
    assert!(node.nodes()[&id(1)].starts_with("10.0.0.7:7007@17007 master -"));
}

#[test]
fn a_silent_member_is_flagged_pfail_until_it_answers() {
    let mut node = Process::member();
    let peer = node.add_peer(1, "10.0.0.7");
    let first = node.link(peer);
    node.sent(first);
    node.pass(1_100);
    assert!(node.sent(first).kinds().contains(&Kind::Ping), "half a timeout of silence");
    node.pass(1_100);
    assert!(node.closed(first), "the connection may be at fault");
    let second = node.connected_to("10.0.0.7:17001");
    assert_eq!(node.sent(second).kinds(), [Kind::Ping]);
    assert!(!node.nodes()[&peer].contains("fail"));
    node.pass(1_100);
    assert!(node.nodes()[&peer].contains(" master,fail? "), "{:?}", node.nodes());
    node.recv(second, &fake_packets::pong(peer));
    assert!(node.nodes()[&peer].contains(" master "), "{:?}", node.nodes());
}

#[test]
fn a_node_reconnects_to_a_members_new_address() {
    let mut node = Process::member();
    let peer = node.add_peer(1, "10.0.0.7");
    let old = node.link(peer);
    node.ok(&format!("CLUSTER REPLICATE {peer}"));
    let inbound = node.accept_from("10.0.0.77");
    node.recv(inbound, &fake_packets::ping(peer));
    assert!(node.nodes()[&peer].starts_with("10.0.0.77:7000@17001 "), "{:?}", node.nodes());
    assert!(node.closed(old));
    node.pass(200);
    node.connected_to("10.0.0.77:17001");
    assert!(node.connects().iter().any(|to| *to == "10.0.0.77:7000"), "and its replica follows it there");
}

#[test]
fn slot_conflicts_are_resolved_by_config_epoch() {
    let mut node = Process::member();
    let (one, other) = (node.add_peer(1, "10.0.0.7"), node.add_peer(2, "10.0.0.8"));
    let (first, second) = (node.link(one), node.link(other));
    node.recv(first, &fake_packets::pong(one).owning(0..100, 5));
    node.recv(second, &fake_packets::pong(other).owning(50..60, 4));
    assert!(node.nodes()[&one].ends_with(" 0-99"));
    assert!(!node.nodes()[&other].contains("50"));
    let sent = node.sent(second);
    let update = sent.packets().into_iter().find(|packet| packet.kind == Kind::Update).expect("it is told");
    let Body::Update { config_epoch, node: owner, slots } = update.body else { panic!("an update") };
    assert_eq!((config_epoch, owner, *slots), (Epoch(5), one, bits(0..100)));
    node.recv(second, &fake_packets::pong(other).owning(50..60, 6));
    assert!(node.nodes()[&one].ends_with(" 0-49 60-99") && node.nodes()[&other].ends_with(" 50-59"));
    // An UPDATE about another node applies only if its epoch is greater.
    node.recv(second, &fake_packets::update(other, one, 0..10, 5));
    assert!(node.nodes()[&one].ends_with(" 0-49 60-99"), "no newer than what is known");
    node.recv(second, &fake_packets::update(other, one, 0..60, 7));
    assert!(node.nodes()[&one].ends_with(" 0-99") && !node.nodes()[&other].contains("50"));
}

#[test]
fn a_master_that_loses_its_slots_gives_up_its_keys_and_its_role() {
    let mut node = Process::member();
    let winner = node.add_peer(1, "10.0.0.7");
    node.ok("CLUSTER ADDSLOTSRANGE 0 16383");
    node.pass(6_000);
    let link = node.link(winner);
    node.recv(link, &fake_packets::pong(winner));
    node.pass(100);
    for key in ["foo", "bar", "{foo}2"] {
        node.ok(&format!("SET {key} value"));
    }
    // foo is in slot 12182, bar in 5061.
    node.recv(link, &fake_packets::pong(winner).owning(12182..12183, 50));
    assert_eq!(node.call_on_new_conn("DBSIZE"), ":1\r\n");
    assert!(node.nodes()[&node.me()].contains(" master - "));
    node.recv(link, &fake_packets::pong(winner).owning(0..16384, 51));
    let me = node.me();
    assert!(node.nodes()[&me].contains(&format!(" slave {winner} ")), "{:?}", node.nodes());
    assert!(node.connects().iter().any(|to| *to == "10.0.0.7:7000"));
}

#[test]
fn in_an_epoch_collision_the_smaller_id_takes_a_new_epoch() {
    for seed in 0..8 {
        let mut node = Process::member();
        let peer = node.add_peer(seed, "10.0.0.7");
        let me = node.me();
        let link = node.link(peer);
        // Both started with epoch 0, and have already resolved that collision.
        let settled = node.epoch(me);
        node.recv(link, &fake_packets::pong(peer).owning(0..1, settled.0.max(3)));
        let mine = node.epoch(me);
        node.recv(link, &fake_packets::pong(peer).owning(0..1, mine.0));
        let (mine, its) = (node.epoch(me), node.epoch(peer));
        assert!(me > peer || mine != its, "{me} yields to {peer}");
        assert!(me < peer || mine == settled, "{me} waits for {peer}");
    }
}

#[test]
fn a_master_that_becomes_a_replica_gives_up_its_slots() {
    let mut node = Process::member();
    let (one, other) = (node.add_peer(1, "10.0.0.7"), node.add_peer(2, "10.0.0.8"));
    let link = node.link(one);
    node.recv(link, &fake_packets::pong(one).owning(0..100, 5));
    node.recv(link, &fake_packets::pong(one).following(other));
    let nodes = node.nodes();
    assert!(
        nodes[&one].contains(&format!(" slave {other} ")) && nodes[&one].ends_with("connected"),
        "{nodes:?}"
    );
    node.recv(link, &fake_packets::pong(one));
    assert!(node.nodes()[&one].contains(" master - "));
}

#[test]
fn a_member_that_does_not_read_is_disconnected() {
    let mut node = Process::member();
    let peer = node.add_peer(1, "10.0.0.7");
    node.ok("CONFIG SET cluster-link-sendbuf-limit 100000");
    let inbound = node.accept_from("10.0.0.7");
    for _ in 0..60 {
        node.recv(inbound, &fake_packets::ping(peer));
    }
    assert!(!node.closed(inbound));
    node.pass(100);
    assert!(node.closed(inbound));
    assert!(node.text("CLUSTER INFO").contains("total_cluster_links_buffer_limit_exceeded:1"));
}

#[test]
fn a_host_name_is_learned_and_cleared_by_heartbeats() {
    let mut node = Process::member();
    let peer = node.add_peer(1, "10.0.0.7");
    let link = node.link(peer);
    node.recv(link, &fake_packets::pong(peer).named("one.example.org"));
    assert!(node.nodes()[&peer].starts_with("10.0.0.7:7000@17001,one.example.org "));
    node.recv(link, &fake_packets::pong(peer).named("no name\nof anybody"));
    assert!(node.nodes()[&peer].contains(",one.example.org "), "that would spoil our file");
    node.recv(link, &fake_packets::pong(peer));
    assert!(node.nodes()[&peer].starts_with("10.0.0.7:7000@17001 "));
}

/// Since Redis 7.2, the node that gets `CLUSTER FORGET` relays it for as long as the ban lasts.
#[test]
fn a_gossiped_cluster_forget_removes_and_bans_the_node() {
    let mut node = Process::member();
    let (peer, gone) = (node.add_peer(1, "10.0.0.7"), node.add_peer(2, "10.0.0.9"));
    let (link, lost) = (node.link(peer), node.link(gone));
    node.recv(lost, &fake_packets::pong(gone).owning(0..10, 3));
    let forgetting = || fake_packets::pong(peer).forgetting(gone, 20);
    node.recv(link, &forgetting());
    assert!(!node.nodes().contains_key(&gone));
    assert!(node.closed(lost));
    assert!(node.text("CLUSTER INFO").contains("cluster_slots_assigned:0"), "its slots are nobody's");
    // Gossip cannot re-add the node until the ban ends.
    node.recv(link, &fake_packets::pong(peer).gossip(gone, "10.0.0.9"));
    assert!(!node.nodes().contains_key(&gone));
    // The operator's own `CLUSTER FORGET` still succeeds here, but fails for a node that was never known.
    node.ok(&format!("CLUSTER FORGET {gone}"));
    assert!(node.call_on_new_conn(&format!("CLUSTER FORGET {}", id(77))).starts_with("-ERR Unknown node"));
    node.pass(20_000);
    node.recv_from(peer, &fake_packets::pong(peer).gossip(gone, "10.0.0.9"));
    assert!(node.nodes().contains_key(&gone));
    assert_eq!(node.call_on_new_conn(&format!("CLUSTER FORGET {gone}")), "+OK\r\n");
    let again = node.call_on_new_conn(&format!("CLUSTER FORGET {gone}"));
    assert!(again.starts_with("-ERR Unknown node"), "said to us it is said once, as in Redis 7.0: {again}");
}

#[test]
fn a_gossiped_cluster_forget_is_validated() {
    let mut node = Process::member();
    let (peer, master) = (node.add_peer(1, "10.0.0.7"), node.add_peer(2, "10.0.0.9"));
    let link = node.link(peer);
    node.recv(link, &fake_packets::pong(peer));
    node.ok(&format!("CLUSTER REPLICATE {master}"));
    let me = node.me();
    // A relayed forget is ignored if it names us, our master, its sender or an unknown node, or has expired.
    for (whom, seconds) in [(me, 60), (master, 60), (peer, 60), (id(77), 60)] {
        node.recv(link, &fake_packets::pong(peer).forgetting(whom, seconds));
    }
    let third = node.add_peer(3, "10.0.0.10");
    node.recv(link, &fake_packets::pong(peer).forgetting(third, 0));
    // Ignored if the sender is unknown.
    let inbound = node.accept_from("10.0.0.11");
    node.recv(inbound, &fake_packets::ping(id(78)).forgetting(third, 60));
    assert_eq!(node.nodes().len(), 4, "{:?}", node.nodes());
    // A relayed ban lasts at most a minute, like our own.
    node.recv(link, &fake_packets::pong(peer).forgetting(third, u64::MAX));
    assert_eq!(node.nodes().len(), 3);
    node.pass(60_000);
    node.recv_from(peer, &fake_packets::pong(peer).gossip(third, "10.0.0.10"));
    assert_eq!(node.nodes().len(), 4);
}

#[test]
fn every_heartbeat_announces_support_for_extensions() {
    let mut node = Process::member();
    let peer = node.add_peer(1, "10.0.0.7");
    let link = node.link(peer);
    node.recv(link, &fake_packets::ping(peer));
    node.pass(2_000);
    let sent = node.sent(link);
    let packets = sent.packets();
    assert!(packets.iter().any(|packet| packet.kind == Kind::Ping), "{:?}", sent.kinds());
    for packet in packets {
        assert_eq!(packet.header.message_flags, message_flag::EXTENSIONS, "{:?}", packet.kind);
    }
}

#[test]
fn a_publish_packet_reaches_local_subscribers() {
    let mut node = Process::member();
    let peer = node.add_peer(1, "10.0.0.7");
    let client = node.client();
    node.call(client, "SUBSCRIBE news");
    let link = node.link(peer);
    node.recv(link, &fake_packets::message(peer, "news", "hello"));
    assert_eq!(node.take(client), "*3\r\n$7\r\nmessage\r\n$4\r\nnews\r\n$5\r\nhello\r\n");
    node.recv(link, &fake_packets::message(id(77), "news", "from a stranger"));
    assert_eq!(node.take(client), "");
    node.sent(link);
    node.call_on_new_conn("PUBLISH news back");
    let sent = node.sent(link);
    let bodies: Vec<Body<'_>> = sent.packets().iter().map(|packet| packet.body).collect();
    assert_eq!(bodies, [Body::Publish { channel: b"news", message: b"back" }]);
}

#[test]
fn packets_queued_while_connecting_precede_the_first_ping() {
    let mut node = Process::member();
    let peer = node.add_peer(1, "10.0.0.7");
    let old = node.link(peer);
    node.hold_connects();
    // Half a node timeout passes until the ping, and another half until the reconnect.
    node.pass(2_300);
    assert!(node.closed(old), "the connection is made anew");
    node.call_on_new_conn("PUBLISH news one");
    node.call_on_new_conn("PUBLISH news other");
    let link = node.link(peer);
    assert!(node.sent(link).kinds().is_empty(), "it does not stand yet");
    node.finish_connects();
    // The ping has the newest epochs, so it must come last, or epochs would decrease on the link.
    assert_eq!(node.sent(link).kinds(), [Kind::Publish, Kind::Publish, Kind::Ping]);
    node.call_on_new_conn("PUBLISH news more");
    assert_eq!(node.sent(link).kinds(), [Kind::Publish]);
}

#[test]
fn delslots_unsubscribes_the_calling_client_from_shard_channels() {
    let mut node = Process::member();
    node.ok("CLUSTER ADDSLOTSRANGE 0 16383");
    node.pass(3_000);
    let client = node.client();
    for command in ["HELLO 3", "SSUBSCRIBE foo", "SSUBSCRIBE bar"] {
        node.send(client, command);
    }
    node.take(client);
    let reply = node.call(client, "CLUSTER DELSLOTS 12182 5061");
    let of = |name: &str, left: u32| format!(">3\r\n$12\r\nsunsubscribe\r\n$3\r\n{name}\r\n:{left}\r\n");
    assert_eq!(reply, of("bar", 1) + &of("foo", 0) + "+OK\r\n");
}

#[test]
fn a_replica_unsubscribes_clients_when_its_master_loses_slots() {
    let mut node = Process::member();
    let (master, other) = (node.add_peer(1, "10.0.0.7"), node.add_peer(2, "10.0.0.8"));
    let (link, elsewhere) = (node.link(master), node.link(other));
    node.recv(link, &fake_packets::pong(master).owning(0..16384, 5));
    node.ok(&format!("CLUSTER REPLICATE {master}"));
    node.pass(200);
    let client = node.client();
    for command in ["HELLO 3", "SSUBSCRIBE foo", "SSUBSCRIBE bar"] {
        node.send(client, command);
    }
    let reply = node.take(client);
    assert!(reply.ends_with("$3\r\nbar\r\n:2\r\n"), "{reply}");
    // foo is in slot 12182, bar in 5061.
    node.recv(elsewhere, &fake_packets::pong(other).owning(12000..13000, 6));
    assert_eq!(node.take(client), ">3\r\n$12\r\nsunsubscribe\r\n$3\r\nfoo\r\n:1\r\n");
    // The node's master becomes a replica, and loses its remaining slots.
    node.recv(link, &fake_packets::pong(master).following(other));
    assert_eq!(node.take(client), ">3\r\n$12\r\nsunsubscribe\r\n$3\r\nbar\r\n:0\r\n");
}

#[test]
fn a_pong_describes_this_node_and_gossips_about_others() {
    let mut node = Process::member();
    let (one, other) = (node.add_peer(1, "10.0.0.7"), node.add_peer(2, "10.0.0.8"));
    node.ok("CLUSTER ADDSLOTSRANGE 7 20");
    node.sent_to(one);
    let inbound = node.accept_from("10.0.0.7");
    node.recv(inbound, &fake_packets::ping(one));
    let sent = node.sent(inbound);
    let [pong] = sent.packets()[..] else { panic!("one answer") };
    let header = pong.header;
    assert_eq!((header.sender, header.port, header.bus_port), (node.me(), 7000, 17000));
    assert_eq!((*header.slots, header.ip, header.master), (bits(7..21), "", None));
    assert_eq!(header.flags, node_flag::MASTER | node_flag::MYSELF);
    assert!(header.down, "slots are missing");
    let Body::Beat(beat) = pong.body else { panic!("a heartbeat") };
    let entries: Vec<(NodeId, &str)> = beat.gossip.iter().map(|entry| (entry.id, entry.ip)).collect();
    assert!(
        entries == [(other, "10.0.0.8")] || entries == [(one, "10.0.0.7")],
        "one of three, and not ourselves"
    );
    // The node has learned its own address from an inbound connection.
    assert!(node.nodes()[&node.me()].starts_with("10.0.0.1:7000@17000"));
}

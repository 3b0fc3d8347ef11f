//! Which shard ID a heartbeat carries, and who gets it.

use bus::{Body, Extension};
use core_types::NodeId;

use super::fake_packets::{FakePacket, id, ping};
use crate::harness::{Disk, Process};

/// The shard ID in the node's reply to `ping`, which arrives on a new link.
fn shard_id_in_reply(node: &mut Process, ping: &FakePacket) -> Option<NodeId> {
    let link = node.accept_from("10.0.0.7");
    node.recv(link, ping);
    let sent = node.sent(link);
    let Some(Body::Beat(pong)) = sent.packets().last().map(|packet| packet.body) else { panic!("no pong") };
    pong.extensions.iter().find_map(|extension| match extension {
        Extension::ShardId(id) => Some(id),
        _ => None,
    })
}

/// The shard ID that a newer Redis gets, even before it has sent an extension itself.
fn announced(node: &mut Process) -> Option<NodeId> {
    shard_id_in_reply(node, &ping(id(99)).supporting_extensions())
}

fn start_with(nodes_conf: &str) -> Process {
    Process::member_on(Disk::with(&[("nodes.conf", nodes_conf.as_bytes())]))
}

/// A replica of member 1, which has sent `heartbeat`.
fn replica_after(heartbeat: &FakePacket) -> Process {
    let mut node = Process::member();
    let master = node.add_peer(1, "10.0.0.7");
    node.recv_from(master, heartbeat);
    node.ok(&format!("CLUSTER REPLICATE {master}"));
    node
}

fn heartbeat_in_shard(shard_id: NodeId) -> FakePacket {
    ping(id(1)).owning(0..16384, 1).supporting_extensions().in_shard(shard_id)
}

#[test]
fn redis_7_0_gets_no_shard_id_until_it_is_upgraded() {
    let mut node = Process::member();
    let peer = node.add_peer(1, "10.0.0.7");
    assert_eq!(shard_id_in_reply(&mut node, &ping(peer)), None);
    assert_eq!(shard_id_in_reply(&mut node, &ping(peer).supporting_extensions().named("one.example")), None);

    let upgraded = ping(peer).supporting_extensions();
    assert_eq!(shard_id_in_reply(&mut node, &upgraded), Some(node.me()));
}

#[test]
fn a_replica_takes_its_masters_shard_id_and_keeps_it_through_a_promotion_and_restarts() {
    let mut node = replica_after(&heartbeat_in_shard(id(50)));
    assert_eq!(announced(&mut node), Some(id(50)));

    node.recv_from(id(1), &heartbeat_in_shard(id(51)));
    let mut node = start_with(&node.nodes_conf());
    assert_eq!(announced(&mut node), Some(id(51)));

    node.ok("CLUSTER FAILOVER TAKEOVER");
    assert_eq!(announced(&mut node), Some(id(51)));
    assert_eq!(announced(&mut start_with(&node.nodes_conf())), Some(id(51)));
}

#[test]
fn below_redis_7_0_only_a_replica_announces_an_id_and_not_to_valkey() {
    let mut node = replica_after(&ping(id(1)).owning(0..16384, 1));
    assert_eq!(announced(&mut node), Some(id(1)));
    assert_eq!(announced(&mut start_with(&node.nodes_conf())), Some(id(1)));

    let valkey = node.add_peer(2, "10.0.0.9");
    node.recv_from(valkey, &ping(valkey).sent_by_valkey());
    assert_eq!(shard_id_in_reply(&mut node, &ping(valkey).sent_by_valkey()), None);

    node.ok("CLUSTER FAILOVER TAKEOVER");
    assert_eq!(announced(&mut node), None);
}

#[test]
fn a_node_that_is_reset_starts_a_new_shard() {
    for reset in ["CLUSTER RESET SOFT", "CLUSTER RESET HARD"] {
        let mut node = Process::member();
        let before = announced(&mut node).expect("a new master has a shard ID");
        node.ok(reset);
        assert!(announced(&mut node).is_some_and(|after| after != before), "{reset}");
    }
}

#[test]
fn the_shard_id_is_read_from_a_newer_servers_file() {
    let (me, shard_id) = (id(0), id(50));
    let file = format!(
        "{me} 10.0.0.1:7000@17000,,tls-port=0,shard-id={shard_id} myself,master - 0 0 1 connected 0-16383\n\
         vars currentEpoch 1 lastVoteEpoch 0\n"
    );
    assert_eq!(announced(&mut start_with(&file)), Some(shard_id));
}

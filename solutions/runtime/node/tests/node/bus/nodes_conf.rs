//! `nodes.conf` on a slow disk: packets wait until a change is durable, and are then sent at once.

use std::assert_matches;

use core_types::{Epoch, NodeId, Rng};
use node::{ConnId, FileEffect};

use super::fake_packets;
use crate::harness::Process;

/// A node with a stopped disk, and an inbound link from one member.
fn with_a_slow_disk() -> (Process, NodeId, ConnId) {
    let mut node = Process::member();
    let peer = node.add_peer(1, "10.0.0.7");
    let inbound = node.accept_from("10.0.0.7");
    node.recv(inbound, &fake_packets::ping(peer));
    node.sent(inbound);
    node.stop_disk();
    (node, peer, inbound)
}

/// Makes the node take a new epoch. The command's reply waits for the disk.
fn bump(node: &mut Process, peer: NodeId, inbound: ConnId, greatest: u64) {
    node.recv(inbound, &fake_packets::ping(peer).in_epoch(greatest));
    // Discard the packets from before the bump.
    node.sent(inbound);
    assert_eq!(node.call_on_new_conn("CLUSTER BUMPEPOCH"), "");
}

fn is_write(effect: &FileEffect) -> bool {
    matches!(effect, FileEffect::Overwrite { .. })
}

fn is_sync(effect: &FileEffect) -> bool {
    matches!(effect, FileEffect::SyncNamed { .. })
}

#[test]
fn an_fsync_does_not_make_a_later_write_durable() {
    let (mut node, peer, inbound) = with_a_slow_disk();
    bump(&mut node, peer, inbound, 50);
    assert_matches!(&node.queue[..], [write] if is_write(write));
    node.run_disk_op(0);
    assert_matches!(&node.queue[..], [sync] if is_sync(sync));
    bump(&mut node, peer, inbound, 60);
    // The pong to this ping carries the second epoch.
    node.recv(inbound, &fake_packets::ping(peer));
    assert_matches!(&node.queue[..], [sync, write] if is_sync(sync) && is_write(write));
    // The sync of the first epoch ends before the second one is written.
    node.run_disk_op(0);
    assert_eq!(node.sent(inbound).epochs(), [Epoch(51)], "the second epoch is not even written");
    node.run_disk_op(0);
    assert_matches!(&node.queue[..], [sync] if is_sync(sync), "it is owed a sync");
    assert_eq!(node.sent(inbound).epochs(), [], "it is written, but not synced");
    node.run_disk_op(0);
    assert_eq!(node.sent(inbound).epochs(), [Epoch(61)], "it speaks again");
}

/// Concurrent writes and syncs may finish in any order.
#[test]
fn reordered_disk_operations_never_block_packets_forever() {
    for seed in 0..200 {
        let mut rng = Rng::new(seed);
        let (mut node, peer, inbound) = with_a_slow_disk();
        let mut greatest = 50;
        for _ in 0..40 {
            let waiting = node.queue.len() as u64;
            assert!(waiting <= 2, "a write and a sync at a time, seed {seed}");
            match rng.below(3) {
                0 => {
                    bump(&mut node, peer, inbound, greatest);
                    greatest += 10;
                }
                // This change needs a save but no sync.
                1 if rng.chance(50) => {
                    node.call_on_new_conn(&format!("CLUSTER ADDSLOTS {}", rng.below(16384)));
                }
                _ if waiting > 0 => node.run_disk_op(rng.below(waiting) as usize),
                _ => {}
            }
        }
        while !node.queue.is_empty() {
            node.run_disk_op(0);
        }
        node.sent(inbound);
        node.recv(inbound, &fake_packets::ping(peer));
        let me = node.me();
        let (sent, epoch) = (node.sent(inbound), node.epoch(me));
        assert!(!sent.kinds().is_empty(), "silent for ever, seed {seed}");
        assert!(sent.packets().iter().all(|packet| packet.header.config_epoch == epoch), "seed {seed}");
    }
}

/// An operator can inspect a node whose disk has stalled.
#[test]
fn a_slow_disk_does_not_block_read_only_cluster_commands() {
    let (mut node, peer, inbound) = with_a_slow_disk();
    // One write is in progress, and the next has to wait for it.
    bump(&mut node, peer, inbound, 50);
    assert_eq!(node.call_on_new_conn("CLUSTER ADDSLOTS 1"), "", "who gives a slot waits until it is written");
    for asks in [
        "INFO",
        "NODES",
        "SLOTS",
        "SHARDS",
        "LINKS",
        "MYID",
        "KEYSLOT a",
        "COUNTKEYSINSLOT 1",
        "GETKEYSINSLOT 1 1",
        &format!("COUNT-FAILURE-REPORTS {peer}"),
        &format!("REPLICAS {peer}"),
    ] {
        let answer = node.call_on_new_conn(&format!("CLUSTER {asks}"));
        assert!(!answer.is_empty() && !answer.starts_with('-'), "{asks}: {answer:?}");
    }
    for changes in ["ADDSLOTS 1", "SETSLOT 1 STABLE"] {
        assert_eq!(node.call_on_new_conn(&format!("CLUSTER {changes}")), "", "{changes}");
    }
    let asked = node.call_on_new_conn("CLUSTER LINKS");
    node.recv(inbound, &fake_packets::ping(peer));
    assert!(node.sent(inbound).kinds().is_empty(), "packets wait");
    assert_ne!(node.call_on_new_conn("CLUSTER LINKS"), asked, "and their bytes are counted");
    assert_eq!(node.call_on_new_conn("CLUSTER SAVECONFIG"), "");
    assert_eq!(node.call_on_new_conn("PING"), "", "this one blocks the node");
}

//! Newer servers depend on the shard ID in each heartbeat.
//!
//! Nodes share two links, so a promoted replica's last `PONG` as a replica can arrive after its announcement.
//! Before 8.12, Redis logs that it ignores this packet, but takes the sender's master from it. The old and
//! the new master are then each other's replica. If a replica of that shard sends a heartbeat without a shard
//! ID, `clusterNodeGetMaster` follows this cycle forever.

use std::collections::BTreeSet;

use bus::{Extension, Packet, encode};
use system::cluster::as_seen_by;
use system::fake_peer::{encoded, record_packet, replay_packet};
use system::topology::{each_newer, together};
use system::{Cluster, Kind, Server, newer_or_skip, wait};

/// The master of the shard under test.
const OLD_MASTER: usize = 0;
/// A newer server that is the master of another shard.
const OBSERVER: usize = 1;
/// The replica that takes over.
const PROMOTED: usize = 3;
/// The shard's other replica.
const SIBLING: usize = 4;

/// The kinds of server in the shard under test.
#[derive(Clone, Copy, Debug)]
struct Shard {
    old_master: Kind,
    promoted: Kind,
    sibling: Kind,
}

impl Shard {
    /// Every shard of our nodes and `newer` ones that has at least one of ours.
    fn all_mixed_with(newer: Kind) -> Vec<Shard> {
        let kinds = [Kind::Ours, newer];
        let mut shards = Vec::new();
        for old_master in kinds {
            for promoted in kinds {
                for sibling in kinds {
                    if [old_master, promoted, sibling].contains(&Kind::Ours) {
                        shards.push(Shard { old_master, promoted, sibling });
                    }
                }
            }
        }
        shards
    }

    /// Starts a cluster with this shard and two `newer` masters.
    fn start_beside(self, newer: Kind) -> Cluster {
        // No failure is detected during a test, so no automatic failover changes the roles.
        let flags = ["--cluster-node-timeout", "600000"];
        let mut cluster = Cluster::masters(&[self.old_master, newer, newer], &flags);
        cluster.add_replicas(1, &[self.promoted, self.sibling], &flags);
        cluster
    }
}

/// Records a heartbeat as `server` sends it to a member.
fn record_heartbeat(server: &Server) -> Vec<u8> {
    let recorded = record_packet(server);
    if server.kind() == Kind::Ours {
        return recorded;
    }

    // The recorder is a stranger, to which a newer server sends no extensions.
    let header = Packet::parse(&recorded).expect("a packet").header;
    let shard_id = server.text("CLUSTER MYSHARDID").parse().expect("a shard ID");
    encoded(|out| encode::beat(out, bus::Kind::Pong, &header, [], &[Extension::ShardId(shard_id)]))
}

/// Changes a flag of `sender`, and waits until the observer reports the change. It has then read a heartbeat
/// of `sender`, and still answers.
fn wait_for_heartbeat(cluster: &Cluster, sender: usize) {
    let observer = &cluster.servers[OBSERVER];
    let sender = &cluster.servers[sender];
    let observed_flag = || as_seen_by(observer, sender).map(|node| node.is("nofailover"));

    let was_set = wait::find("the observer to answer", observed_flag);
    sender.configure("cluster-replica-no-failover", if was_set { "no" } else { "yes" });
    wait::until("the observer to answer after a heartbeat", || observed_flag() == Some(!was_set));
}

/// Waits until the observer's `nodes.conf` has one shard ID for the whole shard, and returns it. Otherwise
/// Redis 7.4.0 would refuse that file.
fn agreed_shard_id(cluster: &Cluster) -> String {
    let ids = [OLD_MASTER, PROMOTED, SIBLING].map(|index| cluster.id(index));
    let path = cluster.servers[OBSERVER].dir().join("nodes.conf");
    wait::find("one shard ID for the shard", || {
        let file = std::fs::read_to_string(&path).ok()?;
        let shard_id_of = |id: &String| {
            let line = file.lines().find(|line| line.starts_with(id))?;
            line.split([',', ' ']).find_map(|field| field.strip_prefix("shard-id="))
        };
        let shard_ids: BTreeSet<_> = ids.iter().map(shard_id_of).collect();
        let shard_id = (*shard_ids.first()?)?;
        (shard_ids.len() == 1).then(|| shard_id.to_string())
    })
}

/// Waits for a heartbeat of each node of the shard, master first, and returns the ID that they agree on.
fn announced_shard_id(cluster: &Cluster, master_first: [usize; 3]) -> String {
    master_first.into_iter().for_each(|sender| wait_for_heartbeat(cluster, sender));
    agreed_shard_id(cluster)
}

#[test]
fn our_heartbeats_do_not_hang_a_newer_redis_that_has_read_a_stale_packet() {
    if !newer_or_skip().contains(&Kind::NewRedis) {
        return;
    }
    together(Shard::all_mixed_with(Kind::NewRedis), |shard| {
        let mut cluster = shard.start_beside(Kind::NewRedis);
        agreed_shard_id(&cluster);

        let stale_packet = record_heartbeat(&cluster.servers[PROMOTED]);
        cluster.promote(PROMOTED, "");

        // Before Redis 8.12, the other replica can stay with the old master after a manual failover.
        cluster.wait_until_all_report(PROMOTED, |node| node.is("master"));
        cluster.servers[SIBLING].ok(&format!("CLUSTER REPLICATE {}", cluster.id(PROMOTED)));
        let replicas = [OLD_MASTER, SIBLING];
        replicas.into_iter().for_each(|replica| cluster.wait_until_replica(replica, PROMOTED));

        // The new master's next packet would correct its role.
        cluster.servers[PROMOTED].kill();
        replay_packet(&stale_packet, &cluster.servers[OBSERVER]);
        cluster.servers[OBSERVER].wait_for_log("Ignore stale message");
        replicas.into_iter().for_each(|replica| wait_for_heartbeat(&cluster, replica));

        // A node that has restarted knows nothing about the servers at the other end of its links.
        let is_ours = |index: &usize| cluster.servers[*index].kind() == Kind::Ours;
        let our_replicas: Vec<usize> = replicas.into_iter().filter(is_ours).collect();
        for &replica in &our_replicas {
            cluster.servers[replica].restart();
            wait_for_heartbeat(&cluster, replica);
        }

        // The observer has saved the cycle. After a restart, its first heartbeats have no shard ID.
        cluster.servers[OBSERVER].restart();
        our_replicas.into_iter().for_each(|replica| wait_for_heartbeat(&cluster, replica));
    });
}

/// With a new ID, a replica of Redis 8.12 would discard its replication history.
#[test]
fn a_shard_keeps_its_id_through_a_failover_and_a_restart_beside_newer_servers() {
    each_newer(|newer| {
        together([Kind::Ours, newer], |&old_master| {
            let shard = Shard { old_master, promoted: Kind::Ours, sibling: Kind::Ours };
            let mut cluster = shard.start_beside(newer);
            let shard_id = announced_shard_id(&cluster, [OLD_MASTER, PROMOTED, SIBLING]);

            cluster.promote(PROMOTED, "");
            cluster.wait_until_replica(SIBLING, PROMOTED);
            cluster.servers[PROMOTED].restart();
            assert_eq!(announced_shard_id(&cluster, [PROMOTED, OLD_MASTER, SIBLING]), shard_id);
        });
    });
}

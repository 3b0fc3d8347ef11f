//! Clusters of our nodes and newer servers.

use core_types::Frame;
use system::cluster::wait_for_bus_links;
use system::reply::{elements, pair_value};
use system::topology::each_newer;
use system::{Cluster, Kind, Server, wait};

use Kind::Ours;

/// `CLUSTER SHARDS`, sorted: each shard's slots, and each node's ID, address, role and health.
fn shards(server: &Server) -> Vec<String> {
    let answer = server.run("CLUSTER SHARDS");
    let shard = |shard: &Frame| {
        let member = |node: &Frame| {
            let fields =
                ["id", "port", "ip", "endpoint", "role", "health"].map(|name| pair_value(node, name).clone());
            format!("{fields:?}")
        };
        let mut members: Vec<String> = elements(pair_value(shard, "nodes")).iter().map(member).collect();
        members.sort();
        format!("{:?} {members:?}", pair_value(shard, "slots"))
    };
    let mut shards: Vec<String> = elements(&answer).iter().map(shard).collect();
    shards.sort();
    shards
}

/// The direction and the peer of each entry of `CLUSTER LINKS`, sorted.
fn links(server: &Server) -> Vec<String> {
    let answer = server.run("CLUSTER LINKS");
    let link = |link: &Frame| format!("{:?} {:?}", pair_value(link, "direction"), pair_value(link, "node"));
    let mut links: Vec<String> = elements(&answer).iter().map(link).collect();
    links.sort();
    links
}

fn mixed(newer: Kind) -> Cluster {
    Cluster::with_replicas(&[Ours, newer, Ours], &[newer, Ours, newer], &[])
}

#[test]
fn a_cluster_with_newer_servers_converges() {
    each_newer(|newer| {
        let cluster = mixed(newer);
        cluster.agreed_view(|node| node.connected);
        wait::until("the same shards", || {
            let views: Vec<_> = cluster.servers.iter().map(shards).collect();
            views[0].len() == 3 && views.iter().all(|all| *all == views[0])
        });
        wait_for_bus_links(&cluster.servers);
        for server in &cluster.servers {
            let mut distinct = links(server);
            distinct.dedup();
            assert_eq!(distinct.len(), 10, "{:?} {distinct:#?}", server.kind());
        }
    });
}

/// Newer nodes send extensions only to peers that announce support for them. Their hostnames must reach our
/// nodes even if our nodes have no hostnames.
#[test]
fn hostnames_are_gossiped_to_and_from_newer_servers() {
    each_newer(|newer| {
        let cluster = mixed(newer);
        for (index, name) in [(1, "newer.example.org"), (0, "ours.example.org")] {
            let id = cluster.id(index);
            let named = |server: &Server, name: &str| {
                let address = &server.cluster_view()[&id].address;
                if name.is_empty() { !address.contains(',') } else { address.ends_with(name) }
            };
            for name in [name, ""] {
                cluster.servers[index].configure("cluster-announce-hostname", name);
                wait::until("all to know the name", || {
                    cluster.servers.iter().all(|server| named(server, name))
                });
            }
        }
    });
}

/// Since Redis 7.2, `CLUSTER FORGET` spreads by gossip. Our nodes honour it, and still reply OK if the
/// operator repeats the command on them.
#[test]
fn cluster_forget_spreads_from_newer_servers_to_our_nodes() {
    each_newer(|newer| {
        let mut cluster = mixed(newer);
        cluster.add(&[Ours], &[]);
        let gone = cluster.servers.pop().expect("it was pushed");
        let id = gone.member_id();
        cluster.servers[1].ok(&format!("CLUSTER FORGET {id}"));
        wait::until("all to have forgotten it", || {
            cluster.servers.iter().all(|server| !server.cluster_view().contains_key(&id))
        });
        for server in &cluster.servers {
            server.ok(&format!("CLUSTER FORGET {id}"));
        }
        // No node adds the forgotten node again, although it keeps sending PINGs.
        let received = || -> u64 {
            let count = cluster.servers[0].cluster_info("cluster_stats_messages_ping_received");
            count.parse().unwrap_or_default()
        };
        let before = received();
        wait::until("more heartbeats", || received() > before + 20);
        assert!(cluster.servers.iter().all(|server| !server.cluster_view().contains_key(&id)));
        // An ID that never was a member is still an error.
        let unknown = cluster.servers[0].run(&format!("CLUSTER FORGET {}", "0".repeat(40)));
        assert_eq!(unknown, Frame::Error(format!("ERR Unknown node {}", "0".repeat(40))));
    });
}

/// A replica ignores a gossiped `CLUSTER FORGET` of its own master, just as it refuses the command.
#[test]
fn our_replica_ignores_a_cluster_forget_of_its_master_from_newer_servers() {
    each_newer(|newer| {
        // Server 4 is ours, and follows server 1, which is newer; server 2 is ours.
        let cluster = mixed(newer);
        let master = cluster.id(1);
        cluster.servers[3].ok(&format!("CLUSTER FORGET {master}"));
        wait::until("another one to have forgotten it", || {
            !cluster.servers[2].cluster_view().contains_key(&master)
        });
        assert!(cluster.servers[4].cluster_view().contains_key(&master));
        assert_eq!(cluster.servers[4].info("master_port"), cluster.servers[1].port_text());
    });
}

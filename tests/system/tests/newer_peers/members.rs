//! Members of one cluster.

use core_types::Frame;
use system::cluster::nodes;
use system::reply::{elements, pair_value};
use system::topology::each_newer;
use system::{Cluster, Kind, Server, wait};

use Kind::Ours;

/// `CLUSTER SHARDS` in an order of its own: each shard's slots, and of each node id, port, role and health.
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

/// `CLUSTER LINKS`: to whom and from whom.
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
fn a_cluster_of_ours_and_newer_ones_agrees() {
    each_newer(|newer| {
        let cluster = mixed(newer);
        wait::until("all to tell the same of all", || {
            let views: Vec<_> = cluster.servers.iter().map(nodes).collect();
            views[0].len() == 6
                && views.iter().all(|all| *all == views[0] && all.iter().all(|node| node.connected))
        });
        wait::until("the same shards", || {
            let views: Vec<_> = cluster.servers.iter().map(shards).collect();
            views[0].len() == 3 && views.iter().all(|all| *all == views[0])
        });
        for server in &cluster.servers {
            wait::until("a connection to each and from each", || links(server).len() == 10);
            let mut distinct = links(server);
            distinct.dedup();
            assert_eq!(distinct.len(), 10, "{:?} {distinct:#?}", server.kind());
        }
    });
}

/// Only nodes that say that they understand extensions hear any: the name of a newer node reaches ours although ours have none.
#[test]
fn names_are_gossiped_between_ours_and_newer_ones() {
    each_newer(|newer| {
        let cluster = mixed(newer);
        for (index, name) in [(1, "newer.example.org"), (0, "ours.example.org")] {
            let id = cluster.id(index);
            let named = |server: &Server, name: &str| {
                let view = server.cluster_view();
                let place = view[&id].split(' ').next().map(str::to_owned);
                place.is_some_and(
                    |place| if name.is_empty() { !place.contains(',') } else { place.ends_with(name) },
                )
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

/// Since Redis 7.2 nodes tell one another whom they were made to forget. Ours hear it, and an operator that says it to all
/// nodes is not told that the node is unknown.
#[test]
fn what_newer_ones_forget_is_forgotten_by_ours() {
    each_newer(|newer| {
        let mut cluster = mixed(newer);
        let gone = Server::start_member(Ours, &[]);
        cluster.servers[0].meet(&gone);
        cluster.servers.push(gone);
        cluster.wait_until_up();
        let gone = cluster.servers.pop().expect("it was pushed");
        let id = gone.member_id();
        cluster.servers[1].ok(&format!("CLUSTER FORGET {id}"));
        wait::until("all to have forgotten it", || {
            cluster.servers.iter().all(|server| !server.cluster_view().contains_key(&id))
        });
        for server in &cluster.servers {
            server.ok(&format!("CLUSTER FORGET {id}"));
        }
        // Nobody is talked into adding it again, although it goes on to call.
        let received = || -> u64 {
            let count = cluster.servers[0].cluster_info("cluster_stats_messages_ping_received");
            count.parse().unwrap_or_default()
        };
        let before = received();
        wait::until("more heartbeats", || received() > before + 20);
        assert!(cluster.servers.iter().all(|server| !server.cluster_view().contains_key(&id)));
        // But who never was a member is unknown.
        let unknown = cluster.servers[0].run(&format!("CLUSTER FORGET {}", "0".repeat(40)));
        assert_eq!(unknown, Frame::Error(format!("ERR Unknown node {}", "0".repeat(40))));
    });
}

/// Our master is not forgotten because somebody else has done so: an operator could not have us do that either.
#[test]
fn a_replica_of_ours_keeps_its_master_though_newer_ones_forget_it() {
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

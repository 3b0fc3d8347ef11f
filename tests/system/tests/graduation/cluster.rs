//! A cluster of six, three masters and their replicas, from ours to Redis's, or to newer ones.

use std::time::Duration;

use redis::cluster::{ClusterClient, ClusterConnection};

use system::cluster::{NodeLine, list_of, nodes};
use system::topology::each_newer;
use system::writers::{Account, Writers, figures};
use system::{Cluster, Kind, Server, wait, with_redis};

use crate::{each_run, outcome, values, wait_for_small_lag};

use Kind::{Ours, Redis};

/// As short as it can be where live nodes may have to wait for the processor.
const FLAGS: [&str; 2] = ["--cluster-node-timeout", "3000"];

/// How many masters.
const SHARDS: usize = 3;

/// Servers 0 to 5 are ours, 6 to 11 the other engine's. Of each six the first three are, or will be, masters.
const OURS: usize = 2 * SHARDS;

/// A client that is told of these servers. How often it follows a redirection is left to it.
fn client(servers: &[Server]) -> ClusterClient {
    let places = servers.iter().map(|server| format!("redis://127.0.0.1:{}", server.port()));
    let builder = ClusterClient::builder(places.collect::<Vec<_>>())
        .connection_timeout(Duration::from_secs(5))
        .response_timeout(Duration::from_secs(30));
    builder.build().expect("addresses")
}

fn connect(client: &ClusterClient) -> ClusterConnection {
    wait::find("a connection to the cluster", || client.get_connection().ok())
}

fn is_master_with_slots(node: &NodeLine) -> bool {
    node.is("master") && !node.slots.is_empty()
}

/// A real server for each of ours: they meet, and follow our masters, two to each.
fn join(cluster: &mut Cluster, engine: Kind) {
    for _ in 0..OURS {
        let server = Server::start_member(engine, &FLAGS);
        cluster.servers[0].meet(&server);
        cluster.servers.push(server);
    }
    cluster.wait_until_up();
    for index in OURS..2 * OURS {
        let master = cluster.id(index % SHARDS);
        cluster.servers[index].ok(&format!("CLUSTER REPLICATE {master}"));
    }
    for index in OURS..2 * OURS {
        let master = Some(cluster.id(index % SHARDS));
        wait_for_small_lag(&cluster.servers[index], &cluster.servers[index % SHARDS]);
        cluster.wait_until_all_report(index, |node| node.master == master);
    }
}

/// The first real replica of a shard takes its master's place; all other nodes of the shard follow it.
fn take_over(cluster: &Cluster, shard: usize) {
    let winner = OURS + shard;
    wait_for_small_lag(&cluster.servers[winner], &cluster.servers[shard]);
    // An attempt ends after five seconds if something came between; then nothing has happened.
    wait::until("a takeover", || {
        cluster.servers[winner].ok("CLUSTER FAILOVER");
        let done = || (cluster.servers[winner].info("role") == "master").then_some(());
        wait::find_within(Duration::from_secs(6), done).is_some()
    });
    let id = Some(cluster.id(winner));
    cluster.wait_until_all_report(winner, is_master_with_slots);
    for follower in [shard, shard + SHARDS, winner + SHARDS] {
        cluster.wait_until_all_report(follower, |node| node.master == id);
        wait_for_small_lag(&cluster.servers[follower], &cluster.servers[winner]);
    }
}

/// All others forget the first server, which is then stopped.
fn leave(cluster: &mut Cluster) {
    let id = cluster.id(0);
    let mut leaving = cluster.servers.remove(0);
    for other in &cluster.servers {
        other.ok(&format!("CLUSTER FORGET {id}"));
    }
    leaving.shut_down("NOSAVE");
    let left = cluster.servers.len();
    let has_forgotten = |all: Vec<NodeLine>| {
        all.len() == left && all.iter().all(|node| node.id != id && node.flags.len() == 1)
    };
    wait::until("all to have forgotten it", || cluster.servers.iter().map(nodes).all(has_forgotten));
}

/// The numbers in a list.
fn numbers(connection: &mut ClusterConnection, shard: usize) -> Vec<u64> {
    redis::cmd("LRANGE").arg(list_of(shard)).arg(0).arg(-1).query(connection).expect("a list")
}

/// Nothing of what the tool was told is missing, and nothing else was said than `OK`.
fn settle(accounts: &[Account], cluster: &Cluster) {
    let mut connection = connect(&client(&cluster.servers));
    for (shard, account) in accounts.iter().enumerate() {
        account.settle(&numbers(&mut connection, shard));
        assert!(account.trouble.is_empty(), "{:?}", account.trouble);
    }
}

fn graduate(engine: Kind) -> String {
    let mut cluster = Cluster::with_replicas(&[Ours; SHARDS], &[Ours; SHARDS], &FLAGS);
    // They are told of our servers, and of those only.
    let ours = client(&cluster.servers);
    values::write(&mut connect(&ours));
    let values = values::read(&mut connect(&ours));
    let writer = |shard: usize| {
        let (list, mut connection) = (list_of(shard), connect(&ours));
        move |number: u64, _: u64| outcome(redis::cmd("RPUSH").arg(&list).arg(number).exec(&mut connection))
    };
    let accounts = Writers::during((0..SHARDS).map(writer).collect(), |load| {
        join(&mut cluster, engine);
        load.wait_for_more();
        for shard in 0..SHARDS {
            take_over(&cluster, shard);
            load.wait_for_more();
        }
        cluster.check();
        for _ in 0..OURS {
            leave(&mut cluster);
            load.wait_for_more();
        }
    });
    assert!(cluster.servers.iter().all(|server| server.kind() == engine));
    cluster.check();
    settle(&accounts, &cluster);
    assert_eq!(values::read(&mut connect(&client(&cluster.servers))), values);
    // Everybody continued where it was: nobody asked a real master for all of its data.
    for master in &cluster.servers[..SHARDS] {
        assert_eq!(master.info("sync_full"), "0");
    }
    survives(&mut cluster);
    settle(&accounts, &cluster);
    figures(&accounts)
}

/// What is left stands by itself: a real replica follows a real master that dies.
fn survives(cluster: &mut Cluster) {
    for (replica, master) in cluster.servers[SHARDS..].iter().zip(&cluster.servers[..SHARDS]) {
        replica.wait_for_offset_of(master);
    }
    drop(cluster.servers.remove(0));
    cluster.wait_until_all_report(SHARDS - 1, is_master_with_slots);
    cluster.servers.iter().for_each(|server| server.wait_for_state("ok"));
}

#[test]
fn a_cluster_of_ours_becomes_one_of_redis() {
    with_redis(|| each_run(|| graduate(Redis)));
}

#[test]
fn a_cluster_of_ours_becomes_a_newer_one() {
    each_newer(|newer| each_run(|| graduate(newer)));
}

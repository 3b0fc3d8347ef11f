//! Scenarios in a cluster. Nodes are numbered in the order of their layout; `{b}` is in slot 3300, `{order}`
//! in 16025.

use core_types::Frame;
use system::cluster::{NodeLine, as_seen_by, wait_for_bus_links};
use system::timeout::signal;
use system::{Cluster, Kind, Server, wait};

use super::{delay_snapshots, inflate_offset, is_master, loses_keys, reports, winner_lacks, within};

const THIRDS: [&str; 3] = ["0 5460", "5461 10922", "10923 16383"];

/// Disables elections until the scenario enables them.
const NO_FAILOVER: [&str; 2] = ["--cluster-replica-no-failover", "yes"];

/// Forms a cluster of masters with these slot ranges, followed by one replica for each master index in
/// `replicas`. The node timeout is 3 s.
fn form(kind: Kind, ranges: &[&str], replicas: &[usize], flags: &[&str]) -> Vec<Server> {
    let flags = [&["--cluster-node-timeout", "3000"], flags].concat();
    let cluster = Cluster::apart(&vec![kind; ranges.len() + replicas.len()], &flags);
    let nodes = &cluster.servers;
    for (index, node) in nodes.iter().enumerate() {
        node.ok(&format!("CLUSTER SET-CONFIG-EPOCH {}", index + 1));
        if let Some(range) = ranges.get(index) {
            node.ok(&format!("CLUSTER ADDSLOTSRANGE {range}"));
        }
        nodes[..index].iter().for_each(|earlier| node.meet(earlier));
    }
    cluster.wait_until_up();
    for (replica, master) in nodes[ranges.len()..].iter().zip(replicas) {
        let order = format!("CLUSTER REPLICATE {}", nodes[*master].member_id());
        wait::until("the master to be known", || replica.run(&order) == system::reply::ok());
        replica.wait_for_link();
        nodes.iter().for_each(|observer| wait_until_listed_under(observer, replica, &nodes[*master]));
    }
    cluster.servers
}

/// Repeats a scenario whose set-up depends on timing, for as long as it returns `None`. A panic is a
/// failure of the server, so it is never repeated.
fn repeat_set_up(scenario: impl Fn() -> Option<bool>) -> bool {
    (0..8).find_map(|_| scenario()).expect("one of eight set-ups succeeds")
}

fn wait_for_view(observer: &Server, node: &Server, holds: impl Fn(&NodeLine) -> bool) {
    let what = format!("a change in what {} says of {}", observer.port(), node.port());
    wait::until(&what, || as_seen_by(observer, node).is_some_and(|line| holds(&line)));
}

fn wait_until_listed_under(observer: &Server, replica: &Server, master: &Server) {
    let id = master.member_id();
    wait_for_view(observer, replica, |line| line.master.as_ref() == Some(&id));
}

/// Waits until the replicas, which follow the `masters` in `nodes`, know that they are in node 0's shard.
/// Redis 8 recognises a failover or a late packet only within one shard, and shard IDs spread later than
/// roles do. Servers without shard IDs all reply with the same error.
fn wait_for_shard_ids(nodes: &[Server], masters: usize) {
    wait::until("the replicas to know their shard's ID", || {
        nodes[masters..].iter().all(|replica| {
            replica.run("CLUSTER MYSHARDID") == nodes[0].run("CLUSTER MYSHARDID")
                && matches!(replica.run("CLUSTER SHARDS"), Frame::Array(shards) if shards.len() == masters)
        })
    });
}

/// Waits until `sender` has pinged a suspended node. It then sends no other `PING` on that link.
fn wait_for_pending_ping(sender: &Server, suspended: &Server) {
    wait::until("an unanswered PING", || {
        let view = supervisor::client::cluster_nodes::parse(&sender.text("CLUSTER NODES"));
        view.iter().any(|line| line.port == suspended.port() && line.ping_pending)
    });
}

fn set_node_timeout(nodes: &[Server], which: &[usize], millis: u64) {
    which.iter().for_each(|index| nodes[*index].ok(&format!("CONFIG SET cluster-node-timeout {millis}")));
}

fn write_order(master: &Server, key: &str, replica: &Server) {
    master.ok(&format!("SET {key} 100"));
    replica.wait_for_offset_of(master);
}

/// Opens a migration of slot 3300, and moves one key.
fn migrate(source: &Server, target: &Server, key: &str) {
    target.ok(&format!("CLUSTER SETSLOT 3300 IMPORTING {}", source.member_id()));
    source.ok(&format!("CLUSTER SETSLOT 3300 MIGRATING {}", target.member_id()));
    source.ok(&format!("MIGRATE 127.0.0.1 {} {key} 0 10000", target.port()));
}

pub(super) fn moved_replica_wins(kind: Kind) -> bool {
    let mut nodes = form(kind, &THIRDS, &[0, 2], &[]);
    inflate_offset(&nodes[0], "{b}filler");
    nodes[3].wait_for_offset_of(&nodes[0]);
    write_order(&nodes[2], "{order}", &nodes[4]);
    delay_snapshots(&nodes[2]);
    nodes[3].ok(&format!("CLUSTER REPLICATE {}", nodes[2].member_id()));
    wait_until_listed_under(&nodes[4], &nodes[3], &nodes[2]);
    nodes[2].kill();
    winner_lacks(&[&nodes[3], &nodes[4]], "{order}")
}

pub(super) fn drained_shard_wins(kind: Kind) -> bool {
    let mut nodes = form(kind, &["0 3299 3301 5460", THIRDS[1], THIRDS[2], "3300 3300"], &[3, 2], &[]);
    inflate_offset(&nodes[3], "{b}filler");
    write_order(&nodes[3], "{b}filler", &nodes[4]);
    write_order(&nodes[2], "{order}", &nodes[5]);
    delay_snapshots(&nodes[2]);
    migrate(&nodes[3], &nodes[2], "{b}filler");
    // The source may have become a replica before it gets the command, and then refuses it.
    for index in [2, 3] {
        nodes[index].run(&format!("CLUSTER SETSLOT 3300 NODE {}", nodes[2].member_id()));
    }
    nodes[3..5].iter().for_each(|drained| wait_until_listed_under(&nodes[5], drained, &nodes[2]));
    nodes[2].kill();
    winner_lacks(&[&nodes[3], &nodes[4], &nodes[5]], "{order}")
}

pub(super) fn migrated_replica_wins(kind: Kind) -> bool {
    let mut nodes = form(kind, &THIRDS, &[0, 0, 2], &[]);
    inflate_offset(&nodes[0], "{b}filler");
    write_order(&nodes[2], "{order}", &nodes[5]);
    delay_snapshots(&nodes[2]);
    nodes[5].kill();
    let follows = format!("master_port:{}", nodes[2].port());
    let newcomer =
        wait::find("a replica to migrate", || nodes[3..5].iter().find(|node| reports(node, &follows)));
    signal(nodes[2].pid(), "-STOP");
    wait_for_view(newcomer, &nodes[2], |line| line.is("fail"));
    within(10, || is_master(newcomer))
}

pub(super) fn new_id_is_never_replaced(kind: Kind) -> bool {
    let mut nodes = form(kind, &THIRDS, &[0], &[]);
    write_order(&nodes[0], "{b}", &nodes[3]);
    let port = nodes[0].port();
    nodes[0].restart_at(port, &["--cluster-config-file", "new.conf", "--repl-diskless-sync-delay", "100"]);
    !within(20, || is_master(&nodes[3]))
}

/// Nodes 3 and 4 share two links. While node 4 is suspended, node 3 answers its `PING` as a replica on one
/// link, and then announces its own promotion on the other. The second link got bytes earlier, so node 4
/// reads the promotion before the stale `PONG`.
pub(super) fn late_packet_undoes_promotion(kind: Kind) -> bool {
    let mut nodes = form(kind, &THIRDS, &[0, 0], &NO_FAILOVER);
    wait_for_bus_links(&nodes);
    wait_for_shard_ids(&nodes, 3);
    write_order(&nodes[0], "{b}", &nodes[4]);
    set_node_timeout(&nodes, &[1, 2, 3], 30_000);
    nodes[0].kill();
    let (mut publisher, mut probe) = (nodes[3].client(), nodes[3].client());
    publisher.run("PING");
    publisher.send(b"MULTI\r\nPUBLISH news one\r\nDEBUG SLEEP 1\r\nEXEC\r\n").expect("a connection");
    wait::until("node 3 to be busy", || {
        probe.send(b"PING\r\n").is_ok() && (probe.is_silent() || probe.next_reply().is_err())
    });
    signal(nodes[3].pid(), "-STOP");
    publisher.send(b"PUBLISH news two\r\n").expect("a connection");
    wait_for_pending_ping(&nodes[4], &nodes[3]);
    set_node_timeout(&nodes, &[4], 30_000);
    signal(nodes[4].pid(), "-STOP");
    signal(nodes[3].pid(), "-CONT");
    nodes[3].run("PING");
    nodes[3].ok("CLUSTER FAILOVER FORCE");
    nodes[1..3].iter().for_each(|voter| wait_for_view(voter, &nodes[3], |line| line.is("master")));
    nodes[3].run("PING");
    signal(nodes[3].pid(), "-STOP");
    signal(nodes[4].pid(), "-CONT");
    nodes[4].wait_for_info("master_port", &nodes[3].port_text());
    nodes[3].kill();
    set_node_timeout(&nodes, &[1, 2, 4], 3000);
    nodes[4].ok("CONFIG SET cluster-replica-no-failover no");
    wait_for_view(&nodes[1], &nodes[3], |line| line.is("fail"));
    !within(20, || is_master(&nodes[4]))
}

pub(super) fn old_epoch_is_never_elected(kind: Kind) -> bool {
    // With validity factor 0, a restarted replica may start an election.
    let mut nodes = form(kind, &THIRDS, &[0], &["--cluster-replica-validity-factor", "0"]);
    write_order(&nodes[0], "{b}", &nodes[3]);
    nodes[3].ok("SAVE");
    nodes[3].kill();
    let bumped = nodes[0].text("CLUSTER BUMPEPOCH");
    nodes[1..3]
        .iter()
        .for_each(|voter| wait_for_view(voter, &nodes[0], |line| bumped == format!("BUMPED {}", line.epoch)));
    nodes[0].kill();
    nodes[3].restart();
    wait_for_view(&nodes[3], &nodes[0], |line| line.is("fail"));
    !within(25, || is_master(&nodes[3]))
}

pub(super) fn loser_of_epoch_waits(kind: Kind) -> bool {
    repeat_set_up(|| stage_shared_epoch(kind))
}

/// Returns whether the loser waits, or `None` if the candidates got different epochs or split the votes.
fn stage_shared_epoch(kind: Kind) -> Option<bool> {
    let ranges = ["0 2999", "3000 5999", "6000 8999", "9000 11999", "12000 16383"];
    let mut nodes = form(kind, &ranges, &[0, 1], &NO_FAILOVER);
    nodes[..2].iter_mut().for_each(Server::kill);
    let (voters, candidates) = nodes[2..].split_at(3);
    for dead in &nodes[..2] {
        nodes[2..].iter().for_each(|node| wait_for_view(node, dead, |line| line.is("fail")));
    }
    // The requests cross: neither candidate reads the other's (packet type 5), and the voters read both late.
    candidates.iter().for_each(|node| node.ok("DEBUG DROP-CLUSTER-PACKET-FILTER 5"));
    let epoch: u64 = candidates[0].cluster_info("cluster_current_epoch").parse().expect("an epoch");
    let mut clients: Vec<_> = candidates.iter().map(Server::client).collect();
    voters.iter().for_each(|node| signal(node.pid(), "-STOP"));
    for client in &mut clients {
        client
            .send(b"CLUSTER FAILOVER FORCE\r\nCONFIG SET cluster-replica-no-failover no\r\n")
            .expect("a connection");
    }
    candidates.iter().for_each(|node| node.wait_for_log("election for epoch"));
    let shared = format!("election for epoch {}", epoch + 1);
    let share_an_epoch = candidates.iter().all(|node| node.log().contains(&shared));
    voters.iter().for_each(|node| signal(node.pid(), "-CONT"));
    (share_an_epoch && within(5, || candidates.iter().any(is_master)))
        .then(|| !within(7, || candidates.iter().all(is_master)))
}

pub(super) fn third_switchover_fails(kind: Kind) -> bool {
    let nodes = form(kind, &THIRDS, &[0, 0], &[]);
    set_node_timeout(&nodes, &[1, 2], 30_000);
    let takes_over = |index: usize| {
        nodes[index].ok("CLUSTER FAILOVER");
        within(10, || is_master(&nodes[index]))
    };
    for master in [3, 0] {
        assert!(takes_over(master), "one of the first two has failed");
        for replica in [0, 3, 4].into_iter().filter(|replica| *replica != master) {
            nodes[replica].wait_until_it_follows(&nodes[master]);
            nodes
                .iter()
                .for_each(|observer| wait_until_listed_under(observer, &nodes[replica], &nodes[master]));
        }
    }
    !takes_over(4)
}

/// The sibling misses the winner's announcement, and hears of the failover from the old master first.
pub(super) fn sibling_stays_with_old_master(kind: Kind) -> bool {
    let nodes = form(kind, &["0 16383"], &[0, 0], &[]);
    let [old_master, winner, sibling] = &nodes[..] else { unreachable!("the cluster has three nodes") };
    wait_for_bus_links(&nodes);
    wait_for_shard_ids(&nodes, 1);
    set_node_timeout(&nodes, &[0, 1, 2], 30_000);

    // The announcement is a `PONG` (packet type 1). A later `PING` from the winner would tell the same news.
    sibling.ok("DEBUG DROP-CLUSTER-PACKET-FILTER 1");
    signal(sibling.pid(), "-STOP");
    wait_for_pending_ping(winner, sibling);
    winner.ok("CLUSTER FAILOVER");
    old_master.wait_until_it_follows(winner);
    signal(winner.pid(), "-STOP");

    // The sibling drops the announcement, and then gets a `PING` from the old master.
    signal(sibling.pid(), "-CONT");
    wait_for_view(sibling, old_master, |line| line.is("slave"));
    sibling.ok("DEBUG DROP-CLUSTER-PACKET-FILTER -1");
    signal(winner.pid(), "-CONT");
    !within(20, || reports(sibling, &format!("master_port:{}", winner.port())))
}

pub(super) fn migration_is_forgotten(kind: Kind) -> bool {
    let mut nodes = form(kind, &THIRDS, &[0], &[]);
    nodes[0].ok("MSET {b}stock 100 {b}other 1");
    migrate(&nodes[0], &nodes[1], "{b}stock");
    nodes[3].wait_for_offset_of(&nodes[0]);
    nodes[0].kill();
    assert!(!winner_lacks(&[&nodes[3]], "{b}other"));
    !matches!(nodes[3].run("INCR {b}stock"), Frame::Error(text) if text.starts_with("ASK "))
}

pub(super) fn emptied_master_is_copied(kind: Kind) -> bool {
    let mut nodes = form(kind, &THIRDS, &[0], &[]);
    set_node_timeout(&nodes, &[1, 2, 3], 30_000);
    write_order(&nodes[0], "{b}", &nodes[3]);
    let port = nodes[0].port();
    nodes[0].restart_at(port, &["--dbfilename", "missing.rdb"]);
    loses_keys(&nodes[3], 0)
}

pub(super) fn switchover_is_won_too_late(kind: Kind) -> bool {
    repeat_set_up(|| stage_late_announcement(kind))
}

/// Returns whether the old master acknowledges a write after its successor has won, or `None` if it has heard
/// of the winner in time.
fn stage_late_announcement(kind: Kind) -> Option<bool> {
    let nodes = form(kind, &THIRDS, &[0], &[]);
    set_node_timeout(&nodes, &[0, 1, 2, 3], 30_000);
    write_order(&nodes[0], "{b}", &nodes[3]);
    // The winner announces itself with a `PONG` (packet type 1). Any later packet would tell the same news.
    nodes[0].ok("DEBUG DROP-CLUSTER-PACKET-FILTER 1");
    nodes[3].ok("CLUSTER FAILOVER");
    wait::until("the replica to win", || is_master(&nodes[3]));
    nodes[1..].iter().for_each(|node| signal(node.pid(), "-STOP"));
    let mut client = nodes[0].client();
    client.send(b"INCR {b}\r\n").expect("a connection");
    if !within(15, || !client.is_silent()) {
        return Some(false);
    }
    matches!(client.next_reply(), Ok(Frame::Integer(_))).then_some(true)
}

//! Cluster nodes without sockets: saved state, and reads from replicas. `transcripts/cluster.txt` has more.

mod data_files;
mod failover;
mod migrate;
mod open_migrations;
mod operator_overrides;

use node::config::Config;

use crate::harness::{Disk, Network, Process};

/// The slot ranges of one, two and three masters.
const SHARES: [&[&str]; 3] =
    [&["0 16383"], &["0 8191", "8192 16383"], &["0 5460", "5461 10922", "10923 16383"]];

/// Starts a healthy cluster, from port 7000: the masters, then one replica per `replicas_of` port.
pub(crate) fn cluster(masters: usize, replicas_of: &[u16]) -> Network {
    let mut net = Network::default();
    let ports = 7000..7000 + (masters + replicas_of.len()) as u16;
    ports.clone().for_each(|port| net.start_in_cluster(port));
    for (port, slots) in ports.clone().zip(SHARES[masters - 1]) {
        assert_eq!(net.call_on_new_conn(port, &format!("CLUSTER ADDSLOTSRANGE {slots}")), "+OK\r\n");
        assert_eq!(
            net.call_on_new_conn(port, &format!("CLUSTER SET-CONFIG-EPOCH {}", port - 6999)),
            "+OK\r\n"
        );
    }
    for port in ports.clone().skip(1) {
        assert_eq!(net.call_on_new_conn(7000, &format!("CLUSTER MEET 127.0.0.1 {port}")), "+OK\r\n");
    }
    net.pass(6_000);
    for (port, master) in ports.clone().skip(masters).zip(replicas_of) {
        let master = id(&mut net, *master);
        assert_eq!(net.call_on_new_conn(port, &format!("CLUSTER REPLICATE {master}")), "+OK\r\n");
    }
    net.pass(5_000);
    let size = format!("cluster_size:{masters}");
    for port in ports {
        let info = net.call_on_new_conn(port, "CLUSTER INFO");
        assert!(info.contains("cluster_state:ok") && info.contains(&size), "{port}: {info}");
    }
    net
}

pub(crate) fn id(net: &mut Network, port: u16) -> String {
    net.call_on_new_conn(port, "CLUSTER MYID").lines().nth(1).expect("an id").to_string()
}

/// The `CLUSTER NODES` line that node `by` has for node `of`, without the ID.
pub(crate) fn line_of(net: &mut Network, by: u16, of: u16) -> String {
    let text = net.call_on_new_conn(by, "CLUSTER NODES");
    let line = text.lines().find(|line| line.contains(&format!(":{of}@"))).expect("a member");
    line.split_once(' ').expect("a line").1.to_string()
}

// foo is in slot 12182, bar in 5061.

#[test]
fn a_restart_keeps_the_id_the_epochs_and_the_slots() {
    let mut net = cluster(2, &[]);
    let (me, other) = (id(&mut net, 7000), id(&mut net, 7001));
    assert_eq!(net.call_on_new_conn(7000, &format!("CLUSTER SETSLOT 5061 MIGRATING {other}")), "+OK\r\n");
    assert_eq!(net.call_on_new_conn(7000, &format!("CLUSTER SETSLOT 9000 IMPORTING {other}")), "+OK\r\n");
    let before = net.call_on_new_conn(7000, "CLUSTER NODES");
    net.kill(7000);
    net.start_in_cluster(7000);
    assert_eq!(id(&mut net, 7000), me);
    let after = net.call_on_new_conn(7000, "CLUSTER NODES");
    let own = |text: &str| {
        let line = text.lines().find(|line| line.contains("myself")).expect("our own line").to_string();
        line.split(' ').filter(|word| word.len() != 13 && *word != "0").collect::<Vec<_>>().join(" ")
    };
    assert_eq!(own(&before), own(&after));
    assert!(own(&after).contains(&format!("[5061->-{other}] [9000-<-{other}]")), "{after}");
    let saved = net.process(7000).disk.text("nodes.conf");
    assert!(saved.contains("vars currentEpoch 2 lastVoteEpoch 0"), "{saved}");
    net.pass(6_000);
    assert!(net.call_on_new_conn(7000, "CLUSTER INFO").contains("cluster_state:ok"));
}

#[test]
fn a_corrupt_nodes_conf_ends_the_process() {
    let config = Config { cluster_enabled: true, ..Config::default() };
    let start = |file: &str| Process::start(config.clone(), Disk::with(&[("nodes.conf", file.as_bytes())]));
    for bad in ["hello\n", "vars currentEpoch 1 lastVoteEpoch 0\n", "\"\n"] {
        let Process { exit, log, .. } = start(bad);
        assert_eq!(exit, Some(1), "{bad:?}");
        assert!(log.iter().any(|line| line.contains("corrupted cluster config file")), "{log:?}");
    }
    let Process { exit, disk, .. } = start("");
    assert!(
        exit.is_none() && disk.text("nodes.conf").contains("myself,master"),
        "an empty file is a new node"
    );
}

#[test]
fn a_master_claims_unassigned_slots_of_its_loaded_keys() {
    let mut net = cluster(1, &[]);
    net.call_on_new_conn(7000, "SET foo 1");
    net.call_on_new_conn(7000, "BGSAVE");
    net.pass(1_000);
    net.kill(7000);
    net.disks.get_mut(&7000).unwrap().files.remove("nodes.conf");
    net.start_in_cluster(7000);
    assert!(
        net.log.iter().any(|line| line.contains("I have keys for unassigned slot 12182")),
        "{:?}",
        net.log
    );
    assert_eq!(net.call_on_new_conn(7000, "CLUSTER COUNTKEYSINSLOT 12182"), ":1\r\n");
    let saved = net.process(7000).disk.text("nodes.conf");
    assert!(saved.contains("connected 12182\n"), "{saved}");
}

#[test]
fn a_replica_serves_reads_after_readonly() {
    let mut net = cluster(1, &[]);
    net.call_on_new_conn(7000, "SET bar 1");
    let master = id(&mut net, 7000);
    net.start_in_cluster(7002);
    assert_eq!(net.call_on_new_conn(7002, "CLUSTER MEET 127.0.0.1 7000"), "+OK\r\n");
    net.pass(3_000);
    assert_eq!(net.call_on_new_conn(7002, &format!("CLUSTER REPLICATE {master}")), "+OK\r\n");
    net.pass(4_000);
    assert_eq!(net.call_on_new_conn(7002, "GET bar"), "-MOVED 5061 127.0.0.1:7000\r\n");
    let conn = net.send_on_new_conn(7002, "READONLY\r\nGET bar\r\nSET bar 2\r\nREADWRITE\r\nGET bar");
    let moved = "-MOVED 5061 127.0.0.1:7000\r\n";
    assert_eq!(net.take(7002, conn), format!("+OK\r\n$1\r\n1\r\n{moved}+OK\r\n{moved}"));
    // The replica also has the index of keys by slot.
    assert_eq!(net.call_on_new_conn(7002, "CLUSTER COUNTKEYSINSLOT 5061"), ":1\r\n");
    // `CLUSTER SLOTS` omits a replica at offset 0, so write something first.
    assert_eq!(net.call_on_new_conn(7000, "SET bar 1"), "+OK\r\n");
    net.pass(3_000);
    let slots = net.call_on_new_conn(7000, "CLUSTER SLOTS");
    assert!(slots.contains(":7000\r\n") && slots.contains(":7002\r\n"), "{slots}");
    assert_eq!(net.call_on_new_conn(7002, "CLUSTER RESET"), "+OK\r\n");
    assert_eq!(net.call_on_new_conn(7002, "DBSIZE"), ":0\r\n");
    assert!(net.call_on_new_conn(7002, "ROLE").contains("master"));
}

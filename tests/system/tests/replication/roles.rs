//! Becoming a replica, changing masters, becoming a master again.

use core_types::Frame;
use system::reply::{bulk, error};
use system::topology::{each_pair, follow};
use system::{Kind, Server, data, wait};

#[test]
fn a_chain_of_our_replicas_has_the_same_data() {
    let top = Server::start(Kind::Ours, &[]);
    data::write(&mut top.client(), 1, 2_000);
    let (middle, port) = (Server::start(Kind::Ours, &[]), top.port_text());
    let flag = Server::start(Kind::Ours, &["--slaveof", "127.0.0.1", &port]);
    middle.ok(&format!("SLAVEOF 127.0.0.1 {port}"));
    middle.wait_for_link();
    let leaf = Server::start_replica(Kind::Ours, &middle, &[]);
    data::write(&mut top.client(), 2, 2_000);
    for (master, replica) in [(&top, &flag), (&top, &middle), (&middle, &leaf)] {
        data::assert_copy(master, replica, 4_000);
    }
    assert_eq!(leaf.info("master_replid"), top.info("master_replid"));
    // A periodic PING may still be on its way down the chain.
    wait::until("equal offsets", || leaf.info("master_repl_offset") == top.info("master_repl_offset"));
}

#[test]
fn replicaof_no_one_keeps_the_data_and_accepts_writes() {
    let master = Server::start(Kind::Ours, &[]);
    master.run("SET k v");
    let replica = Server::start_replica(Kind::Ours, &master, &[]);
    replica.wait_for_offset_of(&master);
    let id = replica.info("master_replid");
    replica.ok("REPLICAOF NO ONE");
    assert_eq!(replica.info("role"), "master");
    assert_ne!(replica.info("master_replid"), id, "a new history has a new name");
    assert_eq!(replica.run("GET k"), bulk("v"));
    replica.ok("SET own write");
    master.run("SET later x");
    assert_eq!(replica.run("EXISTS later"), Frame::Integer(0));
    master.wait_for_info("connected_slaves", "0");
}

#[test]
fn switching_masters_replaces_the_data() {
    let (first, second) = (Server::start(Kind::Ours, &[]), Server::start(Kind::Ours, &[]));
    data::write(&mut first.client(), 1, 400);
    data::write(&mut second.client(), 2, 400);
    let replica = Server::start_replica(Kind::Ours, &first, &[]);
    replica.wait_for_offset_of(&first);
    let again = replica.run(&format!("REPLICAOF 127.0.0.1 {}", first.port()));
    assert_eq!(again, Frame::Simple("OK Already connected to specified master".into()));
    follow(&replica, second.port());
    wait::until("the second history", || replica.info("master_replid") == second.info("master_replid"));
    data::assert_copy(&second, &replica, 400);
}

#[test]
fn a_replica_resyncs_after_its_master_is_killed_and_restarted() {
    each_pair(|master, replica| {
        let mut master = Server::start(master, &[]);
        master.run("SET k v");
        let replica = Server::start_replica(replica, &master, &[]);
        replica.wait_for_offset_of(&master);
        master.kill();
        replica.wait_for_info("master_link_status", "down");
        assert_eq!(replica.run("GET k"), bulk("v"), "stale reads are served by default");
        replica.run("CONFIG SET replica-serve-stale-data no");
        let refused =
            error("MASTERDOWN Link with MASTER is down and replica-serve-stale-data is set to 'no'.");
        assert_eq!(replica.run("GET k"), refused);
        replica.wait_for_log("Error condition on socket for SYNC: Connection refused");
        master.restart();
        master.ok("SET after crash");
        wait::until("the write after the crash", || replica.run("GET after") == bulk("crash"));
        assert_eq!(replica.run("EXISTS k"), Frame::Integer(0), "it came back empty");
    });
}

#[test]
fn a_replica_is_read_only_by_default() {
    let master = Server::start(Kind::Ours, &[]);
    let replica = Server::start_replica(Kind::Ours, &master, &[]);
    let refused = error("READONLY You can't write against a read only replica.");
    for command in ["SET k v", "DEL k", "EXPIRE k 1", "FLUSHALL", "INCR n"] {
        assert_eq!(replica.run(command), refused, "{command}");
    }
    replica.run("CONFIG SET slave-read-only no");
    replica.ok("SET k v");
    assert_eq!(master.run("EXISTS k"), Frame::Integer(0), "a write here stays here");
}

#[test]
fn a_replica_deletes_expired_keys_when_the_master_sends_del() {
    each_pair(|master, replica| {
        let master = Server::start(master, &[]);
        let replica = Server::start_replica(replica, &master, &[]);
        master.run("SET short life PX 50");
        master.run("SET long life");
        // A replica hides an expired key, but keeps it until the DEL arrives. `DBSIZE` still counts it.
        let mut client = replica.client();
        wait::until("the DEL at the replica", || {
            client.run("EXISTS long") == Frame::Integer(1) && client.run("DBSIZE") == Frame::Integer(1)
        });
        assert_eq!(client.run("GET short"), Frame::Null);
    });
}

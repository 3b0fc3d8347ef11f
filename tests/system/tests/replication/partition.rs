//! Test partitions (see the module `partition` of the crate `node`) between a master and its replica. The
//! sentinel and cluster tests have their own modules.

use std::assert_matches;

use core_types::Frame;
use system::reply::{bulk, ok};
use system::{Kind, Server, both, wait};

const ALLOWED: [&str; 2] = ["--enable-test-partition", "yes"];

/// The replica's `master_link_status`.
fn link(server: &Server) -> String {
    server.info("master_link_status")
}

#[test]
fn the_partition_command_requires_enable_test_partition() {
    let [plain, allowed] = [&[][..], &ALLOWED].map(|flags| Server::start(Kind::Ours, flags));
    let Frame::Error(text) = plain.run("PARTITION CUT 1") else { panic!("it is refused") };
    assert_eq!(text, "ERR unknown command 'PARTITION', with args beginning with: 'CUT' '1' ");
    // Even with `enable-test-partition yes`, `COMMAND` and `CONFIG GET` do not list the feature.
    for question in ["COMMAND COUNT", "COMMAND INFO partition", "CONFIG GET *partition*"] {
        assert_eq!(plain.run(question), allowed.run(question), "{question}");
    }
    assert_eq!(
        allowed.run("CONFIG SET enable-test-partition no"),
        plain.run("CONFIG SET enable-test-partition no")
    );
}

#[test]
fn a_partition_is_set_listed_and_healed() {
    let node = Server::start(Kind::Ours, &ALLOWED);
    let bulks = |items: &[&str]| Frame::Array(items.iter().copied().map(bulk).collect());
    assert_eq!(node.run("PARTITION LIST"), bulks(&[]));
    node.ok("PARTITION CUT 7001 127.0.0.1:7002 name:sentinel-");
    assert_eq!(node.run("PARTITION LIST"), bulks(&["7001", "127.0.0.1:7002", "name:sentinel-"]));
    for wrong in
        ["PARTITION", "PARTITION CUT", "PARTITION CUT x", "PARTITION HEAL 1", "PARTITION CUT 1 name:"]
    {
        assert_matches!(node.run(wrong), Frame::Error(_), "{wrong}");
    }
    assert_eq!(node.run("PARTITION LIST"), bulks(&["7001", "127.0.0.1:7002", "name:sentinel-"]));
    node.ok("partition heal");
    assert_eq!(node.run("PARTITION LIST"), bulks(&[]));
}

#[test]
fn a_partitioned_replica_receives_nothing_but_keeps_its_link() {
    for kind in both() {
        let master = Server::start(kind, &[]);
        let port = master.port_text();
        let replica = Server::start_replica(Kind::Ours, &master, &ALLOWED);
        replica.wait_for_offset_of(&master);
        replica.ok(&format!("PARTITION CUT {port}"));
        master.run("SET k 1");
        let reported = replica.client().number("slave_repl_offset");
        // The master's offset advances, but the replica's does not.
        wait::until("bytes that do not come", || master.client().number("master_repl_offset") > reported);
        assert_eq!(replica.run("GET k"), Frame::Null);
        assert_eq!((link(&replica).as_str(), master.info("connected_slaves").as_str()), ("up", "1"));
        replica.ok("PARTITION HEAL");
        replica.wait_for_offset_of(&master);
        assert_eq!(replica.run("GET k"), bulk("1"));
        assert_eq!(master.info("sync_full"), "1", "it is the same connection");
    }
}

#[test]
fn a_master_can_cut_off_a_replica_that_has_announced_its_port() {
    for kind in both() {
        let master = Server::start(Kind::Ours, &ALLOWED);
        let replica = Server::start_replica(kind, &master, &[]);
        replica.wait_for_offset_of(&master);
        master.ok(&format!("PARTITION CUT {}", replica.port()));
        let mut client = master.client();
        client.run("SET k 1");
        // The partitioned replica does not acknowledge.
        assert_eq!(client.run("WAIT 1 300"), Frame::Integer(0));
        assert_eq!(replica.run("GET k"), Frame::Null);
        master.ok("PARTITION HEAL");
        replica.wait_for_offset_of(&master);
        assert_eq!(replica.run("GET k"), bulk("1"));
    }
}

#[test]
fn a_partition_stalls_both_new_and_existing_connections() {
    let master = Server::start(Kind::Ours, &["--repl-timeout", "2", "--repl-ping-replica-period", "1"]);
    let port = master.port_text();
    let flags = [&ALLOWED[..], &["--replicaof", "127.0.0.1", &port, "--repl-timeout", "2"]].concat();
    let replica = Server::start(Kind::Ours, &flags);
    replica.wait_for_offset_of(&master);
    let mut client = master.client();

    replica.ok(&format!("PARTITION CUT 127.0.0.1:{port}"));
    wait::until("the replica to give up", || link(&replica) == "down");
    wait::until("the master to give up", || client.info("connected_slaves") == "0");
    // The replica keeps retrying, but no connection reaches the master.
    let attempts = || replica.log().matches("Connecting to MASTER").count();
    let (connections, before) = (client.info("total_connections_received"), attempts());
    wait::until("two more attempts", || attempts() >= before + 2);
    assert_eq!(client.info("total_connections_received"), connections);
    replica.ok("PARTITION HEAL");
    replica.wait_for_offset_of(&master);
}

/// The server does not even read input from a client whose name is partitioned.
#[test]
fn a_client_can_be_partitioned_by_name() {
    let node = Server::start(Kind::Ours, &ALLOWED);
    node.ok("PARTITION CUT name:sentinel-01");
    let mut named = node.client();
    named.send(b"CLIENT SETNAME sentinel-0123-cmd\r\nSET k 1\r\n").expect("it is taken");
    assert!(named.is_silent());
    node.ok("PARTITION HEAL");
    assert_eq!(named.next_reply().expect("its answer"), ok());
    assert_eq!(named.next_reply().expect("its second answer"), ok());
    let mut other = node.client();
    other.ok("CLIENT SETNAME sentinel-9");
}

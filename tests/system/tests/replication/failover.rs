//! `FAILOVER`: a master swaps roles with a replica, with our server and Redis on either side.

use core_types::Frame;
use system::load::Load;
use system::reply::{bulk, error, ok, text_of};
use system::topology::{QUIET, Syncs, each_quiet_pair, follow, follow_by_cable, settle};
use system::{Client, LinkProxy, Server, wait};

/// Runs a scenario with each pair of a master and its replica, in sync and directly connected.
fn each_synced_pair(scenario: impl Fn(Server, Server) + Sync) {
    each_quiet_pair(|master, replica| {
        master.run("SET before failover");
        follow(&replica, master.port());
        settle(&[&master, &replica]);
        scenario(master, replica);
    });
}

fn wait_until_swapped(old: &Server, new: &Server) {
    wait::until("the roles to be swapped", || old.info("role") == "slave" && new.info("role") == "master");
    settle(&[old, new]);
    assert_eq!(old.info("master_failover_state"), "no-failover");
}

#[test]
fn failover_swaps_the_roles_of_master_and_replica() {
    each_synced_pair(|old, new| {
        let third = Server::start(new.kind(), &QUIET);
        follow(&third, old.port());
        settle(&[&old, &new, &third]);
        let history = old.info("master_replid");
        old.ok(&format!("FAILOVER TO 127.0.0.1 {}", new.port()));
        wait_until_swapped(&old, &new);
        // The third server keeps following the old master.
        settle(&[&old, &new, &third]);
        for server in [&old, &new, &third] {
            assert_eq!(server.info("master_replid2"), history);
        }
        assert_eq!(Syncs::of(&new), Syncs { full: 0, partial: 1, refused: 0 });
        new.ok("SET after failover");
        settle(&[&old, &new, &third]);

        // Fail back, without naming a target.
        new.ok("FAILOVER");
        wait_until_swapped(&new, &old);
        settle(&[&old, &new, &third]);
    });
}

#[test]
fn a_failover_preserves_all_writes() {
    each_synced_pair(|old, new| {
        // This client writes until its master is demoted.
        let mut client = old.client();
        let writer = std::thread::spawn(move || {
            let mut written = 0;
            loop {
                match client.try_call(&["INCR", "counter"]) {
                    Ok(Frame::Integer(value)) => written = value,
                    Ok(Frame::Error(text)) if text.starts_with("READONLY") => return written,
                    other => panic!("{other:?}"),
                }
            }
        });
        wait::until("some writes", || new.run("EXISTS counter") == Frame::Integer(1));
        old.ok("FAILOVER TIMEOUT 60000");
        // Wait for the role swap before joining the writer, which would never end after a failed failover.
        wait_until_swapped(&old, &new);
        let written = writer.join().expect("it ends with an error of the replica that its master is now");
        assert_eq!(new.run("GET counter"), Frame::Bulk(written.to_string().into()));
    });
}

/// Runs a scenario with each pair in which the replica is stalled and behind, so that a failover must wait.
fn each_stalled_pair(scenario: impl Fn(Server, Server, LinkProxy) + Sync) {
    each_quiet_pair(|master, replica| {
        let link_proxy = follow_by_cable(&replica, &master);
        settle(&[&master, &replica]);
        link_proxy.pinch();
        master.run("SET unheard word");
        scenario(master, replica, link_proxy);
    });
}

/// Sends a write, and waits until the failover has paused it.
fn held_back_write(master: &Server) -> Client {
    let mut client = master.client();
    client.send(b"SET later word\r\n").expect("it is sent");
    master.wait_for_info("blocked_clients", "1");
    client
}

#[test]
fn a_failover_is_aborted_at_its_timeout() {
    each_stalled_pair(|master, replica, link_proxy| {
        // Pipeline the commands, so that the timeout cannot pass between them. The last reply shows that the
        // write waited for the failover to end.
        let commands = ["FAILOVER TIMEOUT 700", "INFO replication", "SET later word", "INFO replication"];
        let replies = master.client().run_all(commands.map(String::from));
        assert_eq!([&replies[0], &replies[2]], [&ok(), &ok()]);
        assert!(text_of(&replies[1]).contains("master_failover_state:waiting-for-sync"), "{replies:?}");
        assert!(text_of(&replies[3]).contains("master_failover_state:no-failover"), "{replies:?}");
        assert_eq!(master.info("role"), "master");
        link_proxy.repair();
        settle(&[&master, &replica]);
    });
}

#[test]
fn failover_abort_resumes_writes() {
    each_stalled_pair(|master, replica, link_proxy| {
        master.ok("FAILOVER");
        let mut client = held_back_write(&master);
        assert_eq!(master.run("GET unheard"), bulk("word"), "reads go on");
        assert_eq!(master.run("FAILOVER"), error("ERR FAILOVER already in progress."));
        assert_eq!(master.run("REPLICAOF NO ONE"), error("ERR REPLICAOF not allowed while failing over."));
        let mut other = master.client();
        other.send(b"PSYNC ? -1\r\n").expect("it is sent");
        let reply = String::from_utf8_lossy(&other.read_line()).into_owned();
        assert_eq!(reply, "-NOMASTERLINK Can't SYNC while failing over\r\n");
        master.ok("FAILOVER ABORT");
        assert_eq!(client.next_reply().expect("writes go on"), ok());
        assert_eq!(master.info("master_failover_state"), "no-failover");
        link_proxy.repair();
        settle(&[&master, &replica]);
        assert_eq!(replica.run("GET later"), bulk("word"));
    });
}

#[test]
fn a_failover_waits_for_the_replica_to_catch_up() {
    each_stalled_pair(|master, replica, link_proxy| {
        master.ok("FAILOVER");
        let mut client = held_back_write(&master);
        link_proxy.repair();
        wait_until_swapped(&master, &replica);
        assert_eq!(replica.run("GET unheard"), bulk("word"));
        let refused = client.next_reply().expect("an answer");
        assert_eq!(refused, error("READONLY You can't write against a read only replica."));
    });
}

#[test]
fn a_forced_failover_loses_unreplicated_writes() {
    each_stalled_pair(|master, replica, link_proxy| {
        let force = format!("FAILOVER TO 127.0.0.1 {} FORCE TIMEOUT 300", replica.port());
        master.ok(&force);
        wait_until_swapped(&master, &replica);
        for server in [&master, &replica] {
            assert_eq!(server.run("EXISTS unheard"), Frame::Integer(0));
        }
        drop(link_proxy);
        let syncs = Syncs::of(&replica);
        assert_eq!((syncs.full, syncs.partial), (1, 0), "the old master was ahead: it begins again");
    });
}

#[test]
fn the_failover_target_must_be_a_connected_replica() {
    each_synced_pair(|master, replica| {
        let port = replica.port();
        let no_replica = "ERR FAILOVER target HOST and PORT is not a replica.";
        let bad_force = "ERR FAILOVER with force option requires both a timeout and target HOST and IP.";
        for (command, message) in [
            ("FAILOVER TO 127.0.0.1 1".into(), no_replica),
            (format!("FAILOVER TO 127.0.0.2 {port}"), no_replica),
            (format!("FAILOVER TO 127.0.0.1 {port} FORCE"), bad_force),
            ("FAILOVER FORCE TIMEOUT 100".into(), bad_force),
            ("FAILOVER TIMEOUT 0".into(), "ERR FAILOVER timeout must be greater than 0"),
            ("FAILOVER ABORT".into(), "ERR No failover in progress."),
        ] {
            assert_eq!(master.run(&command), error(message), "{command}");
        }
        assert_eq!(replica.run("FAILOVER"), error("ERR FAILOVER is not valid when server is a replica."));
    });
}

#[test]
fn a_failover_to_a_dead_target_can_be_aborted() {
    each_stalled_pair(|master, mut replica, _cable| {
        replica.kill();
        // The master still sees the link, because the stalled cable does not forward the close.
        let force = format!("FAILOVER TO 127.0.0.1 {} FORCE TIMEOUT 300", replica.port());
        master.ok(&force);
        let state = || master.info("master_failover_state");
        wait::until("the master to try", || state() == "failover-in-progress");
        // The target is down, so the master keeps retrying until the failover is aborted.
        master.wait_for_log("Connection refused");
        master.ok("FAILOVER ABORT");
        wait::until("the master to be one again", || {
            state() == "no-failover" && master.info("role") == "master"
        });
        master.ok("SET k v");
        let load = Load::start(&master, 5);
        load.wait_for_more();
        load.stop();
    });
}

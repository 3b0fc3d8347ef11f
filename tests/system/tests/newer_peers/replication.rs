//! Replication between our server and newer ones.

use core_types::Frame;
use system::topology::{each_newer, follow, settle};
use system::{Client, Kind, Server, data};

use Kind::Ours;

/// Enables dual-channel replication where it exists. The server must fall back, since ours lacks it.
fn offer_second_connection(server: &Server) {
    for directive in ["repl-rdb-channel", "dual-channel-replication-enabled"] {
        server.run(&format!("CONFIG SET {directive} yes"));
    }
}

/// A replica does a full sync under load, then a partial sync after a disconnect, and counts for `WAIT`.
fn follows(master: Kind, master_flags: &[&str], follower: Kind, follower_flags: &[&str]) {
    let master = Server::start(master, master_flags);
    offer_second_connection(&master);
    let replica = data::write_around(&master, 4000, || {
        let replica = Server::start(follower, follower_flags);
        offer_second_connection(&replica);
        follow(&replica, master.port());
        replica.wait_for_link();
        replica
    });
    assert_eq!(master.run("CLIENT KILL TYPE replica"), Frame::Integer(1));
    data::write(&mut master.client(), 3, 400);
    master.wait_for_info("sync_partial_ok", "1");
    replica.wait_for_offset_of(&master);
    assert_eq!(master.info("sync_full"), "1");
    let mut client = master.client();
    client.run("SET k v");
    assert_eq!(client.run("WAIT 1 60000"), Frame::Integer(1));
    data::assert_copy(&master, &replica, 7000);
}

/// Writes collections of every type in their compact and their large encodings.
fn write_collections(client: &mut Client) {
    for size in [3, 700] {
        for number in 0..size {
            for line in [
                format!("HSET hash:{size} f{number} {number}"),
                format!("RPUSH list:{size} {number} item:{number}"),
                format!("SADD numbers:{size} {}", number * 70_000),
                format!("SADD set:{size} member:{number}"),
                format!("ZADD zset:{size} {number}.5 member:{number}"),
            ] {
                client.run(&line);
            }
        }
    }
    let long = "x".repeat(100);
    for line in ["HSET long:hash f", "RPUSH long:list", "SADD long:set a", "ZADD long:zset 1"] {
        client.run(&format!("{line} {long}"));
    }
    client.run("EXPIRE set:3 10000");
}

#[test]
fn collections_replicate_to_and_from_newer_servers() {
    each_newer(|newer| {
        for (master, follower) in [(newer, Ours), (Ours, newer)] {
            let master = Server::start(master, &[]);
            write_collections(&mut master.client());
            let replica = Server::start_replica(follower, &master, &[]);
            settle(&[&master, &replica]);
            // Write the same data again, this time through the stream.
            master.ok("FLUSHALL");
            write_collections(&mut master.client());
            settle(&[&master, &replica]);
            assert_eq!(replica.run("DBSIZE"), Frame::Integer(14));
        }
    });
}

#[test]
fn our_replica_follows_newer_masters() {
    each_newer(|newer| {
        for diskless in ["yes", "no"] {
            follows(newer, &["--repl-diskless-sync", diskless], Ours, &[]);
        }
    });
}

/// Since Redis 7.2, a replica with an append-only file adds its fsynced offset to `REPLCONF ACK`.
#[test]
fn newer_replicas_follow_our_master() {
    each_newer(|newer| {
        for (diskless, aof) in [("yes", "yes"), ("no", "no")] {
            follows(Ours, &["--repl-diskless-sync", diskless], newer, &["--appendonly", aof]);
        }
    });
}

#[test]
fn failover_works_to_and_from_newer_servers() {
    each_newer(|newer| {
        let ours = Server::start(Ours, &[]);
        let theirs = Server::start_replica(newer, &ours, &[]);
        let turns = [(&ours, &theirs), (&theirs, &ours), (&ours, &theirs)];
        for (number, (from, to)) in turns.into_iter().enumerate() {
            from.run(&format!("SET k {number}"));
            from.ok(&format!("FAILOVER TO 127.0.0.1 {} TIMEOUT 20000", to.port()));
            to.wait_for_info("role", "master");
            from.wait_for_offset_of(to);
            assert_eq!(to.text("GET k"), number.to_string());
        }
        assert_eq!((ours.info("sync_full"), theirs.info("sync_full")), ("1".into(), "0".into()));
    });
}

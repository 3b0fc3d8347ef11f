//! Whether a reconnecting replica gets a partial or a full sync, with our server and Redis in both roles.

use core_types::Frame;
use system::compare::alike;
use system::load::grow;
use system::topology::{QUIET, Syncs, cut_off, each_pair, each_quiet_pair, follow, follow_by_cable, settle};
use system::{Client, Kind, LinkProxy, Server, data, wait};

/// A master that is turned into a replica first tries a partial sync with its own replication ID. That
/// attempt is refused, and counted.
const FIRST_OFFER: u64 = 1;

#[test]
fn a_brief_disconnect_is_followed_by_a_partial_resync() {
    each_quiet_pair(|master, replica| {
        data::write(&mut master.client(), 1, 400);
        let link_proxy = follow_by_cable(&replica, &master);
        for round in 1..=2 {
            cut_off(&replica, &link_proxy);
            data::write(&mut master.client(), 1 + round, 400);
            link_proxy.repair();
            settle(&[&master, &replica]);
            assert_eq!(Syncs::of(&master), Syncs { full: 1, partial: round, refused: FIRST_OFFER });
        }
        let from = master.info("repl_backlog_first_byte_offset");
        assert_eq!(from, "1", "the history began with the first replica");
    });
}

#[test]
fn an_outage_longer_than_the_backlog_needs_a_full_sync() {
    each_pair(|master, replica| {
        let flags = [&QUIET[..], &["--repl-backlog-size", "16384"]].concat();
        let (master, replica) = (Server::start(master, &flags), Server::start(replica, &flags));
        let link_proxy = follow_by_cable(&replica, &master);
        data::write(&mut master.client(), 1, 400);
        settle(&[&master, &replica]);
        cut_off(&replica, &link_proxy);
        grow(&master, 1 << 20);
        link_proxy.repair();
        settle(&[&master, &replica]);
        assert_eq!(Syncs::of(&master), Syncs { full: 2, partial: 0, refused: FIRST_OFFER + 1 });
    });
}

#[test]
fn a_demoted_master_gets_a_partial_sync_unless_it_has_diverged() {
    each_quiet_pair(|old, new| {
        data::write(&mut old.client(), 1, 400);
        follow(&new, old.port());
        settle(&[&old, &new]);
        let history = old.info("master_replid");

        new.ok("REPLICAOF NO ONE");
        // Only the new master has written since the promotion.
        new.run("SET new word");
        follow(&old, new.port());
        settle(&[&old, &new]);
        assert_eq!(Syncs::of(&new), Syncs { full: 0, partial: 1, refused: 0 });
        for server in [&old, &new] {
            assert_eq!(server.info("master_replid2"), history);
        }
        assert_eq!(old.info("second_repl_offset"), new.info("second_repl_offset"));

        // Swap the roles again, but this time the demoted master writes first.
        old.ok("REPLICAOF NO ONE");
        new.run("SET a word-that-nobody-else-has");
        follow(&new, old.port());
        settle(&[&old, &new]);
        assert_eq!(new.run("EXISTS a"), Frame::Integer(0), "its write is gone");
        assert_eq!(Syncs::of(&old), Syncs { full: 2, partial: 0, refused: FIRST_OFFER + 1 });
    });
}

#[test]
fn a_promoted_replica_continues_the_stream_for_its_siblings() {
    each_pair(|promoted, sibling| {
        let master = Server::start(sibling, &QUIET);
        let (promoted, sibling) = (Server::start(promoted, &QUIET), Server::start(sibling, &QUIET));
        for server in [&promoted, &sibling] {
            follow(server, master.port());
            server.wait_for_link();
        }
        data::write(&mut master.client(), 1, 400);
        settle(&[&master, &promoted, &sibling]);
        let (history, offset) = (master.info("master_replid"), master.info("master_repl_offset"));

        promoted.ok("REPLICAOF NO ONE");
        assert_eq!(promoted.info("master_replid2"), history);
        let next = offset.parse::<u64>().expect("an offset") + 1;
        assert_eq!(promoted.info("second_repl_offset"), next.to_string());
        follow(&sibling, promoted.port());
        sibling.wait_for_link();
        data::write(&mut promoted.client(), 2, 400);
        settle(&[&promoted, &sibling]);
        assert_eq!(Syncs::of(&promoted), Syncs { full: 0, partial: 1, refused: 0 });
        assert_eq!(
            sibling.info("master_replid2"),
            history,
            "it was told the new name, and keeps the old one"
        );
    });
}

#[test]
fn a_replica_restarted_from_its_rdb_gets_a_partial_sync() {
    each_pair(|master, replica| {
        let master = Server::start(master, &QUIET);
        let mut replica = Server::start_replica(replica, &master, &QUIET);
        data::write(&mut master.client(), 1, 400);
        settle(&[&master, &replica]);
        shut_down_and_save(&mut replica);
        data::write(&mut master.client(), 2, 400);
        replica.restart();
        settle(&[&master, &replica]);
        assert_eq!(Syncs::of(&master), Syncs { full: 1, partial: 1, refused: 0 });
    });
}

#[test]
fn a_master_restarted_from_its_rdb_grants_partial_syncs() {
    each_quiet_pair(|mut master, replica| {
        follow(&replica, master.port());
        replica.wait_for_link();
        data::write(&mut master.client(), 1, 400);
        settle(&[&master, &replica]);
        let history = master.info("master_replid");
        shut_down_and_save(&mut master);
        master.restart();
        settle(&[&master, &replica]);
        assert_eq!(Syncs::of(&master), Syncs { full: 0, partial: 1, refused: 0 });
        assert_ne!(master.info("master_replid"), history);
        assert_eq!(master.info("master_replid2"), history);
    });
}

fn shut_down_and_save(server: &mut Server) {
    server.shut_down("SAVE");
    assert!(server.dir().join("dump.rdb").is_file(), "it has saved:\n{}", server.log());
}

#[test]
fn a_silent_link_times_out_on_both_sides() {
    each_quiet_pair(|master, replica| {
        let link_proxy = follow_by_cable(&replica, &master);
        data::write(&mut master.client(), 1, 100);
        settle(&[&master, &replica]);
        link_proxy.pinch();
        for server in [&master, &replica] {
            server.run("CONFIG SET repl-timeout 1");
        }
        master.wait_for_log("Disconnecting timedout replica (streaming sync)");
        replica.wait_for_log("MASTER timeout: no data nor PING received...");
        for server in [&master, &replica] {
            server.run("CONFIG SET repl-timeout 60");
        }
        data::write(&mut master.client(), 2, 100);
        link_proxy.cut();
        link_proxy.repair();
        settle(&[&master, &replica]);
        let syncs = Syncs::of(&master);
        assert_eq!((syncs.full, syncs.refused), (1, FIRST_OFFER), "{syncs:?}");
    });
}

/// Lets a master's backlog expire, and records its state and its reply to a later `PSYNC`.
fn forgets_its_backlog(kind: Kind) -> Vec<String> {
    let flags = [&QUIET[..], &["--repl-backlog-ttl", "1"]].concat();
    let master = Server::start(kind, &flags);
    let attach = |line: &str| {
        let mut client: Client = master.client();
        client.send(format!("{line}\r\n").as_bytes()).expect("it listens");
        (String::from_utf8_lossy(&client.read_line()).trim().to_owned(), client)
    };
    let (_, replica) = attach("PSYNC ? -1");
    master.run("SET k v");
    let history = master.info("master_replid");
    let mut seen = vec![master.info("repl_backlog_active"), master.info("repl_backlog_histlen")];
    drop(replica);
    master.wait_for_info("connected_slaves", "0");
    master.wait_for_info("repl_backlog_active", "0");
    assert_ne!(master.info("master_replid"), history, "nobody can know what is written from now on");
    for field in ["master_replid2", "second_repl_offset", "master_repl_offset", "repl_backlog_histlen"] {
        seen.push(format!("{field} {}", master.info(field)));
    }
    // Without a backlog, the offset does not advance.
    master.run("SET k w");
    seen.push(master.info("master_repl_offset"));
    let (answer, _) = attach(&format!("PSYNC {history} 1"));
    seen.push(answer.replace(&master.info("master_replid"), "<new id>"));
    seen
}

#[test]
fn repl_backlog_ttl_frees_the_backlog_as_in_redis() {
    alike(forgets_its_backlog);
}

#[test]
fn an_interrupted_full_sync_is_retried() {
    each_quiet_pair(|master, replica| {
        data::write(&mut master.client(), 1, 2000);
        let link_proxy = LinkProxy::to(master.port());
        follow(&replica, link_proxy.port());
        // Cut five attempts at arbitrary points, then let one finish.
        for _ in 0..5 {
            let attempts = link_proxy.forwarded();
            wait::until("an attempt", || link_proxy.forwarded() > attempts || replica_is_up(&replica));
            link_proxy.cut();
            wait::until("the link to be down", || !replica_is_up(&replica));
            link_proxy.repair();
        }
        settle(&[&master, &replica]);
    });
}

fn replica_is_up(replica: &Server) -> bool {
    replica.info("master_link_status") == "up"
}

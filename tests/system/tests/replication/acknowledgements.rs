//! Features that depend on replica acknowledgements: `WAIT` and `min-replicas-to-write`.

use core_types::Frame;
use system::reply::{error, ok};
use system::topology::{QUIET, each_pair, each_quiet_pair, follow, follow_by_cable, settle, together};
use system::{Kind, Server, both, fake_replica, newer_or_skip, wait};

const ONE: Frame = Frame::Integer(1);
const ZERO: Frame = Frame::Integer(0);

#[test]
fn wait_counts_the_replicas_that_have_the_write() {
    each_quiet_pair(|master, near| {
        let far = Server::start(near.kind(), &QUIET);
        follow(&near, master.port());
        near.wait_for_link();
        let link_proxy = follow_by_cable(&far, &master);
        settle(&[&master, &near, &far]);

        let mut client = master.client();
        assert_eq!(client.run("WAIT 2 0"), Frame::Integer(2), "who has written nothing waits for nothing");
        client.run("SET k v");
        assert_eq!(client.run("WAIT 2 0"), Frame::Integer(2));
        link_proxy.pinch();
        client.run("SET k w");
        assert_eq!(client.run("WAIT 1 0"), ONE);
        assert_eq!(client.run("WAIT 2 100"), ONE, "the time is up, and so many have it");
        // In a transaction, `WAIT` counts the replicas that have the writes from before `MULTI`. One
        // pipeline leaves no time to acknowledge the first `SET`.
        client.send(b"SET k u\r\nMULTI\r\nSET k x\r\nWAIT 2 0\r\nEXEC\r\n").expect("it is sent");
        let exec = std::iter::repeat_with(|| client.next_reply().expect("a reply")).take(5).last();
        let Some(Frame::Array(replies)) = exec else { panic!("it runs") };
        assert_eq!(replies[1], ZERO, "a transaction waits for nobody");

        // `WAIT` blocks until the stalled replica acknowledges.
        let waiting = b"SET k y\r\nWAIT 2 0\r\n";
        client.send(waiting).expect("it is sent");
        assert_eq!(client.next_reply().expect("the SET is answered"), ok());
        let mut other = master.client();
        wait::until("a client that is blocked", || other.info("blocked_clients") == "1");
        link_proxy.repair();
        assert_eq!(client.next_reply().expect("both have it"), Frame::Integer(2));
    });
}

/// `WAIT` counts connections, and a master cannot tell that the one from before a power loss is dead.
#[test]
fn wait_counts_a_reconnected_replica_twice_while_its_old_connection_is_open() {
    together(both().into_iter().chain(newer_or_skip()), |&kind| {
        let master = Server::start(kind, &QUIET);
        let mut old = fake_replica(&master, 7777);
        let mut client = master.client();
        client.ok("SET k v");
        let ack = format!("REPLCONF ACK {}\r\n", master.info("master_repl_offset"));
        old.send(ack.as_bytes()).expect("it is sent");
        assert_eq!(client.run("WAIT 1 0"), ONE, "{kind:?}");

        let mut new = fake_replica(&master, 7777);
        new.send(ack.as_bytes()).expect("it is sent");
        assert_eq!(client.run("WAIT 2 0"), Frame::Integer(2), "{kind:?}");
    });
}

/// Since Redis 7.2, `WAIT` does not cover what a client has only read (see chapter 2).
#[test]
fn wait_after_a_read_differs_between_redis_7_0_and_newer_servers() {
    together(both().into_iter().chain(newer_or_skip()), |&kind| {
        let (master, replica) = (Server::start(kind, &QUIET), Server::start(kind, &QUIET));
        let link_proxy = follow_by_cable(&replica, &master);
        settle(&[&master, &replica]);
        link_proxy.pinch();
        master.ok("SET k new");

        let mut reader = master.client();
        assert_eq!(reader.text("GET k"), "new");
        let covers_reads = matches!(kind, Kind::Ours | Kind::Redis);
        assert_eq!(reader.run("WAIT 1 100"), if covers_reads { ZERO } else { ONE });
        assert_eq!(replica.run("GET k"), Frame::Null);

        // In every version, a client's own write covers everything before it.
        reader.ok("SET marker 1");
        assert_eq!(reader.run("WAIT 1 100"), ZERO);
        link_proxy.repair();
        assert_eq!(reader.run("WAIT 1 0"), ONE);
        assert_eq!(replica.text("GET k"), "new");
    });
}

#[test]
fn wait_returns_when_a_replica_reconnects() {
    each_quiet_pair(|master, replica| {
        let link_proxy = follow_by_cable(&replica, &master);
        settle(&[&master, &replica]);
        link_proxy.cut();
        master.wait_for_info("connected_slaves", "0");
        let mut client = master.client();
        client.send(b"SET k v\r\nWAIT 1 0\r\n").expect("it is sent");
        assert_eq!(client.next_reply().expect("the SET is answered"), ok());
        link_proxy.repair();
        assert_eq!(client.next_reply().expect("it has it"), ONE);
    });
}

#[test]
fn wait_ends_when_the_master_becomes_a_replica() {
    each_quiet_pair(|master, replica| {
        let link_proxy = follow_by_cable(&replica, &master);
        link_proxy.pinch();
        let mut client = master.client();
        client.send(b"SET k v\r\nWAIT 1 0\r\n").expect("it is sent");
        assert_eq!(client.next_reply().expect("the SET is answered"), ok());
        let mut other = master.client();
        wait::until("a client that is blocked", || other.info("blocked_clients") == "1");
        follow(&master, 1);
        let unblocked =
            "UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)";
        assert_eq!(client.next_reply().expect("an answer"), Frame::Error(unblocked.into()));
        assert!(client.next_reply().is_err(), "and the connection's end");
        let refused = "ERR WAIT cannot be used with replica instances. Please also note that since Redis 4.0 if a replica \
             is configured to be writable (which is not the default) writes to replicas are just local and are \
             not propagated.";
        assert_eq!(master.run("WAIT 1 0"), Frame::Error(refused.into()));
    });
}

#[test]
fn writes_are_refused_below_min_replicas_to_write() {
    each_pair(|master, replica| {
        let gate = ["--min-replicas-to-write", "1", "--min-replicas-max-lag", "2"];
        let master = Server::start(master, &[&QUIET[..], &gate].concat());
        let replica = Server::start(replica, &QUIET);
        let refused = error("NOREPLICAS Not enough good replicas to write.");
        assert_eq!(master.run("SET k v"), refused);
        let link_proxy = follow_by_cable(&replica, &master);
        let mut client = master.client();
        wait::until("a write", || client.run("SET k v") == ok());
        assert_eq!(client.info("min_slaves_good_slaves"), "1");
        link_proxy.pinch();
        wait::until("a write that is refused", || client.run("SET k w") == refused);
        assert_eq!(client.info("min_slaves_good_slaves"), "0");
        assert!(client.info("slave0").contains("state=online"), "it is still there, only late");
        assert_eq!(client.run("GET nokey"), Frame::Null, "reads go on");
        link_proxy.repair();
        wait::until("a write", || client.run("SET k x") == ok());
        // The setting does not apply to writes that a replica receives from its master.
        replica.run("CONFIG SET min-replicas-to-write 1");
        client.run("SET k y");
        assert_eq!(client.run("WAIT 1 0"), ONE);
        settle(&[&master, &replica]);
    });
}

//! Transactions, blocking commands and pub/sub, as clients see them.

use std::cell::RefCell;
use std::rc::Rc;

use node::{Host, OomScore};

use crate::harness::Process;

#[test]
fn a_transaction_is_atomic() {
    let (mut process, conn) = Process::with_client("");
    assert_eq!(process.send(conn, "EXEC"), "-ERR EXEC without MULTI\r\n");
    process.send(conn, "MULTI");
    assert_eq!(process.send(conn, "SET k 1"), "+QUEUED\r\n");
    assert_eq!(process.send(conn, "INCR k"), "+QUEUED\r\n");
    assert_eq!(process.send(conn, "EXEC"), "*2\r\n+OK\r\n:2\r\n");
    process.send(conn, "MULTI");
    assert!(process.send(conn, "NOSUCH").starts_with("-ERR unknown command"));
    assert_eq!(
        process.send(conn, "EXEC"),
        "-EXECABORT Transaction discarded because of previous errors.\r\n"
    );
}

#[test]
fn writing_a_watched_key_aborts_the_transaction() {
    let mut process = Process::with("");
    let (one, other) = (process.client(), process.client());
    process.send(one, "WATCH k");
    process.send(one, "MULTI");
    process.send(one, "SET k mine");
    process.send(other, "SET k theirs");
    assert_eq!(process.send(one, "EXEC"), "*-1\r\n");
    assert_eq!(process.send(one, "GET k"), "$6\r\ntheirs\r\n");
    // A key that has expired also counts as changed.
    process.send(other, "SET k short PX 100");
    process.send(one, "WATCH k");
    process.pass(200);
    process.send(one, "MULTI");
    assert_eq!(process.send(one, "EXEC"), "*-1\r\n");
}

#[test]
fn blocked_clients_are_served_in_arrival_order() {
    let mut process = Process::with("");
    let (first, second, pusher) = (process.client(), process.client(), process.client());
    assert_eq!(process.send(first, "BLPOP list 0"), "");
    assert_eq!(process.send(second, "BLPOP list 0"), "");
    assert_eq!(process.send(pusher, "RPUSH list a"), ":1\r\n");
    assert_eq!(process.take(first), "*2\r\n$4\r\nlist\r\n$1\r\na\r\n");
    assert_eq!(process.take(second), "");
    process.send(pusher, "RPUSH list b");
    assert_eq!(process.take(second), "*2\r\n$4\r\nlist\r\n$1\r\nb\r\n");
}

#[test]
fn a_pipeline_continues_after_a_blocking_command_times_out() {
    let (mut process, conn) = Process::with_client("");
    assert_eq!(process.send(conn, "BLPOP list 0.5\r\nPING"), "");
    process.pass(400);
    assert_eq!(process.take(conn), "");
    process.pass(200);
    assert_eq!(process.take(conn), "*-1\r\n+PONG\r\n");
}

#[test]
fn unblocking_or_closing_a_client_removes_its_blocking_state() {
    let mut process = Process::with("");
    let [served, gone, sorted, late] = [(); 4].map(|()| process.client());
    process.send(sorted, "BZPOPMIN list 0");
    process.send(gone, "BLPOP list 0.2");
    process.send(served, "BLPOP other list list 0.3");
    process.send(late, "BLPOP list other 0.5");
    process.node.closed(process.now, gone);
    process.run("RPUSH list a");
    assert_eq!(process.take(served), "*2\r\n$4\r\nlist\r\n$1\r\na\r\n");
    let info = process.run("INFO clients");
    assert!(info.contains("blocked_clients:2\r") && info.contains("clients_in_timeout_table:1\r"), "{info}");
    // When `served` blocks again, its old deadline must not apply, and it is last in the queue.
    process.send(served, "BLPOP other 0");
    process.pass(400);
    process.run("RPUSH other b");
    assert_eq!(process.take(late), "*2\r\n$5\r\nother\r\n$1\r\nb\r\n");
    process.pass(200);
    assert_eq!([served, sorted, late].map(|client| process.take(client)), ["", "", ""]);
}

#[test]
fn publish_reaches_channel_and_pattern_subscribers() {
    let mut process = Process::with("");
    let (listener, publisher) = (process.client(), process.client());
    assert_eq!(process.send(listener, "SUBSCRIBE news"), "*3\r\n$9\r\nsubscribe\r\n$4\r\nnews\r\n:1\r\n");
    assert_eq!(process.send(listener, "PSUBSCRIBE n*"), "*3\r\n$10\r\npsubscribe\r\n$2\r\nn*\r\n:2\r\n");
    assert_eq!(process.send(publisher, "PUBLISH news hi"), ":2\r\n");
    assert_eq!(
        process.take(listener),
        "*3\r\n$7\r\nmessage\r\n$4\r\nnews\r\n$2\r\nhi\r\n*4\r\n$8\r\npmessage\r\n$2\r\nn*\r\n$4\r\nnews\r\n$2\r\nhi\r\n"
    );
    assert!(process.send(listener, "GET k").starts_with("-ERR Can't execute 'get'"));
    assert_eq!(process.send(publisher, "PUBSUB NUMPAT"), ":1\r\n");
    process.node.closed(process.now, listener);
    assert_eq!(process.send(publisher, "PUBLISH news hi"), ":0\r\n");
}

#[test]
fn watch_ignores_a_write_that_changes_nothing() {
    let mut process = Process::with("");
    let (one, other) = (process.client(), process.client());
    process.send(other, "SADD from a b");
    process.send(other, "SADD to a");
    process.send(other, "SET stale v PX 50");
    process.pass(60);
    for (watched, write, runs) in [
        ("to", "SMOVE from to a", true),
        ("to", "SMOVE from to b", false),
        // The key is missing both before and after.
        ("none", "FLUSHALL", true),
        ("none", "SWAPDB 0 1", true),
        ("stale", "EXISTS stale", true),
    ] {
        process.send(one, &format!("WATCH {watched}"));
        process.send(other, write);
        process.send(one, "MULTI");
        let answer = if runs { "*0\r\n" } else { "*-1\r\n" };
        assert_eq!(process.send(one, "EXEC"), answer, "{write} while {watched} is watched");
    }
    // The same rules apply to the watching client's own writes.
    process.send(one, "WATCH none");
    process.send(one, "FLUSHALL");
    process.send(one, "MULTI");
    assert_eq!(process.send(one, "EXEC"), "*0\r\n");
    process.send(one, "WATCH none");
    process.send(one, "SET none v");
    process.send(one, "MULTI");
    assert_eq!(process.send(one, "EXEC"), "*-1\r\n");
}

#[test]
fn writes_after_replicaof_in_the_same_transaction_succeed() {
    let (mut process, conn) = Process::with_client("");
    for line in ["MULTI", "REPLICAOF 127.0.0.1 1", "SET k v"] {
        process.send(conn, line);
    }
    assert_eq!(process.send(conn, "EXEC"), "*2\r\n+OK\r\n+OK\r\n");
    assert!(process.send(conn, "SET k w").starts_with("-READONLY"));
    // A transaction is refused as a whole if its queued writes are no longer allowed.
    process.send(conn, "REPLICAOF NO ONE");
    process.send(conn, "MULTI");
    process.send(conn, "INCR counter");
    let other = process.client();
    process.send(other, "CONFIG SET min-replicas-to-write 1");
    assert!(
        process.send(conn, "EXEC").starts_with("-EXECABORT Transaction discarded because of: NOREPLICAS")
    );
}

#[test]
fn keyspace_events_reach_subscribers_with_client_reply_off() {
    let mut process = Process::with("notify-keyspace-events KEA");
    let (listener, other) = (process.client(), process.client());
    assert_eq!(process.send(listener, "CLIENT REPLY OFF"), "");
    assert_eq!(
        process.send(listener, "SUBSCRIBE __keyspace@0__:k"),
        "*3\r\n$9\r\nsubscribe\r\n$16\r\n__keyspace@0__:k\r\n:1\r\n"
    );
    process.send(other, "SET k v PX 50");
    let event = |name: &str| {
        format!("*3\r\n$7\r\nmessage\r\n$16\r\n__keyspace@0__:k\r\n${}\r\n{name}\r\n", name.len())
    };
    assert_eq!(process.take(listener), event("set") + &event("expire"));
    process.pass(1_000);
    assert_eq!(process.take(listener), event("expired"));
    assert_eq!(process.send(listener, "PING"), "");
}

#[test]
fn a_writable_replica_expires_its_own_keys() {
    let (mut process, conn) = Process::with_client("replicaof 127.0.0.1 1\nreplica-read-only no");
    process.send(conn, "SET k v PX 50");
    assert_eq!(process.send(conn, "DBSIZE"), ":1\r\n");
    process.pass(1_000);
    assert_eq!(process.send(conn, "DBSIZE"), ":0\r\n");
}

#[test]
fn queued_commands_watches_and_subscriptions_count_as_client_memory() {
    for (first, command) in [
        ("MULTI", "SET key 0123456789012345678901234567890123456789"),
        ("PING", "WATCH NUMBER"),
        ("PING", "SUBSCRIBE NUMBER"),
        ("PING", "PSUBSCRIBE NUMBER"),
        ("PING", "SSUBSCRIBE NUMBER"),
    ] {
        let (mut process, conn) = Process::with_client("maxmemory-clients 200000");
        process.send(conn, first);
        let say = |number: u32| process.send(conn, &command.replace("NUMBER", &number.to_string()));
        let replies = (0..10_000).map(say).take_while(|reply| !reply.is_empty()).count();
        assert!((500..5_000).contains(&replies), "{command}: closed after {replies}");
    }
    // Finished transactions, watches and subscriptions no longer count as client memory. Only the reply
    // buffer's capacity remains.
    let (mut process, conn) = Process::with_client("");
    let name = "x".repeat(5_000);
    for line in [
        "WATCH NAME",
        "MULTI",
        "SET NAME 1",
        "EXEC",
        "WATCH NAME",
        "UNWATCH",
        "SUBSCRIBE NAME",
        "UNSUBSCRIBE",
    ] {
        process.send(conn, &line.replace("NAME", &name));
    }
    let list = process.send(conn, "CLIENT LIST");
    let memory = list.split("tot-mem=").nth(1).and_then(|rest| rest.split(' ').next()).unwrap();
    assert!(memory.parse::<usize>().unwrap() < 3 * name.len(), "{list}");
}

#[test]
fn oom_score_adj_is_updated_when_the_role_changes() {
    struct Recorder(Rc<RefCell<Vec<Option<OomScore>>>>);
    impl Host for Recorder {
        fn set_oom_score(&mut self, wanted: Option<OomScore>) -> Result<(), String> {
            self.0.borrow_mut().push(wanted);
            if wanted == Some(OomScore::Absolute(-900)) { Err("not permitted".into()) } else { Ok(()) }
        }
    }
    let asked = Rc::default();
    let mut process = Process::with("");
    process.node.set_host(Box::new(Recorder(Rc::clone(&asked))));
    let conn = process.client();
    let take = || std::mem::take(&mut *asked.borrow_mut());
    process.send(conn, "CONFIG SET oom-score-adj-values '-900 200 800'");
    assert_eq!(take(), []);
    let refused = process.send(conn, "CONFIG SET oom-score-adj absolute");
    assert!(refused.ends_with("Failed to set current oom_score_adj. Check server logs.\r\n"), "{refused}");
    assert!(process.send(conn, "CONFIG GET oom-score-adj").ends_with("no\r\n"));
    take();
    process.send(conn, "CONFIG SET oom-score-adj relative");
    process.send(conn, "REPLICAOF 127.0.0.1 1");
    process.pass(100);
    process.send(conn, "CONFIG SET oom-score-adj no");
    assert_eq!(take(), [Some(OomScore::Relative(-900)), Some(OomScore::Relative(200)), None]);
}

#[test]
fn a_corrupt_restore_payload_is_logged() {
    let (mut process, conn) = Process::with_client("enable-debug-command yes");
    let payload = r#""\r\x01x\n\x00\x00\x00\x00\x00\x00\x00\x00\x00""#;
    let restore = format!("RESTORE key 0 {payload}");
    assert_eq!(process.send(conn, &restore), "-ERR DUMP payload version or checksum are wrong\r\n");
    process.send(conn, "DEBUG SET-SKIP-CHECKSUM-VALIDATION 1");
    assert_eq!(process.send(conn, &restore), "-ERR Bad data format\r\n");
    assert!(process.log.iter().any(|line| line.contains("Hash ziplist integrity check failed")));
}

#[test]
fn the_latency_monitor_records_slow_commands() {
    let (mut process, conn) = Process::with_client("latency-monitor-threshold 100\nenable-debug-command yes");
    assert_eq!(process.send(conn, "LATENCY LATEST"), "*0\r\n");
    for seconds in ["0.05", "0.3", "0.2"] {
        process.send(conn, &format!("DEBUG SLEEP {seconds}"));
        process.pass(1_000);
    }
    // The clock starts at 1,000 s.
    assert_eq!(
        process.send(conn, "LATENCY HISTORY command"),
        "*2\r\n*2\r\n:1001\r\n:300\r\n*2\r\n:1002\r\n:200\r\n"
    );
    assert_eq!(
        process.send(conn, "LATENCY LATEST"),
        "*1\r\n*4\r\n$7\r\ncommand\r\n:1002\r\n:200\r\n:300\r\n"
    );
    assert!(
        process
            .send(conn, "LATENCY GRAPH command")
            .contains("200 ms ########################################\n")
    );
    assert!(
        process
            .send(conn, "LATENCY DOCTOR")
            .contains("command: 2 times, 250 ms on average, 300 ms at worst.")
    );
    assert_eq!(process.send(conn, "LATENCY RESET expire-cycle"), ":0\r\n");
    assert_eq!(process.send(conn, "LATENCY RESET"), ":1\r\n");
    assert_eq!(process.send(conn, "LATENCY HISTORY command"), "*0\r\n");
}

#[test]
fn maxmemory_clients_evicts_the_largest_client_first() {
    let mut process = Process::with("maxmemory-clients 1mb");
    let (writer, small, large) = (process.client(), process.client(), process.client());
    process.send(writer, "SETRANGE k 299999 x");
    process.tell(small, "GET k");
    (0..2).for_each(|_| process.tell(large, "GET k"));
    assert!(!process.node.pending(large).is_empty());
    (0..3).for_each(|_| process.tell(large, "GET k"));
    assert!(process.node.pending(large).is_empty() && !process.node.pending(small).is_empty());
    assert!(process.send(writer, "INFO stats").contains("evicted_clients:1"));
}

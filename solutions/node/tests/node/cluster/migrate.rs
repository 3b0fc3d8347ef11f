//! `MIGRATE` without sockets: in-flight keys, and failures.

use node::ConnectError;

use crate::harness::{Network, Process, follow};

/// Two nodes without a cluster: `MIGRATE` works there, too.
fn two() -> Network {
    let mut net = Network::default();
    net.start(7000, |_| {});
    net.start(7001, |_| {});
    net
}

const MOVE_A: &str = "MIGRATE 127.0.0.1 7001 a 0 1000";

#[test]
fn migrate_moves_the_value_and_the_ttl() {
    let mut net = two();
    net.run(7000, "RPUSH a 1 2 3");
    net.run(7000, "PEXPIRE a 5000");
    assert_eq!(net.run(7000, MOVE_A), "+OK\r\n");
    assert_eq!(net.run(7000, "EXISTS a"), ":0\r\n");
    assert_eq!(net.run(7001, "LRANGE a 0 -1"), "*3\r\n$1\r\n1\r\n$1\r\n2\r\n$1\r\n3\r\n");
    assert_eq!(net.run(7001, "PTTL a"), ":5000\r\n");
    assert_eq!(net.run(7000, MOVE_A), "+NOKEY\r\n");
}

#[test]
fn keys_that_the_target_refuses_stay_on_the_source() {
    let mut net = two();
    net.run(7000, "MSET a 1 b 2 c 3");
    net.run(7001, "SET b other");
    let refused = "-ERR Target instance replied with error: BUSYKEY Target key name already exists.\r\n";
    assert_eq!(net.run(7000, "MIGRATE 127.0.0.1 7001 \"\" 0 1000 KEYS a b c nosuch"), refused);
    assert_eq!(net.run(7000, "KEYS *"), "*1\r\n$1\r\nb\r\n");
    assert_eq!(net.run(7001, "MGET a b c"), "*3\r\n$1\r\n1\r\n$5\r\nother\r\n$1\r\n3\r\n");
    assert_eq!(net.run(7000, "MIGRATE 127.0.0.1 7001 b 0 1000 COPY REPLACE"), "+OK\r\n");
    assert_eq!(net.run(7000, "GET b"), "$1\r\n2\r\n");
    assert_eq!(net.run(7001, "GET b"), "$1\r\n2\r\n");
    assert_eq!(net.run(7000, "MIGRATE 127.0.0.1 7001 b 3 1000"), "+OK\r\n", "into another database");
}

#[test]
fn all_keys_stay_if_the_target_lacks_the_database() {
    let mut net = two();
    net.run(7000, "MSET a 1 b 2 c 3");
    let refused = "-ERR Target instance replied with error: ERR DB index is out of range\r\n";
    assert_eq!(net.run(7000, "MIGRATE 127.0.0.1 7001 \"\" 99 1000 KEYS a b c"), refused);
    assert_eq!(net.run(7000, "DBSIZE"), ":3\r\n");
}

#[test]
fn an_unknown_host_is_a_connect_error() {
    let mut process = Process::with("");
    let client = process.client();
    process.hold_connects();
    process.say(client, "SET a 1\r\nMIGRATE nowhere.invalid 7001 a 0 1000");
    let (conn, _) = process.opened.pop().expect("a connection");
    process.node.not_connected(process.now, conn, ConnectError::UnknownHost, "Name or service not known");
    assert_eq!(process.take(client), "-IOERR error or timeout connecting to the client\r\n");
}

#[test]
fn migrate_auth_needs_the_right_password() {
    let mut net = Network::default();
    net.start(7000, |_| {});
    net.start(7001, |config| config.requirepass = Some("secret".into()));
    net.run(7000, "SET a 1");
    let reply = net.run(7000, MOVE_A);
    assert_eq!(reply, "-ERR Target instance replied with error: NOAUTH Authentication required.\r\n");
    let reply = net.run(7000, &format!("{MOVE_A} AUTH wrong"));
    assert!(reply.starts_with("-ERR Target instance replied with error: WRONGPASS"), "{reply}");
    assert_eq!(net.run(7000, "GET a"), "$1\r\n1\r\n");
    assert_eq!(net.run(7000, &format!("{MOVE_A} AUTH2 default secret")), "+OK\r\n");
}

#[test]
fn an_in_flight_key_blocks_writes_but_not_reads() {
    let mut net = two();
    net.run(7000, "MSET a 1 b 1");
    net.hold(7001, 7000);
    let mover = net.send(7000, MOVE_A);
    assert_eq!(net.run(7000, "GET a"), "$1\r\n1\r\n");
    assert_eq!(net.run(7000, "SET b 2"), "+OK\r\n");
    let writer = net.send(7000, "APPEND a x\r\nPING");
    let transaction = net.send(7000, "MULTI\r\nINCR b\r\nAPPEND a y\r\nEXEC");
    let second = net.send(7000, MOVE_A);
    assert_eq!(net.take(7000, writer), "");
    assert_eq!(net.take(7000, transaction), "+OK\r\n+QUEUED\r\n+QUEUED\r\n");
    assert_eq!((net.take(7000, mover), net.take(7000, second)), (String::new(), String::new()));
    net.release(7001, 7000);
    assert_eq!(net.take(7000, mover), "+OK\r\n");
    assert_eq!(
        net.take(7000, writer),
        ":1\r\n+PONG\r\n",
        "it began anew: the old value is on the other side"
    );
    assert_eq!(net.take(7000, transaction), "*2\r\n:3\r\n:2\r\n");
    let refused = "-ERR Target instance replied with error: BUSYKEY Target key name already exists.\r\n";
    assert_eq!(net.take(7000, second), refused);
    assert_eq!(net.run(7001, "GET a"), "$1\r\n1\r\n");
}

#[test]
fn a_blocking_list_move_into_an_in_flight_key_waits() {
    let mut net = two();
    net.run(7000, "RPUSH a 1");
    let waiting = net.send(7000, "BLMOVE q a LEFT RIGHT 0");
    net.hold(7001, 7000);
    let mover = net.send(7000, MOVE_A);
    net.run(7000, "RPUSH q 2");
    assert_eq!(net.take(7000, waiting), "");
    net.release(7001, 7000);
    assert_eq!(net.take(7000, mover), "+OK\r\n");
    assert_eq!(net.take(7000, waiting), "$1\r\n2\r\n");
    assert_eq!(net.run(7000, "LRANGE a 0 -1"), "*1\r\n$1\r\n2\r\n");
    assert_eq!(net.run(7001, "LRANGE a 0 -1"), "*1\r\n$1\r\n1\r\n");
}

#[test]
fn the_key_stays_if_the_target_times_out_or_is_unreachable() {
    let mut net = two();
    net.run(7000, "SET a 1");
    net.hold(7001, 7000);
    let mover = net.send(7000, MOVE_A);
    let writer = net.send(7000, "APPEND a x");
    net.pass(900);
    assert_eq!(net.take(7000, mover), "");
    net.pass(200);
    assert_eq!(net.take(7000, mover), "-IOERR error or timeout reading to target instance\r\n");
    assert_eq!(net.take(7000, writer), ":2\r\n");
    net.release(7001, 7000);

    let mut net = two();
    net.run(7000, "SET a 1");
    net.cut(7000, 7001);
    assert_eq!(net.run(7000, MOVE_A), "-IOERR error or timeout writing to target instance\r\n");
    assert_eq!(
        net.run(7000, "MIGRATE 127.0.0.1 9 a 0 1000"),
        "-IOERR error or timeout writing to target instance\r\n"
    );
    assert_eq!(net.run(7000, "GET a"), "$1\r\n1\r\n");
}

#[test]
fn unacknowledged_keys_stay_when_the_link_breaks() {
    let mut net = two();
    net.run(7000, "MSET a 1 b 2 c 3 d 4");
    // Cut the link after three `+OK` replies: one for `SELECT`, and two for keys.
    net.cut_after(7001, 7000, 15);
    let reply = net.run(7000, "MIGRATE 127.0.0.1 7001 \"\" 0 1000 KEYS a b c d");
    assert_eq!(reply, "-IOERR error or timeout reading to target instance\r\n");
    assert_eq!(net.run(7000, "MGET a b c d"), "*4\r\n$-1\r\n$-1\r\n$1\r\n3\r\n$1\r\n4\r\n");
    net.join(7000, 7001);
    assert_eq!(net.run(7000, "MIGRATE 127.0.0.1 7001 \"\" 0 1000 REPLACE KEYS c d"), "+OK\r\n");
    assert_eq!(net.run(7001, "MGET a b c d"), "*4\r\n$1\r\n1\r\n$1\r\n2\r\n$1\r\n3\r\n$1\r\n4\r\n");
}

#[test]
fn migrate_reuses_its_connection_until_it_is_closed() {
    let mut net = two();
    net.run(7000, "MSET a 1 b 2 c 3");
    assert_eq!(net.run(7000, MOVE_A), "+OK\r\n");
    let cached = |net: &mut Network, count: usize| {
        let info = net.run(7000, "INFO stats");
        assert!(info.contains(&format!("migrate_cached_sockets:{count}\r\n")), "{info}");
    };
    cached(&mut net, 1);
    assert_eq!(net.run(7000, "MIGRATE 127.0.0.1 7001 b 0 1000"), "+OK\r\n");
    cached(&mut net, 1);
    net.run(7001, "CLIENT KILL TYPE normal");
    assert_eq!(net.run(7000, "MIGRATE 127.0.0.1 7001 c 0 1000"), "+OK\r\n");
    cached(&mut net, 1);
    net.pass(11_000);
    cached(&mut net, 0);
    assert_eq!(net.run(7001, "DBSIZE"), ":3\r\n");
}

#[test]
fn invalid_migrate_arguments_are_rejected() {
    let mut net = two();
    net.run(7000, "SET a 1");
    for (command, answer) in [
        ("MIGRATE h p a x 1", "-ERR value is not an integer or out of range\r\n"),
        ("MIGRATE h p a 0 1 SOMEHOW", "-ERR syntax error\r\n"),
        ("MIGRATE h p a 0 1 AUTH", "-ERR syntax error\r\n"),
        ("MIGRATE h p a 0 1 AUTH2 user", "-ERR syntax error\r\n"),
        (
            "MIGRATE h p a 0 1 KEYS b",
            "-ERR When using MIGRATE KEYS option, the key argument must be set to the empty string\r\n",
        ),
        ("MIGRATE h p \"\" 0 1 KEYS", "+NOKEY\r\n"),
    ] {
        assert_eq!(net.run(7000, command), answer, "{command}");
    }
}

#[test]
fn a_transaction_with_migrate_blocks_other_clients_until_it_ends() {
    let mut net = two();
    net.start(7002, follow(7000));
    net.pass(2_000);
    net.run(7000, "MSET a 1 b 1 c 1 d 1");
    net.hold(7001, 7000);
    // Another client's `MIGRATE` is in flight. Its reply arrives first, but waits for the transaction.
    let other = net.send(7000, "MIGRATE 127.0.0.1 7001 d 0 10000");
    let all = format!(
        "MULTI\r\nINCR b\r\n{MOVE_A}\r\nGET b\r\nEXISTS a d\r\nMIGRATE 127.0.0.1 7001 b 0 1000\r\nEXISTS b"
    );
    let mover = net.send(7000, &format!("{all}\r\nEXEC\r\nPING"));
    assert!(net.node(7000).has_blocked_transaction());
    let incr = net.send(7000, "INCR b");
    let leaves = net.send(7000, "SET a mine\r\nSET c mine");
    net.hang_up(7000, leaves);
    assert_eq!(net.take(7000, incr), "");
    net.release(7001, 7000);
    assert!(!net.node(7000).has_blocked_transaction());
    let queued = "+QUEUED\r\n".repeat(6);
    assert_eq!(
        net.take(7000, mover),
        format!("+OK\r\n{queued}*6\r\n:2\r\n+OK\r\n$1\r\n2\r\n:1\r\n+OK\r\n:0\r\n+PONG\r\n")
    );
    assert_eq!(
        net.take(7000, incr),
        ":1\r\n",
        "it came after the transaction, which had sent the old value away"
    );
    assert_eq!(net.take(7000, other), "+OK\r\n");
    assert_eq!(net.run(7000, "MGET a b c d"), "*4\r\n$4\r\nmine\r\n$1\r\n1\r\n$4\r\nmine\r\n$-1\r\n");
    assert_eq!(net.run(7001, "MGET a b c d"), "*4\r\n$1\r\n1\r\n$1\r\n2\r\n$-1\r\n$1\r\n1\r\n");
    net.pass(1_000);
    assert!(net.equal(7000, 7002), "the replica has done the same");
}

#[test]
fn a_transaction_finishes_after_a_migrate_timeout_or_a_disconnect() {
    let mut net = two();
    net.run(7000, "SET a 1");
    net.hold(7001, 7000);
    let mover = net.send(7000, &format!("MULTI\r\n{MOVE_A}\r\nAPPEND a x\r\nEXEC"));
    net.hang_up(7000, mover);
    let reader = net.send(7000, "GET a");
    net.pass(900);
    assert_eq!(net.take(7000, reader), "");
    net.pass(200);
    assert_eq!(net.take(7000, reader), "$2\r\n1x\r\n");
    net.release(7001, 7000);
    assert_eq!(net.run(7000, "INFO clients").matches("blocked_clients:0").count(), 1);

    let conn =
        net.send(7000, &format!("SET a 1\r\nCLIENT REPLY OFF\r\nMULTI\r\n{MOVE_A} REPLACE\r\nPING\r\nEXEC"));
    assert_eq!(net.take(7000, conn), "+OK\r\n");
    assert_eq!(net.run(7000, "EXISTS a"), ":0\r\n");
}

#[test]
fn replicas_receive_each_transaction_in_full() {
    let mut net = two();
    net.run(7000, "MSET a 1 b 1");
    net.hold(7001, 7000);
    let mover = net.send(7000, &format!("MULTI\r\nINCR b\r\n{MOVE_A}\r\nINCR b\r\nEXEC"));
    // A replica asks for a snapshot in the middle of the transaction.
    net.start(7002, follow(7000));
    net.pass(500);
    net.release(7001, 7000);
    assert!(net.take(7000, mover).ends_with("*3\r\n:2\r\n+OK\r\n:3\r\n"));
    net.pass(3_000);
    assert_eq!(net.run(7002, "GET b"), "$1\r\n3\r\n");
    assert!(net.equal(7000, 7002));
}

#[test]
fn swapdb_and_replicaof_wait_for_in_flight_keys() {
    let mut net = two();
    net.run(7000, "SET a 1");
    net.run(7000, "COPY a a DB 1");
    net.hold(7001, 7000);
    let mover = net.send(7000, MOVE_A);
    let swap = net.send(7000, "SWAPDB 0 1");
    let follows = net.send(7000, "REPLICAOF 127.0.0.1 7001");
    assert_eq!((net.take(7000, swap), net.take(7000, follows)), (String::new(), String::new()));
    assert!(net.run(7000, "ROLE").contains("master"));
    net.release(7001, 7000);
    assert_eq!(net.take(7000, mover), "+OK\r\n");
    assert_eq!((net.take(7000, swap), net.take(7000, follows)), ("+OK\r\n".into(), "+OK\r\n".into()));
    assert!(net.run(7000, "ROLE").contains("slave"));
}

#[test]
fn a_writable_replica_can_migrate_its_own_keys() {
    let mut net = two();
    net.start(7002, |config| {
        config.replica_read_only = false;
        follow(7000)(config);
    });
    net.pass(2_000);
    net.run(7002, "SET mine 1");
    assert_eq!(net.run(7002, "MIGRATE 127.0.0.1 7001 mine 0 1000"), "+OK\r\n");
    assert_eq!(net.run(7002, "EXISTS mine"), ":0\r\n");
}

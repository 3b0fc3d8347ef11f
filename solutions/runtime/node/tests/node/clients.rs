//! The node as its clients see it, without sockets.

use node::Peer;

use crate::harness::Process;

#[test]
fn commands_split_at_any_byte_get_the_correct_replies() {
    let script = b"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$5\r\nhello\r\n*2\r\n$3\r\nGET\r\n$1\r\nk\r\nPING\r\n";
    for cut in 0..script.len() {
        let (mut process, conn) = Process::with_client("");
        let answer = [&script[..cut], &script[cut..]].map(|piece| {
            process.node.receive(process.now, conn, piece);
            process.take(conn)
        });
        assert_eq!(answer.concat(), "+OK\r\n$5\r\nhello\r\n+PONG\r\n", "cut at {cut}");
    }
}

#[test]
fn a_protocol_error_is_reported_and_closes_the_connection() {
    let (mut process, conn) = Process::with_client("");
    process.send(conn, "*1\r\n+PING\r\nPING");
    assert_eq!(process.take(conn), "-ERR Protocol error: expected '$', got '+'\r\n");
    assert_eq!(process.call_before_disk(conn, "PING"), "", "a closing connection executes nothing");
    assert!(process.closed(conn));
}

#[test]
fn unknown_commands_and_wrong_arity_get_redis_errors() {
    let (mut process, conn) = Process::with_client("");
    assert_eq!(
        process.call_before_disk(conn, "NOSUCH a b"),
        "-ERR unknown command 'NOSUCH', with args beginning with: 'a' 'b' \r\n"
    );
    assert_eq!(process.call_before_disk(conn, "GET"), "-ERR wrong number of arguments for 'get' command\r\n");
    assert_eq!(
        process.call_before_disk(conn, "CLIENT NOSUCH"),
        "-ERR unknown subcommand 'NOSUCH'. Try CLIENT HELP.\r\n"
    );
}

#[test]
fn a_client_beyond_maxclients_is_rejected() {
    let mut process = Process::with("maxclients 1");
    process.client();
    let second = process.client();
    assert_eq!(process.take(second), "-ERR max number of clients reached\r\n");
    assert!(process.closed(second));
}

#[test]
fn protected_mode_refuses_remote_clients() {
    let mut process = Process::with("");
    let peer = Peer { addr: "192.0.2.7:40000".into(), local_addr: "192.0.2.1:6379".into(), loopback: false };
    let stranger = process.node.accept(process.now, peer);
    assert!(process.take(stranger).starts_with("-DENIED Redis is running in protected mode"));
    assert!(process.closed(stranger));
}

#[test]
fn replacing_a_database_affects_only_the_clients_that_wait_or_watch_in_it() {
    // The empty name is the first key of its database, so it lies at the boundary to the previous one.
    let (mut process, operator) = Process::with_client("");
    let mut workers = Vec::new();
    let mut watchers = Vec::new();
    for db in 0..3 {
        let worker = process.client();
        process.call(worker, &format!("SELECT {db}\r\nBLPOP '' 0"));
        workers.push(worker);
    }
    for db in 4..7 {
        let watcher = process.client();
        process.call(watcher, &format!("SELECT {db}\r\nSET '' value\r\nWATCH ''\r\nMULTI"));
        watchers.push(watcher);
    }

    process.call(operator, "SELECT 3\r\nRPUSH '' job\r\nSWAPDB 3 1\r\nSELECT 5\r\nFLUSHDB");

    let popped: Vec<String> = workers.into_iter().map(|worker| process.take(worker)).collect();
    assert_eq!(popped, ["", "*2\r\n$0\r\n\r\n$3\r\njob\r\n", ""]);
    let executed: Vec<String> = watchers.into_iter().map(|watcher| process.call(watcher, "EXEC")).collect();
    assert_eq!(executed, ["*0\r\n", "*-1\r\n", "*0\r\n"]);
}

#[test]
fn a_pipeline_runs_to_its_end_before_the_client_reads_a_reply() {
    let (mut process, conn) = Process::with_client("");
    let value = "x".repeat(1 << 20);
    process.call_before_disk(conn, &format!("*3\r\n$3\r\nSET\r\n$1\r\nk\r\n${}\r\n{value}", value.len()));
    process.send(conn, &["GET k"; 100].join("\r\n"));
    assert!(process.node.accepts_input(conn));
    process.send(conn, "SET last 1");
    let other = process.client();
    assert_eq!(process.call(other, "EXISTS last"), ":1\r\n");

    // Once the client reads, it gets every reply.
    let reads = std::iter::repeat_with(|| process.take(conn).len());
    let total: usize = reads.take_while(|bytes| *bytes > 0).sum();
    assert_eq!(total, 100 * (value.len() + "$1048576\r\n\r\n".len()) + "+OK\r\n".len());
}

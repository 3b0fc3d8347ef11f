//! Client limits: their number, output buffers, query buffers and idle time. Each is tested on both kinds of
//! server.

use std::assert_matches;

use core_types::Frame;
use system::reply::ok;
use system::{Client, Server, both, wait};

const MIB: usize = 1 << 20;

fn store(server: &Server, key: &str, bytes: usize) {
    assert_eq!(server.client().set(key, &vec![b'x'; bytes]), ok());
}

/// Requests a value many times without reading the replies.
fn ask(client: &mut Client, key: &str, times: usize) {
    let command = format!("GET {key}\r\n").repeat(times);
    client.send(command.as_bytes()).expect("the server reads");
}

/// The log text for a client that is closed for its output buffer.
const CLOSED: &str = "for overcoming of output buffer limits";

#[test]
fn a_normal_client_over_the_hard_limit_is_closed_at_once() {
    for kind in both() {
        let server = Server::start(kind, &[]);
        store(&server, "big", MIB);
        server.configure("client-output-buffer-limit", "normal 2mb 0 0");
        let mut greedy = server.client();
        ask(&mut greedy, "big", 200);
        server.wait_for_log(CLOSED);
        let got = greedy.read_to_end().len();
        assert!(got < 100 * MIB, "{kind:?}: {got} bytes came");
        // Other clients are still served, even with a large reply below the limit.
        let Frame::Bulk(value) = server.run("GET big") else { panic!("{kind:?}: no value") };
        assert_eq!(value.len(), MIB);
    }
}

#[test]
fn an_output_limit_holds_while_one_reply_is_built() {
    let mget = format!("MGET{}\r\n", " big".repeat(500));
    let limits = [("client-output-buffer-limit", "normal 8mb 0 0"), ("maxmemory-clients", "8mb")];
    for (name, value) in limits {
        for command in [&mget, &format!("MULTI\r\n{mget}EXEC\r\n"), "SORT list BY nosort GET big*\r\n"] {
            let server = Server::start(system::Kind::Ours, &[]);
            store(&server, "big", MIB);
            server.client().call(&[["RPUSH", "list"].as_slice(), &[""; 500]].concat());
            server.configure(name, value);
            let mut greedy = server.client();
            greedy.send(command.as_bytes()).expect("the server reads");
            assert!(greedy.read_to_end().len() < 8 * MIB, "{name}: {command:.20}");
            #[cfg(target_os = "linux")]
            assert!(peak_memory(&server) < 100 * MIB, "{name}: {command:.20}");
        }
    }
}

#[test]
fn a_client_gets_all_its_replies_before_its_connection_closes() {
    for (kind, fsync) in both().into_iter().flat_map(|kind| [(kind, "always"), (kind, "everysec")]) {
        let server = Server::start(kind, &["--appendonly", "yes", "--appendfsync", fsync]);
        store(&server, "big", MIB);
        for (last, reply) in [("QUIT\r\n", "+OK\r\n"), ("*x\r\n", "length\r\n")] {
            let mut client = server.client();
            client.send(format!("{}{last}", "GET big\r\n".repeat(20)).as_bytes()).expect("the server reads");
            let replies = client.read_to_end();
            assert!(replies.len() > 20 * MIB && replies.ends_with(reply.as_bytes()), "{kind:?}: {last}");
        }
        // As `nc -N` does.
        let stream = std::net::TcpStream::connect(("127.0.0.1", server.port())).expect("a connection");
        let mut client = Client::over(stream.try_clone().expect("a socket")).expect("a client");
        client.send(b"INCR n\r\n").expect("the server reads");
        stream.shutdown(std::net::Shutdown::Write).expect("an open connection");
        assert_eq!(client.read_to_end(), b":1\r\n", "{kind:?}: {fsync}");
    }
}

#[test]
fn a_large_value_is_stored_in_the_buffer_in_which_it_arrived() {
    let mut server =
        Server::start(system::Kind::Ours, &["--appendonly", "yes", "--auto-aof-rewrite-percentage", "0"]);
    let value: Vec<u8> = (0..=250).cycle().take(8 * MIB).collect();
    assert_eq!(server.client().call(&[b"SET".as_slice(), b"big", &value, b"EX", b"1000"]), ok());
    server.restart();
    let mut client = server.client();
    assert_eq!(client.run("COPY big other"), Frame::Integer(1));
    assert_eq!(client.integer("APPEND other x"), 8 * MIB as i64 + 1);
    client.ok("SAVE");
    assert!(client.run("GET big").as_bytes() == Some(&value[..]));
    #[cfg(target_os = "linux")]
    {
        let server = Server::start(system::Kind::Ours, &[]);
        let idle = peak_memory(&server);
        store(&server, "big", 64 * MIB);
        assert!(peak_memory(&server) - idle < 96 * MIB);
    }
}

/// The most resident memory that a server has had, in bytes.
#[cfg(target_os = "linux")]
fn peak_memory(server: &Server) -> usize {
    let status = std::fs::read_to_string(format!("/proc/{}/status", server.pid())).expect("a process");
    let peak = status.lines().find_map(|line| line.strip_prefix("VmHWM:")?.trim().strip_suffix(" kB"));
    peak.expect("a peak").parse::<usize>().expect("a number") * 1024
}

/// As redis-py does. The requests and the replies each exceed what the sockets can buffer.
#[test]
fn a_client_may_write_a_whole_pipeline_before_it_reads() {
    const COMMANDS: usize = 64;
    for kind in both() {
        let server = Server::start(kind, &[]);
        let (mut client, value) = (server.client(), vec![b'x'; MIB]);
        (0..COMMANDS)
            .for_each(|_| client.send_command(&[b"ECHO".as_slice(), &value]).expect("the server reads"));
        for _ in 0..COMMANDS {
            assert!(client.next_reply().expect("a reply").as_bytes() == Some(&value[..]), "{kind:?}");
        }
    }
}

#[test]
fn a_subscriber_over_the_hard_limit_is_closed_while_others_stay_connected() {
    for kind in both() {
        let server = Server::start(kind, &[]);
        server.configure("client-output-buffer-limit", "pubsub 1mb 0 0");
        let (mut loud, mut quiet) = (server.client(), server.client());
        loud.run("SUBSCRIBE loud");
        quiet.run("SUBSCRIBE quiet");
        let message = vec![b'x'; 2 * MIB];
        let receivers = server.client().call(&[b"PUBLISH".as_slice(), b"loud", &message]);
        assert_eq!(receivers, Frame::Integer(1), "{kind:?}");
        server.wait_for_log(CLOSED);
        assert!(loud.read_to_end().len() < message.len(), "{kind:?}");
        assert_eq!(server.run("PUBLISH quiet word"), Frame::Integer(1), "{kind:?}");
        assert!(quiet.next_reply().is_ok(), "{kind:?}");
        // The limit applies only to subscribers. A normal client may get a reply of that size.
        store(&server, "big", 2 * MIB);
        assert_matches!(server.run("GET big"), Frame::Bulk(_), "{kind:?}");
    }
}

/// The number of 256 KiB replies. Together they exceed the kernel's socket buffers.
const ASKED: usize = 256;

#[test]
fn a_client_must_stay_above_the_soft_limit_to_be_closed() {
    for kind in both() {
        let server = Server::start(kind, &[]);
        store(&server, "big", MIB / 4);
        // Ten seconds are enough to read everything on a busy machine.
        server.configure("client-output-buffer-limit", "normal 0 100kb 10");
        let (mut stays, mut recovers) = (server.client(), server.client());
        // Both clients exceed the limit, but one of them then reads all its replies.
        ask(&mut recovers, "big", ASKED);
        ask(&mut stays, "big", ASKED);
        for _ in 0..ASKED {
            assert!(recovers.next_reply().is_ok(), "{kind:?}: it reads, and is left alone");
        }
        server.wait_for_log(CLOSED);
        assert!(stays.read_to_end().len() < ASKED * MIB / 4, "{kind:?}: it was closed before it had all");
        assert_eq!(recovers.run("PING"), Frame::Simple("PONG".into()), "{kind:?}");
        assert_eq!(server.log().matches(CLOSED).count(), 1, "{kind:?}");
    }
}

#[test]
fn a_command_beyond_the_query_buffer_limit_ends_the_connection() {
    for kind in both() {
        let server = Server::start(kind, &["--client-query-buffer-limit", "1mb"]);
        let mut client = server.client();
        let _ = client.send(b"*3\r\n$3\r\nSET\r\n$3\r\nkey\r\n$4000000\r\n");
        let _ = client.send(&vec![b'x'; 3 * MIB]);
        assert_eq!(client.read_to_end(), b"", "{kind:?}");
        server.wait_for_log("Closing client that reached max query buffer length");
        assert_eq!(server.run("EXISTS key"), Frame::Integer(0), "{kind:?}");
        // The limit applies to each command, not to a pipeline.
        let mut client = server.client();
        let commands = (0..3000).map(|number| format!("SET k:{number} {}", "x".repeat(1000)));
        assert!(client.run_all(commands).iter().all(|reply| *reply == ok()));
    }
}

#[test]
fn maxclients_rejects_clients_until_one_disconnects() {
    for kind in both() {
        let server = Server::start(kind, &[]);
        let mut first = server.client();
        wait::until("the client that looked whether it is there has gone", || {
            first.info("connected_clients") == "1"
        });
        first.ok("CONFIG SET maxclients 2");
        let mut second = server.client();
        assert_eq!(second.run("PING"), Frame::Simple("PONG".into()));
        let mut third = server.client();
        assert_eq!(third.read_to_end(), b"-ERR max number of clients reached\r\n", "{kind:?}");
        assert_eq!(first.info("rejected_connections"), "1", "{kind:?}");
        drop(second);
        wait::until("a free place", || first.info("connected_clients") == "1");
        assert_eq!(server.run("PING"), Frame::Simple("PONG".into()), "{kind:?}");
    }
}

#[test]
fn the_idle_timeout_exempts_blocked_clients_subscribers_and_monitors() {
    for kind in both() {
        let server = Server::start(kind, &[]);
        let (mut idle, mut waits, mut listens) = (server.client(), server.client(), server.client());
        assert_eq!(idle.run("PING"), Frame::Simple("PONG".into()));
        waits.send(b"BLPOP queue 0\r\n").expect("the server reads");
        listens.run("SUBSCRIBE news");
        let mut monitor = server.client();
        monitor.ok("MONITOR");
        let mut busy = server.client();
        busy.ok("CONFIG SET timeout 1");
        // The server closes the idle connection without sending anything.
        assert_eq!(idle.read_to_end(), b"", "{kind:?}");
        // Wait for two more idle timeouts, to show that the older clients are exempt.
        for _ in 0..2 {
            assert_eq!(server.client().read_to_end(), b"", "{kind:?}");
        }
        let mut busy = server.client();
        busy.ok("CONFIG SET timeout 0");
        assert_eq!(busy.run("RPUSH queue x"), Frame::Integer(1), "{kind:?}");
        assert_matches!(waits.next_reply(), Ok(Frame::Array(_)), "{kind:?}: it still waited");
        assert_eq!(busy.run("PUBLISH news x"), Frame::Integer(1), "{kind:?}: it still listened");
        assert!(monitor.next_reply().is_ok(), "{kind:?}: it still monitored");
    }
}

/// Redis checks five clients in each tick, and it reads its sockets after the first tick.
#[cfg(unix)]
#[test]
fn clients_whose_commands_wait_for_a_stopped_server_are_not_idle() {
    use system::Kind;
    use system::timeout::signal;

    let clock = Server::start(Kind::Ours, &[]);
    let servers: Vec<Server> = both().into_iter().map(|kind| Server::start(kind, &[])).collect();
    let mut stopped = Vec::new();
    for server in &servers {
        let mut clients: Vec<Client> = (0..20).map(|_| server.client()).collect();
        clients.iter_mut().for_each(|client| client.ok("CONFIG SET timeout 2"));
        signal(server.pid(), "-STOP");
        clients.iter_mut().for_each(|client| client.send(b"PING\r\n").expect("the socket has room"));
        stopped.push((server, clients));
    }

    // Redis counts whole seconds, so this is the first moment at which its clients have surely timed out.
    clock.run("BLPOP nothing 3");
    for (server, mut clients) in stopped {
        signal(server.pid(), "-CONT");
        let closed = clients.iter_mut().filter_map(|client| client.next_reply().err()).count();
        let limit = if server.kind() == Kind::Ours { 0 } else { 5 };
        assert!(closed <= limit, "{:?} has closed {closed} clients", server.kind());
    }
}

/// The keep-alive timer of the server's socket in seconds, from `/proc/net/tcp`. `None` if it is not running.
#[cfg(target_os = "linux")]
fn keepalive_of(client: &Client, server: &Server) -> Option<u64> {
    let port = client.local_port();
    let table = std::fs::read_to_string("/proc/net/tcp").expect("the kernel's table");
    let ends = (format!(":{:04X}", server.port()), format!(":{port:04X}"));
    let row = table.lines().map(|line| line.split_whitespace().collect::<Vec<_>>()).find(|row| {
        row.get(1).is_some_and(|local| local.ends_with(&ends.0))
            && row.get(2).is_some_and(|remote| remote.ends_with(&ends.1))
    });
    let timer = row.expect("the connection is in the table")[5];
    let (kind, ticks) = timer.split_once(':').expect("kind and time");
    // 2 is the keep-alive timer. A tick is 10 ms, as everywhere in /proc.
    (kind == "02").then(|| u64::from_str_radix(ticks, 16).expect("a number") / 100)
}

/// Waits for the expected keep-alive timer. Right after a reply, another timer may be running instead.
#[cfg(target_os = "linux")]
fn wait_for_keepalive(client: &Client, server: &Server, expected: Option<u64>) {
    wait::until(&format!("a keep-alive timer of {expected:?} seconds"), || {
        let found = keepalive_of(client, server);
        match (found, expected) {
            (Some(found), Some(expected)) => found <= expected && found + 30 > expected,
            (found, expected) => found == expected,
        }
    });
}

#[test]
#[cfg(target_os = "linux")]
fn tcp_keepalive_applies_only_to_new_connections() {
    for kind in both() {
        let server = Server::start(kind, &[]);
        let mut early = server.client();
        assert_eq!(early.run("PING"), Frame::Simple("PONG".into()));
        wait_for_keepalive(&early, &server, Some(300));
        early.ok("CONFIG SET tcp-keepalive 100");
        let mut later = server.client();
        assert_eq!(later.run("PING"), Frame::Simple("PONG".into()));
        wait_for_keepalive(&later, &server, Some(100));
        wait_for_keepalive(&early, &server, Some(300));
        early.ok("CONFIG SET tcp-keepalive 0");
        let mut last = server.client();
        assert_eq!(last.run("PING"), Frame::Simple("PONG".into()));
        wait_for_keepalive(&last, &server, None);
    }
}

/// The log lines about open files, without their prefixes.
#[cfg(target_os = "linux")]
fn log_lines_about_files(log: &str) -> Vec<String> {
    let lines = log.lines().filter_map(|line| line.split_once(" # ").map(|(_, text)| text));
    lines
        .filter(|text| text.contains("open file") || text.contains("file descriptors"))
        .map(String::from)
        .collect()
}

/// `setpriv` drops the capability with which root could raise the limit again.
#[cfg(target_os = "linux")]
fn with_limit(files: u32) -> String {
    format!("ulimit -n {files}\nexec setpriv --bounding-set -sys_resource -- \"$0\" \"$@\"")
}

#[test]
#[cfg(target_os = "linux")]
fn a_low_open_file_limit_lowers_maxclients_or_aborts_startup() {
    let Some(_) = system::redis_tool_or_skip("setpriv") else { return };
    system::compare::alike(|kind| {
        let enough = Server::start_in_shell(kind, &with_limit(100), &[]);
        let Frame::Array(found) = enough.run("CONFIG GET maxclients") else { panic!("{kind:?}") };
        assert_eq!(found[1], Frame::Bulk("68".into()), "{kind:?}: 32 files are for other purposes");
        let mut too_few = Server::launch(kind, Some(&with_limit(30)), &[]);
        assert_eq!(too_few.wait_for_exit().code(), Some(1), "{kind:?}");
        [enough, too_few].map(|server| log_lines_about_files(&server.log())).into()
    });
}

#[test]
#[cfg(target_os = "linux")]
fn maxclients_can_rise_only_as_far_as_the_open_file_limit_can() {
    let Some(_) = system::redis_tool_or_skip("setpriv") else { return };
    system::compare::alike(|kind| {
        let prelude = format!("ulimit -Sn 60\n{}", with_limit(200).replace("ulimit -n", "ulimit -Hn"));
        let server = Server::start_in_shell(kind, &prelude, &["--maxclients", "10"]);
        server.configure("maxclients", "168");
        let refusal = format!("{:?}", server.run("CONFIG SET maxclients 169"));
        assert!(refusal.contains("try with 168"), "{kind:?}: {refusal}");
        vec![refusal, format!("{:?}", server.run("CONFIG GET maxclients"))]
    });
}

//! Bad input over raw sockets. Replies are compared with Redis byte for byte.

use std::io::Write;

use solution_0::split_inline;
use system::{Client, Kind, Sentinel, Server, bounded, cases, redis_or_skip};

/// Marks the end of the replies, if the server keeps the connection open.
const END: &[u8] = b"$8\r\nthe end.\r\n";
const ASK_FOR_END: &[u8] = b"*2\r\n$4\r\nECHO\r\n$8\r\nthe end.\r\n*1\r\n$4\r\nQUIT\r\n";

/// Sends `bytes` on a new connection, and returns the output up to EOF or the end marker. The final `QUIT`
/// ends the output if the client is not allowed to run `ECHO`.
fn answer(server: &Server, bytes: &[u8]) -> String {
    let mut client = server.client();
    // The server may close the connection during the write. Its earlier output still counts.
    let _ = client.send(bytes).and_then(|()| client.send(ASK_FOR_END));
    String::from_utf8_lossy(&client.read_until(END)).into_owned()
}

/// The unquoted inputs of one section of `bad_input.txt`.
fn inputs(section: &str) -> Vec<Vec<u8>> {
    let unquote = |line: &str| {
        let parsed = split_inline(line.as_bytes()).expect("balanced quotes");
        parsed.as_args().iter().collect::<Vec<_>>().concat()
    };
    cases(include_str!("../../scripts/bad_input.txt"), section).into_iter().map(unquote).collect()
}

/// Sends each input to both servers, and fails with those whose replies differ.
fn assert_same_answers(ours: &Server, real: &Server, inputs: &[Vec<u8>]) {
    let mut differences = String::new();
    for input in inputs {
        let (left, right) = (answer(ours, input), answer(real, input));
        if left != right {
            let shown = core_types::show_bytes(&input[..input.len().min(80)]);
            differences += &format!("\n{shown}\n   ours:  {left:?}\n   redis: {right:?}");
        }
    }
    assert!(differences.is_empty(), "{differences}");
}

#[test]
fn malformed_commands_get_the_same_errors_as_in_redis() {
    let Some(real) = redis_or_skip(&[]) else { return };
    let ours = Server::start(Kind::Ours, &[]);
    assert_same_answers(&ours, &real, &inputs("malformed"));
}

#[test]
fn unterminated_lines_get_the_same_errors_as_in_redis() {
    let Some(real) = redis_or_skip(&[]) else { return };
    let ours = Server::start(Kind::Ours, &[]);
    for start in ["PING ", "*", "*1\r\n$"] {
        let line = [start.as_bytes(), &b"1".repeat(70 * 1024)].concat();
        let reply = [&ours, &real].map(|server| {
            let mut client = server.client();
            let _ = client.send(&line);
            String::from_utf8_lossy(&client.read_to_end()).into_owned()
        });
        assert_eq!(reply[0], reply[1], "{start:?}");
    }
}

#[test]
fn unknown_commands_and_wrong_arities_get_the_same_errors_as_in_redis() {
    let Some(real) = redis_or_skip(&[]) else { return };
    let ours = Server::start(Kind::Ours, &[]);
    let many = format!("NOSUCH {}\r\n", "argument ".repeat(40));
    let long = format!("{} {}\r\n", "n".repeat(300), "a".repeat(300));
    assert_same_answers(&ours, &real, &inputs("unknown or wrong"));
    assert_same_answers(&ours, &real, &[many.into(), long.into()]);
}

#[test]
fn an_unauthenticated_client_is_restricted_as_in_redis() {
    let password = ["--requirepass", "secret"];
    let Some(real) = redis_or_skip(&password) else { return };
    let ours = Server::start(Kind::Ours, &password);
    assert_same_answers(&ours, &real, &inputs("unauthenticated"));
}

#[test]
fn an_http_request_is_dropped_before_its_body_runs() {
    let server = Server::start_member(Kind::Ours, &[]);
    let sentinel = Sentinel::start(Kind::Ours, server.port(), 1);
    let request = "POST / HTTP/1.1\r\nHost: localhost\r\n\r\nSET a 1\r\nPING\r\n";
    for request in [request, &request.replacen("POST", "GET", 1)] {
        for port in [server.port(), server.bus_port(), sentinel.port()] {
            let mut client = Client::connect(port).expect("it listens");
            let _ = client.send(request.as_bytes());
            let reply = String::from_utf8_lossy(&client.read_until(b"no end")).into_owned();
            assert!(!reply.contains("PONG") && !reply.contains("+OK"), "{port}: {reply}");
        }
    }
    server.wait_for_log("Possible SECURITY ATTACK detected");
}

#[test]
fn incomplete_commands_do_not_affect_other_clients() {
    let mut ours = Server::start(Kind::Ours, &[]);
    let halves: Vec<Client> = [
        b"*2\r\n$4\r\nECHO\r\n$5".as_slice(),
        b"*2\r\n$4\r\nECHO\r\n$5\r\nhel",
        b"*1000000\r\n",
        b"*3\r\n$3\r\nSET\r\n$1\r\nk\r\n$500000000\r\nabc",
        b"PIN",
        b"*",
        b"",
    ]
    .into_iter()
    .map(|half| {
        let mut client = ours.client();
        client.send(half).expect("the server reads");
        client
    })
    .collect();
    let mut other = ours.client();
    other.ok("SET k v");
    for mut client in halves {
        assert!(client.is_silent());
    }
    // The declared length of 500 MB must not have been allocated.
    if let Ok(status) = std::fs::read_to_string(format!("/proc/{}/status", ours.pid())) {
        let line = status.lines().find(|line| line.starts_with("VmRSS")).unwrap_or_default();
        let kilobytes: u64 =
            line.split_whitespace().nth(1).and_then(|number| number.parse().ok()).unwrap_or(0);
        assert!(kilobytes < 200_000, "{line}");
    }
    assert!(ours.is_alive());
}

#[test]
fn a_slow_reader_and_a_flood_do_not_block_other_clients() {
    let ours = Server::start(Kind::Ours, &[]);
    ours.client().set("big", &vec![b'x'; 1 << 20]);
    let mut slow = ours.client();
    // Request 300 MB of replies without reading them. The server must pause this client, not buffer them.
    slow.send(&b"GET big\r\n".repeat(300)).expect("the requests are small");
    std::thread::scope(|scope| {
        let flood = scope.spawn(|| {
            let mut client = ours.client();
            let mut ok = 0;
            for _ in 0..10 {
                client.send(&b"SET n 1\r\n".repeat(5_000)).expect("the server reads");
                for _ in 0..5_000 {
                    ok += usize::from(client.next_reply().is_ok());
                }
            }
            ok
        });
        let mut other = ours.client();
        for _ in 0..200 {
            assert_eq!(other.run("PING"), core_types::Frame::Simple("PONG".into()));
        }
        assert_eq!(flood.join().expect("the flood ends"), 50_000);
    });
    for _ in 0..300 {
        let reply = slow.next_reply().expect("every reply comes in the end");
        assert_eq!(reply.as_bytes().map(<[u8]>::len), Some(1 << 20));
    }
}

/// Compares the errors for bad command-line options, except for the program's name and version.
#[test]
fn bad_configuration_gets_the_same_errors_as_in_redis() {
    let Some(redis) = system::redis_tool_or_skip("redis-server") else { return };
    let ours = Kind::Ours.program();
    let mut file = tempfile::NamedTempFile::new().expect("a file");
    file.write_all(b"port 17999\n\n# a comment\nhz \"10\n").expect("it takes bytes");
    let path = file.path().to_string_lossy().into_owned();
    for args in [
        &["--nosuch", "1"][..],
        &["--port", "x"],
        &["--port", "70000"],
        &["--port", "1", "2"],
        &["--port"],
        &["--replicaof", "127.0.0.1"],
        &["--replicaof", "127.0.0.1", "x"],
        &["--hz", "--databases", "x"],
        &["--loglevel", "loud"],
        &["--requirepass", "a b", "--slave-read-only", "perhaps"],
        &["--dbfilename", "a/b"],
        &["--save", "1"],
        &[&path],
    ] {
        let reply = [&ours, &redis].map(|program| {
            let output = bounded::output(std::process::Command::new(program).args(args));
            assert!(!output.status.success(), "{args:?}");
            let text = String::from_utf8_lossy(&output.stderr).into_owned();
            text.lines().filter(|line| !line.starts_with("***")).collect::<Vec<_>>().join("\n")
        });
        assert_eq!(reply[0], reply[1], "{args:?}");
    }
}

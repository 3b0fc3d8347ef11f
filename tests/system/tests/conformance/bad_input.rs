//! Bad input over raw sockets. Replies are compared with Redis byte for byte.

use std::io::Write;

use system::compare::alike;
use system::{Client, Kind, Sentinel, Server, binary_cases, quoted_cases, timeout};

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
    binary_cases(include_str!("../../scripts/bad_input.txt"), section)
}

/// Sends each input to both kinds of server, and fails with those whose replies differ.
fn assert_same_answers(flags: &[&str], inputs: &[Vec<u8>]) {
    alike(|kind| {
        let server = Server::start(kind, flags);
        let shown = |input: &[u8]| core_types::show_bytes(&input[..input.len().min(80)]);
        inputs.iter().map(|input| (shown(input), answer(&server, input))).collect()
    });
}

#[test]
fn malformed_commands_get_the_same_errors_as_in_redis() {
    assert_same_answers(&[], &inputs("malformed"));
}

#[test]
fn unterminated_lines_get_the_same_errors_as_in_redis() {
    alike(|kind| {
        let server = Server::start(kind, &[]);
        let reply = |start: &str| {
            let mut client = server.client();
            let _ = client.send(&[start.as_bytes(), &b"1".repeat(70 * 1024)].concat());
            String::from_utf8_lossy(&client.read_to_end()).into_owned()
        };
        ["PING ", "*", "*1\r\n$"].map(reply).into()
    });
}

#[test]
fn unknown_commands_and_wrong_arities_get_the_same_errors_as_in_redis() {
    let many = format!("NOSUCH {}\r\n", "argument ".repeat(40));
    let long = format!("{} {}\r\n", "n".repeat(300), "a".repeat(300));
    assert_same_answers(&[], &[inputs("unknown or wrong"), vec![many.into(), long.into()]].concat());
}

#[test]
fn an_unauthenticated_client_is_restricted_as_in_redis() {
    assert_same_answers(&["--requirepass", "secret"], &inputs("unauthenticated"));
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
    let send = |half: &Vec<u8>| {
        let mut client = ours.client();
        client.send(half).expect("the server reads");
        client
    };
    let halves: Vec<Client> = inputs("incomplete").iter().map(send).collect();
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
    let mut file = tempfile::NamedTempFile::new().expect("a file");
    file.write_all(b"port 17999\n\n# a comment\nhz \"10\n").expect("it takes bytes");
    let mut all = quoted_cases(include_str!("../../scripts/config.txt"), "bad arguments");
    all.push(vec![file.path().to_string_lossy().into_owned()]);
    alike(|kind| {
        let error = |args: &Vec<String>| {
            let output = timeout::output(std::process::Command::new(kind.program()).args(args));
            assert!(!output.status.success(), "{args:?}");
            let text = String::from_utf8_lossy(&output.stderr).into_owned();
            text.lines().filter(|line| !line.starts_with("***")).collect::<Vec<_>>().join("\n")
        };
        all.iter().map(|args| (args, error(args))).collect()
    });
}

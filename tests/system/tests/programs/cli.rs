//! Compares `ha-cli` with `redis-cli` on the same server.

use std::io::Write;
use std::path::Path;
use std::process::{Command, Stdio};

use core_types::Frame;
use system::{Kind, Server, free_port, ha_cli, quoted_cases, redis_tool_or_skip, skipped, timeout, wait};

/// Runs a program with `input`. Returns its standard output, its standard error, and whether it succeeded.
fn run(program: &Path, args: &[&str], input: &str) -> (String, String, bool) {
    let mut child = timeout::spawn(Command::new(program).args(args).env_remove("REDISCLI_AUTH"));
    // The program may exit without reading its input.
    let _ = child.stdin.take().expect("a pipe").write_all(input.as_bytes());
    let output = timeout::end_of(child);
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    (text(&output.stdout), text(&output.stderr), output.status.success())
}

/// Like [`run`], with the port of `server` as the first option.
pub(crate) fn run_on(server: &Server, program: &Path, args: &[&str], input: &str) -> (String, String, bool) {
    run(program, &[&["-p", &server.port_text()], args].concat(), input)
}

/// Checks that both programs behave the same. `setup` runs before each, on other connections.
fn assert_same(server: &Server, real: &Path, setup: &[&str], args: &[&str], input: &str) {
    let [ours, theirs] = [&ha_cli(), real].map(|program| {
        setup.iter().for_each(|command| drop(server.run(command)));
        run_on(server, program, args, input)
    });
    assert_eq!(ours, theirs, "{args:?} < {input:.200}");
}

/// Calls `check` with the arguments and the input of each case in a section of `cli.txt`.
pub(crate) fn each_case(section: &str, check: impl Fn(&[&str], &str)) {
    for words in quoted_cases(include_str!("../../scripts/cli.txt"), section) {
        match words.iter().map(String::as_str).collect::<Vec<_>>().as_slice() {
            [args @ .., "<", input] => check(args, input),
            args => check(args, ""),
        }
    }
}

#[test]
fn output_matches_redis_cli() {
    let Some(real) = redis_tool_or_skip("redis-cli") else { return };
    let server = Server::start(Kind::Ours, &["--databases", "16"]);
    let setup = ["FLUSHALL", "SET k v", "SET n 1", "MSET a 1 b 2 c 3"];
    each_case("output", |args, input| assert_same(&server, &real, &setup, args, input));
}

/// The program `script` provides a terminal. All keystrokes arrive at once, as in a paste.
#[test]
fn each_pasted_line_runs_as_a_command() {
    let server = Server::start(Kind::Ours, &[]);
    let command = format!("{} -p {}", ha_cli().display(), server.port_text());
    let mut terminal = Command::new("script");
    terminal.args(["-qec", &command, "/dev/null"]).env("TERM", "xterm").env("HOME", server.dir());
    let Ok(mut terminal) = terminal.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn() else {
        return skipped("script");
    };
    let keys = "RPUSH l a\rRPUSH l b\r\r  RPUSH l \"c d\"\r2 RPUSH l e\rquit\r";
    let _ = terminal.stdin.as_mut().expect("a pipe").write_all(keys.as_bytes());
    timeout::end_of(terminal);
    let texts = ["a", "b", "c d", "e", "e"].map(|text| Frame::Bulk(text.into()));
    assert_eq!(server.run("LRANGE l 0 -1"), Frame::Array(texts.to_vec()));
}

#[test]
fn the_output_for_every_reply_type_matches_redis_cli() {
    let Some(real) = redis_tool_or_skip("redis-cli") else { return };
    let Some(server) = system::redis_or_skip(&[]) else { return };
    let kinds = ["true", "false", "map", "set", "verbatim", "double", "null", "array", "integer", "string"];
    for style in ["--raw", "--no-raw", "--csv", "--json"] {
        for protocol in ["-2", "-3"] {
            for kind in kinds {
                assert_same(&server, &real, &[], &[style, protocol, "DEBUG", "PROTOCOL", kind], "");
            }
        }
    }
    // redis-cli does not support big numbers or attributes.
    let shown = |kind| run_on(&server, &ha_cli(), &["-3", "--no-raw", "DEBUG", "PROTOCOL", kind], "").0;
    assert_eq!(shown("bignum"), "1234567999999999999999999999999999999\n");
    assert_eq!(shown("attrib"), "\"Some real reply following the attribute\"\n");
}

#[test]
fn uris_and_unix_sockets_work_as_in_redis_cli() {
    let Some(real) = redis_tool_or_skip("redis-cli") else { return };
    let Some(server) = system::redis_or_skip(&["--unixsocket", "s"]) else { return };
    server.run("SELECT 3");
    let port = server.port();
    let socket = server.dir().join("s");
    let socket = socket.to_str().expect("a path");
    for args in [
        vec!["-u", &format!("redis://127.0.0.1:{port}/3"), "SET", "k", "3"],
        vec!["-u", &format!("redis://127.0.0.1:{port}"), "EXISTS", "k"],
        vec!["-u", &format!("redis://nobody:wrong@127.0.0.1:{port}/3"), "GET", "k"],
        vec!["-s", socket, "-n", "3", "GET", "k"],
        vec!["-s", "/nosuch", "PING"],
    ] {
        assert_eq!(run(&ha_cli(), &args, ""), run(&real, &args, ""), "{args:?}");
    }
}

#[test]
fn pipe_mode_counts_replies() {
    let Some(real) = redis_tool_or_skip("redis-cli") else { return };
    let server = Server::start(Kind::Ours, &[]);
    let many: String = (0..20_000).map(|number| format!("SET key:{number} {number}\r\n")).collect();
    for input in ["", &many, "SET a 1\nINCR a", "*1\r\n$4\r\nPING\r\nNOSUCH\r\nGET\r\n"] {
        assert_same(&server, &real, &["FLUSHALL"], &["--pipe"], input);
    }
    server.run("FLUSHALL");
    run_on(&server, &ha_cli(), &["--pipe"], &many);
    assert_eq!(server.run("DBSIZE"), core_types::Frame::Integer(20_000));
}

#[test]
fn pubsub_messages_are_printed_as_they_arrive() {
    let Some(real) = redis_tool_or_skip("redis-cli") else { return };
    let server = Server::start(Kind::Ours, &[]);
    let port = server.port_text();
    for args in
        [["--raw", "SUBSCRIBE"], ["--no-raw", "SUBSCRIBE"], ["--csv", "PSUBSCRIBE"], ["-3", "SUBSCRIBE"]]
    {
        let shown = [&ha_cli(), &real].map(|program| {
            let child = timeout::spawn(Command::new(program).args(["-p", &port]).args(args).args(["a", "b"]));
            let mut client = server.client();
            // Wait until both channels have a subscriber.
            wait::until("two subscriptions", || {
                let receivers = ["a", "b"].map(|channel| client.call(&["PUBLISH", channel, "hello"]));
                receivers.iter().all(|count| *count == core_types::Frame::Integer(1))
            });
            client.run("CLIENT KILL TYPE pubsub");
            String::from_utf8_lossy(&timeout::end_of(child).stdout).into_owned()
        });
        let unique = |text: &str| text.lines().map(str::to_owned).collect::<std::collections::BTreeSet<_>>();
        assert!(shown[0].contains("hello"), "{args:?}: {shown:?}");
        assert_eq!(unique(&shown[0]), unique(&shown[1]), "{args:?}");
    }
}

#[test]
fn cluster_mode_follows_moved_and_ask_redirections() {
    let Some(real) = redis_tool_or_skip("redis-cli") else { return };
    let [low, high] = [0, 1].map(|_| Server::start_member(Kind::Redis, &[]));
    low.ok("CLUSTER ADDSLOTSRANGE 0 8191");
    high.ok("CLUSTER ADDSLOTSRANGE 8192 16383");
    high.ok("CLUSTER SET-CONFIG-EPOCH 2");
    low.meet(&high);
    low.wait_for_state("ok");
    high.wait_for_state("ok");
    // The slots are: foo 12182, bar 5061, hello 866.
    let script = "SET foo 1\nGET foo\nMGET foo bar\nCLUSTER KEYSLOT foo\n";
    for style in ["--no-raw", "--raw"] {
        assert_same(&low, &real, &[], &["-c", style], script);
        assert_same(&low, &real, &[], &["-c", style, "GET", "foo"], "");
    }
    let port = low.port_text();
    let (shown, _, _) =
        run_on(&low, &ha_cli(), &["-c", "--no-raw"], "GET foo\nGET bar\nGET foo\nGET bar\nGET hello\n");
    let redirections = shown.lines().filter(|line| line.starts_with("->")).count();
    assert_eq!(redirections, 1, "after the first one it knows the way:\n{shown}");
    // During a migration, ASK applies to one command only.
    let slot = "12182";
    low.run(&format!("CLUSTER SETSLOT {slot} IMPORTING {}", high.member_id()));
    high.run(&format!("CLUSTER SETSLOT {slot} MIGRATING {}", low.member_id()));
    let (shown, _, _) = run_on(&high, &ha_cli(), &["-c", "--no-raw"], "GET {foo}new\nGET foo\n");
    let expected = format!("-> Redirected to slot [{slot}] located at 127.0.0.1:{port}\n(nil)\n\"1\"\n");
    // `foo` has not moved, so its command goes back to the source.
    let tail = format!("-> Redirected to slot [{slot}] located at 127.0.0.1:{}\n", high.port());
    assert_eq!(shown.replace(&tail, ""), expected);
    // Redirections are not followed in a transaction, or the command would run outside of it.
    let (shown, _, _) = run(&ha_cli(), &["-c", "-p", &port], "MULTI\nGET {a}\nSET b{foo} 1\nEXEC\n");
    assert!(shown.contains("MOVED") && shown.contains("EXECABORT") || shown.contains("ASK"), "{shown}");
}

#[test]
fn authentication_works_as_in_redis_cli() {
    let Some(real) = redis_tool_or_skip("redis-cli") else { return };
    let server = Server::start(Kind::Ours, &["--requirepass", "secret"]);
    each_case("authentication", |args, input| assert_same(&server, &real, &[], args, input));
}

#[test]
fn the_error_for_a_refused_connection_matches_redis_cli() {
    let Some(real) = redis_tool_or_skip("redis-cli") else { return };
    let port = free_port().to_string();
    let [ours, theirs] = [&ha_cli(), &real].map(|program| run(program, &["-p", &port, "PING"], ""));
    assert_eq!(ours, theirs);
}

/// A successful `SHUTDOWN` closes the connection, which is not an error. A refusal is an ordinary reply.
#[test]
fn shutdown_handling_matches_redis_cli() {
    let Some(real) = redis_tool_or_skip("redis-cli") else { return };
    each_case("shutdown", |args, input| {
        let [ours, theirs] = [&ha_cli(), &real].map(|program| {
            let mut server = Server::start(Kind::Ours, &[]);
            let output = run_on(&server, program, args, input);
            let refused = args.contains(&"later");
            wait::until("its end", || refused || !server.is_alive());
            assert_eq!(server.is_alive(), refused);
            output
        });
        assert_eq!(ours, theirs, "{args:?}");
    });
}

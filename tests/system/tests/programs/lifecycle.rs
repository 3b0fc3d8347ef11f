//! Startup and shutdown, as operators and other programs rely on them.

use std::assert_matches;
use std::net::TcpListener;

use std::process::{Child, Command};

use core_types::Frame;
use system::reply::ok;
use system::{Client, Kind, Server, free_port, redis_tool, redis_tool_or_skip, timeout, wait};

/// Starts our server with its output in a pipe.
fn start(args: &[&str]) -> Child {
    timeout::spawn(Command::new(Kind::Ours.program()).args(args))
}

#[test]
#[cfg(unix)]
fn sigterm_and_sigint_shut_the_server_down_cleanly() {
    for (signal, name) in [("-TERM", "SIGTERM"), ("-INT", "SIGINT")] {
        let mut server = Server::start(Kind::Ours, &["--pidfile", "pid"]);
        let (pid, pid_file) = (server.pid(), server.dir().join("pid"));
        assert_eq!(std::fs::read_to_string(&pid_file).expect("a pid file").trim(), pid.to_string());
        timeout::signal(pid, signal);
        assert!(server.wait_for_exit().success(), "an ordered end has exit code 0");
        assert!(!pid_file.exists(), "the pid file is removed");
        let log = server.log();
        let lines = [
            "Server initialized",
            "Ready to accept connections",
            &format!("Received {name} scheduling shutdown..."),
            "User requested shutdown...",
            "bye bye...",
        ];
        let mut from = 0;
        for line in lines {
            from +=
                log[from..].find(line).unwrap_or_else(|| panic!("`{line}` is missing or too early:\n{log}"));
        }
        assert!(log.lines().all(|line| line.starts_with(&format!("{pid}:"))), "{log}");
    }
}

#[test]
#[cfg(unix)]
fn sighup_is_ignored_and_a_failed_shutdown_can_be_retried() {
    let mut server = Server::start(Kind::Ours, &["--save", "900 1"]);
    let (pid, dump) = (server.pid(), server.dir().join("dump.rdb"));
    // A non-empty folder at the snapshot's path makes the save fail.
    std::fs::create_dir_all(dump.join("full")).expect("a folder");
    timeout::signal(pid, "-HUP");
    timeout::signal(pid, "-TERM");
    server.wait_for_log("Error trying to save the DB, can't exit.");
    server.run("SET a 1");
    std::fs::remove_dir_all(&dump).expect("it was there");
    timeout::signal(pid, "-TERM");
    wait::until("the end", || !server.is_alive());
    assert!(dump.is_file());
}

#[test]
fn the_server_exits_with_its_parent_if_configured() {
    let port = free_port();
    let mut command = Command::new(Kind::Ours.program());
    command.args(["--port", &port.to_string(), "--save", ""]).env("HA_EXIT_WITH_PARENT", "1");
    let mut child = timeout::spawn(&mut command);
    wait::for_answer(port);
    drop(child.stdin.take());
    assert!(timeout::status_of(&mut child).success());
}

#[test]
fn by_default_closing_stdin_does_not_stop_the_server() {
    let port = free_port();
    let mut child = start(&["--port", &port.to_string()]);
    drop(child.stdin.take());
    wait::for_answer(port);
    wait::for_answer(port);
    assert_matches!(child.try_wait(), Ok(None));
    child.kill().expect("it can be killed");
    timeout::status_of(&mut child);
}

#[test]
fn a_clean_stop_keeps_the_keys_without_a_configuration_file() {
    for program in [Some(Kind::Ours.program()), redis_tool("redis-server")].into_iter().flatten() {
        let (dir, port) = (tempfile::tempdir().expect("a directory"), free_port());
        let replies = ["SET k v", "EXISTS k"].map(|request| {
            let mut command = Command::new(&program);
            command.args(["--bind", "127.0.0.1", "--port", &port.to_string()]).current_dir(&dir);
            let mut child = timeout::spawn(&mut command);
            wait::for_answer(port);
            let mut client = Client::connect(port).expect("it listens");
            wait::until("the end of loading", || matches!(client.run("DBSIZE"), Frame::Integer(_)));
            let reply = client.run(request);
            let _ = client.try_call(&["SHUTDOWN"]);
            assert!(timeout::status_of(&mut child).success());
            reply
        });
        assert_eq!(replies, [ok(), Frame::Integer(1)], "{program:?}");
    }
}

#[test]
fn shutdown_stops_the_server() {
    let mut server = Server::start(Kind::Ours, &[]);
    server.shut_down("NOSAVE");
    server.wait_for_log("bye bye...");
}

#[test]
fn a_port_in_use_gets_the_same_error_as_in_redis() {
    let Some(redis) = redis_tool_or_skip("redis-server") else { return };
    let taken = TcpListener::bind(("127.0.0.1", 0)).expect("a port");
    let port = taken.local_addr().expect("it is bound").port().to_string();
    for bind in [&["--bind", "127.0.0.1"][..], &["--bind", "192.0.2.1"], &["--bind", ""]] {
        let printed = [&Kind::Ours.program(), &redis].map(|program| {
            let output = timeout::output(Command::new(program).args(["--port", &port]).args(bind));
            assert!(!output.status.success(), "{bind:?}");
            let text = String::from_utf8_lossy(&output.stdout).into_owned();
            let warnings = text.lines().filter_map(|line| line.split_once(":M ")?.1.split_once(" # "));
            warnings.map(|(_, text)| text.to_owned()).collect::<Vec<_>>()
        });
        assert!(!printed[0].is_empty());
        assert_eq!(printed[0], printed[1], "{bind:?}");
    }
}

#[test]
fn configuration_comes_from_file_and_flags() {
    let dir = tempfile::tempdir().expect("a directory");
    let file = dir.path().join("node.conf");
    std::fs::write(&file, "# a node\nport 1\nmaxclients 77\nrequirepass \"a b\"\nlogfile \"the log\"\n")
        .expect("a file");
    let port = free_port();
    let file = file.to_string_lossy().into_owned();
    let here = dir.path().to_string_lossy().into_owned();
    let mut child = start(&[&file, "--port", &port.to_string(), "--dir", &here, "--save", "900", "1"]);
    wait::for_answer(port);
    let mut client = Client::connect(port).expect("it listens");
    assert_eq!(client.call(&["AUTH", "a b"]), ok());
    let Frame::Array(found) = client.run("CONFIG GET maxclients save") else { panic!("a list") };
    assert_eq!(found.len(), 4);
    let log = std::fs::read_to_string(dir.path().join("the log")).expect("the log is a file in `dir`");
    assert!(log.contains("Configuration loaded"), "{log}");
    child.kill().expect("it can be killed");
    assert_eq!(timeout::end_of(child).stdout, b"", "what goes into the file does not go to the terminal");
}

//! `ha-cli` when the reader of its output has exited, as in `ha-cli … | head -1`.

use std::assert_matches;
use std::io::{self, Write};
use std::path::Path;
use std::process::{Command, Stdio};

use system::{Kind, Server, free_port, ha_cli, redis_tool_or_skip, timeout, wait};

use crate::tool_interruptions::Tool;

fn closed_pipe() -> Stdio {
    io::pipe().expect("a pipe").1.into()
}

/// Starts a program with `input`, and with a closed pipe as its standard error.
fn start(program: &Path, port: u16, args: &str, input: &str, stdout: Stdio) -> Tool {
    let mut command = Command::new(program);
    command.args(["-p", &port.to_string()]).args(args.split_whitespace()).env_remove("REDISCLI_AUTH");
    let mut child = command.stdin(Stdio::piped()).stdout(stdout).stderr(closed_pipe()).spawn().unwrap();
    // The program may exit without reading its input.
    let _ = child.stdin.take().unwrap().write_all(input.as_bytes());
    Tool(child)
}

/// Returns the program's exit code, and how often it has incremented the key `n`.
fn count(program: &Path, server: &Server, args: &str, input: &str, stdout: Stdio) -> (Option<i32>, String) {
    server.ok("SET n 0");
    let status = timeout::status_of(&mut start(program, server.port(), args, input, stdout).0);
    (status.code(), server.text("GET n"))
}

#[test]
fn a_script_runs_to_its_end_as_in_redis_cli() {
    let Some(real) = redis_tool_or_skip("redis-cli") else { return };
    let server = Server::start(Kind::Ours, &[]);
    for script in ["INCR n\nINCR n\nINCR n\n", "3 INCR n\n", "PING\nMULTI\n3 INCR n\nEXEC\n"] {
        for program in [&real, &ha_cli()] {
            let result = count(program, &server, "", script, closed_pipe());
            assert_eq!(result, (Some(0), "3".into()), "{program:?} < {script:?}");
        }
    }
}

/// In most of these cases SIGPIPE kills `redis-cli`, so our own run with an open output is the reference.
#[test]
fn a_closed_pipe_does_not_change_the_result_of_a_mode_that_ends_by_itself() {
    let server = Server::start(Kind::Ours, &["--maxmemory-policy", "allkeys-lfu"]);
    let nobody = free_port();
    for (args, input, code, increments) in [
        ("-a unneeded INCR n", "", 0, "1"),
        ("", "UNSUBSCRIBE a b\nINCR n\nhelp get\n\"\nINCR n\n", 0, "2"),
        ("-e", "UNSUBSCRIBE a b\nINCR n\nNOSUCH\nINCR n\n", 1, "1"),
        ("--pipe", "INCR n\r\nNOSUCH\r\nINCR n\r\n", 1, "2"),
        ("-a unneeded --until 1 INCR n", "", 0, "1"),
        ("--scan", "", 0, "0"),
        ("--bigkeys", "", 0, "0"),
        ("--memkeys", "", 0, "0"),
        ("--hotkeys", "", 0, "0"),
        ("--hotkeys-for 0.01", "", 0, "0"),
        ("--latency -i 0.01", "", 0, "0"),
        ("--help", "", 0, "0"),
        (&format!("-p {nobody} PING"), "", 1, "0"),
        (&format!("--cluster check 127.0.0.1:{} --cluster-slots 1", server.port()), "", 1, "0"),
    ] {
        for stdout in [Stdio::null(), closed_pipe()] {
            let result = count(&ha_cli(), &server, args, input, stdout);
            assert_eq!(result, (Some(code), increments.into()), "{args} < {input:?}");
        }
    }
}

/// Otherwise `-r 60 -i 1 INFO | grep -q …` would always take a minute.
#[test]
fn a_repetition_ends_with_its_pipe_as_in_redis_cli() {
    let Some(real) = redis_tool_or_skip("redis-cli") else { return };
    let server = Server::start(Kind::Ours, &[]);
    for program in [&real, &ha_cli()] {
        assert_eq!(count(program, &server, "-r 3 INCR n", "", Stdio::null()), (Some(0), "3".into()));

        let (code, increments) = count(program, &server, "-r 3 -i 0.01 INCR n", "", closed_pipe());
        assert_eq!(increments, "1", "{program:?}");
        assert_ne!(code, Some(0), "{program:?}");
    }
}

#[test]
fn an_endless_mode_ends_with_its_pipe() {
    let server = Server::start(Kind::Ours, &[]);
    for (args, input) in [
        ("MONITOR", ""),
        ("SUBSCRIBE news", ""),
        ("-3 PSUBSCRIBE *", ""),
        ("-r -1 -i 600 PING", ""),
        ("-r 2 MONITOR", ""),
        ("", "PING\nMONITOR\nSET after 1\n"),
        ("-3", "SUBSCRIBE news\nSET after 1\n"),
        ("--stat", ""),
        ("--latency --no-raw", ""),
        ("--latency-history -i 0.01", ""),
    ] {
        let status = timeout::status_of(&mut start(&ha_cli(), server.port(), args, input, closed_pipe()).0);
        assert_matches!(status.code(), Some(0 | 1), "{args} < {input:?}: {status}");
        assert_eq!(server.size(), 0, "{args} < {input:?}");
    }
}

/// While its server is down, `--stat 2>&1 | head` writes only to standard error.
#[test]
fn reconnecting_ends_with_the_pipe_of_its_messages() {
    let mut server = Server::start(Kind::Ours, &[]);
    let mut tool = start(&ha_cli(), server.port(), "--stat -i 0.01", "", Stdio::null());
    wait::until("the first poll", || server.text("CLIENT LIST").contains("cmd=info"));
    server.kill();
    assert_eq!(timeout::status_of(&mut tool.0).code(), Some(1));
}

#[cfg(target_os = "linux")]
#[test]
fn a_full_disk_stops_no_command_but_is_a_failure() {
    let server = Server::start(Kind::Ours, &[]);
    for (args, input, increments) in
        [("", "INCR n\nINCR n\n", "2"), ("-r 2 INCR n", "", "2"), ("--scan", "", "0"), ("--stat", "", "0")]
    {
        let full_disk = std::fs::File::create("/dev/full").unwrap().into();
        assert_eq!(count(&ha_cli(), &server, args, input, full_disk), (Some(1), increments.into()), "{args}");
    }
}

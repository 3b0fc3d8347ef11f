//! In every mode, `ha-cli` handles no signal but Ctrl-C, like `redis-cli`.

#![cfg(target_os = "linux")]

use std::io::Write;
use std::os::unix::process::ExitStatusExt;
use std::path::Path;
use std::process::{Command, Stdio};

use system::{Kind, Server, ha_cli, redis_tool, redis_tool_or_skip, skipped, timeout, wait};
use tempfile::TempDir;

use crate::tool_interruptions::Tool;

/// The signals to send, the options of `env` to start with, and the exit status that a shell would report.
const CASES: [(&[&str], &str, Option<i32>); 5] = [
    (&["-HUP"], "", Some(129)),
    (&["-QUIT"], "", Some(131)),
    (&["-TERM"], "", Some(143)),
    // As under `nohup`.
    (&["-HUP", "-TERM"], "--ignore-signal=HUP", Some(143)),
    // Ctrl-C must end the program, but the status depends on the mode.
    (&["-INT"], "", None),
];

#[derive(Clone, Copy, Debug)]
enum Input {
    Pipe(&'static str),
    Terminal(&'static str),
}

/// Runs a shell line that writes its process ID to the file `pid` in `home`.
fn start(line: &str, input: Input, home: &Path) -> Tool {
    let line = format!("ulimit -c 0; echo $$ > pid; exec {line}");
    let (program, args, text) = match input {
        Input::Pipe(text) => ("sh", vec!["-c", &line], text),
        Input::Terminal(text) => ("script", vec!["-qec", &line, "/dev/null"], text),
    };
    let mut command = Command::new(program);
    command.args(args).current_dir(home).env("HOME", home).env("SHELL", "/bin/sh").env("TERM", "dumb");
    let mut child = command.stdin(Stdio::piped()).stdout(Stdio::null()).spawn().unwrap();
    child.stdin.as_mut().unwrap().write_all(text.as_bytes()).unwrap();
    Tool(child)
}

/// Runs all cases at once. The signals are sent when every client's last command is `command`.
fn check(server: &Server, program: &Path, args: &str, input: Input, command: &str) {
    // At the prompt, Ctrl-C only cancels the command.
    let cases = CASES.iter().filter(|(.., status)| status.is_some() || matches!(input, Input::Pipe(_)));
    let runs = Vec::from_iter(cases.enumerate().map(|(db, case @ (_, options, _))| {
        let (home, program, port) = (TempDir::new().unwrap(), program.display(), server.port());
        // A test that runs in the background inherits ignored signals. Each tally needs its own database.
        let line = format!("env --default-signal {options} '{program}' -p {port} -n {db} {args}");
        (start(&line, input, home.path()), home, case)
    }));
    wait::until(&format!("{program:?} {args} to send {command}"), || {
        server.text("CLIENT LIST").matches(&format!("cmd={command}")).count() == runs.len()
    });
    for (_, home, (signals, ..)) in &runs {
        let pid = std::fs::read_to_string(home.path().join("pid")).unwrap().trim().parse().unwrap();
        signals.iter().for_each(|signal| timeout::signal(pid, signal));
    }
    for (mut tool, _home, (signals, _, expected)) in runs {
        let status = timeout::status_of(&mut tool.0);
        let status = status.code().or(status.signal().map(|signal| 128 + signal));
        assert!(
            expected.is_none() || status == *expected,
            "{program:?} {args} {input:?} {signals:?}: {status:?}"
        );
    }
    // No process may stay behind.
    server.wait_for_info("connected_clients", "1");
}

#[test]
fn signals_end_commands_and_tools_as_in_redis_cli() {
    let Some(real) = redis_tool_or_skip("redis-cli") else { return };
    let server = Server::start(Kind::Ours, &["--maxmemory-policy", "allkeys-lfu"]);
    // With this many keys, a scan reaches the pause of `-i`.
    let keys = (0..2000).map(|number| format!(" key:{number} v")).collect::<String>();
    server.client().run_all((0..CASES.len()).flat_map(|db| [format!("SELECT {db}"), format!("MSET{keys}")]));
    for (args, input, command) in [
        ("BLPOP jobs 0", "", "blpop"),
        ("", "BLPOP jobs 0\n", "blpop"),
        ("-r 2 -i 600 PING", "", "ping"),
        ("MONITOR", "", "monitor"),
        ("SUBSCRIBE news", "", "subscribe"),
        ("--pipe", "BLPOP jobs 0\r\n", "blpop"),
        ("--scan -i 600", "", "scan"),
        ("--bigkeys -i 600", "", "strlen"),
        ("--memkeys -i 600", "", "memory"),
        ("--hotkeys -i 600", "", "object"),
        ("--stat", "", "info"),
        ("--latency-history", "", "ping"),
    ] {
        for program in [&real, &ha_cli()] {
            check(&server, program, args, Input::Pipe(input), command);
        }
    }
}

#[test]
fn signals_end_the_prompt_as_in_redis_cli() {
    let Some(real) = redis_tool_or_skip("redis-cli") else { return };
    let Some(_) = redis_tool("script") else { return skipped("script") };
    let server = Server::start(Kind::Ours, &[]);
    for (keys, command) in [("PING\n", "ping"), ("BLPOP jobs 0\n", "blpop"), ("MONITOR\n", "monitor")] {
        for program in [&real, &ha_cli()] {
            check(&server, program, "", Input::Terminal(keys), command);
        }
    }
}

#[test]
fn signals_end_the_modes_that_redis_cli_lacks() {
    let server = Server::start(Kind::Ours, &[]);
    for (args, command) in [("--tally -i 0.05", "rpush"), ("--hotkeys-for 600", "monitor")] {
        check(&server, &ha_cli(), args, Input::Pipe(""), command);
    }
}

#[test]
fn an_attempt_of_until_ends_with_the_waiting_process() {
    let server = Server::start(Kind::Ours, &[]);
    check(&server, &ha_cli(), "--until job BLPOP jobs 0", Input::Pipe(""), "blpop");
}

//! The tools of `ha-cli` meet a restart, a lost reply, a closed pipe or Ctrl-C.

use std::io::{BufRead, BufReader, Write};
use std::process::{Child, Command};

use system::fake_master::FakeMaster;
use system::{Kind, Server, ha_cli, timeout, wait};

/// A running `ha-cli`. It is killed when dropped, because some tools outlive their server.
pub(crate) struct Tool(pub(crate) Child);

impl Tool {
    fn start(port: u16, args: &str) -> Tool {
        Tool(spawn(port, args))
    }

    /// Reads the output up to the first line that contains `text`, and closes the pipe.
    fn read_until(&mut self, text: &'static str) {
        let output = BufReader::new(self.0.stdout.take().expect("a pipe"));
        let search = move || output.lines().map_while(Result::ok).any(|line| line.contains(text));
        assert!(timeout::join(std::thread::spawn(search)), "the tool ended without printing {text:?}");
    }
}

impl Drop for Tool {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

fn spawn(port: u16, args: &str) -> Child {
    timeout::spawn(Command::new(ha_cli()).args(["-p", &port.to_string()]).args(args.split(' ')))
}

fn bulk(text: &str) -> Vec<u8> {
    format!("${}\r\n{text}\r\n", text.len()).into()
}

#[test]
fn stat_and_latency_log_in_again_after_a_restart() {
    let mut server = Server::start(Kind::Ours, &["--user", "watcher", "on", ">secret", "+@all"]);
    let mut tools = ["--stat -i 0.1", "--latency -i 600", "--latency-history"]
        .map(|mode| Tool::start(server.port(), &format!("--user watcher --pass secret {mode}")));
    let mut wait_for_tools = |server: &Server| {
        wait::until("all tools to poll the server", || {
            assert!(tools.iter_mut().all(|tool| matches!(tool.0.try_wait(), Ok(None))), "a tool has ended");
            let is_polling = |client: &&str| client.contains("user=watcher") && !client.contains("cmd=auth");
            server.text("CLIENT LIST").lines().filter(is_polling).count() == tools.len()
        });
    };
    wait_for_tools(&server);
    server.kill();
    server.restart();
    wait_for_tools(&server);
}

#[test]
fn stat_and_latency_watch_a_loading_server_until_their_pipe_closes() {
    let server = FakeMaster::start(|command| match command {
        "INFO" => Some(bulk("loading:1\r\n")),
        _ => Some(b"-LOADING Redis is loading the dataset in memory\r\n".into()),
    });
    for (args, text) in [("--latency-history --no-raw -i 0.01", "samples"), ("--stat -i 0.01", "LOAD")] {
        let mut tool = Tool::start(server.port(), args);
        tool.read_until(text);
        timeout::status_of(&mut tool.0);
    }
}

#[test]
fn ctrl_c_ends_a_key_scan_with_a_partial_summary() {
    let server = Server::start(Kind::Ours, &["--maxmemory-policy", "allkeys-lfu"]);
    server.client().run_all((0..3000).map(|number| format!("SET key:{number} v")));
    for mode in ["--bigkeys", "--memkeys", "--hotkeys"] {
        server.ok("CONFIG RESETSTAT");
        let tool = spawn(server.port(), &format!("{mode} -i 600"));
        wait::until("the scan to begin", || server.text("INFO commandstats").contains("cmdstat_scan"));
        timeout::signal(tool.id(), "-INT");
        let (text, succeeded) = timeout::printed(&timeout::end_of(tool));
        assert!(succeeded && text.contains("%] Sampled "), "{mode}: {text}");
    }
}

#[test]
fn pipe_reports_an_unknown_outcome_and_does_not_resend() {
    let server = FakeMaster::start(|_| None);
    let mut tool = spawn(server.port(), "--pipe");
    tool.stdin.take().expect("a pipe").write_all(b"*2\r\n$4\r\nINCR\r\n$1\r\nn\r\n").expect("it reads");
    let (text, succeeded) = timeout::printed(&timeout::end_of(tool));
    assert!(!succeeded && text.contains("is unknown") && text.contains("replies: 0"), "{text}");
    assert_eq!(server.received("INCR").len(), 1);
}

#[test]
fn pipe_counts_a_timeout_as_an_error() {
    let server = Server::start(Kind::Ours, &[]);
    let (output, _, succeeded) =
        crate::cli::run_on(&server, &ha_cli(), &["--pipe", "--pipe-timeout", "1"], "BLPOP q 0\r\n");
    assert!(!succeeded && output.contains("errors: 1, replies: 0"), "{output}");
}

#[test]
fn cluster_call_reports_an_unknown_outcome_and_does_not_resend() {
    let nodes = format!("{} :0@0 myself,master - 0 0 1 connected 0-16383\n", "a".repeat(40));
    let server = FakeMaster::start(move |command| (command == "CLUSTER NODES").then(|| bulk(&nodes)));
    let (text, _) = crate::cli_cluster::run(&ha_cli(), &format!("call 127.0.0.1:{} INCR n", server.port()));
    assert!(text.contains("Failed!") && text.contains("is unknown"), "{text}");
    assert_eq!(server.received("INCR").len(), 1);
}

#[test]
fn tally_deletes_its_lists_and_ends_when_its_pipe_closes() {
    let server = Server::start(Kind::Ours, &[]);
    let mut tool = Tool::start(server.port(), "--tally --json -i 0.01");
    tool.read_until("acknowledged");
    timeout::status_of(&mut tool.0);
    assert_eq!(server.size(), 0);
}

#[test]
fn tally_writes_to_the_selected_database() {
    let server = Server::start(Kind::Ours, &["--databases", "16"]);
    let _tool = Tool::start(server.port(), "--tally -n 3 -i 0.01");
    let keyspace =
        wait::find("a write", || Some(server.text("INFO keyspace")).filter(|text| text.contains("keys=")));
    assert!(keyspace.contains("db3:") && !keyspace.contains("db0:"), "{keyspace}");
}

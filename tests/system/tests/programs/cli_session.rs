//! `ha-cli` across lost connections and at the prompt: no command runs twice, on the wrong node, or outside
//! its transaction.

use std::fs::{self, File};
use std::io::Write;
use std::process::{Child, Command, Stdio};

use core_types::Frame;
use system::cluster::Cluster;
use system::{Kind, Server, ha_cli, skipped, wait};
use tempfile::TempDir;

use crate::cli::run_on;

/// `ha-cli` on a terminal, which the program `script` provides.
struct Terminal {
    child: Child,
    home: TempDir,
}

impl Terminal {
    fn open(server: &Server, options: &str) -> Option<Terminal> {
        let home = TempDir::new().unwrap();
        let line = format!("exec '{}' -p {} {options}", ha_cli().display(), server.port());
        let mut command = Command::new("script");
        // On a dumb terminal the prompt is printed once for each line, and never redrawn.
        command.args(["-qec", &line, "/dev/null"]).env("TERM", "dumb").env("HOME", home.path());
        command.env("SHELL", "/bin/sh").env_remove("REDISCLI_AUTH").env_remove("REDISCLI_HISTFILE");
        command.stdin(Stdio::piped()).stdout(File::create(home.path().join("screen")).unwrap());
        let child = command.spawn().inspect_err(|_| skipped("script")).ok()?;
        let terminal = Terminal { child, home };
        terminal.expect(0, "");
        Some(terminal)
    }

    fn read(&self, file: &str) -> String {
        String::from_utf8_lossy(&fs::read(self.home.path().join(file)).unwrap()).into_owned()
    }

    /// Types without waiting. Returns the offset at which the response begins.
    fn press(&mut self, keys: &[u8]) -> usize {
        let offset = self.read("screen").len();
        self.child.stdin.as_mut().unwrap().write_all(keys).unwrap();
        offset
    }

    /// Waits for the next prompt, and checks the output from `offset` to the end of that prompt.
    #[track_caller]
    fn expect(&self, offset: usize, expected: &str) {
        let shown = wait::find("the prompt", || {
            Some(self.read("screen").split_off(offset)).filter(|shown| shown.ends_with("> "))
        });
        assert!(shown.contains(expected), "expected {expected:?} in {shown:?}");
    }

    #[track_caller]
    fn enter(&mut self, line: &str, expected: &str) {
        let offset = self.press(format!("{line}\n").as_bytes());
        self.expect(offset, expected);
    }
}

impl Drop for Terminal {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

fn plain_prompt(server: &Server) -> String {
    format!(":{}> ", server.port())
}

fn close_connections(server: &Server) {
    server.run("CLIENT KILL TYPE normal");
    server.wait_for_info("connected_clients", "1");
}

#[test]
fn a_command_without_a_reply_is_not_sent_again() {
    let server = Server::start(Kind::Ours, &[]);
    for options in ["", "-c"] {
        let Some(mut terminal) = Terminal::open(&server, options) else { return };
        let offset = terminal.press(b"BLPOP jobs 0\n");
        server.wait_for_info("blocked_clients", "1");
        server.run("CLIENT KILL TYPE normal");
        server.run("RPUSH jobs first");
        terminal.expect(offset, "outcome is unknown");
        terminal.enter("LPOP jobs", "first");
        terminal.press(b"BLPOP jobs 0\n");
        server.wait_for_info("blocked_clients", "1");
        let offset = terminal.press(b"\x03");
        terminal.expect(offset, "outcome is unknown");
        server.wait_for_info("blocked_clients", "0");
    }
}

#[test]
fn the_rest_of_a_transaction_is_refused_after_a_lost_connection() {
    let mut server = Server::start(Kind::Ours, &[]);
    let Some(mut terminal) = Terminal::open(&server, "") else { return };
    for (start, next, end) in
        [("MULTI", "UNWATCH", "EXEC"), ("WATCH n", "MULTI", "DISCARD"), ("WATCH n", "GET n", "UNWATCH")]
    {
        terminal.enter(start, "OK");
        close_connections(&server);
        terminal.enter(next, "(aborted)> ");
        terminal.enter("INCR n", "not sent");
        terminal.enter(end, "not connected> ");
        terminal.enter("GET n", "(nil)");
    }
    server.kill();
    terminal.enter("MULTI", "Could not connect");
    server.restart();
    terminal.enter("INCR n", "not sent");
}

#[test]
fn a_new_connection_restores_the_settings_but_confirms_no_earlier_write() {
    let mut server = Server::start(Kind::Ours, &["--requirepass", "sesame"]);
    let Some(mut terminal) = Terminal::open(&server, "-n 3") else { return };
    terminal.enter("PING", &plain_prompt(&server));
    terminal.enter("HELLO 3 SETNAME auth AUTH default sesame", "[3]> ");
    terminal.enter("help get", "GET key");
    terminal.enter("SET k v", "OK");
    server.kill();
    server.restart();
    terminal.enter("WAIT 0 0", "can no longer be confirmed");
    terminal.enter("CLIENT INFO", " db=3 ");
    terminal.enter("CLIENT INFO", " resp=3");
    terminal.enter("WAIT 0 0", "(integer) 0");
}

#[test]
fn the_prompt_follows_transactions_and_reset() {
    let server = Server::start(Kind::Ours, &[]);
    let Some(mut terminal) = Terminal::open(&server, "-n 1") else { return };
    for (queued, end, prompt) in [
        ("SET k", "EXEC", "[1]> "),
        ("SELECT 2", "DISCARD", "[1]> "),
        ("SELECT 99", "EXEC", "[1]> "),
        ("SUBSCRIBE news", "DISCARD", "[1]> "),
        ("SELECT 2", "EXEC", "[2]> "),
        ("PING", "RESET", &plain_prompt(&server)),
    ] {
        terminal.enter("MULTI", "(TX)> ");
        terminal.enter(queued, "(TX)> ");
        terminal.enter(end, prompt);
    }
}

#[test]
fn only_a_command_with_a_key_leaves_a_dead_node() {
    // The keys a and b belong to nodes 2 and 0. Node 3 is the replica of node 0.
    let mut cluster = Cluster::with_replicas(&[Kind::Ours; 3], &[Kind::Ours], &[]);
    let Some(mut terminal) = Terminal::open(&cluster.servers[0], "-c") else { return };
    for line in ["SET a 1", "SET b 1"] {
        terminal.enter(line, "OK");
    }
    cluster.servers[0].kill();
    for line in ["FLUSHALL", "GET b", "FLUSHALL"] {
        terminal.enter(line, "not connected> ");
    }
    assert_eq!(cluster.servers[2].size(), 1);
    cluster.servers[3].ok("CLUSTER FAILOVER TAKEOVER");
    let promoted = format!(":{}", cluster.servers[3].port());
    for server in &cluster.servers[1..3] {
        wait::until(
            "the new master",
            || matches!(server.run("GET b"), Frame::Error(error) if error.ends_with(&promoted)),
        );
    }
    cluster.servers[3].wait_for_state("ok");
    terminal.enter("SET b 2", "OK");

    // The state of one connection must not be mistaken for that of another.
    terminal.enter("HELLO 3", "proto");
    terminal.enter("WATCH b", "OK");
    terminal.enter("GET a", &plain_prompt(&cluster.servers[2]));
    terminal.enter("CLIENT INFO", " resp=3");
    terminal.enter("MULTI", "watches a key on another node");
}

#[test]
fn the_history_is_saved_at_once_and_without_passwords() {
    let server = Server::start(Kind::Ours, &[]);
    let Some(mut terminal) = Terminal::open(&server, "") else { return };
    for line in [
        "GET first",
        "2 'AUTH' sesame",
        &format!("MIGRATE 127.0.0.1 {} k 0 10 AUTH2 me sesame", server.port()),
        "SENTINEL SET shop auth-pass sesame",
        "SENTINEL CONFIG SET sentinel-pass sesame",
        "CONFIG SET masterauth \"sesame",
        "GET author",
    ] {
        terminal.enter(line, "");
    }
    let history = terminal.read(".ha-cli-history");
    assert!(history.contains("GET first\nGET author") && !history.contains("sesame"), "{history}");
}

#[test]
fn the_prompt_survives_input_that_is_not_utf8() {
    let server = Server::start(Kind::Ours, &[]);
    let Some(mut terminal) = Terminal::open(&server, "") else { return };
    let offset = terminal.press(b"SET k \xd6\xd0\xce\xc4\n");
    terminal.expect(offset, "not UTF-8");
    terminal.enter("GET k", "(nil)");
}

#[test]
fn the_prompt_suggests_connect_while_its_server_is_unreachable() {
    let other = Server::start(Kind::Ours, &[]);
    for options in ["", "-c"] {
        let mut server = Server::start(Kind::Ours, &[]);
        let Some(mut terminal) = Terminal::open(&server, options) else { return };
        server.kill();
        terminal.enter("GET k", "type: connect HOST PORT");
        terminal.enter(&format!("connect 127.0.0.1 {}", other.port()), &plain_prompt(&other));
        terminal.enter("PING", "PONG");
        assert_eq!(terminal.read("screen").matches("connect HOST PORT").count(), 1);
        // A script cannot follow the advice.
        assert!(!run_on(&server, &ha_cli(), &[], "GET k\n").1.contains("HOST"));
    }
}

#[test]
fn the_prompt_says_why_it_ends_with_its_pipe() {
    let server = Server::start(Kind::Ours, &[]);
    // The reader takes the first byte of the prompt, closes the pipe, and then shows a prompt of its own.
    let reader = "| (head -c 1 > /dev/null; exec <&-; printf 'closed> ')";
    let Some(mut terminal) = Terminal::open(&server, reader) else { return };
    terminal.press(b"3 INCR n\n");
    system::timeout::status_of(&mut terminal.child);
    let screen = terminal.read("screen");
    assert!(screen.contains("standard output is closed"), "{screen}");
    assert_eq!(server.text("GET n"), "3");
}

#[test]
fn connect_and_later_options_choose_the_server() {
    let [first, second] = [0, 1].map(|_| Server::start(Kind::Ours, &[]));
    let (uri, port) = (format!("redis://127.0.0.1:{}/3", first.port()), second.port_text());
    run_on(&first, &ha_cli(), &[], &format!("connect 127.0.0.1 {port}\nSET a 1\n"));
    run_on(&first, &ha_cli(), &["-u", &uri, "-p", &port, "-n", "0", "SET", "b", "1"], "");
    run_on(&first, &ha_cli(), &["--until", "no", "-p", &port, "--until", "OK", "SET", "c", "1"], "");
    assert_eq!((first.size(), second.size()), (0, 3));
}

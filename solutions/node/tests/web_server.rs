//! When a node crashes on a Mac, AirPlay answers on its port: the log of a node that connects there says so.

use core_types::Millis;
use node::config::Config;
use node::{Effect, Node, Peer};

const AIRPLAY: &[u8] =
    b"HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\nServer: AirTunes/595.13.1\r\nCSeq: 1\r\n\r\n";

/// Answers what the node asks first on each connection that it opens, for three seconds. Returns its log.
fn log_of(args: &[&str], command: &str, answer: &[u8]) -> Vec<String> {
    // With an id it has nothing to write down first.
    let watched = format!("sentinel myid {}\nsentinel monitor watched 127.0.0.1 7000 2\n", "a".repeat(40));
    let mut config = Config::from_args(args, &mut |_| Ok(watched.clone().into())).expect("good arguments");
    config.file = "sentinel.conf".into();
    let mut now = Millis::from_secs(1000);
    let mut node = Node::new(config, 1, now);
    let peer = Peer { addr: "127.0.0.1:1".into(), local_addr: "127.0.0.1:2".into(), loopback: true };
    let client = node.accept(now, peer);
    node.receive(now, client, command.as_bytes());
    let mut log = Vec::new();
    for _ in 0..30 {
        while let Some(effect) = node.poll_effect() {
            match effect {
                Effect::Connect { conn, .. } => {
                    node.connected(now, conn, "127.0.0.1:2");
                    node.receive(now, conn, answer);
                }
                Effect::Close { conn } => node.closed(now, conn),
                Effect::Log { text, .. } => log.push(text),
                _ => {}
            }
        }
        now += Millis(100);
        node.tick(now);
    }
    log
}

#[test]
fn a_node_that_connects_and_gets_a_web_server_says_so_once() {
    for (args, command) in [
        (&["--replicaof", "127.0.0.1 7000"][..], "PING\r\n"),
        (&["sentinel.conf", "--sentinel"], "PING\r\n"),
        (&["--cluster-enabled", "yes"], "CLUSTER MEET 127.0.0.1 7000\r\n"),
    ] {
        let logged = |answer| {
            let log = log_of(args, command, answer);
            log.into_iter().filter(|line| line.contains("while no node does")).collect::<Vec<_>>()
        };
        let lines = logged(AIRPLAY);
        assert_eq!(lines.len(), 1, "{args:?}: {lines:?}");
        assert!(lines[0].starts_with("At 127.0.0.1, AirPlay answers on port "), "{lines:?}");
        assert_eq!(logged(b"-ERR HTTP/1.1 is not spoken here\r\n"), [""; 0], "{args:?}");
    }
}

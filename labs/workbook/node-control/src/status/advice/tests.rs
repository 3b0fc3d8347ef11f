use super::{UP, replication};
use crate::status::node_status::{Answer, NodeStatus, Unavailable};
use crate::topology::Node;

/// Parses a node: its master's port (0 for none), then `down`, `silent`, or its keys and offset.
fn node(port: u16, text: &str) -> NodeStatus {
    let words = Vec::from_iter(text.split(' '));
    let master = words[0].parse().ok().filter(|port| *port > 0);
    let answer = match words[1..] {
        ["down"] => Err(Unavailable::Down),
        ["silent"] => Err(Unavailable::Silent(1)),
        [keys, offset] => {
            let role = master.map_or("master".into(), |port| format!("slave\nmaster_port:{port}"));
            Ok(Answer::Data(format!("role:{role}\nmaster_repl_offset:{offset}\ndb0:keys={keys},")))
        }
        _ => panic!("{text}"),
    };
    NodeStatus { node: Node { port, replica_of: master, ..Node::default() }, answer }
}

/// The repair for these nodes, on the ports from 1, in short.
fn repair(texts: &[&str]) -> Option<String> {
    let nodes = Vec::from_iter(texts.iter().zip(1..).map(|(text, port)| node(port, text)));
    let commands = replication::repair("cli", &nodes)?.commands.join(", ");
    Some(commands.replace(UP, "up").replace("cli -p ", "").replace("REPLICAOF 127.0.0.1", "follows"))
}

#[test]
fn a_crash_is_repaired_with_one_master() {
    for (texts, expected) in [
        (&["0 down", "1 5 50", "1 5 60", "1 5 60"][..], Some("3 REPLICAOF NO ONE, up, 1 follows 3")),
        // After that repair, the nodes restart with roles that are out of date.
        (&["2 5 50", "1 down"], Some("1 REPLICAOF NO ONE, up")),
        (&["0 down", "0 5 50"], Some("up, 1 follows 2")),
        // A restart is enough.
        (&["0 5 50", "1 down", "2 5 50"], None),
        (&["0 down", "1 down"], None),
    ] {
        assert_eq!(repair(texts).as_deref(), expected, "{texts:?}");
    }
}

#[test]
fn roles_change_only_if_the_master_is_clear() {
    for (texts, expected) in [
        (&["0 5 50", "0 0 90", "2 0 90"][..], Some("2 follows 1")),
        (&["0 5 50", "3 5 50", "2 5 50"], Some("3 follows 1")),
        (&["0 5 50", "0 1 90"], None),
        (&["2 5 50", "1 5 50"], None),
        (&["0 down", "1 5 50", "1 silent"], None),
        (&["0 5 50", "9 5 50"], None),
    ] {
        assert_eq!(repair(texts).as_deref(), expected, "{texts:?}");
    }
}

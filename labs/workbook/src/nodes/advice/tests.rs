use super::data_set::{self, Contents, DataSet};
use super::{overwrite, replication};
use crate::nodes::node_status::{Answer, NodeStatus, Unavailable};
use crate::nodes::shape::Node;

/// Parses a node: its master's port (0 for none), then `down`, `silent`, or its keys, replication ID and
/// offset. A secondary replication ID and its last offset may follow.
fn node(port: u16, text: &str) -> NodeStatus {
    let words = Vec::from_iter(text.split(' '));
    let master = words[0].parse().ok().filter(|port| *port > 0);
    let answer = match words[1..] {
        ["down"] => Err(Unavailable::Down),
        ["silent"] => Err(Unavailable::Silent(1)),
        [keys, id, offset, ref previous @ ..] => {
            let role = master.map_or("master".into(), |port| format!("slave\nmaster_port:{port}"));
            let mut info =
                format!("role:{role}\nmaster_replid:{id}\nmaster_repl_offset:{offset}\ndb0:keys={keys},");
            if let [id, last] = previous {
                let next = last.parse::<u64>().unwrap() + 1;
                info += &format!("\nmaster_replid2:{id}\nsecond_repl_offset:{next}");
            }
            Ok(Answer::Data(info))
        }
        _ => panic!("{text}"),
    };
    NodeStatus { node: Node { port, replica_of: master, ..Node::default() }, answer }
}

/// Calls `check` with these nodes, on the ports from 1.
fn with_nodes(texts: &[&str], check: impl Fn(&[&DataSet<'_>])) {
    let nodes = Vec::from_iter(texts.iter().zip(1..).map(|(text, port)| node(port, text)));
    let data_sets = Vec::from_iter(nodes.iter().map(|status| {
        let contents = match status.answer {
            Ok(_) => data_set::in_memory(status),
            Err(Unavailable::Down) => Contents::Empty,
            Err(_) => Contents::Unknown,
        };
        DataSet { status, contents }
    }));
    check(&Vec::from_iter(&data_sets));
}

#[test]
fn a_node_is_at_risk_unless_its_source_has_its_writes() {
    for (nodes, expected) in [
        // The master is down, above an empty relay or a replica that does not answer.
        (&["0 down", "1 0 new 0", "2 1 old 50"][..], &[3][..]),
        (&["0 down", "1 silent"], &[2]),
        // The relay is down, below a master that has kept its keys or has restarted without them.
        (&["0 2 old 90", "1 down", "2 1 old 50"], &[]),
        (&["0 0 new 0", "1 down", "2 1 old 50"], &[3]),
        // No node in a cycle can synchronise.
        (&["2 1 old 50", "1 down"], &[]),
        (&["0 down", "1 0 old 50"], &[]),
    ] {
        with_nodes(nodes, |all| {
            let at_risk = all.iter().filter(|one| overwrite::is_at_risk(one, all));
            assert_eq!(Vec::from_iter(at_risk.map(|one| one.port())), expected, "{nodes:?}");
        });
    }
}

#[test]
fn the_best_node_has_the_writes_of_all_others() {
    for (nodes, expected) in [
        // The newest data may have fewer keys.
        (&["0 0 new 900", "9 3 old 40", "9 2 old 50"][..], Some(3)),
        // A replica was promoted although it was behind. In the second case, it has accepted writes since.
        (&["0 1 new 40 old 40", "9 4 old 90"], Some(2)),
        (&["0 2 new 70 old 40", "9 4 old 90"], None),
        (&["9 4 old 40", "0 5 new 70 old 40"], Some(2)),
        (&["0 4 one 90", "0 1 other 10"], None),
        (&["9 4 old 90", "9 silent"], None),
        // A writable replica has a key of its own.
        (&["9 1 old 50", "9 2 old 50"], Some(2)),
    ] {
        with_nodes(nodes, |all| assert_eq!(data_set::best(all).map(DataSet::port), expected, "{nodes:?}"));
    }
}

#[test]
fn only_the_top_of_each_tree_is_reconfigured() {
    for (masters, best, expected) in [([0, 9, 9], 3, &[1, 2][..]), ([2, 1, 2], 1, &[]), ([2, 1, 2], 3, &[2])]
    {
        let nodes =
            Vec::from_iter((1..).zip(masters).map(|(port, of)| node(port, &format!("{of} 1 old 50"))));
        assert_eq!(replication::roots(&Vec::from_iter(&nodes), best), expected);
    }
}

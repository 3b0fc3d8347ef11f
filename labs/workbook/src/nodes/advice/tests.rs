use super::data_set::{self, DataSet};
use super::{overwrite, replication};
use crate::nodes::node_status::{Answer, NodeStatus, Unavailable};
use crate::nodes::shape::Node;

/// Parses a node: its master's port (0 for none), then `down`, `silent`, or its keys, replication ID and
/// offset. A secondary replication ID and its last offset may follow. A leading `+` means link up.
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
            if text.starts_with('+') {
                info += "\nmaster_link_status:up";
            }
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

/// These nodes, on the ports from 1.
fn nodes(texts: &[&str]) -> Vec<NodeStatus> {
    texts.iter().zip(1..).map(|(text, port)| node(port, text)).collect()
}

#[test]
fn a_node_is_at_risk_unless_it_stays_connected_to_a_master() {
    for (texts, is_partitioned, expected) in [
        // The master is down, and its replica has not noticed yet.
        (&["0 down", "+1 1 old 50", "+2 1 old 50"][..], false, &[1, 2, 3][..]),
        // A relay is down. Equal offsets do not exempt the replica below it.
        (&["0 1 old 50", "1 down", "2 1 old 50", "+1 1 old 50"], false, &[2, 3]),
        (&["0 1 old 50", "1 silent"], false, &[2]),
        (&["0 1 old 50", "+1 1 old 50"], true, &[2]),
        (&["+2 1 old 50", "+1 1 old 50"], false, &[1, 2]),
    ] {
        let nodes = nodes(texts);
        let at_risk = overwrite::at_risk(&nodes, is_partitioned, |_| false);
        assert_eq!(Vec::from_iter(at_risk.iter().map(|one| one.node.port)), expected, "{texts:?}");
    }
}

#[test]
fn the_best_node_has_the_writes_of_all_others() {
    for (texts, expected) in [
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
        // So has a promoted replica whose offset has not moved.
        (&["0 1 one 50 old 50", "0 51 other 50 old 50"], Some(2)),
    ] {
        let nodes = nodes(texts);
        let group = Vec::from_iter(nodes.iter().map(DataSet::in_memory));
        assert_eq!(data_set::best(&group).map(DataSet::port), expected, "{texts:?}");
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

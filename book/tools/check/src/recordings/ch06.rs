//! Plots and tables of chapter 6. The numbers come from the lab's own functions, and the packet sizes from
//! the bus encoder.

mod architectures;

use bus::encode::beat;
use bus::{Gossip, HEADER_LEN, Header, Kind};
use bytes::BytesMut;
use core_types::{Epoch, NodeId, Offset, Rng, Slot, SlotSet};
use solution_6::compare::{self, KEYS, Keys, Scheme};
use solution_6::{BITMAP_LEN, batches, key_slot, to_bitmap};

use book_preprocessor::data::{Axis, Plot, Recording, Shape, Table, Unit};

pub(super) fn all() -> Vec<(&'static str, Recording)> {
    let keys = Keys::new(KEYS);
    vec![
        ("ch06-one-more", one_more(&keys).into()),
        ("ch06-comparison", comparison(&keys).into()),
        ("ch06-architectures", architectures::table().into()),
        ("ch06-pipeline", pipeline().into()),
        ("ch06-heartbeat", heartbeat().into()),
    ]
}

fn percent(part: usize) -> f64 {
    100.0 * part as f64 / KEYS as f64
}

/// The share of keys that move when a server joins, by the number of servers.
fn one_more(keys: &Keys) -> Plot {
    let counts = [2, 3, 4, 5, 6, 8, 10, 13, 16, 20];
    let moved = |scheme| {
        let point = move |count| (count as f64, percent(compare::compare(scheme, keys, count).join));
        counts.map(point)
    };
    Plot::new(
        "What moves when a server joins",
        Shape::Lines,
        Axis::new("servers before", Unit::Number),
        Axis::new("keys that change servers", Unit::Percent),
    )
    .series("modulo", moved(Scheme::Modulo))
    .formula("n / (n + 1)", counts.map(|count| (count as f64, 100.0 * count as f64 / (count + 1) as f64)))
    .series("ring, 160 points per server", moved(Scheme::Ring(160)))
    .series("slots", moved(Scheme::Slots))
    .formula("1 / (n + 1)", counts.map(|count| (count as f64, 100.0 / (count + 1) as f64)))
}

/// Compares all sharding schemes on five servers.
// ANCHOR: comparison
fn comparison(keys: &Keys) -> Table {
    let mut table = Table::new(
        "The same 100,000 keys on five servers",
        &[
            ("scheme", Unit::Number),
            ("moved on join", Unit::Percent),
            ("needlessly", Unit::Percent),
            ("moved on leave", Unit::Percent),
            ("fullest", Unit::Percent),
            ("emptiest", Unit::Percent),
        ],
    );
    for scheme in Scheme::ALL {
        let row = compare::compare(scheme, keys, 5);
        let [join, needless, leave] =
            [row.join, row.needless, row.leave].map(|part| round(percent(part)).into());
        let [fullest, emptiest] = [row.fullest(), row.emptiest()].map(|part| (100.0 * part).round().into());
        table = table.row([scheme.name().into(), join, needless, leave, fullest, emptiest]);
    }
    table
}
// ANCHOR_END: comparison

/// Rounds to one decimal place.
fn round(number: f64) -> f64 {
    (number * 10.0).round() / 10.0
}

/// The round trips for 100 commands: unbatched, with a new batch whenever the target node changes, and with
/// one batch per node.
fn pipeline() -> Table {
    let slots: Vec<Slot> = (0..100).map(|number| key_slot(format!("user:{number}").as_bytes())).collect();
    let mut table = Table::new(
        "A hundred commands for nodes of a cluster",
        &[
            ("nodes", Unit::Number),
            ("no batching", Unit::Number),
            ("a batch per node change", Unit::Number),
            ("a batch per node", Unit::Number),
            ("socket writes", Unit::Number),
        ],
    );
    for count in [1, 3, 6, 12] {
        let ranges = compare::even_ranges(count);
        let owner = |slot: &Slot| ranges.partition_point(|range| range.last < *slot);
        let nodes: Vec<usize> = slots.iter().map(owner).collect();
        let changes = nodes.array_windows().filter(|[node, next]| node != next).count();
        let numbers = [count, nodes.len(), changes + 1, 1, batches(&nodes).len()];
        table = table.row(numbers.map(|number| (number as u64).into()));
    }
    table
}

/// The size of a heartbeat, and the size that it would have with four times as many slots.
fn heartbeat() -> Table {
    const MORE_SLOTS: usize = 65_536 / 8;
    let mut table = Table::new(
        "A heartbeat in bytes",
        &[
            ("nodes", Unit::Number),
            ("nodes described", Unit::Number),
            ("bytes with 16384 slots", Unit::Number),
            ("share of the 2 KB bitmap", Unit::Percent),
            ("bytes with 65536 slots", Unit::Number),
            ("share of the 8 KB bitmap", Unit::Percent),
        ],
    );
    for nodes in [3, 6, 30, 200, 1000] {
        // A heartbeat has entries for a tenth of the nodes, at least three, but never for its sender or
        // receiver.
        let entries = (nodes / 10).max(3).min(nodes - 2);
        let length = ping(entries);
        let longer = length - BITMAP_LEN + MORE_SLOTS;
        let part = |slots: usize, of: usize| (100.0 * slots as f64 / of as f64).round();
        table = table.row([
            (nodes as u64).into(),
            (entries as u64).into(),
            (length as u64).into(),
            part(BITMAP_LEN, length).into(),
            (longer as u64).into(),
            part(MORE_SLOTS, longer).into(),
        ]);
    }
    table
}

/// The size in bytes of a `PING` with this many gossip entries.
fn ping(others: usize) -> usize {
    let mut rng = Rng::new(6);
    let mut id = || NodeId::parse(&rng.hex40()).expect("forty digits");
    let slots = to_bitmap(&SlotSet::full());
    let header = Header {
        sender: id(),
        current_epoch: Epoch(1),
        config_epoch: Epoch(1),
        offset: Offset(0),
        slots: &slots,
        master: None,
        ip: "",
        port: 7000,
        plain_port: 0,
        bus_port: 17_000,
        flags: 1,
        down: false,
        message_flags: 0,
    };
    let about: Vec<NodeId> = (0..others).map(|_| id()).collect();
    let gossip = about.iter().map(|&id| Gossip {
        id,
        ping_sent: 0,
        pong_received: 0,
        ip: "10.0.0.1",
        port: 7000,
        bus_port: 17_000,
        flags: 1,
        plain_port: 0,
    });
    let mut packet = BytesMut::new();
    beat(&mut packet, Kind::Ping, &header, gossip, &[]);
    assert!(packet.len() >= HEADER_LEN);
    packet.len()
}

#[cfg(test)]
mod tests {
    use regex::Regex;

    const PAGE: &str = include_str!("../../../../src/ch06-distributing-data.md");
    const FIGURE: &str = include_str!("../../../../src/figures/ch06-join.svg");

    /// The worked example is a terminal session, so no script can record its figure. The session is run
    /// against real servers, and this test ties the drawing to it.
    #[test]
    fn the_worked_examples_figure_has_only_keys_and_numbers_of_its_session() {
        let blocks = PAGE.split("```").filter(|block| block.starts_with("session join"));
        let key_or_number = Regex::new(r"(user:)?\d+").unwrap();
        let in_session: Vec<&str> =
            blocks.flat_map(|block| key_or_number.find_iter(block)).map(|found| found.as_str()).collect();

        let labels = Regex::new("<[^>]*>").unwrap().replace_all(FIGURE, " ");
        for found in key_or_number.find_iter(&labels) {
            assert!(in_session.contains(&found.as_str()), "the session does not show {}", found.as_str());
        }
    }
}

//! Recordings for chapter 5: the votes needed, and the orders that a partition loses.

use anyhow::{Context, Result};
use core_types::Millis;
use sim::Trace;
use sim::nodes::measurements::{self, Partition};
use sim::trace::Kind;
use solution_5::{failures_survived, votes_needed};

use super::Recorded;
use book_preprocessor::data::{Cell, Table, Unit};

pub(super) fn all() -> Result<Recorded> {
    Ok(vec![
        ("ch05-quorums", quorums().into()),
        ("ch05-partitioned-master", partitioned()?.into()),
        ("ch05-losses", losses().into()),
    ])
}

/// One run of the scenario that [`losses`] measures: the master and a client are cut off from the rest.
fn partitioned() -> Result<Trace> {
    let mut trace = Trace::new("The old master behind a partition");
    let [lasts, every] = [8, 2].map(Millis::from_secs);
    let setting = Partition { gate: None, lasts, every, replica_beside: false };
    let loss = measurements::partition(setting, Some(&mut trace));
    let cut = trace.events.iter().find(|event| matches!(event.kind, Kind::Fault { .. }));
    trace.begin_at(cut.context("the cable breaks")?.at);
    let (acknowledged, lost) = (loss.acknowledged, loss.lost);
    let outcome =
        format!("A was told OK {acknowledged} times after the cut, and {lost} of these orders are lost");
    trace.note(trace.now(), None, outcome);
    Ok(trace)
}

/// The number of orders lost in partitions of several lengths, with and without the write gate.
fn losses() -> Table {
    const RATE: u64 = 10;
    let mut table = Table::new(
        "Orders lost by a partition",
        &[
            ("length of the partition", Unit::Millis),
            ("lost, no gate", Unit::Number),
            ("lost, max-lag 10", Unit::Number),
            ("lost, max-lag 2", Unit::Number),
            ("lost, max-lag 2, a replica on its side", Unit::Number),
        ],
    );
    for lasts in [5, 15, 60].map(Millis::from_secs) {
        let run = |gate: Option<u64>, replica_beside| {
            let every = Millis(1000 / RATE);
            let gate = gate.map(Millis::from_secs);
            measurements::partition(Partition { gate, lasts, every, replica_beside }, None)
        };
        let [none, ten, two] = [None, Some(10), Some(2)].map(|gate| run(gate, false));
        let beside = run(Some(2), true);
        let numbers = [lasts.0, none.lost as u64, ten.lost as u64, two.lost as u64, beside.lost as u64];
        table = table.row(numbers.map(Cell::from));
    }
    table
}

/// How many sentinel failures a group of one to seven tolerates, computed by the lab's own functions.
fn quorums() -> Table {
    let mut table = Table::new(
        "Votes needed, and failures tolerated",
        &[
            ("sentinels", Unit::Number),
            ("votes needed", Unit::Number),
            ("failures tolerated", Unit::Number),
            ("votes, quorum n − 1", Unit::Number),
            ("failures tolerated, quorum n − 1", Unit::Number),
        ],
    );
    for known in 1..=7_usize {
        let high = (known - 1).max(1);
        let numbers = [
            known,
            votes_needed(known, 1),
            failures_survived(known, 1),
            votes_needed(known, high),
            failures_survived(known, high),
        ];
        table = table.row(numbers.map(|number| Cell::from(number as u64)));
    }
    table
}

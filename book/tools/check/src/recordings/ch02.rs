//! Plots and tables of chapter 2.

use core_types::Millis;
use sim::nodes::measurements::{self, KIB, MIB};

use book_preprocessor::data::{Axis, Plot, Recording, Shape, Table, Unit};

pub(super) fn all() -> Vec<(&'static str, Recording)> {
    vec![
        ("ch02-full-or-partial", full_or_partial().into()),
        ("ch02-sync-parts", sync_parts().into()),
        ("ch02-backlog-size", backlog_size().into()),
        ("ch02-rules-of-thumb", rules_of_thumb().into()),
    ]
}

/// The bytes needed to recover from a one-second outage, by data set size.
fn full_or_partial() -> Plot {
    let sizes = [64 * KIB, 256 * KIB, MIB, 4 * MIB, 16 * MIB];
    Plot::new(
        "Bytes sent after a one-second outage",
        Shape::Lines,
        Axis::log("data set", Unit::Bytes),
        Axis::log("bytes from master to replica", Unit::Bytes),
    )
    .series("full", sizes.map(|size| (size as f64, measurements::full(size).bytes as f64)))
    .series("partial", sizes.map(|size| (size as f64, measurements::partial(size).bytes as f64)))
}

/// The bytes that a full synchronisation transfers while clients write 1 MiB per second.
fn sync_parts() -> Plot {
    let sizes = [4 * MIB, 8 * MIB, 16 * MIB];
    let parts = sizes.map(|size| measurements::parts(size, MIB));
    Plot::bars(
        "Bytes sent in a full synchronisation",
        Shape::Stacked,
        "data set",
        sizes.map(|size| format!("data set of {}", Unit::Bytes.show(size as f64))),
        Axis::new("bytes from master to replica", Unit::Bytes),
    )
    .bar("snapshot", parts.map(|parts| parts.snapshot as f64))
    .bar("written meanwhile", parts.map(|parts| parts.stream as f64))
}

/// The smallest backlog that allows a partial resynchronisation after an outage, for two write rates.
fn backlog_size() -> Plot {
    // Values just before and after each TCP retransmission, at 1, 3, 7 and 15 seconds.
    let outages = [500, 950, 1050, 2000, 2950, 3050, 5000, 6950, 7050, 10_000, 14_950];
    let mut plot = Plot::new(
        "How large a backlog must be",
        Shape::Lines,
        Axis::new("length of the outage", Unit::Millis),
        Axis::new("smallest backlog that led to a partial sync", Unit::Bytes),
    );
    for rate in [128 * KIB, 32 * KIB] {
        let name = Unit::BytesPerSecond.show(rate as f64);
        let found =
            outages.map(|millis| (millis as f64, measurements::outage(Millis(millis), rate).smallest as f64));
        plot = plot.series(&format!("{name} written"), found);
        let by_formula = [0, 15_000].map(|millis| (millis as f64, (millis * rate / 1000) as f64));
        plot = plot.formula(&format!("{name} × outage"), by_formula);
    }
    plot
}

/// Four common rules of thumb, each with a run in which it fails.
fn rules_of_thumb() -> Table {
    let size = |bytes: u64| Unit::Bytes.show(bytes as f64);
    let seconds = Millis::from_secs;
    let busy = measurements::heals(2 * MIB, 5, seconds(5), 64 * KIB);
    let quiet = measurements::heals(1024 * MIB, 5, seconds(5), 8 * KIB);
    let flaps = measurements::flapping(Millis(50), seconds(1));
    // The data set is 8 MiB, and the buffer limit is 5 % of that.
    let [data, ..] = measurements::SETTING;
    let progress = measurements::sync_progress(data / 20, seconds(60), seconds(1));
    let healed = |healed: bool| if healed { "partial sync" } else { "full sync" };
    Table::new(
        "Rules of thumb, and a run where each fails",
        &[("rule", Unit::Number), ("run", Unit::Number), ("what happens", Unit::Number)],
    )
    .row([
        "backlog: 5 % of memory".into(),
        format!("2 MiB of data, 64 KiB/s written, link down for 5 s: {} of backlog", size(busy.size)).into(),
        format!("{}; it needed {}", healed(busy.healed), size(busy.smallest)).into(),
    ])
    .row([
        "backlog: 5 % of memory".into(),
        format!("1 GiB of data, 8 KiB/s written, link down for 5 s: {} of backlog", size(quiet.size)).into(),
        format!("{}; {} would have been enough", healed(quiet.healed), size(quiet.smallest)).into(),
    ])
    .row([
        "timeout: twice the network delay".into(),
        "delay 50 ms, so `repl-timeout 1`, the minimum; no writes for a minute".into(),
        format!("nothing is broken, but the replica drops its link {flaps} times").into(),
    ])
    .row([
        "replica buffer: below 20 % of memory".into(),
        format!("{} of data, 1 MiB/s link, 64 KiB/s written, limit at 5 %", size(data)).into(),
        match progress.in_sync {
            Some(at) => format!("in sync after {}", Unit::Millis.show(at.0 as f64)).into(),
            None => format!("{} full syncs in a minute, and none completes", progress.full_syncs).into(),
        },
    ])
}

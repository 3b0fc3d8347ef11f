//! The rounds and the result table of both failover benchmarks.

use std::fmt::Write;

use system::Kind;

use crate::measure::{KINDS, in_turn, median};
use crate::report;

/// Calls `fail_over`, which returns milliseconds, for both kinds of server in each round. Returns the table,
/// with `settings` in its title.
pub(crate) fn compare(
    rounds: usize,
    settings: &str,
    fail_over: impl Fn(Kind) -> anyhow::Result<f64>,
) -> anyhow::Result<String> {
    let found = in_turn(rounds, KINDS, |kind| {
        fail_over(kind).inspect(|millis| eprintln!("{kind:?}: {millis:.0} ms"))
    })?;
    let mut text =
        format!("from kill -9 to the first write, in ms; {settings}, {} rounds in turn\n\n", found[0].len());
    let rows = [
        ("best", found.each_ref().map(|all| all.iter().copied().fold(f64::INFINITY, f64::min))),
        ("median", found.each_ref().map(|all| median(all, |millis| *millis))),
        ("worst", found.each_ref().map(|all| all.iter().copied().fold(0.0, f64::max))),
    ];
    text += &report::pairs(&rows, 0);
    for (name, values) in ["redis", "ours"].iter().zip(found) {
        let values: Vec<String> = values.iter().map(|value| format!("{value:.0}")).collect();
        let _ = write!(text, "\n{name:<6} {}", values.join(" "));
    }
    Ok(text + "\n\nRatios below 1.00 are in favour of ha-server.")
}

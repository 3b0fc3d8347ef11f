//! Reads the output of the clients that write while a runbook is followed: `ha-cli --tally --json`, and the
//! client libraries' writers, which print the same format.

use std::fmt;
use std::ops::Range;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use serde::Deserialize;
use supervisor::Deadline;

use super::process::Process;

/// The tally writes to this many keys in turn, which are spread over all slots.
const KEYS: usize = 16;

/// A write that takes longer than this counts as an outage, although it succeeds.
const SLOW_MS: u64 = 100;

/// What a procedure has cost the client.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Cost {
    /// The number of acknowledged writes that are missing.
    pub(crate) lost: usize,
    /// The total time in which at least one key could not be written.
    pub(crate) outage_ms: u64,
}

impl Cost {
    /// How much two equal failovers can differ. Any crash may lose the writes in flight, and the time
    /// depends on when the servers' periodic checks happen to run.
    const NOISE: Cost = Cost { lost: 5, outage_ms: 10_000 };

    /// Whether this is higher than `baseline` by more than chance explains.
    pub(super) fn exceeds(self, baseline: Cost) -> bool {
        self.lost > baseline.lost + Cost::NOISE.lost
            || self.outage_ms > baseline.outage_ms + Cost::NOISE.outage_ms
    }
}

impl fmt::Display for Cost {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} acknowledged writes were lost, and the outage lasted {} ms", self.lost, self.outage_ms)
    }
}

#[derive(Deserialize)]
struct Write {
    sent_ms: u64,
    done_ms: u64,
    outcome: String,
}

impl Write {
    fn is_acknowledged(&self) -> bool {
        self.outcome == "acknowledged"
    }
}

/// A library may repeat a write, or send it after reporting an error, so its writer reports only `lost`.
#[derive(Deserialize)]
struct Report {
    lost: Vec<u64>,
    #[serde(default)]
    unexpected: u64,
    #[serde(default)]
    misordered: u64,
}

/// Waits until a new write to each key has succeeded.
pub(super) fn await_recovery(tally: &Process, limit: Duration) -> Result<()> {
    let deadline = Deadline::after(limit);
    let before = tally.output(deadline, |_| true).len();
    let has_recovered = |lines: &[String]| {
        let is_acknowledged =
            |line: &String| serde_json::from_str(line).is_ok_and(|w: Write| w.is_acknowledged());
        lines.len() > before + KEYS && lines.iter().rev().take(KEYS).all(is_acknowledged)
    };
    let lines = tally.output(deadline, has_recovered);
    ensure!(
        has_recovered(&lines),
        "the client's writes still fail: {}",
        lines.last().map_or("", |line| line)
    );
    Ok(())
}

/// Stops the client, and reads its report. Also returns the longest time for which the client could not write
/// after the last of the `disturbances`.
pub(super) fn finish(
    mut tally: Process,
    limit: Duration,
    disturbances: &[Instant],
) -> Result<(Cost, Duration)> {
    let ago_ms: Vec<u64> = disturbances.iter().map(|time| time.elapsed().as_millis() as u64).collect();
    tally.interrupt();
    let lines = tally.output(Deadline::after(limit), |_| false);
    let (report, writes) = lines.split_last().context("the tally printed nothing")?;
    let Report { lost, unexpected, misordered } =
        serde_json::from_str(report).with_context(|| format!("the tally ended with `{report}`"))?;
    ensure!(
        unexpected + misordered == 0,
        "{unexpected} refused writes are stored, {misordered} out of order"
    );
    let writes: Vec<Write> =
        writes.iter().map(|line| serde_json::from_str(line)).collect::<Result<_, _>>()?;

    // The client has its own clock, on which its last write has just ended.
    let now_ms = writes.last().map_or(0, |write| write.done_ms);
    let disturbed_ms: Vec<u64> = ago_ms.iter().map(|ago| now_ms.saturating_sub(*ago)).collect();
    let stall = Duration::from_millis(longest_stall_ms(&outages(&writes), &disturbed_ms));
    Ok((Cost { lost: lost.len(), outage_ms: outage_ms(&writes) }, stall))
}

fn outage_ms(writes: &[Write]) -> u64 {
    outages(writes).iter().map(|outage| outage.end - outage.start).sum()
}

/// The periods in which some key was unavailable: from a failed write until its next write ends, and during a
/// slow write. The longest gap between any two acknowledgements would miss the failure of a single shard.
fn outages(writes: &[Write]) -> Vec<Range<u64>> {
    let mut outages: Vec<Range<u64>> = Vec::new();
    for (index, write) in writes.iter().enumerate() {
        let end = match write.is_acknowledged() {
            true if write.done_ms - write.sent_ms <= SLOW_MS => continue,
            true => write.done_ms,
            false => writes.get(index + KEYS).unwrap_or(write).done_ms,
        };
        match outages.last_mut() {
            Some(previous) if write.sent_ms <= previous.end => previous.end = previous.end.max(end),
            _ => outages.push(write.sent_ms..end.max(write.sent_ms)),
        }
    }
    outages
}

/// The longest part of an outage that comes after its last disturbance.
fn longest_stall_ms(outages: &[Range<u64>], disturbed_ms: &[u64]) -> u64 {
    let stalls = outages.iter().map(|outage| {
        let last = disturbed_ms.iter().filter(|time| outage.contains(time)).max();
        outage.end - last.unwrap_or(&outage.start)
    });
    stalls.max().unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// 100 writes, 10 ms apart.
    fn writes(fails: impl Fn(u64) -> bool) -> Vec<Write> {
        let outcome = |number| if fails(number) { "refused" } else { "acknowledged" }.into();
        (0..100).map(|n| Write { sent_ms: n * 10, done_ms: n * 10 + 1, outcome: outcome(n) }).collect()
    }

    #[test]
    fn an_outage_lasts_until_the_failed_keys_are_written_again() {
        assert_eq!(outage_ms(&writes(|_| false)), 0);
        // Only one key fails, three times in a row.
        assert_eq!(outage_ms(&writes(|number| number < 48 && number % 16 == 0)), 481);
        // Overlapping outages count once, and separate ones add up.
        assert_eq!(outage_ms(&writes(|number| [0, 1, 50].contains(&number))), 171 + 161);
    }

    #[test]
    fn more_lost_writes_or_a_longer_outage_exceed_the_baseline() {
        let exceeds = |lost, outage_ms| Cost { lost, outage_ms }.exceeds(Cost { lost: 1, outage_ms: 7_000 });
        assert!(!exceeds(0, 0) && !exceeds(2, 9_000));
        assert!(exceeds(948, 7_000) && exceeds(1, 61_000));
    }

    #[test]
    fn a_stall_begins_at_the_last_disturbance_of_its_outage() {
        let outages = [1_000..90_000, 100_000..102_000];
        assert_eq!(longest_stall_ms(&outages, &[500, 95_000]), 89_000);
        assert_eq!(longest_stall_ms(&outages, &[20_000, 50_000]), 40_000);
    }

    #[test]
    fn a_paused_write_counts_as_an_outage() {
        let mut writes = writes(|_| false);
        writes[99].done_ms += 500;
        assert_eq!(outage_ms(&writes), 501);
    }
}

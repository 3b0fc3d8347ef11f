//! The ratios of each case, and the table of all.

use std::fmt;

use anyhow::{Result, ensure};

use super::cases::Case;
use super::usage::Usage;
use crate::measure::median;

pub(super) const HEADER: &str = "\
| case                           |       n |   CPU | CPU 10n |   mem | mem 10n | grows | ms at 10n: real, ours | MiB: real, ours |
|--------------------------------|--------:|------:|--------:|------:|--------:|-------|----------------------:|----------------:|";

/// The highest acceptable ratios.
const CPU_LIMIT: f64 = 1.5;
const MEMORY_LIMIT: f64 = 2.0;

/// There is no ratio if both programs need less than this.
const MIN_MILLIS: f64 = 10.0;
const MIN_MEBIBYTES: f64 = 4.0;

/// The real program's usage and ours.
type Pair = [Usage; 2];

pub(super) struct Row {
    name: &'static str,
    size: usize,
    /// At the usual size, and at ten times that.
    found: Result<[Pair; 2]>,
}

impl Row {
    /// `runs` are grouped by size, and then by side.
    pub(super) fn new(case: &Case, runs: Result<[[Vec<Usage>; 2]; 2]>) -> Row {
        let medians = |runs: Vec<Usage>| Usage {
            cpu_millis: median(&runs, |run| run.cpu_millis),
            mebibytes: median(&runs, |run| run.mebibytes),
            output: runs[0].output,
        };
        let found = runs.and_then(|runs| {
            let found = runs.map(|sides| sides.map(medians));
            let [real, ours] = found[1].map(|usage| usage.output);
            // Views such as `INFO` differ in their fields, so the lengths need not be equal.
            ensure!(real.max(ours) <= 3 * real.min(ours) + 1000, "{ours} bytes of output, not {real}");
            Ok(found)
        });
        Row { name: case.name, size: case.size, found }
    }

    /// The higher of the ratios at the two sizes.
    fn worst(&self, ratio: fn(&Pair) -> Option<f64>) -> Option<f64> {
        self.found.iter().flatten().filter_map(ratio).reduce(f64::max)
    }

    /// The worst ratio, as a multiple of its limit. A failure is worse than any.
    fn rank(&self) -> f64 {
        let share = |ratio, limit| self.worst(ratio).unwrap_or(0.0) / limit;
        if self.found.is_ok() {
            share(cpu, CPU_LIMIT).max(share(memory, MEMORY_LIMIT))
        } else {
            f64::INFINITY
        }
    }

    /// True if our CPU time grows over 2.5 times as fast as the real program's, and ends above it.
    fn grows(&self) -> bool {
        self.found.as_ref().is_ok_and(|[usual, large]| {
            let growth = |side: usize| large[side].cpu_millis.max(1.0) / usual[side].cpu_millis.max(1.0);
            cpu(large).is_some_and(|ratio| ratio > 1.0) && growth(1) > 2.5 * growth(0)
        })
    }
}

fn cpu([real, ours]: &Pair) -> Option<f64> {
    (real.cpu_millis.max(ours.cpu_millis) >= MIN_MILLIS).then(|| ours.cpu_millis / real.cpu_millis)
}

fn memory([real, ours]: &Pair) -> Option<f64> {
    let is_large = real.mebibytes.max(ours.mebibytes) >= MIN_MEBIBYTES;
    is_large.then(|| ours.mebibytes.max(0.0) / real.mebibytes.max(MIN_MEBIBYTES))
}

impl fmt::Display for Row {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "| {:<30} | {:>7} | ", self.name, self.size)?;
        let [usual, large] = match &self.found {
            Ok(found) => found,
            Err(error) => return write!(f, "FAILED: {error} |"),
        };
        let [cpu, large_cpu, memory, large_memory] = [cpu(usual), cpu(large), memory(usual), memory(large)]
            .map(|ratio| ratio.map_or("-".to_owned(), |ratio| format!("{ratio:.2}")));
        let (grows, [real, ours]) = (if self.grows() { "GROWS" } else { "" }, large);
        write!(f, "{cpu:>5} | {large_cpu:>7} | {memory:>5} | {large_memory:>7} | {grows:<5} | ")?;
        write!(f, "{:>10.0} {:>10.0} | ", real.cpu_millis, ours.cpu_millis)?;
        write!(f, "{:>7.0} {:>7.0} |", real.mebibytes, ours.mebibytes)
    }
}

/// The table with the worst row first, and a summary.
pub(super) fn sorted(mut rows: Vec<Row>) -> String {
    rows.sort_by(|a, b| b.rank().total_cmp(&a.rank()));
    let lines: String = rows.iter().map(|row| format!("{row}\n")).collect();
    let ratios: Vec<f64> = rows.iter().flat_map(|row| row.found.iter().flatten()).filter_map(cpu).collect();
    let above = |ratio, limit| rows.iter().filter(|row| row.worst(ratio) > Some(limit)).count();
    format!(
        "{HEADER}\n{lines}\nRatios are ours over the real program's; `-` is below {MIN_MILLIS} ms or \
         {MIN_MEBIBYTES} MiB. Memory is the peak above the idle process.\n\
         {} cases, median CPU ratio {:.2}. Above {CPU_LIMIT} for CPU: {}. Above {MEMORY_LIMIT} for memory: {}. \
         Growing faster: {}. Failed: {}.",
        rows.len(),
        median(&ratios, |ratio| *ratio),
        above(cpu, CPU_LIMIT),
        above(memory, MEMORY_LIMIT),
        rows.iter().filter(|row| row.grows()).count(),
        rows.iter().filter(|row| row.found.is_err()).count(),
    )
}

//! Counts the rows that a summary omits.

use std::collections::{BTreeMap, BTreeSet};

use super::rows::{Class, Row};

/// Gaps share a mark until this many rows have been shown after it, so that marks cannot fill the timeline.
const ROWS_PER_MARK: usize = 12;
/// The most kinds of delivered messages that a mark names.
const MAX_KINDS: usize = 3;

/// Returns the text of each mark, by the index of the first event that it stands for. A mark for a single row
/// would save nothing, so that row is kept instead. The rows of the `beginning` share no mark with later
/// ones.
pub(super) fn marks(rows: &[Row<'_>], kept: &mut [bool], beginning: usize) -> BTreeMap<usize, String> {
    let mut groups: Vec<Vec<usize>> = Vec::new();
    let mut shown = 0;
    for (index, is_kept) in kept.iter().enumerate() {
        match groups.last_mut() {
            _ if *is_kept => shown += 1,
            Some(group) if shown < ROWS_PER_MARK && (group[0] < beginning) == (index < beginning) => {
                group.push(index);
            }
            _ => {
                groups.push(vec![index]);
                shown = 0;
            }
        }
    }
    let mut marks = BTreeMap::new();
    for group in groups {
        let omitted: Vec<&Row<'_>> = group.iter().map(|index| &rows[*index]).collect();
        match omitted[..] {
            [only] if only.class != Class::InFlight => kept[group[0]] = true,
            _ => _ = marks.insert(omitted[0].event, describe(&omitted)),
        }
    }
    marks
}

fn describe(omitted: &[&Row<'_>]) -> String {
    let delivered = omitted.iter().filter(|row| row.class == Class::Delivered);
    let kinds: BTreeSet<&str> = delivered.map(|row| &*row.kind).collect();
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    for row in omitted {
        let name = match row.class {
            Class::Delivered if kinds.len() <= MAX_KINDS && row.kind.starts_with('`') => &row.kind,
            Class::Delivered => "message",
            Class::Delayed(_) => "delayed message",
            Class::Lost => "lost message",
            Class::InFlight => "in-flight message",
            Class::Request => "request",
            Class::Report => "report",
            Class::Save => "save",
            Class::Crash | Class::Restart | Class::Remark => unreachable!("faults are always shown"),
        };
        *counts.entry(name).or_default() += 1;
    }
    let counts = counts.into_iter().map(|(name, count)| {
        format!("{count} {name}{}", if count == 1 || name.ends_with('`') { "" } else { "s" })
    });
    format!("… omitted until {}: {}", omitted[omitted.len() - 1].at, counts.collect::<Vec<_>>().join(", "))
}

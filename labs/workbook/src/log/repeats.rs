//! Folds the lines that a process repeats, such as those of a connection that fails once a second.

use std::collections::BTreeMap;
use std::mem::discriminant;

use super::event::{Event, Replica};
use super::line::Line;
use super::reader::Entry;
use super::timestamp;

/// A repeated line is counted instead of stored if it follows within this many milliseconds.
const WINDOW: i64 = 90_000;

/// How many different lines can alternate in a loop.
const MAX_RUNS: usize = 16;

/// The length of `SS.mmm` at the end of a timestamp.
const SECONDS: usize = 6;

#[derive(Debug, Default)]
pub(super) struct Repeats {
    /// For each process, the indices of the entries that a repetition would extend.
    runs: BTreeMap<usize, Vec<usize>>,
    /// The latest warnings that were repetitions.
    recent: Vec<Recent>,
}

/// A line that can be counted again within the same minute, without being parsed.
#[derive(Debug)]
struct Recent {
    source: (String, String),
    message: String,
    /// The timestamp without its seconds, and the milliseconds from the entry's time to that minute.
    minute: (String, i64),
    entry: usize,
}

impl Repeats {
    /// Counts `entry` in an earlier one that it repeats. Returns false if it must be stored instead, at the
    /// end of `entries`. Any line that is not of a repeating kind ends the process's runs. This works in both
    /// directions of time.
    pub(super) fn count(&mut self, entry: &Entry, line: &Line<'_>, entries: &mut [Entry]) -> bool {
        let runs = self.runs.entry(entry.process).or_default();
        let same = runs.iter().copied().find(|index| is_same(&entries[*index], entry));
        let offset = same.and_then(|index| extend(&mut entries[index], entry));
        if let Some((index, offset)) = same.zip(offset) {
            self.remember(line, index, offset);
            return true;
        }

        self.recent.clear();
        let repeats = entry.event.repeats();
        // Another master or position begins another loop, or else the order of the two would be lost.
        let replaces = |index: &usize| match (&entries[*index].event, &entry.event) {
            (Event::Replica(old), Event::Replica(new)) => {
                matches!(new, Replica::Connecting { .. } | Replica::Request { .. })
                    && discriminant(old) == discriminant(new)
            }
            _ => false,
        };
        if !repeats || runs.iter().any(replaces) {
            runs.clear();
        }
        runs.retain(|index| Some(*index) != same);
        runs.extend(repeats.then_some(entries.len()));
        runs.drain(..runs.len().saturating_sub(MAX_RUNS));
        false
    }

    fn remember(&mut self, line: &Line<'_>, entry: usize, offset: i64) {
        let Some((minute, millis)) = split_seconds(line.timestamp).filter(|_| line.is_warning) else {
            return;
        };
        self.recent.retain(|recent| recent.entry != entry);
        self.recent.drain(..self.recent.len().saturating_sub(MAX_RUNS));
        self.recent.push(Recent {
            source: (line.prefix.to_owned(), line.pid.to_owned()),
            message: line.message.to_owned(),
            minute: (minute.to_owned(), offset - millis),
            entry,
        });
    }

    /// Counts a raw line that repeats a recent warning. A flood of them must be as fast as routine lines.
    pub(super) fn count_recent(&self, line: &Line<'_>, entries: &mut [Entry]) -> bool {
        let Some((minute, millis)) = split_seconds(line.timestamp) else { return false };
        for Recent { source: (prefix, pid), message, minute: (own, start), entry } in &self.recent {
            let is_same_source =
                own == minute && pid == line.pid && prefix == line.prefix && start + millis >= 0;
            let is_same_warning =
                || entries[*entry].event == Event::Warning && match_without_digits(message, line.message);
            if is_same_source && (message == line.message || is_same_warning()) {
                let entry = &mut entries[*entry];
                (entry.count, entry.span) = (entry.count + 1, entry.span.max(start + millis));
                return true;
            }
        }
        false
    }
}

/// Splits `… 20:00:07.250` into its minute and 7250.
fn split_seconds(timestamp: &str) -> Option<(&str, i64)> {
    let (minute, seconds) = timestamp.split_at_checked(timestamp.len().checked_sub(SECONDS)?)?;
    let [tens, ones, b'.', first, second, third] = *seconds.as_bytes() else { return None };
    let digit = |byte: u8| i64::from(byte.wrapping_sub(b'0'));
    Some((
        minute,
        digit(tens) * 10_000 + digit(ones) * 1000 + digit(first) * 100 + digit(second) * 10 + digit(third),
    ))
}

/// Warnings count as the same if only their numbers differ, such as a client's port.
fn is_same(one: &Entry, other: &Entry) -> bool {
    one.event == other.event
        && (one.event != Event::Warning || match_without_digits(one.message(), other.message()))
}

/// Whether two texts are the same without their digits. This is a plain loop, like those in `line`.
fn match_without_digits(one: &str, other: &str) -> bool {
    let (mut one, mut other) = (one.as_bytes(), other.as_bytes());
    loop {
        match (one, other) {
            ([first, rest @ ..], [second, others @ ..]) if *first == *second => (one, other) = (rest, others),
            ([b'0'..=b'9', rest @ ..], _) => one = rest,
            (_, [b'0'..=b'9', others @ ..]) => other = others,
            _ => return one.is_empty() && other.is_empty(),
        }
    }
}

/// Adds a repetition to the `first` entry if it is close enough, and returns its distance from that entry.
fn extend(first: &mut Entry, entry: &Entry) -> Option<i64> {
    let [start, time] = timestamp::wall_times(&[first.timestamp, entry.timestamp])[..] else { return None };
    let offset = time - start;
    if !(-WINDOW..=first.span + WINDOW).contains(&offset) {
        return None;
    }
    first.count += 1;
    first.span = first.span.max(offset) - offset.min(0);
    if offset < 0 {
        (first.timestamp, first.text) = (entry.timestamp, entry.text.clone());
        first.message_start = entry.message_start;
    }
    Some(offset.max(0))
}

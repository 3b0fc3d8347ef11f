//! Puts what several nodes agree on, and what one node repeats, into one row.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use super::messages::Kind;
use super::timeline::{Step, Timeline};
use super::timestamp::duration;

/// Nodes agree if they log the same within this many milliseconds.
const AGREEMENT: i64 = 1500;

/// How many earlier rows are compared with a step.
const REACH: usize = 30;

/// A longer list of nodes is replaced by their number.
const MAX_SUBJECT: usize = 24;

#[derive(Debug)]
pub(super) struct Row<'t> {
    pub(super) first: &'t Step,
    subjects: Vec<&'t str>,
    /// How often the first subject has logged it, and the time of the last line.
    count: u64,
    end: i64,
}

impl Row<'_> {
    /// Such as `node-0, 1, 4`.
    pub(super) fn subject(&self) -> String {
        let mut names = self.subjects.clone();
        names.sort_unstable();
        let stem = names[0].trim_end_matches(|ch: char| ch.is_ascii_digit());
        let number = |name: &'_ str| {
            name.strip_prefix(stem)
                .filter(|rest| stem.ends_with('-') && rest.parse::<u32>().is_ok())
                .map(str::to_owned)
        };
        let others = names[1..].iter().map(|name| number(name).unwrap_or(name.to_string()));
        let list = Vec::from_iter([names[0].to_owned()].into_iter().chain(others)).join(", ");
        if names.len() > 1 && list.len() > MAX_SUBJECT { format!("{} nodes", names.len()) } else { list }
    }

    /// The text without the number of repetitions.
    pub(super) fn action(&self) -> String {
        let (s, es) = if self.subjects.len() == 1 { ("s", "es") } else { ("", "") };
        self.first.row.replace("{s}", s).replace("{es}", es)
    }

    pub(super) fn text(&self) -> String {
        match self.count {
            1 => self.action(),
            count => format!("{} ({count} times in {})", self.action(), duration(self.end - self.first.time)),
        }
    }

    /// How much the account needs this row: 0 for a detail, and 2 for a cause or a result.
    pub(super) fn importance(&self) -> u8 {
        use Kind::*;
        match self.first.kind() {
            Some(
                Detail | ReplicaLost | ConnectFailed | PeerDown | PeerUp | RetryDelay | ClusterDown
                | ClusterUp,
            ) => 0,
            Some(Fault | Repair | Manual | Won | MasterMode | Obstacle | Request | Asked | Diverged) => 2,
            _ => 1 + u8::from(self.first.is_demotion()),
        }
    }
}

/// Whether a line after this one reports a new failure, although its text is the same as before.
fn is_new_attempt(step: &Step) -> bool {
    matches!(step.kind(), Some(Kind::Start | Kind::MasterLost | Kind::Election | Kind::Attempt))
}

pub(super) fn merge<'t>(steps: impl IntoIterator<Item = &'t Step>) -> Vec<Row<'t>> {
    let mut rows: Vec<Row<'t>> = Vec::new();
    for step in steps.into_iter().filter(|step| !step.row.is_empty()) {
        let (subject, repeats) = (step.subject.as_str(), step.kind().is_some_and(Kind::repeats));
        // A vote is in the logs of both the voter and the candidate.
        let is_vote = matches!(step.kind(), Some(Kind::LeaderVote | Kind::VoteReceived));
        let mut has_moved_on = false;
        let same = rows.iter_mut().rev().take(REACH).find(|row| {
            let has_subject = row.subjects.contains(&subject);
            let is_same = row.first.row == step.row
                && match has_subject {
                    true => is_vote || (repeats && !has_moved_on),
                    false => step.time - row.first.time <= AGREEMENT && (is_vote || !has_moved_on),
                };
            has_moved_on |= has_subject && is_new_attempt(row.first);
            is_same
        });
        match same {
            Some(row) if !row.subjects.contains(&subject) => row.subjects.push(subject),
            Some(row) if repeats && row.subjects[0] == subject => {
                (row.count, row.end) = (row.count + step.entry.count, step.end());
            }
            Some(_) => {}
            None => rows.push(Row {
                first: step,
                subjects: vec![subject],
                count: step.entry.count,
                end: step.end(),
            }),
        }
    }
    rows
}

/// A row for a display that follows the logs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Change {
    /// On the clock of [`now`](super::now).
    pub time: i64,
    /// Such as `node-0, 1: vote for node-3 in epoch 7`.
    pub text: String,
}

/// The lines that such a display has already reported.
#[derive(Debug, Default)]
pub struct Seen(BTreeSet<(i64, String, String)>);

impl Timeline {
    /// The rows for the lines within `times` that have not been seen yet.
    pub fn changes(&self, times: Range<i64>, seen: &mut Seen) -> Vec<Change> {
        let steps = self.steps.iter().filter(|step| times.contains(&step.time) && !step.row.is_empty());
        let mut attempts = BTreeMap::new();
        let rows = merge(steps.filter(|step| {
            let attempt = attempts.entry(&step.subject).or_insert(times.start);
            if is_new_attempt(step) {
                *attempt = step.time;
            }
            // A line that repeats is reported once in each attempt.
            let repeats = step
                .kind()
                .is_some_and(|kind| kind.repeats() && kind != Kind::Request && kind != Kind::Connecting);
            seen.0.insert((
                if repeats { *attempt } else { step.time },
                step.subject.clone(),
                step.row.clone(),
            ))
        }));
        let change = |row: Row<'_>| Change {
            time: row.first.time,
            text: format!("{}: {}", row.subject(), row.action()),
        };
        rows.into_iter().map(change).collect()
    }
}

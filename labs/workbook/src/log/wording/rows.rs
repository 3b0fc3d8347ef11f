//! Puts what several nodes agree on, and what one node repeats, into one row.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use super::phrases::{self, Phrase};
use crate::log::context::RoleChange;
use crate::log::event::{Cluster, Event, Master, Replica, Sentinel, Server};
use crate::log::identity::Node;
use crate::log::timeline::{Step, Timeline};
use crate::log::timestamp::duration;

/// Nodes agree if they log the same within this many milliseconds.
const AGREEMENT: i64 = 1500;

/// How many earlier rows are compared with a step.
const REACH: usize = 30;

/// A longer list of nodes is replaced by their number.
const MAX_SUBJECT: usize = 24;

pub(super) struct Row<'t> {
    pub(super) first: &'t Step,
    phrase: &'t Phrase,
    subjects: Vec<&'t Option<Node>>,
    /// How often the first subject has logged it, and the time of the last line.
    count: u64,
    end: i64,
}

impl Row<'_> {
    /// Such as `node-0, 1, 4`.
    pub(super) fn subject(&self) -> String {
        let mut names = Vec::from_iter(self.subjects.iter().map(|node| super::replica_name(node.as_ref())));
        names.sort_unstable();
        let stem = names[0].trim_end_matches(|ch: char| ch.is_ascii_digit());
        let shorten = |name: &String| {
            let number =
                name.strip_prefix(stem).filter(|rest| stem.ends_with('-') && rest.parse::<u32>().is_ok());
            number.unwrap_or(name).to_owned()
        };
        let list =
            Vec::from_iter([names[0].clone()].into_iter().chain(names[1..].iter().map(shorten))).join(", ");
        if names.len() > 1 && list.len() > MAX_SUBJECT { format!("{} nodes", names.len()) } else { list }
    }

    /// The text without the number of repetitions.
    pub(super) fn action(&self) -> &str {
        if self.subjects.len() == 1 { &self.phrase.singular } else { &self.phrase.plural }
    }

    pub(super) fn text(&self) -> String {
        match self.count {
            1 => self.action().to_owned(),
            count => format!("{} ({count} times in {})", self.action(), duration(self.end - self.first.time)),
        }
    }

    /// How much the account needs this row: 0 for a detail, and 2 for a cause or a result.
    pub(super) fn importance(&self) -> u8 {
        use {Cluster as C, Sentinel as S};
        match self.first.event() {
            _ if matches!(
                self.first.context.change,
                Some(RoleChange::Promoted(_) | RoleChange::Demoted(_))
            ) =>
            {
                2
            }
            event if event.is_manual_failover() => 2,
            Event::Action(_) | Event::Server(Server::Fatal) => 2,
            Event::Replica(Replica::Request { .. } | Replica::Rejected { .. }) => 2,
            Event::Master(Master::Asked { .. } | Master::Answered(_)) => 2,
            Event::Cluster(C::Stalled(_) | C::Denied { .. })
            | Event::Sentinel(S::Aborted { .. } | S::Tilt) => 2,
            Event::Master(Master::LinkLost { .. }) | Event::Replica(Replica::ConnectFailed { .. }) => 0,
            Event::Cluster(
                C::Down | C::Up | C::Cleared { .. } | C::Scheduled { .. } | C::Migrating { .. },
            ) => 0,
            Event::Sentinel(
                S::PeerDown { .. } | S::PeerUp { .. } | S::RetryDelay { .. } | S::Rebooted(_),
            ) => 0,
            Event::Sentinel(S::Converting { .. } | S::Repointing { .. } | S::TiltOver) => 0,
            _ => 1,
        }
    }
}

/// Whether a line after this one reports a new failure, although its text is the same as before.
fn is_new_attempt(step: &Step) -> bool {
    matches!(
        step.event(),
        Event::Server(Server::Start)
            | Event::Replica(Replica::LinkLost)
            | Event::Cluster(Cluster::Election { .. })
            | Event::Sentinel(Sentinel::Attempt(_))
    )
}

pub(super) fn merge<'t>(steps: impl IntoIterator<Item = (&'t Step, &'t Phrase)>) -> Vec<Row<'t>> {
    let mut rows: Vec<Row<'t>> = Vec::new();
    for (step, phrase) in steps {
        let (subject, repeats) = (&phrase.subject, phrase.repeats);
        // A vote is in the logs of both the voter and the candidate.
        let is_vote =
            matches!(step.event(), Event::Sentinel(Sentinel::Vote { .. } | Sentinel::VoteReceived { .. }));
        let is_promotion = matches!(step.context.change, Some(RoleChange::Promoted(_)));
        let mut has_moved_on = false;
        let same = rows.iter_mut().rev().take(REACH).find(|row| {
            let has_subject = row.subjects.contains(&subject);
            let is_same = row.phrase.singular == phrase.singular
                && match has_subject {
                    true => is_vote || (repeats && !has_moved_on),
                    false => {
                        step.time - row.first.time <= AGREEMENT && (is_vote || !has_moved_on) && !is_promotion
                    }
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
                phrase,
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
    /// On the clock of [`now`](crate::log::now).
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
        let phrases = phrases::of(self);
        let steps = self.steps.iter().zip(&phrases).filter(|(step, _)| times.contains(&step.time));
        let mut attempts = BTreeMap::new();
        let rows = merge(steps.filter_map(|(step, phrase)| Some((step, phrase.as_ref()?))).filter(
            |(step, phrase)| {
                let attempt = attempts.entry(&phrase.subject).or_insert(times.start);
                if is_new_attempt(step) {
                    *attempt = step.time;
                }
                // A line that repeats is reported once in each attempt.
                let time = if phrase.repeats { *attempt } else { step.time };
                seen.0.insert((time, super::replica_name(phrase.subject.as_ref()), phrase.singular.clone()))
            },
        ));
        let change = |row: Row<'_>| Change {
            time: row.first.time,
            text: format!("{}: {}", row.subject(), row.action()),
        };
        rows.into_iter().map(change).collect()
    }
}

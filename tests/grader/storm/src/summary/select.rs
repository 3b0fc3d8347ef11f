//! Selects the rows that a summary shows.

use std::collections::{BTreeMap, BTreeSet};

use super::repeats::{Likeness, changes, series};
use super::rows::{Class, Row};
use super::{Facts, beginning};

/// With more rows than this, a summary omits the members that are not affected.
const SHORT: usize = 40;
/// If it still has more rows than this, it ignores counters and clocks.
const MEDIUM: usize = 60;
/// If it still has more rows than this, it folds each busy series into its first row and its last changes.
const LONG: usize = 100;
/// Up to this many delayed or copied messages are all shown. A fault that delays more has caught routine
/// traffic, so they are folded like other messages, in series of their own.
const FEW_DELAYS: usize = 40;
/// In a larger group, it does not matter with which of the other members an affected one exchanges a message.
const SMALL_GROUP: usize = 8;

/// For each row, whether it is shown. Folds no more than is needed, except among the rows of the `beginning`.
pub(super) fn select(rows: &[Row<'_>], facts: &Facts, members: usize, beginning: usize) -> Vec<bool> {
    let count = |kept: &[bool]| kept.iter().filter(|is_kept| **is_kept).count();
    let violation: Vec<usize> =
        (0..rows.len()).filter(|at| facts.violation.contains(&rows[*at].event)).collect();
    let needed: Vec<usize> = (0..rows.len()).filter(|at| facts.needed.contains(&rows[*at].event)).collect();
    let landmarks = Landmarks { violation: &violation, needed: &needed, beginning };
    let kept = Selector::new(rows, landmarks, BTreeSet::new(), members).select(Likeness::Text);
    if count(&kept) <= SHORT {
        return kept;
    }
    let mut affected: BTreeSet<&str> = facts.about.iter().map(String::as_str).collect();
    if members > SMALL_GROUP {
        affected.extend(violation.iter().map(|at| rows[*at].member));
    }
    let selector = Selector::new(rows, landmarks, affected, members);
    let mut attempts = [(Likeness::Text, MEDIUM), (Likeness::ExceptCounters, LONG)].into_iter();
    attempts
        .find_map(|(likeness, limit)| Some(selector.select(likeness)).filter(|kept| count(kept) <= limit))
        .unwrap_or_else(|| selector.select(Likeness::Kind))
}

#[derive(Clone, Copy)]
struct Landmarks<'a> {
    /// The rows of the violation.
    violation: &'a [usize],
    /// The rows that the failure needs.
    needed: &'a [usize],
    /// The number of rows in the healthy beginning.
    beginning: usize,
}

struct Selector<'a> {
    rows: &'a [Row<'a>],
    landmarks: Landmarks<'a>,
    /// The members whose rows are shown. Empty for all.
    affected: BTreeSet<&'a str>,
    series: Vec<Vec<usize>>,
    /// For each row, whether it is a change when whole texts are compared.
    is_new: Vec<bool>,
}

impl<'a> Selector<'a> {
    fn new(
        rows: &'a [Row<'a>],
        landmarks: Landmarks<'a>,
        affected: BTreeSet<&'a str>,
        members: usize,
    ) -> Self {
        let series = series(rows, &|member| {
            members <= SMALL_GROUP || affected.is_empty() || affected.contains(member)
        });
        let is_new = changes(rows, &series, Likeness::Text);
        Selector { rows, landmarks, affected, series, is_new }
    }

    fn select(&self, likeness: Likeness) -> Vec<bool> {
        let mut kept = changes(self.rows, &self.series, likeness);
        self.keep_last_changes(&mut kept);
        beginning::omit_routine(self.rows, self.landmarks.beginning, &mut kept);
        self.keep_last_news_before_crashes(&mut kept);
        for (row, is_kept) in self.rows.iter().zip(&mut kept) {
            *is_kept &= self.is_relevant(row);
        }
        self.landmarks.needed.iter().for_each(|row| kept[*row] = true);
        self.keep_replies(&mut kept);
        self.keep_violation(&mut kept);
        self.keep_faults(&mut kept);
        self.complete_calls(&mut kept);
        kept
    }

    fn is_relevant(&self, row: &Row<'_>) -> bool {
        self.affected.is_empty()
            || self.affected.contains(row.member)
            || self.affected.contains(row.from)
            || matches!(row.class, Class::Request | Class::Delayed(_))
    }

    /// Keeps the last new message that a member received before it crashed, which it may have forgotten to
    /// save.
    fn keep_last_news_before_crashes(&self, kept: &mut [bool]) {
        let mut received = BTreeMap::new();
        for (index, row) in self.rows.iter().enumerate() {
            // In the beginning, the latest repetition of that message stands for it.
            let repeats_news = index < self.landmarks.beginning
                && received.get(row.member).is_some_and(|news: &usize| self.rows[*news].text == row.text);
            if row.is_arrival() && (self.is_new[index] || repeats_news) {
                received.insert(row.member, index);
            } else if row.class == Class::Crash
                && let Some(last) = received.remove(row.member)
            {
                kept[last] = true;
            }
        }
    }

    /// Keeps the last change of each series before each event of the violation.
    fn keep_last_changes(&self, kept: &mut [bool]) {
        for series in &self.series {
            for end in self.landmarks.violation {
                if let Some(last) = series.iter().rfind(|at| *at < end && self.is_new[**at]) {
                    kept[*last] = true;
                }
            }
        }
    }

    /// Keeps the reply to each kept message. A bare `Vote` always has the same text, but it is no repeat
    /// if it answers a new request. A reply that is lost is kept too, or the member would seem not to answer.
    fn keep_replies(&self, kept: &mut [bool]) {
        // Go backwards, so that replies to replies are not kept without end.
        for (index, row) in
            self.rows.iter().enumerate().rev().filter(|(_, row)| row.is_arrival() || row.class == Class::Lost)
        {
            kept[index] |=
                row.trigger.is_some_and(|trigger| kept[trigger] && self.rows[trigger].from == row.member)
                    && self.is_relevant(row);
        }
    }

    /// Keeps the events of the violation, and the last messages that their members had received by then.
    fn keep_violation(&self, kept: &mut [bool]) {
        for end in self.landmarks.violation {
            kept[*end] = true;
            for last in self.series.iter().filter_map(|series| series.iter().rfind(|at| *at < end)) {
                let row = &self.rows[*last];
                let is_affected = row.member == self.rows[*end].member || self.affected.contains(row.member);
                kept[*last] |= row.is_message() && is_affected;
            }
        }
    }

    /// Keeps each fault, the messages that it delayed, and the last save before each crash.
    fn keep_faults(&self, kept: &mut [bool]) {
        let is_delayed = |row: &Row<'_>| matches!(row.class, Class::Delayed(_));
        let has_few_delays = self.rows.iter().filter(|row| is_delayed(row)).count() <= FEW_DELAYS;
        let mut saves = BTreeMap::new();
        for (index, row) in self.rows.iter().enumerate() {
            kept[index] |= matches!(row.class, Class::Crash | Class::Restart | Class::Remark);
            match row.class {
                Class::Delayed(_) => kept[index] |= has_few_delays,
                Class::Save => _ = saves.insert(row.member, index),
                Class::Crash => saves.remove(row.member).into_iter().for_each(|save| kept[save] = true),
                _ => {}
            }
        }
    }

    /// Adds the trigger of each kept row, and then the new saves and reports of each kept trigger.
    /// Otherwise a member would seem to act without a reason, or to reply without saving.
    fn complete_calls(&self, kept: &mut [bool]) {
        // A trigger precedes its effects, so this pass does not go on to the trigger's own trigger.
        for (index, row) in self.rows.iter().enumerate() {
            if let Some(trigger) = row.trigger.filter(|_| kept[index] && row.class != Class::Lost) {
                kept[trigger] |= self.is_relevant(&self.rows[trigger]);
            }
        }
        for (index, row) in self.rows.iter().enumerate() {
            let Some(trigger) = row.trigger.filter(|trigger| kept[*trigger]) else { continue };
            // A crash voids a member's earlier reports.
            let is_new = self.is_new[index] || self.rows[trigger].class == Class::Restart;
            kept[index] |= is_new && !row.is_message() && self.is_relevant(row);
        }
    }
}

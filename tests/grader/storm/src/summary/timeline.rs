//! Lays out a summary as the rows of a verdict.
//!
//! A crash or a restart shares a row with its note. In a long timeline, so do the members that take the same
//! step at nearly the same time, such as the receivers of a broadcast. That omits no step, and keeps the
//! order of each member's steps. A save that would wrap loses the end that it shares with the member's
//! previous one.

use std::collections::BTreeMap;

use core_types::Millis;
use trace::{Kind, Trace};

use super::{BEFORE, LOADS};

/// A timeline with more rows than this does not fit on a screen, so equal steps share a row.
const SHORT: usize = 30;
/// The steps in one row are at most this far apart, which is the variation of a link without faults.
const JITTER: Millis = Millis(5);
/// The most members on one side of a row.
const MAX_MEMBERS: usize = 4;
/// The longest note that fits in a row, beside a time and a member.
const NOTE_BYTES: usize = 66;

#[derive(PartialEq, Eq)]
enum Step<'a> {
    /// A message, and the reason if it is lost.
    Message(&'a str, Option<&'a str>),
    State(String),
    Note(String),
    /// An event of the whole group, a bare crash or a bare restart.
    Other(&'a Kind),
}

struct Row<'a> {
    /// The index of its first event.
    event: usize,
    at: Millis,
    step: Step<'a>,
    /// The senders of a message, and when the first one sent it.
    senders: Vec<&'a str>,
    sent_at: Millis,
    /// The members at which the step happens.
    members: Vec<&'a str>,
    /// Whether no step may move past this row or into it, because it is a fault or has a mark.
    is_fixed: bool,
}

impl<'a> Row<'a> {
    fn involves(&self, member: &str) -> bool {
        self.members.contains(&member) || self.senders.contains(&member)
    }

    /// A request stays in place, because another member's report may have caused it.
    fn may_move(&self) -> bool {
        match &self.step {
            Step::Message(..) | Step::Note(_) => true,
            Step::State(label) => label.starts_with("reports "),
            Step::Other(_) => false,
        }
    }

    /// Adds `next` to this row, if it is the same step and independent of the rows `between` the two.
    fn absorb(&mut self, next: &Row<'a>, between: &[Row<'a>]) -> bool {
        let is_free = |member: &str| !between.iter().any(|row| row.involves(member));
        let member = next.members[0];
        if self.step != next.step || !is_free(member) {
            return false;
        }
        let (side, added) = match next.senders[..] {
            [sender] if self.members == next.members && is_free(sender) => (&mut self.senders, sender),
            [_] if self.sent_at != next.sent_at => return false,
            _ if self.senders == next.senders => (&mut self.members, member),
            _ => return false,
        };
        let fits = side.len() < MAX_MEMBERS && !side.contains(&added);
        side.extend(fits.then_some(added));
        fits
    }

    fn write(self, trace: &mut Trace) {
        let (from, host, id) = (names(&self.senders), names(&self.members), self.event as u64);
        let kind = match self.step {
            Step::Message(label, lost) => {
                trace.push(self.at, Kind::Send { id, from, to: host, label: label.into() });
                lost.map_or(Kind::Receive { id }, |why| Kind::Drop { id, why: why.into() })
            }
            Step::State(label) => Kind::State { host, label },
            Step::Note(label) => Kind::Note { host: Some(host), label },
            Step::Other(kind) => kind.clone(),
        };
        trace.push(self.at, kind);
    }
}

/// Several members are put in braces. A first word that all of them have is written once: `node {0, 3}`.
fn names(members: &[&str]) -> String {
    let [first, _, ..] = members else { return members.concat() };
    let word = &first[..first.find(' ').map_or(0, |space| space + 1)];
    let word = if members.iter().all(|member| member.starts_with(word)) { word } else { "" };
    let rest: Vec<&str> = members.iter().map(|member| &member[word.len()..]).collect();
    format!("{word}{{{}}}", rest.join(", "))
}

/// The rows of a summary, each with the index of its first event. A `marked` event has a row of its own.
pub(crate) fn timeline(summary: &Trace, marked: &[usize]) -> Vec<(usize, String)> {
    let mut rows = rows(summary, marked);
    if rows.len() > SHORT {
        for row in std::mem::take(&mut rows) {
            let is_near = |earlier: &&Row<'_>| !earlier.is_fixed && row.at.since(earlier.at) <= JITTER;
            let first = rows.len() - rows.iter().rev().take_while(is_near).count();
            let is_absorbed = !row.is_fixed
                && row.may_move()
                && (first..rows.len()).any(|index| {
                    let (earlier, between) = rows.split_at_mut(index + 1);
                    earlier[index].absorb(&row, between)
                });
            rows.extend((!is_absorbed).then_some(row));
        }
        abridge_saves(&mut rows);
    }
    let events: Vec<usize> = rows.iter().map(|row| row.event).collect();
    let mut text = Trace { hosts: summary.hosts.clone(), ..Trace::default() };
    rows.into_iter().for_each(|row| row.write(&mut text));
    events.into_iter().zip(text.text_lines()).collect()
}

/// Replaces the end of a long save with `…`, if the previous save of each of the row's members ends alike.
fn abridge_saves(rows: &mut [Row<'_>]) {
    let mut saved: BTreeMap<&str, String> = BTreeMap::new();
    for Row { step, members, .. } in rows {
        let Step::Note(label) = step else { continue };
        if !label.starts_with("saves ") {
            continue;
        }
        let previous: Vec<_> = members.iter().map(|member| saved.insert(member, label.clone())).collect();
        let cuts = label.match_indices(", ").map(|(index, _)| index);
        if let Some(cut) = cuts.take_while(|cut| cut + 3 <= NOTE_BYTES).last()
            && label.len() > NOTE_BYTES
            && previous.iter().all(|save| save.as_ref().is_some_and(|save| save.ends_with(&label[cut..])))
        {
            label.replace_range(cut.., ", …");
        }
    }
}

fn rows<'a>(summary: &'a Trace, marked: &[usize]) -> Vec<Row<'a>> {
    let (mut rows, mut sent): (Vec<Row<'a>>, _) = (Vec::new(), BTreeMap::new());
    for (index, event) in summary.events.iter().enumerate() {
        let mut row = Row {
            event: index,
            at: event.at,
            step: Step::Other(&event.kind),
            senders: Vec::new(),
            sent_at: event.at,
            members: Vec::new(),
            is_fixed: marked.contains(&index),
        };
        match &event.kind {
            // A message has its row where it arrives or is lost.
            Kind::Send { id, from, to, label } => {
                sent.insert(id, (event.at, from, to, label));
                continue;
            }
            Kind::Receive { id } | Kind::Drop { id, .. } => {
                let Some((at, from, to, label)) = sent.remove(id) else { continue };
                let lost = if let Kind::Drop { why, .. } = &event.kind { Some(why.as_str()) } else { None };
                (row.step, row.sent_at) = (Step::Message(label, lost), at);
                (row.senders, row.members) = (vec![from.as_str()], vec![to.as_str()]);
            }
            Kind::State { host, label } => {
                (row.step, row.members) = (Step::State(label.clone()), vec![host.as_str()]);
            }
            Kind::Note { host: Some(host), label } => {
                let fault = match rows.last().map(|last| &last.step) {
                    Some(Step::Other(Kind::Down { .. })) if label.starts_with(BEFORE) => Some("crashes"),
                    Some(Step::Other(Kind::Up { .. })) if label.starts_with(LOADS) => {
                        Some("starts again and")
                    }
                    _ => None,
                };
                if let Some((fault, last)) = fault.zip(rows.last_mut()) {
                    (last.step, last.members) =
                        (Step::State(format!("*** {fault} {label} ***")), vec![host.as_str()]);
                    continue;
                }
                (row.step, row.members) = (Step::Note(label.clone()), vec![host.as_str()]);
            }
            Kind::Note { label, .. } if label.starts_with('…') => {}
            _ => row.is_fixed = true,
        }
        rows.push(row);
    }
    rows
}

//! Finds the healthy beginning of a run, and the routine messages in it.

use std::collections::BTreeMap;

use super::rows::{Class, Row};
use super::{Facts, STORM_IS_OVER};

/// A message is routine if its link carries the same text this often in the run, like a heartbeat.
const SAME_TEXT: usize = 3;
/// It is also routine if its link carries its kind this often in the beginning, like a numbered heartbeat.
const SAME_KIND: usize = 6;

/// The number of rows before the first fault, request, needed event or event of the violation.
///
/// It is 0 if no fault, request or needed event precedes the end of the storm. The design then fails by
/// itself, so there is no reason to think that it began well.
pub(super) fn length(rows: &[Row<'_>], facts: &Facts) -> usize {
    let is_disturbance = |row: &Row<'_>| {
        matches!(row.class, Class::Request | Class::Crash)
            || row.class == Class::Remark && !facts.violation.contains(&row.event)
            || facts.needed.contains(&row.event)
    };
    let Some(first) = rows.iter().position(is_disturbance) else { return 0 };
    if rows[first].text == STORM_IS_OVER {
        return 0;
    }
    rows[..first].iter().position(|row| facts.violation.contains(&row.event)).unwrap_or(first)
}

/// Omits the routine messages among the first `length` rows. If only one member sends a kind unprompted,
/// the last of these is shown, because it tells who leads. Saves, reports and rare messages, such as the
/// votes of an election, stay as they are: a later fault may reveal a mistake in them.
pub(super) fn omit_routine(rows: &[Row<'_>], length: usize, kept: &mut [bool]) {
    if length == 0 {
        return;
    }
    let messages = || rows.iter().enumerate().filter(|(_, row)| row.is_message());
    let (mut texts, mut kinds) = (BTreeMap::new(), BTreeMap::new());
    for (index, row) in messages() {
        if index < length {
            *kinds.entry((row.from, row.member, &*row.kind)).or_insert(0) += 1;
            *texts.entry((row.from, row.member, row.text)).or_insert(0) += 1;
        } else if let Some(count) = texts.get_mut(&(row.from, row.member, row.text)) {
            *count += 1;
        }
    }

    let mut shown_kinds: Vec<&str> = Vec::new();
    for (index, row) in messages().rev().filter(|(index, _)| *index < length) {
        let is_routine = texts[&(row.from, row.member, row.text)] >= SAME_TEXT
            || kinds[&(row.from, row.member, &*row.kind)] >= SAME_KIND;
        if !is_routine {
            continue;
        }
        kept[index] = false;
        if row.is_arrival() && row.trigger.is_none() && !shown_kinds.contains(&&*row.kind) {
            shown_kinds.push(&row.kind);
            kept[index] = kinds.keys().all(|(from, _, kind)| *kind != row.kind || *from == row.from);
        }
    }
}

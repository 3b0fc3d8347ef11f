//! Draws an incident's rows, and chooses which to leave out if the screen is too small.

use std::collections::{BTreeMap, BTreeSet};

use colored::Colorize;

use super::rows::Row;
use super::text::by_count;
use crate::analyse::{Step, Timeline};
use crate::read::{Cluster, Event, Master, Replica, Sentinel, Server, date};

/// The essential rows of other people's logs may take this many lines, even if the screen has less room.
const MAX_ESSENTIAL: usize = 30;

/// After this many different warnings that begin with the same words, the others are a flood.
const MAX_ALIKE: usize = 3;

/// How much an account needs a row.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Importance {
    Detail,
    Progress,
    /// A request or an obstacle that explains the outcome.
    Explanation,
    /// The first occurrence of a failure or of a warning, or a recovery.
    Essential,
    /// A change of roles, or what has brought it about.
    Turning,
}

/// Draws the rows, with times since `start`, in `room` lines. Without `room`, it draws all of them.
pub(crate) fn draw(
    timeline: &Timeline,
    rows: &[Row<'_>],
    start: i64,
    columns: Option<usize>,
    room: Option<usize>,
) -> Vec<String> {
    let spans_days = rows.last().is_some_and(|last| date(last.first.time).date() != date(start).date());
    let time = |row: &Row<'_>| match timeline.is_local {
        true => format!("{:5.1} s", (row.first.time - start) as f64 / 1000.0),
        false if spans_days => date(row.first.time).format("%d %b %H:%M:%S%.3f").to_string(),
        false => date(row.first.time).format("%H:%M:%S%.3f").to_string(),
    };
    let time_width = rows.iter().map(|row| time(row).len()).max().unwrap_or(0);
    let width = rows.iter().map(|row| terminal::width(&row.subject())).max().unwrap_or(0);
    let indent = time_width + width + 4;
    let columns = columns.map_or(usize::MAX, |columns| columns.saturating_sub(indent + 2).max(20));

    let mut drawn = Vec::new();
    for row in rows {
        let mut head = format!("{:>time_width$}  {:width$}  ", time(row), row.subject());
        let mut lines = Vec::new();
        for line in terminal::wrap(&row.text(), columns) {
            lines.push(format!("{head:indent$}{line}"));
            head.clear();
        }
        drawn.push(lines);
    }
    match room {
        Some(room) => cut(timeline, drawn, &importances(rows), room),
        None => drawn.concat(),
    }
}

/// Leaves out the least important rows first, from the middle. Each row has one or more lines.
fn cut(
    timeline: &Timeline,
    mut rows: Vec<Vec<String>>,
    importances: &[Importance],
    room: usize,
) -> Vec<String> {
    let mut height: usize = rows.iter().map(Vec::len).sum();
    if height <= room {
        return rows.concat();
    }
    let mut order: Vec<usize> = (0..rows.len()).collect();
    order.sort_by_key(|index| (importances[*index], index.abs_diff(rows.len() / 2)));

    let mut omitted = 0;
    for index in order {
        // A reader who has caused the incident needs one screen, but an operator needs the evidence.
        let is_evidence = importances[index] >= Importance::Essential && !timeline.is_local;
        // The note below takes a line too.
        if height < room || (is_evidence && height < MAX_ESSENTIAL) {
            break;
        }
        height -= std::mem::take(&mut rows[index]).len();
        omitted += 1;
    }
    if omitted > 0 {
        let noun = by_count(omitted, "row", "rows");
        rows.push(vec![format!("({omitted} more {noun}; to see them, add --all)").dimmed().to_string()]);
    }
    rows.concat()
}

/// The importance of each row, given those before it.
fn importances(rows: &[Row<'_>]) -> Vec<Importance> {
    let mut warnings = BTreeSet::new();
    let mut alike = BTreeMap::<Vec<&str>, usize>::new();
    let mut importances = Vec::new();
    let mut has_failover = false;
    for row in rows {
        let event = row.first.event();
        has_failover |= row.first.is_promotion() || matches!(event, Event::Sentinel(Sentinel::Switch { .. }));
        let is_warning = event.is_warning()
            || (event.is_verbatim() && !event.is_fatal())
            || matches!(event, Event::Replica(Replica::LinkFailed(_)));
        // After a failover, a sentinel's order only completes it. Without one, the order is the cause.
        importances.push(if event.ordered_node().is_some() && !has_failover {
            Importance::Turning
        } else if !is_warning {
            importance(row.first)
        } else if warnings.insert(row.action()) {
            let count = alike.entry(row.action().split(' ').take(3).collect()).or_default();
            *count += 1;
            if *count <= MAX_ALIKE { Importance::Essential } else { Importance::Progress }
        } else {
            Importance::Detail
        });
    }
    importances
}

fn importance(step: &Step) -> Importance {
    use {Cluster as C, Importance::*, Sentinel as S};
    match step.event() {
        event if step.is_promotion() || step.is_demotion() || event.is_manual_failover() => Turning,
        Event::Action(_)
        | Event::Server(Server::Fatal | Server::Crash)
        | Event::Sentinel(S::Elected(_) | S::Promoted { .. }) => Turning,

        Event::Cluster(C::Failed { .. } | C::Cleared { .. } | C::Up | C::Migrating { .. }) => Essential,
        Event::Sentinel(S::Down(_) | S::Up(_) | S::PeerUp { .. } | S::TiltOver) => Essential,
        Event::Sentinel(S::Switch { .. } | S::Aborted { .. } | S::EndedEarly) => Essential,
        Event::Sentinel(S::PeerDown { is_sentinel: true, .. }) | Event::Master(Master::TimedOut { .. }) => {
            Essential
        }
        Event::Server(Server::Start) | Event::Replica(Replica::FullSyncDone) => Essential,
        Event::Replica(Replica::Request { .. })
        | Event::Master(Master::Asked { .. } | Master::Answered(_)) => Essential,

        Event::Cluster(C::Stalled(_) | C::Denied { .. }) => Explanation,
        Event::Replica(Replica::LinkLost) | Event::Server(Server::Shutdown) => Explanation,

        Event::Master(Master::LinkLost { .. }) | Event::Replica(Replica::ConnectFailed { .. }) => Detail,
        Event::Cluster(C::Down | C::Scheduled { .. }) => Detail,
        Event::Sentinel(S::PeerDown { .. } | S::RetryDelay { .. } | S::Rebooted(_)) => Detail,
        Event::Sentinel(S::Converting { .. } | S::Repointing { .. }) => Detail,
        _ => Progress,
    }
}

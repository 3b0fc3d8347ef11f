//! Prints the incidents, or the lines behind them.

use std::ops::Range;

use colored::Colorize;

use super::messages::Kind;
use super::rows::{self, Row};
use super::timeline::{Step, Timeline};
use super::timestamp::{date, duration};
use super::{incidents, outcome};

/// The size for which a report in a pipe is made.
const COLUMNS: usize = 80;
const ROWS: usize = 24;

/// An incident keeps this many rows, however long its outcome is.
const MIN_ROWS: usize = 8;

/// How many earlier incidents the latest one mentions.
const MAX_EARLIER: usize = 3;

/// What to print, and how much room there is.
#[derive(Clone, Copy, Debug, Default)]
pub struct Layout {
    /// Every incident with all its rows, instead of the latest one.
    pub all: bool,
    /// The terminal's width. In a pipe, each row stays on one line.
    pub columns: Option<usize>,
    /// The terminal's height.
    pub rows: Option<usize>,
}

impl Timeline {
    /// The account of the latest incident, or of all.
    pub fn report(&self, layout: Layout) -> String {
        let incidents = incidents::find(self);
        let (earlier, shown) =
            incidents.split_at(if layout.all { 0 } else { incidents.len().saturating_sub(1) });
        let mut notes = self.notes();
        if !earlier.is_empty() {
            notes.push(format!("Earlier: {}. To see all, add --all.", self.summary(earlier)));
        }
        let notes = Vec::from_iter(notes.iter().flat_map(|note| paragraph(note, layout)));
        let mut lines = Vec::new();
        for range in shown {
            lines.extend(self.incident(range.clone(), layout, notes.len()));
            lines.extend(layout.all.then(String::new));
        }
        if shown.is_empty() {
            lines.push("These logs show no failure, failover or refused synchronisation.".into());
        }
        lines.extend(notes);
        lines.iter().map(|line| format!("  {line}").trim_end().to_owned() + "\n").collect()
    }

    /// The original lines of the latest incident, or all lines, each after its node's name.
    pub fn lines(&self, all: bool) -> String {
        let latest = incidents::find(self).pop().filter(|_| !all).map(|range| self.steps[range.start].time);
        let mut steps = Vec::from_iter(self.steps.iter().chain(self.routine.iter().flatten()));
        steps.retain(|step| latest.is_none_or(|start| step.time >= start));
        steps.sort_by_key(|step| (step.time, step.node, step.order));
        let name = |step: &Step| step.node.map_or("?", |node| &self.nodes[node].name);
        let width = steps.iter().map(|step| terminal::width(name(step))).max().unwrap_or(0);
        let mut text = String::new();
        for step in steps {
            text += &format!("{:width$}  {}", name(step), step.entry.text);
            text +=
                &if step.entry.count > 1 { format!("  ({} times)\n", step.entry.count) } else { "\n".into() };
        }
        let routine =
            self.routine.is_none().then(|| "The logs are large, so routine lines are left out.".into());
        self.notes().into_iter().chain(routine).fold(text, |text, note| text + &note + "\n")
    }

    fn incident(&self, range: Range<usize>, layout: Layout, reserved: usize) -> Vec<String> {
        let outcome = outcome::of(self, range.clone());
        let start = self.steps[range.start].time;
        let day = if self.has_years { "%d %b %Y" } else { "%d %b" };
        let when = date(start).format(if self.is_local { "%H:%M:%S" } else { day });
        let mut end = vec![String::new()];
        end.extend(outcome.sentences.iter().flat_map(|sentence| paragraph(sentence, layout)));
        end.extend(
            outcome
                .entries
                .iter()
                .take(2)
                .map(|entry| format!("Read  the book, troubleshooting.html#{entry}")),
        );
        // The title, the command and the next prompt take a row each.
        let room = layout.rows.unwrap_or(ROWS).saturating_sub(end.len() + reserved + 3).max(MIN_ROWS);
        let mut rows = rows::merge(&self.steps[range]);
        // Every sentinel that has voted logs its delay, which matters only if the leader fails.
        if rows.iter().any(|row| row.first.kind() == Some(Kind::Switch)) {
            rows.retain(|row| row.first.kind() != Some(Kind::RetryDelay));
        }
        let title = format!("{} ({when})", outcome.title.bold());
        [vec![title], self.table(&rows, start, layout, room), end].concat()
    }

    /// Draws the rows in at most `room` lines. It leaves out the least important first, from the middle.
    fn table(&self, rows: &[Row<'_>], start: i64, layout: Layout, room: usize) -> Vec<String> {
        let time = |row: &Row<'_>| match self.is_local {
            true => format!("{:5.1} s", (row.first.time - start) as f64 / 1000.0),
            false => date(row.first.time).format("%H:%M:%S%.3f").to_string(),
        };
        let widest = |text: &dyn Fn(&Row<'_>) -> String| {
            rows.iter().map(|row| terminal::width(&text(row))).max().unwrap_or(0)
        };
        let (time_width, width) = (widest(&time), widest(&|row| row.subject()));
        let draw = |row: &Row<'_>| {
            let head = format!("{:>time_width$}  {:width$}  ", time(row), row.subject());
            let columns = layout
                .columns
                .map_or(usize::MAX, |columns| columns.saturating_sub(time_width + width + 6).max(20));
            let lines = terminal::wrap(&row.text(), columns).into_iter().enumerate();
            let indent = " ".repeat(time_width + width + 4);
            Vec::from_iter(
                lines.map(|(index, line)| format!("{}{line}", if index == 0 { &head } else { &indent })),
            )
        };
        let mut drawn = Vec::from_iter(rows.iter().map(|row| (row.importance(), draw(row))));
        let mut excess = drawn.iter().map(|(_, lines)| lines.len()).sum::<usize>().saturating_sub(room);
        if layout.all || excess == 0 {
            return drawn.into_iter().flat_map(|(_, lines)| lines).collect();
        }
        // One more line says what is left out.
        excess += 1;
        let middle = drawn.len() / 2;
        let mut order = Vec::from_iter(0..drawn.len());
        order.sort_by_key(|index| (drawn[*index].0, index.abs_diff(middle)));
        let mut omitted = 0;
        for index in order {
            if excess > 0 {
                excess = excess.saturating_sub(std::mem::take(&mut drawn[index].1).len());
                omitted += 1;
            }
        }
        let note = format!("({omitted} more rows; to see them, add --all)").dimmed().to_string();
        drawn.into_iter().flat_map(|(_, lines)| lines).chain([note]).collect()
    }

    /// The titles of the last few incidents.
    fn summary(&self, incidents: &[Range<usize>]) -> String {
        let (older, recent) =
            incidents.split_at(incidents.len().saturating_sub(if self.is_local { 0 } else { MAX_EARLIER }));
        let title = |range: &Range<usize>| {
            let time = date(self.steps[range.start].time).format("%d %b %H:%M");
            format!("{} ({time})", outcome::of(self, range.clone()).title)
        };
        let count = (!older.is_empty())
            .then(|| format!("{} incident{}", older.len(), if older.len() == 1 { "" } else { "s" }));
        Vec::from_iter(count.into_iter().chain(recent.iter().map(title))).join("; ")
    }

    /// What limits the whole account.
    fn notes(&self) -> Vec<String> {
        let mut notes = Vec::from_iter(self.skews.iter().map(|skew| {
            let [node, reference] = [skew.node, skew.reference].map(|node| &self.nodes[node].name);
            let direction = if skew.ahead > 0 { "ahead of" } else { "behind" };
            format!(
                "The clocks disagree: {node} is {} {direction} {reference} (events in common: {}). The lines do not say \
                 which is right, and the order here follows {reference}.",
                duration(skew.ahead),
                skew.events
            )
        }));
        // The workbook's own logs also have the output of its programs.
        if self.counts.unreadable > 0 && !self.is_local {
            notes.push(format!(
                "Lines that could not be read: {} of {}.",
                self.counts.unreadable,
                self.counts.unreadable + self.counts.read
            ));
        }
        if self.counts.dropped > 0 {
            notes.push(format!(
                "The oldest {} events were left out, to limit the memory.",
                self.counts.dropped
            ));
        }
        notes
    }
}

fn paragraph(text: &str, layout: Layout) -> Vec<String> {
    terminal::wrap(text, layout.columns.map_or(usize::MAX, |columns| columns.clamp(30, COLUMNS + 20) - 2))
}

//! Prints the incidents, or the lines behind them.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use colored::Colorize;

use super::phrases::{self, Phrase};
use super::rows::{self, Row};
use super::{by_count, listed, sentences, titles};
use crate::log::conclusions::Incident;
use crate::log::event::{Event, Sentinel};
use crate::log::finding::Conclusion;
use crate::log::reader::Counts;
use crate::log::timeline::{Step, Timeline};
use crate::log::timestamp::{date, duration};

/// The size for which a report in a pipe is made.
const COLUMNS: usize = 80;
const ROWS: usize = 24;

/// An incident keeps this many rows, however long its outcome is.
const MIN_ROWS: usize = 8;

/// Without `--all`, an outcome has at most this many sentences.
const MAX_SENTENCES: usize = 12;

/// How many other incidents an account mentions, and the form of their dates.
const MAX_OTHERS: usize = 3;
const BRIEF: &str = "%d %b %H:%M";

const NOTHING: &str = "These logs show no failure, failover or refused synchronisation. A node that is killed logs nothing, \
                       so only other logs could show that.";

/// What to print, and how much room there is.
#[derive(Clone, Copy, Debug, Default)]
pub struct Layout {
    /// Every incident with all its rows, instead of the latest one that matters.
    pub all: bool,
    /// The terminal's width. In a pipe, each row stays on one line.
    pub columns: Option<usize>,
    /// The terminal's height.
    pub rows: Option<usize>,
}

/// The accounts of the incidents, each with the rows that it can draw on.
struct Report<'t> {
    timeline: &'t Timeline,
    phrases: Vec<Option<Phrase>>,
    layout: Layout,
}

impl Timeline {
    /// The account of the latest incident that matters, or of all.
    pub fn report(&self, layout: Layout) -> String {
        let report = Report { timeline: self, phrases: phrases::of(self), layout };
        let chosen = self.chosen_incident();
        let shown =
            if layout.all { 0..self.incidents.len() } else { chosen..self.incidents.len().min(chosen + 1) };
        let (earlier, later) = (&self.incidents[..shown.start], &self.incidents[shown.end..]);

        let others = if layout.all && shown.len() > 1 { &self.incidents[..] } else { earlier };
        let mut lines = report.unresolved(others);
        let mut notes = self.notes();
        notes.extend(report.other_incidents(earlier, later));
        let notes = Vec::from_iter(notes.iter().flat_map(|note| report.paragraph(note)));
        for incident in &self.incidents[shown.clone()] {
            lines.extend(report.incident(incident, lines.len() + notes.len()));
            lines.extend(layout.all.then(String::new));
        }
        if shown.is_empty() {
            lines.extend(report.paragraph(NOTHING));
        }
        lines.extend(notes);
        lines.iter().map(|line| format!("  {line}").trim_end().to_owned() + "\n").collect()
    }

    /// The index of the incident to show. The reader of the workbook wants to see what they have just done.
    fn chosen_incident(&self) -> usize {
        let matters = |incident: &Incident| {
            self.is_local || incident.conclusions.iter().any(|one| one.finding.is_serious())
        };
        self.incidents.iter().rposition(matters).unwrap_or(self.incidents.len().saturating_sub(1))
    }

    /// The original lines from that incident on, or all lines, each after its node's name.
    pub fn lines(&self, all: bool) -> String {
        let chosen = self.incidents.get(self.chosen_incident()).filter(|_| !all);
        let start = chosen.map(|incident| self.steps[incident.steps.start].time);
        let mut steps = Vec::from_iter(self.steps.iter().chain(self.routine.iter().flatten()));
        steps.retain(|step| start.is_none_or(|start| step.time >= start));
        steps.sort_by_key(|step| (step.time, step.position));
        let name = |step: &Step| &self.logs[step.log].name;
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

    /// What limits the whole account, and the warnings that precede all incidents.
    fn notes(&self) -> Vec<String> {
        let name = |log: usize| &self.logs[log].name;
        let skews = self.skews.iter().map(|skew| {
            let direction = if skew.ahead > 0 { "ahead of" } else { "behind" };
            format!("{} is {} {direction} {}", name(skew.log), duration(skew.ahead), name(skew.other))
        });
        let mut notes = Vec::from_iter((!self.skews.is_empty()).then(|| {
            let is_corrected = self.skews.iter().any(|skew| skew.is_corrected);
            let effect = if is_corrected {
                "The times here are corrected for that"
            } else {
                "Rows may be out of order"
            };
            format!("The clocks may disagree: {}. {effect}.", listed(skews))
        }));
        if !self.setbacks.is_empty() {
            let logs =
                self.setbacks.iter().map(|(log, added)| format!("{} ({})", name(*log), duration(*added)));
            notes.push(format!(
                "The clock may have been set back in {}. Later times here are corrected for that.",
                listed(logs)
            ));
        }

        let first = self.incidents.first().map_or(self.steps.len(), |incident| incident.steps.start);
        let mut warnings =
            self.steps[..first].iter().filter(|step| step.event().is_warning() && !self.is_local).peekable();
        if warnings.peek().is_some() {
            notes.push(format!(
                "Warnings at the start: {}.",
                listed(warnings.map(|step| format!("“{}”", step.entry.message())))
            ));
        }
        // The workbook's own logs also have the output of its programs.
        let Counts { read, unreadable, dropped } = self.counts;
        if unreadable > 0 && !self.is_local {
            notes.push(format!("Lines that could not be read: {unreadable} of {}.", unreadable + read));
        }
        if dropped > 0 {
            notes.push(format!("The oldest {dropped} events were left out, to limit the memory."));
        }
        notes
    }
}

impl Report<'_> {
    fn date(&self, step: usize, format: &str) -> String {
        date(self.timeline.steps[step].time).format(format).to_string()
    }

    /// What is still broken in these incidents.
    fn unresolved(&self, incidents: &[Incident]) -> Vec<String> {
        let all = incidents.iter().rev().flat_map(|incident| &incident.conclusions);
        let mut unresolved = Vec::from_iter(all.filter(|one| one.finding.is_unresolved()));
        let more = unresolved
            .split_off(unresolved.len().min(if self.layout.all { usize::MAX } else { MAX_OTHERS }))
            .len();
        let since =
            |conclusion: &Conclusion| self.date(conclusion.lines.iter().copied().min().unwrap_or(0), BRIEF);
        let sentences = unresolved
            .iter()
            .map(|one| format!("Unresolved since {}: {}", since(one), sentences::of(self.timeline, one)));
        let sentences = sentences.chain((more > 0).then(|| format!("Unresolved: {more} more.")));
        let mut lines = Vec::from_iter(sentences.flat_map(|sentence| self.paragraph(&sentence)));
        lines.extend((!lines.is_empty()).then(String::new));
        lines
    }

    fn incident(&self, incident: &Incident, reserved: usize) -> Vec<String> {
        let Report { timeline, layout, .. } = *self;
        let (title, titled) = titles::of_incident(timeline, incident);
        let conclusions = Vec::from_iter(incident.conclusions.iter().filter(|one| Some(*one) != titled));
        let mut groups = Vec::from_iter(conclusions.chunk_by(|_, next| next.finding.is_explanation()));
        groups.sort_by_key(|group| Reverse(group[0].finding.is_unresolved()));
        let mut seen = BTreeSet::from([String::new()]);
        let sentences = groups
            .into_iter()
            .flatten()
            .map(|one| sentences::of(timeline, one))
            .filter(|one| seen.insert(one.clone()));
        let mut sentences = Vec::from_iter(sentences);
        if !layout.all && sentences.len() > MAX_SENTENCES {
            let more = sentences.len() - MAX_SENTENCES + 1;
            sentences
                .splice(MAX_SENTENCES - 1.., [format!("({more} more conclusions; to see them, add --all)")]);
        }
        let mut end = Vec::from_iter(sentences.iter().flat_map(|sentence| self.paragraph(sentence)));
        let entries = titles::entries(timeline, incident).into_iter().take(2);
        end.extend(entries.map(|entry| format!("Read  the book, troubleshooting.html#{entry}")));

        let steps = incident
            .steps
            .clone()
            .filter_map(|step| Some((&timeline.steps[step], self.phrases[step].as_ref()?)));
        let mut rows = rows::merge(steps);
        if rows.is_empty() && end.is_empty() {
            return self.paragraph(NOTHING);
        }
        // Every sentinel that has voted logs its delay, which matters only if the leader fails.
        if rows.iter().any(|row| matches!(row.first.event(), Event::Sentinel(Sentinel::Switch { .. }))) {
            rows.retain(|row| !matches!(row.first.event(), Event::Sentinel(Sentinel::RetryDelay { .. })));
        }

        // The title, an empty line, the command and the next prompt take a row each.
        let room = layout.rows.unwrap_or(ROWS).saturating_sub(end.len() + reserved + 4).max(MIN_ROWS);
        let day = if timeline.has_years { "%d %b %Y" } else { "%d %b" };
        let when = self.date(incident.steps.start, if timeline.is_local { "%H:%M:%S" } else { day });
        let table = self.table(&rows, timeline.steps[incident.steps.start].time, room);
        [vec![format!("{} ({when})", title.bold())], table, vec![String::new()], end].concat()
    }

    /// Draws the rows in at most `room` lines. It leaves out the least important first, from the middle.
    fn table(&self, rows: &[Row<'_>], start: i64, room: usize) -> Vec<String> {
        let layout = self.layout;
        let spans_days = rows.last().is_some_and(|last| date(last.first.time).date() != date(start).date());
        let time = |row: &Row<'_>| match self.timeline.is_local {
            true => format!("{:5.1} s", (row.first.time - start) as f64 / 1000.0),
            false if spans_days => date(row.first.time).format("%d %b %H:%M:%S%.3f").to_string(),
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

    /// Mentions the incidents that are not shown.
    fn other_incidents(&self, earlier: &[Incident], later: &[Incident]) -> Option<String> {
        let parts = [("Earlier", earlier), ("Later", later)]
            .into_iter()
            .filter(|(_, incidents)| !incidents.is_empty());
        let text = String::from_iter(
            parts.map(|(label, incidents)| format!("{label}: {}. ", self.summary(incidents))),
        );
        (!text.is_empty()).then(|| text + "To see all, add --all.")
    }

    /// The titles of the last few incidents that matter, and the number of the others.
    fn summary(&self, incidents: &[Incident]) -> String {
        let serious = incidents
            .iter()
            .rev()
            .filter(|incident| incident.conclusions.iter().any(|one| one.finding.is_serious()));
        let title = |incident: &Incident| {
            format!(
                "{} ({})",
                titles::of_incident(self.timeline, incident).0,
                self.date(incident.steps.start, BRIEF)
            )
        };
        let mut parts =
            Vec::from_iter(serious.take(if self.timeline.is_local { 0 } else { MAX_OTHERS }).map(title));
        let (count, other) = (incidents.len() - parts.len(), if parts.is_empty() { "" } else { "other " });
        parts.reverse();
        parts.extend(
            (count > 0).then(|| format!("{count} {other}{}", by_count(count, "incident", "incidents"))),
        );
        parts.join("; ")
    }

    fn paragraph(&self, text: &str) -> Vec<String> {
        terminal::wrap(
            text,
            self.layout.columns.map_or(usize::MAX, |columns| columns.clamp(30, COLUMNS + 20) - 2),
        )
    }
}

//! Prints the incidents, or the lines behind them.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use colored::Colorize;

use super::phrases::{self, Phrases};
use super::text::{by_count, listed};
use super::{rows, sentences, table, titles};
use crate::analyse::{Step, StepId, Timeline};
use crate::conclude::{Conclusion, Finding, Incident};
use crate::read::{Event, Sentinel, date, duration, symptoms};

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

struct Report<'t> {
    timeline: &'t Timeline,
    phrases: Phrases,
    layout: Layout,
    has_one_incident: bool,
}

/// The account of the latest incident that matters, or of all.
pub(crate) fn report(timeline: &Timeline, incidents: &[Incident], layout: Layout) -> String {
    let report =
        Report { timeline, phrases: phrases::of(timeline), layout, has_one_incident: incidents.len() == 1 };
    let chosen = chosen_incident(timeline, incidents);
    let shown = if layout.all { 0..incidents.len() } else { chosen..incidents.len().min(chosen + 1) };
    let (earlier, later) = (&incidents[..shown.start], &incidents[shown.end..]);

    let mut notes = notes(timeline, incidents);
    notes.extend(report.other_incidents(earlier, later));
    let notes = report.paragraphs(&notes);
    let mut lines = report.unresolved(if shown.len() > 1 { incidents } else { earlier });
    for incident in &incidents[shown] {
        lines.extend(report.incident(incident, lines.len() + notes.len()));
        lines.extend(layout.all.then(String::new));
    }
    if incidents.is_empty() && timeline.config_errors.is_empty() {
        lines.extend(report.paragraphs(&[NOTHING]));
    }
    lines.extend(notes);
    lines.iter().map(|line| format!("  {line}").trim_end().to_owned() + "\n").collect()
}

/// The index of the incident to show. The reader of the workbook wants to see what they have just done.
fn chosen_incident(timeline: &Timeline, incidents: &[Incident]) -> usize {
    let latest = incidents.len().saturating_sub(1);
    if timeline.is_local {
        latest
    } else {
        incidents.iter().rposition(Incident::is_serious).unwrap_or(latest)
    }
}

/// The original lines from that incident on, or all lines, each after its node's name.
pub(crate) fn original_lines(timeline: &Timeline, incidents: &[Incident], all: bool) -> String {
    let chosen = incidents.get(chosen_incident(timeline, incidents)).filter(|_| !all);
    let start = chosen.map_or(i64::MIN, |incident| timeline.steps[incident.steps.start].time);
    let steps = timeline.steps.iter().chain(timeline.routine.iter().flatten());
    let mut steps: Vec<&Step> = steps.filter(|step| step.time >= start).collect();
    steps.sort_by_key(|step| (step.time, step.position));

    let name = |step: &Step| &timeline.logs[step.log].name;
    let width = steps.iter().map(|step| terminal::width(name(step))).max().unwrap_or(0);
    let mut lines = Vec::new();
    for step in steps {
        let count =
            if step.entry.count > 1 { format!("  ({} times)", step.entry.count) } else { String::new() };
        lines.push(format!("{:width$}  {}{count}", name(step), step.entry.text));
    }
    lines.extend(notes(timeline, incidents));
    if timeline.routine.is_none() {
        lines.push("The logs are large, so routine lines are left out.".into());
    }
    lines.into_iter().map(|line| line + "\n").collect()
}

/// The refused configurations. Their lines have no time, so they belong to no incident.
fn config_errors(timeline: &Timeline) -> Vec<String> {
    let mut notes = Vec::new();
    for (error, logs) in &timeline.config_errors {
        let logs = listed(logs.iter().map(|name| if name == "-" { "the input" } else { name }));
        let directive = error.directive.as_ref().map(|name| format!(" at {name}")).unwrap_or_default();
        let reason = error.reason.as_deref().unwrap_or_default().trim_end_matches('.');
        let quote = if reason.is_empty() { String::new() } else { format!(": “{reason}”") };
        notes.push(format!(
            "Lines without a time in {logs} show that a server exited with an error in its configuration{directive}{quote}."
        ));
        notes.extend(symptoms::entry_for(reason).map(reference));
    }
    notes
}

fn reference(entry: &str) -> String {
    format!("Read  the book, troubleshooting.html#{entry}")
}

/// What no incident has, what limits the whole account, and the warnings that precede all incidents.
fn notes(timeline: &Timeline, incidents: &[Incident]) -> Vec<String> {
    let Timeline { logs, skews, setbacks, counts, .. } = timeline;
    let mut notes = config_errors(timeline);
    if !skews.is_empty() {
        let differences = listed(skews.iter().map(|skew| {
            let direction = if skew.ahead > 0 { "ahead of" } else { "behind" };
            format!(
                "{} is {} {direction} {}",
                logs[skew.log].name,
                duration(skew.ahead),
                logs[skew.other].name
            )
        }));
        notes.push(format!("The clocks may disagree: {differences}. The times here are corrected for that."));
    }
    if !setbacks.is_empty() {
        let names = setbacks.iter().map(|(log, added)| format!("{} ({})", logs[*log].name, duration(*added)));
        let names = listed(names);
        notes.push(format!(
            "The clock may have been set back in {names}. Later times here are corrected for that."
        ));
    }
    if counts.dropped > 0 {
        notes.push(format!("The oldest {} events were left out, to limit the memory.", counts.dropped));
    }
    // The workbook's own logs have the usual level, and also the output of its programs.
    if timeline.is_local {
        return notes;
    }

    // A sentinel logs recoveries and failovers as warnings.
    let terse = listed(logs.iter().filter(|log| !log.has_notices && !log.is_sentinel).map(|log| &log.name));
    if !terse.is_empty() {
        notes.push(format!("There are no notices from {terse}, as with “loglevel warning”. So a recovery or a failover may be missing here."));
    }
    let first = incidents.first().map_or(timeline.end(), |incident| incident.steps.start);
    let warnings = timeline.steps_in(StepId(0)..first).filter(|(_, step)| step.event().is_warning());
    let warnings = listed(warnings.map(|(_, step)| format!("“{}”", step.entry.message())));
    if !warnings.is_empty() {
        notes.push(format!("Warnings at the start: {warnings}."));
    }
    if counts.unreadable > 0 {
        let total = counts.unreadable + counts.read;
        notes.push(format!("Lines that could not be read: {} of {total}.", counts.unreadable));
    }
    notes
}

impl Report<'_> {
    fn date(&self, step: StepId, format: &str) -> String {
        date(self.timeline.steps[step].time).format(format).to_string()
    }

    /// What is still broken in these incidents.
    fn unresolved(&self, incidents: &[Incident]) -> Vec<String> {
        let conclusions = incidents.iter().rev().flat_map(|incident| &incident.conclusions);
        let mut sentences = Vec::new();
        for conclusion in conclusions.filter(|conclusion| conclusion.finding.is_unresolved()) {
            let since = self.date(conclusion.lines.iter().copied().min().unwrap_or_default(), BRIEF);
            sentences.push(format!("Unresolved since {since}: {}", sentences::of(self.timeline, conclusion)));
        }
        if !self.layout.all && sentences.len() > MAX_OTHERS {
            let more = sentences.split_off(MAX_OTHERS).len();
            sentences.push(format!("Unresolved: {more} more."));
        }
        let mut lines = self.paragraphs(&sentences);
        lines.extend((!lines.is_empty()).then(String::new));
        lines
    }

    /// The title, the rows and the outcome. The rest of the report takes `reserved` lines.
    fn incident(&self, incident: &Incident, reserved: usize) -> Vec<String> {
        let Report { timeline, layout, .. } = *self;
        let title = titles::of_incident(timeline, incident);
        let outcome = self.outcome(incident, title.replaces);

        let phrases = self.phrases.range(incident.steps.clone());
        let mut rows = rows::fold(rows::merge(phrases.map(|(id, phrase)| (&timeline.steps[*id], phrase))));
        if rows.is_empty() && outcome.is_empty() && self.has_one_incident {
            return self.paragraphs(&[NOTHING]);
        }
        // Every sentinel that has voted logs its delay, which matters only if the leader fails.
        if rows.iter().any(|row| matches!(row.first.event(), Event::Sentinel(Sentinel::Switch { .. }))) {
            rows.retain(|row| !matches!(row.first.event(), Event::Sentinel(Sentinel::RetryDelay { .. })));
        }

        let day = if timeline.has_years { "%d %b %Y" } else { "%d %b" };
        let when = self.date(incident.steps.start, if timeline.is_local { "%H:%M:%S" } else { day });
        let heading = self.paragraphs(&[format!("{} ({when})", title.text)]);
        let heading: Vec<String> = heading.iter().map(|line| line.bold().to_string()).collect();

        // An empty line, the command and the next prompt take a row each.
        let taken = heading.len() + outcome.len() + reserved + 3;
        let room = (!layout.all).then(|| layout.rows.unwrap_or(ROWS).saturating_sub(taken).max(MIN_ROWS));
        let start = timeline.steps[incident.steps.start].time;
        let table = table::draw(timeline, &rows, start, layout.columns, room);
        [heading, table, vec![String::new()], outcome].concat()
    }

    /// The sentences below the rows, except the one in the title. What is still broken comes first.
    fn outcome(&self, incident: &Incident, in_title: Option<&Conclusion>) -> Vec<String> {
        let is_shown = |conclusion: &&Conclusion| match conclusion.finding {
            Finding::Unmatched { .. } => self.layout.all,
            _ => Some(*conclusion) != in_title,
        };
        let conclusions: Vec<&Conclusion> = incident.conclusions.iter().filter(is_shown).collect();
        let mut groups: Vec<_> = conclusions.chunk_by(|_, next| next.finding.is_explanation()).collect();
        groups.sort_by_key(|group| Reverse(group[0].finding.is_unresolved()));

        let mut seen = BTreeSet::new();
        let mut sentences: Vec<_> =
            groups.concat().iter().map(|it| sentences::of(self.timeline, it)).collect();
        sentences.retain(|sentence| !sentence.is_empty() && seen.insert(sentence.clone()));
        if !self.layout.all && sentences.len() > MAX_SENTENCES {
            let more = sentences.split_off(MAX_SENTENCES - 1).len();
            sentences.push(format!("({more} more conclusions; to see them, add --all)"));
        }

        let mut lines = self.paragraphs(&sentences);
        let entries = titles::entries(self.timeline, incident).into_iter().take(2);
        lines.extend(entries.map(reference));
        lines
    }

    /// Mentions the incidents that are not shown.
    fn other_incidents(&self, earlier: &[Incident], later: &[Incident]) -> Option<String> {
        let mut text = String::new();
        for (label, incidents) in [("Earlier", earlier), ("Later", later)] {
            if !incidents.is_empty() {
                text += &format!("{label}: {}. ", self.summary(incidents));
            }
        }
        (!text.is_empty()).then(|| text + "To see all, add --all.")
    }

    /// The titles of the last few incidents that matter, and the number of the others.
    fn summary(&self, incidents: &[Incident]) -> String {
        let named = if self.timeline.is_local { 0 } else { MAX_OTHERS };
        let mut parts = Vec::new();
        for incident in incidents.iter().rev().filter(|incident| incident.is_serious()).take(named) {
            let title = titles::of_incident(self.timeline, incident).text;
            parts.insert(0, format!("{title} ({})", self.date(incident.steps.start, BRIEF)));
        }
        let count = incidents.len() - parts.len();
        if count > 0 {
            let other = if parts.is_empty() { "" } else { "other " };
            parts.push(format!("{count} {other}{}", by_count(count, "incident", "incidents")));
        }
        parts.join("; ")
    }

    /// Wraps each text to the terminal's width.
    fn paragraphs(&self, texts: &[impl AsRef<str>]) -> Vec<String> {
        let width = self.layout.columns.map_or(usize::MAX, |columns| columns.clamp(30, COLUMNS + 20) - 2);
        texts.iter().flat_map(|text| terminal::wrap(text.as_ref(), width)).collect()
    }
}

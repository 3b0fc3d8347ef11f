//! Renders a run as text: all of it, or one step of a worked example with the hosts' roles after that step.

use anyhow::{Context, Result, ensure};
use serde::{Deserialize, Serialize};
use trace::{Event, Kind, Trace};

use crate::figure::escape;
use crate::language::{English, Language};

/// With more lines, a step's paragraph, log and roles would not fit on one screen.
const MAX_LINES: usize = 12;
/// The role of a host that has crashed.
pub const DOWN: &str = "down";
/// The note for the translator of a line.
const NARRATION: &str = "In a log. Names of hosts, commands and data stay.";

/// A run that a chapter tells in steps.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Example {
    /// What the run shows, in a few words.
    pub title: String,
    /// The events of the whole log.
    pub events: Vec<Event>,
    /// The steps, which together cover the log.
    pub steps: Vec<Step>,
}

/// A part of an [`Example`].
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Step {
    /// The number of log lines.
    pub lines: usize,
    /// The hosts at the end of the step. Empty if no role has changed.
    pub hosts: Vec<Host>,
}

/// A host at one moment.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Host {
    /// The name in the log.
    pub name: String,
    /// What the host is, and details after semicolons: `replica of redis-1; offset 93`.
    pub role: String,
    /// Whether the step has changed the role.
    pub changed: bool,
}

impl Example {
    pub(crate) fn check(&self) -> Result<()> {
        for (number, Step { lines, .. }) in (1..).zip(&self.steps) {
            ensure!(
                (1..=MAX_LINES).contains(lines),
                "step {number} has {lines} lines, but needs 1 to {MAX_LINES}"
            );
        }
        let lines: usize = self.steps.iter().map(|step| step.lines).sum();
        ensure!(lines == self.lines(&English).len(), "the steps do not cover the log");
        Ok(())
    }

    fn lines(&self, language: &dyn Language) -> Vec<String> {
        narrated(Trace { events: self.events.clone(), ..Trace::default() }, language)
    }

    /// Renders the whole log in a fold.
    pub(crate) fn whole(&self, language: &dyn Language) -> String {
        let summary = escape(&language.text("The whole log", "The title of a fold."));
        format!(
            "<details class=\"log\"><summary>{summary}</summary>{}</details>",
            block(&self.title, &self.lines(language), language)
        )
    }

    /// Renders the step with this number, counted from 1.
    pub(crate) fn step(&self, number: &str, language: &dyn Language) -> Result<String> {
        let count = number.parse().ok().and_then(|count| self.steps.get(..count)?.split_last());
        let (step, earlier) =
            count.with_context(|| format!("there are only the steps 1 to {}", self.steps.len()))?;
        let start: usize = earlier.iter().map(|step| step.lines).sum();
        let log = block(&self.title, &self.lines(language)[start..start + step.lines], language);
        Ok(format!("<div class=\"step\">{log}{}</div>", roles(&step.hosts, language)))
    }
}

fn roles(hosts: &[Host], language: &dyn Language) -> String {
    if hosts.is_empty() {
        return String::new();
    }
    let text =
        |english: &str| escape(&language.text(english, "In a picture of who is what: keep it as short."));
    let item = |Host { name, role, changed }: &Host| {
        let kind = [DOWN, "master", "sentinel"].into_iter().find(|kind| role.starts_with(kind));
        let class = Vec::from_iter(kind.into_iter().chain(changed.then_some("changed"))).join(" ");
        let parts = Vec::from_iter(role.split("; ").map(text)).join("<br>");
        format!("<li class=\"{class}\"><b>{}</b> {parts}</li>", escape(name))
    };
    let items: String = hosts.iter().map(item).collect();
    format!("<ul class=\"roles\" aria-label=\"{}\">{items}</ul>", text("The hosts after this step"))
}

/// Renders a whole run. Unlike in an [`Example`], a host's notes are not its log, so they are translated too.
pub(crate) fn of(trace: &Trace, language: &dyn Language) -> String {
    let mut translated = trace.clone();
    for event in &mut translated.events {
        if let Kind::Note { host: Some(_), label } = &mut event.kind {
            *label = language.text(label, NARRATION);
        }
    }
    block(&trace.title, &narrated(translated, language), language)
}

/// The lines of a run, with our narration translated. What the hosts log and send stays English, as the
/// reader will see it in a terminal.
fn narrated(mut trace: Trace, language: &dyn Language) -> Vec<String> {
    let text = |english: &str| language.text(english, NARRATION);
    // `Trace::lines` has only English words for a crash and a restart, but prints a state as it is.
    let fault =
        |host: &str, english| Kind::State { host: host.into(), label: format!("*** {} ***", text(english)) };
    for Event { kind, .. } in &mut trace.events {
        match kind {
            Kind::Down { host } => *kind = fault(host, "crashes"),
            Kind::Up { host } => *kind = fault(host, "starts again"),
            Kind::Fault { label } | Kind::Note { host: None, label } => *label = text(label),
            Kind::Send { label, .. } if may_be_described(label) => *label = text(label),
            _ => {}
        }
    }
    trace.lines()
}

/// Whether a message's label may have words of ours: `redis-1 is down`, `<snapshot 1729 bytes>`. Commands
/// begin with a capital, and most replies with a symbol.
fn may_be_described(label: &str) -> bool {
    label.starts_with(char::is_lowercase) || label.ends_with([')', '>'])
}

/// Aligns the columns of these [`Trace::lines`]. Each line is an element, so that it wraps with an indent.
fn block(title: &str, lines: &[String], language: &dyn Language) -> String {
    let rows = Vec::from_iter(lines.iter().map(|line| columns(line)));
    let [time_width, subject_width] =
        [0, 1].map(|column| rows.iter().map(|row| row[column].chars().count()).max().unwrap_or(0));
    let line = |[time, subject, text]: &[&str; 3]| {
        let origin = escape(&format!("{time:>time_width$} {subject:<subject_width$}"));
        format!("<span class=\"line\"><span class=\"at\">{origin}</span>  {}\n</span>", styled(text))
    };
    let lines: String = rows.iter().map(line).collect();
    let title = escape(&language.text(title, "The title of a log."));
    format!("<pre class=\"transcript\" aria-label=\"{title}\">{lines}</pre>")
}

/// Splits a line into its time, its hosts and its text.
fn columns(line: &str) -> [&str; 3] {
    let (time, rest) = line.split_once("  ").unwrap_or(("", line));
    let (subject, text) = rest.split_once("   ").unwrap_or(("", rest));
    // A host's notes are its log, in which a `#` would mean a warning.
    [time, subject, text.strip_prefix("# ").filter(|_| !subject.is_empty()).unwrap_or(text)]
}

/// Strikes out a lost message, and makes a fault bold.
fn styled(text: &str) -> String {
    let text = escape(text);
    match text.strip_prefix("~~").and_then(|rest| rest.rsplit_once("~~")) {
        Some((message, why)) => format!("<s>{message}</s>{why}"),
        None if text.ends_with(" ***") => format!("<b>{text}</b>"),
        None => text,
    }
}

#[cfg(test)]
mod tests {
    use core_types::Millis;

    use super::*;

    fn run() -> Trace {
        let mut trace = Trace::new("loss");
        trace.message(Millis(1), "a", "b", "PING");
        let id = trace.send(Millis(2), "a", "b", "SET k <v>");
        trace.lose(Millis(3), id, "partition");
        trace.fault(Millis(40), "heals");
        trace
    }

    #[test]
    fn a_transcript_strikes_out_lost_messages() {
        let text = of(&run(), &English);
        assert!(text.contains("<s>SET k &lt;v&gt;</s> (partition)"), "{text}");
        assert!(text.contains("<span class=\"at\"> 1ms a → b</span>"), "{text}");
        assert!(text.contains("  <b>*** heals ***</b>"), "{text}");
    }

    #[test]
    fn a_step_has_only_its_own_lines_and_roles() {
        let host = Host { name: "b".into(), role: "master; offset 1".into(), changed: true };
        let steps = vec![Step { lines: 1, hosts: Vec::new() }, Step { lines: 2, hosts: vec![host] }];
        let mut example = Example { title: String::new(), events: run().events, steps };
        let second = example.step("2", &English).unwrap();
        assert!(!second.contains("PING") && second.contains("heals"), "{second}");
        assert!(second.contains("<li class=\"master changed\"><b>b</b> master<br>offset 1</li>"), "{second}");
        assert!(["0", "3", "x"].iter().all(|number| example.step(number, &English).is_err()));
        example.steps[0].lines = 13;
        assert!(example.check().unwrap_err().to_string().starts_with("step 1 has 13 lines"));
    }
}

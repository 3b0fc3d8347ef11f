//! Finds where two runs diverge, and selects the lines around that point.

use serde::{Deserialize, Serialize};
use trace::Trace;

/// The first line in which two runs differ.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Divergence {
    /// The line's index, from 0.
    pub(crate) index: usize,
    /// The learner's line, or `None` if that run has ended.
    pub(crate) yours: Option<String>,
    /// The reference's line, or `None` if that run has ended.
    pub(crate) reference: Option<String>,
}

/// How a line of a timeline is shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Gutter {
    /// An ordinary line, without a marker.
    Plain,
    /// The learner's run, where it diverges.
    Yours,
    /// The reference's run, where it diverges.
    Reference,
    /// The last line of a run that is shown without the reference, or an event of a design's violation.
    Here,
    /// An event without which a design's failure does not happen.
    Needed,
    /// An earlier line that the failure depends on: the scenario's heading, or the last change of state.
    Situation,
    /// A remark, such as the number of omitted lines.
    Remark,
}

/// A timeline, ready to print.
pub(crate) type Timeline = Vec<(Gutter, String)>;

/// How many lines to show before and after the failure.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Window {
    pub(crate) before: usize,
    pub(crate) after: usize,
}

impl Window {
    /// Fits one screen together with the list of exercises.
    pub(crate) const SHORT: Window = Window { before: 6, after: 0 };
    /// For a replay that passes, and for the stretch of a run that explains a cost.
    pub(crate) const FULL: Window = Window { before: 400, after: 100 };

    /// A larger window, for a run that is not compared with the reference.
    pub(crate) fn without_reference(self) -> Window {
        Window { before: self.before.max(18), ..self }
    }
}

/// Compares two runs line by line. Returns `None` if they are equal.
pub(crate) fn first_divergence(yours: &[String], reference: &[String]) -> Option<Divergence> {
    let index = yours.iter().zip(reference).take_while(|(yours, reference)| yours == reference).count();
    if index == yours.len() && index == reference.len() {
        return None;
    }
    Some(Divergence { index, yours: yours.get(index).cloned(), reference: reference.get(index).cloned() })
}

/// The last common lines, and the diverging line of each run. `ended` is shown if the learner's run ends at
/// the divergence.
pub(crate) fn diverged_timeline(
    yours: &Trace,
    reference: &Trace,
    index: usize,
    ended: &str,
    window: Window,
) -> Timeline {
    let (ours, theirs) = (yours.text_lines(), reference.text_lines());
    let mut timeline = leading_to(&ours, index, window);
    timeline.push((Gutter::Yours, ours.get(index).cloned().unwrap_or_else(|| ended.to_string())));
    timeline.push((Gutter::Reference, theirs.get(index).map_or("(nothing more)", String::as_str).into()));
    timeline
}

/// The end of a run, with the arrow at the last event before a rule was broken.
/// A scenario begins by describing the hosts, so the first lines after the heading count as the situation.
pub(crate) fn broken_timeline(yours: &Trace, window: Window) -> Timeline {
    const SETUP_LINES: usize = 2;
    let lines = yours.text_lines();
    let Some(last) = lines.len().checked_sub(1) else { return Timeline::new() };
    let mut timeline = leading_to(&lines, last, window);
    let has_heading = timeline.first().is_some_and(|(gutter, _)| *gutter == Gutter::Situation);
    let setup = timeline.iter_mut().skip(1).take_while(|(gutter, _)| has_heading && *gutter == Gutter::Plain);
    setup.take(SETUP_LINES).for_each(|(gutter, _)| *gutter = Gutter::Situation);
    timeline.push((Gutter::Here, lines[last].clone()));
    timeline
}

/// The reference's run, with the arrow where the learner's run hung or crashed.
pub(crate) fn stuck_timeline(reference: &Trace, events: usize, window: Window) -> Timeline {
    let mut so_far = reference.clone();
    so_far.events.truncate(events);
    // Count only matching lines, because the truncated trace renders in-flight messages differently.
    let settled = so_far.lines().iter().zip(reference.lines()).take_while(|(a, b)| **a == *b).count();
    let lines = reference.text_lines();
    let mut timeline = leading_to(&lines, settled, window);
    timeline.push((Gutter::Yours, "(your code was running here)".to_string()));
    if let Some(next) = lines.get(settled) {
        timeline.push((Gutter::Reference, next.clone()));
    }
    timeline
}

/// A whole run, for a replay that passes.
pub(crate) fn whole_timeline(run: &Trace, window: Window) -> Timeline {
    let lines = run.text_lines();
    let shown = lines.len().min(window.before + window.after);
    let mut timeline: Timeline = lines[..shown].iter().map(|line| (Gutter::Plain, line.clone())).collect();
    if lines.len() > shown {
        timeline.push((Gutter::Remark, format!("… {}", count(lines.len() - shown, "line", "after"))));
    }
    timeline
}

/// The lines of the current scenario just before `index`, after its heading and its last change of state.
fn leading_to(lines: &[String], index: usize, window: Window) -> Timeline {
    let earlier = &lines[..index.min(lines.len())];
    let heading = last_heading(lines, earlier.len());
    let scenario = heading.map_or(0, |heading| heading + 1);
    let state = earlier[scenario..].iter().rposition(|line| line.contains('⇨')).map(|at| scenario + at);
    let from = earlier.len().saturating_sub(window.before).max(scenario);
    let line = |(at, line): (usize, &String)| match Some(at) == heading || Some(at) == state {
        true => Some((Gutter::Situation, line.clone())),
        false => (at >= from).then(|| (Gutter::Plain, line.clone())),
    };
    let mut timeline: Timeline = earlier.iter().enumerate().filter_map(line).collect();
    let omitted = earlier.len() - heading.unwrap_or(0) - timeline.len();
    if omitted > 0 {
        let place = timeline.len() - (earlier.len() - from);
        timeline.insert(place, (Gutter::Remark, format!("… {}", count(omitted, "line", "omitted"))));
    }
    timeline
}

/// The index of the last heading before `end`. A heading is a note without a host. Some suites write all
/// their events as such notes, and number the headings.
fn last_heading(lines: &[String], end: usize) -> Option<usize> {
    let are_numbered = numbers_its_headings(lines);
    lines[..end].iter().rposition(|line| note(line).is_some_and(|text| !are_numbered || is_numbered(text)))
}

/// Whether most lines of a run are notes without a host.
pub(crate) fn numbers_its_headings(lines: &[String]) -> bool {
    lines.iter().filter_map(|line| note(line)).count() * 2 > lines.len()
}

pub(crate) fn is_numbered(note: &str) -> bool {
    note.split_once(". ").is_some_and(|(number, _)| number.parse::<u32>().is_ok())
}

fn note(line: &str) -> Option<&str> {
    split_time(line).1.strip_prefix("# ")
}

/// Splits a line into its time, such as `10ms`, and the rest. A row of a table has no time.
pub(crate) fn split_time(line: &str) -> (&str, &str) {
    let line = line.trim();
    let is_time = |word: &str| word.strip_suffix("ms").is_some_and(|number| number.parse::<u64>().is_ok());
    let parts = line.split_once(' ').filter(|(time, _)| is_time(time));
    parts.map_or(("", line), |(time, rest)| (time, rest.trim_start()))
}

fn count(number: usize, what: &str, side: &str) -> String {
    format!("{number} {what}{} {side}", if number == 1 { "" } else { "s" })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lines(text: &str) -> Vec<String> {
        text.split_whitespace().map(str::to_string).collect()
    }

    fn table(rows: &[(&str, &str)]) -> Trace {
        let mut trace = Trace::table("t");
        for (input, output) in rows {
            trace.call(*input, *output);
        }
        trace
    }

    #[test]
    fn first_divergence_finds_a_differing_or_missing_line() {
        for (yours, reference, expected) in [
            ("a b", "a b", None),
            ("", "", None),
            ("a x c", "a b d", Some((Some("x"), Some("b")))),
            ("a", "a b", Some((None, Some("b")))),
            ("a b", "a", Some((Some("b"), None))),
        ] {
            let line = |line: Option<&str>| line.map(String::from);
            let expected = expected.map(|(a, b)| Divergence { index: 1, yours: line(a), reference: line(b) });
            assert_eq!(first_divergence(&lines(yours), &lines(reference)), expected, "{yours} | {reference}");
        }
    }

    fn shown(timeline: &Timeline) -> Vec<(Gutter, &str)> {
        timeline.iter().map(|(gutter, line)| (*gutter, line.as_str())).collect()
    }

    #[test]
    fn a_timeline_keeps_a_few_lines_before_the_divergence() {
        let good: Vec<_> = (0..9).map(|n| (["0", "1", "2", "3", "4", "5", "6", "7", "8"][n], "ok")).collect();
        let mut bad = good.clone();
        bad[5].1 = "bad";
        let timeline = diverged_timeline(&table(&bad), &table(&good), 5, "", Window { before: 2, after: 0 });
        assert_eq!(
            shown(&timeline),
            [
                (Gutter::Remark, "… 3 lines omitted"),
                (Gutter::Plain, "3 ⇒ ok"),
                (Gutter::Plain, "4 ⇒ ok"),
                (Gutter::Yours, "5 ⇒ bad"),
                (Gutter::Reference, "5 ⇒ ok"),
            ]
        );
    }

    #[test]
    fn a_timeline_begins_with_the_heading_and_the_state_of_its_own_scenario() {
        let plain = ["# one", "a ⇨ b", "# two", "b ⇨ c", "x", "y", "z"].map(String::from);
        let window = Window { before: 1, after: 0 };
        assert_eq!(
            shown(&leading_to(&plain, 6, window)),
            [
                (Gutter::Situation, "# two"),
                (Gutter::Situation, "b ⇨ c"),
                (Gutter::Remark, "… 1 line omitted"),
                (Gutter::Plain, "y"),
            ]
        );
        assert_eq!(shown(&leading_to(&plain, 3, Window::SHORT)), [(Gutter::Situation, "# two")]);
        let notes = ["0ms  # 1. one", "5ms  # waits", "9ms  # wins"].map(String::from);
        assert_eq!(
            shown(&leading_to(&notes, 2, window)),
            [(Gutter::Situation, "0ms  # 1. one"), (Gutter::Plain, "5ms  # waits")]
        );
    }

    #[test]
    fn a_hung_run_is_shown_at_its_last_event() {
        let timeline = stuck_timeline(&table(&[("a", "1"), ("b", "2"), ("c", "3")]), 1, Window::SHORT);
        let shown: Vec<_> = timeline.iter().map(|(gutter, line)| (*gutter, line.as_str())).collect();
        assert_eq!(
            shown,
            [
                (Gutter::Plain, "a ⇒ 1"),
                (Gutter::Yours, "(your code was running here)"),
                (Gutter::Reference, "b ⇒ 2"),
            ]
        );
    }
}

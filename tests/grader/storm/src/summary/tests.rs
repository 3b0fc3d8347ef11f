//! Summaries of made-up runs, in which one cause is buried under routine traffic.

use core_types::Millis;

use super::*;

/// A vote, then heartbeats that each receiver saves, then a report that breaks the promise.
fn run(members: usize, beats: u64, text: impl Fn(u64) -> String) -> Trace {
    let mut run = Trace::default();
    run.message(Millis(0), "n0", "n1", "Vote { epoch: 1 }");
    for beat in 1..=beats {
        for member in (1..members).map(|member| format!("n{member}")) {
            run.message(Millis(beat), "n0", &member, text(beat));
            run.note(Millis(beat), Some(&member), format!("saves Disk({})", text(beat)));
        }
    }
    run.state(Millis(beats), "n1", "reports Leader");
    run
}

fn summarised(run: &Trace, mut facts: Facts) -> String {
    facts.violation.push(run.events.len() - 1);
    let Summary { story: summary, violation, .. } = summary(run.clone(), &facts);
    let marked = violation.iter().map(|index| &summary.events[*index]);
    assert!(marked.eq(facts.violation.iter().map(|index| &run.events[*index])));
    summary.lines().join("\n")
}

/// How many rows of the whole run a line stands for.
fn rows_in(line: &str) -> usize {
    match line.split_once('…') {
        Some((_, mark)) => mark.split(' ').filter_map(|word| word.parse::<usize>().ok()).sum(),
        None => 1,
    }
}

#[test]
fn routine_traffic_is_folded_and_counted_and_the_front_is_kept() {
    let texts: [fn(u64) -> String; 4] = [
        |_| "Beat".into(),
        |beat| format!("Beat {{ number: {beat}, at: {}ms }}", beat * 97),
        |beat| ["Ping", "Info", "Hello"][beat as usize % 3].into(),
        |beat| format!("Beat {{ nonce: {} }}", crate::run::mix(&[beat])),
    ];
    for text in texts {
        for (members, beats) in [(3, 200), (30, 50), (100, 50), (2, 10_000)] {
            let run = run(members, beats, text);
            let summary = summarised(&run, Facts::default());
            assert!(summary.starts_with("0ms  n0 → n1   Vote"), "{summary}");
            assert!(summary.lines().count() <= 40, "{summary}");
            assert_eq!(summary.lines().map(rows_in).sum::<usize>(), run.lines().len(), "{summary}");
        }
    }
}

#[test]
fn a_counter_does_not_hide_a_new_epoch_or_its_own_reset() {
    let run = run(3, 300, |beat| format!("Beat({}, {})", beat / 110, beat % 170));
    let summary = summarised(&run, Facts::default());
    assert!(summary.contains("n1   Beat(1, 110)") && summary.contains("n1   Beat(1, 0)"), "{summary}");
}

#[test]
fn a_delayed_or_copied_heartbeat_is_shown_with_the_time_it_was_sent() {
    let run = run(2, 300, |_| "Beat".into());
    let sent_at = |at| run.events.iter().position(|event| event.at == Millis(at)).unwrap() as u64;
    let delays = [(sent_at(70), Delay::Late), (sent_at(90), Delay::Copy)].into();
    let summary = summarised(&run, Facts { delays, ..Facts::default() });
    assert!(summary.contains("(delayed, sent at 70ms) Beat"), "{summary}");
    assert!(summary.contains("(copy, sent at 90ms) Beat"), "{summary}");
}

#[test]
fn the_last_save_before_a_crash_and_both_events_of_the_violation_are_shown_although_they_repeat() {
    let mut run = run(3, 300, |_| "Beat".into());
    run.down(Millis(301), "n2");
    (302..320).for_each(|at| run.state(Millis(at), "n1", "reports Leader"));
    let summary = summarised(&run, Facts { violation: vec![run.events.len() - 10], ..Facts::default() });
    assert!(summary.contains("300ms  n2   # saves") && summary.contains("310ms  n1   reports"), "{summary}");
}

/// The last rows of the timeline of a run that is too long for a screen, and ends with these events.
fn last_rows(end: impl Fn(&mut Trace)) -> Vec<String> {
    let mut run = Trace::default();
    (0..40).for_each(|at| run.fault(Millis(at), "a fault"));
    end(&mut run);
    let rows = timeline(&run, &[run.events.len() - 1]).into_iter().skip(40);
    rows.map(|(_, row)| row.split_whitespace().skip(1).collect::<Vec<_>>().join(" ")).collect()
}

#[test]
fn equal_steps_share_a_row_unless_that_would_reorder_a_member_or_hide_the_violation() {
    let at = Millis(50);
    let rows = last_rows(|run| {
        run.message(at, "a", "b", "Ask");
        run.note(at, Some("b"), "saves 1");
        run.message(at, "e", "d", "Other");
        for member in ["c", "d"] {
            run.message(at, "a", member, "Ask");
            run.note(at, Some(member), "saves 1");
        }
        for member in ["b", "c"] {
            run.message(at, member, "a", "Vote");
        }
        for member in ["a", "b"] {
            run.state(at, member, "reports a");
        }
    });
    let expected = [
        "a → {b, c} Ask",
        "{b, c} # saves 1",
        "e → d Other",
        "a → d Ask",
        "d # saves 1",
        "{b, c} → a Vote",
        "a reports a",
        "b reports a",
    ];
    assert_eq!(rows, expected);
}

#[test]
fn a_crash_and_a_restart_share_a_row_with_their_notes() {
    let rows = last_rows(|run| {
        run.down(Millis(50), "a");
        run.note(Millis(50), Some("a"), format!("{BEFORE}saving 4"));
        run.up(Millis(51), "a");
        run.note(Millis(51), Some("a"), format!("{LOADS}3"));
        run.down(Millis(52), "a");
    });
    assert_eq!(
        rows,
        ["a *** crashes before saving 4 ***", "a *** starts again and loads 3 ***", "a *** crashes ***"]
    );
}

#[test]
fn a_long_save_loses_only_an_end_that_has_not_changed() {
    let save = |first, last| format!("saves [{first}, {}, {last}]", "0".repeat(60));
    let rows = last_rows(|run| {
        for (first, last) in [(1, 1), (2, 1), (2, 2)] {
            run.note(Millis(50), Some("a"), save(first, last));
        }
    });
    assert_eq!(rows, [save(1, 1), "saves [2, …".into(), save(2, 2)].map(|save| format!("a # {save}")));
}

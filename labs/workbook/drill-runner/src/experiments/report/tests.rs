use node_control::programs::Programs;

use super::*;
use crate::node_failure::{Cause, NodeFailure};
use crate::promises::{Attack, Hang, targets};
use crate::verdict;

fn ids(texts: &[&str]) -> Vec<ExerciseId> {
    texts.iter().map(|text| ExerciseId::of(text)).collect()
}

/// The targets of a learner who has written these exercises, with every promise kept.
fn kept(written: &[&str]) -> Vec<Target> {
    let mut targets = targets(&Repo::find().unwrap(), &[5], &ids(written)).unwrap();
    for trial in targets.iter_mut().flat_map(|target| &mut target.trials) {
        (trial.finding, trial.folder) = (Finding::Kept, "no-logs".into());
    }
    targets
}

fn trial_of<'a>(targets: &'a mut [Target], id: &str) -> &'a mut Trial {
    let mut trials = targets.iter_mut().flat_map(|target| &mut target.trials);
    trials.find(|trial| trial.under_test.contains(&ExerciseId::of(id))).unwrap()
}

fn broken() -> Finding {
    Finding::Broken(vec!["It led.".into()])
}

fn failed(cause: Cause) -> Finding {
    Finding::NodeFailed(NodeFailure { name: "sentinel-1".into(), cause })
}

/// The report of a drill without incidents, on one line.
fn report(targets: &[Target], failing: &[&str]) -> String {
    let text = render(&Repo::find().unwrap(), targets, &[], &ids(failing))
        + &verdict::render(&[], targets, &[], "logs".as_ref());
    Vec::from_iter(terminal::plain(&text).split_whitespace()).join(" ")
}

#[test]
fn an_exercise_that_passes_is_not_blamed_if_a_failing_one_ran_in_the_same_nodes() {
    for (failing, calls, expected) in [
        (&["5.2"][..], &["5.1", "5.2"][..], "5.2"),
        (&["4.7", "9.3"], &["4.7", "5.1"], "4.7"),
        (&["5.1", "5.2"], &["5.1", "5.2"], "5.1"),
        (&["5.2"], &["5.1"], "5.1"),
    ] {
        let mut targets = kept(&["5.1"]);
        let trial = trial_of(&mut targets, "5.1");
        (trial.finding, trial.calls) = (broken(), ids(calls));
        let text = report(&targets, failing);
        assert!(text.contains(&format!("✗ one vote per epoch ({expected}): broken.")), "{text}");
        assert_eq!(text.contains("5.1"), expected == "5.1", "{text}");
    }
}

#[test]
fn of_several_exercises_under_test_only_the_failing_one_is_blamed() {
    let mut targets = kept(&["2.3", "3.6"]);
    let trial = trial_of(&mut targets, "2.3");
    assert_eq!(blame::suspects(trial, &ids(&["3.6"])), ids(&["3.6"]));
    assert_eq!(blame::suspects(trial, &[]), ids(&["2.3", "3.6"]));
}

#[test]
fn a_hang_or_a_panic_is_not_called_a_broken_promise() {
    for (cause, expected) in [(Cause::Hang, "stopped answering"), (Cause::Panic("x.rs".into()), "panicked")] {
        let mut targets = kept(&["5.1"]);
        trial_of(&mut targets, "5.1").finding = failed(cause);
        let text = report(&targets, &["5.5"]);
        assert!(text.contains(&format!("✗ one vote per epoch (5.5): sentinel-1 {expected}")), "{text}");
        assert!(text.contains(&format!("A node {expected}.")) && text.contains("were skipped"), "{text}");
        assert!(!text.to_lowercase().contains("broken") && !text.contains("inconclusive"), "{text}");
    }
}

#[test]
fn no_experiment_starts_after_a_hang() {
    let (mut targets, hang) = (kept(&["5.1"]), Hang::default());
    hang.note(Some(&NodeFailure { name: "master".into(), cause: Cause::Hang }));
    let trial = trial_of(&mut targets, "5.1");
    *trial = trial.decided(&Repo::find().unwrap(), &Programs::default(), &hang);
    assert!(report(&targets, &[]).contains("1 promise not tested: the drill ended when a node hung."));
    assert!(!Attack { failing: &[], wants_logs: true, hang: &hang }.needs_incidents(&[]));
}

#[test]
fn a_broken_promise_skips_the_incidents_unless_their_logs_are_wanted_for_another_exercise() {
    for (finding, failing, wants_logs, expected) in [
        (Finding::Kept, &["5.2"][..], false, true),
        (broken(), &["5.2"], true, false),
        (broken(), &["5.2", "5.5"], false, false),
        (broken(), &["5.2", "5.5"], true, true),
    ] {
        let trial = Trial { finding, ..trial_of(&mut kept(&["5.2"]), "5.2").clone() };
        let attack = Attack { failing: &ids(failing), wants_logs, hang: &Hang::default() };
        assert_eq!(attack.needs_incidents(&[trial]), expected, "{failing:?}, {wants_logs}");
    }
}

#[test]
fn a_suggestion_leaves_the_promise_and_the_damage_to_the_prediction() {
    let targets = kept(&["5.2"]);
    let text = suggestion(&targets, &[&Exercise { id: ExerciseId::of("5.2"), ..Exercise::default() }]);
    assert!(text.contains("Predict") && text.contains("just the quorum"), "{text}");
    assert!(!text.contains("majority") && !text.contains("halves"), "{text}");
}

use node_control::Programs;

use super::*;
use crate::answers::verdict;
use crate::experiments::{Conditions, Hang, load};
use crate::testbed::node_failure::{Cause, NodeFailure};

/// What the report calls a promise whose experiment gave no result.
const INCONCLUSIVE: &str = "inconclusive";

fn ids(texts: &[&str]) -> Vec<ExerciseId> {
    texts.iter().map(|text| ExerciseId::of(text)).collect()
}

/// The promises of a learner who has written these exercises, with every promise kept.
fn kept(written: &[&str]) -> Vec<TestedPromise> {
    let mut promises = load(&Repo::find().unwrap(), &[5], &ids(written)).unwrap();
    for experiment in promises.iter_mut().flat_map(|promise| &mut promise.experiments) {
        (experiment.verdict, experiment.folder) = (Verdict::Kept, "no-logs".into());
    }
    promises
}

fn experiment_of<'a>(promises: &'a mut [TestedPromise], id: &str) -> &'a mut Experiment {
    let mut experiments = promises.iter_mut().flat_map(|promise| &mut promise.experiments);
    experiments.find(|experiment| experiment.under_test.contains(&ExerciseId::of(id))).unwrap()
}

fn broken() -> Verdict {
    Verdict::Broken(vec!["It led.".into()])
}

fn failed(cause: Cause) -> Verdict {
    Verdict::NodeFailed(NodeFailure { name: "sentinel-1".into(), cause })
}

/// The report of a drill without incidents, on one line.
fn report(promises: &[TestedPromise], failing: &[&str]) -> String {
    let text = render(&Repo::find().unwrap(), promises, &[], &ids(failing), &[])
        + &verdict::render(&[], promises, &[], "logs".as_ref());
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
        let mut promises = kept(&["5.1"]);
        let experiment = experiment_of(&mut promises, "5.1");
        (experiment.verdict, experiment.calls) = (broken(), ids(calls));
        let text = report(&promises, failing);
        assert!(text.contains(&format!("✗ one vote per epoch ({expected}): broken.")), "{text}");
        assert_eq!(text.contains("5.1"), expected == "5.1", "{text}");
    }
}

#[test]
fn of_several_exercises_under_test_only_the_failing_one_is_blamed() {
    let mut promises = kept(&["2.3", "3.6"]);
    let experiment = experiment_of(&mut promises, "2.3");
    assert_eq!(blame::suspects(experiment, &ids(&["3.6"])), ids(&["3.6"]));
    assert_eq!(blame::suspects(experiment, &[]), ids(&["2.3", "3.6"]));
}

#[test]
fn a_hang_or_a_panic_is_not_called_a_broken_promise() {
    for (cause, expected) in [(Cause::Hang, "stopped answering"), (Cause::Panic("x.rs".into()), "panicked")] {
        let mut promises = kept(&["5.1"]);
        experiment_of(&mut promises, "5.1").verdict = failed(cause);
        let text = report(&promises, &["5.5"]);
        assert!(text.contains(&format!("✗ one vote per epoch (5.5): sentinel-1 {expected}")), "{text}");
        assert!(text.contains(&format!("A node {expected}.")) && text.contains("were skipped"), "{text}");
        assert!(!text.to_lowercase().contains("broken") && !text.contains(INCONCLUSIVE), "{text}");
    }
}

#[test]
fn an_experiment_without_a_result_is_inconclusive() {
    let mut promises = kept(&["5.1"]);
    experiment_of(&mut promises, "5.1").verdict = Verdict::Inconclusive("no vote was logged".into());
    let text = report(&promises, &[]);
    assert!(text.contains(&format!("{INCONCLUSIVE}, because no vote was logged.")), "{text}");
}

#[test]
fn a_promise_without_an_experiment_admits_that_its_exercise_ran_in_the_incidents() {
    let repo = Repo::find().unwrap();
    for (chapter, id) in [(8, "8.6"), (8, "8.7"), (9, "9.6")] {
        let mut promises = load(&repo, &[chapter], &ids(&[id])).unwrap();
        promises.retain(|promise| matches!(promise.untested, Some(Untested::Impossible(_))));
        let text = |in_incidents: &[&str]| {
            let text = render(&repo, &promises, &[], &[], &ids(in_incidents));
            Vec::from_iter(text.split_whitespace()).join(" ")
        };
        assert!(
            text(&[id]).contains("your code ran") && !text(&[id]).contains("not tested"),
            "{}",
            text(&[id])
        );
        assert!(
            text(&[]).contains("not tested here") && !text(&[]).contains("your code ran"),
            "{}",
            text(&[])
        );
    }
}

#[test]
fn the_promises_of_unwritten_exercises_are_named() {
    let text = report(&kept(&["5.1"]), &[]);
    let (_, names) = text.split_once("not tested: not written yet.").unwrap();
    assert!(names.contains("a majority of all (5.2)") && !names.contains("(5.1)"), "{text}");
}

#[test]
fn no_experiment_starts_after_a_hang() {
    let (mut promises, hang) = (kept(&["5.1"]), Hang::default());
    hang.note(Some(&NodeFailure { name: "master".into(), cause: Cause::Hang }));
    let experiment = experiment_of(&mut promises, "5.1");
    *experiment = experiment.decided(&Repo::find().unwrap(), &Programs::default(), &hang);
    assert!(report(&promises, &[]).contains("1 promise not tested: the drill ended when a node hung."));
    assert!(!Conditions { failing: &[], wants_logs: true, hang: &hang }.needs_incidents(&[]));
}

#[test]
fn a_broken_promise_skips_the_incidents_unless_their_logs_are_wanted_for_another_exercise() {
    for (verdict, failing, wants_logs, expected) in [
        (Verdict::Kept, &["5.2"][..], false, true),
        (broken(), &["5.2"], true, false),
        (broken(), &["5.2", "5.5"], false, false),
        (broken(), &["5.2", "5.5"], true, true),
    ] {
        let experiment = Experiment { verdict, ..experiment_of(&mut kept(&["5.2"]), "5.2").clone() };
        let conditions = Conditions { failing: &ids(failing), wants_logs, hang: &Hang::default() };
        assert_eq!(conditions.needs_incidents(&[experiment]), expected, "{failing:?}, {wants_logs}");
    }
}

#[test]
fn a_suggestion_leaves_the_promise_and_the_damage_to_the_prediction() {
    let promises = kept(&["5.2"]);
    let text = suggestion(&promises, &[&Exercise { id: ExerciseId::of("5.2"), ..Exercise::default() }]);
    assert!(text.contains("Predict") && text.contains("just the quorum"), "{text}");
    let (name, damage) = ("majority", "halves");
    let mut declared = promises.iter().map(|promise| &promise.declared);
    assert!(declared.any(|promise| promise.name.contains(name) && promise.breaks.contains(damage)));
    assert!(!text.contains(name) && !text.contains(damage), "{text}");
}

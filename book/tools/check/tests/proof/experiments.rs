//! The check rejects an experiment that does not show what it claims, and the engine replays what was
//! recorded.

use std::assert_matches;
use std::fs;
use std::path::Path;

use book_check::experiments::Catalog;
use lessons::experiment_runs::ExperimentRuns;
use serde_json::{Value, json};
use tempfile::TempDir;

const PROMISES: &str = include_str!("experiments/promises.toml");

fn load(root: &TempDir, promises: &str) -> Catalog {
    let lab = root.path().join("solutions/a");
    fs::create_dir_all(lab.join("exercises")).unwrap();
    fs::write(lab.join("exercises/0.1.toml"), "").unwrap();
    fs::write(lab.join("promises.toml"), promises).unwrap();
    Catalog::load(root.path(), |_| true).unwrap()
}

fn recorded(root: &Path, name: &str) -> ExperimentRuns {
    serde_json::from_slice(
        &fs::read(lessons::experiment_runs::folder(root).join(format!("{name}.json"))).unwrap(),
    )
    .unwrap()
}

#[test]
fn the_check_reports_each_kind_of_authoring_error() {
    let root = TempDir::new().unwrap();
    load(&root, PROMISES).record().unwrap();
    assert_eq!(load(&root, PROMISES).check(), []);
    let recording = recorded(root.path(), "ch00-copy");
    assert_eq!([recording.with.outcome, recording.without.writes], ["c has 1", "l"]);
    let seed_dependent = format!("lost == 0\", \"time.ok == {}", recording.with.lines[0].at);
    for (right, wrong, expected) in [
        ("lost == 1", "lost == 2", "the values are 1 and 2"),
        ("lost == 1", "lost >= 0", "hold here, too"),
        ("lost == 1", "not okay", "no step has the id `okay`"),
        ("lost == 0", &seed_dependent, "the seeds ["),
        ("You write.", "You type.", "differs from the recorded one"),
        ("at = 100", "at = 900", "step 1 of `shared` does not happen"),
        ("then = [", "then = [{ on = 'never' },", "happens in neither run"),
        ("then = [", "then = [{ say = 'Early.' },", "comes after a line of `then`"),
        ("id = \"ok\"", "after = \"none\"", "no step has the id `none`"),
        ("delay", "dealy", "unknown field `dealy`"),
        ("to = [\"b\"]", "to = [\"z\"]", "no host \"z\""),
        ("\"0.1\"", "\"0.2\"", "no exercise 0.2"),
        ("exercise = \"0.1\"", "mistakes = ['5.1/votes-twice']", "the only difference"),
        (&PROMISES[PROMISES.find("[promise.experiment]").unwrap()..], "", "has no experiment"),
    ] {
        let problems = load(&root, &PROMISES.replace(right, wrong)).check();
        assert_matches!(&problems[..], [(_, why)] if why.contains(expected), "{wrong}");
    }
}

fn ask(request: &Value) -> Value {
    serde_json::from_str(&book_engine::run(&request.to_string())).unwrap()
}

/// The two requests differ only in their wrong answers, so the engine must not answer the second from its
/// cached run.
#[test]
fn the_engine_replays_both_runs_of_an_experiment() {
    let recording =
        recorded(&Path::new(env!("CARGO_MANIFEST_DIR")).join("../../.."), "ch05-a-majority-of-all");
    for side in [recording.with, recording.without] {
        let run = ask(&side.request.unwrap());
        let lost = run["writes"].as_array().unwrap().iter().filter(|write| !write["lost"].is_null());
        assert_eq!(lost.count(), side.writes.matches('l').count());
        for line in side.lines.iter().filter(|line| !line.action) {
            assert!(
                run["moments"].as_array().unwrap().iter().any(|moment| moment["at"] == line.at),
                "{line:?}"
            );
        }
    }
}

#[test]
fn a_message_flood_ends_the_run_with_an_error() {
    let flood = ["7.1/pongs-are-answered"];
    let mistakes = json!({"A": flood, "B": flood, "C": flood});
    let run = ask(&json!({"version": 1, "scene": "lone-majority", "mistakes": mistakes, "until": 20_000}));
    assert!(run["error"].as_str().is_some_and(|error| error.contains("flood the network")));
}

#[test]
fn an_invalid_scene_is_rejected_with_a_reason() {
    let one = ["a: master"];
    for (scene, mistakes, expected) in [
        (json!({"hosts": []}), json!({}), "needs a master"),
        (json!({"hosts": vec!["a: master"; 41]}), json!({}), "at most 40"),
        (json!({"hosts": ["a: master", "a: master"]}), json!({}), "twice"),
        (json!({"hosts": ["<b>: master"]}), json!({}), "letters, digits or hyphens"),
        (json!({"hosts": ["a: king"]}), json!({}), "not a name and a role"),
        (json!({"hosts": ["a: master", "b: replica of b"]}), json!({}), "earlier in the list"),
        (json!({"hosts": ["a: master", "b: master", "s: sentinel"]}), json!({}), "needs one master"),
        (json!({"hosts": ["a: master", "b: cluster master"]}), json!({}), "does not fit"),
        (json!({"hosts": one, "qourum": 1}), json!({}), "no field \"qourum\""),
        (json!({"hosts": one, "data-bytes": 1_u64 << 40}), json!({}), "at most"),
        (json!({"hosts": one, "rates": {"a": 0}}), json!({}), "rate of a is 0"),
        (json!({"hosts": one, "config": {"a": ["colour red"]}}), json!({}), "a does not start"),
        (json!({"hosts": one, "config": {"a": ["include redis.conf"]}}), json!({}), "a does not start"),
        (json!({"hosts": one}), json!({"z": []}), "no host \"z\""),
        (json!({"hosts": one}), json!({"a": ["5.1/gone"]}), "does not have the wrong answer"),
    ] {
        let run = ask(&json!({"version": 1, "scene": scene, "mistakes": mistakes, "until": 1}));
        assert!(run["error"].as_str().is_some_and(|error| error.contains(expected)), "{scene}: {run}");
    }
}

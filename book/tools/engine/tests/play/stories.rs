//! Plays the requests in `stories.toml`.

use serde::Deserialize;
use serde_json::{Map, Value, json};

use crate::requests::{act, fresh, read, request, scenes, text};

/// A request, and what its run must show. The file describes the fields.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Story {
    pub(crate) request: Value,
    expected: Vec<String>,
    never: Vec<String>,
    answers: Vec<String>,
    outcome: Map<String, Value>,
}

pub(crate) fn all() -> Vec<Story> {
    let mut file: toml::Table = include_str!("stories.toml").parse().expect("TOML");
    let mut stories: Vec<Story> = file.remove("story").expect("stories").try_into().expect("valid stories");
    stories.iter_mut().for_each(|story| story.request["version"] = json!(1));
    stories
}

fn list<'a>(run: &'a Value, name: &str) -> impl Iterator<Item = &'a Value> {
    run[name].as_array().expect("a list").iter()
}

#[test]
fn every_scene_produces_its_expected_events() {
    let stories = all();
    for Story { request, expected, never, answers, outcome } in &stories {
        let run = read(&fresh(request));
        let moments = list(&run, "moments");
        let moments: Vec<String> =
            moments.map(|moment| format!("{} {}", text(moment, "name"), text(moment, "host"))).collect();
        let is = |moment: &String, name: &str| moment == name || moment.split(' ').next() == Some(name);
        let mut rest = moments.iter();
        for name in expected {
            assert!(rest.any(|moment| is(moment, name)), "{name} is missing in {moments:?}\nof {request}");
        }
        for name in never {
            assert!(!moments.iter().any(|moment| is(moment, name)), "{name} in {moments:?}\nof {request}");
        }
        if !answers.is_empty() {
            assert_eq!(
                list(&run, "answers").map(|answer| text(answer, "text")).collect::<Vec<_>>(),
                *answers
            );
        }
        for (pointer, wanted) in outcome {
            let found = run.pointer(pointer).expect("a field of the summary");
            let is_in_range =
                wanted.is_array() && (wanted[0].as_u64()..=wanted[1].as_u64()).contains(&found.as_u64());
            assert!(found == wanted || is_in_range, "{pointer} is {found}, not {wanted}, in {request}");
        }
    }
    for scene in scenes() {
        let played = stories.iter().any(|story| story.request["scene"] == scene["name"]);
        assert!(played, "{} has no story", scene["name"]);
    }
}

#[test]
fn a_summary_describes_the_run_that_the_player_shows() {
    for Story { mut request, .. } in all().into_iter().filter(|story| story.request["summary"].is_object()) {
        let summary = read(&fresh(&request));
        let repair = request["summary"].take()["repair"].take();
        let at = summary["repaired"].as_u64().expect("a time");
        let repair = repair.as_array().into_iter().flatten().map(|one| act(at, text(one, "do"), one.clone()));
        request["acts"] = list(&request, "acts").cloned().chain(repair).collect();
        request["until"] = summary["until"].clone();
        let run = read(&fresh(&request));
        let acknowledged = list(&run, "writes").filter(|write| write["outcome"] == "acknowledged").count();
        let lost = list(&run, "writes").filter(|write| !write["lost"].is_null()).count();
        assert_eq!(
            json!([acknowledged, lost]),
            json!([summary["acknowledged"], summary["lost"]]),
            "{request}"
        );
    }
}

#[test]
fn a_scene_stays_idle_until_the_reader_acts() {
    for scene in scenes() {
        let run = read(&fresh(&request(text(&scene, "name"), 1, json!({}), &[], 60_000)));
        assert_eq!(run["moments"], json!([]), "{scene}");
        assert_eq!(run["writes"], json!([]), "{scene}");
        assert!(text(&scene, "about").ends_with('?'), "{scene}");
        let settings = scene["settings"].as_array().map_or(0, Vec::len);
        assert!((1..=3).contains(&settings), "{scene}");
    }
}

//! Plays each scene as its chapter intends.

use serde_json::{Value, json};

use crate::ask::{act, fresh, read, request, scenes, text};

/// A request, and the moments that its run must have.
pub(crate) struct Story {
    pub(crate) request: Value,
    /// The moments that must occur, in order, each with an optional host. Others may occur in between.
    expected: &'static [&'static str],
    /// The moments that must not occur.
    never: &'static [&'static str],
}

/// All stories. Each scene has at least one.
pub(crate) fn all() -> Vec<Story> {
    let story = |scene, settings, acts: &[Value], until, expected, never| {
        let request = request(scene, 1, settings, acts, until);
        Story { request, expected, never }
    };
    let load = |at, every| act(at, "load", json!({ "client": "client", "every": every }));
    let host = |at, what, host| act(at, what, json!({ "host": host }));
    let ask = |at, host, command| act(at, "ask", json!({ "host": host, "command": command }));
    let between = |at, what, from: &[&str], to: &[&str]| act(at, what, json!({ "from": from, "to": to }));
    let others = ["redis-2", "redis-3", "s1", "s2", "s3"];

    let restart =
        [load(500, 500), load(5000, 0), host(6000, "kill", "redis-1"), host(6050, "restart", "redis-1")];
    let cable = [
        load(500, 1000),
        between(3000, "cut", &["redis-1"], &["redis-2"]),
        between(13_000, "heal", &["redis-1"], &["redis-2"]),
    ];
    let sale = [load(500, 500), host(3000, "kill", "redis-2"), host(3500, "restart", "redis-2")];
    let by_hand = [
        load(500, 500),
        host(3000, "kill", "redis-1"),
        ask(5000, "redis-2", "REPLICAOF NO ONE"),
        ask(6000, "redis-3", "REPLICAOF redis-2 7000"),
    ];
    let pause =
        |time: u64| [load(500, 500), host(3000, "pause", "redis-1"), host(3000 + time, "resume", "redis-1")];
    let cut_off = [
        load(1000, 1000),
        between(3000, "cut", &["redis-1", "client"], &others),
        between(30_000, "heal", &["redis-1", "client"], &others),
    ];
    let alone = [host(2000, "kill", "s2"), host(2000, "kill", "s3"), host(2000, "kill", "redis-1")];
    let move_slot = [load(200, 500), act(2000, "load", json!({ "client": "operator", "every": 1000 }))];
    let split = [
        load(200, 300),
        between(2000, "cut", &["C"], &["A", "B", "client"]),
        between(15_000, "heal", &["C"], &["A", "B", "client"]),
    ];
    vec![
        story("empty-restart", json!({}), &restart, 12_000, &["full-sync", "acknowledged-lost"], &[]),
        story(
            "empty-restart",
            json!({ "appendonly": "yes" }),
            &restart,
            12_000,
            &["caught-up"],
            &["acknowledged-lost"],
        ),
        story("full-sync", json!({}), &cable, 30_000, &["full-sync", "caught-up"], &["partial-sync"]),
        story(
            "full-sync",
            json!({ "repl-backlog-size": "1mb" }),
            &cable,
            30_000,
            &["partial-sync"],
            &["full-sync"],
        ),
        story(
            "endless-sync",
            json!({}),
            &sale,
            50_000,
            &["full-sync", "full-sync", "full-sync"],
            &["caught-up"],
        ),
        story(
            "endless-sync",
            json!({ "client-output-buffer-limit": "replica 256kb 0 0" }),
            &sale,
            50_000,
            &["full-sync", "caught-up"],
            &[],
        ),
        story(
            "promotion",
            json!({}),
            &by_hand,
            12_000,
            &["promoted", "partial-sync"],
            &["full-sync", "acknowledged-lost"],
        ),
        story(
            "dead-or-slow",
            json!({}),
            &pause(4000),
            30_000,
            &[],
            &["sdown", "promoted", "acknowledged-lost"],
        ),
        story(
            "dead-or-slow",
            json!({}),
            &pause(12_000),
            40_000,
            &["sdown", "odown", "promoted", "two-masters", "acknowledged-lost"],
            &[],
        ),
        story(
            "lost-write",
            json!({}),
            &cut_off,
            60_000,
            &["sdown", "odown", "election-started", "two-masters", "acknowledged-lost"],
            &[],
        ),
        story(
            "lost-write",
            json!({ "min-replicas-to-write": "1" }),
            &cut_off,
            60_000,
            &["refused", "acknowledged-lost"],
            &[],
        ),
        story(
            "quorum",
            json!({}),
            &alone,
            40_000,
            &["odown", "election-started", "no-majority"],
            &["promoted"],
        ),
        story("quorum", json!({ "quorum": "2" }), &alone, 40_000, &["sdown"], &["odown", "election-started"]),
        story(
            "gossip",
            json!({}),
            &[host(1000, "kill", "E")],
            15_000,
            &["pfail", "fail", "all-know"],
            &["cluster-down"],
        ),
        story(
            "moving-slot",
            json!({}),
            &move_slot,
            20_000,
            &["ask", "moved"],
            &["acknowledged-lost", "refused"],
        ),
        story(
            "two-candidates",
            json!({}),
            &[load(200, 300), host(2000, "kill", "C")],
            20_000,
            &["fail", "cluster-down", "election-started", "promoted", "cluster-up"],
            &["two-masters"],
        ),
        story(
            "lone-majority",
            json!({}),
            &split,
            25_000,
            &["cluster-down C", "fail", "cluster-down A", "cluster-up"],
            &["acknowledged-lost"],
        ),
        story(
            "lone-majority",
            json!({ "cluster-require-full-coverage": "no" }),
            &split,
            25_000,
            &["cluster-down", "fail", "cluster-up"],
            &["acknowledged-lost"],
        ),
    ]
}

#[test]
fn every_scene_produces_its_expected_events() {
    let stories = all();
    for Story { request, expected, never } in &stories {
        let run = read(&fresh(request));
        let moments = run["moments"].as_array().expect("a list").iter();
        let moments: Vec<String> =
            moments.map(|moment| format!("{} {}", text(moment, "name"), text(moment, "host"))).collect();
        let is = |moment: &String, name: &str| moment == name || moment.split(' ').next() == Some(name);
        let mut rest = moments.iter();
        for name in *expected {
            assert!(rest.any(|moment| is(moment, name)), "{name} is missing in {moments:?}\nof {request}");
        }
        for name in *never {
            assert!(!moments.iter().any(|moment| is(moment, name)), "{name} in {moments:?}\nof {request}");
        }
    }
    for scene in scenes() {
        let played = stories.iter().any(|story| story.request["scene"] == scene["name"]);
        assert!(played, "{} has no story", scene["name"]);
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
        assert!((1..=2).contains(&settings), "{scene}");
    }
}

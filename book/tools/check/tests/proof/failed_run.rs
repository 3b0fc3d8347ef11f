//! The page of `cargo workbook show`, which replays a recorded run in the player.

use book::serve::{FailedRun, Site};
use core_types::Millis;
use drill::{REST, Schedule, cut, heal_all, kill, pause, restart, resume, send};
use formats::run::{GOAL_REACHED, OVER_BUDGET};
use serde_json::{Value, json};
use sim::Trace;
use sim::nodes::schedules::{Deployment, Playback, summary};

use crate::browser::{PAGES, Reader, serve};

/// Plays a failover, and serves the run in the format of lab 10's harness. Returns the site's URL.
fn serve_run(happened: &str, details: &[&str]) -> String {
    let day = Schedule::new()
        .at(Millis(1000), send("client", "SET order:1 <b>lamp</b>"))
        .at(Millis(2000), cut(&["master", "client"], &[REST]))
        .at(Millis(20_000), heal_all())
        .at(Millis(25_000), pause("s1"))
        .at(Millis(26_000), resume("s1"))
        .at(Millis(27_000), kill("s2"))
        .at(Millis(28_000), restart("s2"));
    let mut whole = Trace::new("A write");
    let mut playback =
        Playback::set(&Deployment::watched(2, 3, Millis(5)), 1, Some(&mut whole)).expect("a scene");
    playback.play(&day).and_then(|()| playback.calm_down()).expect("they agree in the end");
    let begin = playback.begin();
    drop(playback);
    let story = summary(&whole, begin, &["client"]);
    let recorded =
        |trace: &Trace| serde_json::from_str::<Value>(&trace.to_json()).expect("what was just written");
    let run = json!({
        "exercise": "10.1", "title": story.title, "rule": "The write is <lost>.",
        "happened": happened, "details": details, "yours": story.text_lines(),
        "reference": null, "trace": recorded(&story), "whole": story.whole.as_deref().map(recorded),
    });
    let file = tempfile::NamedTempFile::new().expect("a file");
    std::fs::write(&file, run.to_string()).expect("a file");
    let run = FailedRun::read(file.path()).expect("a run");
    serve(Site::listen(PAGES.clone(), "127.0.0.1", 0).expect("a free port").with_run(run))
}

#[test]
fn the_player_is_read_only_for_a_recorded_run() {
    const CONTROLS: &str = "['.play-hands', '.play-terminal', '.play-share']";
    let Some(mut reader) = Reader::new() else { return };
    reader.visit(&("introduction.html".into(), 0), 1280, "");
    reader.holds(&format!("{CONTROLS}.every(control => part(control) !== null)"));

    reader.url = serve_run("What was seen:", &["it is there"]);
    for width in [1280, 360] {
        reader.visit(&("run.html".into(), 0), width, "");
        for words in ["10.1 A write", "The write is <lost>.", "it is there", "This is a recorded run"] {
            reader.shows("document.querySelector('main').innerText", words);
        }
        reader.value("first().click(); until(() => now() > 0)");
        reader.value("player().pause()");
        // The picture shows the state at each time: the second master, a cut link, and the hosts that are
        // down.
        for (at, picture, crosses) in [
            (1500, "client, SET order:1, OK; s1", false),
            (1500, "replica-1, follows master", false),
            (10_000, "master, master", true),
            (25_500, "s1, frozen", false),
            (27_500, "s2, killed", false),
        ] {
            reader.value(&format!("player().jump({at})"));
            reader.shows("part('.play-picture').getAttribute('aria-label')", picture);
            reader.holds(&format!("(part('.play-cross') !== null) === {crosses}"));
        }
        reader.value("press('Back')");
        reader.shows("lines()", "client → master: SET order:1");
        reader.shows("lines()", "+switch-master");
        reader.value("player().jump(1e6)");
        reader.shows("lines()", "Here the rule is broken: it is there.");
        // A recorded run has no controls for actions.
        reader.holds(&format!("{CONTROLS}.every(control => part(control) === null)"));
        reader.assert_no_errors();
    }
}

#[test]
fn the_player_recognises_a_passing_schedule_and_a_cost_over_budget() {
    let Some(mut reader) = Reader::new() else { return };
    for (happened, last_line) in [
        (GOAL_REACHED, GOAL_REACHED),
        // The details after the first are a table, which the player leaves out.
        (OVER_BUDGET, "Here the rule is broken: too many messages."),
    ] {
        reader.url = serve_run(happened, &["too many messages", "Ping 900"]);
        reader.visit(&("run.html".into(), 0), 1280, "");
        reader.value("first().click(); until(() => now() > 0)");
        reader.value("player().pause()");
        reader.value("player().jump(1e6)");
        reader.shows("lines()", last_line);
    }
}

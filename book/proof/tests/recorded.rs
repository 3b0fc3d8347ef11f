//! The page of `cargo workbook show`: a run of whole nodes that is over, in the player. Without Chromium this test says so and passes,
//! unless it is demanded.

use std::path::Path;
use std::thread;

use chapters::workspace::Workspace;
use core_types::Millis;
use drill::{REST, Schedule, cut, kill, mend_all, pause, restart, resume, say};
use press::pages;
use press::serve::{Recorded, Site};
use proof::look::chromium::{self, Chromium};
use serde_json::{Value, json};
use sim::Trace;
use sim::nodes::drills::{Deployment, Drill, summary};

/// What the tests of the player do in a page.
const HELPERS: &str = include_str!("play.js");

/// So many requests are answered at the same time.
const WORKERS: usize = 4;

/// Plays a day on which another node takes over, as the harness of lab 10 does, and keeps it as that does.
fn record(file: &Path) {
    let day = Schedule::new()
        .at(Millis(1000), say("client", "SET order:1 <b>lamp</b>"))
        .at(Millis(2000), cut(&["master", "client"], &[REST]))
        .at(Millis(20_000), mend_all())
        .at(Millis(25_000), pause("s1"))
        .at(Millis(26_000), resume("s1"))
        .at(Millis(27_000), kill("s2"))
        .at(Millis(28_000), restart("s2"));
    let mut whole = Trace::new("A write");
    let mut drill = Drill::set(&Deployment::watched(2, 3, Millis(5)), 1, Some(&mut whole)).expect("a scene");
    drill.play(&day).and_then(|()| drill.calm_down()).expect("they agree in the end");
    let begin = drill.begin();
    drop(drill);
    let story = summary(&whole, begin, &["client"]);
    let recorded =
        |trace: &Trace| serde_json::from_str::<Value>(&trace.to_json()).expect("what was just written");
    let run = json!({
        "exercise": "10.1", "title": story.title, "rule": "The write is <lost>.",
        "happened": "What was seen:", "details": ["it is there"], "yours": story.text_lines(),
        "reference": null, "trace": recorded(&story), "whole": story.whole.as_deref().map(recorded),
    });
    std::fs::write(file, run.to_string()).expect("a file");
}

#[test]
fn a_recorded_run_can_be_watched_and_nothing_else() {
    if chromium::find().is_none() {
        assert!(std::env::var_os("HA_REQUIRE_CHROMIUM").is_none(), "Chromium is required, and not installed");
        eprintln!("skipped: no Chromium here");
        return;
    }
    let folder = tempfile::tempdir().expect("a folder");
    let (root, file) = (folder.path().join("book"), folder.path().join("run.json"));
    record(&file);
    let workspace = Workspace::find().expect("we are in it");
    let built = pages::build(&workspace, Some(&root));
    assert!(built.is_good(), "{:#?}", built.report(&workspace));
    let run = Recorded::read(&file).expect("a run");
    let site = Site::listen(root, "127.0.0.1", 0).expect("a free port").still().with_run(run);
    for _ in 0..WORKERS {
        let site = site.clone();
        thread::spawn(move || site.answer());
    }
    let page = format!("http://{}/run.html", site.address().expect("an address"));
    let mut browser = Chromium::start().expect("a browser");
    for width in [1280, 360] {
        let metrics = json!({ "width": width, "height": 900, "deviceScaleFactor": 1, "mobile": width < 600 });
        browser.call("Emulation.setDeviceMetricsOverride", &metrics).expect("a size");
        browser.open(&page).expect("the page opens");
        browser.value(HELPERS).expect("the helpers load");
        let mut value =
            |script: &str| browser.value(script).unwrap_or_else(|error| panic!("{script}: {error:#}"));
        value("scene(0)");
        let page = value("document.querySelector('main').innerText").to_string();
        for words in ["10.1 A write", "The write is <lost>.", "it is there", "This is a recorded run"] {
            assert!(page.contains(words), "no {words:?} in {page}");
        }
        value("first().click()");
        value("until(() => now() > 0)");
        value("document.querySelector('ha-play').player.pause()");
        // What the picture shows at a moment of the run: the second master, a link that is cut, who is down.
        for (at, picture, crosses) in [
            (1500, "client, SET order:1, OK; s1", false),
            (1500, "replica-1, follows master", false),
            (10_000, "master, master", true),
            (25_500, "s1, frozen", false),
            (27_500, "s2, killed", false),
        ] {
            value(&format!("document.querySelector('ha-play').player.jump({at})"));
            let shown = value("part('.play-picture').getAttribute('aria-label')");
            assert!(shown.as_str().is_some_and(|shown| shown.contains(picture)), "{at}: {shown}");
            assert_eq!(value("part('.play-cross') !== null"), json!(crosses), "{at}: {shown}");
        }
        value("press('Back')");
        let lines = value("lines()").to_string();
        assert!(
            lines.contains("client → master: SET order:1") && lines.contains("+switch-master"),
            "{lines}"
        );
        value("document.querySelector('ha-play').player.jump(1e6)");
        let lines = value("lines()").to_string();
        assert!(lines.contains("Here the rule is broken: it is there."), "{lines}");
        let others = value("part('.play-hands, .play-terminal, .play-share') === null");
        assert_eq!(others, json!(true), "there is nothing to be done to it");
        assert_eq!(value("tooWide()"), json!(0));
        assert_eq!(browser.complaints(), Vec::<String>::new());
    }
    (0..WORKERS).for_each(|_| site.stop());
}

//! What a scene shows before the player has loaded, and if it never does.

use std::fs;
use std::path::Path;

use book::serve::Site;
use serde_json::json;

use crate::browser::{PAGES, Reader, elements, serve};

/// The most that the text below a scene may move when the player arrives, in pixels.
const MAX_SHIFT: f64 = 8.0;

/// Keeps scenes from noticing that they are in view, so that each loads only when the test calls `begin`.
const HOLD_PLAYER: &str = "IntersectionObserver.prototype.observe = () => {}";

/// Asserts which of its two parts the page's first scene shows.
#[track_caller]
fn assert_shows_only(reader: &mut Reader, class: &str) {
    let shown = "[...document.querySelector('ha-play').children].filter(part => part.checkVisibility())";
    assert_eq!(reader.value(&format!("{shown}.map(part => part.className)")), json!([class]));
}

#[test]
fn a_loading_scene_shows_its_question_and_hosts_in_the_players_place() {
    let Some(mut reader) = Reader::new() else { return };
    reader.call("Page.addScriptToEvaluateOnNewDocument", json!({ "source": HOLD_PLAYER }));
    let mut scenes = elements("ha-play");
    // Chapter 11's scenes have a `setup`, and its second has a second picture for phones.
    scenes.retain(|(page, index)| match book_check::is_all_wanted() {
        true => page != "sandbox.html",
        false => *index < 2 && ["introduction.html", "ch11-real-incidents.html"].contains(&page.as_str()),
    });
    scenes.push(("zh-CN/introduction.html".into(), 0));
    for ((page, index), width) in scenes.iter().flat_map(|scene| [(scene, 1440), (scene, 360)]) {
        reader.open(page, width);
        reader.value(
            "Promise.all([customElements.whenDefined('ha-play'), document.fonts.ready]).then(() => 0)",
        );
        assert_shows_only(&mut reader, "scene-preview");
        reader.holds("tooWide() === 0");
        let scene = format!("document.querySelectorAll('ha-play')[{index}]");
        let texts = format!(
            "[...{scene}.querySelectorAll('legend, fieldset label, svg[role=img] g > rect + text')]
                .filter(part => part.checkVisibility() && part.getBoundingClientRect().width > 0)
                .map(part => part.textContent.split(' (')[0]).sort()"
        );
        let height = format!("{scene}.offsetHeight");
        let (preview, before) = (reader.value(&texts), reader.value(&height));
        reader.value(&format!("{scene}.begin(), scene({index})"));
        assert_eq!(preview, reader.value(&texts), "{page}, scene {index}");
        let shift = reader.value(&format!("{height} - {before}")).as_f64().expect("a number");
        assert!(shift.abs() <= MAX_SHIFT, "{page}, scene {index}, moves by {shift} pixels at width {width}");
        reader.assert_no_errors();
    }
}

#[test]
fn a_missing_engine_is_reported_and_the_answer_waits_for_a_click() {
    let Some(mut reader) = Reader::new() else { return };
    // This copy of the book lacks only the engine.
    let copy = Path::new(env!("CARGO_TARGET_TMPDIR")).join("without-engine");
    for file in book_check::files(&PAGES, "**/*").iter().filter(|file| file.is_file()) {
        let target = copy.join(file.strip_prefix(&*PAGES).expect("found below it"));
        if !file.ends_with("engine.wasm") {
            fs::create_dir_all(target.parent().expect("a folder")).expect("a writable folder");
            fs::copy(file, target).expect("a copy");
        }
    }
    reader.url = serve(Site::listen(copy, "127.0.0.1", 0).expect("a free port"));
    for (page, element, figure) in [
        ("introduction.html", "document.querySelector('ha-play')", Some("ha-play .recorded figure")),
        (
            "ch06-distributing-data.html",
            "document.querySelectorAll('ha-experiment')[1]",
            Some("#figure-ch06-ring"),
        ),
        ("sandbox.html", "document.querySelector('ha-play')", None),
    ] {
        reader.open(page, 360);
        reader.value(&format!("{element}.scrollIntoView()"));
        reader.value(&format!("until(() => {element}.title || {element}.hasAttribute('ready'))"));
        reader.shows(&format!("{element}.innerText"), "could not be loaded");
        let question = format!("JSON.parse({element}.dataset.block).question.replaceAll('`', '')");
        reader.holds(&format!("{element}.innerText.includes({question})"));
        let button = format!("{element}.querySelector('button')");
        let Some(figure) = figure else {
            reader.holds(&format!("{button} === null"));
            continue;
        };
        let is_shown = format!("document.querySelector('{figure}').checkVisibility()");
        reader.holds(&format!("!{is_shown}"));
        reader.click(&button);
        reader.holds(&format!("{is_shown} && tooWide() === 0"));
    }
}

#[test]
fn the_recorded_run_replaces_the_preview_only_where_no_player_will_come() {
    let Some(mut reader) = Reader::new() else { return };
    reader.call("Network.enable", json!({}));
    for file in ["load.js", "start.js"] {
        reader.call("Network.setBlockedURLs", json!({ "urls": [format!("*/play/{file}")] }));
        reader.open("introduction.html", 1440);
        reader.value("until(() => document.querySelector('.recorded').checkVisibility())");
        assert_shows_only(&mut reader, "recorded");
    }
    reader.call("Network.setBlockedURLs", json!({ "urls": ["*/play/player.js"] }));
    reader.open("introduction.html", 1440);
    reader.click("until(() => document.querySelector('.load-failure button'))");
    reader.holds("document.querySelector('.recorded').checkVisibility()");
    reader.holds("!document.querySelector('.scene-preview').checkVisibility()");
    reader.call("Network.setBlockedURLs", json!({ "urls": [] }));

    // On a slow connection, the page is shown before the element is defined.
    let source = "customElements.define = () => {}";
    reader.call("Page.addScriptToEvaluateOnNewDocument", json!({ "source": source }));
    reader.open("introduction.html", 1440);
    assert_shows_only(&mut reader, "scene-preview");
    reader.call("Emulation.setEmulatedMedia", json!({ "media": "print" }));
    assert_shows_only(&mut reader, "recorded");
    reader.call("Emulation.setEmulatedMedia", json!({ "media": "" }));

    reader.call("Emulation.setScriptExecutionDisabled", json!({ "value": true }));
    reader.open("introduction.html", 1440);
    assert_shows_only(&mut reader, "recorded");
}

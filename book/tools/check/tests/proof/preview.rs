//! What a scene shows before the player has loaded, and if it never does.

use serde_json::json;

use crate::browser::{Reader, elements};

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
fn the_recorded_run_replaces_the_preview_only_where_no_player_will_come() {
    let Some(mut reader) = Reader::new() else { return };
    reader.call("Network.enable", json!({}));
    for file in ["load.js", "start.js", "player.js"] {
        reader.call("Network.setBlockedURLs", json!({ "urls": [format!("*/play/{file}")] }));
        reader.open("introduction.html", 1440);
        reader.value("until(() => document.querySelector('.recorded').checkVisibility())");
        assert_shows_only(&mut reader, "recorded");
    }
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

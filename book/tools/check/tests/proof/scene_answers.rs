//! Plays each scene from its question to its answer: nothing is hidden, and every button has an effect.

use serde_json::json;

use crate::browser::{Reader, Scene, elements};

/// The terms that the introduction's scene avoids, by a later page whose scene shows them.
const LATER_TERMS: [(&str, &[&str]); 2] =
    [("ch01-one-replica", &["offset"]), ("ch05-failing-over", &["SDOWN", "ODOWN", "vote"])];

/// Whether a closed fold below the scene hides the text that gives the answer away.
const IS_OUTCOME_FOLDED: &str =
    "part('.play').closest('.scene').nextElementSibling.matches('.outcome:not([open])')";

#[test]
fn every_scene_can_be_played_until_its_question_is_answered() {
    // All cases share one browser, because starting it takes longer than most of them.
    let Some(mut reader) = Reader::new() else { return };
    every_answer_is_fully_visible_and_the_run_can_continue(&mut reader);
    later_scenes_show_the_terms_that_the_first_avoids(&mut reader);
    the_outcome_is_folded_before_the_answer(&mut reader);
    a_guess_survives_a_reload_and_arrow_keys_stay_in_the_scene(&mut reader);
    an_action_starts_the_run_and_a_deviating_run_is_reported(&mut reader);
    the_picture_matches_the_answer(&mut reader);
    a_scene_fits_a_laptop(&mut reader);
    the_first_scene_fits_a_phone_while_it_runs(&mut reader);
    print_hides_the_controls(&mut reader);
}

fn open(reader: &mut Reader, page: &str) {
    reader.visit(&(format!("{page}.html"), 0), 1440, "");
}

fn every_answer_is_fully_visible_and_the_run_can_continue(reader: &mut Reader) {
    let mut right = Vec::new();
    for scene in elements("ha-play").iter().filter(|(page, _)| page != "sandbox.html") {
        reader.visit(scene, 360, "");
        right.push(reader.value("player().block.answer"));
        reader.click("part('[type=radio]')");
        reader.value("stepUntil(answer)");
        reader.holds("answer().startsWith(player().block.answer === 1 ? 'You guessed right' : 'Not quite')");
        reader.holds("isWhole(part('.play-answer'))");
        reader.holds("part('.play-picture .play-link') !== null && hiddenLines() === 0");
        if scene.0 == "introduction.html" {
            for term in LATER_TERMS.iter().flat_map(|(_, terms)| terms.iter()) {
                reader.holds(&format!("!String(shown()).includes('{term}')"));
            }
        }
        reader.holds(&format!("!{IS_OUTCOME_FOLDED}"));

        // A frame's timestamp can be earlier than the click. Force that case.
        reader.value("{ const real = requestAnimationFrame; window.requestAnimationFrame = call => real(now => call(now - 50)); null }");
        reader.click("part('.play-toggle')");
        reader.value("until(() => now() > player().settled.at + 200)");

        if reader.value("player().block.again").is_object() {
            reader.click("part('.play-results button')");
            reader.value(
                "stepUntil(() => player().block.again.results.every(text => answer().includes(text)))",
            );
        }
        reader.assert_no_errors();
    }
    for choice in 1..=3 {
        let count = right.iter().filter(|answer| **answer == choice).count();
        assert!(2 * count <= right.len(), "choice {choice} is right in most questions");
    }
}

fn later_scenes_show_the_terms_that_the_first_avoids(reader: &mut Reader) {
    for (page, terms) in LATER_TERMS {
        open(reader, page);
        reader.value("stepUntil(answer)");
        for term in terms {
            reader.shows("shown()", term);
        }
    }
}

fn the_outcome_is_folded_before_the_answer(reader: &mut Reader) {
    open(reader, "ch01-one-replica");
    reader.holds(IS_OUTCOME_FOLDED);
}

fn a_guess_survives_a_reload_and_arrow_keys_stay_in_the_scene(reader: &mut Reader) {
    // The earlier cases have made their guesses final.
    reader.value("localStorage.clear()");
    open(reader, "ch05-failing-over");
    reader.click("part('label:last-child [type=radio]')");
    open(reader, "ch05-failing-over");
    reader.holds("part('label:last-child [type=radio]').checked");
    reader.value("stepUntil(answer)");
    reader.holds("part('.ring') === null");
    reader.click("part('[data-host=s1]')");
    reader.holds("part('[data-host=s1] .ring') !== null");
    reader.press(&["ArrowLeft"]);
    reader.value("until(() => player().at < player().settled.at)");
    reader.press(&["ArrowRight"]);
    reader.value("until(() => player().at === player().settled.at)");
    reader.value("labelled('Recorded run').then(button => button.click())");
    reader.holds("isWhole(part('.recorded figure'))");
    reader.holds("[...part('.recorded').querySelectorAll('text')].some(text => text.textContent === 's1')");
}

fn an_action_starts_the_run_and_a_deviating_run_is_reported(reader: &mut Reader) {
    open(reader, "introduction");
    for replica in ["redis-2", "redis-3"] {
        reader.click(&format!("part('[data-host={replica}]')"));
        reader.click("part('.play-hands button')");
        reader.holds("player().playing");
        reader.value(&format!("until(() => part('[data-host={replica}].dead') !== null)"));
        reader.value("player().pause()");
    }
    reader.value("stepUntil(() => answer().includes('has ended without answering'))");
    reader.click("part('.play-answer button')");
    reader.value("until(() => !answer() && lines().length === 0)");
}

fn the_picture_matches_the_answer(reader: &mut Reader) {
    // The player pauses to show requests and votes. Both replicas ask in one epoch, and one is refused.
    open(reader, "ch09-election");
    reader.value("hurry()");
    reader.click("first()");
    reader.value("until(() => highlighted().startsWith('Vote for me'))");
    reader.value("until(() => highlighted().startsWith('My vote'))");
    reader.value("until(answer)");
    let requests = "player().run.messages.filter(({ to, label }) => to === 'A' && /^AUTH-REQ/.test(label))";
    let epochs =
        reader.value(&format!("{requests}.map(({{ from, label }}) => [from, /\\d+/.exec(label)[0]])"));
    assert_eq!(epochs, json!([["c2", "4"], ["c1", "4"]]));
    for line in ["c2 asks", "c1 asks", "A refuses to vote for c1", "B refuses to vote for c1", "c2 wins"] {
        reader.shows("lines()", line);
    }

    open(reader, "ch08-redirection");
    reader.value("stepUntil(answer)");
    reader.holds("highlighted() === 'ASK'");
    reader.holds("player().run.target('client', player().at) === 'A'");
    // The client asks for a key that B has, while A owns the slot.
    reader.shows("part('[data-host=client]').textContent", "GET {book}:99");
    reader.shows("part('[data-host=B]').textContent", "arrives2 keys {book}:5, 99");
    reader.shows("part('[data-host=A]').textContent", "slot 1337 leaves");
    reader.value("stepUntil(() => highlighted() === 'MOVED')");
    reader.holds("part('[data-host=B]').textContent.includes('slots 1337')");
    // Each button has one line, in the scene's words. The reader's own actions keep theirs.
    let acts = "player().lines.filter(line => line.kind === 'act').map(line => line.text)";
    assert_eq!(reader.value(acts), reader.value("Object.values(player().block.words)"));
    reader.value("differently()");
    // That key also moves first if the reader lets the client write more before the first step.
    open(reader, "ch08-redirection");
    reader.click("part('[data-host=A]')");
    reader.value("player().jump(9000).then(() => stepUntil(answer))");
    reader.holds("highlighted() === 'ASK'");

    // s1 also suspects the other two sentinels, but only the master is objectively down.
    open(reader, "ch05-failing-over");
    reader.value("stepUntil(answer)");
    reader.holds("part('[data-host=s1] .detail').textContent === 'redis-1 down'");

    open(reader, "ch10-running-it");
    reader.value("stepUntil(answer)");
    reader.holds("['A', 'B'].every(host => part(`[data-host=${host}]`).textContent.includes('CLUSTERDOWN'))");
}

fn a_scene_fits_a_laptop(reader: &mut Reader) {
    let mut scenes = elements("ha-play");
    scenes.retain(|(page, _)| {
        page == "introduction.html" || book_check::is_all_wanted() && page != "sandbox.html"
    });
    for scene in &scenes {
        open_in_window(reader, scene, 1366, 660);
        assert_fits_at(reader, "() => lines().length > 1");
        assert_fits_at(reader, "answer");
        reader.holds("isWhole(part('.play-answer'))");
    }
}

fn the_first_scene_fits_a_phone_while_it_runs(reader: &mut Reader) {
    open_in_window(reader, &("introduction.html".into(), 0), 390, 750);
    assert_fits_at(reader, "() => lines().length > 1");
}

fn open_in_window(reader: &mut Reader, (page, index): &Scene, width: u32, height: u32) {
    reader.open(page, width);
    let metrics = json!({ "width": width, "height": height, "deviceScaleFactor": 1, "mobile": false });
    reader.call("Emulation.setDeviceMetricsOverride", metrics);
    reader.value(&format!("scene({index})"));
}

/// Plays until `condition` holds. The picture, the newest line and Pause must then be in the window.
fn assert_fits_at(reader: &mut Reader, condition: &str) {
    reader.value(&format!("stepUntil({condition})"));
    // The log scrolls to its newest line in the frame that changes its height.
    reader.value("new Promise(requestAnimationFrame).then(() => new Promise(requestAnimationFrame))");
    reader.holds("['.play-picture', '.play-log p:last-child', '.play-toggle'].map(part).every(isWhole)");
}

fn print_hides_the_controls(reader: &mut Reader) {
    const HAS_CONTROLS: &str =
        "[...document.querySelectorAll('.scene :is(button, input)')].some(one => one.checkVisibility())";
    for (page, load) in
        [("ch06-distributing-data.html", "experiment()"), ("ch05-failing-over.html", "scene(0)")]
    {
        reader.open(page, 1440);
        reader.value(load);
        reader.holds("[...document.querySelectorAll('pre.session, figure .table-wrapper')].every(box => box.scrollWidth <= box.clientWidth)");
        reader.holds(HAS_CONTROLS);
        reader.call("Emulation.setEmulatedMedia", json!({ "media": "print" }));
        reader.holds(&format!("!{HAS_CONTROLS}"));
        reader.call("Emulation.setEmulatedMedia", json!({ "media": "" }));
    }
}

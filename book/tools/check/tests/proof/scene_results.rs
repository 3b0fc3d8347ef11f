//! A scene's results stay true: its count covers typed writes, and a guess cannot follow the answer.

use serde_json::json;

use crate::browser::Reader;

const LAST_CHOICE: &str = "part('label:last-child [type=radio]')";
const IS_FINAL: &str = "part('fieldset').disabled";

#[test]
fn the_count_includes_typed_writes_and_says_what_it_cannot_track() {
    let Some(mut reader) = Reader::new() else { return };
    reader.visit(&("sandbox.html".into(), 0), 1280, "");
    reader.value("player().restart('lost-write')");
    let ask = |host, command| json!({ "do": "ask", "host": host, "command": command });
    let acts = json!([
        { "do": "load", "client": "client", "every": 0 },
        ask("redis-3", "CONFIG SET replica-read-only no"),
        ask("redis-3", "SET local 1"),
        { "do": "cut", "from": ["redis-1"], "to": [] },
        ask("redis-1", "SET mine 1"),
    ]);
    reader.value(&format!("player().jump(2200), player().act(...{acts}), player().pause()"));
    reader.value("player().jump(20_000)");
    reader.shows("part('.play-tally').textContent", " 0 lost");
    reader.value("player().act({ do: 'heal-all' }), player().pause(), player().jump(45_000)");
    reader.shows("part('.play-tally').textContent", " 1 lost");
    reader.shows("part('.play-tally').textContent", "Not checked for loss: 1");
    reader.shows("lines()", "The write SET mine 1 is lost");
    reader.assert_no_errors();
}

#[test]
fn a_guess_stays_final_in_other_tabs_and_after_a_reload() {
    let Some(mut reader) = Reader::new() else { return };
    let scene = ("introduction.html".into(), 0);
    reader.visit(&scene, 1280, "");
    // Earlier versions stored only the guess, which can still be changed.
    reader.value("localStorage.setItem(part('[type=radio]').name, part('[type=radio]').value)");
    reader.visit(&scene, 1280, "");
    reader.holds(&format!("part('[type=radio]').checked && !{IS_FINAL}"));

    // Like a second tab, a frame shares only the storage with this page.
    let other = "frames[0].document.querySelector('.play fieldset')";
    reader.value(
        "document.body.prepend(Object.assign(document.createElement('iframe'), { src: location.href }))",
    );
    reader.value("until(() => frames[0].document.querySelector('ha-play')?.begin).then(() => 0)");
    reader.value(&format!("frames[0].document.querySelector('ha-play').begin(), until(() => !!{other})"));
    reader.click(LAST_CHOICE);
    reader.value("stepUntil(answer)");
    let verdict = reader.value("part('.play-verdict').textContent");
    let address = reader.value("player().address");

    reader.value("labelled('From the beginning').then(button => button.click())");
    reader.value("until(() => !answer())");
    reader.holds(&format!("{IS_FINAL} && {LAST_CHOICE}.checked"));
    reader.value(&format!("until(() => {other}.disabled && {other}.lastChild.control.checked)"));
    reader.visit(&scene, 1280, "");
    reader.holds(&format!("{IS_FINAL} && {LAST_CHOICE}.checked"));
    reader.visit(&scene, 1280, address.as_str().expect("a text"));
    assert_eq!(reader.value("part('.play-verdict').textContent"), verdict);

    // A reader who has already seen the answer can no longer guess.
    reader.open("ch06-distributing-data.html", 1280);
    reader.value("experiment().then(() => first().click()).then(() => until(answer))");
    reader.open("ch06-distributing-data.html", 1280);
    reader.value("experiment()");
    reader.holds(&format!("{IS_FINAL} && !part('[type=radio]:checked')"));
}

#[test]
fn whatever_shows_the_answer_makes_the_guess_final_and_a_note_says_so() {
    const NOTE: &str = "part('.play-final').checkVisibility() && part('.play-final').textContent";
    let Some(mut reader) = Reader::new() else { return };
    let scene = ("introduction.html".into(), 0);
    reader.visit(&scene, 1280, "");
    reader.click("part('[type=radio]')");
    reader.click("part('[data-host=redis-1]')");
    reader.click("labelled('Recorded run')");
    reader.holds(IS_FINAL);
    reader.visit(&scene, 1280, "");
    reader.shows(NOTE, "Your guess is final");
    reader.value("stepUntil(answer)");
    reader.shows("answer()", "Not quite.");
    reader.holds(&format!("!({NOTE})"));

    reader.visit(&("ch01-one-replica.html".into(), 0), 1280, "");
    reader.click("part('.play').closest('.scene').nextElementSibling.querySelector('summary')");
    reader.value(&format!("until(() => {IS_FINAL})"));
    reader.shows(NOTE, "you can no longer guess");
    reader.assert_no_errors();
}

#[test]
fn the_write_of_a_button_is_not_called_typed() {
    let Some(mut reader) = Reader::new() else { return };
    reader.visit(&("ch08-redirection.html".into(), 0), 1280, "");
    reader.value("stepUntil(answer)");
    reader.holds("player().run.typed.some(write => write.untracked !== null)");
    reader.holds("part('.play-tally').textContent.endsWith(' 0 lost')");
}

#[test]
fn the_address_of_an_incident_names_no_cause() {
    let Some(mut reader) = Reader::new() else { return };
    for (index, name) in ["twilio", "jepsen", "kubeblocks", "buildkite", "grab"].into_iter().enumerate() {
        let scene = ("ch11-real-incidents.html".into(), index);
        reader.visit(&scene, 1280, "");
        assert_eq!(reader.value(&format!("document.querySelectorAll('main h2')[{index}].id")), name);
        let address = reader.value("player().address");
        let address = address.as_str().expect("a text");
        assert!(address.ends_with(&format!(".{name}.1.2000~~~load.0.client.500")), "{address}");
        if name == "grab" {
            reader.visit(&scene, 1280, address);
            reader.holds("player().started && player().plan.settings.clients === 'cluster-no-refresh'");
        }
    }
}

#[test]
fn the_log_begins_with_a_whole_line() {
    /// Whether the top of the log's box cuts through some of its text.
    const IS_CUT: &str = "(() => {
        const [edge, range] = [part('.play-log').getBoundingClientRect().top, new Range()];
        range.selectNodeContents(part('.play-log'));
        const lines = [...range.getClientRects()].filter(({ height }) => height < 30);
        return lines.some(({ top, bottom }) => top < edge - 2 && bottom > edge + 2);
    })()";
    let Some(mut reader) = Reader::new() else { return };
    for width in [360, 1280] {
        reader.visit(&("ch09-election.html".into(), 0), width, "");
        for count in 2..9 {
            reader.value(&format!("stepUntil(() => lines().length >= {count})"));
            reader.value("new Promise(requestAnimationFrame).then(() => new Promise(requestAnimationFrame))");
            reader.holds(&format!("!{IS_CUT}"));
        }
    }
}

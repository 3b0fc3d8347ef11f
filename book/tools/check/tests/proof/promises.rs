//! Tests the "Take it away" button of every promise, and every "Which promise is missing?" riddle.

use std::fs;
use std::process::Command;

use book::serve::Site;
use serde_json::json;

use crate::browser::{PAGES, Reader, elements, on_disk, serve};

const HELPERS: &str = include_str!("promises.js");
const FAILOVER: &str = "ch05-failing-over.html";

/// The promises that are tested with real clicks. Without the first, a node panics. The second exists in both
/// chapter 5 (sentinels) and chapter 9 (cluster).
const EXAMPLES: [&str; 2] = ["limited-trust", "a-majority-of-all"];

fn open(reader: &mut Reader, page: &str, address: &str, element: &str) {
    reader.open(&format!("{page}{address}"), 360);
    reader.value(HELPERS);
    reader.value(&format!("element('{element}')"));
}

#[test]
fn each_broken_promise_has_a_playable_simulation() {
    let Some(mut reader) = Reader::new() else { return };
    reader.call(
        "Emulation.setEmulatedMedia",
        json!({ "features": [{ "name": "prefers-reduced-motion", "value": "reduce" }] }),
    );
    let pages = elements("ha-promises");
    assert_eq!(pages.len(), 11, "chapters 0 to 10");
    for page in pages {
        open(&mut reader, &page.0, "", "ha-promises");
        let ids: Vec<String> =
            serde_json::from_value(reader.value("promises().map(({ id }) => id)")).unwrap();
        for (index, id) in ids.iter().enumerate() {
            if book_check::is_all_wanted() || EXAMPLES.contains(&id.as_str()) {
                reader.click(&format!("toggle({index})"));
                reader.value(&format!("checkFork({index}, true)"));
            } else {
                reader.value(&format!("toggle({index}).click(); checkFork({index}, false)"));
            }
            reader.assert_no_errors();
            reader.value(&format!("toggle({index}).focus()"));
            reader.press(&["Enter"]);
            reader.holds("part('.away, .fork') === null && location.hash === ''");
        }
    }
    open(&mut reader, FAILOVER, "#without-a-majority-of-all", "ha-promises");
    reader.holds("isWhole(part('.away')) && part('.away').innerText.startsWith('A majority of all')");
    open(&mut reader, FAILOVER, "#without-<b>%", "ha-promises");
    reader.holds(
        "isWhole(part('[role=status]')) && part('[role=status]').innerText.includes('not in this chapter')",
    );
}

#[test]
fn the_riddles_of_a_chapter_show_different_symptoms() {
    let Some(mut reader) = Reader::new() else { return };
    let pages = elements("ha-riddle");
    assert_eq!(pages.len(), 9, "chapters 1 to 9");
    for page in pages {
        open(&mut reader, &page.0, "", "ha-riddle");
        println!("{}: {}", page.0, reader.value("checkRiddles()"));
        reader.assert_no_errors();
    }

    open(&mut reader, FAILOVER, "#riddle=cut.of", "ha-riddle");
    reader.holds("part('[role=status]').innerText.includes('cut off')");
    reader.click("first()");
    let mut missing = reader.value("tryAll()");
    for _ in 0..10 {
        reader.value("labelled('Another riddle').then(button => button.click())");
        let before = std::mem::replace(&mut missing, reader.value("tryAll()"));
        assert_ne!(missing, before);
    }
    let address = reader.value("address()");
    open(&mut reader, FAILOVER, address.as_str().expect("a text"), "ha-riddle");
    assert_eq!(reader.value("tryAll()"), missing);
    reader.value("playIt().then(() => null)");
    reader.value("differently()");
    assert_eq!(reader.value("address()"), address);
}

/// No known mistake loops on demand, so the test patches the worker to loop or trap on a certain command.
#[test]
fn the_page_survives_a_node_that_panics_or_loops() {
    let Some(mut reader) = Reader::new() else { return };
    let begun = "self.postMessage({ begun: true });";
    let faulty = format!(
        "{begun} const {{ acts = [], until }} = JSON.parse(request); \
         const has = command => acts.some(act => act.command === command && act.at <= until); \
         while (has('LOOP')); if (has('PANIC')) throw new WebAssembly.RuntimeError('unreachable');"
    );
    let copy = tempfile::tempdir().expect("a folder");
    assert!(
        Command::new("cp").arg("-R").arg(PAGES.join(".")).arg(copy.path()).status().expect("cp").success()
    );
    for file in ["play/worker.js", "play/offline.js"].map(|file| copy.path().join(file)) {
        let text = fs::read_to_string(&file).expect("a script");
        fs::write(&file, text.replace(begun, &faulty)).expect("a script");
    }
    let site = Site::listen(copy.path().into(), "127.0.0.1", 0).expect("a free port");
    for url in [serve(site), on_disk(copy.path())] {
        reader.url = url;
        open(&mut reader, FAILOVER, "#without-a-majority-of-all", "ha-promises");
        reader.value("checkEnd('PANIC', 'a node panics')");
        reader.value("checkEnd('LOOP', 'a node computes without end')");
        reader.assert_no_errors();
    }
}

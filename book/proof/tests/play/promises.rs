//! "Take it away" and "Which promise is missing?": every promise and every riddle of the book.

use std::fs;

use serde_json::json;

use crate::{Book, pages_with};

const HELPERS: &str = include_str!("promises.js");
const FAILOVER: &str = "ch05-failing-over.html";

fn open(book: &mut Book, page: &str, address: &str, element: &str) {
    book.open_page(page, 360, address);
    book.value(HELPERS);
    book.value(&format!("element('{element}')"));
}

fn pages(book: &Book, element: &str) -> Vec<(String, usize)> {
    pages_with(&book.output(), &format!("<{element}"))
}

#[test]
fn every_promise_can_be_taken_away_and_played() {
    let Some(mut book) = Book::open() else { return };
    book.emulate(&json!({ "features": [{ "name": "prefers-reduced-motion", "value": "reduce" }] }));
    let pages = pages(&book, "ha-promises");
    assert_eq!(pages.len(), 11, "chapters 0 to 10");
    for page in pages {
        open(&mut book, &page.0, "", "ha-promises");
        for place in 0..book.value("promises().length").as_u64().expect("a number") {
            book.click(&format!("toggle({place})"));
            book.value(&format!("checkFork({place})"));
            book.is_calm(&page);
            book.value(&format!("toggle({place}).focus()"));
            book.key("Enter", 13, "\r");
            book.holds("part('.away, .fork') === null && location.hash === ''");
        }
    }
    open(&mut book, FAILOVER, "#without-a-majority-of-all", "ha-promises");
    book.holds("isWhole(part('.away')) && part('.away').innerText.startsWith('A majority of all')");
    open(&mut book, FAILOVER, "#without-<b>%", "ha-promises");
    book.holds(
        "isWhole(part('[role=status]')) && part('[role=status]').innerText.includes('not in this chapter')",
    );
}

#[test]
fn the_riddles_of_each_chapter_can_be_told_apart() {
    let Some(mut book) = Book::open() else { return };
    let pages = pages(&book, "ha-riddle");
    assert_eq!(pages.len(), 9, "chapters 1 to 9");
    for page in pages {
        open(&mut book, &page.0, "", "ha-riddle");
        println!("{}: {}", page.0, book.value("checkRiddles()"));
        book.is_calm(&page);
    }

    open(&mut book, FAILOVER, "#riddle=cut.of", "ha-riddle");
    book.holds("part('[role=status]').innerText.includes('cut off')");
    book.click("first()");
    let mut missing = book.value("tryAll()");
    for _ in 0..10 {
        book.value("labelled('Another riddle').then(button => button.click())");
        let before = std::mem::replace(&mut missing, book.value("tryAll()"));
        assert_ne!(missing, before);
    }
    let address = book.value("address()");
    open(&mut book, FAILOVER, address.as_str().expect("a text"), "ha-riddle");
    assert_eq!(book.value("tryAll()"), missing);
    book.value("playIt().then(() => null)");
    book.value("differently()");
    assert_eq!(book.value("address()"), address);
}

/// No promise's wrong answer loops on demand. So the worker itself loops or traps, in runs with a certain command.
#[test]
fn a_node_that_panics_or_loops_ends_its_run_and_the_page_goes_on() {
    let Some(mut book) = Book::open() else { return };
    let begun = "self.postMessage({ begun: true });";
    let faulty = format!(
        "{begun} const {{ acts = [], until }} = JSON.parse(request); \
         const has = command => acts.some(act => act.command === command && act.at <= until); \
         while (has('LOOP')); if (has('PANIC')) throw new WebAssembly.RuntimeError('unreachable');"
    );
    for file in ["play/worker.js", "play/offline.js"].map(|file| book.output().join(file)) {
        let text = fs::read_to_string(&file).expect("a script");
        fs::write(&file, text.replace(begun, &faulty)).expect("a script");
    }
    for url in [book.url.clone(), format!("file://{}/", book.output().display())] {
        book.url = url;
        open(&mut book, FAILOVER, "#without-a-majority-of-all", "ha-promises");
        book.value("checkEnd('PANIC', 'a node panics')");
        book.value("checkEnd('LOOP', 'a node computes without end')");
        book.is_calm(&(FAILOVER.into(), 0));
    }
}

//! The language switch and the Back button keep the reader's position in the text.

use crate::browser::Reader;

const HELPERS: &str = "void Object.assign(window, {
    topOf: element => element.getBoundingClientRect().top,
    scrollToShow: (element, top) => scrollBy({ top: topOf(element) - top, behavior: 'instant' }),
    traverse: steps => new Promise(done => {
        addEventListener('hashchange', () => done(rendered()), { once: true });
        history.go(steps);
    }),
    // Layout changes are observed after the callbacks of a frame, so this waits for the next one.
    rendered: () => new Promise(done => requestAnimationFrame(() => requestAnimationFrame(done))),
})";

fn open(reader: &mut Reader, page: &str) {
    reader.open(page, 1280);
    reader.value(HELPERS);
}

/// Opens the address of the language switch, as for a new tab.
fn switch_language(reader: &mut Reader) {
    let address = reader.value(
        "{ const link = document.querySelector('a.language');
           link.dispatchEvent(new Event('pointerdown'));
           link.href }",
    );
    let page = address.as_str().and_then(|address| address.strip_prefix(&reader.url));
    open(reader, page.expect("a page of the book"));
}

#[track_caller]
fn assert_near(reader: &mut Reader, element: &str, expected: f64, tolerance: f64) {
    let top = reader.value(&format!("rendered().then(() => topOf({element}))"));
    let top = top.as_f64().expect("a number");
    assert!((top - expected).abs() <= tolerance, "{element} is at {top} px instead of {expected} px");
}

#[test]
fn the_language_switch_keeps_the_paragraph_and_the_open_explanation() {
    const EXPLANATION: &str = "document.querySelector('#twilio ~ details.outcome')";
    let Some(reader) = &mut Reader::new() else { return };
    open(reader, "ch11-real-incidents.html");
    reader.value("scene(0).then(() => stepUntil(answer)).then(() => until(isInAddress))");
    let paragraph = format!("[...{EXPLANATION}.querySelectorAll(':scope > p')].at(-1)");
    reader.value(&format!("scrollToShow({paragraph}, 105)"));
    for language in ["zh-CN", "en"] {
        switch_language(reader);
        reader.holds(&format!("document.documentElement.lang === '{language}' && {EXPLANATION}.open"));
        // The scene has its answer again, which makes it taller.
        reader.value("document.querySelector('ha-play').begin(), scene(0).then(() => until(answer))");
        assert_near(reader, &paragraph, 105.0, 10.0);
        reader.holds("location.search === ''");
        reader.assert_no_errors();
    }
}

#[test]
fn back_returns_to_the_link_that_was_followed() {
    let Some(reader) = &mut Reader::new() else { return };
    open(reader, "ch07-gossip.html");
    reader.value(
        "void (window.links = [...document.querySelectorAll('main p > a[href^=\"#without-\"]')]
            .filter(link => link.checkVisibility() && topOf(link) > topOf(document.querySelector('ha-promises'))))",
    );
    // The second time, Back leads to an address that names the first promise.
    for index in 0..2 {
        let link = format!("links[{index}]");
        reader.value(&format!("middle({link}.parentElement)"));
        let top = reader.value(&format!("topOf({link})")).as_f64().expect("a number");
        reader.value(&format!("{link}.click()"));
        reader.value(&format!("until(() => document.querySelectorAll('.fork').length > {index})"));
        reader.value("traverse(-1)");
        assert_near(reader, &link, top, 2.0);
        reader.value("traverse(1)");
    }
    reader.assert_no_errors();
}

//! What the theme adds to mdBook's page: keyboard access, the search for errors, and the printed edition.

use base64::prelude::{BASE64_STANDARD, Engine};
use serde_json::json;

use crate::browser::Reader;

#[test]
fn a_page_supports_keyboard_navigation_and_printing() {
    let Some(mut reader) = Reader::new() else { return };
    reader.open("ch00-the-wire.html", 360);
    reader.press(&["Tab", "Enter"]);
    reader.holds("document.activeElement.localName === 'main'");

    reader
        .value("until(() => document.querySelector('main > pre > code[tabindex]')).then(box => box.focus())");
    reader.press(&["ArrowRight"]);
    reader.holds("document.activeElement.scrollLeft > 0");
    reader.shows("location.pathname", "ch00-the-wire");

    reader.call("Page.addScriptToEvaluateOnNewDocument", json!({ "source": "window.print = () => {}" }));
    reader.open("print.html", 1440);
    reader.shows("document.querySelector('main').firstChild.textContent", "Redis High Availability by Hand");
    reader.shows("document.querySelector('.paper-contents a[href=\"#glossary\"]').textContent", "Glossary");
    // The cheat sheet repeats figures of the chapters.
    let ids = "[...document.querySelectorAll('[id]')].map(element => element.id)";
    assert_eq!(
        reader.value(&format!("{ids}.filter((id, index, all) => all.indexOf(id) < index)")),
        json!([])
    );
    let has = |selector: &str| format!("document.querySelector('main {selector}') !== null");
    reader.value("dispatchEvent(new Event('beforeprint'))");
    reader.holds(&format!("!({})", has("details:not([open])")));
    reader.value("dispatchEvent(new Event('afterprint'))");
    reader.holds(&has("details:not([open])"));
}

#[test]
fn a_copy_button_fits_a_finger_on_a_phone() {
    let Some(mut reader) = Reader::new() else { return };
    reader.open("ch01-setting-up-replication.html", 360);
    let buttons = "[...document.querySelectorAll('pre.session .copy')].filter(one => one.checkVisibility())";
    reader.holds(&format!("{buttons}.length > 0 && {buttons}.every(button => button.offsetHeight >= 40)"));
    reader.assert_no_errors();
}

#[test]
fn the_cheat_sheet_has_every_chapter_and_prints_on_about_six_pages() {
    let Some(mut reader) = Reader::new() else { return };
    let titles = |selector: &str| {
        format!("[...document.querySelectorAll('{selector}')].map(title => title.textContent.trim())")
    };
    for language in ["", "zh-CN/"] {
        reader.open(&format!("{language}cheat-sheet.html"), 360);
        let chapters = reader.value(&titles(".chapter a:is([href^=ch0], [href^=ch1]):not(.section a)"));
        assert_eq!(reader.value(&titles("h2[id^=chapter-]")), chapters);
        let items = "[...document.querySelectorAll('.sheet li')]";
        reader.holds(&format!("{items}.length > 0 && {items}.every(item => item.querySelector('a'))"));
        reader.assert_no_errors();

        let a4 = json!({ "paperWidth": 8.27, "paperHeight": 11.69 });
        let printed = reader.call("Page.printToPDF", a4);
        let pdf = BASE64_STANDARD.decode(printed["data"].as_str().unwrap()).unwrap();
        let pages = String::from_utf8_lossy(&pdf).matches("/Type /Page\n").count();
        assert!((5..=7).contains(&pages), "{language}cheat-sheet.html has {pages} pages");
    }
}

#[test]
fn the_search_finds_the_entry_of_a_pasted_error_first() {
    let Some(mut reader) = Reader::new() else { return };
    for language in ["", "zh-CN/"] {
        reader.open(&format!("{language}troubleshooting.html?search=LOADING"), 1440);
        let first = "until(() => document.querySelector('#mdbook-searchresults a')).then(link => link.href)";
        assert_eq!(reader.value(first), format!("{}{language}troubleshooting.html#loading", reader.url));
        reader.value(concat!(include_str!("search.js"), "null"));
        reader.holds("pasted().length > 100");
        assert_eq!(reader.value("misses()"), json!([]));
        assert_eq!(reader.value("symptomMisses()"), json!([]), "{language}");
        let misses = reader.value(&format!("messageMisses({})", book_check::is_all_wanted()));
        assert_eq!(misses, json!([]), "{language}");
        // A subject still leads to its chapter.
        assert_eq!(reader.value("firstHit('PSYNC2').then(hit => hit.includes('/ch03-'))"), true);
        reader.assert_no_errors();
    }
}

#[test]
fn the_search_loads_on_demand_and_understands_questions_and_other_names() {
    const IS_LOADED: &str = "document.querySelector('script[src*=\"search/\"]') !== null";
    let Some(mut reader) = Reader::new() else { return };
    for language in ["", "zh-CN/"] {
        reader.open(&format!("{language}glossary.html"), 1440);
        reader.holds(&format!("!({IS_LOADED})"));
        reader.value(concat!(include_str!("search.js"), "null"));
        reader.value("document.getElementById('mdbook-search-toggle').click(); firstHit('backlog')");
        reader.value("until(() => document.querySelector('#mdbook-searchresults a')).then(() => null)");
        reader.holds(IS_LOADED);
        assert_eq!(reader.value("subjectMisses()"), json!([]), "{language}");
        // The target page highlights the subject, but no question word.
        assert_eq!(
            reader.value("firstHit('what is CRC16').then(hit => /=(?!.*what).*crc16/.test(hit))"),
            true
        );
        assert_ne!(reader.value("firstHit('backlog \"><img src=x>')"), "nothing");
        reader.holds("!document.querySelector('#mdbook-searchresults-outer img')");
        // The keys of an input method, as most browsers report them, and as Safari reports the last one.
        for key in ["Enter", "Escape", "ArrowDown"] {
            reader.holds(&format!("!actsOn({{ key: '{key}', isComposing: true }})"));
            reader.holds(&format!("!actsOn({{ key: '{key}', keyCode: 229 }})"));
        }
        reader.holds("firstHit('zxqv').then(() => actsOn({ key: 'Enter', keyCode: 13 }))");
        reader.assert_no_errors();
    }
}

#[test]
fn a_search_result_or_a_link_opens_the_fold_around_its_section() {
    const IS_SHOWN: &str = "document.getElementById(location.hash.slice(1)).closest('details').open";
    let Some(mut reader) = Reader::new() else { return };
    reader.open("glossary.html?search=Running%20an%20atomic%20slot%20migration", 1440);
    let result = "document.querySelector('#mdbook-searchresults a[href$=\"#running-an-atomic-migration\"]')";
    let address = reader.value(&format!("until(() => {result}?.href.split('/').pop())"));
    reader.open(address.as_str().expect("a text"), 1440);
    reader.holds(IS_SHOWN);
    reader.open("cluster-details.html", 1440);
    reader.holds("!document.getElementById('running-an-atomic-migration').checkVisibility()");
    reader.value(&format!("location.hash = 'running-an-atomic-migration', until(() => {IS_SHOWN})"));
    reader.assert_no_errors();
}

/// Chromium warns after 200 changes of the address in ten seconds.
#[test]
fn fast_typing_in_the_search_stays_below_the_browsers_limit_on_address_changes() {
    let Some(mut reader) = Reader::new() else { return };
    reader.open("troubleshooting.html?search=LOADING", 1440);
    reader.value("until(() => document.querySelector('#mdbook-searchresults a')).then(() => null)");
    reader.value(concat!(include_str!("search.js"), "null"));
    reader.value(
        "for (let key = 0; key < 500; key++) firstHit('zzz' + ' '.repeat(key % 2)); firstHit('MOVED')",
    );
    reader.value("until(() => location.search === '?search=MOVED').then(() => null)");
    reader.assert_no_errors();
}

#[test]
fn the_search_finds_the_runbook_of_a_task_first() {
    let Some(mut reader) = Reader::new() else { return };
    let anchors = ["backup", "restore", "upgrade", "password"];
    let (english, chinese) =
        (["backup", "Restore", "upgrade", "rotate password"], ["备份", "恢复", "升级", "轮换密码"]);
    for (language, queries) in [("", english), ("zh-CN/", english), ("zh-CN/", chinese)] {
        reader.open(&format!("{language}troubleshooting.html?search=LOADING"), 1440);
        reader.value("until(() => document.querySelector('#mdbook-searchresults a')).then(() => null)");
        reader.value(concat!(include_str!("search.js"), "null"));
        for (query, anchor) in queries.into_iter().zip(anchors) {
            let expected = format!("{}{language}runbooks.html#{anchor}", reader.url);
            assert_eq!(reader.value(&format!("firstHit('{query}')")), expected, "{query}");
        }
        reader.assert_no_errors();
    }
}

//! The Chinese book in a browser. A text whose English has changed is English there, and that must not fail these tests: so they
//! ask whether a part of the page is mostly Chinese, and not for its words.

use chapters::workspace::Workspace;
use serde_json::{Value, json};
use translation::Elsewhere;

use crate::Book;

const FAILOVER: &str = "ch05-failing-over.html";

/// True if most of the elements have Chinese signs.
const IS_CHINESE: &str = r"void (window.isChinese = selector => {
    const all = [...document.querySelectorAll(selector)];
    return 2 * all.filter(element => /\p{Script=Han}/u.test(element.textContent)).length > all.length;
})";

#[test]
fn the_chinese_book_works_below_any_path_and_from_a_disk() {
    let Some(mut book) = Book::built_by(translation::build) else { return };
    for url in [book.url.clone(), format!("file://{}/", book.output().display())] {
        book.url = url;
        a_scene_is_played_in_chinese_and_its_guess_holds_in_english(&mut book);
        forks_riddles_and_questions_are_chinese(&mut book);
        the_switch_stays_at_the_section(&mut book);
        words_without_spaces_are_found(&mut book);
    }
}

fn open(book: &mut Book, page: &str, address: &str) {
    book.open_page(&format!("zh-CN/{page}"), 360, address);
    book.value(IS_CHINESE);
}

fn a_scene_is_played_in_chinese_and_its_guess_holds_in_english(book: &mut Book) {
    open(book, FAILOVER, "");
    book.value("scene(0)");
    book.click("part('.play-question').elements[player().block.answer - 1]");
    book.value("stepUntil(answer)");
    book.holds("answer().startsWith(haWords.texts['You guessed right.'] ?? 'You guessed right.')");
    book.holds(
        "['.play-log .act', '.play-log .moment', '.play button', '.play-host .role'].every(isChinese)",
    );
    book.is_calm(&(FAILOVER.into(), 0));
    // Some browsers have a storage for each file on a disk.
    if book.url.starts_with("http") {
        book.visit(&(FAILOVER.into(), 0), 360, "");
        book.holds("part('.play-question').elements[player().block.answer - 1].checked");
    }
}

fn forks_riddles_and_questions_are_chinese(book: &mut Book) {
    open(book, FAILOVER, "#without-a-majority-of-all");
    book.value("element('ha-promises')");
    book.holds("isChinese('.fork p') && isChinese('.promise-toggle')");
    open(book, FAILOVER, "");
    book.value("element('ha-riddle')");
    book.click("first()");
    book.holds("isChinese('.riddle-choices button') && isChinese('.riddle-experiment p')");
    book.value("document.querySelector('ha-quiz[data-mixed] button').click()");
    book.holds("isChinese('ha-quiz summary') && isChinese('ha-quiz form :is(legend, label, button)')");
    book.holds("isChinese('#mdbook-help-popup p')");
    book.is_calm(&(FAILOVER.into(), 0));
}

fn the_switch_stays_at_the_section(book: &mut Book) {
    for (from, to) in [("zh-CN/", ""), ("", "zh-CN/")] {
        book.open_page(&format!("{from}{FAILOVER}"), 1440, "");
        book.value(
            "document.getElementById('who-leads').scrollIntoView({ behavior: 'instant' }); scrollBy(0, 200)",
        );
        let target = book.value("{ const link = document.querySelector('a.language'); link.dispatchEvent(new Event('pointerdown')); link.href }");
        assert_eq!(target, json!(format!("{}{to}{FAILOVER}#who-leads", book.url)));
    }
}

fn words_without_spaces_are_found(book: &mut Book) {
    for (word, page) in [("哨兵", "ch04-"), ("部分重同步", "ch02-"), ("脑裂", "ch05-"), ("PSYNC", "ch01-")]
    {
        open(book, "introduction.html", &format!("?search={word}"));
        book.value("until(() => document.querySelector('#mdbook-searchresults li')).then(() => null)");
        let first = "[...document.querySelectorAll('#mdbook-searchresults li')].slice(0, 5)";
        book.holds(&format!("{first}.some(result => result.firstChild.href.includes('/zh-CN/{page}'))"));
        book.holds(&format!(
            "{first}.some(result => result.querySelector('.teaser em')?.textContent === '{word}')"
        ));
    }
}

#[test]
fn what_the_engine_says_is_in_the_list_for_translators() {
    let elsewhere = Elsewhere::read(&Workspace::find().expect("we are in it")).expect("the list");
    let ask = |request: Value| serde_json::from_str::<Value>(&play::run(&request.to_string())).expect("JSON");
    let list = |value: &Value| value.as_array().unwrap_or_else(|| panic!("no list: {value}")).clone();
    let mut said = Vec::new();
    for scene in list(&ask(json!({ "version": 1, "scenes": true }))) {
        let host = &scene["hosts"][0]["name"];
        let acts = json!([
            { "at": 100, "do": "ask", "host": host, "command": "SHUTDOWN" },
            { "at": 200, "do": "kill", "host": host },
            { "at": 9000, "do": "restart", "host": host },
        ]);
        let run =
            ask(json!({ "version": 1, "scene": scene["name"], "seed": 1, "until": 12_000, "acts": acts }));
        said.extend([&scene["title"], &scene["about"], &run["answers"][0]["text"]].map(Value::clone));
        said.extend(list(&scene["settings"]).iter().map(|setting| setting["label"].clone()));
        said.extend(list(&run["moments"]).iter().map(|moment| moment["text"].clone()));
    }
    said.retain(|text| !elsewhere.knows(text.as_str().expect("a text")));
    assert!(said.is_empty(), "book/po/{} lacks {said:#?}", Elsewhere::FILE);
}

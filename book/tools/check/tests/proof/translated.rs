//! Tests the Chinese book in a browser. Text whose English has changed is shown in English, which must not
//! fail these tests. So they check that a part of the page is mostly Chinese, and not its exact words.

use book_preprocessor::workspace::Workspace;
use serde_json::{Value, json};
use translation::Elsewhere;

use crate::browser::{PAGES, Reader, on_disk};

const FAILOVER: &str = "ch05-failing-over.html";

/// Defines functions that test whether most texts, or most elements, contain Chinese characters.
const IS_CHINESE: &str = r"void Object.assign(window, {
    areChinese: texts => 2 * texts.filter(text => /\p{Script=Han}/u.test(text)).length > texts.length,
    isChinese: selector => areChinese([...document.querySelectorAll(selector)].map(element => element.textContent)),
})";

#[test]
fn the_chinese_book_works_from_a_subpath_and_a_file_url() {
    let Some(mut reader) = Reader::new() else { return };
    for url in [reader.url.clone(), on_disk(&PAGES)] {
        reader.url = url;
        a_guess_in_a_chinese_scene_carries_over_to_english(&mut reader);
        experiments_riddles_and_questions_are_chinese(&mut reader);
        the_switch_stays_at_the_paragraph(&mut reader);
        words_without_spaces_are_found(&mut reader);
    }
}

fn open(reader: &mut Reader, page: &str, address: &str) {
    reader.open(&format!("zh-CN/{page}{address}"), 360);
    reader.value(IS_CHINESE);
}

fn a_guess_in_a_chinese_scene_carries_over_to_english(reader: &mut Reader) {
    open(reader, FAILOVER, "");
    reader.value("scene(0)");
    reader.click("part('.play-question').elements[player().block.answer - 1]");
    reader.value("stepUntil(answer)");
    reader.holds("answer().startsWith(haWords.texts['You guessed right.'] ?? 'You guessed right.')");
    reader.holds(
        "['.play-log .act', '.play-log .moment', '.play button', '.play-host .role'].every(isChinese)",
    );
    reader.assert_no_errors();
    // Some browsers have separate storage for each file on disk.
    if reader.url.starts_with("http") {
        reader.visit(&(FAILOVER.into(), 0), 360, "");
        reader.holds("part('.play-question').elements[player().block.answer - 1].checked");
    }
}

fn experiments_riddles_and_questions_are_chinese(reader: &mut Reader) {
    open(reader, FAILOVER, "#without-a-majority-of-all");
    reader.value("element('ha-promises')");
    reader.holds("isChinese('.fork p') && isChinese('.promise-toggle')");
    open(reader, FAILOVER, "");
    reader.value("element('ha-riddle')");
    reader.click("first()");
    reader.holds("isChinese('.riddle-choices button') && isChinese('.riddle-experiment p')");
    reader.value("document.querySelector('ha-quiz[data-mixed] button').click()");
    reader.holds("isChinese('ha-quiz summary') && isChinese('ha-quiz form button')");
    // The visible question is random, and its choices may be commands or numbers, so check all questions.
    let questions = "haQuiz.bank.chapters.flatMap(chapter => chapter.questions)";
    reader.holds(&format!("areChinese({questions}.map(question => question.situation))"));
    reader.holds(&format!(
        "areChinese({questions}.flatMap(question => question.choices.map(one => one.text)))"
    ));
    reader.holds("isChinese('#mdbook-help-popup p')");
    reader.assert_no_errors();
}

fn the_switch_stays_at_the_paragraph(reader: &mut Reader) {
    for (from, to) in [("zh-CN/", ""), ("", "zh-CN/")] {
        reader.open(&format!("{from}{FAILOVER}"), 1440);
        let paragraph = "document.querySelector('#who-leads ~ p ~ p')";
        let top = format!("{paragraph}.getBoundingClientRect().top");
        reader.value(&format!("scrollBy({{ top: {top} - 105, behavior: 'instant' }})"));
        let target = reader.value("{ const link = document.querySelector('a.language'); link.dispatchEvent(new Event('pointerdown')); link.href }");
        reader.browser.open(target.as_str().expect("an address"), 1440).expect("the page opens");
        assert_eq!(reader.value("location.href"), format!("{}{to}{FAILOVER}#who-leads", reader.url));
        // The page restores the position in the frame after `pageshow`.
        reader.value("new Promise(done => requestAnimationFrame(() => setTimeout(done, 0, null)))");
        reader.holds(&format!("Math.abs({top} - 105) < 10"));
    }
}

fn words_without_spaces_are_found(reader: &mut Reader) {
    let words = [("部分重同步", "ch02-"), ("哨兵", "ch04-"), ("脑裂", "ch05-"), ("PSYNC", "ch01-")];
    // The search index is the same for `file:` URLs, so one search term is enough for them.
    for (word, page) in &words[..if reader.url.starts_with("http") { words.len() } else { 1 }] {
        open(reader, "introduction.html", &format!("?search={word}"));
        reader.value("until(() => document.querySelector('#mdbook-searchresults li')).then(() => null)");
        let first = "[...document.querySelectorAll('#mdbook-searchresults li')].slice(0, 5)";
        reader.holds(&format!("{first}.some(result => result.firstChild.href.includes('/zh-CN/{page}'))"));
        reader.holds(&format!(
            "{first}.some(result => result.querySelector('.teaser em')?.textContent === '{word}')"
        ));
    }
}

#[test]
fn a_search_result_begins_with_the_translated_title_of_its_chapter() {
    let Some(reader) = &mut Reader::new() else { return };
    open(reader, "introduction.html", "?search=扩容");
    reader.value("until(() => document.querySelector('#mdbook-searchresults li')).then(() => null)");
    let titles = "[...document.querySelectorAll('.chapter a')].map(link => link.textContent.trim())";
    let starts = "Object.values(search.index.documentStore.docs).map(doc => doc.breadcrumbs.split(' » ')[0])";
    let unknown = format!("[...new Set({starts})].filter(start => !{titles}.includes(start))");
    assert_eq!(reader.value(&unknown), json!([]));
}

#[test]
fn a_highlighted_title_of_a_box_is_translated() {
    let Some(reader) = &mut Reader::new() else { return };
    let title = "document.querySelector('.blockquote-tag-important .blockquote-tag-title').textContent";
    open(reader, FAILOVER, "?highlight=port");
    assert_eq!(reader.value(title), reader.value("haWords.texts.Important"));
}

#[test]
fn every_engine_text_is_listed_for_translators() {
    let elsewhere = Elsewhere::read(&Workspace::find().expect("we are in it")).expect("the list");
    let ask = |request: Value| {
        serde_json::from_str::<Value>(&book_engine::run(&request.to_string())).expect("JSON")
    };
    let list = |value: &Value| value.as_array().unwrap_or_else(|| panic!("no list: {value}")).clone();
    let mut texts = Vec::new();
    for scene in list(&ask(json!({ "version": 1, "scenes": true }))) {
        let host = &scene["hosts"][0]["name"];
        let acts = json!([
            { "at": 100, "do": "ask", "host": host, "command": "SHUTDOWN" },
            { "at": 200, "do": "kill", "host": host },
            { "at": 9000, "do": "restart", "host": host },
        ]);
        let run =
            ask(json!({ "version": 1, "scene": scene["name"], "seed": 1, "until": 12_000, "acts": acts }));
        texts.extend([&scene["title"], &scene["about"], &run["answers"][0]["text"]].map(Value::clone));
        texts.extend(list(&scene["settings"]).iter().map(|setting| setting["label"].clone()));
        texts.extend(list(&run["moments"]).iter().map(|moment| moment["text"].clone()));
    }
    texts.retain(|text| !elsewhere.knows(text.as_str().expect("a text")));
    assert!(texts.is_empty(), "book/po/{} lacks {texts:#?}", Elsewhere::FILE);
}

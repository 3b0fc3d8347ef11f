//! Answers the book's quizzes in Chromium. The pages are opened from disk, as by a reader without Rust.

use std::fs;

use book_preprocessor::workspace::Workspace;
use lessons::questions::parse_number;
use lessons::review::{INTERVALS, Record, missing_answers};
use serde_json::json;

use crate::browser::{PAGES, Reader, on_disk};

const CHAPTER: &str = "ch05-failing-over.html";
const DESIGN_TASK: &str = "ch05-design-task.html";
const EXERCISE: &str = "select('[data-exercise=\"5.2\"]')";

fn open(reader: &mut Reader, page: &str, width: u32) {
    assert_eq!(reader.browser.errors(), [""; 0]);
    reader.open(page, width);
}

/// Opens the chapter at an exercise, with nothing answered yet.
fn begin(reader: &mut Reader, width: u32) {
    open(reader, CHAPTER, width);
    reader.value(&format!("localStorage.clear(); {EXERCISE}"));
}

/// The names that a screen reader gets for the quiz's parts with this role.
fn names(reader: &mut Reader, role: &str) -> Vec<String> {
    let quiz = reader.call("Runtime.evaluate", json!({"expression": "quiz"}));
    let tree = reader
        .call("Accessibility.queryAXTree", json!({"objectId": quiz["result"]["objectId"], "role": role}));
    let nodes = tree["nodes"].as_array().expect("a list");
    nodes.iter().map(|node| node["name"]["value"].as_str().unwrap_or_default().to_string()).collect()
}

/// All cases share one test, because starting the browser takes longer than any of them.
#[test]
fn the_quiz_works_in_a_browser() {
    let Some(reader) = &mut Reader::new() else { return };
    let served = std::mem::replace(&mut reader.url, on_disk(&PAGES));
    reader.helpers = include_str!("quiz.js");
    // The quiz needs neither the player nor the engine, so this flag stops `load.js` from loading them.
    reader.call("Page.addScriptToEvaluateOnNewDocument", json!({"source": "window.isPlayLoading = true"}));
    by_keyboard_with_a_screen_reader(reader);
    the_review_rules_match_the_terminal_quiz(reader);
    a_score_appears_only_after_an_attempt(reader);
    a_stored_result_counts_after_its_question_has_moved(reader);
    trying_every_choice_earns_nothing(reader);
    the_score_of_a_round_says_why_it_differs_from_the_total(reader);
    a_mixed_round_begins_with_its_chapter_and_repeats_only_attempted_ones(reader);
    a_mixed_round_has_ten_questions_and_repeats_missed_ones(reader);
    the_overview_counts_promises(reader);
    storage_is_damaged_or_refused(reader);
    on_a_phone(reader);
    // The two-tab case needs HTTP, because a page opened from disk cannot access another tab.
    reader.url = served;
    in_two_tabs(reader);
}

#[test]
fn questions_appear_in_chapters_but_not_in_print_or_search() {
    let read = |pattern| fs::read_to_string(book_check::files(&PAGES, pattern).remove(0)).unwrap();
    let (whole, index) = (read("print.html"), read("searchindex*.js"));
    assert_eq!(whole.matches("data-mixed").count(), 12);
    for chapter in 0..=11 {
        let questions = lessons::questions::load(&Workspace::find().unwrap().root, chapter).unwrap();
        for question in &questions {
            assert!(whole.contains(&format!("data-exercise=\"{}\"", question.exercise)), "{}", question.id);
        }
        let text = questions[0].situation.split(['`', '\'', '"']).max_by_key(|part| part.len()).unwrap();
        assert!(!whole.contains(text) && !index.contains(text), "{text}");
    }
}

/// A section that goes on below a prediction usually tells what happened, so a fold must come first.
#[test]
fn a_prediction_is_followed_by_a_fold_or_by_the_next_section() {
    /// The text below these scenes is about something else.
    const NO_OUTCOME_BELOW: [&str; 1] = ["lost-write"];
    let mut unfolded = Vec::new();
    for file in book_check::files(&Workspace::find().unwrap().src(), "*.md") {
        let page = fs::read_to_string(&file).unwrap();
        let boxes = page.split("> [!TIP]\n").skip(1).filter_map(|rest| rest.split_once("\n\n"));
        let scenes = page.split("```play\n").skip(1).filter_map(|rest| rest.split_once("\n```\n"));
        for (prediction, below) in boxes.chain(scenes.filter(|(scene, _)| scene.contains("\nguesses ="))) {
            let title = prediction.lines().next().unwrap();
            let next = below.lines().find(|line| !line.is_empty());
            let is_hidden = prediction.contains("<details>")
                || next.is_none_or(|line| line.starts_with('#') || line == "<details class=\"outcome\">");
            if !is_hidden && !NO_OUTCOME_BELOW.iter().any(|name| title == format!("scene = {name:?}")) {
                unfolded.push(format!("{}: {title}", file.display()));
            }
        }
    }
    assert_eq!(unfolded, [""; 0]);
}

fn by_keyboard_with_a_screen_reader(reader: &mut Reader) {
    begin(reader, 800);
    reader.value("part('summary').focus()");
    reader.press(&["Enter"]);
    reader.value("opened.then(() => ask('two-of-four-answer', 'votes-of-six'))");
    let group = names(reader, "radiogroup").remove(0);
    assert!(group.starts_with("Question 1 of") && group.ends_with('?'), "{group}");
    assert_eq!(
        json!(names(reader, "radio")),
        reader.value("asked().choices.map(choice => plain(choice.text))")
    );
    assert_eq!(names(reader, "status").len(), 1);
    reader.holds("asked().choices.every(choice => !quiz.textContent.includes(plain(choice.why)))");
    reader.press(&["ArrowRight", "Tab", "ArrowRight", "Tab", "Enter"]);
    reader.holds("part('[role=status]').textContent.includes(plain(asked().choices[1].why))");
    reader.holds("part('[role=status] a').href.endsWith(asked().section)");
    assert_eq!(names(reader, "button"), ["Next question"]);
    reader.press(&["Enter"]);
    reader.holds("document.activeElement.textContent.startsWith('Question 2 of')");
    // A typo is ignored. For a wrong number that matches no known mistake, the quiz shows just the right
    // answer.
    reader.holds("type('4x4'); part('button').click(); part('[role=status]').textContent === ''");
    reader.holds("type('6 votes'); part('button').click(); /quite. The right answer: 4. A/.test(quiz.innerText.replace(/\\s+/g, ' '))");
}

fn the_review_rules_match_the_terminal_quiz(reader: &mut Reader) {
    let at = 1_000_000_000;
    let (mut cases, mut expected) = (Vec::new(), Vec::new());
    for record in (0..6).flat_map(|streak| [0, 2].map(|misses| Record { streak, misses, at })) {
        for now in INTERVALS.into_iter().flat_map(|wait| [at - wait, at + wait - 1, at + wait]) {
            cases.push((record, now));
            expected.push((record.priority(now) as u8, [true, false].map(|is| record.answered(is, now))));
        }
    }
    let rules = "([record, now]) => [haQuiz.priority(record, now), [true, false].map(is => haQuiz.answered(record, is, now))]";
    assert_eq!(reader.value(&format!("{}.map({rules})", json!(cases))), json!(expected));
    let groups: Vec<Vec<Record>> = (0..cases.len() - 36)
        .step_by(12)
        .map(|first| cases[first..].iter().step_by(36).take(3).map(|case| case.0).collect())
        .collect();
    let missing = Vec::from_iter(groups.iter().map(|group| missing_answers(group)));
    assert_eq!(reader.value(&format!("{}.map(haQuiz.missingAnswers)", json!(groups))), json!(missing));
    let typed = [
        "1,000",
        " 1 000 ms.",
        "Offset 160",
        "Four",
        "４票",
        "+4.0",
        "0.5",
        ".500",
        "-1",
        "1 2",
        "",
        "4294967296",
    ];
    let numbers = json!([1000, 1000, 160, 4, 4, 4, null, null, null, null, null, null]);
    assert_eq!(json!(typed.map(parse_number)), numbers);
    assert_eq!(reader.value(&format!("{}.map(haQuiz.parseNumber)", json!(typed))), numbers);
}

fn a_score_appears_only_after_an_attempt(reader: &mut Reader) {
    reader.value("localStorage.clear()");
    open(reader, "understood.html", 800);
    assert_eq!(reader.value("document.querySelector('ha-understood').textContent"), "Not started");
    open(reader, DESIGN_TASK, 800);
    reader.holds("[...document.querySelectorAll('.quiz-count')].every(count => count.textContent === '')");
    reader.value("select('[data-exercise=\"5.4\"]'); unfold()");
    reader.holds("answer(false).exercise === '5.4' && part('.quiz-count').textContent.startsWith('0 of ')");
}

/// The key and the record are those that readers' browsers hold, from when this question was on
/// `ch02-offsets.html`.
fn a_stored_result_counts_after_its_question_has_moved(reader: &mut Reader) {
    let (key, record) =
        ("ha-quiz/question/wait-one-byte-short", r#"{"streak":1,"misses":2,"at":1700000000000}"#);
    reader.value(&format!("localStorage.clear(); localStorage.setItem('{key}', '{record}')"));
    open(reader, "ch02-wait-and-consistency.html", 800);
    reader.holds("select('[data-exercise=\"2.7\"]'); rightAnswers() === 1");
}

fn trying_every_choice_earns_nothing(reader: &mut Reader) {
    begin(reader, 800);
    reader.value("unfold()");
    reader.holds("play(false); play(true); rightAnswers() === 0");
    reader.holds("anHourPasses(); play(true).length === rightAnswers() && rightAnswers() >= 3");
    reader.holds("part('.quiz-count').textContent.endsWith('Repeat 4 on a later day.')");
}

fn the_score_of_a_round_says_why_it_differs_from_the_total(reader: &mut Reader) {
    const RESULT: &str = "part('.quiz-body p').textContent";
    begin(reader, 800);
    reader.value("unfold().then(() => { answer(false); part('button').click(); play(true); })");
    reader.holds(&format!("!{RESULT}.includes('cannot count')"));
    let all = reader.value("play(true).length").as_u64().expect("a number");
    assert_eq!(reader.value("rightAnswers()"), all - 1);
    reader.shows(RESULT, &format!("This round: {all} of {all} right. 1 of these answers cannot count yet"));
    // An hour later, the round has only the missed question.
    reader.value("anHourPasses(); play(true)");
    assert_eq!(reader.value("rightAnswers()"), all);
    reader.shows(RESULT, "This round: 1 of 1 right. See");
}

fn a_mixed_round_begins_with_its_chapter_and_repeats_only_attempted_ones(reader: &mut Reader) {
    open(reader, CHAPTER, 800);
    reader.value("localStorage.clear(); select('[data-mixed]')");
    assert_eq!(reader.value("chaptersOf(play(true))"), "5555555555");
    reader.value("attempt(2, { misses: 1 })");
    reader.holds("part(':checked').parentElement.textContent.startsWith('2. ')");
    assert_eq!(reader.value("chaptersOf(play(true))"), "5555522222");
    // The reader's own selection overrides the default in both directions.
    reader.value("[2, 4].forEach(chapter => quiz.querySelectorAll('input')[chapter].click())");
    assert_eq!(reader.value("chaptersOf(play(true))"), "5555544444");
}

fn a_mixed_round_has_ten_questions_and_repeats_missed_ones(reader: &mut Reader) {
    begin(reader, 800);
    open(reader, CHAPTER, 800);
    reader.value("select('[data-mixed]'); [1, 2, 3, 4].forEach(chapter => attempt(chapter, { streak: 1 }))");
    reader.holds(
        "var missed = play(false); new Set(missed).size === 10 && /^5{5}[1234]{5}$/.test(chaptersOf(missed))",
    );
    reader.holds("play(true).every(question => !missed.includes(question))");
    reader.holds("anHourPasses(); play(true).every(question => missed.includes(question))");
    reader.value("part('.quiz-chapters summary').click()");
    assert_eq!(reader.value("part('label').innerText"), "0. The wire: RESP");
    reader.value("[1, 2, 4].forEach(chapter => quiz.querySelectorAll('input')[chapter].click())");
    assert_eq!(reader.value("chaptersOf(play(true))"), "5555533333");
}

fn the_overview_counts_promises(reader: &mut Reader) {
    begin(reader, 800);
    reader.value("unfold().then(() => play(true))");
    open(reader, "understood.html", 800);
    reader
        .value("var [promises, exercises] = document.querySelectorAll('ha-understood[data-chapter=\"5\"]')");
    reader.holds("exercises.textContent.startsWith('1 of ')");
    reader.value(
        "localStorage.clear(); select('[data-chapter=\"5\"][data-promise=a-majority-of-all]'); unfold()",
    );
    reader.holds("play(true); promises.textContent === '1 of 5'");
}

fn storage_is_damaged_or_refused(reader: &mut Reader) {
    reader.value("questions().forEach(({ id }, index) => localStorage.setItem(`ha-quiz/question/${id}`, ['{', '7', '{\"streak\":1}'][index % 3]))");
    open(reader, CHAPTER, 800);
    reader.holds(&format!("{EXERCISE}; rightAnswers() === 0"));
    reader.value(
        "Object.defineProperty(window, 'localStorage', { get() { throw new Error('refused'); } }); unfold()",
    );
    reader.holds("answer(true); rightAnswers() === 1 && quiz.textContent.includes('does not store')");
}

fn on_a_phone(reader: &mut Reader) {
    reader.call("Emulation.setTouchEmulationEnabled", json!({"enabled": true}));
    begin(reader, 360);
    reader.value("void (opened = opened.then(() => ask('two-of-four-answer')))");
    for part in ["summary", "label", "button"] {
        let finger = reader.value(&format!("var tapped = next(quiz, 'click'); target('{part}')"));
        reader.call("Input.dispatchTouchEvent", json!({"type": "touchStart", "touchPoints": [finger]}));
        reader.call("Input.dispatchTouchEvent", json!({"type": "touchEnd", "touchPoints": []}));
        reader.value("Promise.all([tapped, opened])");
    }
    reader.holds(
        "quiz.textContent.includes(plain(asked().choices[0].why)) && quiz.scrollWidth <= quiz.clientWidth",
    );
}

fn in_two_tabs(reader: &mut Reader) {
    begin(reader, 800);
    reader.value("unfold()");
    let open = "var tab = open(location.href); next(tab, 'load')";
    reader.call("Runtime.evaluate", json!({"expression": open, "userGesture": true, "awaitPromise": true}));
    reader.value("var changed = next(tab, 'storage'); answer(true); changed");
    reader.holds("select('[data-exercise=\"5.2\"]', tab.document); rightAnswers() === 1");
    reader.value("changed = next(window, 'storage'); unfold().then(() => answer(true)).then(() => changed)");
    reader.holds(&format!("{EXERCISE}; rightAnswers() === 2"));
}

//! The questions of the book, answered in Chromium. The pages come from a disk, as for a reader without Rust.

use std::fs;
use std::path::Path;

use chapters::workspace::Workspace;
use lessons::review::{INTERVALS, Record};
use press::serve::Site;
use proof::look::chromium::{self, Chromium};
use serde_json::{Value, json};

const CHAPTER: &str = "ch05-failing-over.html";
const EXERCISE: &str = "select('[data-exercise=\"5.2\"]')";

struct Reader {
    browser: Chromium,
    /// The address of the book's folder.
    url: String,
}

impl Reader {
    fn open(&mut self, page: &str) {
        assert_eq!(self.browser.complaints(), [""; 0]);
        self.browser.open(&format!("{}/{page}", self.url)).expect("the page opens");
        self.run(include_str!("quiz.js"));
    }

    /// Opens the chapter at an exercise, with nothing answered yet.
    fn begin(&mut self) {
        self.open(CHAPTER);
        self.run(&format!("localStorage.clear(); {EXERCISE}"));
    }

    fn run(&mut self, script: &str) -> Value {
        self.browser.value(script).unwrap_or_else(|error| panic!("{script}: {error:#}"))
    }

    #[track_caller]
    fn expect(&mut self, script: &str) {
        assert!(self.run(script) == true, "{script}\n{}", self.run("window.quiz?.innerText"));
    }

    fn call(&mut self, method: &str, params: Value) -> Value {
        self.browser.call(method, &params).expect(method)
    }

    fn press(&mut self, keys: &[(&str, u32)]) {
        for (key, code) in keys {
            let text = if *key == "Enter" { "\r" } else { "" };
            self.call(
                "Input.dispatchKeyEvent",
                json!({"type": "keyDown", "key": key, "windowsVirtualKeyCode": code, "text": text}),
            );
        }
    }

    /// The names that a screen reader gets for the quiz's parts with this role.
    fn names(&mut self, role: &str) -> Vec<String> {
        let quiz = self.call("Runtime.evaluate", json!({"expression": "quiz"}));
        let tree = self
            .call("Accessibility.queryAXTree", json!({"objectId": quiz["result"]["objectId"], "role": role}));
        let nodes = tree["nodes"].as_array().expect("a list");
        nodes.iter().map(|node| node["name"]["value"].as_str().unwrap_or_default().to_string()).collect()
    }
}

/// One test, because the book and the browser take longer to start than all the parts take to run.
#[test]
fn the_quiz_in_the_page() {
    if chromium::find().is_none() && std::env::var_os("HA_REQUIRE_CHROMIUM").is_none() {
        return eprintln!("skipped: no Chromium here");
    }
    let (workspace, folder) = (Workspace::find().unwrap(), tempfile::tempdir().unwrap());
    let built = press::pages::build(&workspace, Some(folder.path()));
    assert!(built.is_good(), "{:#?}", built.report(&workspace));
    questions_are_below_their_exercises_and_in_no_text(&workspace.root, folder.path());
    // The quiz needs neither the player nor the engine.
    fs::write(folder.path().join("play/load.js"), "").unwrap();
    let url = format!("file://{}", folder.path().display());
    let reader = &mut Reader { browser: Chromium::start().unwrap(), url };
    by_keyboard_with_a_screen_reader(reader);
    the_rules_are_those_of_the_terminal(reader);
    trying_every_choice_earns_nothing(reader);
    ten_are_mixed_and_hard_ones_come_back(reader);
    the_overview_counts_promises(reader);
    storage_is_damaged_or_refused(reader);
    on_a_phone(reader);
    in_two_tabs(reader, folder.path());
}

fn questions_are_below_their_exercises_and_in_no_text(root: &Path, pages: &Path) {
    let whole = fs::read_to_string(pages.join("print.html")).unwrap();
    let index = glob::glob(&format!("{}/searchindex*.js", pages.display())).unwrap().next().unwrap().unwrap();
    let index = fs::read_to_string(index).unwrap();
    assert_eq!(whole.matches("data-mixed").count(), 11);
    for chapter in 0..=10 {
        let questions = lessons::questions::load(root, chapter).unwrap();
        for question in &questions {
            assert!(whole.contains(&format!("data-exercise=\"{}\"", question.exercise)), "{}", question.id);
        }
        let text = questions[0].situation.split(['`', '\'', '"']).max_by_key(|part| part.len()).unwrap();
        assert!(!whole.contains(text) && !index.contains(text), "{text}");
    }
}

fn by_keyboard_with_a_screen_reader(reader: &mut Reader) {
    let (enter, tab, right) = (("Enter", 13), ("Tab", 9), ("ArrowRight", 39));
    reader.begin();
    reader.run("part('summary').focus()");
    reader.press(&[enter]);
    reader.run("opened");
    let group = reader.names("radiogroup").remove(0);
    assert!(group.starts_with("Question 1 of") && group.ends_with('?'), "{group}");
    assert_eq!(json!(reader.names("radio")), reader.run("asked().choices.map(choice => plain(choice.text))"));
    assert_eq!(reader.names("status").len(), 1);
    reader.expect("asked().choices.every(choice => !quiz.textContent.includes(plain(choice.why)))");
    reader.press(&[right, tab, right, tab, enter]);
    reader.expect("part('[role=status]').textContent.includes(plain(asked().choices[1].why))");
    reader.expect("part('[role=status] a').href.endsWith(asked().section)");
    assert_eq!(reader.names("button"), ["Next question"]);
    reader.press(&[enter]);
    reader.expect("document.activeElement.textContent.startsWith('Question 2 of')");
    // Without a choice there is no answer.
    reader.press(&[tab, tab, enter]);
    reader.expect("part('[role=status]').textContent === ''");
}

fn the_rules_are_those_of_the_terminal(reader: &mut Reader) {
    let at = 1_000_000_000;
    let (mut cases, mut expected) = (Vec::new(), Vec::new());
    for record in (0..6).flat_map(|streak| [0, 2].map(|misses| Record { streak, misses, at })) {
        for now in INTERVALS.into_iter().flat_map(|wait| [at - wait, at + wait - 1, at + wait]) {
            cases.push((record, now));
            expected.push((record.priority(now) as u8, [true, false].map(|is| record.answered(is, now))));
        }
    }
    let rules = "([record, now]) => [haQuiz.priority(record, now), [true, false].map(is => haQuiz.answered(record, is, now))]";
    assert_eq!(reader.run(&format!("{}.map({rules})", json!(cases))), json!(expected));
}

fn trying_every_choice_earns_nothing(reader: &mut Reader) {
    reader.begin();
    reader.run("unfold()");
    reader.expect("play(false); play(true); understood() === 0");
    reader.expect("anHourPasses(); play(true).length === understood() && understood() >= 3");
}

fn ten_are_mixed_and_hard_ones_come_back(reader: &mut Reader) {
    reader.begin();
    reader.run(
        "select('[data-mixed]'); var chaptersOf = round => round.map(one => one.exercise[0]).sort().join('')",
    );
    reader.expect(
        "var missed = play(false); new Set(missed).size === 10 && /^[124]{5}5{5}$/.test(chaptersOf(missed))",
    );
    reader.expect("play(true).every(question => !missed.includes(question))");
    reader.expect("anHourPasses(); play(true).every(question => missed.includes(question))");
    reader.run("[1, 2, 3, 4].forEach(chapter => quiz.querySelectorAll('input')[chapter].click())");
    assert_eq!(reader.run("chaptersOf(play(true))"), "3333355555");
}

fn the_overview_counts_promises(reader: &mut Reader) {
    // The reader leaves in the middle of a round.
    reader.begin();
    reader.run("unfold().then(() => answer(true))");
    reader.open("understood.html");
    reader.run("var [promises, answers] = document.querySelectorAll('ha-understood[data-chapter=\"5\"]')");
    reader.expect("answers.textContent.startsWith('1 of ')");
    reader.run(
        "localStorage.clear(); select('[data-chapter=\"5\"][data-promise=a-majority-of-all]'); unfold()",
    );
    reader.expect("play(true); promises.textContent === '1 of 5'");
}

fn storage_is_damaged_or_refused(reader: &mut Reader) {
    reader.run("questions().forEach(({ id }, index) => localStorage.setItem(`ha-quiz/question/${id}`, ['{', '7', '{\"streak\":1}'][index % 3]))");
    reader.open(CHAPTER);
    reader.expect(&format!("{EXERCISE}; understood() === 0"));
    reader.run(
        "Object.defineProperty(window, 'localStorage', { get() { throw new Error('refused'); } }); unfold()",
    );
    reader.expect("answer(true); understood() === 1 && quiz.textContent.includes('does not store')");
}

fn on_a_phone(reader: &mut Reader) {
    reader.call(
        "Emulation.setDeviceMetricsOverride",
        json!({"width": 360, "height": 700, "deviceScaleFactor": 1, "mobile": true}),
    );
    reader.call("Emulation.setTouchEmulationEnabled", json!({"enabled": true}));
    reader.begin();
    for part in ["summary", "label", "button"] {
        let finger = reader.run(&format!("var tapped = next(quiz, 'click'); target('{part}')"));
        reader.call("Input.dispatchTouchEvent", json!({"type": "touchStart", "touchPoints": [finger]}));
        reader.call("Input.dispatchTouchEvent", json!({"type": "touchEnd", "touchPoints": []}));
        reader.run("Promise.all([tapped, opened])");
    }
    reader.expect(
        "quiz.textContent.includes(plain(asked().choices[0].why)) && quiz.scrollWidth <= quiz.clientWidth",
    );
}

/// This part needs a server, because a page from a disk cannot look into another tab.
fn in_two_tabs(reader: &mut Reader, pages: &Path) {
    let site = Site::listen(pages.to_path_buf(), "127.0.0.1", 0).unwrap().still();
    reader.url = format!("http://{}", site.address().unwrap());
    let server = site.clone();
    std::thread::spawn(move || server.answer());
    reader.begin();
    reader.run("unfold()");
    let open = "var tab = open(location.href); next(tab, 'load')";
    reader.call("Runtime.evaluate", json!({"expression": open, "userGesture": true, "awaitPromise": true}));
    reader.run("var changed = next(tab, 'storage'); answer(true); changed");
    reader.expect("select('[data-exercise=\"5.2\"]', tab.document); understood() === 1");
    reader.run("changed = next(window, 'storage'); unfold().then(() => answer(true)).then(() => changed)");
    reader.expect(&format!("{EXERCISE}; understood() === 2"));
    site.stop();
}

//! Every scene of the book, played in Chromium as a reader does it: by mouse, by keyboard, on a telephone, and at random.
//! Without Chromium these tests say so and pass, unless it is demanded.

mod answers;
mod promises;
mod translated;

use std::path::{Path, PathBuf};
use std::thread;

use chapters::workspace::Workspace;
use press::pages::{self, Build};
use press::serve::Site;
use proof::look::chromium::{self, Chromium};
use serde_json::{Value, json};

/// What the tests do in a page.
const HELPERS: &str = include_str!("../play.js");

/// So many requests are answered at the same time.
const WORKERS: usize = 4;

/// The built book behind a server, below a folder as on a static host, and a browser.
struct Book {
    folder: tempfile::TempDir,
    site: Site,
    url: String,
    browser: Chromium,
    /// Each scene: its page, and its place among the scenes of the page.
    scenes: Vec<(String, usize)>,
    /// Pages with an experiment.
    experiments: Vec<String>,
}

impl Book {
    fn open() -> Option<Book> {
        Book::built_by(pages::build)
    }

    fn built_by(build: Build) -> Option<Book> {
        if chromium::find().is_none() {
            assert!(
                std::env::var_os("HA_REQUIRE_CHROMIUM").is_none(),
                "Chromium is required, and not installed"
            );
            eprintln!("skipped: no Chromium here");
            return None;
        }
        let workspace = Workspace::find().expect("we are in it");
        let folder = tempfile::tempdir().expect("a folder");
        let output = folder.path().join("some/where");
        let built = build(&workspace, Some(&output));
        assert!(built.is_good(), "{:#?}", built.report(&workspace));
        let site = Site::listen(folder.path().to_path_buf(), "127.0.0.1", 0).expect("a free port").still();
        for _ in 0..WORKERS {
            let site = site.clone();
            thread::spawn(move || site.answer());
        }
        let url = format!("http://{}/some/where/", site.address().expect("an address"));
        let browser = Chromium::start().expect("a browser");
        let experiments = pages_with(&output, "<ha-experiment").into_iter().map(|(page, _)| page).collect();
        Some(Book { scenes: scenes(&output), experiments, folder, site, url, browser })
    }

    /// The folder with the built pages.
    fn output(&self) -> PathBuf {
        self.folder.path().join("some/where")
    }

    /// Opens a page at a scene, and waits until that can be played.
    fn visit(&mut self, (page, place): &(String, usize), width: u32, address: &str) {
        self.open_page(page, width, address);
        self.value(&format!("scene({place})"));
    }

    fn open_page(&mut self, page: &str, width: u32, address: &str) {
        let metrics = json!({ "width": width, "height": 900, "deviceScaleFactor": 1, "mobile": width < 600 });
        self.browser.call("Emulation.setDeviceMetricsOverride", &metrics).expect("a size");
        self.browser.open(&format!("{}{page}{address}", self.url)).expect("the page opens");
        self.browser.value(HELPERS).expect("the helpers load");
    }

    fn value(&mut self, script: &str) -> Value {
        self.browser.value(script).unwrap_or_else(|error| panic!("{script}: {error:#}"))
    }

    /// Asserts that a condition holds in the page.
    #[track_caller]
    fn holds(&mut self, condition: &str) {
        let holds = self.value(condition);
        assert_eq!(holds, json!(true), "{condition} in {}", self.value("location.href"));
    }

    fn emulate(&mut self, media: &Value) {
        self.browser.call("Emulation.setEmulatedMedia", media).expect("other media");
    }

    /// Presses and releases a key, as a hand does.
    fn key(&mut self, key: &str, code: u32, text: &str) {
        for kind in ["keyDown", "keyUp"] {
            let text = if kind == "keyDown" { text } else { "" };
            let params =
                json!({ "type": kind, "key": key, "code": key, "windowsVirtualKeyCode": code, "text": text });
            self.browser.call("Input.dispatchKeyEvent", &params).expect("a key");
        }
    }

    /// Clicks where an element is.
    fn click(&mut self, element: &str) {
        let at = self.value(&format!("middle({element})"));
        for kind in ["mousePressed", "mouseReleased"] {
            let params = json!({ "type": kind, "x": at[0], "y": at[1], "button": "left", "clickCount": 1 });
            self.browser.call("Input.dispatchMouseEvent", &params).expect("a click");
        }
    }

    /// Nothing has complained, and nothing is too wide.
    fn is_calm(&mut self, scene: &(String, usize)) {
        assert_eq!(self.browser.complaints(), Vec::<String>::new(), "{scene:?}");
        assert_eq!(self.value("tooWide()"), json!(0), "{scene:?} is too wide");
    }
}

impl Drop for Book {
    fn drop(&mut self) {
        (0..WORKERS).for_each(|_| self.site.stop());
    }
}

/// Every scene of the built book, each page's in order.
fn scenes(output: &Path) -> Vec<(String, usize)> {
    let pages = pages_with(output, "<ha-play");
    pages.into_iter().flat_map(|(page, count)| (0..count).map(move |place| (page.clone(), place))).collect()
}

/// The pages with this element, and how many each has. The page to print has them once more.
fn pages_with(output: &Path, element: &str) -> Vec<(String, usize)> {
    let mut found = Vec::new();
    for entry in std::fs::read_dir(output).expect("the pages") {
        let path = entry.expect("a page").path();
        let name = path.file_name().expect("a name").to_string_lossy().into_owned();
        if name.ends_with(".html") && !["index.html", "print.html"].contains(&name.as_str()) {
            let text = std::fs::read_to_string(&path).expect("a page");
            found.push((name, text.matches(element).count()));
        }
    }
    found.retain(|(_, count)| *count > 0);
    found.sort();
    assert!(!found.is_empty(), "the book has {element}");
    found
}

#[test]
fn every_scene_is_played_by_mouse_and_by_keyboard_and_its_address_shows_the_same_run() {
    let Some(mut book) = Book::open() else { return };
    for scene in book.scenes.clone() {
        println!("{scene:?}");
        // By mouse, wide: start, step back, go on differently.
        book.visit(&scene, 1280, "");
        book.click("first()");
        book.value("until(() => lines().length > 0 || now() > 2500)");
        book.value("press('Next')");
        let before = book.value("lines()");
        book.value("press('Back')");
        let done = book.value("differently()");
        assert!(
            !before.to_string().contains(done.as_str().expect("a line")),
            "{scene:?}: {done} after {before}"
        );
        book.value("press('Next')");

        // The figure of all messages is drawn when it is opened.
        book.value("part('.play-spacetime').parentElement.open = true");
        book.value("until(() => part('.play-spacetime .play-arrow') !== null)");

        // Another reader opens the address, and sees the same.
        let shown = book.value("until(() => isInAddress() && shown())");
        let address = book.value("address()");
        book.is_calm(&scene);
        book.visit(&scene, 1280, address.as_str().expect("a text"));
        assert_eq!(book.value("shown()"), shown, "{scene:?}");
        book.is_calm(&scene);

        // By keyboard alone, on a telephone.
        book.visit(&scene, 360, "");
        book.value("before(first())");
        book.key("Tab", 9, "");
        assert_eq!(book.value("document.activeElement === first()"), json!(true), "{scene:?}");
        book.key("Enter", 13, "\r");
        book.value("until(() => now() > 2500)");
        book.is_calm(&scene);
    }
}

#[test]
fn every_experiment_answers_its_question_and_follows_its_controls() {
    let Some(mut book) = Book::open() else { return };
    for (page, width) in book.experiments.clone().iter().flat_map(|page| [(page, 1280), (page, 360)]) {
        book.open_page(page, width, "");
        book.value("experiment()");
        book.click("first()");
        let status = book.value("until(answer)");
        assert!(status.as_str().is_some_and(|status| status.len() > 50), "{page}: {status}");
        let seen = book.value("tried()");
        assert!(seen.as_array().is_some_and(|seen| seen.len() == 3), "{page}: {seen}");
        book.is_calm(&(page.clone(), 0));
    }
}

#[test]
fn a_book_that_is_opened_from_a_disk_can_be_played() {
    let Some(mut book) = Book::open() else { return };
    book.url = format!("file://{}/", book.output().display());
    let scene = book.scenes[0].clone();
    book.visit(&scene, 1280, "");
    book.click("first()");
    book.value("until(() => now() > 2500)");
    book.is_calm(&scene);
}

#[test]
fn an_address_that_cannot_be_read_says_so_and_shows_the_scene_from_its_beginning() {
    let Some(mut book) = Book::open() else { return };
    let scene = book.scenes[0].clone();
    for (address, what) in [
        ("#play=1.tr1c.no-such-scene.1.2000~~~", "another scene"),
        ("#play=1.0000.lost-write.1.2000~~~", "damaged"),
        ("#play=1.ab", "damaged"),
        ("#play=7.abcd.lost-write", "another version"),
        ("#play=", "another version"),
    ] {
        book.visit(&scene, 1280, address);
        let status = book.value("part('[role=status]').textContent");
        assert!(status.as_str().is_some_and(|status| status.contains(what)), "{address}: {status}");
        assert_eq!(book.value("lines()"), json!([]), "{address}");
        book.is_calm(&scene);
    }
}

#[test]
fn a_run_survives_its_address_and_becomes_a_schedule() {
    let Some(mut book) = Book::open() else { return };
    let scene = book.scenes[0].clone();
    book.visit(&scene, 1280, "");
    assert_eq!(book.value("misreadAddresses()"), json!([]));
    let schedule = book.value("odd().then(({ acts, schedule }) => schedule(acts, []))");
    let wanted = r#"Schedule::new()
    .at(Millis(2_001), cut(&["a", "b_c"], &[REST]))
    .at(Millis(2_002), say("a", "SET \"~.é\" \u{0007}\\b"))
    // You fill the disk of a.
    .at(Millis(1_000_000), jump("a", -30000))
    .at(Millis(1_000_001), mend_all())"#;
    assert_eq!(schedule, json!(wanted));
}

/// `PLAY_SEEDS=200` plays as many as are wanted before something is released.
#[test]
fn whatever_a_reader_does_at_random_the_player_goes_on() {
    let seeds = std::env::var("PLAY_SEEDS").map_or(3, |seeds| seeds.parse().expect("PLAY_SEEDS is a number"));
    let Some(mut book) = Book::open() else { return };
    for seed in 1..=seeds {
        let scene = book.scenes[seed % book.scenes.len()].clone();
        book.visit(&scene, if seed % 2 == 0 { 360 } else { 1280 }, "");
        let slowest = book.value(&format!("random({seed}, 50)"));
        println!("seed {seed}, {scene:?}: the page was busy for {slowest} ms at most");
        book.is_calm(&scene);
    }
}

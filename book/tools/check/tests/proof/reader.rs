//! A reader with a browser. The book is built once for all tests, and served below a folder as on a static host.

use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use chapters::workspace::Workspace;
use press::serve::Site;
use proof::look::chromium::{self, Chromium};
use serde_json::{Value, json};

/// The folder with the pages of all languages. No test may change them.
pub(crate) static PAGES: LazyLock<PathBuf> = LazyLock::new(|| {
    let workspace = Workspace::find().expect("we are in it");
    let output = Path::new(env!("CARGO_TARGET_TMPDIR")).join("served/some/where");
    let built = translation::build(&workspace, Some(&output));
    assert!(built.is_good(), "{:#?}", built.report(&workspace));
    output
});

/// A page, and the place of a scene among those of the page.
pub(crate) type Scene = (String, usize);

pub(crate) struct Reader {
    pub(crate) browser: Chromium,
    /// The address of the book's folder.
    pub(crate) url: String,
    /// The script with what the tests do in a page.
    pub(crate) helpers: &'static str,
}

impl Reader {
    /// `None` if there is no browser.
    pub(crate) fn new() -> Option<Reader> {
        has_chromium().then(|| {
            let site = Site::listen(PAGES.join("../.."), "127.0.0.1", 0).expect("a free port");
            let (url, helpers) = (serve(site) + "some/where/", include_str!("play.js"));
            Reader { browser: Chromium::start().expect("a browser"), url, helpers }
        })
    }

    /// Opens a page at a scene, and waits until that can be played.
    pub(crate) fn visit(&mut self, (page, place): &Scene, width: u32, address: &str) {
        self.open(&format!("{page}{address}"), width);
        self.value(&format!("scene({place})"));
    }

    pub(crate) fn open(&mut self, page: &str, width: u32) {
        self.browser.open(&format!("{}{page}", self.url), width).expect("the page opens");
        self.value(self.helpers);
    }

    pub(crate) fn value(&mut self, script: &str) -> Value {
        self.browser.value(script).unwrap_or_else(|error| panic!("{script}: {error:#}"))
    }

    /// Asserts that a condition holds in the page.
    #[track_caller]
    pub(crate) fn holds(&mut self, condition: &str) {
        assert!(self.value(condition) == true, "{condition} in {}", self.value("location.href"));
    }

    /// Asserts that the text of an expression has these words.
    #[track_caller]
    pub(crate) fn shows(&mut self, expression: &str, words: &str) {
        let text = self.value(&format!("String({expression})"));
        assert!(text.as_str().is_some_and(|text| text.contains(words)), "no {words:?} in {text}");
    }

    pub(crate) fn call(&mut self, method: &str, params: Value) -> Value {
        self.browser.call(method, &params).expect(method)
    }

    /// Presses and releases keys, as a hand does.
    pub(crate) fn press(&mut self, keys: &[&str]) {
        const CODES: [(&str, u32); 4] = [("Tab", 9), ("Enter", 13), ("ArrowLeft", 37), ("ArrowRight", 39)];
        for key in keys {
            let (_, code) = CODES.iter().find(|(name, _)| name == key).expect("a known key");
            for (kind, text) in [("keyDown", if *key == "Enter" { "\r" } else { "" }), ("keyUp", "")] {
                let params = json!({ "type": kind, "key": key, "code": key, "windowsVirtualKeyCode": code, "text": text });
                self.call("Input.dispatchKeyEvent", params);
            }
        }
    }

    /// Clicks where an element is.
    pub(crate) fn click(&mut self, element: &str) {
        let at = self.value(&format!("middle({element})"));
        for kind in ["mousePressed", "mouseReleased"] {
            let params = json!({ "type": kind, "x": at[0], "y": at[1], "button": "left", "clickCount": 1 });
            self.call("Input.dispatchMouseEvent", params);
        }
    }

    /// Nothing has complained, and nothing is too wide.
    #[track_caller]
    pub(crate) fn is_calm(&mut self) {
        assert_eq!(self.browser.complaints(), [""; 0], "{}", self.value("location.href"));
        self.holds("tooWide() === 0");
    }
}

pub(crate) fn has_chromium() -> bool {
    let is_there = chromium::find().is_some();
    if !is_there {
        assert!(std::env::var_os("HA_REQUIRE_CHROMIUM").is_none(), "Chromium is required, and not installed");
        eprintln!("skipped: no Chromium here");
    }
    is_there
}

/// Serves the pages as they were built, for as long as the tests run. Returns their address.
pub(crate) fn serve(site: Site) -> String {
    let url = format!("http://{}/", site.address().expect("an address"));
    site.still().start();
    url
}

/// The address of pages for a reader without a server.
pub(crate) fn on_disk(pages: &Path) -> String {
    format!("file://{}/", pages.display())
}

/// Each of these elements in the English book: its page, and its place there. The first page and the one to print have them once more.
pub(crate) fn elements(name: &str) -> Vec<Scene> {
    let mut found = Vec::new();
    for file in proof::files(&PAGES, "*.html") {
        let page = file.file_name().expect("a name").to_string_lossy().into_owned();
        let count = std::fs::read_to_string(&file).expect("a page").matches(&format!("<{name}")).count();
        found.extend((0..count).map(|place| (page.clone(), place)));
    }
    found.retain(|(page, _)| !["index.html", "print.html"].contains(&page.as_str()));
    assert!(!found.is_empty(), "the book has {name}");
    found
}

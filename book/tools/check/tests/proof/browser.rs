//! A browser for the tests. The book is built once, and served from a subfolder as on a static host.

use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use book::serve::Site;
use book_check::look::chromium::{self, Chromium};
use book_preprocessor::workspace::Workspace;
use serde_json::{Value, json};

/// The folder with the pages of all languages. No test may change them.
pub(crate) static PAGES: LazyLock<PathBuf> = LazyLock::new(|| {
    let workspace = Workspace::find().expect("we are in it");
    let output = Path::new(env!("CARGO_TARGET_TMPDIR")).join("served/some/where");
    let built = translation::build(&workspace, Some(&output));
    assert!(built.is_good(), "{:#?}", built.report(&workspace));
    output
});

/// A page, and the index of a scene on it.
pub(crate) type Scene = (String, usize);

pub(crate) struct Reader {
    pub(crate) browser: Chromium,
    /// The address of the book's folder.
    pub(crate) url: String,
    /// A script with helper functions, which is run in each page.
    pub(crate) helpers: &'static str,
}

impl Reader {
    /// Starts the browser. Returns `None` if none is installed.
    pub(crate) fn new() -> Option<Reader> {
        has_chromium().then(|| {
            let site = Site::listen(PAGES.join("../.."), "127.0.0.1", 0).expect("a free port");
            let (url, helpers) = (serve(site) + "some/where/", include_str!("play.js"));
            Reader { browser: Chromium::start().expect("a browser"), url, helpers }
        })
    }

    /// Opens a page at a scene, and waits until the scene is ready.
    pub(crate) fn visit(&mut self, (page, index): &Scene, width: u32, address: &str) {
        self.open(&format!("{page}{address}"), width);
        self.value(&format!("scene({index})"));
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

    /// Asserts that the value of an expression contains this text.
    #[track_caller]
    pub(crate) fn shows(&mut self, expression: &str, expected: &str) {
        let text = self.value(&format!("String({expression})"));
        assert!(text.as_str().is_some_and(|text| text.contains(expected)), "no {expected:?} in {text}");
    }

    pub(crate) fn call(&mut self, method: &str, params: Value) -> Value {
        self.browser.call(method, &params).expect(method)
    }

    /// Presses and releases keys with real input events.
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

    /// Clicks the centre of an element.
    pub(crate) fn click(&mut self, element: &str) {
        let at = self.value(&format!("middle({element})"));
        for kind in ["mousePressed", "mouseReleased"] {
            let params = json!({ "type": kind, "x": at[0], "y": at[1], "button": "left", "clickCount": 1 });
            self.call("Input.dispatchMouseEvent", params);
        }
    }

    /// Asserts that the page has logged no errors, and that nothing is too wide.
    #[track_caller]
    pub(crate) fn assert_no_errors(&mut self) {
        assert_eq!(self.browser.errors(), [""; 0], "{}", self.value("location.href"));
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
    site.without_reload().start();
    url
}

/// The `file:` URL of the pages.
pub(crate) fn on_disk(pages: &Path) -> String {
    format!("file://{}/", pages.display())
}

/// Finds each element with this tag name in the English book. The index and print pages are skipped, because
/// they are copies.
pub(crate) fn elements(name: &str) -> Vec<Scene> {
    let mut found = Vec::new();
    for file in book_check::files(&PAGES, "*.html") {
        let page = file.file_name().expect("a name").to_string_lossy().into_owned();
        let count = std::fs::read_to_string(&file).expect("a page").matches(&format!("<{name}")).count();
        found.extend((0..count).map(|index| (page.clone(), index)));
    }
    found.retain(|(page, _)| !["index.html", "print.html"].contains(&page.as_str()));
    assert!(!found.is_empty(), "the book has {name}");
    found
}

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

/// The named keys, with their virtual key codes.
const KEYS: [(&str, u32); 10] = [
    ("Backspace", 8),
    ("Tab", 9),
    ("Enter", 13),
    ("Escape", 27),
    ("End", 35),
    ("Home", 36),
    ("ArrowLeft", 37),
    ("ArrowUp", 38),
    ("ArrowRight", 39),
    ("ArrowDown", 40),
];

/// The prefixes of modified keys, with their bits in the DevTools protocol.
const MODIFIERS: [(&str, u8); 2] = [("Control+", 2), ("Shift+", 8)];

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

    /// Presses and releases keys with real input events. A key is a name from `KEYS` or one character, and
    /// may have a modifier: `Shift+Tab`, `Control+a`.
    pub(crate) fn press(&mut self, keys: &[&str]) {
        for key in keys {
            let modified = MODIFIERS.iter().find_map(|(name, bit)| Some((key.strip_prefix(name)?, *bit)));
            let (key, modifiers) = modified.unwrap_or((key, 0));
            let (code, text) = match KEYS.iter().find(|(name, _)| *name == key) {
                Some((_, code)) => (*code, if key == "Enter" { "\r" } else { "" }),
                None => {
                    let ch: char = key.parse().expect("a known key, or one character");
                    // The codes of punctuation are not ASCII: that of `%` would be the left arrow.
                    let has_code = ch.is_ascii_alphanumeric() || ch == ' ';
                    (if has_code { u32::from(ch.to_ascii_uppercase()) } else { 0 }, key)
                }
            };
            for (kind, text) in [("keyDown", text), ("keyUp", "")] {
                let params = json!({
                    "type": kind, "key": key, "windowsVirtualKeyCode": code, "text": text, "modifiers": modifiers,
                });
                self.call("Input.dispatchKeyEvent", params);
            }
        }
    }

    /// Types a text into the focused element, key by key.
    pub(crate) fn type_text(&mut self, text: &str) {
        for ch in text.chars() {
            self.press(&[&ch.to_string()]);
        }
    }

    /// Moves the focus to an element with the Tab key, starting at the control before it.
    #[track_caller]
    pub(crate) fn tab_to(&mut self, element: &str) {
        self.value(&format!("(async () => before(await {element}))()"));
        self.press(&["Tab"]);
        self.holds(&format!("(async () => document.activeElement === await {element})()"));
    }

    /// Clicks the centre of an element. The expression may also give a promise of the element.
    pub(crate) fn click(&mut self, element: &str) {
        let at = self.middle(element);
        self.click_at(at);
    }

    /// Moves the pointer to the centre of an element.
    pub(crate) fn hover(&mut self, element: &str) {
        let at = self.middle(element);
        self.mouse("mouseMoved", at, false);
    }

    /// Clicks an element without scrolling, as soon as it is in the window.
    pub(crate) fn click_in_place(&mut self, element: &str) {
        let at = self.value(&format!(
            "until(() => {{
                const {{ x, y, width, height }} = {element}.getBoundingClientRect();
                return isWhole({element}) && [x + width / 2, y + height / 2];
            }})"
        ));
        self.click_at(serde_json::from_value(at).expect("a point"));
    }

    fn click_at(&mut self, at: [f64; 2]) {
        for kind in ["mouseMoved", "mousePressed", "mouseReleased"] {
            self.mouse(kind, at, kind == "mousePressed");
        }
    }

    /// Presses the mouse button on an element, moves it sideways and releases it. `from` and `to` are
    /// fractions of the element's width. If they are equal, this is a click at that position.
    pub(crate) fn drag(&mut self, element: &str, from: f64, to: f64) {
        let [x, y] = self.middle(element);
        let width =
            self.value(&format!("{element}.getBoundingClientRect().width")).as_f64().expect("a width");
        let at = |fraction: f64| [x + (fraction - 0.5) * width, y];
        self.mouse("mouseMoved", at(from), false);
        self.mouse("mousePressed", at(from), true);
        for fraction in [from.midpoint(to), to] {
            self.mouse("mouseMoved", at(fraction), true);
        }
        self.mouse("mouseReleased", at(to), false);
    }

    /// Scrolls to an element, and returns its centre in the window.
    fn middle(&mut self, element: &str) -> [f64; 2] {
        let at = self.value(&format!("(async () => middle(await {element}))()"));
        serde_json::from_value(at).expect("a point")
    }

    /// Sends one mouse event. `is_down` is the state of the left button after it.
    fn mouse(&mut self, kind: &str, [x, y]: [f64; 2], is_down: bool) {
        let button = if kind == "mouseMoved" && !is_down { "none" } else { "left" };
        let params = json!({
            "type": kind, "x": x, "y": y, "button": button, "buttons": u8::from(is_down), "clickCount": 1,
        });
        self.call("Input.dispatchMouseEvent", params);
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

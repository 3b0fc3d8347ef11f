//! The page that shows a failed run for `cargo workbook show`.

use std::path::Path;
use std::sync::Arc;

use anyhow::{Context, Result};
use book_preprocessor::failed_run::diagram;
use book_preprocessor::figure::{escape, with_code};
use serde_json::Value;

/// The path of the page.
pub(super) const PAGE: &str = "/run.html";

/// The path from which the player loads the run.
pub(super) const FILE: &str = "/run.json";

/// Opens the page at the event that breaks the rule, below as many earlier events as fit. The diagram is
/// drawn for two widths, of which one is hidden. A reload keeps the reader's own position.
const SCROLL_TO_VIOLATION: &str = r#"<script>addEventListener("load", () => {
    const marks = [...document.querySelectorAll("main .trace-mark")];
    const box = marks.map(mark => mark.getBoundingClientRect()).findLast(box => box.height > 0);
    if (box && scrollY === 0) scrollTo(0, box.bottom - innerHeight * 0.85);
});</script>"#;

/// A run that a lab's harness has written to the location in `SCORE_RUNS`.
#[derive(Clone, Debug)]
pub struct FailedRun {
    text: Arc<str>,
    title: Arc<str>,
    /// The HTML content of the page.
    main: Arc<str>,
}

impl FailedRun {
    /// Reads the file.
    ///
    /// # Errors
    /// If the file does not contain a run.
    pub fn read(path: &Path) -> Result<FailedRun> {
        let wrong = || format!("{} holds no recorded run", path.display());
        let text = std::fs::read_to_string(path).with_context(wrong)?;
        let run: Value = serde_json::from_str(&text).with_context(wrong)?;
        let verdict = serde_json::from_value(run["trace"].clone()).with_context(wrong)?;
        let violation: Vec<usize> = serde_json::from_value(run["violation"].clone()).unwrap_or_default();
        // A violation is the point of the page. Without one, the player comes first.
        let diagram = diagram(&verdict, &violation);
        let (above, below) = if violation.is_empty() { ("", &*diagram) } else { (&*diagram, "") };
        let field = |name: &str| run[name].as_str().unwrap_or_default();
        let lines = |name: &str, between: &str| {
            let lines = run[name].as_array().into_iter().flatten().filter_map(Value::as_str);
            lines.collect::<Vec<_>>().join(between)
        };
        let title = escape(&format!("{} {}", field("exercise"), field("title")));
        let main = format!(
            "<h1>{title}</h1>\n<p><strong>Rule:</strong> {}</p>\n<p><strong>{}</strong> {}</p>\n{above}\n\
             <ha-play scene=\"{}\">\n<div class=\"recorded\"><pre class=\"transcript\">{}</pre></div>\n</ha-play>\n\
             {below}\n<script>document.documentElement.dataset.playRun = \"{}\";</script>\n\
             <script src=\"play/load.js\"></script>\n{SCROLL_TO_VIOLATION}",
            with_code(field("rule")),
            escape(field("happened")),
            with_code(&lines("details", "\n")).replace('\n', "<br>\n"),
            escape(field("exercise")),
            escape(&lines("yours", "\n")),
            &FILE[1..],
        );
        Ok(FailedRun { text: text.into(), title: title.into(), main: main.into() })
    }

    pub(super) fn text(&self) -> &str {
        &self.text
    }

    /// Renders the page. `frame` is the 404 page, which has the book's layout but is not a chapter.
    pub(super) fn page(&self, frame: &str) -> String {
        // Remove the 404 page's `<base>` element, which would break links within this page.
        let frame = frame.replacen("<base href=\"/\">", "", 1);
        let frame = with_inside(&frame, "<title>", "</title>", &self.title);
        with_inside(&frame, "<main>", "</main>", &self.main)
    }
}

/// Replaces the content between two tags.
fn with_inside(page: &str, begin: &str, end: &str, inside: &str) -> String {
    let found = page.split_once(begin).and_then(|(before, rest)| Some((before, rest.split_once(end)?.1)));
    found.map_or_else(|| page.into(), |(before, after)| format!("{before}{begin}{inside}{end}{after}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Result<FailedRun> {
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), text).unwrap();
        FailedRun::read(file.path())
    }

    #[test]
    fn a_recorded_run_is_html_escaped_in_its_page() {
        let run = read(
            r#"{"exercise": "10.1", "title": "<A day>", "rule": "`OK` & gone", "happened": "What was seen:",
                "details": ["</main>"], "yours": ["1ms  <b>"], "violation": [0],
                "trace": {"title": "<b>", "hosts": ["a"], "timeless": false,
                    "events": [{"at": 1, "kind": "state", "host": "a", "label": "</svg><b>"}]}}"#,
        );
        let frame = "<title>No</title><base href=\"/\"><nav></nav><main>nothing</main><p></p>";
        let page = run.unwrap().page(frame);
        assert!(page.starts_with("<title>10.1 &lt;A day&gt;</title><nav></nav><main><h1>10.1 "), "{page}");
        assert!(page.contains("<code>OK</code> &amp; gone") && page.contains("1ms  &lt;b&gt;"), "{page}");
        assert!(page.contains("&lt;/svg&gt;&lt;b&gt;") && !page.contains("<b>"), "{page}");
        assert!(page.contains("▲ The rule is broken here"), "{page}");
        assert!(page.contains("&lt;/main&gt;") && page.ends_with("</main><p></p>"), "{page}");
    }

    #[test]
    fn a_file_without_a_recorded_run_is_refused() {
        for text in ["", "{", "[]", "{}", r#"{"trace": null}"#] {
            let error = read(text).unwrap_err().to_string();
            assert!(error.ends_with("holds no recorded run"), "{error}");
        }
        assert!(FailedRun::read(Path::new("/nowhere")).is_err());
    }
}

//! Expands a chapter's directives and blocks into the Markdown that mdBook renders.
//!
//! This runs before mdBook's own `links` preprocessor, on the text of the file, so that every error has a
//! line number. For the same reason it also handles `{{#include …}}`. A directive that is escaped with a
//! backslash is left to `links`, which shows it literally.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use anyhow::{Context, Result, anyhow, bail};
use regex_lite::Regex;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::catalog::Catalog;
use crate::data::Recording;
use crate::demo::Demo;
use crate::language::Language;
use crate::markdown::{self, Fenced, Line, Part};
use crate::mistakes::{self, Mistakes};
use crate::names::{self, Names};
use crate::outline::Outline;
use crate::preprocess::{Document, for_each_chapter};
use crate::problem::{LineError, Problem};
use crate::promises::Promises;
use crate::quiz::Quiz;
use crate::scene::Scene;
use crate::syllabus::{self, Syllabus};
use crate::symptoms::{self, Symptoms};
use crate::time_estimates::{self, TimeEstimates};
use crate::workspace::{normalized, read_toml};
use crate::{comments, contract, defaults, differences, figure, include, session, table, transcript};

/// Matches `{{#name argument}}`, with an optional backslash in front.
static DIRECTIVE: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"(?P<escape>\\)?\{\{\s*#(?P<name>\w*)\s*(?P<argument>[^}]*)\}\}").expect("a fixed pattern")
});

/// The translator's note for the name of a page.
pub(crate) const PAGE_NAME: &str = "The name of a page.";
const CAPTION: &str = "A caption.";

/// The result of expanding a book.
#[derive(Debug, Default)]
pub struct Expanded {
    /// The problems, in the order of the book.
    pub problems: Vec<Problem>,
    /// The files outside `book/src` that the pages depend on.
    pub sources: BTreeSet<PathBuf>,
}

impl Expanded {
    /// Fails if there are problems, with one line for each.
    pub fn check(&self) -> Result<()> {
        let lines: Vec<String> = self.problems.iter().map(Problem::to_string).collect();
        if lines.is_empty() { Ok(()) } else { bail!(lines.join("\n")) }
    }

    /// Reads a TOML file in `src`, and records a problem if it is invalid.
    fn read<T: DeserializeOwned>(&mut self, src: &Path, name: &str) -> Option<T> {
        read_toml(src, name).map_err(|what| self.problems.push(Problem::new(src.join(name), 0, what))).ok()?
    }
}

/// Expands every chapter of mdBook's `Book`, or of its JSON, in place. `src` is the folder with the chapters.
pub fn book<B: Serialize + DeserializeOwned>(book: &mut B, src: &Path, language: &dyn Language) -> Expanded {
    let mut pages = Document::all(&*book);
    let expanded = documents(&mut pages, src, language);
    let mut pages = pages.into_iter();
    let mut json = serde_json::to_value(&*book).expect("mdBook sends its book as JSON");
    let mut new_names = BTreeMap::new();
    for_each_chapter(&mut json["items"], &mut |chapter| {
        let page = pages.next().expect("the same chapters are visited");
        new_names.insert(chapter["name"].to_string(), page.name.clone());
        // A search result begins with these names. A parent is visited before its pages.
        for parent in chapter["parent_names"].as_array_mut().into_iter().flatten() {
            if let Some(name) = new_names.get(&parent.to_string()) {
                *parent = name.as_str().into();
            }
        }
        (chapter["name"], chapter["content"]) = (page.name.into(), page.text.into());
    });
    language.at(Path::new("SUMMARY.md"), 0);
    for title in
        json["items"].as_array_mut().into_iter().flatten().filter_map(|item| item.get_mut("PartTitle"))
    {
        *title = language.text(title.as_str().unwrap_or_default(), "A part of the book.").into();
    }
    *book = serde_json::from_value(json).expect("only texts have changed");
    expanded
}

fn documents(book: &mut [Document], src: &Path, language: &dyn Language) -> Expanded {
    let mut all = Expanded::default();
    let whole = BookData::collect(book, src, language, &mut all);
    for chapter in book {
        let path = Path::new(&chapter.path);
        let mut page =
            Page { file: src.join(path), src, language, whole: &whole, done: &mut all, group: String::new() };
        for LineError { line, what } in contract::missing(chapter, &whole.catalog) {
            page.problem(line, what);
        }
        language.at(path, 0);
        chapter.name = language.text(&chapter.name, PAGE_NAME);
        chapter.text = page.expand(&language.document(&chapter.text));
        whole.quiz.insert(path, &mut chapter.text, language);
    }
    all
}

/// Data about the whole book, which any page can use.
struct BookData {
    mistakes: Mistakes,
    contents: Outline,
    catalog: Catalog,
    times: Option<TimeEstimates>,
    symptoms: Option<Symptoms>,
    defaults: BTreeMap<String, String>,
    quiz: Quiz,
}

impl BookData {
    fn collect(book: &[Document], src: &Path, language: &dyn Language, done: &mut Expanded) -> BookData {
        let catalog = Catalog::read(&root(src));
        done.sources.extend(catalog.files.iter().cloned());
        let times = done.read(src, time_estimates::FILE);
        let symptoms = done.read(src, symptoms::FILE);
        let defaults = done.read(src, defaults::FILE).unwrap_or_default();
        let contents = Outline::collect(book, src);
        let mut quiz = Quiz::default();
        for page in &contents.pages {
            if let Err(what) = quiz.read(&root(src), page, &contents, language) {
                done.problems.push(Problem::new(src.join(&page.path), 0, what));
            }
        }
        done.sources.extend(quiz.files.iter().cloned());
        BookData { mistakes: Mistakes::collect(book), contents, catalog, times, symptoms, defaults, quiz }
    }
}

/// The root of the repository, given `book/src`.
pub(crate) fn root(src: &Path) -> PathBuf {
    normalized(&src.join("../.."))
}

/// A chapter that is being expanded.
struct Page<'a> {
    file: PathBuf,
    src: &'a Path,
    language: &'a dyn Language,
    whole: &'a BookData,
    done: &'a mut Expanded,
    /// The name of the last group of terminal blocks.
    group: String,
}

impl Page<'_> {
    fn expand(&mut self, text: &str) -> String {
        let mut out = String::with_capacity(text.len());
        for part in markdown::parts(text) {
            match part {
                Part::Prose(line) => out += &self.directives(line, false),
                Part::Fenced(block) => match self.block(&block) {
                    Ok(text) => out += &text,
                    Err(LineError { line, what }) => self.problem(line, what),
                },
            }
            out.push('\n');
        }
        out
    }

    fn block(&mut self, block: &Fenced<'_>) -> Result<String, LineError> {
        self.language.at(self.path(), block.line);
        let closing =
            block.closing.ok_or_else(|| LineError::new(block.line, "this block is never closed"))?;
        match block.kind {
            _ if block.is_terminal() => Ok(self.terminal(session::Block::parse(block)?)),
            "demo" => Ok(Demo::parse(block)?.translated(self.language).to_html(self.path())),
            "play" => self.scene(block.line, Scene::parse(block)?),
            _ => {
                let mut lines = vec![opening(block)?];
                lines.extend(block.body.iter().map(|line| self.directives(*line, true)));
                Ok(format!("{}\n{closing}", lines.join("\n")))
            }
        }
    }

    fn terminal(&mut self, block: session::Block) -> String {
        let html =
            crate::terminal::to_html(&block, &self.path().to_string_lossy(), &self.group, self.language);
        if block.begins_group_after(&self.group) {
            self.group = block.name;
        }
        html
    }

    fn problem(&mut self, line: usize, what: impl Display) {
        self.done.problems.push(Problem::new(&self.file, line, what));
    }

    /// Expands the directives in one line.
    fn directives(&mut self, (number, line): Line<'_>, in_code: bool) -> String {
        self.language.at(self.path(), number);
        if !line.contains("{{") {
            return line.to_string();
        }
        let mut out = String::new();
        let mut done = 0;
        for found in DIRECTIVE.captures_iter(line) {
            let whole = found.get(0).expect("group 0 is the match");
            out.push_str(&line[done..whole.start()]);
            done = whole.end();
            if found.name("escape").is_some() {
                out.push_str(whole.as_str());
                continue;
            }
            let (before, after) = (&line[..whole.start()], &line[whole.end()..]);
            // Multi-line output repeats the line's prefix: a quote marker, or the indentation of a list.
            let prefix = before.trim_matches([' ', '>']).is_empty() && after.trim().is_empty();
            match self.directive(&found["name"], &found["argument"], prefix && !in_code) {
                Ok(text) if prefix => out.push_str(&text.replace('\n', &format!("\n{before}"))),
                Ok(text) => out.push_str(&text),
                Err(what) => self.problem(number, what),
            }
        }
        out.push_str(&line[done..]);
        out
    }

    fn directive(&mut self, name: &str, argument: &str, alone: bool) -> Result<String> {
        let (argument, language) = (argument.trim(), self.language);
        match name {
            "include" => {
                let folder = self.file.parent().unwrap_or(self.src);
                let (file, _) = include::parse(argument);
                self.done.sources.insert(normalized(&folder.join(file)));
                let text = include::read(folder, argument)?;
                if comments::are_translated_in(Path::new(file)) {
                    return Ok(comments::translated(&text, language));
                }
                let is_page = self.whole.contents.page(file).is_some();
                if alone && is_page { self.excerpt(file, &text) } else { Ok(text) }
            }
            "transcript" | "figure" | "plot" | "table" | "mistakes" | "syllabus" | "differences"
            | "times" | "understood" | "promises" | "riddle" | "symptoms" | "troubleshooting" | "names"
            | "contract"
                if !alone =>
            {
                Err(anyhow!("`{{{{#{name}}}}}` must be on a line of its own, outside code blocks"))
            }
            "contract" => self.contract(argument),
            "default" => defaults::default(&self.whole.defaults, argument),
            "mistakes" => {
                let evidence = read_toml(self.src, mistakes::FILE)?.unwrap_or_default();
                self.whole.mistakes.to_markdown(&evidence, &self.known())
            }
            "symptoms" => self.symptoms()?.table(argument, language),
            "troubleshooting" => self.symptoms()?.page(&self.known()),
            "understood" => Ok(self.whole.quiz.overview(language)),
            "syllabus" => {
                let syllabus: Option<Syllabus> = read_toml(self.src, syllabus::FILE)?;
                syllabus
                    .with_context(|| format!("there is no file {}", syllabus::FILE))?
                    .to_markdown(&self.known())
            }
            "names" => read_toml::<Names>(self.src, names::FILE)?
                .with_context(|| format!("there is no file {}", names::FILE))?
                .to_markdown(&self.known()),
            "differences" => {
                let root = root(self.src);
                self.done.sources.insert(root.join(argument));
                differences::of(&root, argument, language)
            }
            "times" => {
                let BookData { contents, catalog, .. } = self.whole;
                Ok(self.times()?.head(self.contents()?, contents, catalog, argument, language))
            }
            "promises" | "riddle" => {
                let (root, chapter) =
                    (root(self.src), self.contents()?.chapter.context("only a chapter has promises")?);
                self.done.sources.extend(
                    lessons::labs::solution(&root, chapter).map(|folder| folder.join("promises.toml")),
                );
                let promises = Promises::load(&root, chapter, &self.whole.catalog, language)?;
                let page = Path::new(&self.contents()?.path);
                Ok(if name == "riddle" { promises.riddle(page) } else { promises.table(page) })
            }
            "way" => self.times()?.way(argument, &self.whole.contents, &self.whole.catalog, language),
            "transcript" => {
                let (name, step) = argument.split_once(' ').unwrap_or((argument, ""));
                match (self.recording(name)?, step) {
                    (Recording::Run(trace), "") => Ok(transcript::of(&trace, language)),
                    (Recording::Example(example), "") => Ok(example.whole(language)),
                    (Recording::Example(example), step) => example.step(step, language),
                    (_, "") => Err(other_kind(name, "a run")),
                    _ => Err(other_kind(name, "a run in steps")),
                }
            }
            "figure" => {
                let (name, caption) = figure::name_and_caption(name, argument)?;
                if let Some(id) = name.strip_suffix(".svg") {
                    let svg = include::read(self.src, &format!("figures/{name}"))?;
                    return Ok(figure::diagram(id, &svg, &language.text(caption, CAPTION), language));
                }
                match self.drawing(name)? {
                    Recording::Run(trace) => {
                        Ok(figure::figure(name, &trace, &language.text(caption, CAPTION), language))
                    }
                    _ => Err(other_kind(name, "a run")),
                }
            }
            "plot" => {
                let (name, caption) = figure::name_and_caption(name, argument)?;
                match self.drawing(name)? {
                    Recording::Plot(plot) => {
                        figure::plot(name, &plot, &language.text(caption, CAPTION), language)
                    }
                    _ => Err(other_kind(name, "a plot")),
                }
            }
            "table" => {
                let (name, caption) = match argument.contains('"') {
                    true => figure::name_and_caption(name, argument)
                        .map(|(name, caption)| (name, Some(language.text(caption, CAPTION))))?,
                    false => (argument, None),
                };
                match self.drawing(name)? {
                    Recording::Table(table) => Ok(table::table(name, &table, caption.as_deref(), language)),
                    _ => Err(other_kind(name, "a table")),
                }
            }
            _ => Err(anyhow!("there is no directive `{{{{#{name}}}}}`")),
        }
    }

    /// The listing for an exercise. `argument` is its ID, followed by the names of given items.
    fn contract(&mut self, argument: &str) -> Result<String> {
        let words: Vec<&str> = argument.split_whitespace().collect();
        let (id, given) = words.split_first().context("a contract needs the ID of an exercise")?;
        let file = contract::file(&root(self.src), &self.whole.catalog, id)?;
        self.done.sources.insert(file.clone());
        let source = std::fs::read_to_string(&file).with_context(|| file.display().to_string())?;
        let listing = contract::listing(&file, &source, id, given)?;
        Ok(format!("```rust,ignore\n{}\n```", comments::translated(&listing, self.language)))
    }

    /// Translates and expands a part of another page.
    fn excerpt(&self, page: &str, english: &str) -> Result<String> {
        // Otherwise two pages could include each other for ever.
        if DIRECTIVE.captures_iter(english).any(|found| &found["name"] == "include") {
            bail!("{page}: an included part of a page cannot have an include of its own");
        }
        // Translate first, because a translation is looked up by the text with its original links.
        let text = include::links_to(page, &self.language.document(english));
        // Line numbers within the excerpt mean nothing on this page, so its problems are collected apart.
        let mut done = Expanded::default();
        let mut excerpt = Page { file: self.file.clone(), done: &mut done, group: String::new(), ..*self };
        let text = excerpt.expand(&text);
        match done.problems.first() {
            Some(problem) => bail!("{page}: {}", problem.what),
            None => Ok(text.trim_end().into()),
        }
    }

    /// Expands a scene, with its recorded figure as the fallback.
    fn scene(&self, line: usize, scene: Scene) -> Result<String, LineError> {
        let scene = scene.translated(self.language);
        let recorded = match scene.recording() {
            Some(name) => match self.drawing(&name).map_err(|what| LineError::new(line, what))? {
                Recording::Run(trace) => figure::figure(&name, &trace, &scene.caption, self.language),
                _ => return Err(LineError::new(line, other_kind(&name, "a run"))),
            },
            None => {
                let text =
                    "This part of the page is interactive. It needs a browser with scripts and WebAssembly.";
                format!("<p>{}</p>", figure::escape(&self.language.text(text, "")))
            }
        };
        Ok(scene.to_html(self.path(), &recorded, self.language))
    }

    /// The data that resolves the references in the syllabus and in the list of mistakes.
    fn known(&self) -> syllabus::Known<'_> {
        let BookData { contents, catalog, .. } = self.whole;
        syllabus::Known { contents, catalog, language: self.language }
    }

    /// The chapter's path below `src`.
    fn path(&self) -> &Path {
        self.file.strip_prefix(self.src).unwrap_or(&self.file)
    }

    /// The outline of this page.
    fn contents(&self) -> Result<&crate::outline::Page> {
        let path = self.path().to_string_lossy();
        self.whole.contents.page(&path.replace('\\', "/")).context("this page is not in the book")
    }

    fn times(&self) -> Result<&TimeEstimates> {
        self.whole.times.as_ref().with_context(|| format!("there is no file {}", time_estimates::FILE))
    }

    fn symptoms(&self) -> Result<&Symptoms> {
        self.whole.symptoms.as_ref().with_context(|| format!("there is no valid file {}", symptoms::FILE))
    }

    /// Reads a recording and translates it. Transcripts skip this, because program output stays in English.
    fn drawing(&self, name: &str) -> Result<Recording> {
        self.recording(name).map(|recording| self.language.recording(recording))
    }

    fn recording(&self, name: &str) -> Result<Recording> {
        let path = self.src.join("traces").join(format!("{name}.json"));
        let text = std::fs::read_to_string(&path).ok().with_context(|| {
            format!("there is no recording `{name}`: write it in book/runs, then `cargo book record`")
        })?;
        Recording::from_json(&text).with_context(|| format!("recording `{name}`"))
    }
}

/// The opening fence of a listing. Rust is marked `ignore`, or mdBook would wrap it in a hidden `main`.
fn opening(block: &Fenced<'_>) -> Result<String, LineError> {
    let mut words = block.kind.split(',').chain(block.name.split([',', ' ']));
    if words.next() != Some("rust") || words.any(|word| word == "ignore") {
        return Ok(block.opening.into());
    }
    if !block.body.iter().any(|(_, line)| markdown::content(line).starts_with("{{#include")) {
        let what = "nobody compiles this Rust: include it from a crate, or mark it `rust,ignore`";
        return Err(LineError::new(block.line, what));
    }
    Ok(format!("{},ignore", block.opening.trim_end()))
}

fn other_kind(name: &str, wanted: &str) -> anyhow::Error {
    anyhow!("the recording `{name}` is not {wanted}")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::data::{Axis, Plot, Shape, Table, Unit};
    use crate::language::English;

    fn expand(text: &str) -> (String, Vec<String>) {
        let folder = tempfile::tempdir().unwrap();
        std::fs::create_dir(folder.path().join("traces")).unwrap();
        let mut trace = trace::Trace::new("a run");
        trace.message(core_types::Millis(1), "a", "b", "PING <1>");
        for name in ["ping", "scene-ping"] {
            std::fs::write(folder.path().join(format!("traces/{name}.json")), trace.to_json()).unwrap();
        }
        std::fs::write(
            folder.path().join("a.rs"),
            "// ANCHOR: x\nfn a() {}\n\nfn b() {}\n// ANCHOR_END: x\n",
        )
        .unwrap();
        let axis = || Axis::new("n", Unit::Number);
        let plot = Plot::new("growth", Shape::Lines, axis(), axis()).series("s", [(1.0, 2.0), (2.0, 4.0)]);
        let table = Table::new("rows", &[("n", Unit::Bytes)]).row([2048_u64.into()]);
        for (name, recording) in [("growth", Recording::from(plot)), ("rows", table.into())] {
            std::fs::write(folder.path().join(format!("traces/{name}.json")), recording.to_json()).unwrap();
        }
        std::fs::write(folder.path().join("a.md"), text).unwrap();
        let mut book = [Document::new("A", "a.md", text)];
        let expanded = documents(&mut book, folder.path(), &English);
        (book[0].text.clone(), expanded.problems.iter().map(|p| format!("{}: {}", p.line, p.what)).collect())
    }

    #[test]
    fn includes_are_expanded_in_code_blocks_and_quotes() {
        let (text, problems) =
            expand("```rust\n{{#include a.rs:x}}\n```\n\n> ```rust,ignore\n> {{#include a.rs:x}}\n> ```\n");
        assert_eq!(problems, Vec::<String>::new());
        assert_eq!(
            text,
            "```rust,ignore\nfn a() {}\n\nfn b() {}\n```\n\n> ```rust,ignore\n> fn a() {}\n> \n> fn b() {}\n> ```\n"
        );
    }

    #[test]
    fn errors_in_an_excerpt_are_reported_at_its_include() {
        for (excerpt, what) in [("{{#wat}}", "no directive"), ("{{#include a.md:x}}", "include of its own")] {
            let (_, problems) = expand(
                &["<!-- ANCHOR: x -->", excerpt, "<!-- ANCHOR_END: x -->", "{{#include a.md:x}}"].join("\n"),
            );
            assert_eq!(problems.len(), 2, "{problems:#?}");
            assert!(problems[1].starts_with("4: a.md: ") && problems[1].contains(what), "{problems:#?}");
        }
    }

    #[test]
    fn transcripts_and_figures_contain_no_blank_line() {
        let (text, problems) =
            expand("{{#transcript ping}}\n\n{{#figure ping \"One `PING` < two\"}}\n\nEnd\n");
        assert_eq!(problems, Vec::<String>::new());
        assert!(text.contains("PING &lt;1&gt;"), "{text}");
        assert!(text.contains("<figcaption>One <code>PING</code> &lt; two</figcaption>"), "{text}");
        assert_eq!(text.matches("\n\n").count(), 2, "{text}");
    }

    #[test]
    fn plots_and_tables_render_their_numbers_without_blank_lines() {
        let (text, problems) =
            expand("{{#plot growth \"It `grows`\"}}\n\n{{#table rows}}\n\n{{#table rows \"Rows\"}}\n\nEnd\n");
        assert_eq!(problems, Vec::<String>::new());
        assert!(
            text.contains("<svg class=\"plot\"") && text.contains("<summary>The numbers</summary>"),
            "{text}"
        );
        assert!(text.contains("<figcaption>It <code>grows</code></figcaption>"), "{text}");
        assert_eq!(text.matches("2 KiB").count(), 2, "{text}");
        assert_eq!(text.matches("\n\n").count(), 3, "{text}");
    }

    #[test]
    fn a_recording_of_the_wrong_kind_is_an_error() {
        let (_, problems) = expand(
            "{{#figure growth \"x\"}}\n{{#transcript rows}}\n{{#plot ping \"x\"}}\n{{#table growth}}\n{{#plot growth}}\n",
        );
        let wanted =
            ["not a run", "not a run", "not a plot", "not a table", "a plot needs a name and a caption"];
        assert_eq!(problems.len(), wanted.len(), "{problems:#?}");
        for (problem, what) in problems.iter().zip(wanted) {
            assert!(problem.contains(what), "{problem}");
        }
    }

    const SCENE: &str = "```play\nscene = \"ping\"\ncaption = \"A `PING`\"\nsteps = [{ do = \"cut\", from = [\"a\"], say = \"<b>\" }]\n```\n";

    #[test]
    fn a_scene_embeds_its_fallback_figure_without_blank_lines() {
        let (text, problems) = expand(&format!("# A\n\n{SCENE}\nEnd\n"));
        assert_eq!(problems, Vec::<String>::new());
        assert!(text.contains("<ha-play scene=\"ping\"") && text.contains("PING &lt;1&gt;"), "{text}");
        assert!(text.contains("src=\"play/load.js\"") && text.contains("&lt;b&gt;"), "{text}");
        assert_eq!(text.matches("\n\n").count(), 2, "{text}");
    }

    #[test]
    fn scene_errors_have_line_numbers() {
        for (from, to, line, what) in [
            ("steps", "stpes", 4, "unknown field `stpes`"),
            ("say", "label", 1, "the first step needs `say`"),
            ("do =", "at = 5, do =", 1, "can have only"),
            ("do =", "on = 'a log: x', do =", 1, "`on` must be"),
            ("\"ping\"", "\"pong\"", 1, "there is no recording `scene-pong`"),
            ("caption = ", "because = ", 1, "a scene needs a `caption`"),
            ("ping\"", "ping", 2, "this scene: "),
        ] {
            let (_, problems) = expand(&SCENE.replacen(from, to, 1));
            assert_eq!(problems.len(), 1, "{problems:#?}");
            assert!(
                problems[0].starts_with(&format!("{line}: ")) && problems[0].contains(what),
                "{problems:#?}"
            );
        }
    }

    #[test]
    fn escaped_directives_are_not_expanded() {
        let (text, problems) = expand("Write `\\{{#transcript NAME}}`.\n");
        assert_eq!((text.as_str(), problems.len()), ("Write `\\{{#transcript NAME}}`.\n", 0));
    }

    #[test]
    fn directive_errors_have_line_numbers() {
        let (_, problems) = expand(
            "# A\n{{#include b.rs}}\n{{#include a.rs:y}}\n{{#figure nope \"x\"}}\n{{#transcript nope}}\n{{#wat x}}\nhere {{#transcript ping}} too\n{{#figure ping}}\n{{#playground a.rs}}\n```rust\nlet a;\n```\n```text\n",
        );
        let lines: Vec<&str> = problems.iter().map(|p| p.split(':').next().unwrap()).collect();
        assert_eq!(lines, ["2", "3", "4", "5", "6", "7", "8", "9", "10", "13"], "{problems:#?}");
    }
}

//! `--without`: nodes that break a promise. They are built by [`crate::programs::mine`], and started with
//! the names of the known mistakes that remove the promise.

use anyhow::{Context, Result, bail};
use formats::files;
use lessons::exercise_id::ExerciseId;
use lessons::promises::{self, Promise};
use lessons::terminal_experiments::{self, Recipe, TerminalExperiment};
use repository::Repo;
use serde::{Deserialize, Serialize};
use terminal::say;

use super::Shape;
use super::riddle::Riddle;

/// Where an exercise's code runs, if not in a node.
pub fn runs_outside(exercise: ExerciseId) -> Option<&'static str> {
    match (exercise.lab, exercise.number) {
        (6, 1..=3 | 7..=9) => Some("clients and proxies"),
        (8, 6) => Some("clients"),
        (8, 7..=10) => Some("the tool that moves slots"),
        _ => None,
    }
}

/// The removed promise, as stored while the nodes run.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Without {
    /// A promise that the user has named.
    Promise {
        /// The chapter that makes it.
        chapter: u32,
        /// Its name, as `--without` takes it.
        name: String,
    },
    /// A riddle. Its promise is not stored, because the user can read the plan next to the logs.
    Riddle(Riddle),
}

impl Without {
    pub(crate) fn load(&self, repo: &Repo) -> Result<Missing> {
        match self {
            Without::Riddle(riddle) => riddle.answer(repo),
            Without::Promise { chapter, name } => {
                let found = of_chapter(repo, *chapter)?.into_iter().find(|missing| missing.is_called(name));
                found.with_context(|| {
                    format!(
                        "the promise {name:?} no longer exists. Stop its nodes: cargo workbook cluster down"
                    )
                })
            }
        }
    }

    /// A description such as `without the promise "a majority of all" (chapter 5)`.
    pub(crate) fn describe(&self) -> String {
        match self {
            Without::Promise { chapter, name } => {
                format!("without the promise \"{name}\" (chapter {chapter})")
            }
            Without::Riddle(Riddle { chapter, number }) => format!("in riddle {number} of chapter {chapter}"),
        }
    }
}

/// A promise, with everything needed to remove it from real processes.
pub(crate) struct Missing {
    pub(crate) chapter: u32,
    pub(crate) promise: Promise,
    /// The promise's experiment that has a recipe.
    pub(crate) experiment: Option<TerminalExperiment>,
}

impl Missing {
    pub(crate) fn recipe(&self) -> Option<&Recipe> {
        self.experiment.as_ref()?.recipe.as_ref()
    }

    /// The known mistakes that remove the promise.
    pub(crate) fn mistakes(&self) -> &[String] {
        let own = self.recipe().and_then(|recipe| recipe.mistakes.as_ref());
        own.unwrap_or(&self.promise.mistakes)
    }

    /// The numbers of the nodes that break the promise by default. Empty means all nodes.
    pub(crate) fn nodes(&self) -> Vec<u16> {
        self.recipe().and_then(|recipe| recipe.nodes.clone()).unwrap_or_default()
    }

    /// Whether this is the promise's name or ID, ignoring case and punctuation.
    pub(crate) fn is_called(&self, name: &str) -> bool {
        let normalise = |text: &str| text.to_lowercase().replace(|ch: char| !ch.is_alphanumeric(), "");
        [&self.promise.name, &self.promise.id].iter().any(|own| normalise(own) == normalise(name))
    }

    /// The promise's name, without characters that are special inside a shell's double quotes.
    pub(crate) fn name(&self) -> String {
        self.promise.name.replace(['`', '"'], "")
    }

    /// The link to the book's run without the promise.
    pub(crate) fn address(&self, repo: &Repo) -> Result<String> {
        repo.address_without(repo.lab(self.chapter)?, &self.promise.id)
    }

    /// The link to the section whose terminal block removes this promise, if the chapter has one. It is read
    /// from the page, so that no second list has to be kept in step with the blocks.
    pub(crate) fn section(&self, repo: &Repo) -> Result<Option<String>> {
        for (page, text) in pages_of(repo, self.chapter)? {
            let mut section = page.clone();
            for line in text.lines() {
                if let Some(id) = heading_id(line) {
                    section = format!("{page}#{id}");
                } else if removed_promise(line).is_some_and(|name| self.is_called(name)) {
                    return Ok(Some(section));
                }
            }
        }
        Ok(None)
    }

    /// Who keeps the promise, if it is not the nodes.
    fn keeper(&self) -> Option<&'static str> {
        let keeper = |mistake: &String| runs_outside(ExerciseId::of(mistake.split_once('/')?.0));
        match self.mistakes() {
            [] => Some("the operator"),
            mistakes => mistakes.iter().find_map(keeper),
        }
    }
}

/// The address and the source of each page of a chapter.
fn pages_of(repo: &Repo, chapter: u32) -> Result<Vec<(String, String)>> {
    let mut pages = Vec::new();
    for path in files::sorted_entries(&repo.path("book/src"))? {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        if lessons::pages::chapter_of(&name) == Some(chapter) {
            pages.push((name.replace(".md", ".html"), files::read(&path)?));
        }
    }
    Ok(pages)
}

/// The ID in a heading such as `## Run it {#run-it}`.
fn heading_id(line: &str) -> Option<&str> {
    line.strip_prefix("##")?.split_once("{#")?.1.strip_suffix('}')
}

/// The argument of `--without` in a command of a terminal block. Prose that mentions the option has none.
fn removed_promise(line: &str) -> Option<&str> {
    let command = line.strip_prefix("$ ")?;
    let (_, rest) = command.split_once(" --without ")?;
    rest.split(" --").next()
}

/// All promises of a chapter, in the order of its table.
pub(crate) fn of_chapter(repo: &Repo, chapter: u32) -> Result<Vec<Missing>> {
    let mut experiments = terminal_experiments::load(&repo.root, chapter)?.all;
    experiments.retain(|experiment| experiment.recipe.is_some());
    let complete = |promise: Promise| {
        let experiment = experiments.iter().find(|experiment| experiment.promise == promise.id).cloned();
        Missing { chapter, promise, experiment }
    };
    Ok(promises::load(&repo.root, chapter)?.into_iter().map(complete).collect())
}

fn all(repo: &Repo) -> Result<Vec<Missing>> {
    let chapters = repo.labs.iter().map(|lab| of_chapter(repo, lab.id));
    Ok(chapters.collect::<Result<Vec<_>, _>>()?.into_iter().flatten().collect())
}

/// Finds a promise by name. If two chapters have it, chooses by `shape`, then by `mine`, then by book order.
pub(crate) fn find(repo: &Repo, name: &str, shape: Option<Shape>, mine: &[u32]) -> Result<Missing> {
    let (named, others): (Vec<_>, Vec<_>) =
        all(repo)?.into_iter().partition(|missing| missing.is_called(name));
    let fits = |missing: &Missing| shape.is_none_or(|shape| shape.runs(missing.chapter));
    let is_ambiguous = named.len() > 1 && shape.is_none();
    let best = named.into_iter().min_by_key(|missing| (!fits(missing), !mine.contains(&missing.chapter)));
    let missing = best.with_context(|| unknown(name, others.iter().filter(|other| fits(other))))?;
    let (name, chapter) = (missing.name(), missing.chapter);
    if let Some(keeper) = missing.keeper() {
        bail!(
            "\"{name}\" is kept by {keeper}, so the nodes cannot break it.\n       \
             See what happens without it: {}",
            repo.book().url(&missing.address(repo)?)
        );
    }
    if !fits(&missing) {
        let needed = Shape::of_chapter(chapter).label();
        bail!("\"{name}\" (chapter {chapter}) needs a {needed}. Omit --shape to get one");
    }
    if is_ambiguous {
        say!(
            "  Two chapters make this promise. This is chapter {chapter}; choose with --shape sentinel or --shape cluster."
        );
    }
    Ok(missing)
}

/// The error for an unknown promise. It lists partial matches, or else all promises that nodes can break.
fn unknown<'a>(typed: &str, all: impl Iterator<Item = &'a Missing>) -> String {
    let (like, rest): (Vec<_>, Vec<_>) = all
        .filter(|missing| missing.keeper().is_none())
        .partition(|missing| missing.name().to_lowercase().contains(&typed.to_lowercase()));
    let line = |missing: &Missing| {
        format!("\n       chapter {}   --without \"{}\"", missing.chapter, missing.name())
    };
    let lines: String = if like.is_empty() { rest } else { like }.into_iter().map(line).collect();
    format!("there is no promise {typed:?}. Choose one of these:\n{lines}")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn chapter(name: &str, shape: Option<Shape>, mine: &[u32]) -> Result<u32> {
        find(&Repo::find()?, name, shape, mine).map(|missing| missing.chapter)
    }

    #[test]
    fn an_ambiguous_promise_name_is_resolved_by_topology_or_lab() {
        assert_eq!(chapter("A majority of all", None, &[]).unwrap(), 5);
        assert_eq!(chapter("a-majority-of-all", Some(Shape::Cluster), &[5]).unwrap(), 9);
        assert_eq!(chapter("a majority of all", None, &[9]).unwrap(), 9);
    }

    #[test]
    fn each_promise_that_a_chapter_removes_links_to_its_section() {
        let repo = Repo::find().unwrap();
        let sections = all(&repo).unwrap().into_iter().filter_map(|missing| missing.section(&repo).unwrap());
        let sections = Vec::from_iter(sections);
        for (name, page) in (0..=9).flat_map(|chapter| pages_of(&repo, chapter).unwrap()) {
            let prefix = format!("{name}#");
            let ids = Vec::from_iter(sections.iter().filter_map(|section| section.strip_prefix(&prefix)));
            assert_eq!(ids.len(), page.matches(" --without ").count(), "{name}: {ids:?}");
            for id in ids {
                let (_, below) = page.split_once(&format!("{{#{id}}}")).unwrap();
                assert!(below.split("\n##").next().unwrap().contains(" --without "), "{name}: {id}");
            }
        }
    }

    #[test]
    fn an_unusable_promise_name_gets_a_helpful_error() {
        for (name, shape, expected) in [
            ("a majority of all", Some(Shape::Pair), "needs a sentinel group"),
            ("majority", None, "chapter 9   --without \"a majority of all\""),
            ("predict-first", None, "ch10-running-it.html#without-predict-first"),
            ("moved-is-remembered-ask-is-not", None, "kept by clients"),
        ] {
            let error = chapter(name, shape, &[]).expect_err(name).to_string();
            assert!(error.contains(expected), "{error}");
        }
    }
}

//! `cargo book check`: everything that mdBook would let pass.
//!
//! mdBook ends with success although a listing is missing, a link is dead, a key in `book.toml` is misspelt
//! or the preprocessor does not compile. Each part below catches one kind of this, and names file and line.

mod collected;
mod config;
mod exercises;
mod html;
mod rendered;
mod sessions;
mod traces;
mod translations;
mod words;

use std::cell::LazyCell;
use std::path::Path;
use std::time::Duration;

use clap::ValueEnum;
use mdbook_driver::MDBook;

use crate::only::Only;
use crate::session::Programs;
use chapters::data::Recording;
use chapters::problem::Problem;
use chapters::workspace::Workspace;

pub use traces::write as record;

/// What can be checked by itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
pub enum Part {
    /// `book.toml` holds only keys that mdBook knows.
    Config,
    /// The chapters build, and mdBook logs neither warning nor error.
    Chapters,
    /// Every link and fragment in the rendered pages leads somewhere, and none to the network. All languages have the same sections.
    Links,
    /// Every exercise names a section that exists, and has its minutes.
    Exercises,
    /// The index of the syllabus has no empty cell, something shows each common mistake, and the tests they name exist.
    Syllabus,
    /// Every module that says what differs from Redis is on the page that collects them.
    Differences,
    /// No text that people read has a coined word where Redis has one of its own.
    Words,
    /// Each translation keeps the markup, links and placeholders of its English, and uses the agreed terms.
    Translations,
    /// The recorded runs are what a run of today gives.
    Traces,
    /// Every promise has an experiment that ends as its page says, with the promise and without it, over 20 seeds.
    Promises,
    /// The preprocessor of plain mdBook runs, and makes the same pages.
    Plain,
    /// The terminal sessions print what the pages say.
    Sessions,
}

/// How to check.
pub struct Options {
    /// The parts to do, in this order.
    pub parts: Vec<Part>,
    /// Write what the sessions print into the chapters.
    pub bless: bool,
    /// What the sessions run; built with cargo if it is not given.
    pub programs: Option<Programs>,
    /// The longest that one step of a session may take.
    pub limit: Duration,
    /// What the files of the recordings are compared with.
    pub recordings: fn(&Only) -> Vec<(&'static str, Recording)>,
    /// The figures to record and the pages whose sessions to run: the rest is fast enough for the whole book.
    pub only: Only,
    /// Told what is done next.
    pub progress: fn(Part),
    /// Told what is worth knowing, and no problem.
    pub remark: fn(&str),
}

impl Default for Options {
    fn default() -> Options {
        Options {
            parts: Part::value_variants().to_vec(),
            bless: false,
            programs: None,
            limit: Duration::from_secs(30),
            recordings: crate::recordings::all,
            only: Only::default(),
            progress: |_| {},
            remark: |_| {},
        }
    }
}

/// Checks the book. An empty list means that all is well.
pub fn run(workspace: &Workspace, options: &Options) -> Vec<Problem> {
    let mut problems = Vec::new();
    // A folder of its own, so that a server beside us keeps its pages.
    let folder = tempfile::tempdir().expect("the system has a folder for temporary files");
    let built = LazyCell::new(|| translation::build(workspace, Some(folder.path())));
    let pages = LazyCell::new(|| {
        LazyCell::force(&built);
        html::Pages::read(folder.path())
    });
    for &part in &options.parts {
        (options.progress)(part);
        problems.extend(match part {
            Part::Config => config::check(workspace),
            Part::Chapters => rendered::check(workspace, &built),
            Part::Links => {
                [rendered::check_links(workspace, &pages), translations::check_pages(workspace, &pages)]
                    .concat()
            }
            Part::Exercises => {
                [exercises::check(workspace, &pages), collected::check_times(workspace)].concat()
            }
            Part::Syllabus => {
                [collected::check_syllabus(workspace), collected::check_mistakes(workspace)].concat()
            }
            Part::Differences => collected::check_differences(workspace),
            Part::Words => words::check(workspace),
            Part::Translations => translations::check(workspace, options.remark),
            Part::Traces => {
                let mut found = traces::check(workspace, options.recordings, &options.only);
                found.extend(crate::defaults::check(workspace));
                found
            }
            Part::Promises => check_promises(workspace, &options.only),
            Part::Plain => config::check_preprocessors(workspace),
            Part::Sessions => sessions::check(workspace, options),
        });
    }
    let mut shown: Vec<Problem> = Vec::new();
    for problem in problems {
        let problem = problem.relative_to(&workspace.root);
        if !shown.contains(&problem) {
            shown.push(problem);
        }
    }
    shown
}

fn check_promises(workspace: &Workspace, only: &Only) -> Vec<Problem> {
    match forks::Catalog::load(&workspace.root, |name| only.takes(name)) {
        Ok(catalog) => catalog.check().into_iter().map(|(file, what)| Problem::new(file, 0, what)).collect(),
        Err(what) => vec![Problem::new(workspace.root.join("solutions"), 0, what)],
    }
}

/// The book as it is written. One that cannot be loaded is reported with the chapters.
fn load(workspace: &Workspace) -> Option<MDBook> {
    press::logs::collect(|| press::pages::load(workspace, None)).0.ok()
}

/// The text of a file that was just found, or written.
fn read(path: &Path) -> String {
    std::fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

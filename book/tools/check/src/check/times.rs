//! Checks the time estimates: every exercise has one, and the totals that are typed into a text match them.

use super::generated_pages::check_file;
use super::load;
use book_preprocessor::Document;
use book_preprocessor::catalog::Catalog;
use book_preprocessor::language::English;
use book_preprocessor::outline::Outline;
use book_preprocessor::problem::{Problem, line_of};
use book_preprocessor::time_estimates::{self, TimeEstimates};
use book_preprocessor::workspace::Workspace;

/// The page with the short route.
const EVENING: &str = "evening.md";

/// Checks that `times.toml` lists exactly the exercises of the catalogues, and that the typed totals agree.
pub(super) fn check(workspace: &Workspace) -> Vec<Problem> {
    check_file(workspace, time_estimates::FILE, |times: TimeEstimates, file| {
        let catalog = Catalog::read(&workspace.root);
        let all = || catalog.exercises.iter().chain(&catalog.tasks);
        let without = all().filter(|exercise| !times.exercises.contains_key(&exercise.id));
        let without = without.map(|exercise| format!("exercise {} has no minutes", exercise.id));
        let unknown = times.exercises.keys().filter(|id| all().all(|exercise| exercise.id != **id));
        let unknown = unknown.map(|id| format!("there is no exercise {id}"));
        let problems = without.chain(unknown).map(|what| Problem::new(file, 0, what));
        problems.chain(check_totals(workspace, &times, &catalog)).collect()
    })
}

/// Compares the totals in the README and on the evening's page with the estimates. Both are read as source
/// files, so they cannot use a directive.
fn check_totals(workspace: &Workspace, times: &TimeEstimates, catalog: &Catalog) -> Vec<Problem> {
    let Some(book) = load(workspace) else { return Vec::new() };
    let contents = Outline::collect(&Document::all(&book.book), &workspace.src());
    let (readme, evening) = (workspace.root.join("README.md"), workspace.src().join(EVENING));

    // Each phrase includes the text on both sides of its time, because "1 h" and "15 min" are both parts of
    // "1 h 15 min".
    let mut phrases = Vec::new();
    let main_path = times.way("all", &contents, catalog, &English).expect("`all` needs no page");
    let hours = main_path.split_whitespace().next().unwrap_or_default();
    phrases.push((&readme, format!("About {hours} hours")));
    phrases.push((&evening, format!("The main path takes about {hours} hours")));

    if contents.page(EVENING).is_some() {
        let route = match times.route(EVENING, &contents, catalog, &English) {
            Ok(route) => route.replace('\u{a0}', " "),
            Err(what) => return vec![Problem::new(&evening, 0, what)],
        };
        phrases.push((&readme, format!("and {route} for")));
        phrases.push((&evening, format!("This route takes about {route}:")));
    }

    let mut problems = Vec::new();
    for (file, phrase) in phrases {
        let Ok(text) = std::fs::read_to_string(file) else { continue };
        if !text.contains(&phrase) {
            let what = format!("the time must match the book's estimate: write \"{phrase}\"");
            problems.push(Problem::new(file, line_of(&text, " hours"), what));
        }
    }
    problems
}

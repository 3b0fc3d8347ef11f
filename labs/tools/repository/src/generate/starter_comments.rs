//! The generated comments that guide a learner through a starter: the route in `lib.rs`, and a note in each
//! function. The solution's `lib.rs` gets the route's table of exercises too.

use std::fmt::Write;
use std::path::Path;

use anyhow::Result;
use formats::{files, region};
use lessons::exercises::{Exercise, Priority};
use lessons::labs::Lab;

use crate::repo::Repo;

/// The header cell by which a table of exercises is recognised.
const TABLE_HEADER: &str = "| exercise |";

/// Puts the route into a crate's documentation. It replaces the solution's table of exercises, or else goes
/// before the first heading.
pub(crate) fn with_route(text: &str, lab: &Lab, exercises: &[Exercise]) -> String {
    replace_table(text, &route(lab, exercises))
}

/// Brings the table of exercises in a solution's documentation up to date. Returns `None` if it has none.
pub(crate) fn with_current_table(text: &str, lab: &Lab, exercises: &[Exercise]) -> Option<String> {
    text.contains(TABLE_HEADER).then(|| replace_table(text, &exercise_table(lab, exercises)))
}

/// Replaces the table of exercises in a crate's documentation with `markdown`. If there is no such table,
/// `markdown` goes before the first heading.
fn replace_table(text: &str, markdown: &str) -> String {
    const BREAK: &str = "//!\n";
    let docs = text.split_inclusive('\n').take_while(|line| line.starts_with("//!"));
    let (docs, code) = text.split_at(docs.map(str::len).sum());
    let mut paragraphs: Vec<&str> = docs.split_terminator(BREAK).collect();
    let comment: String = markdown
        .lines()
        .map(|line| if line.is_empty() { BREAK.to_string() } else { format!("//! {line}\n") })
        .collect();
    match paragraphs.iter().position(|paragraph| paragraph.contains(TABLE_HEADER)) {
        Some(table) => paragraphs[table] = &comment,
        None => {
            let heading = paragraphs.iter().position(|paragraph| paragraph.starts_with("//! # "));
            paragraphs.insert(heading.unwrap_or(paragraphs.len()), &comment);
        }
    }
    paragraphs.join(BREAK) + code
}

/// The exercises in the suggested order, as a Markdown table.
fn exercise_table(lab: &Lab, exercises: &[Exercise]) -> String {
    let mut exercises = Vec::from_iter(exercises);
    exercises.sort_by_key(|exercise| exercise.priority());
    let mut rows = vec![["exercise", "kind", "file", "subject"].map(String::from)];
    for exercise in exercises {
        let file = format!("`{}`", exercise.file.trim_start_matches("src/"));
        let kind = match exercise.priority() {
            _ if lab.has_programs() => "program",
            Priority::Core => "core",
            Priority::Design => "design task",
            Priority::Recommended => "extra, recommended",
            Priority::Extra => "extra",
        };
        rows.push([exercise.id.to_string(), kind.into(), file, exercise.title.clone()]);
    }
    table(rows)
}

/// The table of exercises, after a paragraph on how to work through it and where the tests are.
fn route(lab: &Lab, exercises: &[Exercise]) -> String {
    let advice = match lab.has_programs() {
        true => "One program is enough to pass the lab.",
        false => "Work from the top. The core exercises are enough to pass the lab.",
    };
    format!(
        "**Your route.** {advice}\n\
         `cargo test -p {}` runs the tests, which are in `{}/` at the root of the repository.\n\n{}",
        lab.package(),
        files::slashes(&lab.suite()),
        exercise_table(lab, exercises)
    )
}

/// A Markdown table whose first row is the header. The columns are aligned, because it is read in an editor.
fn table(mut rows: Vec<[String; 4]>) -> String {
    let width = |column: usize| rows.iter().map(|row| row[column].chars().count()).max().unwrap_or(0);
    let widths: [usize; 4] = std::array::from_fn(width);
    rows.insert(1, widths.map(|width| "-".repeat(width)));
    let mut out = String::new();
    for row in rows {
        for (cell, width) in row.iter().zip(widths) {
            let _ = write!(out, "| {cell:width$} ");
        }
        out.push_str("|\n");
    }
    out
}

/// Notes in each function whether it is core, and which section teaches it.
///
/// Git reports a conflict if we change a line next to one that a learner has changed. Learners add helpers
/// above a function's documentation, and `mut` to its signature, so the note goes below the closing marker.
pub(crate) fn with_notes(
    repo: &Repo,
    lab: &Lab,
    path: &Path,
    text: &str,
    exercises: &[Exercise],
) -> Result<String> {
    let mut lines: Vec<String> = text.lines().map(String::from).collect();
    // An unindented region is a design or a whole program, which its file's documentation introduces.
    for region in region::parse(path, text)?.iter().rev().filter(|region| !region.indent.is_empty()) {
        if let Some(exercise) = exercises.iter().find(|exercise| exercise.id == region.id) {
            lines.insert(region.close + 1, format!("{}// {}", region.indent, note(repo, lab, exercise)));
        }
    }
    Ok(lines.join("\n") + "\n")
}

fn note(repo: &Repo, lab: &Lab, exercise: &Exercise) -> String {
    let kind = if exercise.core { "Core exercise" } else { "Optional extra" };
    let is_in_details = lessons::pages::DETAILS
        .iter()
        .any(|(page, _)| exercise.chapter.starts_with(&page.replace(".md", ".html")));
    match repo.section(&exercise.chapter) {
        Some(section) if is_in_details => format!("{kind}. See Operations, \"{}\".", section.title),
        Some(section) => format!("{kind}. See chapter {}, \"{}\".", lab.id, section.title),
        // `reset` generates starters too, and must work if the learner has edited the book.
        None => format!("{kind}. See chapter {}.", lab.id),
    }
}

#[cfg(test)]
mod tests {
    use lessons::exercise_id::ExerciseId;

    use super::*;
    use crate::fixture::small_workbook;

    const STARTER: &str = "\
use a::B;

/// Documented.
pub fn one(n: u8) -> u8 {
    // <exercise 0.1>
    todo!()
    // </exercise>
}
";

    fn exercise(id: &str, core: bool) -> Exercise {
        let [title, file, chapter] = ["Title", "src/a.rs", "a.html#b"].map(String::from);
        Exercise { id: ExerciseId::of(id), title, file, chapter, core, ..Exercise::default() }
    }

    fn annotated(repo: &Repo, core: bool) -> String {
        with_notes(repo, &repo.labs[0], Path::new("a.rs"), STARTER, &[exercise("0.1", core)]).unwrap()
    }

    #[test]
    fn the_route_lists_the_core_then_the_design_then_the_extras() {
        let lab = Lab::default();
        let recommended = Exercise { recommended: true, ..exercise("0.3", false) };
        let task = Exercise { world: Some("Pair".into()), ..exercise("0.4", false) };
        let exercises = [exercise("0.1", false), exercise("0.2", true), recommended, task];
        let expected = "\
//! Docs.
//!
//! **Your route.** Work from the top. The core exercises are enough to pass the lab.
//! `cargo test -p lab-0` runs the tests, which are in `tests/lab-0/` at the root of the repository.
//!
//! | exercise | kind               | file   | subject |
//! | -------- | ------------------ | ------ | ------- |
//! | 0.2      | core               | `a.rs` | Title   |
//! | 0.4      | design task        | `a.rs` | Title   |
//! | 0.3      | extra, recommended | `a.rs` | Title   |
//! | 0.1      | extra              | `a.rs` | Title   |
//!
//! # Heading

mod a;
";
        for table in ["", "//! | file | exercise |\n//! |---|---|\n//!\n"] {
            let solution = format!("//! Docs.\n//!\n{table}//! # Heading\n\nmod a;\n");
            assert_eq!(with_route(&solution, &lab, &exercises), expected);
        }
    }

    #[test]
    fn a_solutions_table_gets_a_new_exercise() {
        let lab = Lab::default();
        let exercises = [exercise("0.1", true), exercise("0.2", false)];
        let stale = "//! Docs.\n//!\n//! | exercise |\n//! |---|\n//! | 0.1 |\n\nmod a;\n";
        let expected = "\
//! Docs.
//!
//! | exercise | kind  | file   | subject |
//! | -------- | ----- | ------ | ------- |
//! | 0.1      | core  | `a.rs` | Title   |
//! | 0.2      | extra | `a.rs` | Title   |

mod a;
";
        assert_eq!(with_current_table(stale, &lab, &exercises).as_deref(), Some(expected));
        assert_eq!(with_current_table("//! Docs.\n\nmod a;\n", &lab, &exercises), None);
    }

    #[test]
    fn a_note_gives_the_kind_and_the_heading_if_the_book_has_it() {
        let (_folder, repo) = small_workbook();
        assert!(annotated(&repo, false).ends_with("\n    // Optional extra. See chapter 0.\n}\n"));
        files::write(&repo.path("book/src/a.md"), "## Counting {#b}\n").unwrap();
        assert!(
            annotated(&repo, true).ends_with("\n    // Core exercise. See chapter 0, \"Counting\".\n}\n")
        );
    }

    #[test]
    fn git_merges_a_note_with_a_changed_signature_imports_and_helpers() {
        let (_folder, repo) = small_workbook();
        let answer = |text: &str| {
            let text = text.replace("todo!()", "n += 1;\n    n").replace("(n:", "(mut n:");
            text.replace("B;\n", "B;\nuse a::C;\n\nfn before() {\n}\n") + "\nfn after() {\n}\n"
        };
        let release = annotated(&repo, true);
        for (name, text) in [("mine", answer(STARTER).as_str()), ("base", STARTER), ("release", &release)] {
            files::write(&repo.path(name), text).unwrap();
        }
        let arguments = ["merge-file", "mine", "base", "release"];
        let mut git = std::process::Command::new("git");
        git.envs([("GIT_CONFIG_GLOBAL", "/dev/null"), ("GIT_CONFIG_NOSYSTEM", "1")]).env_remove("GIT_DIR");
        assert!(git.current_dir(&repo.root).args(arguments).status().unwrap().success());
        assert_eq!(files::read(&repo.path("mine")).unwrap(), answer(&release));
    }
}

//! Checks that the book agrees with each exercise: its box or table row, and its time estimate.

use anyhow::Result;
use formats::files;
use lessons::exercises::{Exercise, Priority};
use repository::Repo;

use super::Problems;

/// The time estimates of the exercises, from which each chapter's total is calculated.
const TIMES: &str = "book/src/times.toml";

/// The line that opens a chapter's table of extras.
const EXTRAS_TABLE: &str = "<div class=\"extras\">";

/// The estimated minutes for each exercise.
pub(crate) fn minutes(repo: &Repo) -> Result<toml::Table> {
    let times: toml::Table = lessons::read_toml(&repo.path(TIMES))?;
    Ok(times.get("exercises").and_then(|exercises| exercises.as_table()).cloned().unwrap_or_default())
}

/// Compares the book with an exercise's declaration. A design task has a section instead of a box.
pub(crate) fn check(repo: &Repo, exercise: &Exercise, minutes: &toml::Table, problems: &mut Problems) {
    if !minutes.contains_key(&exercise.id.to_string()) {
        problems.push(format!("{TIMES}: exercise {} has no minutes", exercise.id));
    }
    if exercise.world.is_some() {
        return;
    }
    // The table of extras is on the design task's page, wherever their sections are.
    let design_task = lessons::pages::design_task(exercise.id.lab);
    let page = if !exercise.core && repo.path("book/src").join(&design_task).exists() {
        design_task
    } else {
        exercise.chapter.split('#').next().unwrap_or_default().replace(".html", ".md")
    };
    let text = files::read(&repo.path("book/src").join(&page)).unwrap_or_default();
    if let Some(problem) = mismatch(&text, exercise, exercise.priority()) {
        problems.push(format!("book/src/{page}: {problem}"));
    }
}

/// Checks the exercise's box. An extra may have a row in the table of extras instead.
fn mismatch(text: &str, exercise: &Exercise, priority: Priority) -> Option<String> {
    let Exercise { id, title, points, core, .. } = exercise;
    let kind = if *core { "core" } else { "extra" };
    let recommended = if priority == Priority::Recommended { ", recommended" } else { "" };
    let find = |start: String| text.lines().zip(1..).find(|(line, _)| line.starts_with(&start));
    let found_box = find(format!("> **Exercise {id} "));
    let found_row = find(format!("| **{id} "));
    // An extra that the chapter lacks belongs in its table of extras, if there is one.
    let is_row = !core && (found_row.is_some() || (found_box.is_none() && text.contains(EXTRAS_TABLE)));
    let (found, expected) = if is_row {
        (found_row, format!("| **{id} · {title}** ({points} points{recommended})"))
    } else {
        (found_box, format!("> **Exercise {id} · {title}** ({kind}, {points} points{recommended})"))
    };
    match found {
        Some((line, _)) if line.starts_with(&expected) => None,
        Some((_, number)) => Some(format!("line {number} should begin with `{expected}`")),
        None => Some(format!("a line should begin with `{expected}`")),
    }
}

#[cfg(test)]
mod tests {
    use lessons::exercise_id::ExerciseId;

    use super::*;

    #[test]
    fn a_section_is_found_by_its_derived_or_explicit_id() {
        let folder = tempfile::tempdir().unwrap();
        let repo = Repo { root: folder.path().into(), labs: Vec::new(), nodes_folder: None };
        files::write(&repo.path("book/src/a.md"), "## Who leads?\n### The sum {#total}\n").unwrap();
        let addresses = ["a.html#who-leads", "a.html#total", "a.html#the-sum", "b.html#total", "a.html"];
        assert_eq!(
            addresses.map(|address| repo.section(address).is_some()),
            [true, true, false, false, false]
        );
    }

    #[test]
    fn an_exercise_in_the_book_must_match_its_declaration() {
        let (id, title) = (ExerciseId::new(2, 1), "What is kept".into());
        let exercise = Exercise { id, title, points: 14, core: true, ..Exercise::default() };
        let right = "\n> **Exercise 2.1 · What is kept** (core, 14 points) — `append`\n";
        assert_eq!(mismatch(right, &exercise, Priority::Core), None);
        for (wrong, expected_text) in [("core, 12", "line 2 "), ("extra, 14", "line 2 ")] {
            let text = right.replace("core, 14", wrong);
            let problem = mismatch(&text, &exercise, Priority::Core);
            assert!(problem.is_some_and(|why| why.starts_with(expected_text)), "{wrong}");
        }
        let problem = mismatch("> **Exercise 2.10 · x**", &exercise, Priority::Core);
        assert!(problem.is_some_and(|why| why.starts_with("a line ")));
    }

    #[test]
    fn only_an_extra_may_be_a_table_row() {
        let (id, title) = (ExerciseId::new(2, 2), "Reading".into());
        let extra = Exercise { id, title, points: 12, core: false, ..Exercise::default() };
        let row = "| **2.2 · Reading** (12 points) | `read` | [Reading](#reading) |";
        assert_eq!(mismatch(row, &extra, Priority::Extra), None);
        let problem = mismatch(&row.replace("12", "14"), &extra, Priority::Extra);
        assert!(problem.is_some_and(|why| why.starts_with("line 1 ")));
        let problem = mismatch(EXTRAS_TABLE, &extra, Priority::Extra);
        assert_eq!(problem.as_deref(), Some("a line should begin with `| **2.2 · Reading** (12 points)`"));
        assert!(mismatch(row, &Exercise { core: true, ..extra }, Priority::Core).is_some());
    }

    #[test]
    fn exactly_the_recommended_extra_is_marked() {
        let extra =
            Exercise { id: ExerciseId::of("2.8"), title: "Gate".into(), points: 9, ..Exercise::default() };
        for plain in ["| **2.8 · Gate** (9 points)", "> **Exercise 2.8 · Gate** (extra, 9 points)"] {
            let marked = plain.replace("points", "points, recommended");
            assert_eq!(mismatch(&marked, &extra, Priority::Recommended), None);
            assert!(mismatch(&marked, &extra, Priority::Extra).is_some());
            assert!(mismatch(plain, &extra, Priority::Recommended).is_some());
        }
    }
}

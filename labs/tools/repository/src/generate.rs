//! Generates starters, shims and catalogs from the solutions.

pub(crate) mod catalog;
pub(crate) mod shim;
mod starter_comments;

use std::collections::BTreeMap;
use std::fmt::Write;
use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use formats::lab_files::{is_for_tests, rust_sources, without_tests};
use formats::{files, region};
use lessons::exercises::Exercise;
use lessons::labs::Lab;

use crate::repo::Repo;
use crate::source::read_source;

/// File contents, keyed by path relative to the repository root.
type Files = BTreeMap<PathBuf, String>;

impl Repo {
    /// All generated files of one lab.
    pub fn generated_files(&self, lab: &Lab) -> Result<Files> {
        let task = self.design_task(lab)?;
        let mut files = starters(self, lab, &self.exercises_and_task(lab)?)?;
        if let Some(root) = files.get_mut(&lab.lab.join("src").join("lib.rs")).filter(|_| task.is_some()) {
            *root = root.replacen(INTRODUCTION, &format!("{PRINT_MACROS}\n{INTRODUCTION}"), 1);
        }
        files.insert(lab.lab.join("tests/score.rs"), shim::shim(lab, &lab.package(), task.as_ref()));
        let score = shim::shim(lab, &lab.solution_package(), task.as_ref()) + &shim::for_rustfmt(lab);
        files.insert(lab.solution.join("tests/score.rs"), score);
        files.insert(lab.suite().join("catalog.json"), self.catalog(lab)?.to_json());
        Ok(files)
    }

    /// The path of the solution's `lib.rs`, and its text with an up-to-date table of exercises. Returns
    /// `None` if it has no such table. The rest of the file is written by hand, so it is not among the
    /// [generated files](Repo::generated_files), which a learner's commands overwrite.
    pub fn solution_root(&self, lab: &Lab) -> Result<Option<(PathBuf, String)>> {
        let path = lab.solution.join("src").join("lib.rs");
        let text = read_source(&self.path(&path))?;
        let updated = starter_comments::with_current_table(&text, lab, &self.exercises_and_task(lab)?);
        Ok(updated.map(|text| (path, text)))
    }
}

/// Generates the learner's source files.
fn starters(repo: &Repo, lab: &Lab, exercises: &[Exercise]) -> Result<Files> {
    let mut files = Files::new();
    let mut seen = Vec::new();
    let source = lab.solution.join("src");
    for file in rust_sources(&repo.path(&lab.solution)) {
        if is_for_tests(&file) {
            continue;
        }
        let path = source.join(&file);
        let text = files::read(&repo.path(&path))?;
        let regions = region::parse(&path, &text)?;
        for region in &regions {
            let (id, location) = (&region.id, format!("{}:{}", files::slashes(&path), region.open + 1));
            let is_declared = exercises.iter().any(|exercise| exercise.id == *id);
            ensure!(is_declared, "{location}: no exercises/{id}.toml declares this region");
            seen.push((id.clone(), path.clone()));
        }
        let text = starter(lab, &path, &text, exercises)?;
        let text = starter_comments::with_notes(repo, lab, &path, &text, exercises)?;
        let text = if file == Path::new("lib.rs") {
            starter_comments::with_route(&text, lab, exercises)
        } else {
            text
        };
        files.insert(lab.lab.join("src").join(&file), text);
    }
    for exercise in exercises {
        let expected = lab.solution.join(&exercise.file);
        let (id, solution) = (&exercise.id, files::slashes(&lab.solution));
        ensure!(
            seen.contains(&(id.to_string(), expected.clone())),
            "{solution}/exercises/{id}.toml: no region `// <exercise {id}>` in {}",
            files::slashes(&expected)
        );
    }
    Ok(files)
}

/// Turns one source file of a solution into its starter, without the comments that [`starter_comments`] adds.
fn starter(lab: &Lab, path: &Path, solution: &str, exercises: &[Exercise]) -> Result<String> {
    let text = without_tests(solution);
    let regions = region::parse(path, &text)?;
    let text = region::replace(&text, &regions, |region| {
        let exercise = exercises.iter().find(|exercise| exercise.id == region.id)?;
        Some(exercise.first_body(region))
    });
    let text = with_own_name(&without_anchors(&text), lab);
    let crate_root = path.file_name().is_some_and(|name| name == "lib.rs");
    Ok(if crate_root { with_introduction(&text) } else { text })
}

/// Replaces the solution's package and crate names with the lab's. Only whole names are replaced, and no
/// prose, so a solution's comments must also be true of its starter.
fn with_own_name(text: &str, lab: &Lab) -> String {
    let (old, new) = (lab.solution_package(), lab.package());
    let names = BTreeMap::from([(old.replace('-', "_"), new.replace('-', "_")), (old, new)]);
    let is_separator = |ch: char| !ch.is_alphanumeric() && ch != '_' && ch != '-';
    let renamed = |piece: &str| {
        let (word, rest) = piece.split_at(piece.trim_end_matches(is_separator).len());
        format!("{}{rest}", names.get(word).map_or(word, String::as_str))
    };
    text.split_inclusive(is_separator).map(renamed).collect()
}

/// Removes the lines that mark the book's listings, which are included from the solutions.
fn without_anchors(text: &str) -> String {
    let mut out = String::new();
    let mut follows_anchor = false;
    for line in text.lines() {
        let is_anchor =
            ["// ANCHOR:", "// ANCHOR_END:"].iter().any(|mark| line.trim_start().starts_with(mark));
        // An anchor between two empty lines must not leave both, or `cargo fmt` would change the starter.
        let is_second_gap = follows_anchor && line.is_empty() && out.ends_with("\n\n");
        if !is_anchor && !is_second_gap {
            let _ = writeln!(out, "{line}");
        }
        follows_anchor = is_anchor;
    }
    out
}

/// The comment for the learner at the top of each lab.
const INTRODUCTION: &str = concat!(
    "// Bodies between `// <exercise N.M>` and `// </exercise>` are yours; the rest is given. This crate starts\n",
    "// from generated code: `cargo workbook reset N.M` puts a body back.\n",
    "//\n",
    "// The last two lines of `Cargo.toml` turn off a few warnings, such as those about unused variables.\n",
    "// While bodies are missing, what they will use looks unused or odd. Delete these two lines when you are done.\n",
);

/// Replaces the printing macros in a lab that has a design task. It is in the crate's root, so that it
/// applies to a learner's files as they are. The tests of `storm` compile the same file.
const PRINT_MACROS: &str = include_str!("generate/print_macros.rs");

/// Inserts [`INTRODUCTION`] below the crate's documentation.
fn with_introduction(text: &str) -> String {
    let docs = text.split_inclusive('\n').take_while(|line| line.starts_with("//!"));
    let (docs, rest) = text.split_at(docs.map(str::len).sum());
    format!("{docs}\n{INTRODUCTION}\n{}\n", rest.trim_matches('\n'))
}

#[cfg(test)]
mod tests {
    use lessons::exercise_id::ExerciseId;

    use super::*;

    #[test]
    fn a_starter_is_the_solution_without_answers_and_tests() {
        let solution = "\
//! Chapter 0 runs with the reference answers.

use std::fmt;

// ANCHOR: twice
/// Documented.
pub fn twice(n: u8) -> u8 {
    // <exercise 0.1>
    fn helper(n: u8) -> u8 {
        n
    }
    helper(n) + n
    // </exercise>
}
// ANCHOR_END: twice

#[cfg(test)]
mod tests {
    use lessons::exercise_id::ExerciseId;
    #[test]
    fn t() {
        assert_eq!(solution_0::twice(1), 2);
    }
}
";
        let exercises = [Exercise { id: ExerciseId::of("0.1"), ..Exercise::default() }];
        let text =
            starter(&Lab::default(), Path::new("solutions/lab-0-wire/src/lib.rs"), solution, &exercises)
                .unwrap();
        let expected = "\
//! Chapter 0 runs with the reference answers.

INTRODUCTION
use std::fmt;

/// Documented.
pub fn twice(n: u8) -> u8 {
    // <exercise 0.1>
    todo!(\"lab 0.1\")
    // </exercise>
}
";
        assert_eq!(text, expected.replace("INTRODUCTION", INTRODUCTION));
        let module = starter(
            &Lab::default(),
            Path::new("solutions/lab-0-wire/src/a.rs"),
            "use std::fmt;\n",
            &exercises,
        )
        .unwrap();
        assert_eq!(module, "use std::fmt;\n");
    }

    #[test]
    fn only_the_solutions_whole_names_are_replaced() {
        let text = "`cargo run -p solution-1`, solution_1::f(), solution-10, my_solution_1, solution-1";
        assert_eq!(
            with_own_name(text, &Lab { id: 1, ..Lab::default() }),
            "`cargo run -p lab-1`, lab_1::f(), solution-10, my_solution_1, lab-1"
        );
    }

    #[test]
    fn an_anchor_between_empty_lines_leaves_one_of_them() {
        assert_eq!(without_anchors("a\n\n    // ANCHOR_END: a\n\nb\n"), "a\n\nb\n");
    }

    #[test]
    fn a_broken_marker_is_reported_with_file_and_line() {
        let path = Path::new("solutions/lab-0-wire/src/a.rs");
        let error = starter(&Lab::default(), path, "fn f() {\n// <exercise 0.1>\n}\n", &[]);
        assert_eq!(
            error.unwrap_err().to_string(),
            "solutions/lab-0-wire/src/a.rs:2: the region 0.1 is not closed: `// </exercise>` is missing"
        );
    }
}

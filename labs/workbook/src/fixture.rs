//! A small workbook in a temporary folder, for tests.

use tempfile::TempDir;

use crate::repo::{self, Repo};

const SOLUTION: &str =
    "//! Docs.\n\npub fn one() -> u8 {\n    // <exercise 0.1>\n    1\n    // </exercise>\n}\n";

const EXERCISE: &str = r#"
id = "0.1"
title = "One"
points = 5
file = "src/lib.rs"
chapter = "a.html#b"
rule = "r"
hints = ["h"]
"#;

const QUESTION: &str = r#"
[[question]]
id = "ID"
exercise = "0.1"
section = "a.html#b"
situation = "Is this the ID?"
case = []
choice = [
    { text = "Yes.", why = "It is the rule.", result = "1" },
    { text = "No.", why = "Writes are lost.", result = "2", mistake = "two" },
]
"#;

/// A workbook with one lab, two questions, and one exercise that the learner has answered with `2`.
pub(crate) fn small_workbook() -> (TempDir, Repo) {
    let folder = tempfile::tempdir().expect("a temporary folder");
    for (path, text) in [
        ("Cargo.toml", ""),
        (
            "solutions/wire/Cargo.toml",
            "[package]\ndescription = \"Chapter 0, the wire: reference answers\"\n",
        ),
        ("solutions/wire/src/lib.rs", SOLUTION),
        ("solutions/wire/exercises/0.1.toml", EXERCISE),
        ("solutions/wire/questions.toml", &["first", "second"].map(|id| QUESTION.replace("ID", id)).concat()),
        ("labs/lab-0-wire/src/lib.rs", &SOLUTION.replace("    1\n", "    2\n")),
        ("tests/lab-0/suite.rs", ""),
    ] {
        repo::write(&folder.path().join(path), text).expect("a file");
    }
    let repo = Repo::open(folder.path()).expect("a workbook");
    (folder, repo)
}

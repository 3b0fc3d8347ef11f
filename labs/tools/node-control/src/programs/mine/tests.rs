mod compiled;

use std::path::{MAIN_SEPARATOR, PathBuf};

use formats::files;

use super::*;

fn copy_folder(repo: &Repo) -> PathBuf {
    Purpose::Nodes.folder(repo, &repo.labs[0])
}

const SOLUTION: &str = "\
//! Docs.
pub fn one() -> u8 {
    // <exercise 5.1>
    let one = 1;
    one
    // </exercise>
}
pub fn two() -> u8 {
    // <exercise 5.2 first>
    2
    // </exercise>
}
pub fn three() -> u8 {
    // <exercise 5.2 second>
    3
    // </exercise>
}
";

/// The solution as it appears in a handout.
fn sealed_solution() -> String {
    let regions = region::parse(Path::new(""), SOLUTION).expect("good regions");
    region::replace(SOLUTION, &regions, |region| {
        Some(seals::sealed(&region.body(SOLUTION).join("\n"), &region.indent))
    })
}

struct Sandbox {
    _folder: tempfile::TempDir,
    repo: Repo,
}

impl Sandbox {
    /// A repository of one lab, in which the learner has written these bodies.
    fn new(bodies: [&str; 3]) -> Sandbox {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let write = |path: &str, text: &str| files::write(&folder.path().join(path), text).expect("a file");
        write("labs/lab-5-x/Cargo.toml", "");
        write(
            "solutions/lab-5-x/Cargo.toml",
            "[package]\ndescription = \"Chapter 5, x: reference answers\"\n",
        );
        write("solutions/lab-5-x/src/lib.rs", SOLUTION);
        for (id, credit) in [("5.1", "[credit]\nphrase = \"voted\"\nlog = [\"+vote \"]\n"), ("5.2", "")] {
            let text = format!(
                "id = \"{id}\"\ntitle = \"T\"\npoints = 1\nfile = \"src/lib.rs\"\nchapter = \"\"\nrule = \"\"\nhints = []\n{credit}"
            );
            write(&format!("solutions/lab-5-x/exercises/{id}.toml"), &text);
        }
        let regions = region::parse(Path::new(""), SOLUTION).expect("good regions");
        let mut bodies = bodies.iter();
        write(
            "labs/lab-5-x/src/lib.rs",
            &region::replace(SOLUTION, &regions, |_| bodies.next().map(|body| body.to_string())),
        );
        let repo = Repo::open(folder.path()).expect("a repository");
        Sandbox { _folder: folder, repo }
    }

    fn lab(&self) -> PathBuf {
        self.repo.path("labs/lab-5-x/src/lib.rs")
    }

    fn copy(&self) -> Result<Vec<String>> {
        copy(&self.repo, &self.repo.labs[0], &[], false)?;
        summary(&self.repo, &self.repo.labs[0], &[])
    }

    fn copied(&self) -> Vec<String> {
        let text = files::read(&copy_folder(&self.repo).join("src/lib.rs")).expect("a copy");
        text.lines().map(str::to_owned).collect()
    }
}

#[test]
fn filling_in_unwritten_exercises_preserves_line_numbers() {
    let sandbox = Sandbox::new([
        "    // This was todo!(\"lab 5.1: T\") once.\n    9",
        "    // Later.\n    todo!(\n        \"lab 5.2: T\"\n    )",
        "    33",
    ]);
    let own = files::read(&sandbox.lab()).expect("the learner's");
    assert_eq!(
        sandbox.copy().unwrap(),
        vec!["Lab 5, yours: 5.1, 5.2 in part; the reference is used for the rest".to_string()]
    );
    let copied = sandbox.copied();
    assert_eq!(
        copied[2],
        "    ::core_types::learner::ran(&::core_types::learner::Exercise { id: (5, 1), phrase: \"voted\", log: &[\"+vote \"] });"
    );
    let line_of = |wanted: &str| own.lines().position(|line| line == wanted).expect("it is there");
    for line in ["    9", "    33", "pub fn three() -> u8 {"] {
        assert_eq!(copied[line_of(line)], line);
    }
    let replacement = copy_folder(&sandbox.repo).join("reference").join("5.2-first.rs");
    assert_eq!(copied[line_of("    // <exercise 5.2 first>")], format!("    include!({replacement:?})"));
    assert_eq!(files::read(&replacement).unwrap(), "{\n    2\n}\n");
    assert!(!copied.iter().any(|line| line.contains("lab 5.2")));
    assert_eq!(files::read(&sandbox.lab()).unwrap(), own, "the learner's file is as it was");
}

#[test]
fn the_summary_lists_the_functions_that_the_learner_wrote() {
    let [one, two] = ["    todo!(\"lab 5.1: T\")", "    todo!(\"lab 5.2: T\")"];
    for (bodies, expected) in [
        ([one, two, two], "Lab 5: nothing is written yet; the reference is used for all of it"),
        (["1", two, two], "Lab 5, yours: 5.1; the reference is used for 5.2"),
        ([one, "2", two], "Lab 5, yours: 5.2 in part; the reference is used for 5.1"),
        (["1", "2", "3"], "Lab 5: all yours"),
    ] {
        assert_eq!(Sandbox::new(bodies).copy().unwrap(), vec![expected.to_string()]);
    }
    assert_eq!(
        listed(&[1, 3, 4, 5, 7, 8].map(|number| ExerciseId::new(5, number))),
        "5.1, 5.3 to 5.5, 5.7, 5.8"
    );
}

#[test]
fn a_lab_counts_as_started_once_one_function_is_written() {
    let [one, two] = ["    todo!(\"lab 5.1: T\")", "    todo!(\"lab 5.2: T\")"];
    for (bodies, expected, labs) in [
        ([one, two, two], [Author::Reference, Author::Reference], vec![]),
        ([one, "2", two], [Author::Reference, Author::Both], vec![5]),
        (["1", two, two], [Author::Learner, Author::Reference], vec![5]),
    ] {
        let mut sandbox = Sandbox::new(bodies);
        sandbox.repo.labs[0].layer = true;
        let found = authors(&sandbox.repo, &sandbox.repo.labs[0]).expect("a lab");
        assert_eq!(Vec::from_iter(found.into_iter().map(|(_, author)| author)), expected);
        assert_eq!(begun(&sandbox.repo).unwrap(), labs);
    }
}

#[test]
fn one_change_makes_all_bodies_of_a_bug_the_learners() {
    let bug = "upstream = ''\nmistakes = [{ name = 'a', region = 'first', why = '', body = '8' },\n\
               { name = 'b', region = 'second', why = '', body = '9' }]";
    for (first, expected) in [("// Why?\n8", Author::Reference), ("2", Author::Learner)] {
        let sandbox = Sandbox::new(["1", first, "9"]);
        files::write(&sandbox.repo.path("solutions/lab-5-x/redis-7.0/5.2.toml"), bug).expect("a file");
        assert_eq!(authors(&sandbox.repo, &sandbox.repo.labs[0]).expect("a lab")[1].1, expected);
    }
}

#[test]
fn a_sealed_reference_solution_fills_in_unwritten_exercises() {
    let sandbox = Sandbox::new(["    todo!(\"lab 5.1: T\")", "2", "3"]);
    files::write(&sandbox.repo.path("solutions/lab-5-x/src/lib.rs"), &sealed_solution()).expect("a file");
    sandbox.copy().expect("a copy");
    let replacement = copy_folder(&sandbox.repo).join("reference/5.1.rs");
    assert_eq!(files::read(&replacement).unwrap(), "{\n    let one = 1;\n    one\n}\n");
}

#[test]
fn an_unselected_lab_is_built_from_the_reference_solution() {
    let sandbox = Sandbox::new(["1", "2", "3"]);
    files::write(&sandbox.lab(), "does not compile").expect("a file");
    files::write(&copy_folder(&sandbox.repo).join("src/removed.rs"), "").expect("a file");
    for solution in [SOLUTION, &sealed_solution()] {
        files::write(&sandbox.repo.path("solutions/lab-5-x/src/lib.rs"), solution).expect("a file");
        copy_reference(&sandbox.repo, &sandbox.repo.labs[0]).expect("a copy");
        let body = copy_folder(&sandbox.repo).join("reference").join("5.1.rs");
        assert_eq!(
            sandbox.copied()[..3],
            ["//! Docs.", "pub fn one() -> u8 {", &format!("    include!({body:?})")]
        );
        assert_eq!(files::read(&body).unwrap(), "{\n    let one = 1;\n    one\n}\n");
    }
    assert!(!copy_folder(&sandbox.repo).join("src/removed.rs").exists());
}

#[test]
fn a_lab_is_switchable_unless_its_given_code_has_changed() {
    let sandbox = Sandbox::new(["7", "8", "9"]);
    let text = files::read(&sandbox.lab()).expect("the learner's");
    for (from, to, expected) in [
        ("//! Docs.", "use std::mem;\nfn helper() {}", true),
        ("two() -> u8", "two() -> u16", false),
        ("5.2 first", "5.2 other", false),
    ] {
        files::write(&sandbox.lab(), &text.replace(from, to)).expect("a file");
        assert_eq!(is_switchable(&sandbox.repo, &sandbox.repo.labs[0]), expected, "{to}");
    }
}

#[test]
fn a_malformed_or_missing_marker_is_reported() {
    let sandbox = Sandbox::new(["1", "2", "3"]);
    let text = files::read(&sandbox.lab()).expect("the learner's");
    files::write(&sandbox.lab(), &text.replacen("    // </exercise>\n", "", 1)).expect("a file");
    assert!(sandbox.copy().is_err_and(|error| {
        let message = error.to_string().replace(MAIN_SEPARATOR, "/");
        message.starts_with("labs/lab-5-x/src/lib.rs:7: a region opens inside")
    }));
    let without = text.replacen("    // <exercise 5.1>\n1\n    // </exercise>\n", "1\n", 1);
    files::write(&sandbox.lab(), &without).expect("a file");
    let lines = sandbox.copy().expect("a copy");
    assert!(lines[1].contains("compiled unchanged: 5.1"), "{lines:?}");
}

#[test]
fn a_todo_inside_a_comment_is_ignored() {
    let todo = "todo!(\"lab 0.3\")";
    for body in
        [todo, "let a = b'\"'; // \"\n todo! ( \"lab 0.3: x\" )", "/* /* a */ */ todo!(\"lab 0.3: x\")"]
    {
        assert!(is_unwritten(body, ExerciseId::of("0.3")), "{body}");
    }
    let body = |text: &str| text.replace("TODO", todo);
    for body in [
        body("// TODO\n1"),
        body("/* /* a */ TODO */ 1"),
        body("let a: &'a str = \"//\"; a // TODO"),
        "todo!(\"later\")".into(),
        "todo!(\"lab 0.30\")".into(),
        String::new(),
    ] {
        assert!(!is_unwritten(&body, ExerciseId::of("0.3")), "{body}");
    }
}

//! `--mine`: nodes that run a partly written lab. They are built from a copy of the lab.
//!
//! In the copy, the reference replaces each unwritten body, and each of the learner's bodies counts its calls
//! (`core_types::learner`). No line moves, so the compiler's line numbers match the learner's file.
//!
//! Normally a copy also has the reference bodies and the known mistakes, and each node selects its bodies at
//! run time. So one build serves any choice of the learner's labs, and any [removed](super::without) promise.
//! If that is [not possible](is_switchable) or does not compile, a selected lab is copied without that
//! switch, and any other lab is copied from the reference.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;

use anyhow::{Result, bail};
use lessons::mistakes;
use regions::copy::{self, Fallback, Generator, Source};

use super::process;
use crate::author::generate;
use crate::copies::Purpose;
use crate::exercises::{self, Exercise};
use crate::region;
use crate::repo::{self, Lab, Repo};
use crate::{code, source};

/// The command that runs a program with the learner's code of these labs, and with these known mistakes.
pub(super) fn command(program: &Path, labs: &[u32], mistakes: &[String]) -> Command {
    // The mistakes come last, so that they override the learner's bodies.
    let names: Vec<String> = labs.iter().map(|&lab| choice_name(lab)).chain(mistakes.to_vec()).collect();
    let mut command = process::command(program);
    command.env(copy::CHOSEN, names.join(","));
    command
}

/// The name that selects the learner's bodies of a lab.
fn choice_name(lab: u32) -> String {
    format!("lab-{lab}")
}

/// Whether the reference bodies can run in the learner's files. They can if the learner has only added to the
/// given code. A changed constant, for example, must not affect nodes that run the reference.
pub(super) fn is_switchable(repo: &Repo, lab: &Lab) -> bool {
    let (Ok(own), Ok(reference)) = (learners(repo, lab), copy::reference(&repo.path(&lab.solution))) else {
        return false;
    };
    let given = |source: &Source| {
        let text = region::replace(&source.text, &source.regions, |_| Some(String::new()));
        code::without_comments(&generate::without_tests(&text)).replace("solution_", "lab_")
    };
    let compact = |text: &str| text.split_whitespace().collect::<String>();
    let is_intact = |source: &Source| {
        let Some(own) = own.iter().find(|own| own.file == source.file) else { return false };
        let own = compact(&given(own));
        let has = |code: &str| own.contains(&compact(code));
        given(source).split("\n\n").all(|paragraph| match paragraph.trim_start().starts_with("use ") {
            // Imports may be extended and rearranged.
            true => paragraph.split(|ch: char| !ch.is_alphanumeric()).all(has),
            false => has(paragraph),
        })
    };
    let names = bodies(&own);
    bodies(&reference).keys().all(|name| names.contains_key(name))
        && reference.iter().filter(|source| !generate::is_for_tests(&source.file)).all(is_intact)
}

/// Writes the copy of a lab. Unless the copy `is_switched`, only the `wanted` mistakes are compiled in:
/// others might need an import that the learner has removed.
pub(super) fn copy(repo: &Repo, lab: &Lab, wanted: &[String], is_switched: bool) -> Result<()> {
    let exercises = exercises::load(repo, lab)?;
    let solution = repo.path(&lab.solution);
    let (mut sources, reference) = (learners(repo, lab)?, copy::reference(&solution)?);
    let mut choices = mistakes::choices(&solution, &reference)?;
    choices.retain(|choice| is_switched || wanted.contains(&choice.name));
    let (own, reference) = (bodies(&sources), bodies(&reference));
    if let Some(lost) = choices.iter().find(|choice| !own.contains_key(&choice.region)) {
        bail!(
            "the promise cannot be removed: your lab is missing the marker `// <exercise {}>`",
            lost.region
        );
    }
    if is_switched {
        sources.iter_mut().for_each(strip);
    }
    Generator::new(&Purpose::Nodes.folder(repo, lab)).write_crate(&sources, &choices, |region| {
        let exercise = exercises.iter().find(|exercise| exercise.id == region.id);
        let (Some(exercise), Some(body)) = (exercise, reference.get(&region.name())) else {
            return Fallback::Own;
        };
        let is_mine = !is_unwritten(&own[&region.name()], &region.id) && !is_unfixed(exercise, &own);
        // The log must not credit the learner with a known mistake's decision.
        let is_replaced = wanted.iter().any(|name| name.starts_with(&format!("{}/", region.id)));
        let statement = if is_replaced { String::new() } else { credit_statement(exercise) };
        match (is_mine, is_switched) {
            (true, true) => {
                Fallback::Optional { name: choice_name(lab.id), statement, default: body.clone() }
            }
            (true, false) => Fallback::After(statement),
            (false, _) => Fallback::Replaced(body.clone()),
        }
    })?;
    Ok(())
}

/// Removes the design task, which no node runs, and turns off warnings, because the lab may not be selected.
fn strip(source: &mut Source) {
    if source.file == Path::new("task.rs") {
        (source.text, source.regions) = Default::default();
    } else if source.file == Path::new("lib.rs") {
        source.text.insert_str(0, "#![allow(warnings)] ");
    }
}

/// The exercises of a lab, and who has written their bodies.
pub(super) fn authors(repo: &Repo, lab: &Lab) -> Result<Vec<(Exercise, Author)>> {
    let own = bodies(&learners(repo, lab)?);
    let author = |exercise: &Exercise| {
        let (id, is_unfixed) = (exercise.id.as_str(), is_unfixed(exercise, &own));
        let bodies = own.iter().filter(|(name, _)| name.split(' ').next() == Some(id));
        let unwritten: Vec<bool> = bodies.map(|(_, body)| is_unfixed || is_unwritten(body, id)).collect();
        // Code without markers is compiled unchanged, so it counts as the learner's.
        match (unwritten.contains(&true), unwritten.contains(&false)) {
            (false, _) => Author::Learner,
            (true, true) => Author::Both,
            (true, false) => Author::Reference,
        }
    };
    Ok(exercises::load(repo, lab)?.iter().map(|exercise| (exercise.clone(), author(exercise))).collect())
}

/// Who wrote the code that a node runs for an exercise.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Author {
    Learner,
    Both,
    Reference,
}

/// The labs that a node can run, and in which the learner has written something.
pub(super) fn begun(repo: &Repo) -> Result<Vec<u32>> {
    let mut labs = Vec::new();
    for lab in repo.labs.iter().filter(|lab| lab.layer) {
        if authors(repo, lab)?.iter().any(|(_, author)| *author != Author::Reference) {
            labs.push(lab.id);
        }
    }
    Ok(labs)
}

/// Writes the reference as a lab's copy, ignoring the learner's code.
pub(super) fn copy_reference(repo: &Repo, lab: &Lab) -> Result<()> {
    let solution = repo.path(&lab.solution);
    let sources = copy::reference(&solution)?;
    let choices = mistakes::choices(&solution, &sources)?;
    Ok(Generator::new(&Purpose::Nodes.folder(repo, lab))
        .write_crate(&sources, &choices, |_| Fallback::Own)?)
}

fn learners(repo: &Repo, lab: &Lab) -> Result<Vec<Source>> {
    let folder = lab.lab.join("src");
    let read = |file| {
        let path = folder.join(&file);
        let text = source::read(&repo.path(&path))?;
        Ok(Source { regions: region::parse(&path, &text)?, file, text })
    };
    repo::rust_files(&repo.path(&folder))?.into_iter().map(read).collect()
}

/// The bodies, keyed by the names of their regions.
fn bodies(sources: &[Source]) -> BTreeMap<String, String> {
    let all = sources.iter().flat_map(|source| source.regions.iter().map(move |region| (source, region)));
    all.map(|(source, region)| (region.name(), region.body(&source.text).join("\n"))).collect()
}

/// The statement with which a body records that it was called.
fn credit_statement(exercise: &Exercise) -> String {
    let (phrase, log) = match &exercise.credit {
        Some(credit) => (credit.phrase.as_str(), &credit.log[..]),
        None => ("decided", &[][..]),
    };
    format!(
        "::core_types::learner::ran(&::core_types::learner::Exercise {{ id: {:?}, phrase: {phrase:?}, log: &{log:?} }});",
        exercises::number(&exercise.id)
    )
}

/// Whether the body still has the starter's `todo!` outside of comments.
fn is_unwritten(body: &str, id: &str) -> bool {
    let code: String = code::without_comments(body).split_whitespace().collect();
    code.contains(&format!("todo!(\"lab{id}:"))
}

/// Whether the exercise is a bug to fix, and all its bodies are unchanged. After the first change they are
/// all the learner's, so that the reference cannot hide a part of the bug.
fn is_unfixed(exercise: &Exercise, own: &BTreeMap<String, String>) -> bool {
    let code = |body: &str| code::without_comments(body).split_whitespace().collect::<String>();
    let is_unchanged =
        |(name, body): (String, &str)| own.get(&name).is_some_and(|own| code(own) == code(body));
    exercise.bug.is_some() && exercise.buggy_bodies().into_iter().all(is_unchanged)
}

/// Tells the learner who wrote which part of a lab, and where one of the `wanted` mistakes runs instead.
pub(super) fn summary(repo: &Repo, lab: &Lab, wanted: &[String]) -> Result<Vec<String>> {
    let authors = authors(repo, lab)?;
    let [whole, parts, missing] = [Author::Learner, Author::Both, Author::Reference].map(|wanted| {
        let exercises = authors.iter().filter(|(_, author)| *author == wanted);
        listed(&exercises.map(|(exercise, _)| exercises::number(&exercise.id)).collect::<Vec<_>>())
    });
    let mut mine = whole;
    if !parts.is_empty() {
        mine += &format!("{}{parts} in part", if mine.is_empty() { "" } else { ", " });
    }
    let id = lab.id;
    let mut lines = vec![match (mine.is_empty(), missing.is_empty(), parts.is_empty()) {
        (true, ..) => format!("Lab {id}: nothing is written yet; the reference is used for all of it"),
        (false, true, true) => format!("Lab {id}: all yours"),
        (false, true, false) => format!("Lab {id}, yours: {mine}; the reference is used for the rest"),
        (false, false, _) => format!("Lab {id}, yours: {mine}; the reference is used for {missing}"),
    }];
    let solution = repo.path(&lab.solution);
    let (own, reference) = (bodies(&learners(repo, lab)?), copy::reference(&solution)?);
    let lost: Vec<String> = bodies(&reference).into_keys().filter(|name| !own.contains_key(name)).collect();
    if let Some(first) = lost.first() {
        lines.push(format!(
            "Lab {id}: the markers (`// <exercise {first}>` … `// </exercise>`) are missing, so these are compiled unchanged: {}",
            lost.join(", ")
        ));
    }
    let choices =
        mistakes::choices(&solution, &reference)?.into_iter().filter(|choice| wanted.contains(&choice.name));
    lines.extend(choices.map(|choice| format!("A known mistake replaces {}", choice.region)));
    Ok(lines)
}

/// Formats exercise IDs as `5.1, 5.3 to 5.8`.
pub(super) fn listed(ids: &[(u32, u32)]) -> String {
    let runs = ids.chunk_by(|one, next| one.1 + 1 == next.1);
    let text = |run: &[(u32, u32)]| match run {
        [(lab, first), .., (_, last)] if run.len() > 2 => format!("{lab}.{first} to {lab}.{last}"),
        _ => run.iter().map(|(lab, number)| format!("{lab}.{number}")).collect::<Vec<_>>().join(", "),
    };
    runs.map(text).collect::<Vec<_>>().join(", ")
}

/// The cargo options that build nodes with the copies of these labs. The two large crates above the labs are
/// built incrementally, because the learner waits for them after every change.
pub(super) fn options<'a>(labs: impl Iterator<Item = &'a Lab>) -> Vec<String> {
    let of =
        |lab: &Lab| [format!("--features=server/mine,server/{}", lab.package()), Purpose::Nodes.option(lab)];
    let incremental = |package| format!("--config=profile.reader.package.{package}.incremental=true");
    labs.flat_map(of).chain(["node", "server"].map(incremental)).collect()
}

#[cfg(test)]
mod tests {
    use std::path::{MAIN_SEPARATOR, PathBuf};

    use super::*;
    use crate::handout;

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
            Some(handout::sealed(&region.body(SOLUTION).join("\n"), &region.indent))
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
            let write =
                |path: &str, text: &str| repo::write(&folder.path().join(path), text).expect("a file");
            write("labs/lab-5-x/Cargo.toml", "");
            write("solutions/x/Cargo.toml", "[package]\ndescription = \"Chapter 5, x: reference answers\"\n");
            write("solutions/x/src/lib.rs", SOLUTION);
            for (id, credit) in [("5.1", "[credit]\nphrase = \"voted\"\nlog = [\"+vote \"]\n"), ("5.2", "")] {
                let text = format!(
                    "id = \"{id}\"\ntitle = \"T\"\npoints = 1\nfile = \"src/lib.rs\"\nchapter = \"\"\nrule = \"\"\nhints = []\n{credit}"
                );
                write(&format!("solutions/x/exercises/{id}.toml"), &text);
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
            let text = repo::read(&copy_folder(&self.repo).join("src/lib.rs")).expect("a copy");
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
        let own = repo::read(&sandbox.lab()).expect("the learner's");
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
        assert_eq!(repo::read(&replacement).unwrap(), "{\n    2\n}\n");
        assert!(!copied.iter().any(|line| line.contains("lab 5.2")));
        assert_eq!(repo::read(&sandbox.lab()).unwrap(), own, "the learner's file is as it was");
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
        assert_eq!(listed(&[(5, 1), (5, 3), (5, 4), (5, 5), (5, 7), (5, 8)]), "5.1, 5.3 to 5.5, 5.7, 5.8");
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
            repo::write(&sandbox.repo.path("solutions/x/redis-7.0/5.2.toml"), bug).expect("a file");
            assert_eq!(authors(&sandbox.repo, &sandbox.repo.labs[0]).expect("a lab")[1].1, expected);
        }
    }

    #[test]
    fn a_sealed_reference_solution_fills_in_unwritten_exercises() {
        let sandbox = Sandbox::new(["    todo!(\"lab 5.1: T\")", "2", "3"]);
        repo::write(&sandbox.repo.path("solutions/x/src/lib.rs"), &sealed_solution()).expect("a file");
        sandbox.copy().expect("a copy");
        let replacement = copy_folder(&sandbox.repo).join("reference/5.1.rs");
        assert_eq!(repo::read(&replacement).unwrap(), "{\n    let one = 1;\n    one\n}\n");
    }

    #[test]
    fn an_unselected_lab_is_built_from_the_reference_solution() {
        let sandbox = Sandbox::new(["1", "2", "3"]);
        repo::write(&sandbox.lab(), "does not compile").expect("a file");
        repo::write(&copy_folder(&sandbox.repo).join("src/removed.rs"), "").expect("a file");
        for solution in [SOLUTION, &sealed_solution()] {
            repo::write(&sandbox.repo.path("solutions/x/src/lib.rs"), solution).expect("a file");
            copy_reference(&sandbox.repo, &sandbox.repo.labs[0]).expect("a copy");
            assert_eq!(sandbox.copied(), SOLUTION.lines().collect::<Vec<_>>());
        }
        assert!(!copy_folder(&sandbox.repo).join("src/removed.rs").exists());
    }

    #[test]
    fn a_lab_is_switchable_unless_its_given_code_has_changed() {
        let sandbox = Sandbox::new(["7", "8", "9"]);
        let text = repo::read(&sandbox.lab()).expect("the learner's");
        for (from, to, expected) in [
            ("//! Docs.", "use std::mem;\nfn helper() {}", true),
            ("two() -> u8", "two() -> u16", false),
            ("5.2 first", "5.2 other", false),
        ] {
            repo::write(&sandbox.lab(), &text.replace(from, to)).expect("a file");
            assert_eq!(is_switchable(&sandbox.repo, &sandbox.repo.labs[0]), expected, "{to}");
        }
    }

    #[test]
    fn a_malformed_or_missing_marker_is_reported() {
        let sandbox = Sandbox::new(["1", "2", "3"]);
        let text = repo::read(&sandbox.lab()).expect("the learner's");
        repo::write(&sandbox.lab(), &text.replacen("    // </exercise>\n", "", 1)).expect("a file");
        assert!(sandbox.copy().is_err_and(|error| {
            let message = error.to_string().replace(MAIN_SEPARATOR, "/");
            message.starts_with("labs/lab-5-x/src/lib.rs:7: a region opens inside")
        }));
        let without = text.replacen("    // <exercise 5.1>\n1\n    // </exercise>\n", "1\n", 1);
        repo::write(&sandbox.lab(), &without).expect("a file");
        let lines = sandbox.copy().expect("a copy");
        assert!(lines[1].contains("compiled unchanged: 5.1"), "{lines:?}");
    }

    #[test]
    fn a_todo_inside_a_comment_is_ignored() {
        let todo = "todo!(\"lab 0.3: Lengths\")";
        for body in
            [todo, "let a = b'\"'; // \"\n todo! ( \"lab 0.3: x\" )", "/* /* a */ */ todo!(\"lab 0.3: x\")"]
        {
            assert!(is_unwritten(body, "0.3"), "{body}");
        }
        let body = |text: &str| text.replace("TODO", todo);
        for body in [
            body("// TODO\n1"),
            body("/* /* a */ TODO */ 1"),
            body("let a: &'a str = \"//\"; a // TODO"),
            "todo!(\"later\")".into(),
            String::new(),
        ] {
            assert!(!is_unwritten(&body, "0.3"), "{body}");
        }
    }

    #[test]
    fn each_log_prefix_credited_to_an_exercise_exists_in_the_source() {
        let repo = Repo::find().expect("a repository");
        // The replica's link logs from lab 1's given code.
        let mut sources = String::new();
        for folder in ["solutions/node/src", "solutions/one-replica/src"].map(|folder| repo.path(folder)) {
            let files = repo::rust_files(&folder).expect("sources");
            sources.extend(files.iter().map(|file| repo::read(&folder.join(file)).expect("a source")));
        }
        for exercise in repo.labs.iter().flat_map(|lab| exercises::load(&repo, lab).expect("exercises")) {
            for head in exercise.credit.iter().flat_map(|credit| &credit.log) {
                assert!(sources.contains(&format!("\"{}", head.trim_end())), "{}: {head:?}", exercise.id);
            }
        }
    }
}

//! Finds out from the learner's source files which exercises are started, regardless of formatting.

use std::path::Path;
use std::{env, fs};

use formats::catalog::Exercise;
use regions::code::without_comments;
use regions::copy::CHOSEN;
use regions::region::{self, Region};

use crate::snapshot;

/// The regions of a file, each with its normalised [`code`]. There are none if a marker is broken.
fn regions(text: &str) -> Vec<(Region, String)> {
    let regions = region::parse(Path::new(""), text).unwrap_or_default();
    regions.into_iter().map(|region| (region.clone(), code(&region.body(text).join("\n")))).collect()
}

/// Whether a body's normalised code is only the starter's `todo!`.
fn is_untouched(code: &str) -> bool {
    let message =
        code.trim_end_matches(';').strip_prefix("todo!(\"").and_then(|rest| rest.strip_suffix("\")"));
    message.is_some_and(|message| !message.replace("\\\"", "").contains('"'))
}

/// Normalises code by removing comments and everything that rustfmt may change: white space, commas, and the
/// braces around the body of a closure or match arm.
pub(crate) fn code(text: &str) -> String {
    let text = without_comments(text);
    let (mut code, mut rest) = (String::new(), text.as_str());
    // For each open brace, whether it is omitted.
    let mut braces = Vec::new();
    let mut in_string = false;
    while let Some(ch) = rest.chars().next() {
        // An escape sequence, or a quote as a `char`, neither opens nor closes a string.
        let whole = ["\\\\", "\\\"", "'\"'"].into_iter().find(|whole| rest.starts_with(whole));
        let (token, after) = rest.split_at(whole.map_or(ch.len_utf8(), str::len));
        rest = after;
        in_string ^= token == "\"";
        let is_layout = match token {
            _ if in_string => false,
            "{" => {
                braces.push(code.ends_with('|') || code.ends_with("=>"));
                braces.last() == Some(&true)
            }
            "}" => braces.pop() == Some(true),
            _ => ch == ',' || ch.is_whitespace(),
        };
        if !is_layout {
            code += token;
        }
    }
    code
}

/// The code of a design task: its region, or the whole file if the markers are gone.
pub(crate) fn design(text: &str) -> String {
    regions(text).into_iter().next().map_or_else(|| code(text), |(_, code)| code)
}

/// Whether the learner has written or changed any code in the exercise.
pub(crate) fn is_started(exercise: &Exercise) -> bool {
    let buggy = Vec::from_iter(exercise.bug.iter().flat_map(|bug| &bug.starter).map(|body| code(body)));
    let is_own = |code: &String| !is_untouched(code) && !buggy.contains(code);
    read(&exercise.id, &exercise.file).is_some_and(|text| {
        regions(&text).iter().any(|(region, code)| region.id == exercise.id && is_own(code))
    })
}

/// Whether a whole program is still its `starter`, which is given without the `todo!`.
pub(crate) fn is_starter(exercise: &Exercise, starter: &str) -> bool {
    let todo = format!("todo!(\"lab {}: {}\")", exercise.id, exercise.title);
    read(&exercise.id, &exercise.file).is_some_and(|text| design(&text).replace(&todo, "") == code(starter))
}

/// Whether the exercise is a bug to fix, and its bodies are still the starter's.
pub(crate) fn is_unfixed(exercise: &Exercise) -> bool {
    // With a known mistake switched in, the code that runs is not the learner's file.
    exercise.bug.is_some() && env::var_os(CHOSEN).is_none() && !is_started(exercise)
}

/// The label of the region whose `todo!()` is at `location`, if other regions of exercise `id` are written.
pub(crate) fn missing(id: &str, location: &str) -> Option<String> {
    let mut location = location.splitn(3, ':');
    let (file, line) = (location.next()?, location.next()?.parse().ok()?);
    missing_in(id, &read(id, file)?, line)
}

fn missing_in(id: &str, text: &str, line: usize) -> Option<String> {
    let own = regions(text).into_iter().filter(|(region, _)| region.id == id);
    let (reached, others): (Vec<_>, Vec<_>) =
        own.partition(|(region, _)| (region.open + 1..=region.close).contains(&line));
    let any_written = others.iter().any(|(_, code)| !code.contains("todo!("));
    reached.first().filter(|_| any_written).map(|(region, _)| region.label.clone().unwrap_or_default())
}

/// Reads a file of the lab of exercise `id`. `file` is relative to the repository root.
fn read(id: &str, file: &str) -> Option<String> {
    let lab = id.split_once('.')?.0.parse().ok()?;
    fs::read_to_string(snapshot::root(lab)?.join(file)).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    const HALF: &str = "
fn append() {
    // <exercise 2.1 append>
    rest();
    // </exercise>
}

fn trim() {
    // <exercise 2.1 trim>
    todo!(\"lab 2.1: What the backlog keeps\")
    // </exercise>
}
";

    #[test]
    fn a_partly_written_exercise_reports_its_missing_function() {
        assert_eq!(missing_in("2.1", HALF, 10).as_deref(), Some("trim"));
        let untouched = HALF.replace("rest();", "todo!(\"lab 2.1: What the backlog keeps\")");
        assert_eq!(missing_in("2.1", &untouched, 10), None);
        assert_eq!(missing_in("2.2", HALF, 10), None, "another exercise's");
    }

    #[test]
    fn comments_and_formatting_do_not_mark_an_exercise_as_started() {
        for (body, expected) in [
            ("todo!(\"lab 2.1: Say \\\"a // b\\\"\")", true),
            ("// Later.\n/* x = 1; */ todo!(\n\"lab 2.1: A\",\n);", true),
            ("if x { return; }\ntodo!(\"lab 2.1: A\")", false),
            ("todo!(\"lab 2.1: A\"); f(\"x\")", false),
            ("", false),
        ] {
            let text = format!("// <exercise 2.1>\n{body}\n// </exercise>\n");
            assert_eq!(is_untouched(&regions(&text)[0].1), expected, "{body}");
        }
    }

    #[test]
    fn default_rustfmt_does_not_mark_a_design_as_started() {
        let solutions = fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../../solutions")).unwrap();
        let files = solutions.flatten().flat_map(|one| fs::read_dir(one.path().join("exercises"))).flatten();
        let starters =
            files.flatten().map(|file| file.path()).filter(|path| path.extension() == Some("rs".as_ref()));
        let mut reformatted = 0;
        for path in starters {
            let mut rustfmt = std::process::Command::new("rustfmt");
            rustfmt.args(["--edition=2024", "--config=max_width=100,use_small_heuristics=Default"]);
            let Some(output) = rustfmt
                .stdin(fs::File::open(&path).unwrap())
                .output()
                .ok()
                .filter(|output| output.status.success())
            else {
                return eprintln!("skipped: rustfmt is not installed");
            };
            let (before, after) =
                (fs::read_to_string(&path).unwrap(), String::from_utf8(output.stdout).unwrap());
            assert_eq!(design(&before), design(&after), "{}", path.display());
            reformatted += usize::from(before != after);
        }
        assert!(reformatted > 0);
    }

    #[test]
    fn normalised_code_ignores_formatting_but_not_block_structure() {
        let region = |body: &str| design(&format!("use a;\n// <exercise 5.9>\n{body}\n// </exercise>\n"));
        let starter = region("if a { f(|x| P { x, y }); } g();");
        assert_eq!(starter, region("if a {\n\tf(|x| {\nP {\nx,\ny,\n}\n});\n}\n// Why?\ng();"));
        assert_ne!(starter, region("if a { f(|x| P { x, y }); g(); }"));
        assert_ne!(starter, design("struct B;"));
    }
}

//! Finds out from the learner's source files which exercises are started, regardless of formatting.

use std::fs;
use std::ops::Range;

use formats::catalog::Exercise;

use crate::snapshot;

/// The text between `// <exercise 2.1 trim>` and `// </exercise>`.
struct Region<'a> {
    id: &'a str,
    /// Empty if the exercise has only one region.
    label: &'a str,
    /// Counted from 1.
    lines: Range<usize>,
    body: String,
}

impl Region<'_> {
    /// The body is the starter's `todo!`, and nothing else but comments.
    fn is_untouched(&self) -> bool {
        let code = code(&self.body);
        let message =
            code.trim_end_matches(';').strip_prefix("todo!(\"").and_then(|rest| rest.strip_suffix("\")"));
        message.is_some_and(|message| !message.replace("\\\"", "").contains('"'))
    }
}

fn regions(text: &str) -> Vec<Region<'_>> {
    let (mut regions, mut open) = (Vec::new(), None);
    for (number, line) in (1..).zip(text.lines().map(str::trim)) {
        if let Some(name) = line.strip_prefix("// <exercise ").and_then(|rest| rest.strip_suffix('>')) {
            let (id, label) = name.split_once(' ').unwrap_or((name, ""));
            open = Some(Region { id, label, lines: number..number, body: String::new() });
        } else if line == "// </exercise>" {
            regions.extend(open.take());
        } else if let Some(region) = &mut open {
            region.lines.end = number + 1;
            region.body.extend([line, "\n"]);
        }
    }
    regions
}

/// Normalises code by removing comments and everything that rustfmt may change: white space, commas, and the
/// braces around the body of a closure or match arm.
pub(crate) fn code(text: &str) -> String {
    let (mut code, mut rest) = (String::new(), text);
    // For each open brace, whether it is omitted.
    let mut braces = Vec::new();
    let mut in_string = false;
    while let Some(ch) = rest.chars().next() {
        if !in_string
            && let Some(end) = [("//", "\n"), ("/*", "*/")].iter().find(|(open, _)| rest.starts_with(open))
        {
            rest = rest.split_once(end.1).map_or("", |(_, after)| after);
            continue;
        }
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
    code(regions(text).first().map_or(text, |region| &region.body))
}

/// Whether the learner has written any code in the exercise.
pub(crate) fn is_started(exercise: &Exercise) -> bool {
    read(&exercise.id, &exercise.file).is_some_and(|text| {
        regions(&text).iter().any(|region| region.id == exercise.id && !region.is_untouched())
    })
}

/// The label of the region whose `todo!()` is at `place`, if other regions of exercise `id` are written.
pub(crate) fn missing(id: &str, place: &str) -> Option<String> {
    let mut place = place.splitn(3, ':');
    let (file, line) = (place.next()?, place.next()?.parse().ok()?);
    missing_in(id, &read(id, file)?, line)
}

fn missing_in(id: &str, text: &str, line: usize) -> Option<String> {
    let own = regions(text).into_iter().filter(|region| region.id == id);
    let (reached, others): (Vec<_>, Vec<_>) = own.partition(|region| region.lines.contains(&line));
    let any_written = others.iter().any(|region| !code(&region.body).contains("todo!("));
    reached.first().filter(|_| any_written).map(|region| region.label.to_string())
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
    fn the_function_that_is_missing_has_a_name_once_another_one_is_written() {
        assert_eq!(missing_in("2.1", HALF, 10).as_deref(), Some("trim"));
        let untouched = HALF.replace("rest();", "todo!(\"lab 2.1: What the backlog keeps\")");
        assert_eq!(missing_in("2.1", &untouched, 10), None);
        assert_eq!(missing_in("2.2", HALF, 10), None, "another exercise's");
    }

    #[test]
    fn comments_and_layout_do_not_start_an_exercise() {
        for (body, expected) in [
            ("todo!(\"lab 2.1: Say \\\"a // b\\\"\")", true),
            ("// Later.\n/* x = 1; */ todo!(\n\"lab 2.1: A\",\n);", true),
            ("if x { return; }\ntodo!(\"lab 2.1: A\")", false),
            ("todo!(\"lab 2.1: A\"); f(\"x\")", false),
            ("", false),
        ] {
            let text = format!("// <exercise 2.1>\n{body}\n// </exercise>\n");
            assert_eq!(regions(&text)[0].is_untouched(), expected, "{body}");
        }
    }

    #[test]
    fn rustfmt_with_its_default_settings_leaves_every_design_untouched() {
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
    fn formatting_does_not_change_a_design_but_moving_a_brace_does() {
        let region = |body: &str| design(&format!("use a;\n// <exercise 5.9>\n{body}\n// </exercise>\n"));
        let starter = region("if a { f(|x| P { x, y }); } g();");
        assert_eq!(starter, region("if a {\n\tf(|x| {\nP {\nx,\ny,\n}\n});\n}\n// Why?\ng();"));
        assert_ne!(starter, region("if a { f(|x| P { x, y }); g(); }"));
        assert_ne!(starter, design("struct B;"));
    }
}

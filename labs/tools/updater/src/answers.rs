//! Splits a learner's source file into the answers, keyed by region name, and the surrounding code.
//!
//! Learners delete, copy or indent markers by accident. So a region is found by its markers if they are
//! intact, and otherwise by its enclosing function. That works because a region is a whole function body, and
//! the starter fixes the signature.

use std::collections::BTreeMap;
use std::ops::Range;
use std::path::Path;

use anyhow::{Context, Result, anyhow};
use formats::region::{self, Marker, Region};
use formats::scanner::{Code, function};

/// A source file with folded regions: each region is reduced to its opening marker.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Parts {
    /// The code around the regions.
    pub(crate) folded: String,
    /// The text between each region's markers, including line endings.
    pub(crate) answers: BTreeMap<String, String>,
    /// The regions that could not be found.
    pub(crate) lost: Vec<String>,
}

/// A region's byte range, including its markers, and its body.
struct Found {
    name: String,
    indent: String,
    range: Range<usize>,
    body: String,
    /// If true, the range is the inside of a function's braces, without the surrounding line endings.
    by_function: bool,
}

/// Splits a learner's source file. `starter` is the file's original text.
pub(crate) fn split_answers(path: &Path, text: &str, starter: &str) -> Result<Parts> {
    let (code, lines) = (Code::of(text), Lines::of(text));
    let markers = markers(&code, &lines);
    let mut found: Vec<Found> = Vec::new();
    let mut lost = Vec::new();
    for region in region::parse(path, starter)? {
        let one = by_markers(&region, &lines, &markers)
            .or_else(|| by_function(&region, starter, &code, &lines, &markers))
            .filter(|one| !found.iter().any(|other| overlap(&one.range, &other.range)));
        match one {
            Some(one) => found.push(one),
            None => lost.push(region.name()),
        }
    }
    found.sort_by_key(|one| one.range.start);
    Ok(Parts {
        folded: folded(&lines, &markers, &found),
        answers: found.into_iter().map(|one| (one.name, one.body)).collect(),
        lost,
    })
}

fn overlap(a: &Range<usize>, b: &Range<usize>) -> bool {
    a.start < b.end && b.start < a.end
}

/// A text, and the byte offset at which each line starts.
struct Lines<'t> {
    text: &'t str,
    starts: Vec<usize>,
}

impl<'t> Lines<'t> {
    fn of(text: &'t str) -> Lines<'t> {
        let ends = text.match_indices('\n').map(|(at, _)| at + 1);
        let mut starts: Vec<usize> = std::iter::once(0).chain(ends).collect();
        if starts.last() != Some(&text.len()) {
            starts.push(text.len());
        }
        Lines { text, starts }
    }

    fn count(&self) -> usize {
        self.starts.len() - 1
    }

    fn range(&self, line: usize) -> Range<usize> {
        self.starts[line]..self.starts[line + 1]
    }

    fn get(&self, line: usize) -> &'t str {
        &self.text[self.range(line)]
    }

    /// The text in `range`, without the marker lines that start in it.
    fn without_markers(&self, range: Range<usize>, markers: &BTreeMap<usize, Marker>) -> String {
        let (mut text, mut from) = (String::new(), range.start);
        for line in markers.keys().map(|at| self.range(*at)).filter(|line| range.contains(&line.start)) {
            text += &self.text[from..line.start];
            from = line.end.min(range.end);
        }
        text + &self.text[from..range.end]
    }
}

/// The marker lines, excluding lookalikes inside strings.
fn markers(code: &Code, lines: &Lines<'_>) -> BTreeMap<usize, Marker> {
    let marker = |line| Some((line, region::marker(lines.get(line))?));
    (0..lines.count()).filter(|line| code.begins(*line)).filter_map(marker).collect()
}

/// Finds a region by its markers. The opening marker must be unique, and the next marker must close it.
fn by_markers(region: &Region, lines: &Lines<'_>, markers: &BTreeMap<usize, Marker>) -> Option<Found> {
    let opens = |marker: &Marker| matches!(marker, Marker::Open(name) if *name == region.name());
    let mut opening = markers.iter().filter(|(_, marker)| opens(marker)).map(|(line, _)| *line);
    let open = opening.next().filter(|_| opening.next().is_none())?;
    let (close, Marker::Close) = markers.range(open + 1..).next()? else { return None };
    let line = lines.get(open);
    Some(Found {
        name: region.name(),
        indent: line[..line.len() - line.trim_start().len()].to_string(),
        range: lines.starts[open]..lines.range(*close).end,
        body: lines.text[lines.starts[open + 1]..lines.starts[*close]].to_string(),
        by_function: false,
    })
}

/// Finds a region as the current body of its enclosing function.
fn by_function(
    region: &Region,
    starter: &str,
    code: &Code,
    lines: &Lines<'_>,
    markers: &BTreeMap<usize, Marker>,
) -> Option<Found> {
    let given: Vec<&str> = starter.lines().collect();
    let signature = (0..region.open).rev().find(|line| function(given[*line]).is_some())?;
    let name = function(given[signature])?;
    let is_it = |line: &str| function(line) == Some(name);
    // Two types may have a function of the same name.
    let earlier = given[..signature].iter().filter(|line| is_it(line)).count();
    let line = (0..lines.count()).filter(|at| code.begins(*at) && is_it(lines.get(*at))).nth(earlier)?;
    let range = code.block(lines.starts[line])?;
    let body = lines.without_markers(range.clone(), markers);
    // Trim the line ending after the opening brace, and the indentation before the closing one.
    let body = body.trim_start_matches([' ', '\t']).trim_start_matches('\n').trim_end();
    let body = if body.is_empty() { String::new() } else { format!("{body}\n") };
    Some(Found { name: region.name(), indent: region.indent.clone(), range, body, by_function: true })
}

fn folded(lines: &Lines<'_>, markers: &BTreeMap<usize, Marker>, found: &[Found]) -> String {
    let mut out = String::new();
    let mut from = 0;
    for one in found {
        out += &lines.without_markers(from..one.range.start, markers);
        let line = format!("{}// <exercise {}>\n", one.indent, one.name);
        if one.by_function {
            let outer = one.indent.len().saturating_sub(4);
            out += &format!("\n{line}{}", &one.indent[..outer]);
        } else {
            out += &line;
        }
        from = one.range.end;
    }
    out + &lines.without_markers(from..lines.text.len(), markers)
}

/// Unfolds each region with the text from `body`. Fails if an expected region is not there exactly once.
pub(crate) fn unfold(folded: &str, expected: &[Region], body: impl Fn(&Region) -> String) -> Result<String> {
    let mut out = String::new();
    let misplaced = |name: &str| format!("the region {name} is missing or duplicated");
    let mut left: Vec<&Region> = expected.iter().collect();
    for line in folded.lines() {
        out += line;
        out.push('\n');
        if let Some(Marker::Open(name)) = region::marker(line) {
            let at = left.iter().position(|region| region.name() == name);
            let region = left.remove(at.with_context(|| misplaced(&name))?);
            out += &format!("{}{}// </exercise>\n", body(region), region.indent);
        }
    }
    left.first().map_or(Ok(out), |region| Err(anyhow!(misplaced(&region.name()))))
}

#[cfg(test)]
mod tests {
    use super::*;

    const STARTER: &str = "\
use a::B;

impl X {
    /// Documented.
    pub(crate) fn one(&self) -> u8 {
        // <exercise 0.1>
        todo!(\"lab 0.1\")
        // </exercise>
    }
}

impl Y {
    pub(crate) fn one(&self) -> u8 {
        // <exercise 0.2 y>
        todo!(\"lab 0.2\")
        // </exercise>
    }
}
";

    fn parts(text: &str) -> Parts {
        split_answers(Path::new("a.rs"), text, STARTER).expect("the starter is in order")
    }

    fn solved() -> String {
        STARTER
            .replace("todo!(\"lab 0.1\")", "if self.a { 1 } else { 2 }")
            .replace("todo!(\"lab 0.2\")", "let b = 2;\n\n        b")
    }

    #[test]
    fn answers_are_found_despite_damaged_markers() {
        let good = parts(&solved());
        assert_eq!(good.answers["0.1"], "        if self.a { 1 } else { 2 }\n");
        assert_eq!(good.answers["0.2 y"], "        let b = 2;\n\n        b\n");
        assert_eq!(good.folded, parts(STARTER).folded);
        let closing = "        // </exercise>\n";
        for (name, text) in [
            ("all gone", solved().split_inclusive('\n').filter(|line| !line.contains("exercise")).collect()),
            ("the first end gone", solved().replacen(closing, "", 1)),
            (
                "an opening twice",
                solved().replacen("        // <exercise 0.1>\n", &"        // <exercise 0.1>\n".repeat(2), 1),
            ),
            ("an end twice", solved().replace(closing, &closing.repeat(2))),
            ("another name", solved().replace("0.2 y", "0.2")),
        ] {
            assert_eq!(parts(&text), good, "{name}:\n{text}");
        }
    }

    #[test]
    fn a_marker_in_a_string_is_part_of_the_answer() {
        let text = solved().replace(
            "let b = 2;",
            "let b = \"\n        // </exercise>\n        // <exercise 0.1>\n\".len();",
        );
        let parts = parts(&text);
        assert!(parts.answers["0.2 y"].contains("// <exercise 0.1>\n\".len();") && parts.lost.is_empty());
    }

    #[test]
    fn missing_regions_are_reported() {
        let parts = parts("use a::B;\n\nimpl Y {\n    pub(crate) fn one(&self) -> u8 {\n");
        assert_eq!(parts.lost, ["0.1", "0.2 y"]);
        assert!(parts.answers.is_empty());
    }

    #[test]
    fn removing_and_reinserting_answers_restores_the_file() {
        let good = parts(&solved());
        let regions = region::parse(Path::new("a.rs"), STARTER).unwrap();
        assert_eq!(
            unfold(&good.folded, &regions, |region| good.answers[&region.name()].clone()).unwrap(),
            solved()
        );
        let error = |folded| unfold(folded, &regions, |_| String::new()).unwrap_err().to_string();
        assert!(
            error("// <exercise 0.1>\n").contains("0.2 y") && error("// <exercise 0.7>\n").contains("0.7")
        );
    }
}

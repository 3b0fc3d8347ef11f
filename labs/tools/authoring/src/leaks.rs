//! `cargo workbook author search DIR`: searches DIR for the answers of this repository.
//!
//! It looks for the lines of every marked region and every known mistake. A line such as
//! `let mut out = Vec::new();` gives nothing away, so only long lines and pairs of consecutive lines count.
//! Indentation, empty lines, and comment, quote and diff prefixes are ignored.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use formats::{files, region};
use repository::Repo;

/// A single matching line of at least this length is a leak. Accidental matches were shorter when measured.
const LONG: usize = 60;
/// Lines shorter than this are ignored, even as part of a pair.
const SHORT: usize = 12;
/// Two consecutive matching lines of at least this total length are a leak. Common idioms are shorter.
const TOGETHER: usize = 52;

/// A place where an answer can be read.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Leak {
    file: PathBuf,
    /// The line number, from 1.
    line: usize,
    text: String,
    answer: String,
}

/// The distinctive lines and pairs of lines of all answers, each with the answer that it belongs to.
#[derive(Default)]
struct Answers {
    lines: BTreeMap<String, String>,
    pairs: BTreeMap<(String, String), String>,
    /// The number of answers indexed.
    number: usize,
}

/// Prints the leaks, and returns true if there are none.
pub(crate) fn report(repo: &Repo, directory: &Path) -> Result<bool> {
    let leaks = find(repo, directory)?;
    for leak in &leaks {
        println!("  ✗ {}:{}: leaks {}: {}", leak.file.display(), leak.line, leak.answer, leak.text);
    }
    if leaks.is_empty() {
        let answers = Answers::of(repo)?;
        println!(
            "  Searched for {} lines and {} pairs of lines from {} answers and known mistakes. No leaks found.",
            answers.lines.len(),
            answers.pairs.len(),
            answers.number
        );
    }
    Ok(leaks.is_empty())
}

/// Finds all leaks below a directory, except in `target` and `.git`.
pub(crate) fn find(repo: &Repo, directory: &Path) -> Result<Vec<Leak>> {
    let answers = Answers::of(repo)?;
    ensure!(
        !answers.lines.is_empty(),
        "this repository has no answers to search for; is it a handout itself?"
    );
    let mut leaks = Vec::new();
    let mut left = vec![directory.to_path_buf()];
    while let Some(next) = left.pop() {
        for path in files::sorted_entries(&next)? {
            let is_built = next == directory && (path.ends_with("target") || path.ends_with(".git"));
            if path.is_dir() && !is_built {
                left.push(path);
            } else if path.is_file() {
                let bytes = fs::read(&path).with_context(|| path.display().to_string())?;
                let file = path.strip_prefix(directory).unwrap_or(&path);
                leaks.extend(answers.within(file, &String::from_utf8_lossy(&bytes)));
            }
        }
    }
    Ok(leaks)
}

impl Answers {
    fn of(repo: &Repo) -> Result<Answers> {
        let mut answers = Answers::default();
        for lab in &repo.labs {
            let source = lab.solution.join("src");
            let task = repo.design_task(lab)?.unwrap_or_default();
            let starter = task.starter.as_deref().unwrap_or_default();
            let sources = formats::lab_files::rust_sources(&repo.path(&lab.solution));
            let worked_designs = task.worked_designs().map(|file| lab.solution.join(file));
            for path in sources.iter().map(|file| source.join(file)).chain(worked_designs) {
                let text = files::read(&repo.path(&path))?;
                for region in region::parse(&path, &text)? {
                    let body = region.body(&text);
                    // Imports, signatures, and the lines that a design's starter also has, are not secret.
                    let is_given = |line: &&&str| {
                        region.indent.is_empty() && (is_signature(line) || starter.contains(line.trim()))
                    };
                    let own = body.iter().filter(|line| !is_given(line));
                    answers.take(&region.name(), &own.copied().collect::<Vec<_>>().join("\n"));
                }
            }
            for exercise in repo.exercises(lab)? {
                for mistake in &exercise.mistakes {
                    let body = mistake.body.as_deref().unwrap_or_default();
                    answers.take(&format!("{}/{}", exercise.id, mistake.name), body);
                }
            }
        }
        Ok(answers)
    }

    fn take(&mut self, answer: &str, body: &str) {
        let lines: Vec<&str> = stripped_lines(body).map(|(_, line)| line).collect();
        for line in lines.iter().filter(|line| line.chars().count() >= LONG) {
            self.lines.entry(line.to_string()).or_insert_with(|| answer.to_string());
        }
        for pair in lines.windows(2).filter(|pair| is_distinctive(pair[0], pair[1])) {
            let pair = (pair[0].to_string(), pair[1].to_string());
            self.pairs.entry(pair).or_insert_with(|| answer.to_string());
        }
        self.number += usize::from(!lines.is_empty());
    }

    fn within(&self, file: &Path, text: &str) -> Vec<Leak> {
        let lines: Vec<(usize, &str)> = stripped_lines(text).collect();
        let leak = |line: usize, text: &str, answer: &String| Leak {
            file: file.to_path_buf(),
            line,
            text: text.to_string(),
            answer: answer.clone(),
        };
        let alone = lines.iter().filter_map(|(at, line)| Some(leak(*at, line, self.lines.get(*line)?)));
        let pairs = lines.windows(2).filter(|pair| is_distinctive(pair[0].1, pair[1].1)).filter_map(|pair| {
            let [(at, first), (_, second)] = pair else { return None };
            let answer = self.pairs.get(&((*first).to_string(), (*second).to_string()))?;
            Some(leak(*at, &format!("{first} ⏎ {second}"), answer))
        });
        alone.chain(pairs).collect()
    }
}

fn is_signature(line: &str) -> bool {
    ["use ", "fn ", "type ", "impl ", "#[derive"].iter().any(|begin| line.trim_start().starts_with(begin))
}

fn is_distinctive(first: &str, second: &str) -> bool {
    let (first, second) = (first.chars().count(), second.chars().count());
    first >= SHORT && second >= SHORT && first + second >= TOGETHER
}

/// The non-blank lines with their numbers, stripped of prefixes. A `\n` in a string also ends a line.
fn stripped_lines(text: &str) -> impl Iterator<Item = (usize, &str)> {
    let decoration = |ch: char| ch.is_whitespace() || "/>*+-|#".contains(ch);
    let parts = text.lines().zip(1..).flat_map(|(line, at)| line.split("\\n").map(move |part| (at, part)));
    parts
        .map(move |(at, part)| (at, part.trim_start_matches(decoration).trim_end()))
        .filter(|(_, part)| !part.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn answers() -> Answers {
        let mut answers = Answers::default();
        answers.take(
            "0.1",
            "    let mut out = Vec::new();\n    let last = items.iter().rposition(|item| item.is_some()).unwrap_or(first);\n\n    \
             if last > limit {\n        return None;\n    }\n    out.push(last); // \\r\\n\n",
        );
        answers
    }

    fn leak_lines(text: &str) -> Vec<usize> {
        answers().within(Path::new("x"), text).iter().map(|leak| leak.line).collect()
    }

    #[test]
    fn a_leaked_long_line_is_found_despite_indentation_and_prefixes() {
        let line = "let last = items.iter().rposition(|item| item.is_some()).unwrap_or(first);";
        for (before, after) in
            [("", ""), ("        ", "  "), ("// ", ""), ("> ", ""), ("+   ", ""), ("a\\n  ", "\\nb")]
        {
            assert_eq!(leak_lines(&format!("first\n{before}{line}{after}\nlast")), [2], "{before:?}");
        }
    }

    #[test]
    fn short_lines_count_as_a_leak_when_two_are_consecutive() {
        assert_eq!(leak_lines("if last > limit {\n\n    return None;\n"), [0; 0], "too short to tell");
        let mut answers = Answers::default();
        answers.take("0.2", "self.queue.push_back(first);\nself.bytes += first.len();\n");
        let found = |text: &str| answers.within(Path::new("x"), text).len();
        assert_eq!(found("  self.queue.push_back(first);\n\n  self.bytes += first.len();\n"), 1);
        assert_eq!(found("self.queue.push_back(first);\nother\nself.bytes += first.len();\n"), 0);
        assert_eq!(found("self.bytes += first.len();\nself.queue.push_back(first);\n"), 0);
    }

    #[test]
    fn common_lines_are_not_leaks() {
        assert_eq!(leak_lines("let mut out = Vec::new();\nreturn None;\n"), [0; 0]);
    }
}

//! A three-way merge of lines that leaves no conflict for the learner to resolve.
//!
//! Git reports a conflict when two edits are next to each other. Here they conflict only if they change the
//! same line. The release's version then wins, because the tests and the node depend on it. If both sides
//! added lines at the same place, all are kept.

use std::ops::Range;

use diffy::{DiffOptions, Line};

/// The merged text, and the learner's lines that were dropped.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Merged {
    pub(super) text: String,
    pub(super) dropped: Vec<String>,
}

/// Replaces a range of the base's lines. The range of an insertion is empty.
struct Edit<'t> {
    range: Range<usize>,
    lines: Vec<&'t str>,
}

/// Applies the learner's edits and the release's edits to `base`.
pub(super) fn merge(base: &str, learners: &str, release: &str) -> Merged {
    // Without a final line ending, appending a line would also count as a change to the last one.
    let [base, learners, release] =
        [base, learners, release].map(|text| text.lines().flat_map(|line| [line, "\n"]).collect::<String>());
    let released = edits(&base, &release);
    let (mut kept, mut dropped) = (Vec::new(), Vec::new());
    for mut edit in edits(&base, &learners) {
        let nearby = released.iter().filter(|other| edit.touches(other));
        let given = Vec::from_iter(nearby.flat_map(|other| other.lines.iter().copied()));
        if edit.range.is_empty() {
            remove_duplicates(&mut edit.lines, &given);
        } else if released.iter().any(|other| edit.overlaps(other)) {
            let own = edit.lines.iter().filter(|line| !given.contains(line)).map(|line| line.trim());
            dropped.extend(own.filter(|line| !line.is_empty()).map(str::to_string));
            continue;
        }
        kept.push(edit);
    }
    Merged { text: apply(&base, released.into_iter().chain(kept).collect()), dropped }
}

/// The edits that turn `base` into `changed`.
fn edits<'t>(base: &str, changed: &'t str) -> Vec<Edit<'t>> {
    let base_lines = Vec::from_iter(base.lines());
    let mut changed_lines = changed.split_inclusive('\n');
    // With this much context there is at most one hunk, which starts at the first line.
    let patch = DiffOptions::new().set_context_len(base_lines.len()).create_patch(base, changed);
    let mut edits = Vec::new();
    let mut edit = Edit { range: 0..0, lines: Vec::new() };
    for line in patch.hunks().iter().flat_map(diffy::Hunk::lines) {
        match line {
            Line::Delete(_) => edit.range.end += 1,
            Line::Insert(_) => edit.lines.extend(changed_lines.next()),
            Line::Context(_) => {
                changed_lines.next();
                let next = edit.range.end + 1;
                edits.extend(edit.split_after_comments(&base_lines));
                edit = Edit { range: next..next, lines: Vec::new() };
            }
        }
    }
    edits.extend(edit.split_after_comments(&base_lines));
    edits.retain(|edit| !edit.range.is_empty() || !edit.lines.is_empty());
    edits
}

impl Edit<'_> {
    fn overlaps(&self, other: &Self) -> bool {
        self.range.start < other.range.end && other.range.start < self.range.end
    }

    fn touches(&self, other: &Self) -> bool {
        self.range.start <= other.range.end && other.range.start <= self.range.end
    }

    /// Makes a changed comment an edit of its own, so that a conflict in it does not drop the code below it.
    fn split_after_comments(mut self, base: &[&str]) -> [Self; 2] {
        let comments = |lines: &[&str]| lines.iter().take_while(|line| line.trim().starts_with("//")).count();
        let Range { start, end } = self.range;
        let middle = start + comments(&base[start..end]);
        let code = self.lines.split_off(if middle == start { 0 } else { comments(&self.lines) });
        [Edit { range: start..middle, lines: self.lines }, Edit { range: middle..end, lines: code }]
    }
}

/// Removes from the learner's `added` lines what the release has `given` at the same place.
///
/// The entries of a list, such as dependencies, are compared one by one. Code is compared as a whole, because
/// two different items share lines such as `}`.
fn remove_duplicates<'t>(added: &mut Vec<&'t str>, given: &[&'t str]) {
    let is_code = |line: &&str| line.trim().ends_with(['{', '(', '[']) || line.trim().starts_with("#[");
    if (0..given.len()).any(|start| given[start..].starts_with(added)) {
        added.clear();
    } else if added.starts_with(given) {
        added.drain(..given.len());
    } else if !added.iter().any(is_code) {
        added.retain(|line| line.trim().is_empty() || !given.contains(line));
    }
}

/// Applies the edits. Insertions at the same place keep their order.
fn apply(base: &str, mut edits: Vec<Edit<'_>>) -> String {
    edits.sort_by_key(|edit| (edit.range.start, edit.range.end));
    let base = Vec::from_iter(base.split_inclusive('\n'));
    let (mut text, mut next) = (String::new(), 0);
    for edit in edits {
        // An insertion may be inside a range that the previous edit has replaced.
        text += &base[next..edit.range.start.max(next)].concat();
        text.extend(edit.lines);
        next = next.max(edit.range.end);
    }
    text + &base[next..].concat()
}

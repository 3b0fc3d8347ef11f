//! Merges what a learner has written outside of the regions with the changes of a release.
//!
//! Learners never have to resolve a conflict. If both sides added lines at the same place, all are kept. If
//! both changed an existing line, the release's version wins, because the tests and the node depend on it.

use std::fmt::Write;

use diffy::{ConflictStyle, MergeOptions};

use super::imports;

/// The length of conflict markers: longer than any run of these characters in a source file.
const MARKER: usize = 71;

/// The merged text, and the learner's lines that were dropped.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(super) struct Merged {
    pub(super) text: String,
    pub(super) dropped: Vec<String>,
}

/// A three-way merge of a text file. `answered` means that the learner has written in its regions, and may
/// need an import that the release has removed.
pub(super) fn merge(base: &str, learners: &str, release: &str, answered: bool) -> Merged {
    if learners == base && !answered {
        return Merged { text: release.to_string(), dropped: Vec::new() };
    }
    let blocks = (imports::block(base), imports::block(learners), imports::block(release));
    let (Some(a), Some(b), Some(c)) = blocks else { return merge_lines(base, learners, release) };
    let imported = imports::paths(&learners[b.clone()]);
    let with_the_releases = |text: &str, block: std::ops::Range<usize>| {
        format!("{}{}{}", &text[..block.start], &release[c.clone()], &text[block.end..])
    };
    let mut merged = merge_lines(&with_the_releases(base, a), &with_the_releases(learners, b), release);
    if let Some(block) = imports::block(&merged.text) {
        let given = imports::paths(&merged.text[block.clone()]);
        let is_taken = |path: &str| {
            imports::name(path)
                .is_some_and(|name| given.iter().any(|other| imports::name(other) == Some(name)))
        };
        let more: String = imported
            .iter()
            .filter(|path| !given.contains(*path) && !is_taken(path))
            .map(|path| format!("use {path};\n"))
            .collect();
        merged.text.insert_str(block.end, &more);
    }
    merged
}

fn merge_lines(base: &str, learners: &str, release: &str) -> Merged {
    let mut options = MergeOptions::new();
    options.set_conflict_style(ConflictStyle::Diff3).set_conflict_marker_length(MARKER);
    let conflicts = match options.merge(base, learners, release) {
        Ok(text) => return Merged { text, dropped: Vec::new() },
        Err(text) => text,
    };
    let [ours, original, theirs, end] = ["<", "|", "=", ">"].map(|sign| sign.repeat(MARKER));
    let mut merged = Merged { text: String::new(), dropped: Vec::new() };
    let mut lines = conflicts.lines();
    while let Some(line) = lines.next() {
        if !line.starts_with(&ours) {
            let _ = writeln!(merged.text, "{line}");
            continue;
        }
        let mut up_to =
            |sign: &str| lines.by_ref().take_while(|line| !line.starts_with(sign)).collect::<Vec<_>>();
        let (ours, base, theirs) = (up_to(&original), up_to(&theirs), up_to(&end));
        merged.text.extend(theirs.iter().flat_map(|line| [*line, "\n"]));
        if let Some(added) = added(&base, &ours) {
            let new = added.iter().filter(|line| !theirs.contains(line) || line.trim().is_empty());
            merged.text.extend(new.flat_map(|line| [*line, "\n"]));
        } else {
            let own = ours.iter().filter(|line| !base.contains(line) && !theirs.contains(line));
            merged.dropped.extend(own.map(|line| line.trim().to_string()).filter(|line| !line.is_empty()));
        }
    }
    merged
}

/// The lines added to `base`, or `None` if any line was changed or removed.
fn added<'t>(base: &[&'t str], changed: &[&'t str]) -> Option<Vec<&'t str>> {
    let mut left = base.iter().peekable();
    let mut added = Vec::new();
    for line in changed {
        if left.next_if_eq(&line).is_none() {
            added.push(*line);
        }
    }
    left.peek().is_none().then_some(added)
}

#[cfg(test)]
mod tests {
    use super::*;

    const BASE: &str =
        "//! Docs.\n\nuse a::B;\n\nconst MOST: u8 = 3;\n\npub fn one() {\n// <exercise 0.1>\n}\n";

    fn merged(learners: &str, release: &str) -> Merged {
        merge(BASE, learners, release, true)
    }

    #[test]
    fn a_merge_keeps_the_imports_of_both_sides_without_duplicates() {
        let learners = BASE.replace("use a::B;\n", "use std::mem;\n\nuse a::{B, C, D};\n");
        let release = BASE.replace("use a::B;\n", "use a::{B, C, E};\nuse b::D;\n");
        let merged = merged(&learners, &release);
        assert_eq!(merged.text, release.replace("use b::D;\n", "use b::D;\nuse std::mem;\n"));
        assert!(merged.dropped.is_empty());
    }

    #[test]
    fn a_removed_import_is_kept_if_the_file_has_answers() {
        let base = BASE.replace("use a::B;\n", "use a::{B, C};\n");
        assert_eq!(
            merge(&base, &base, BASE, true).text,
            BASE.replace("use a::B;\n", "use a::B;\nuse a::C;\n")
        );
        assert_eq!(merge(&base, &base, BASE, false).text, BASE);
    }

    #[test]
    fn a_merge_keeps_helper_functions_added_by_both_sides() {
        let learners = format!("{BASE}\nfn mine() {{}}\n");
        let release = format!("{BASE}\nfn given() {{}}\n");
        let text = merged(&learners, &release).text;
        assert!(text.contains("fn mine() {}\n") && text.contains("fn given() {}\n"), "{text}");
    }

    #[test]
    fn a_learners_line_dropped_in_a_conflict_is_reported() {
        let merged = merged(&BASE.replace("= 3", "= 4"), &BASE.replace("= 3", "= 5"));
        assert_eq!(merged.text, BASE.replace("= 3", "= 5"));
        assert_eq!(merged.dropped, ["const MOST: u8 = 4;"]);
    }

    #[test]
    fn changes_to_different_lines_are_both_kept() {
        let merged = merged(&BASE.replace("= 3", "= 4"), &BASE.replace("Docs", "Words"));
        assert_eq!(merged.text, BASE.replace("= 3", "= 4").replace("Docs", "Words"));
    }
}

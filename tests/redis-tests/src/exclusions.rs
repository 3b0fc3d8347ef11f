//! The list of excluded files and cases, with reasons.

use std::collections::BTreeSet;

use anyhow::{Context, bail};
use serde::Deserialize;

use crate::cases::CaseName;

const LIST: &str = include_str!("../left-out.toml");

/// The contents of `left-out.toml`.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Exclusions {
    #[serde(rename = "left-out", default)]
    entries: Vec<Entry>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Entry {
    file: String,
    /// `None` excludes the whole file.
    case: Option<String>,
    why: String,
}

impl Exclusions {
    /// Parses the built-in list.
    pub(crate) fn load() -> anyhow::Result<Exclusions> {
        Exclusions::parse(LIST).context("in tests/redis-tests/left-out.toml")
    }

    fn parse(text: &str) -> anyhow::Result<Exclusions> {
        let list: Exclusions = toml::from_str(text)?;
        for [entry, next] in list.entries.array_windows() {
            if entry.file > next.file {
                bail!("`{}` stands after `{}`: the list is sorted by file", next.file, entry.file);
            }
        }
        let mut seen = BTreeSet::new();
        for entry in &list.entries {
            if entry.why.trim().is_empty() {
                bail!("{entry} has no reason");
            }
            if !seen.insert((&entry.file, &entry.case)) {
                bail!("{entry} stands there twice");
            }
        }
        Ok(list)
    }

    /// The reason for excluding a whole file, or `None` if the file runs.
    pub(crate) fn whole(&self, file: &str) -> Option<&str> {
        let entry = self.entries.iter().find(|entry| entry.file == file && entry.case.is_none())?;
        Some(&entry.why)
    }

    /// The cases of a file that are left out.
    pub(crate) fn cases(&self, file: &str) -> Vec<&str> {
        let entries = self.entries.iter().filter(|entry| entry.file == file);
        entries.filter_map(|entry| entry.case.as_deref()).collect()
    }

    /// The entries that name no existing file or case. `cases` returns the case names of a file, or `None` if
    /// there is no such file.
    pub(crate) fn unknown(&self, mut cases: impl FnMut(&str) -> Option<Vec<CaseName>>) -> Vec<String> {
        let mut unknown = Vec::new();
        for entry in &self.entries {
            let known = match (cases(&entry.file), &entry.case) {
                (None, _) => false,
                (Some(_), None) => true,
                (Some(names), Some(case)) => names.iter().any(|name| name.matches(case)),
            };
            if !known {
                unknown.push(entry.to_string());
            }
        }
        unknown
    }
}

impl std::fmt::Display for Entry {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match &self.case {
            Some(case) => write!(f, "`{case}` of {}", self.file),
            None => f.write_str(&self.file),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refused(text: &str) -> String {
        Exclusions::parse(text).unwrap_err().to_string()
    }

    #[test]
    fn the_committed_list_of_excluded_tests_is_valid() {
        Exclusions::load().unwrap();
    }

    #[test]
    fn an_entry_excludes_a_whole_file_or_one_case() {
        let text = r#"
            [[left-out]]
            file = "unit/expire"
            case = "one"
            why = "needs scripting"
            [[left-out]]
            file = "unit/geo"
            why = "no places"
        "#;
        let list = Exclusions::parse(text).unwrap();
        assert_eq!(list.whole("unit/geo"), Some("no places"));
        assert_eq!(list.whole("unit/expire"), None);
        assert_eq!(list.cases("unit/expire"), ["one"]);
        let names = |file: &str| (file == "unit/expire").then(|| crate::cases::named_in("test {two} {\n}"));
        assert_eq!(list.unknown(names), ["`one` of unit/expire", "unit/geo"]);
    }

    #[test]
    fn unsorted_duplicate_or_unexplained_entries_are_rejected() {
        let entry = |file: &str, why: &str| format!("[[left-out]]\nfile = \"{file}\"\nwhy = \"{why}\"\n");
        assert!(refused(&(entry("b", "x") + &entry("a", "x"))).contains("sorted"));
        assert!(refused(&(entry("a", "x") + &entry("a", "x"))).contains("twice"));
        assert!(refused(&entry("a", " ")).contains("no reason"));
        assert!(refused("[[left-out]]\nfile = \"a\"\nwhy = \"b\"\ncases = []").contains("cases"));
    }
}

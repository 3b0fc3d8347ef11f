//! Maps the node IDs on a page to the IDs of the current run.
//!
//! IDs differ in each run. When the page shows an ID in an output, it is paired with the ID that was printed
//! there. The pair is then used to rewrite later commands and to compare later output.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use book_preprocessor::session::is_id;
use regex::{Captures, Regex};

/// Matches a node ID, in full or abbreviated as by `ha-cli --cluster`.
static ID: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"\b(?:[0-9a-f]{40}\b|[0-9a-f]{8}\.\.\.)").expect("a fixed pattern"));

const SHORT: usize = 8;

#[derive(Debug, Default)]
pub(crate) struct Ids {
    /// The actual ID for each ID on the page.
    real: BTreeMap<String, String>,
}

impl Ids {
    /// Pairs an ID on the page with an actual ID.
    pub(super) fn learn(&mut self, page: &str, real: &str) {
        self.real.insert(page.to_string(), real.to_string());
    }

    /// Pairs the IDs in a line of the page with those in the printed line. Existing pairs are not changed.
    pub(super) fn learn_from(&mut self, page: &str, printed: &str) {
        for (page, real) in ID.find_iter(page).zip(ID.find_iter(printed)) {
            let (page, real) = (page.as_str(), real.as_str());
            let is_known = self.real.contains_key(page) || self.real.values().any(|known| known == real);
            if is_id(page) && is_id(real) && !is_known {
                self.learn(page, real);
            }
        }
    }

    /// Replaces the page's IDs by the actual ones.
    pub(super) fn on_this_machine(&self, text: &str) -> String {
        let known = self.real.iter().map(|(page, real)| (page.as_str(), real.as_str()));
        translate(text, &known.collect::<Vec<_>>())
    }

    /// Replaces the actual IDs by the page's.
    pub(crate) fn on_the_page(&self, text: &str) -> String {
        let known = self.real.iter().map(|(page, real)| (real.as_str(), page.as_str()));
        translate(text, &known.collect::<Vec<_>>())
    }

    /// Replaces every unknown ID by a placeholder, because it may differ.
    pub(super) fn without_unknown(&self, line: &str) -> String {
        let replace = |found: &Captures<'_>| {
            let word = &found[0];
            let is_known =
                |page: &&String| if is_id(word) { *page == word } else { page.starts_with(&word[..SHORT]) };
            if self.real.keys().any(|page| is_known(&page)) { word.to_string() } else { "‹›".to_string() }
        };
        ID.replace_all(line, replace).into_owned()
    }
}

fn translate(text: &str, known: &[(&str, &str)]) -> String {
    let replace = |found: &Captures<'_>| {
        let word = &found[0];
        let (whole, short) = (is_id(word), &word[..SHORT]);
        let pair = known.iter().find(|(from, _)| if whole { *from == word } else { from.starts_with(short) });
        match pair {
            Some((_, to)) if whole => (*to).to_string(),
            Some((_, to)) => format!("{}...", &to[..SHORT]),
            None => word.to_string(),
        }
    };
    ID.replace_all(text, replace).into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_id_is_mapped_once_it_has_been_printed() {
        let [page, real, other] = ["a", "b", "c"].map(|digit| digit.repeat(40));
        let mut ids = Ids::default();
        ids.learn_from(&format!("M: {page} 7000 {other}"), &format!("M: {real} 7000"));
        assert_eq!(ids.on_this_machine(&format!("FORGET {page}")), format!("FORGET {real}"));
        assert_eq!(
            ids.on_the_page(&format!("{real}! 7000 (bbbbbbbb...) {other}")),
            format!("{page}! 7000 (aaaaaaaa...) {other}")
        );
        assert_eq!(
            ids.without_unknown(&format!("{page} aaaaaaaa... {other} cccccccc...")),
            format!("{page} aaaaaaaa... ‹› ‹›")
        );
        // An existing pair is not replaced, so a different ID counts as a mismatch.
        ids.learn_from(&page, &other);
        assert_eq!(ids.on_this_machine(&page), real);
        assert_eq!(ids.on_the_page(&other), other);
    }
}

//! Selects pages and recordings by name, so that an author need not check the whole book after a small
//! change.

/// Substrings of names, such as `ch05` or `ch05-failover`. An empty list selects everything.
#[derive(Clone, Debug, Default)]
pub struct Selection(pub Vec<String>);

impl Selection {
    /// Whether the page or recording with this name is selected.
    pub fn matches(&self, name: &str) -> bool {
        self.0.is_empty() || self.0.iter().any(|wanted| name.contains(wanted.as_str()))
    }

    /// The first name for which `selects` is false. A mistyped name must not pass as a check of nothing.
    pub fn unmatched(&self, selects: impl Fn(&Selection) -> bool) -> Option<&str> {
        self.0.iter().find(|name| !selects(&Selection(vec![name.to_string()]))).map(String::as_str)
    }

    /// Whether anything in this chapter may be selected. The names of a chapter's page and recordings begin
    /// with `chapter`, and those of scenes with `scene-`.
    pub fn may_match_in(&self, chapter: &str) -> bool {
        let names_a_chapter =
            |wanted: &String| ["ch0", "ch1", "scene-"].iter().any(|start| wanted.starts_with(start));
        self.0.is_empty()
            || self.0.iter().any(|wanted| wanted.starts_with(chapter) || !names_a_chapter(wanted))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_selected_by_substring() {
        let only = |wanted: &str| Selection(vec![wanted.into()]);
        assert!(Selection::default().matches("ch05-failover") && Selection::default().may_match_in("ch05"));
        assert!(only("ch05").matches("ch05-failing-over.md") && !only("ch05").matches("ch04-sdown-odown"));
        assert!(only("ch05-fail").may_match_in("ch05") && !only("ch05-fail").may_match_in("ch04"));
        assert!(only("failover").matches("ch05-failover") && only("failover").may_match_in("ch04"));
        assert!(!only("scene-quorum").may_match_in("ch05"));
    }
}

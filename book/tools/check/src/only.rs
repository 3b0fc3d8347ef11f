//! What an author asks for by name, so that a small change need not wait for the whole book.

/// Parts of the names of pages and figures, such as `ch05` or `ch05-failover`. None: everything.
#[derive(Clone, Debug, Default)]
pub struct Only(pub Vec<String>);

impl Only {
    /// Whether the page or the figure with this name is meant.
    pub fn takes(&self, name: &str) -> bool {
        self.0.is_empty() || self.0.iter().any(|wanted| name.contains(wanted.as_str()))
    }

    /// Whether something of this chapter may be meant: `ch05` begins the names of its page and its figures.
    pub fn may_take_of(&self, chapter: &str) -> bool {
        let elsewhere = |wanted: &String| wanted.starts_with("ch0") || wanted.starts_with("ch1");
        self.0.is_empty() || self.0.iter().any(|wanted| wanted.starts_with(chapter) || !elsewhere(wanted))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_chapter_a_figure_or_a_word() {
        let only = |wanted: &str| Only(vec![wanted.into()]);
        assert!(Only::default().takes("ch05-failover") && Only::default().may_take_of("ch05"));
        assert!(only("ch05").takes("ch05-failing-over.md") && !only("ch05").takes("ch04-sdown-odown"));
        assert!(only("ch05-fail").may_take_of("ch05") && !only("ch05-fail").may_take_of("ch04"));
        assert!(only("failover").takes("ch05-failover") && only("failover").may_take_of("ch04"));
    }
}

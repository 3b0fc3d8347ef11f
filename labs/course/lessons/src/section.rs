//! The sections of a chapter, as the book and its questions link to them.

/// A heading and what its link is.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Section {
    /// The text of the heading, as Markdown.
    pub title: String,
    /// The id that mdBook gives it.
    pub fragment: String,
}

impl Section {
    /// A heading without its `#`. Its id is made from its words, unless `{#id}` at its end gives another.
    pub fn of(heading: &str) -> Section {
        let heading = heading.trim();
        let given = heading.strip_suffix('}').and_then(|rest| rest.rsplit_once(" {#"));
        let (title, fragment) = match given {
            Some((title, id)) => (title.trim_end(), id.to_string()),
            None => (heading, fragment(heading)),
        };
        Section { title: title.to_string(), fragment }
    }
}

/// The id that mdBook gives a heading. Should it ever differ, `cargo book check` finds a link that leads nowhere.
fn fragment(heading: &str) -> String {
    let kept = heading.chars().filter(|c| c.is_alphanumeric() || matches!(c, '-' | '_' | ' '));
    kept.flat_map(char::to_lowercase).map(|c| if c == ' ' { '-' } else { c }).collect()
}

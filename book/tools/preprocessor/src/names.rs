//! `{{#names}}`: the names by which readers know each subject, from `book/src/names.toml`.
//!
//! The search reads them from mdBook's index, which has only plain text. So the table is followed by each
//! subject as hidden JSON, between brackets that `book/src/search/rank.js` looks for.

use std::collections::BTreeSet;

use anyhow::{Context, Result, ensure};
use serde::Deserialize;
use serde_json::json;

use crate::figure::escape;
use crate::syllabus::Known;

/// The file in `book/src` that has the names.
pub(crate) const FILE: &str = "names.toml";

/// The contents of `names.toml`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Names {
    #[serde(rename = "subject")]
    subjects: Vec<Subject>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Subject {
    en: Vec<String>,
    zh: Vec<String>,
    /// The sections that explain the subject, the best first. An everyday word has none, and gets no row.
    #[serde(default)]
    read: Vec<String>,
}

impl Names {
    /// Renders the table. Fails if a page does not exist, or if a name is listed twice.
    pub(crate) fn to_markdown(&self, known: &Known<'_>) -> Result<String> {
        let heads = ["Names", "Section"].map(|head| known.language.text(head, "The head of a column."));
        let mut table = format!("| {} |\n|---|---|\n", heads.join(" | "));
        let (mut hidden, mut seen) = (String::new(), BTreeSet::new());
        for Subject { en, zh, read } in &self.subjects {
            let names: Vec<&String> = en.iter().chain(zh).collect();
            for name in &names {
                ensure!(seen.insert(name.to_lowercase()), "{FILE} lists \"{name}\" twice");
            }
            let links = read.iter().map(|section| link(section, known)).collect::<Result<Vec<_>>>()?;
            if !links.is_empty() {
                let (en, zh) = (escape(&en.join(", ")), escape(&zh.join("、")));
                table += &format!(
                    "| <span lang=\"zh\">{zh}</span> <span lang=\"en\">{en}</span> | {} |\n",
                    links.join("<br>")
                );
            }
            let urls: Vec<String> = read.iter().map(|section| section.replace(".md#", ".html#")).collect();
            hidden += &format!("⟦{}⟧", json!({ "names": names, "urls": urls }));
        }
        Ok(format!("<div class=\"names\">\n\n{table}\n</div>\n<div hidden>{}</div>", escape(&hidden)))
    }
}

/// A generated section is not in the outline, so its link names only the page.
fn link(section: &str, known: &Known<'_>) -> Result<String> {
    let page = section.split_once('#').and_then(|(path, _)| known.contents.page(path));
    let page = page.with_context(|| format!("{FILE}: `{section}` is not a section of a page"))?;
    Ok(known.show(section).unwrap_or_else(|_| format!("[{}]({section})", known.label(page))))
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use crate::Document;
    use crate::catalog::Catalog;
    use crate::language::English;
    use crate::outline::Outline;

    fn render(text: &str) -> Result<String> {
        let page = Document::new("6. Data", "six.md", "# 6. Data\n\n## Slots\n");
        let contents = Outline::collect(&[page], Path::new("."));
        let known = Known { contents: &contents, catalog: &Catalog::default(), language: &English };
        toml::from_str::<Names>(text)?.to_markdown(&known)
    }

    #[test]
    fn a_subject_needs_existing_pages_and_names_of_its_own() {
        let slot = "[[subject]]\nen = ['slot']\nzh = ['槽']\nread = ['six.md#slots']\n";
        assert!(render(slot).unwrap().contains("slot</span> | [6 · Slots](six.md#slots) |"));
        let error = |text: &str| render(text).unwrap_err().to_string();
        assert!(error(&slot.replace("six", "ten")).contains("`ten.md#slots` is not"));
        assert!(error(&slot.repeat(2)).contains("\"slot\" twice"));
    }
}

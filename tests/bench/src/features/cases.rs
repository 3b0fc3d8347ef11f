//! Reads `cases.txt`.

use std::collections::BTreeMap;

use anyhow::{Context, Result};

/// One row of the table. A step is a list of words.
pub(super) struct Case {
    pub(super) name: &'static str,
    pub(super) size: usize,
    /// The programs to start: see [`Testbed::start`](super::testbed::Testbed::start).
    pub(super) testbed: &'static str,
    pub(super) setup: Vec<Vec<&'static str>>,
    pub(super) measured: Vec<Vec<&'static str>>,
}

pub(super) fn parse(file: &'static str) -> Result<Vec<Case>> {
    let (mut cases, mut definitions, mut testbed) = (Vec::new(), BTreeMap::new(), "server");
    for line in file.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        if let Some(heading) = line.strip_prefix('[') {
            testbed = heading.trim_end_matches(']');
        } else if let Some((name, text)) = line.split_once(" = ") {
            definitions.insert(name, words(text, &definitions));
        } else {
            let (head, text) = line.split_once(": ").with_context(|| format!("no colon in: {line}"))?;
            let (name, size) = head.split_once(' ').with_context(|| format!("no size in: {line}"))?;
            let (setup, measured) = text.split_once(" => ").unwrap_or(("", text));
            let [setup, measured] = [setup, measured].map(|text| {
                let words = words(text, &definitions);
                words.split(|word| *word == ";").filter(|step| !step.is_empty()).map(Vec::from).collect()
            });
            cases.push(Case { name, size: size.parse()?, testbed, setup, measured });
        }
    }
    Ok(cases)
}

/// Splits `text` at spaces, and replaces each defined word.
fn words(text: &'static str, definitions: &BTreeMap<&str, Vec<&'static str>>) -> Vec<&'static str> {
    text.split_whitespace().flat_map(|word| definitions.get(word).cloned().unwrap_or(vec![word])).collect()
}

//! Translates the text that a page needs at run time: that of our scripts, the engine, and mdBook's buttons.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::sync::LazyLock;

use anyhow::{Context, Result};
use book_preprocessor::language::Language;
use book_preprocessor::workspace::Workspace;
use regex::Regex;
use serde::Deserialize;
use serde_json::json;

use crate::messages::Form;
use crate::template;
use crate::translator::Translator;

/// The folders with scripts, relative to `book/src`.
const FOLDERS: [&str; 6] = ["play", "play/deployment", "quiz", "search", "../theme", "../theme/translated"];

/// `t("…")` or `tParts("…")`, and a comment for the translator that may follow the text:
/// `t("Cut" /* A verb. */)`.
static CALL: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#"\bt(?:Parts)?\(("(?:[^"\\]|\\.)*")(?: /\* (.*?) \*/)?"#).expect("a fixed pattern")
});

/// The translator's note for a sentence of the engine.
pub(crate) const MOMENT: &str =
    "A line in the log of a scene. The values are names of hosts, keys or numbers.";

/// The texts that come from the engine and from mdBook, as listed in `book/po/elsewhere.toml`.
#[derive(Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Elsewhere {
    /// The sentences of the engine's moments.
    pub(crate) moments: Vec<String>,
    /// The engine's titles and descriptions of scenes and settings.
    scenes: Vec<String>,
    /// The engine's error messages.
    refusals: Vec<String>,
    /// The words of mdBook's theme.
    mdbook: Vec<String>,
}

impl Elsewhere {
    /// The name of the file in `book/po`.
    pub const FILE: &str = "elsewhere.toml";

    /// Reads the list. A missing file counts as empty.
    pub fn read(workspace: &Workspace) -> Result<Elsewhere> {
        let file = workspace.po().join(Self::FILE);
        let text = fs::read_to_string(&file).unwrap_or_default();
        toml::from_str(&text).with_context(|| format!("cannot read {}", workspace.show(&file)))
    }

    /// True if this text of the engine can be translated.
    pub fn knows(&self, text: &str) -> bool {
        [&self.moments, &self.scenes, &self.refusals]
            .iter()
            .any(|list| template::recognise(text, list).is_some())
    }
}

/// Generates the script that provides the translations to all other scripts.
pub(crate) fn words(workspace: &Workspace, translator: &Translator) -> Result<String> {
    let mut ours = BTreeMap::new();
    for folder in FOLDERS.map(Path::new) {
        let entries = fs::read_dir(workspace.src().join(folder)).into_iter().flatten().flatten();
        let mut files: Vec<_> = entries.map(|entry| folder.join(entry.file_name())).collect();
        files.sort();
        for file in files.iter().filter(|file| file.extension().is_some_and(|kind| kind == "js")) {
            translator.at(file, 0);
            for call in CALL.captures_iter(&fs::read_to_string(workspace.src().join(file))?) {
                let english: String = serde_json::from_str(&call[1])
                    .with_context(|| format!("{}: {}", file.display(), &call[0]))?;
                ours.extend(pair(&english, call.get(2).map_or("", |what| what.as_str()), translator));
            }
        }
    }
    translator.at(&Path::new("../po").join(Elsewhere::FILE), 0);
    let Elsewhere { moments, scenes, refusals, mdbook } = &translator.elsewhere;
    let lists = [
        (moments, MOMENT),
        (scenes, "Describes a scene or a setting."),
        (refusals, "The engine refuses something."),
    ];
    let texts = lists.into_iter().flat_map(|(list, what)| list.iter().map(move |english| (english, what)));
    // Untranslated templates are included too, or a shorter template could match their sentences.
    let engine: BTreeMap<_, _> =
        texts.map(|(english, what)| (english, translator.text(english, what))).collect();
    ours.extend(
        mdbook.iter().filter_map(|english| pair(english, "In mdBook's frame around the page.", translator)),
    );
    Ok(format!("globalThis.haWords = {};\n", json!({ "texts": ours, "engine": engine })))
}

fn pair<'a>(english: &str, what: &str, translator: &'a Translator) -> Option<(String, &'a str)> {
    Some((english.into(), translator.find(english, Form::Plain, what)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_script_folder_of_this_book_exists() {
        let src = Workspace::find().unwrap().src();
        assert!(FOLDERS.iter().all(|folder| src.join(folder).is_dir()), "{FOLDERS:?}");
    }
}

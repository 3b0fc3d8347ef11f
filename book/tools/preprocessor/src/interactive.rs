//! Code shared by the interactive elements: parses a TOML block, and renders the element that a script fills.

use std::path::Path;

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::figure::escape;
use crate::language::Language;
use crate::markdown::Fenced;
use crate::problem::LineError;

/// Makes scenes show their recorded runs instead of their previews if `load.js` does not arrive.
const ON_ERROR: &str = "document.documentElement.classList.add('no-player')";

/// Parses the block as TOML. `what` names the kind of block in errors.
pub(crate) fn read<T: DeserializeOwned>(what: &str, block: &Fenced<'_>) -> Result<T, LineError> {
    let text = block.text();
    toml::from_str(&text).map_err(|error| {
        let at = error.span().map_or(0, |span| text[..span.start].matches('\n').count());
        LineError::new(block.line + 1 + at, format!("this {what}: {}", error.message()))
    })
}

/// Translates the `guesses` of a question, and returns the English originals if they differ. A reader's guess
/// is stored in English, so that it survives a change of language.
pub(crate) fn translate_guesses(guesses: &mut Vec<String>, language: &dyn Language) -> Option<Vec<String>> {
    let translated =
        guesses.iter().map(|guess| language.text(guess, "A guess for the question above.")).collect();
    let english = std::mem::replace(guesses, translated);
    (english != *guesses).then_some(english)
}

/// Renders the element, with `block` as JSON and `inside` as the fallback for print. `page` is the chapter's
/// path below `src`.
pub(crate) fn element(page: &Path, opening: &str, block: &impl Serialize, inside: &str) -> String {
    let up = "../".repeat(page.components().count().saturating_sub(1));
    let block = serde_json::to_string(block).expect("it has only texts and numbers");
    let name = opening.split(' ').next().unwrap_or_default();
    // A blank line would end the HTML block; JSON and figures have none.
    format!(
        "<div class=\"scene\">\n<{opening} data-block=\"{}\">\n{inside}</{name}>\n\
         <script src=\"{up}play/load.js\" onerror=\"{ON_ERROR}\"></script>\n</div>",
        escape(&block)
    )
}

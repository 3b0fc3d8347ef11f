//! Builds the pages of all languages: English at the top level, and each other language in a subfolder with
//! the same files.

use std::fs;
use std::path::Path;
use std::sync::Arc;

use anyhow::{Context, Result, anyhow};
use book::pages::{self, Built};
use book::preprocessor::Workbook;
use book_preprocessor::figure::escape;
use book_preprocessor::language::Language;
use book_preprocessor::outline::Outline;
use book_preprocessor::workspace::Workspace;
use mdbook_driver::config::BookConfig;

use crate::messages::Form;
use crate::scripts::{self, Elsewhere};
use crate::translator::Translator;
use crate::{catalog, experiments};

/// The folder, in the theme and in the output, with the scripts and styles for a multilingual book.
const ASSETS: &str = "translated";
/// The script with a language's translations. It is generated, whereas the other assets are copied from the
/// theme.
const WORDS: &str = "words.js";
/// The assets of a translated page, each with the HTML that it is inserted before. An English page gets only
/// `switch.js`.
const INSERTED: [(&str, &str); 4] =
    [("switch.js", "</body>"), ("frame.js", "</body>"), (WORDS, "</head>"), ("text.css", "</head>")];
/// The position of the language switch in mdBook's menu bar.
const MENU: &str = "<div class=\"right-buttons\">";

/// The texts of mdBook's 404 page. `book/po/elsewhere.toml` offers them to the translators.
const NOT_FOUND: [&str; 3] = [
    "Page not found",
    "Document not found (404)",
    "This URL is invalid, sorry. Please use the navigation bar or search to continue.",
];

/// The pages of one language.
struct Edition {
    code: String,
    /// The language's name in the language switch.
    name: String,
    /// The language's folder, relative to the English pages, such as `zh-CN/`.
    folder: String,
}

impl Edition {
    /// The language switch's link to a page of this edition.
    fn link(&self, page: &str) -> String {
        let (code, name) = (&self.code, escape(&self.name));
        format!("<a class=\"language\" href=\"{page}\" hreflang=\"{code}\" lang=\"{code}\">{name}</a>")
    }
}

/// Builds the book in all its languages.
pub fn build(workspace: &Workspace, output: Option<&Path>) -> Built {
    let languages = workspace.languages();
    let mut built = pages::build_and(workspace, output, |output| {
        let mut editions = vec![Edition { code: "en".into(), name: "English".into(), folder: String::new() }];
        for code in &languages {
            editions.push(write(workspace, code, output).with_context(|| format!("the book in {code}"))?);
        }
        if !languages.is_empty() {
            editions.iter().try_for_each(|edition| finish(workspace, edition, &editions, output))?;
        }
        Ok(())
    });
    built.sources.extend(languages.iter().map(|code| catalog::file(workspace, code)));
    built.sources.push(workspace.po().join(Elsewhere::FILE));
    built
}

/// Translates the title and description in `book.toml`. Returns the name of the language.
pub(crate) fn describe<'a>(book: &mut BookConfig, translator: &'a Translator) -> Option<&'a str> {
    translator.at(Path::new("../book.toml"), 0);
    book.title = book.title.as_ref().map(|title| translator.text(title, "The title of the book."));
    book.description = book.description.as_ref().map(|text| translator.text(text, "Describes the book."));
    translator.find(
        "(this language)",
        Form::Plain,
        "The name of your language in itself, for the switch: 中文.",
    )
}

/// Writes the pages of one language below `output`.
fn write(workspace: &Workspace, code: &str, output: &Path) -> Result<Edition> {
    let catalog = catalog::read(&catalog::file(workspace, code));
    let catalog = catalog.map_err(|problem| anyhow!("{}", problem.relative_to(&workspace.root)))?;
    let mut translator = Translator::new(workspace, catalog)?;
    translator.code = Some(code.into());
    let translator = Arc::new(translator);
    let output = output.join(code);
    let mut book = pages::load(workspace, Some(&output))?;
    let name = describe(&mut book.config.book, &translator).unwrap_or(code).into();
    book.config.book.language = Some(code.into());
    let site = book.config.get::<String>("output.html.site-url")?.unwrap_or_default();
    book.config.set("output.html.site-url", format!("{}/{code}/", site.trim_end_matches('/')))?;
    book.with_preprocessor(Workbook::new(translator.clone())).build()?;
    let translate =
        |page: String, english: &&str| page.replace(english, &escape(&translator.text(english, "")));
    let not_found = output.join("404.html");
    fs::write(&not_found, NOT_FOUND.iter().fold(fs::read_to_string(&not_found)?, translate))?;

    let contents = Outline::collect(&book_preprocessor::Document::all(&book.book), &workspace.src());
    for (name, recording) in experiments::translated(workspace, &contents, &translator)? {
        fs::write(output.join(format!("forks/{name}.json")), serde_json::to_string(&recording)?)?;
    }
    book::offline::write(&output)?;
    fs::create_dir_all(output.join(ASSETS))?;
    fs::write(output.join(ASSETS).join(WORDS), scripts::words(workspace, &translator)?)?;
    Ok(Edition { code: code.into(), name, folder: format!("{code}/") })
}

/// Adds the language switch, scripts and styles to each page of an edition. All URLs are relative, so the
/// book can be hosted at any path.
fn finish(workspace: &Workspace, edition: &Edition, all: &[Edition], output: &Path) -> Result<()> {
    let output = output.join(&edition.folder);
    let is_english = edition.folder.is_empty();
    let assets = if is_english { &INSERTED[..1] } else { &INSERTED };
    fs::create_dir_all(output.join(ASSETS))?;
    for (asset, _) in assets.iter().filter(|(asset, _)| *asset != WORDS) {
        let file = workspace.book.join("theme").join(ASSETS).join(asset);
        fs::copy(&file, output.join(ASSETS).join(asset))
            .with_context(|| format!("cannot copy {}", file.display()))?;
    }
    let up = if is_english { "" } else { "../" };
    for entry in fs::read_dir(&output)? {
        let file = entry?.path();
        let name = file.file_name().unwrap_or_default().to_string_lossy();
        let page = if name.ends_with(".html") { fs::read_to_string(&file)? } else { String::new() };
        if !page.contains(MENU) {
            continue;
        }
        let same = if name == "404.html" { "index.html" } else { &name };
        let others = all.iter().filter(|other| other.code != edition.code);
        let links = others.map(|other| other.link(&format!("{up}{}{same}", other.folder)));
        let mut page = page.replacen(MENU, &format!("{MENU}{}", links.collect::<String>()), 1);
        for (asset, marker) in assets {
            let tag = match asset.ends_with(".css") {
                true => format!("<link rel=\"stylesheet\" href=\"{ASSETS}/{asset}\">"),
                false => format!("<script src=\"{ASSETS}/{asset}\"></script>"),
            };
            page = page.replacen(marker, &format!("{tag}\n{marker}"), 1);
        }
        fs::write(&file, page)?;
    }
    Ok(())
}

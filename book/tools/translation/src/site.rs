//! The pages of all languages: English at the top, and each other language in a folder below, with the same files in it.

use std::fs;
use std::path::Path;
use std::sync::Arc;

use anyhow::{Context, Result, anyhow};
use chapters::Workbook;
use chapters::contents::Contents;
use chapters::figure::escape;
use chapters::language::Language;
use chapters::workspace::Workspace;
use mdbook_driver::config::BookConfig;
use press::pages::{self, Built};

use crate::messages::Form;
use crate::scripts::{self, Elsewhere};
use crate::translator::Translator;
use crate::{catalog, forks};

/// The folder, in the theme and beside the pages, with the scripts and styles that a book in several languages needs.
const ASSETS: &str = "translated";
/// The script with the words of a language. It is written for each; the others are copied from the theme.
const WORDS: &str = "words.js";
/// What a translated page loads, each before this text of mdBook's. An English page loads only the first.
const INSERTED: [(&str, &str); 5] = [
    ("switch.js", "</body>"),
    ("frame.js", "</body>"),
    (WORDS, "</head>"),
    ("text.css", "</head>"),
    // An address can begin a search at once.
    ("search.js", "<script src=\"searcher"),
];
/// Where the switch goes in mdBook's menu bar.
const MENU: &str = "<div class=\"right-buttons\">";

/// The pages of one language.
struct Edition {
    code: String,
    /// What the switch calls it.
    name: String,
    /// Its folder, from that of the English pages: `zh-CN/`.
    folder: String,
}

impl Edition {
    /// The switch that leads to one of its pages.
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

/// Translates what `book.toml` says about the book. Returns the name of the language.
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
    let translator = Arc::new(Translator::new(workspace, catalog)?);
    let output = output.join(code);
    let mut book = pages::load(workspace, Some(&output))?;
    let name = describe(&mut book.config.book, &translator).unwrap_or(code).into();
    book.config.book.language = Some(code.into());
    let site = book.config.get::<String>("output.html.site-url")?.unwrap_or_default();
    book.config.set("output.html.site-url", format!("{}/{code}/", site.trim_end_matches('/')))?;
    book.with_preprocessor(Workbook::new(translator.clone())).build()?;

    let contents = Contents::collect(&book.book, &workspace.src());
    for (name, fork) in forks::translated(workspace, &contents, &translator)? {
        fs::write(output.join(format!("forks/{name}.json")), serde_json::to_string(&fork)?)?;
    }
    press::offline::write(&output)?;
    fs::create_dir_all(output.join(ASSETS))?;
    fs::write(output.join(ASSETS).join(WORDS), scripts::words(workspace, &translator)?)?;
    Ok(Edition { code: code.into(), name, folder: format!("{code}/") })
}

/// Gives each page of an edition its switch, its scripts and its styles. All addresses are relative, so that the book can lie
/// anywhere.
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
        for (asset, place) in assets {
            let tag = match asset.ends_with(".css") {
                true => format!("<link rel=\"stylesheet\" href=\"{ASSETS}/{asset}\">"),
                false => format!("<script src=\"{ASSETS}/{asset}\"></script>"),
            };
            page = page.replacen(place, &format!("{tag}\n{place}"), 1);
        }
        fs::write(&file, page)?;
    }
    Ok(())
}

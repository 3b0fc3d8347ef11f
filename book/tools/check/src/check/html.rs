//! Parses the rendered pages, to check that every link resolves and nothing is loaded from the network.

use book::serve::percent_decoded;
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use html5ever::tendril::StrTendril;
use html5ever::tokenizer::states::RawKind;
use html5ever::tokenizer::{
    BufferQueue, Tag, TagKind, Token, TokenSink, TokenSinkResult, Tokenizer, TokenizerOpts,
};

/// The IDs, links and custom elements of a page.
#[derive(Debug, Default)]
pub(super) struct Page {
    /// The element IDs, which a link's `#fragment` may refer to.
    pub(super) ids: BTreeSet<String>,
    links: Vec<Link>,
    /// The tag names of the page's scenes, quizzes and other custom elements, in order.
    pub(super) elements: Vec<String>,
    /// The number of unexpanded directives (`{{#`) in the page's text.
    pub(super) directives: usize,
    sections: Vec<Section>,
}

/// A heading, and what follows it up to the next heading of any level.
#[derive(Debug)]
struct Section {
    id: Option<String>,
    level: u8,
    /// The text of its heading, inline code, listings and sessions.
    terms: String,
}

#[derive(Debug)]
struct Link {
    target: String,
    line: usize,
    /// False for resources that the browser loads automatically: style sheets, scripts and images.
    is_anchor: bool,
}

/// A broken link.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Dead {
    /// The page, relative to the output folder.
    pub(super) page: PathBuf,
    /// The line in the rendered page.
    pub(super) line: usize,
    /// The target as it is written.
    pub(super) target: String,
    /// Why the link is broken.
    pub(super) what: String,
}

/// All pages of a rendered book, by their path relative to the output folder.
#[derive(Debug, Default)]
pub(super) struct Pages {
    pub(super) pages: BTreeMap<PathBuf, Page>,
    root: PathBuf,
}

impl Pages {
    /// Reads every HTML file below `root`.
    pub(super) fn read(root: &Path) -> Pages {
        let page = |path: PathBuf| {
            (path.strip_prefix(root).expect("found below it").to_path_buf(), Page::parse(&super::read(&path)))
        };
        Pages {
            pages: crate::files(root, "**/*.html").into_iter().map(page).collect(),
            root: root.to_path_buf(),
        }
    }

    /// All broken links, page by page.
    pub(super) fn dead_links(&self) -> Vec<Dead> {
        let mut dead = Vec::new();
        for (page, content) in &self.pages {
            for link in &content.links {
                if let Some(what) = self.link_error(page, link) {
                    let (page, target) = (page.clone(), link.target.clone());
                    dead.push(Dead { page, line: link.line, target, what });
                }
            }
        }
        dead
    }

    /// Why a link from outside the book to `address`, such as `usage.html#logs`, is broken.
    pub(super) fn address_error(&self, address: &str) -> Option<String> {
        self.link_error(Path::new("index.html"), &Link { target: address.into(), line: 0, is_anchor: true })
    }

    fn link_error(&self, page: &Path, link: &Link) -> Option<String> {
        let (address, fragment) = link.target.split_once('#').unwrap_or((&link.target, ""));
        let address = address.split('?').next().unwrap_or_default();
        if let Some((scheme, _)) = address.split_once(':')
            && scheme.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"+-.".contains(&byte))
        {
            let from_the_network = !link.is_anchor && scheme != "data";
            return from_the_network.then(|| "is loaded from the network".to_string());
        }
        if address.starts_with("//") {
            return Some("leaves out the scheme".into());
        }
        let target = match percent_decoded(address).as_str() {
            "" => page.to_path_buf(),
            // Only the 404 page uses absolute paths, because it is served at any address.
            absolute if absolute.starts_with('/') => PathBuf::from(absolute.trim_start_matches('/')),
            relative => page.parent().unwrap_or(Path::new("")).join(relative),
        };
        let mut target = book_preprocessor::workspace::normalized(&target);
        if target.starts_with("..") {
            return Some("leads out of the book".into());
        }
        if self.root.join(&target).is_dir() {
            target.push("index.html");
        }
        if !self.root.join(&target).is_file() {
            return Some("leads to a page that does not exist".into());
        }
        let fragment = percent_decoded(fragment);
        let known = |page: &Page| page.ids.contains(&fragment);
        if fragment.is_empty() || self.pages.get(&target).is_none_or(known) {
            return None;
        }
        Some(format!("{} has no `#{fragment}`", target.display()))
    }
}

impl Page {
    /// The headings and code of the section with this ID and its subsections. Empty if no heading has the ID.
    pub(super) fn terms_in(&self, id: &str) -> String {
        let mut sections = self.sections.iter().skip_while(|section| section.id.as_deref() != Some(id));
        let Some(first) = sections.next() else { return String::new() };
        let subsections = sections.take_while(|section| section.level > first.level);
        subsections.fold(first.terms.clone(), |terms, section| terms + &section.terms)
    }

    fn parse(text: &str) -> Page {
        let input = BufferQueue::default();
        input.push_back(StrTendril::from(text));
        let reader = Tokenizer::new(Reader::default(), TokenizerOpts::default());
        // `feed` returns early only if the sink asks to run a script, and ours never does.
        let _ = reader.feed(&input);
        reader.end();
        let mut page = reader.sink.page.into_inner();
        page.directives = reader.sink.text.into_inner().matches("{{#").count();
        page
    }
}

/// Collects a [`Page`] from the token stream, without building a tree.
#[derive(Default)]
struct Reader {
    page: RefCell<Page>,
    text: RefCell<String>,
    in_script: Cell<bool>,
    in_term: Cell<bool>,
}

impl TokenSink for Reader {
    type Handle = ();

    fn process_token(&self, token: Token, line: u64) -> TokenSinkResult<()> {
        match token {
            Token::TagToken(tag) => return self.tag(&tag, line as usize),
            Token::CharacterTokens(text) if !self.in_script.get() => {
                self.text.borrow_mut().push_str(&text);
                self.push_terms(&text);
            }
            _ => {}
        }
        TokenSinkResult::Continue
    }
}

impl Reader {
    /// Adds `text` to the current section, if it is code or a heading.
    fn push_terms(&self, text: &str) {
        if self.in_term.get()
            && let Some(section) = self.page.borrow_mut().sections.last_mut()
        {
            section.terms.push_str(text);
        }
    }

    fn tag(&self, tag: &Tag, line: usize) -> TokenSinkResult<()> {
        let raw = match &*tag.name {
            "script" => Some(RawKind::ScriptData),
            "style" => Some(RawKind::Rawtext),
            _ => None,
        };
        self.in_script.set(raw.is_some() && tag.kind == TagKind::StartTag);
        let level = tag.name.strip_prefix('h').and_then(|level| level.parse().ok());
        if level.is_some() || matches!(&*tag.name, "code" | "pre") {
            self.push_terms("\n");
            self.in_term.set(tag.kind == TagKind::StartTag);
        }
        if tag.kind == TagKind::EndTag {
            return TokenSinkResult::Continue;
        }
        let mut page = self.page.borrow_mut();
        if let Some(level) = level {
            let id = tag.attrs.iter().find(|attribute| &*attribute.name.local == "id");
            page.sections.push(Section {
                id: id.map(|id| id.value.to_string()),
                level,
                terms: String::new(),
            });
        }
        page.elements.extend(tag.name.starts_with("ha-").then(|| tag.name.to_string()));
        for attribute in &tag.attrs {
            let value = attribute.value.to_string();
            match (&*tag.name, &*attribute.name.local) {
                (_, "id") | ("a", "name") => {
                    page.ids.insert(value);
                }
                ("a" | "area", "href") => page.links.push(Link { target: value, line, is_anchor: true }),
                ("link", "href") | ("img" | "script" | "iframe" | "source" | "video" | "audio", "src") => {
                    page.links.push(Link { target: value, line, is_anchor: false });
                }
                _ => {}
            }
        }
        match raw {
            Some(kind) => TokenSinkResult::RawData(kind),
            None => TokenSinkResult::Continue,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn dead(files: &[(&str, &str)]) -> Vec<String> {
        let folder = tempfile::tempdir().unwrap();
        for (name, text) in files {
            std::fs::create_dir_all(folder.path().join(name).parent().unwrap()).unwrap();
            std::fs::write(folder.path().join(name), text).unwrap();
        }
        let pages = Pages::read(folder.path());
        pages
            .dead_links()
            .iter()
            .map(|dead| format!("{}:{} {}", dead.page.display(), dead.line, dead.what))
            .collect()
    }

    #[test]
    fn valid_links_are_not_reported() {
        let page = "<h1 id='a b'>A</h1><a name=old></a><a href='#a%20b'></a><a href='sub/b.html#x'></a><a href='https://redis.io'></a><a href='sub/'></a><img src='data:image/png;base64,x'><a href='b.txt#nothing'></a><script>'<a href=nope>'</script>";
        let files = [
            ("a.html", page),
            ("b.txt", ""),
            ("sub/b.html", "<p id=x><a href='../a.html#old'>"),
            ("sub/index.html", ""),
        ];
        assert_eq!(dead(&files), Vec::<String>::new());
    }

    #[test]
    fn dead_links_are_reported() {
        let page = "<p>\n<a href='#no'></a>\n<a href='no.html'></a>\n<a href='../x.html'></a>\n<script src='https://cdn.example/x.js'></script>";
        assert_eq!(
            dead(&[("a.html", page)]),
            [
                "a.html:2 a.html has no `#no`",
                "a.html:3 leads to a page that does not exist",
                "a.html:4 leads out of the book",
                "a.html:5 is loaded from the network",
            ]
        );
    }

    #[test]
    fn directives_in_scripts_are_not_counted() {
        let page = Page::parse("<p>{{#include}} <code>{{#x}}</code><script>{{#y}}</script><p>{{#z}}");
        assert_eq!(page.directives, 3);
    }
}

//! Records the node's default configuration in `book/src/defaults.toml`.

use std::collections::BTreeMap;
use std::io;

use book_preprocessor::defaults::FILE;
use book_preprocessor::problem::Problem;
use book_preprocessor::workspace::Workspace;
use core_types::ArgsBuf;
use node::config::Config;

/// All directives with their defaults, as `CONFIG GET` reports them.
pub fn all() -> String {
    let every = ArgsBuf::from_parts([b"*".as_slice()]);
    let config = Config::for_server::<&str>(&[], &mut |_| Ok(Vec::new())).expect("there are no arguments");
    let all: BTreeMap<String, String> = config.get_matching(every.as_args()).into_iter().collect();
    let text = toml::to_string(&all).expect("names and values are text");
    format!("# The node's defaults, written by `cargo book record`.\n{text}")
}

/// Updates `defaults.toml`. Returns a message if the file has changed.
pub fn record(workspace: &Workspace) -> io::Result<Option<String>> {
    let (file, text) = (workspace.src().join(FILE), all());
    if std::fs::read_to_string(&file).ok().as_ref() == Some(&text) {
        return Ok(None);
    }
    std::fs::write(&file, text)?;
    Ok(Some(format!("recorded {FILE}")))
}

/// Checks that the file is up to date, if the book has one.
pub(crate) fn check(workspace: &Workspace) -> Option<Problem> {
    let file = workspace.src().join(FILE);
    let old = std::fs::read_to_string(&file).ok()?;
    (old != all()).then(|| Problem::new(file, 0, "the node's defaults have changed: run `cargo book record`"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_parameters_page_lists_every_directive() {
        let page = concat!(env!("CARGO_MANIFEST_DIR"), "/../../src/parameters.md");
        let page = std::fs::read_to_string(page).expect("the page is there");
        let all: BTreeMap<String, String> = toml::from_str(&all()).expect("it was written as TOML");
        assert_eq!(all["repl-backlog-size"], "1048576");
        let missing: Vec<&String> = all.keys().filter(|name| !page.contains(&format!("`{name}`"))).collect();
        assert!(missing.is_empty(), "book/src/parameters.md does not list {missing:?}");
    }
}

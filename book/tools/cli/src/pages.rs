//! Builds the pages, by running mdBook with our preprocessor in the same process.

use std::path::{Path, PathBuf};

use anyhow::Result;
use book_preprocessor::problem::Problem;
use book_preprocessor::workspace::Workspace;
use mdbook_driver::MDBook;
use mdbook_driver::config::Config;

use crate::logs::{self, Logged};
use crate::offline;
use crate::preprocessor::Workbook;
use crate::replace_pages::{NEW, replace};

/// A finished build.
#[derive(Debug, Default)]
pub struct Built {
    /// The files outside `book/src` that the pages depend on.
    pub sources: Vec<PathBuf>,
    /// The problems in the chapters. If there are any, no pages were written.
    pub problems: Vec<Problem>,
    /// The warnings and errors that mdBook logged.
    pub logged: Vec<Logged>,
    /// The error that stopped mdBook, unless it is already in `problems`.
    pub failure: Option<String>,
}

impl Built {
    /// Whether the build has no errors. Warnings are allowed.
    pub fn is_good(&self) -> bool {
        let no_errors = !self.logged.iter().any(|logged| logged.is_error);
        self.problems.is_empty() && self.failure.is_none() && no_errors
    }

    /// All problems, errors and warnings, one line each.
    pub fn report(&self, workspace: &Workspace) -> Vec<String> {
        let relative = |problem: &Problem| problem.clone().relative_to(&workspace.root).to_string();
        let mut lines: Vec<String> = self.problems.iter().map(relative).collect();
        lines.extend(self.failure.clone());
        for Logged { is_error, message } in &self.logged {
            lines.push(format!("{}: {message}", if *is_error { "error" } else { "warning" }));
        }
        lines
    }
}

/// Reads `book.toml` and the chapters. The output goes to `output`, or where `book.toml` says.
pub fn load(workspace: &Workspace, output: Option<&Path>) -> Result<MDBook> {
    let mut config = Config::from_disk(workspace.book.join("book.toml"))?;
    config.update_from_env()?;
    if let Some(output) = output {
        config.build.build_dir = output.to_path_buf();
    }
    MDBook::load_with_config(&workspace.book, config)
}

/// A build function: [`build`], or one that adds other languages.
pub type Build = fn(&Workspace, Option<&Path>) -> Built;

/// Builds the English book.
pub fn build(workspace: &Workspace, output: Option<&Path>) -> Built {
    build_and(workspace, output, |_| Ok(()))
}

/// Builds the English book, and calls `add` with the folder of the new pages before they replace the old
/// ones.
pub fn build_and(
    workspace: &Workspace,
    output: Option<&Path>,
    add: impl FnOnce(&Path) -> Result<()>,
) -> Built {
    let workbook = Workbook::default();
    let (result, logged) = logs::collect(|| {
        let mut book = load(workspace, output)?;
        book.with_preprocessor(workbook.clone());
        write(book, add)
    });
    let expanded = workbook.take();
    let failure = match result {
        Err(error) if expanded.problems.is_empty() => Some(format!("{error:#}")),
        _ => None,
    };
    let sources = expanded.sources.into_iter().collect();
    Built { sources, problems: expanded.problems, logged, failure }
}

/// Writes the pages. The old ones stay until the build is complete.
fn write(mut book: MDBook, add: impl FnOnce(&Path) -> Result<()>) -> Result<()> {
    let output = book.root.join(&book.config.build.build_dir);
    book.config.build.build_dir = output.join(NEW);
    book.build()?;
    offline::write(&book.build_dir_for("html"))?;
    add(&book.build_dir_for("html"))?;
    replace(&output)
}

/// Where `cargo book build` puts the pages, and `cargo book serve` the English ones.
pub fn output(workspace: &Workspace) -> Result<PathBuf> {
    let config = Config::from_disk(workspace.book.join("book.toml"))?;
    Ok(workspace.book.join(config.build.build_dir))
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::io::{Read, Write};
    use std::net::{SocketAddr, TcpStream};
    use std::sync::{Arc, Mutex};

    use mdbook_renderer::{RenderContext, Renderer};

    use super::*;
    use crate::serve::Site;

    /// A renderer that runs after the HTML renderer, and requests a page during the build.
    struct Reader {
        address: SocketAddr,
        seen: Arc<Mutex<String>>,
    }

    impl Renderer for Reader {
        fn name(&self) -> &str {
            "reader"
        }

        fn render(&self, _: &RenderContext) -> Result<()> {
            *self.seen.lock().unwrap() = page(self.address);
            Ok(())
        }
    }

    fn page(address: SocketAddr) -> String {
        let mut stream = TcpStream::connect(address).unwrap();
        write!(stream, "GET /one.html HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n").unwrap();
        let mut answer = String::new();
        stream.read_to_string(&mut answer).unwrap();
        answer
    }

    #[test]
    fn old_pages_are_served_during_a_rebuild() {
        let folder = tempfile::tempdir().unwrap();
        let workspace = Workspace::at(folder.path());
        fs::create_dir_all(workspace.src()).unwrap();
        fs::write(workspace.book.join("book.toml"), "[output.html]\n").unwrap();
        fs::write(workspace.src().join("SUMMARY.md"), "[One](one.md)\n").unwrap();
        let site = Site::listen(workspace.book.join("book/html"), "127.0.0.1", 0).unwrap();
        let (address, seen) = (site.address().unwrap(), Arc::<Mutex<String>>::default());
        site.start();
        let build = |text: &str| {
            fs::write(workspace.src().join("one.md"), text).unwrap();
            let mut book = load(&workspace, None).unwrap();
            book.with_renderer(Reader { address, seen: seen.clone() });
            write(book, |_| Ok(())).unwrap();
        };
        build("The old text");
        assert!(page(address).contains("The old text"));
        build("The new text");
        let meanwhile = seen.lock().unwrap().clone();
        assert!(meanwhile.starts_with("HTTP/1.0 200 ") && meanwhile.contains("The old text"), "{meanwhile}");
        assert!(page(address).contains("The new text"));
        site.stop();
    }
}

//! A small book in a folder of its own, for the tests.

use std::path::{Path, PathBuf};
use std::time::Duration;

use book_check::check::{self, Options, Part};
use book_check::session::Programs;
use book_preprocessor::workspace::Workspace;
use tempfile::TempDir;

/// A valid `book.toml`.
pub(crate) const CONFIG: &str = "\
[book]
title = \"A small book\"

[build]
create-missing = false

[output.html]
smart-punctuation = true
";

/// The `book.toml` section that registers a preprocessor with plain mdBook.
pub(crate) fn preprocessor(command: &str) -> String {
    format!("\n[preprocessor.{}]\nbefore = [\"links\"]\ncommand = '{command}'\n", book_preprocessor::NAME)
}

/// The command of our own preprocessor.
pub(crate) fn our_command() -> String {
    format!("\"{}\" preprocess", fake_server().display())
}

/// A book that is removed when it goes out of scope.
pub(crate) struct SmallBook {
    folder: TempDir,
}

impl SmallBook {
    /// A valid book with one chapter, `a.md`.
    pub(crate) fn new(chapter: &str) -> SmallBook {
        let book = SmallBook { folder: tempfile::tempdir().expect("a folder") };
        book.write("book/book.toml", &format!("{CONFIG}{}", preprocessor(&our_command())));
        book.write("book/src/SUMMARY.md", "# Summary\n\n- [A](a.md)\n");
        book.write("book/src/a.md", chapter);
        book
    }

    /// Writes a file, with its folders.
    pub(crate) fn write(&self, path: &str, text: &str) {
        let path = self.path(path);
        std::fs::create_dir_all(path.parent().expect("below the root")).expect("a folder");
        std::fs::write(path, text).expect("a file");
    }

    pub(crate) fn read(&self, path: &str) -> String {
        std::fs::read_to_string(self.path(path)).expect("a file")
    }

    pub(crate) fn path(&self, path: &str) -> PathBuf {
        self.folder.path().join(path)
    }

    pub(crate) fn workspace(&self) -> Workspace {
        Workspace::at(self.folder.path())
    }

    /// The problems that `check` finds in these parts.
    pub(crate) fn check(&self, parts: &[Part]) -> Vec<String> {
        self.check_with(Options { parts: parts.to_vec(), recordings: |_| Vec::new(), ..Options::default() })
    }

    pub(crate) fn check_with(&self, options: Options) -> Vec<String> {
        check::run(&self.workspace(), &options).iter().map(ToString::to_string).collect()
    }

    /// The problems of the sessions, run with the fake programs.
    pub(crate) fn sessions(&self, bless: bool, limit: Duration) -> Vec<String> {
        self.sessions_with(Options { bless, limit, ..Options::default() })
    }

    pub(crate) fn sessions_with(&self, options: Options) -> Vec<String> {
        let as_program = |word: &str| [fake_server(), word.into()];
        let programs = Some(
            Programs::default().with("ha-server", as_program("server")).with("ha-cli", as_program("cli")),
        );
        self.check_with(Options { parts: vec![Part::Sessions], programs, ..options })
    }
}

/// The path of the binary built from `examples/fake_server.rs`. Cargo puts `examples` next to the programs.
fn fake_server() -> PathBuf {
    let examples = Path::new(env!("CARGO_BIN_EXE_book-check")).with_file_name("examples");
    let path = examples.join(format!("fake_server{}", std::env::consts::EXE_SUFFIX));
    assert!(path.is_file(), "{} is missing: `cargo build -p book-check --examples`", path.display());
    path
}

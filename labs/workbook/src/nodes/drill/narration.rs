//! Where a drill describes what the nodes do. A lab's drill uses the screen. `drill all` has too much to
//! tell, so it uses a file, and the screen shows one line for each phase.

use std::fs::File;
use std::io::{self, Write};
use std::path::Path;

use anyhow::{Context, Result};
use terminal::say;

use crate::nodes::status_table::StatusTable;
use crate::repo;

pub(super) enum Narration {
    Screen,
    File(File),
}

impl Narration {
    /// Replaces the narration of the last run.
    pub(super) fn to_file(path: &Path) -> Result<Narration> {
        repo::write(path, "")?;
        let file = File::options().append(true).open(path);
        Ok(Narration::File(file.with_context(|| format!("cannot write {}", path.display()))?))
    }

    fn is_in_file(&self) -> bool {
        matches!(self, Narration::File(_))
    }

    pub(super) fn line(&self, text: &str) {
        match self {
            Narration::Screen => say!("{text}"),
            // A failed write must not end the drill, whose report does not depend on this file.
            Narration::File(file) => drop(writeln!(&*file, "{}", terminal::plain(text))),
        }
    }

    pub(super) fn table(&self, table: &StatusTable) {
        match self {
            Narration::Screen => table.print(),
            Narration::File(_) => self.line(&table.lines(None).join("\n")),
        }
    }

    /// Prints a stage's title, which both the screen and the file need.
    pub(super) fn title(&self, title: &str) {
        self.line(&format!("\n  {title}"));
        self.progress(&format!("\n  {title}\n"));
    }

    /// Prints text that replaces the narration on the screen. It need not be a complete line.
    pub(super) fn progress(&self, text: &str) {
        if self.is_in_file() {
            print_now(text);
        }
    }
}

/// Prints text that need not be a complete line.
pub(super) fn print_now(text: &str) {
    print!("{}", terminal::fit(text, terminal::columns()));
    let _ = io::stdout().flush();
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn the_file_has_the_last_runs_narration_without_colours_or_progress() {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("cluster/drill.log");
        Narration::to_file(&path).expect("a file").line("an earlier run");
        let narration = Narration::to_file(&path).expect("a file");
        narration.title("A pair");
        narration.progress("    master crashes …");
        narration.line("master: \x1b[31mshuts down\x1b[0m");
        narration.table(&StatusTable { notes: vec!["Epoch  7".into()], ..StatusTable::default() });
        assert_eq!(fs::read_to_string(path).unwrap(), "\n  A pair\nmaster: shuts down\n  Epoch  7\n");
    }
}

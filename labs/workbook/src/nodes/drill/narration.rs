//! Where a drill describes what the nodes do. `drill.log` gets everything. A lab's drill shows most of it on
//! the screen too. `drill all` has too much to tell, so its screen shows one line for each phase.

use std::fs::File;
use std::io::{self, Write};
use std::path::Path;

use anyhow::{Context, Result};
use terminal::say;

use crate::nodes::status_table::StatusTable;
use crate::repo;

pub(super) struct Narration {
    file: File,
    /// The file's path, as the reader types it.
    shown_path: String,
    /// Whether the screen shows only the progress.
    is_brief: bool,
}

impl Narration {
    /// Replaces the narration of the last run.
    pub(super) fn new(path: &Path, shown_path: String, is_brief: bool) -> Result<Narration> {
        repo::write(path, "")?;
        let file = File::options().append(true).open(path);
        let file = file.with_context(|| format!("cannot write {}", path.display()))?;
        Ok(Narration { file, shown_path, is_brief })
    }

    /// Names the file, if the screen will not have the narration.
    pub(super) fn point_to_file(&self) {
        self.progress(&format!("  What the nodes do, step by step: {}\n", self.shown_path));
    }

    pub(super) fn line(&self, text: &str) {
        self.detail(text);
        if !self.is_brief {
            say!("{text}");
        }
    }

    /// Writes a line that only the file needs.
    pub(super) fn detail(&self, text: &str) {
        // A failed write must not end the drill, whose report does not depend on this file.
        let _ = writeln!(&self.file, "{}", terminal::plain(text));
    }

    /// Writes a list to the file. The screen gets its heading, and where to find the items.
    pub(super) fn list(&self, heading: &str, items: &[String]) {
        if items.is_empty() {
            return self.line(&format!("\n  {heading}: none"));
        }
        self.detail(&format!("\n  {heading}:\n\n      {}", items.join("\n      ")));
        if !self.is_brief {
            say!("\n  {heading}: {} in {}", items.len(), self.shown_path);
        }
    }

    pub(super) fn table(&self, table: &StatusTable) {
        self.detail(&table.lines(None).join("\n"));
        if !self.is_brief {
            table.print();
        }
    }

    /// Prints a stage's title, which both the screen and the file need.
    pub(super) fn title(&self, title: &str) {
        self.line(&format!("\n  {title}"));
        self.progress(&format!("\n  {title}\n"));
    }

    /// Prints text that replaces the narration on the screen. It need not be a complete line.
    pub(super) fn progress(&self, text: &str) {
        if self.is_brief {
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
        let new = || Narration::new(&path, String::new(), true).expect("a file");
        new().line("an earlier run");
        let narration = new();
        narration.title("A pair");
        narration.progress("    master crashes …");
        narration.line("master: \x1b[31mshuts down\x1b[0m");
        narration.table(&StatusTable { notes: vec!["Epoch  7".into()], ..StatusTable::default() });
        assert_eq!(fs::read_to_string(path).unwrap(), "\n  A pair\nmaster: shuts down\n  Epoch  7\n");
    }
}

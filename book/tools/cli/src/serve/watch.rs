//! Watches the book's source files.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::sync::mpsc::{Receiver, channel};
use std::time::Duration;

use anyhow::{Context, Result, bail};
use notify::event::{AccessKind, AccessMode, EventKind, ModifyKind};
use notify::{Event, RecommendedWatcher, RecursiveMode, Watcher};

use super::folder_of;
use chapters::workspace::Workspace;

/// The debounce interval. Editors save a file in several steps, and a checkout writes many files.
const DEBOUNCE: Duration = Duration::from_millis(120);

/// The watched files and folders.
pub(super) struct Watch {
    watcher: RecommendedWatcher,
    events: Receiver<notify::Result<Event>>,
    /// The folders that are watched recursively.
    trees: Vec<PathBuf>,
    /// The single files that are watched.
    files: BTreeSet<PathBuf>,
    folders: BTreeSet<PathBuf>,
}

impl Watch {
    /// Watches the chapters, the theme and `book.toml`.
    pub(super) fn new(workspace: &Workspace) -> Result<Watch> {
        let (sender, events) = channel();
        let watcher = notify::recommended_watcher(sender).context("cannot watch files")?;
        let trees = vec![workspace.src(), workspace.book.join("theme")];
        let mut watch = Watch { watcher, events, trees, files: BTreeSet::new(), folders: BTreeSet::new() };
        for tree in watch.trees.iter().filter(|tree| tree.is_dir()) {
            watch
                .watcher
                .watch(tree, RecursiveMode::Recursive)
                .with_context(|| tree.display().to_string())?;
        }
        watch.also(&[workspace.book.join("book.toml")]);
        Ok(watch)
    }

    /// Adds files to watch. The watch is set on their folders, because an editor may save by replacing the
    /// file.
    pub(super) fn also(&mut self, files: &[PathBuf]) {
        for file in files {
            let inside = self.trees.iter().any(|tree| file.starts_with(tree));
            let folder = folder_of(file);
            if !inside && self.files.insert(file.clone()) && self.folders.insert(folder.to_path_buf()) {
                // A missing folder was already reported as an error of the chapter.
                let _ = self.watcher.watch(folder, RecursiveMode::NonRecursive);
            }
        }
    }

    /// Waits for a change, and then until changes stop. Returns one of the changed files.
    pub(super) fn wait(&self) -> Result<PathBuf> {
        loop {
            let Ok(event) = self.events.recv() else { bail!("the file watcher ended") };
            if let Some(changed) = self.relevant(event) {
                while self.events.recv_timeout(DEBOUNCE).is_ok() {}
                return Ok(changed);
            }
        }
    }

    fn relevant(&self, event: notify::Result<Event>) -> Option<PathBuf> {
        let event = event.ok()?;
        let written = match event.kind {
            EventKind::Access(AccessKind::Close(mode)) => mode == AccessMode::Write,
            EventKind::Access(_) | EventKind::Modify(ModifyKind::Metadata(_)) => false,
            _ => true,
        };
        let counts =
            |path: &Path| self.trees.iter().any(|tree| path.starts_with(tree)) || self.files.contains(path);
        event.paths.into_iter().find(|path| written && counts(path) && !is_scratch(path))
    }
}

/// Whether this is an editor's swap or backup file.
fn is_scratch(path: &Path) -> bool {
    let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
    name.starts_with('.') || name.starts_with('#') || name.ends_with('~') || name == "4913"
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_chapters_and_included_sources_trigger_a_rebuild() {
        let root = tempfile::tempdir().unwrap();
        // On some systems the temporary folder is a symbolic link, and events use the resolved path.
        let root = root.path().canonicalize().unwrap();
        let workspace = Workspace::at(&root);
        for folder in ["book/src", "book/theme", "code"] {
            std::fs::create_dir_all(root.join(folder)).unwrap();
        }
        std::fs::write(root.join("book/book.toml"), "").unwrap();
        std::fs::write(root.join("code/a.rs"), "").unwrap();
        let mut watch = Watch::new(&workspace).unwrap();
        watch.also(&[root.join("code/a.rs")]);
        std::fs::write(root.join("code/other.rs"), "x").unwrap();
        std::fs::write(root.join("book/src/.a.md.swp"), "x").unwrap();
        std::fs::write(root.join("code/a.rs"), "x").unwrap();
        assert_eq!(watch.wait().unwrap(), root.join("code/a.rs"));
        std::fs::write(root.join("book/src/new.md"), "x").unwrap();
        assert_eq!(watch.wait().unwrap(), root.join("book/src/new.md"));
    }
}

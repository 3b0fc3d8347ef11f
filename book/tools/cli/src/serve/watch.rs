//! Watches the book's source files by polling.
//!
//! File events would fail some readers: there are none on WSL's `/mnt/c` or in many shared folders, and other
//! programs can use up the inotify watches.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant, SystemTime};
use std::{fs, thread};

use book_preprocessor::workspace::Workspace;
use walkdir::WalkDir;

/// The debounce interval. Editors save a file in several steps, and a checkout writes many files.
const DEBOUNCE: Duration = Duration::from_millis(120);

const MIN_INTERVAL: Duration = Duration::from_millis(400);
const MAX_INTERVAL: Duration = Duration::from_secs(10);

/// On a slow file system, the interval is this many times as long as a poll.
const IDLE_FACTOR: u32 = 100;

/// The extensions of spare copies and temporary files.
const SCRATCH: [&str; 5] = ["bak", "old", "orig", "swp", "tmp"];

/// A file's modification time and size.
type Stamp = (SystemTime, u64);

/// The watched files and folders.
pub(super) struct Watch {
    /// The folders that are watched recursively.
    trees: Vec<PathBuf>,
    /// The single files that are watched.
    files: BTreeSet<PathBuf>,
    /// The files that existed at the last poll.
    stamps: BTreeMap<PathBuf, Stamp>,
}

impl Watch {
    /// Watches the chapters, the theme and `book.toml`.
    pub(super) fn new(workspace: &Workspace) -> Watch {
        let trees = vec![workspace.src(), workspace.book.join("theme")];
        let files = BTreeSet::from([workspace.book.join("book.toml")]);
        let mut watch = Watch { trees, files, stamps: BTreeMap::new() };
        watch.poll();
        watch
    }

    /// Adds files to watch. They need not exist yet.
    pub(super) fn also(&mut self, files: &[PathBuf]) {
        for file in files {
            let inside = self.trees.iter().any(|tree| file.starts_with(tree));
            if !inside && self.files.insert(file.clone()) {
                self.stamps.extend(stamp(file.clone()));
            }
        }
    }

    /// Waits for a change, and then until changes stop. Returns one of the changed files.
    #[expect(clippy::disallowed_methods, reason = "polls the real file system")]
    pub(super) fn wait(&mut self) -> PathBuf {
        loop {
            let start = Instant::now();
            if let Some(changed) = self.poll() {
                loop {
                    thread::sleep(DEBOUNCE);
                    if self.poll().is_none() {
                        return changed;
                    }
                }
            }
            thread::sleep((start.elapsed() * IDLE_FACTOR).clamp(MIN_INTERVAL, MAX_INTERVAL));
        }
    }

    /// Returns a file that was written, added or removed since the last poll.
    fn poll(&mut self) -> Option<PathBuf> {
        let walk = |tree| {
            let entries = WalkDir::new(tree).follow_links(true).into_iter();
            entries
                .filter_entry(|entry| !is_scratch(entry.path()))
                .flatten()
                .map(walkdir::DirEntry::into_path)
        };
        let paths = self.trees.iter().flat_map(walk).chain(self.files.iter().cloned());
        let old = std::mem::replace(&mut self.stamps, paths.filter_map(stamp).collect());
        let has_changed = |path: &&PathBuf| old.get(*path) != self.stamps.get(*path);
        (old != self.stamps).then(|| self.stamps.keys().chain(old.keys()).find(has_changed).cloned())?
    }
}

fn stamp(path: PathBuf) -> Option<(PathBuf, Stamp)> {
    let file = fs::metadata(&path).ok().filter(fs::Metadata::is_file)?;
    Some((path, (file.modified().ok()?, file.len())))
}

/// Whether this is a spare copy, or an editor's swap or backup file.
fn is_scratch(path: &Path) -> bool {
    let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
    name.starts_with(['.', '#'])
        || name.ends_with('~')
        || name == "4913"
        || name.rsplit_once('.').is_some_and(|(_, extension)| SCRATCH.contains(&extension))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Watches a book with one chapter, which includes `code/a.rs`.
    fn watched_book(root: &Path) -> Watch {
        for folder in ["book/src", "book/theme", "code"] {
            fs::create_dir_all(root.join(folder)).unwrap();
        }
        for file in ["book/book.toml", "book/src/a.md", "code/a.rs"] {
            fs::write(root.join(file), "").unwrap();
        }
        let mut watch = Watch::new(&Workspace::at(root));
        watch.also(&[root.join("code/a.rs")]);
        watch
    }

    #[test]
    fn only_chapters_and_included_sources_trigger_a_rebuild() {
        let folder = tempfile::tempdir().unwrap();
        let root = folder.path().canonicalize().unwrap();
        let mut watch = watched_book(&root);
        for file in ["code/other.rs", "book/src/.a.md.swp", "book/src/a.md.bak"] {
            fs::write(root.join(file), "x").unwrap();
        }
        assert_eq!(watch.poll(), None);
        for file in ["code/a.rs", "book/src/new.md"] {
            fs::write(root.join(file), "x").unwrap();
            assert_eq!(watch.wait(), root.join(file));
        }
        fs::remove_file(root.join("book/src/a.md")).unwrap();
        assert_eq!(watch.poll(), Some(root.join("book/src/a.md")));
    }

    #[test]
    fn a_save_without_a_file_event_triggers_a_rebuild() {
        let folder = tempfile::tempdir().unwrap();
        let root = folder.path().canonicalize().unwrap();
        let mut watch = watched_book(&root);
        // Writing through a hard link in another folder raises no event in the book.
        fs::hard_link(root.join("book/src/a.md"), root.join("link")).unwrap();
        fs::write(root.join("link"), "x").unwrap();
        assert_eq!(watch.poll(), Some(root.join("book/src/a.md")));
    }
}

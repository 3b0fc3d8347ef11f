//! A release as files in memory: from a folder, from git, or from an archive.
//!
//! `build.rs` also uses this module, so it must not depend on the rest of this crate.

use std::collections::BTreeMap;
use std::fs;
use std::io::Read;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use flate2::Compression;
use flate2::read::GzDecoder;
use flate2::write::GzEncoder;

/// A file's contents, and whether it is executable.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct File {
    /// The contents.
    pub(crate) bytes: Vec<u8>,
    /// Whether it is a script that can be run.
    pub(crate) executable: bool,
}

/// Files, keyed by path relative to the repository root.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct FileTree(pub(crate) BTreeMap<PathBuf, File>);

/// The binary file that the macOS Finder writes into the folders that it shows.
const FINDER_FILE: &str = ".DS_Store";

/// Names that are never part of a release, in any folder: other tools' data, and build output.
const EXCLUDED_NAMES: [&str; 6] = [".git", "target", "node_modules", "__pycache__", ".cargo-ok", FINDER_FILE];

/// Paths that are not part of a release: the built book, and a learner's progress.
const EXCLUDED_PATHS: [&str; 4] = ["book/book", "progress.toml", "progress.toml.new", "progress-backup"];

/// Whether a folder is missing, or looks empty to its owner.
pub(crate) fn is_empty_folder(folder: &Path) -> bool {
    let mut entries = fs::read_dir(folder).into_iter().flatten();
    entries.all(|entry| entry.is_ok_and(|entry| entry.file_name() == FINDER_FILE))
}

impl FileTree {
    /// The files below a folder.
    pub(crate) fn of_folder(root: &Path) -> Result<FileTree> {
        let mut tree = FileTree::default();
        let mut left = vec![PathBuf::new()];
        while let Some(next) = left.pop() {
            let context = || format!("cannot read {}", root.join(&next).display());
            for entry in fs::read_dir(root.join(&next)).with_context(context)? {
                let entry = entry.with_context(context)?;
                let inside = next.join(entry.file_name());
                let is_included = EXCLUDED_NAMES.iter().all(|name| entry.file_name() != *name)
                    && EXCLUDED_PATHS.iter().all(|path| inside != Path::new(path));
                if is_included && entry.path().is_dir() {
                    left.push(inside);
                } else if is_included && entry.path().is_file() {
                    // This skips an editor's lock file, which is a symbolic link to nothing.
                    let bytes = fs::read(entry.path()).with_context(context)?;
                    tree.0.insert(inside, File { bytes, executable: is_executable(&entry.path()) });
                }
            }
        }
        Ok(tree)
    }

    /// The files of a tar archive.
    pub(crate) fn of_tar(archive: impl Read) -> Result<FileTree> {
        let context = || "cannot read a release's archive";
        let mut tree = FileTree::default();
        for entry in tar::Archive::new(archive).entries().with_context(context)? {
            let mut entry = entry.with_context(context)?;
            if !entry.header().entry_type().is_file() {
                continue;
            }
            let path = entry.path().with_context(context)?.into_owned();
            let executable = entry.header().mode().is_ok_and(|mode| mode & 0o100 != 0);
            let mut bytes = Vec::new();
            entry.read_to_end(&mut bytes).with_context(context)?;
            tree.0.insert(path, File { bytes, executable });
        }
        Ok(tree)
    }

    /// The files of a compressed archive.
    pub(crate) fn unpacked(archive: &[u8]) -> Result<FileTree> {
        FileTree::of_tar(GzDecoder::new(archive))
    }

    /// Packs the files into a compressed archive. The result is reproducible.
    pub(crate) fn packed(&self, compression: Compression) -> Result<Vec<u8>> {
        let context = || "cannot pack a release";
        let mut archive = tar::Builder::new(GzEncoder::new(Vec::new(), compression));
        for (path, file) in &self.0 {
            let mut header = tar::Header::new_gnu();
            header.set_size(file.bytes.len() as u64);
            header.set_mode(if file.executable { 0o755 } else { 0o644 });
            archive.append_data(&mut header, path, &file.bytes[..]).with_context(context)?;
        }
        archive.into_inner().and_then(GzEncoder::finish).with_context(context)
    }

    /// Writes all files below a folder.
    pub(crate) fn write(&self, root: &Path) -> Result<()> {
        self.0.iter().try_for_each(|(path, file)| file.write(&root.join(path)))
    }
}

impl File {
    /// Writes the file, and creates its folder.
    pub(crate) fn write(&self, path: &Path) -> Result<()> {
        let context = || format!("cannot write {}", path.display());
        if let Some(parent) = path.parent() {
            fs::create_dir_all(parent).with_context(context)?;
        }
        fs::write(path, &self.bytes).with_context(context)?;
        #[cfg(unix)]
        if self.executable {
            use std::os::unix::fs::PermissionsExt;
            fs::set_permissions(path, fs::Permissions::from_mode(0o755)).with_context(context)?;
        }
        Ok(())
    }
}

#[cfg(unix)]
fn is_executable(path: &Path) -> bool {
    use std::os::unix::fs::PermissionsExt;
    fs::metadata(path).is_ok_and(|found| found.permissions().mode() & 0o100 != 0)
}

#[cfg(not(unix))]
fn is_executable(_: &Path) -> bool {
    false
}

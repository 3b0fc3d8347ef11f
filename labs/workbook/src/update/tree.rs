//! A release as files in memory: from a folder, from git, or from an archive.
//!
//! `build.rs` also uses this module, so it must not depend on the rest of this crate.

use std::collections::BTreeMap;
use std::fs;
use std::io::Read;
use std::path::{Path, PathBuf};

use flate2::Compression;
use flate2::read::GzDecoder;
use flate2::write::GzEncoder;

/// A file's contents, and whether it is executable.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct File {
    pub(crate) bytes: Vec<u8>,
    pub(crate) runs: bool,
}

/// Files, keyed by path relative to the repository root.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Tree(pub(crate) BTreeMap<PathBuf, File>);

/// Names that are never part of a release: git's data, build output, and a learner's progress.
const NOT_OURS: [&str; 5] = [".git", "target", "progress.toml", "progress-backup", ".cargo-ok"];

impl Tree {
    /// The files below a folder.
    pub(crate) fn of_folder(root: &Path) -> Result<Tree, String> {
        let mut tree = Tree::default();
        let mut left = vec![PathBuf::new()];
        while let Some(next) = left.pop() {
            let complain =
                |error: std::io::Error| format!("cannot read {}: {error}", root.join(&next).display());
            for entry in fs::read_dir(root.join(&next)).map_err(complain)? {
                let entry = entry.map_err(complain)?;
                let inside = next.join(entry.file_name());
                let is_ours = NOT_OURS.iter().all(|name| entry.file_name() != *name)
                    && inside != Path::new("book/book");
                if is_ours && entry.path().is_dir() {
                    left.push(inside);
                } else if is_ours {
                    let bytes = fs::read(entry.path()).map_err(complain)?;
                    tree.0.insert(inside, File { bytes, runs: can_run(&entry.path()) });
                }
            }
        }
        Ok(tree)
    }

    /// The files of a tar archive.
    pub(crate) fn of_tar(archive: impl Read) -> Result<Tree, String> {
        let complain = |error: std::io::Error| format!("an archive of a release cannot be read: {error}");
        let mut tree = Tree::default();
        for entry in tar::Archive::new(archive).entries().map_err(complain)? {
            let mut entry = entry.map_err(complain)?;
            if !entry.header().entry_type().is_file() {
                continue;
            }
            let path = entry.path().map_err(complain)?.into_owned();
            let runs = entry.header().mode().is_ok_and(|mode| mode & 0o100 != 0);
            let mut bytes = Vec::new();
            entry.read_to_end(&mut bytes).map_err(complain)?;
            tree.0.insert(path, File { bytes, runs });
        }
        Ok(tree)
    }

    /// The files of a compressed archive.
    pub(crate) fn unpacked(archive: &[u8]) -> Result<Tree, String> {
        Tree::of_tar(GzDecoder::new(archive))
    }

    /// Packs the files into a compressed archive. The result is reproducible.
    pub(crate) fn packed(&self) -> Result<Vec<u8>, String> {
        let complain = |error: std::io::Error| format!("cannot pack a release: {error}");
        let mut archive = tar::Builder::new(GzEncoder::new(Vec::new(), Compression::best()));
        for (path, file) in &self.0 {
            let mut header = tar::Header::new_gnu();
            header.set_size(file.bytes.len() as u64);
            header.set_mode(if file.runs { 0o755 } else { 0o644 });
            archive.append_data(&mut header, path, &file.bytes[..]).map_err(complain)?;
        }
        archive.into_inner().and_then(GzEncoder::finish).map_err(complain)
    }

    /// Writes all files below a folder.
    pub(crate) fn write(&self, root: &Path) -> Result<(), String> {
        self.0.iter().try_for_each(|(path, file)| file.write(&root.join(path)))
    }

    /// Writes only the files that differ, so that cargo does not rebuild the others.
    pub(crate) fn write_changes(&self, root: &Path) -> Result<(), String> {
        let differs = |path: &Path, file: &File| fs::read(root.join(path)).ok().as_ref() != Some(&file.bytes);
        let mut changed = self.0.iter().filter(|(path, file)| differs(path, file));
        changed.try_for_each(|(path, file)| file.write(&root.join(path)))
    }
}

impl File {
    pub(crate) fn write(&self, path: &Path) -> Result<(), String> {
        let complain = |error: std::io::Error| format!("cannot write {}: {error}", path.display());
        if let Some(parent) = path.parent() {
            fs::create_dir_all(parent).map_err(complain)?;
        }
        fs::write(path, &self.bytes).map_err(complain)?;
        if self.runs { make_runnable(path).map_err(complain) } else { Ok(()) }
    }
}

#[cfg(unix)]
fn can_run(path: &Path) -> bool {
    use std::os::unix::fs::PermissionsExt;
    fs::metadata(path).is_ok_and(|found| found.permissions().mode() & 0o100 != 0)
}

#[cfg(unix)]
fn make_runnable(path: &Path) -> std::io::Result<()> {
    use std::os::unix::fs::PermissionsExt;
    fs::set_permissions(path, fs::Permissions::from_mode(0o755))
}

#[cfg(not(unix))]
fn can_run(_: &Path) -> bool {
    false
}

#[cfg(not(unix))]
fn make_runnable(_: &Path) -> std::io::Result<()> {
    Ok(())
}

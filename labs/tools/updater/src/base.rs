//! The base of an update: the release that a copy was made from, and the record that stores it.

use std::collections::BTreeMap;
use std::io::BufRead;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use flate2::Compression;
use formats::files;
use lessons::text;
use sha1::{Digest, Sha1};

use crate::file_tree::{File, FileTree};

/// The workspace's manifest, which has the release's number.
pub(crate) const MANIFEST: &str = "Cargo.toml";
/// The file in a record that has the checksums of all files of the release.
const SUMS: &str = "sums";

/// The original state of a learner's copy.
#[derive(Clone, Debug, Default)]
pub(crate) struct Base {
    /// A description for messages: "the release in this folder".
    pub(crate) name: String,
    pub(crate) sums: BTreeMap<PathBuf, String>,
    /// The labs' sources and manifests, and the workspace's manifest.
    pub(crate) texts: FileTree,
}

/// The number in `workspace.metadata.release`, which tells which of two releases is newer.
pub(crate) fn release_number(manifest: &str) -> Result<Option<i64>> {
    let manifest: toml::Table = manifest.parse().context("the workspace's Cargo.toml is not valid")?;
    let number = || manifest.get("workspace")?.get("metadata")?.get("release")?.as_integer();
    Ok(number())
}

impl FileTree {
    /// A file's text, or `None` if there is no such file.
    pub(crate) fn text(&self, path: impl AsRef<Path>) -> Option<String> {
        self.0.get(path.as_ref()).map(|file| text::decode(&file.bytes))
    }

    pub(crate) fn release_number(&self) -> Result<Option<i64>> {
        release_number(&self.text(MANIFEST).unwrap_or_default())
    }
}

impl File {
    /// A file that is not executable.
    pub(crate) fn text(text: String) -> File {
        File { bytes: text.into_bytes(), executable: false }
    }
}

/// A file's checksum. It ignores Windows line endings, which an editor or git may have added.
pub(crate) fn checksum(bytes: &[u8]) -> String {
    let mut hasher = Sha1::new();
    let mut unread = bytes;
    while !unread.is_empty() {
        let start = unread;
        // This searches with the standard library's optimised code, also in an unoptimised build.
        let length = unread.skip_until(b'\r').expect("a slice can be read");
        let kept = if unread.starts_with(b"\n") { length - 1 } else { length };
        hasher.update(&start[..kept]);
    }

    let digest = hasher.finalize();
    digest.iter().take(8).map(|byte| format!("{byte:02x}")).collect()
}

/// Whether learners edit this file: a lab's source or manifest.
pub(crate) fn is_learners(path: &Path) -> bool {
    let parts: Vec<_> = path.iter().map(|part| part.to_string_lossy()).collect();
    match &parts[..] {
        [labs, lab, rest @ ..] if labs == "labs" && lab.starts_with("lab-") => match rest {
            [file] => file == "Cargo.toml",
            [src, ..] => src == "src",
            [] => false,
        },
        _ => false,
    }
}

impl Base {
    /// Creates a base from all files of a commit.
    pub(crate) fn of_tree(name: String, tree: &FileTree) -> Base {
        let sums = tree.0.iter().map(|(path, file)| (path.clone(), checksum(&file.bytes))).collect();
        let texts = tree.0.iter().filter(|(path, _)| is_learners(path) || *path == Path::new(MANIFEST));
        Base { name, sums, texts: FileTree(texts.map(|(path, file)| (path.clone(), file.clone())).collect()) }
    }

    /// Packs the base into an archive.
    pub(crate) fn record(&self) -> Result<Vec<u8>> {
        let mut record = self.texts.clone();
        let line = |(path, checksum): (&PathBuf, &String)| format!("{checksum} {}\n", files::slashes(path));
        record.0.insert(SUMS.into(), File::text(self.sums.iter().map(line).collect()));
        // The learner waits for this, in an unoptimised program.
        record.packed(Compression::fast())
    }

    pub(crate) fn of_record(name: &str, archive: &[u8]) -> Result<Base> {
        let mut record = FileTree::unpacked(archive)?;
        let text = record.text(SUMS).unwrap_or_default();
        record.0.remove(Path::new(SUMS));
        let pair = |line: &str| {
            line.split_once(' ').map(|(checksum, path)| (PathBuf::from(path), checksum.to_owned()))
        };
        Ok(Base { name: name.into(), sums: text.lines().filter_map(pair).collect(), texts: record })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_checksum_ignores_only_the_carriage_returns_of_line_endings() {
        // Records store these sums, so they must not change. This is the start of the SHA-1 of "a\nb\n".
        assert_eq!(checksum(b"a\r\nb\r\n"), "05dec960e24d918b");
        assert_eq!(checksum(b"a\nb\n"), "05dec960e24d918b");
        for other in [&b"a\r\r\nb\n"[..], b"a\nb\n\r", b"\ra\nb\n"] {
            assert_ne!(checksum(other), "05dec960e24d918b");
        }
    }
}

//! Checks whether the `workbook` binary is newer than all of its sources.
//!
//! Cargo's own check is more precise, but takes 0.2 s, and has just run once for `launch`. So `launch` calls
//! cargo only if a file has changed: a source listed in `workbook.d`, or a `Cargo.toml`, `Cargo.lock` or
//! `.cargo/config.toml` in a folder above a source.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

const SETTINGS: [&str; 3] = ["Cargo.toml", "Cargo.lock", ".cargo/config.toml"];

/// A file with the time of the last build. The binary may be older, if cargo found no need to relink it.
pub(crate) struct Stamp {
    program: PathBuf,
    file: PathBuf,
}

impl Stamp {
    pub(crate) fn beside(program: &Path) -> Stamp {
        Stamp { program: program.to_path_buf(), file: program.with_extension("stamp") }
    }

    pub(crate) fn is_fresh(&self) -> bool {
        let Some(built) = modified(&self.file).filter(|_| self.program.is_file()) else { return false };
        let Ok(list) = fs::read_to_string(self.program.with_extension("d")) else { return false };
        let mut sources = sources(&list);
        // Skip generated files, which are always newer than the start of the build.
        let build_folder = self.program.parent().and_then(|folder| folder.canonicalize().ok());
        sources.retain(|source| match (&build_folder, source.canonicalize()) {
            (Some(build_folder), Ok(source)) => !source.starts_with(build_folder),
            _ => true,
        });
        let folders: BTreeSet<&Path> = sources.iter().flat_map(|source| source.ancestors().skip(1)).collect();
        let mut settings = folders.iter().flat_map(|folder| SETTINGS.map(|name| folder.join(name)));
        !sources.is_empty()
            // A deleted source also counts as a change.
            && sources.iter().all(|source| modified(source).is_some_and(|time| time < built))
            && settings.all(|file| modified(&file).is_none_or(|time| time < built))
    }

    /// Removes the stamp before a build, and returns the time to pass to [`Stamp::set`] afterwards. The stamp
    /// holds the build's start time, because the build may miss later changes.
    #[expect(clippy::disallowed_methods, reason = "compared with the times of files")]
    pub(crate) fn remove(&self) -> SystemTime {
        let _ = fs::remove_file(&self.file);
        SystemTime::now()
    }

    pub(crate) fn set(&self, time: SystemTime) {
        // Without a stamp, cargo runs every time. That is slower, but not an error.
        let _ = File::create(&self.file).and_then(|file| file.set_modified(time));
    }
}

fn modified(file: &Path) -> Option<SystemTime> {
    fs::metadata(file).and_then(|data| data.modified()).ok()
}

/// Parses cargo's dependency file, `program: source source`. Spaces in paths are escaped with a backslash.
fn sources(list: &str) -> Vec<PathBuf> {
    let Some((_, list)) = list.split_once(": ") else { return Vec::new() };
    let list = list.trim_end().replace("\\ ", "\0");
    list.split(' ').filter(|path| !path.is_empty()).map(|path| path.replace('\0', " ").into()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_in_the_dependency_file_may_contain_spaces() {
        let list = "/a\\ b/target/workbook: /a\\ b/main.rs C:\\c\\d.rs\n";
        assert_eq!(sources(list), [Path::new("/a b/main.rs"), Path::new("C:\\c\\d.rs")]);
        assert!(sources("").is_empty());
    }
}

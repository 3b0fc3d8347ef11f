//! Whether `workbook` is newer than all it was made of.
//!
//! Cargo knows that better, but takes a fifth of a second, and has just looked for this program. So it is asked only
//! when a file has changed: one of the sources that it has listed beside `workbook`, or a `Cargo.toml`, `Cargo.lock`
//! or `.cargo/config.toml` in a folder above them.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::time::SystemTime;

const SETTINGS: [&str; 3] = ["Cargo.toml", "Cargo.lock", ".cargo/config.toml"];

/// A file as old as the last build. (The program itself may be older: cargo leaves it alone if a change is none to it.)
pub(crate) struct Stamp {
    program: PathBuf,
    file: PathBuf,
}

impl Stamp {
    pub(crate) fn beside(program: &Path) -> Stamp {
        Stamp { program: program.to_path_buf(), file: program.with_extension("stamp") }
    }

    pub(crate) fn is_fresh(&self) -> bool {
        let Some(built) = changed(&self.file).filter(|_| self.program.is_file()) else { return false };
        let Ok(list) = fs::read_to_string(self.program.with_extension("d")) else { return false };
        let mut sources = sources(&list);
        // What the build itself has made is newer than its beginning.
        let made = self.program.parent().and_then(|folder| folder.canonicalize().ok());
        sources.retain(|source| match (&made, source.canonicalize()) {
            (Some(made), Ok(source)) => !source.starts_with(made),
            _ => true,
        });
        let folders: BTreeSet<&Path> = sources.iter().flat_map(|source| source.ancestors().skip(1)).collect();
        let mut settings = folders.iter().flat_map(|folder| SETTINGS.map(|name| folder.join(name)));
        !sources.is_empty()
            // One that is gone is a change, too.
            && sources.iter().all(|source| changed(source).is_some_and(|time| time < built))
            && settings.all(|file| changed(&file).is_none_or(|time| time < built))
    }

    /// To be called before the build, with the time of which it is then [`Stamp::set`]: a file that changes during the
    /// build may have come too late for it.
    #[expect(clippy::disallowed_methods, reason = "compared with the times of files")]
    pub(crate) fn remove(&self) -> SystemTime {
        let _ = fs::remove_file(&self.file);
        SystemTime::now()
    }

    pub(crate) fn set(&self, time: SystemTime) {
        // Without it, cargo is asked each time. That is slower, and no reason to complain.
        let _ = File::create(&self.file).and_then(|file| file.set_modified(time));
    }
}

fn changed(file: &Path) -> Option<SystemTime> {
    fs::metadata(file).and_then(|data| data.modified()).ok()
}

/// `program: source source`, as cargo writes it for `make`: a space in a path has a backslash before it.
fn sources(list: &str) -> Vec<PathBuf> {
    let Some((_, list)) = list.split_once(": ") else { return Vec::new() };
    let list = list.trim_end().replace("\\ ", "\0");
    list.split(' ').filter(|path| !path.is_empty()).map(|path| path.replace('\0', " ").into()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_may_have_spaces() {
        let list = "/a\\ b/target/workbook: /a\\ b/main.rs C:\\c\\d.rs\n";
        assert_eq!(sources(list), [Path::new("/a b/main.rs"), Path::new("C:\\c\\d.rs")]);
        assert!(sources("").is_empty());
    }
}

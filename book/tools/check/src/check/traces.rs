//! Checks and writes the recordings in `book/src/traces`, and checks the tables in `traces/measured`.

use std::collections::BTreeSet;
use std::io;
use std::path::{Path, PathBuf};

use book_preprocessor::data::Recording;
use book_preprocessor::problem::Problem;
use book_preprocessor::workspace::Workspace;

use crate::selection::Selection;

type Recordings = fn(&Selection) -> Vec<(&'static str, Recording)>;

/// Records the runs again, and compares them with the stored files.
pub(super) fn check(workspace: &Workspace, recordings: Recordings, only: &Selection) -> Vec<Problem> {
    let folder = workspace.traces();
    let Ok(recorded) = std::panic::catch_unwind(|| recordings(only)) else {
        return vec![Problem::new(folder, 0, "recording panics; the message is above")];
    };
    let mut problems = Vec::new();
    let mut fresh = BTreeSet::new();
    for (name, recording) in &recorded {
        let file = folder.join(format!("{name}.json"));
        let text = recording.to_json();
        if let Err(what) = Recording::from_json(&text) {
            problems.push(Problem::new(&file, 0, format!("what is recorded cannot be shown: {what:#}")));
        }
        match std::fs::read_to_string(&file) {
            Err(_) => problems.push(Problem::new(&file, 0, "not recorded yet: run `cargo book record`")),
            Ok(old) if old != text => {
                let same = old.lines().zip(text.lines()).take_while(|(old, new)| old == new).count();
                let what =
                    "a new run differs from the recorded one: run `cargo book record`, and look at the page";
                problems.push(Problem::new(&file, same + 1, what));
            }
            Ok(_) => {}
        }
        if !fresh.insert(*name) {
            problems.push(Problem::new(&file, 0, "two recordings have this name"));
        }
    }
    for (file, name) in named(&folder, only) {
        if !fresh.contains(&*name) {
            problems.push(Problem::new(&file, 0, "no recording makes this file"));
        }
    }
    for file in crate::files(&folder, "measured/*.json") {
        let what = match Recording::from_json(&super::read(&file)) {
            Ok(Recording::Table(table)) if table.measured.is_some() => continue,
            Ok(_) => "a measured table says with which command, on what machine and when".into(),
            Err(error) => format!("{error:#}"),
        };
        problems.push(Problem::new(&file, 0, what));
    }
    problems
}

/// Writes the selected recordings that have changed, and removes obsolete files. Returns one line for each
/// change.
pub fn write(workspace: &Workspace, recordings: Recordings, only: &Selection) -> io::Result<Vec<String>> {
    let folder = workspace.traces();
    std::fs::create_dir_all(&folder)?;
    let mut done = Vec::new();
    let recorded = recordings(only);
    for (name, recording) in &recorded {
        let file = folder.join(format!("{name}.json"));
        let text = recording.to_json();
        if std::fs::read_to_string(&file).ok().as_ref() != Some(&text) {
            std::fs::write(&file, text)?;
            done.push(format!("recorded {name}"));
        }
    }
    for (file, name) in named(&folder, only) {
        if !recorded.iter().any(|(known, _)| *known == name) {
            std::fs::remove_file(&file)?;
            done.push(format!("removed {name}"));
        }
    }
    Ok(done)
}

/// The files of the selected recordings, each with the recording's name.
fn named(folder: &Path, only: &Selection) -> Vec<(PathBuf, String)> {
    let name = |file: &PathBuf| file.file_stem().map(|name| name.to_string_lossy().into_owned());
    let files = crate::files(folder, "*.json").into_iter();
    let named = files.filter_map(|file| name(&file).map(|name| (file, name)));
    named.filter(|(_, name)| only.matches(name)).collect()
}

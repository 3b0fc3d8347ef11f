//! Decides what an update writes, from three versions of the workbook, before any file is changed.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use formats::files;
use formats::region::{self, Region};
use lessons::text;

use crate::base::{Base, checksum, is_learners};
use crate::base_release::HANDOUT_RECORD;
use crate::file_tree::{File, FileTree};
use crate::merge::merge;
use crate::{answers, handout};

/// Reads a file of the learner's copy. Returns `None` if it is missing.
pub(crate) type Read<'r> = &'r dyn Fn(&Path) -> Option<Vec<u8>>;

/// An update, ready to be written.
#[derive(Debug, Default)]
pub(crate) struct Plan {
    /// Files that change or are new.
    pub(crate) write: FileTree,
    /// Files that the release no longer has.
    pub(crate) remove: Vec<PathBuf>,
    /// Files with the learner's changes that will be overwritten or removed. They are backed up first.
    pub(crate) keep: BTreeSet<PathBuf>,
    /// Files outside of the labs in which all of the learner's changes are preserved.
    pub(crate) preserved: Vec<PathBuf>,
    /// The number of answers carried over.
    pub(crate) answers: usize,
    /// Notes for the learner, one sentence each.
    pub(crate) notes: Vec<String>,
}

const REPLACED: &str = "is replaced by the release's version";

impl Plan {
    /// Backs up a file in which the learner loses a change, and says what happens to it.
    fn back_up(&mut self, path: &Path, outcome: &str) {
        self.keep.insert(path.to_path_buf());
        self.notes.push(format!("{} {outcome}. Your version is in the backup", files::slashes(path)));
    }
}

/// A learner's answer that is being carried over.
struct Answer {
    body: String,
    indent: String,
    /// The learner's file that has it.
    path: PathBuf,
}

/// A lab's file with its regions folded.
struct Source {
    learners: String,
    /// The starter that the file was based on.
    base: String,
}

/// Plans the update of a copy from `base` to `release`.
pub(crate) fn plan(release: &FileTree, base: &Base, is_handout: bool, read: Read<'_>) -> Result<Plan> {
    let mut plan = Plan::default();
    let mut answers: BTreeMap<String, Answer> = BTreeMap::new();
    let mut sources: BTreeMap<&Path, Source> = BTreeMap::new();
    for path in base.texts.0.keys().filter(|path| is_learners(path)) {
        let (Some(starter), Some(bytes)) = (base.texts.text(path), read(path)) else { continue };
        if is_changed(path, &bytes, base, is_handout) {
            plan.keep.insert(path.to_path_buf());
        }
        let text = text::decode(&bytes);
        sources.insert(path, take(path, &text, &starter, &mut answers, &mut plan)?);
    }
    let mut placed = BTreeSet::new();
    let removed = Vec::from_iter(base.sums.keys().filter(|path| !release.0.contains_key(*path)));
    for (path, file) in &release.0 {
        // After a rename that changes only the case, a case-insensitive file system finds the old file under
        // the new name. That file will be removed, so the new one counts as missing.
        let is_old_file = |mine: &Vec<u8>| {
            removed
                .iter()
                .any(|old| old.as_os_str().eq_ignore_ascii_case(path) && read(old).as_ref() == Some(mine))
        };
        let mine = read(path).filter(|mine| !is_old_file(mine));
        let file = if is_learners(path) {
            let (text, source) = (release.text(path).unwrap_or_default(), sources.get(path.as_path()));
            placed.extend(region::parse(path, &text)?.iter().map(Region::name));
            let file = File::text(lab_file(path, &text, source, &answers, &mut plan)?);
            // The learner has created a file with the same name as a new one.
            if source.is_none() && mine.as_ref().is_some_and(|mine| *mine != file.bytes) {
                plan.back_up(path, REPLACED);
            }
            Some(file)
        } else if is_handout && is_sealed(path, base) {
            Some(file.clone())
        } else {
            other_file(path, file, mine.as_deref(), base, &mut plan)
        };
        if let Some(file) = file.filter(|file| mine.as_ref() != Some(&file.bytes)) {
            plan.write.0.insert(path.clone(), file);
        }
    }
    for path in removed {
        let Some(mine) = read(path) else { continue };
        if is_changed(path, &mine, base, is_handout) {
            plan.back_up(path, "is no longer part of the workbook");
        }
        plan.remove.push(path.clone());
    }
    let (kept, dropped): (Vec<_>, Vec<_>) = answers.iter().partition(|(name, _)| placed.contains(*name));
    plan.answers = kept.iter().map(|(name, _)| name.split(' ').next()).collect::<BTreeSet<_>>().len();
    for (name, Answer { path, .. }) in dropped {
        let file = files::slashes(path);
        plan.notes
            .push(format!("Exercise {name} is renamed or gone. Your answer is in the backup of {file}"));
    }
    Ok(plan)
}

/// The new version of a file outside of the labs, or `None` if it stays as the learner has left it.
fn other_file(
    path: &Path,
    release: &File,
    mine: Option<&[u8]>,
    base: &Base,
    plan: &mut Plan,
) -> Option<File> {
    let matches_base = |bytes: &[u8]| base.sums.get(path).is_some_and(|sum| *sum == checksum(bytes));
    let original = base.texts.0.get(path);
    let Some(mine) = mine else {
        // Without the original in git's history, an update is the only way to get a deleted file back.
        return (original != Some(release)).then(|| release.clone());
    };
    if mine == release.bytes || matches_base(mine) {
        return Some(release.clone());
    }
    if matches_base(&release.bytes) {
        plan.preserved.push(path.to_path_buf());
        return None;
    }
    let Some(merged) = original.and_then(|file| merge(path, &file.bytes, mine, &release.bytes)) else {
        plan.back_up(path, REPLACED);
        return Some(release.clone());
    };
    plan.keep.insert(path.to_path_buf());
    plan.preserved.push(path.to_path_buf());
    Some(File { bytes: merged.into_bytes(), executable: release.executable })
}

/// Whether the learner has changed a file. In a handout, sealed files always differ from the release.
fn is_changed(path: &Path, mine: &[u8], base: &Base, is_handout: bool) -> bool {
    base.sums.get(path).is_none_or(|released| *released != checksum(mine))
        && !(is_handout && is_sealed(path, base))
}

/// Whether a handout has its own version of this file of the base: the lock file, a generated file, or
/// part of a chapter's solution. A base that is a handout itself already has those versions,
/// except for its own record.
fn is_sealed(path: &Path, base: &Base) -> bool {
    let exercises = path.iter().take(2).collect::<PathBuf>().join("exercises");
    let is_generated = path.ends_with("catalog.json") || path.ends_with("tests/score.rs");
    let is_solution =
        || path.starts_with("solutions") && base.sums.keys().any(|file| file.starts_with(&exercises));
    let is_own = || path == Path::new("Cargo.lock") || is_generated || is_solution();
    path == Path::new(HANDOUT_RECORD) || (!base.sums.contains_key(Path::new(handout::FILE)) && is_own())
}

/// Splits one file of a lab, and stores each answer under its region's name.
fn take(
    path: &Path,
    text: &str,
    starter: &str,
    answers: &mut BTreeMap<String, Answer>,
    plan: &mut Plan,
) -> Result<Source> {
    let mut parts = answers::split_answers(path, text, starter)?;
    let unwritten = answers::split_answers(path, starter, starter)?;
    for region in region::parse(path, starter)? {
        let name = region.name();
        if let Some(body) = parts.answers.remove(&name).filter(|body| *body != unwritten.answers[&name]) {
            answers.insert(name, Answer { body, indent: region.indent, path: path.to_path_buf() });
        }
    }
    for name in &parts.lost {
        plan.notes.push(format!(
            "{name} is reset, because its markers and its function are missing in {}. Your code is in the backup",
            files::slashes(path)
        ));
    }
    Ok(Source { learners: parts.folded, base: unwritten.folded })
}

/// Merges the release's version of a lab's file with the learner's answers and other changes.
fn lab_file(
    path: &Path,
    release: &str,
    source: Option<&Source>,
    answers: &BTreeMap<String, Answer>,
    plan: &mut Plan,
) -> Result<String> {
    let regions = region::parse(path, release)?;
    let given = answers::split_answers(path, release, release)?;
    let body = |region: &Region| {
        let unwritten = &given.answers[&region.name()];
        answers.get(&region.name()).map_or_else(|| unwritten.clone(), |answer| answer.text(region))
    };
    if let Some(source) = source {
        let merged = merge(path, source.base.as_bytes(), source.learners.as_bytes(), given.folded.as_bytes());
        if let Some(text) = merged.and_then(|merged| answers::unfold(&merged, &regions, body).ok()) {
            return Ok(text);
        }
        plan.back_up(path, "loses your changes outside of the exercises, which could not be merged");
    }
    answers::unfold(&given.folded, &regions, body).with_context(|| path.display().to_string())
}

impl Answer {
    /// The new body of the region.
    fn text(&self, region: &Region) -> String {
        // Avoid reindenting: it would change multi-line strings.
        if self.indent == region.indent {
            self.body.clone()
        } else {
            region::reindent(&self.body, &region.indent)
        }
    }
}

#[cfg(test)]
mod tests;

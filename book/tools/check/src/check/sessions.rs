//! Runs the terminal sessions of all chapters.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::path::PathBuf;
use std::sync::Mutex;

use super::{Options, load, read};
use crate::session::{Edit, Outcome, Programs, Runner};
use chapters::problem::Problem;
use chapters::session::{self, Block};
use chapters::workspace::Workspace;

/// The number of sessions that run in parallel. They mostly wait for timers, and each has its own ports and
/// folder.
const THREADS: usize = 6;

/// The blocks of each session, keyed by chapter and session name.
type Sessions = BTreeMap<(PathBuf, String), Vec<Block>>;

pub(super) fn check(workspace: &Workspace, options: &Options) -> Vec<Problem> {
    let Some(book) = load(workspace) else { return Vec::new() };
    let mut sessions = Sessions::new();
    for chapter in book.book.chapters() {
        let is_selected = |path: &&PathBuf| options.only.matches(&path.to_string_lossy());
        let Some(path) = chapter.source_path.as_ref().filter(is_selected) else { continue };
        for block in session::blocks(&chapter.content) {
            sessions.entry((workspace.src().join(path), block.name.clone())).or_default().push(block);
        }
    }
    if sessions.is_empty() {
        return Vec::new();
    }
    let programs = match options.programs.clone().map_or_else(|| Programs::find(&workspace.root), Ok) {
        Ok(programs) => programs,
        Err(error) => {
            let error = error.context("the sessions have no programs");
            return vec![Problem::new(&workspace.root, 0, error)];
        }
    };
    let mut problems = Vec::new();
    let mut edits: BTreeMap<&PathBuf, Vec<Edit>> = BTreeMap::new();
    for ((file, name), outcome) in run_all(&Runner { programs, limit: options.limit }, &sessions) {
        let blessed = |line: usize| options.bless && outcome.edits.iter().any(|edit| edit.after == line);
        let left = outcome.problems.iter().filter(|(line, _)| !blessed(*line));
        problems
            .extend(left.map(|(line, what)| Problem::new(file, *line, format!("session {name}: {what}"))));
        edits.entry(file).or_default().extend(outcome.edits);
    }
    for (file, edits) in edits.iter().filter(|(_, edits)| options.bless && !edits.is_empty()) {
        let written = std::fs::write(file, edited(&read(file), edits));
        problems.extend(written.err().map(|error| Problem::new(file, 0, error.to_string())));
    }
    problems.sort();
    problems
}

/// Runs the sessions in parallel. The longest start first, so that none runs alone at the end.
fn run_all<'a>(runner: &Runner, sessions: &'a Sessions) -> Vec<(&'a (PathBuf, String), Outcome)> {
    let mut waiting: Vec<_> = sessions.iter().collect();
    waiting.sort_by_key(|(_, blocks)| Reverse(blocks.iter().map(|block| block.steps.len()).sum::<usize>()));
    let waiting = Mutex::new(waiting.into_iter());
    let next = || waiting.lock().expect("the lock is not poisoned").next();
    let worker = || std::iter::from_fn(next).map(|(id, blocks)| (id, runner.run(blocks))).collect::<Vec<_>>();
    std::thread::scope(|scope| {
        let workers: Vec<_> = (0..THREADS).map(|_| scope.spawn(worker)).collect();
        workers
            .into_iter()
            .flat_map(|worker| worker.join().expect("a session reports its problems"))
            .collect()
    })
}

fn edited(text: &str, edits: &[Edit]) -> String {
    let mut out = String::new();
    for (number, line) in (1..).zip(text.lines()) {
        if !edits.iter().any(|edit| edit.remove.contains(&number)) {
            out.push_str(line);
            out.push('\n');
        }
        for edit in edits.iter().filter(|edit| edit.after == number) {
            out.extend(edit.insert.iter().map(|line| format!("{line}\n")));
        }
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_edit_replaces_one_commands_output_and_nothing_else() {
        let edits = [
            Edit { after: 1, remove: vec![2, 4], insert: vec!["x".into()] },
            Edit { after: 5, remove: vec![], insert: vec!["y".into(), "z".into()] },
        ];
        assert_eq!(edited("$ a\n1\n#mask q\n2\n$ b\nend\n", &edits), "$ a\nx\n#mask q\n$ b\ny\nz\nend\n");
    }
}

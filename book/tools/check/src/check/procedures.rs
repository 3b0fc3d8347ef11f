//! The rules for procedures that fence, hold or change a priority, and for their tests.

use super::session_library::{Script, Session, SessionLibrary};
use crate::follow::only_reads;
use book_preprocessor::problem::Problem;
use book_preprocessor::session::{Action, Servers};

/// The commands of the pages that make a node unfit for service, until a later step undoes them.
const TEMPORARY_SETTINGS: [&str; 3] = ["min-replicas-to-write 99", "masteruser hold", "replica-priority"];

/// Reports each test of such a procedure that lacks the common ending, and each check that does more than
/// read.
pub(super) fn check(library: &SessionLibrary) -> Vec<Problem> {
    let mut problems = Vec::new();
    let mut report = |session: &Session, what: String| {
        let what = format!("session {}: {what}", session.name);
        problems.push(Problem::new(&session.file, session.blocks[0].line, what));
    };

    for session in library.standalone().filter(|session| !session.is_warning()) {
        if let Some(traits) = run_without_ending(library, session) {
            report(session, format!("the run `{traits}` needs `#ending`, or a reason with `#unfinished`"));
        }
    }

    for session in library.sessions().filter(|session| is_check(session)) {
        let shown =
            session.blocks.iter().flat_map(|block| &block.steps).filter_map(|step| step.action.shown());
        for (command, _) in shown.filter(|(command, _)| !only_reads(command)) {
            report(session, format!("`{command}` is part of a check, so it must be a known read"));
        }
    }
    problems
}

/// The traits of the first run that follows such a procedure, and does not end it.
fn run_without_ending(library: &SessionLibrary, session: &Session) -> Option<String> {
    let server = session.blocks[0].servers()?.first()?;
    let lacks_ending = |traits: &Vec<&str>| {
        let script = library.script_with(session, server, None, traits).unwrap_or_default();
        let is_end = |action: &Action| matches!(action, Action::Ending(_) | Action::Unfinished);
        changes_settings(&script) && !script.actions().any(is_end)
    };
    library.combinations(session).into_iter().find(lacks_ending).map(|traits| traits.join(","))
}

fn changes_settings(script: &Script) -> bool {
    let mut changes = script.actions().filter_map(Action::shown).filter(|(command, _)| !only_reads(command));
    changes.any(|(command, _)| TEMPORARY_SETTINGS.iter().any(|setting| command.contains(setting)))
}

/// Whether the session is a runbook's "Check first".
fn is_check(session: &Session) -> bool {
    let is_on_page = session.file.ends_with(format!("src/{}", session.page));
    is_on_page && Servers::of(&session.page) == Servers::Operator && session.name.ends_with("-check")
}

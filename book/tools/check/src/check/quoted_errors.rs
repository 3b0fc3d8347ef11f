//! Checks that a session awaits each text that the troubleshooting page quotes. Running the sessions then
//! proves that the servers print these texts.

use std::collections::{BTreeMap, BTreeSet};

use super::generated_pages::check_file;
use super::read;
use super::session_library::CLAIMS;
use book_preprocessor::problem::{Problem, line_of};
use book_preprocessor::session::{self, Action};
use book_preprocessor::symptoms::{self, Quote, Symptoms};
use book_preprocessor::workspace::Workspace;

pub(super) fn check(workspace: &Workspace) -> Vec<Problem> {
    check_file(workspace, symptoms::FILE, |symptoms: Symptoms, file| {
        let claims = format!("{CLAIMS}/{}", symptoms::PAGE);
        let awaited = awaited(&std::fs::read_to_string(workspace.root.join(&claims)).unwrap_or_default());
        let unproven = symptoms.quotes().filter_map(|Quote { text, servers, .. }| {
            let server =
                servers.iter().find(|server| !awaited.contains(&(server.to_string(), text.into())))?;
            let what = format!("no `#wait` or `#log` in {claims} awaits `{text}` on {server}");
            Some(Problem::new(file, line_of(&read(file), text), what))
        });
        unproven.collect()
    })
}

/// Each server, with each text that a session awaits on it.
fn awaited(claims: &str) -> BTreeSet<(String, String)> {
    let (mut sessions, mut found) = (BTreeMap::new(), BTreeSet::new());
    for block in session::blocks(claims) {
        // The first block names the servers of its session. A later block can only narrow them.
        let own = block.servers();
        let all = sessions.entry(block.name.clone()).or_insert_with(|| own.unwrap_or_default().to_vec());
        for server in all.iter().filter(|server| own.is_none_or(|own| own.contains(server))) {
            found.extend(block.steps.iter().filter_map(|step| match &step.action {
                Action::Wait { until, .. } | Action::Log { until, .. } => {
                    Some((server.clone(), until.clone()))
                }
                _ => None,
            }));
        }
    }
    found
}

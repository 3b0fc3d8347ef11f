//! Runs the terminal sessions of all chapters, and the sessions that test their claims about real servers.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Mutex;

use super::session_library::{Script, Session, SessionLibrary};
use super::{Options, exemptions, pairwise, procedures, read};
use crate::selection::Selection;
use crate::session::{Cost, Edit, Outcome, Programs, Runner, installed_releases, uses_library};
use book_preprocessor::problem::Problem;
use book_preprocessor::session::OUR_SERVER;
use book_preprocessor::workspace::Workspace;
use supervisor::release::Release;

/// The number of sessions that run in parallel. They mostly wait for timers, and each has its own ports and
/// folder.
const THREADS: usize = 12;

/// One run of a session.
struct Run<'a> {
    session: &'a Session,
    /// The session's name, followed by the run's traits if they vary.
    name: String,
    script: Script,
    server: &'a str,
    /// The installed release of `server`, if the session's `#on` asks for other versions.
    excluded: Option<Release>,
    /// Whether `server` replaces the server in the commands. A chapter's session runs as it is printed.
    replaces: bool,
    /// Whether the output must be exactly the page's.
    exact: bool,
}

impl Run<'_> {
    /// Whether our node, proxy or cluster manager takes part.
    fn tests_our_code(&self) -> bool {
        let has = |text: &str| {
            self.script.actions().filter_map(|action| action.command()).any(|line| line.contains(text))
        };
        // Without a `redis-server` in the commands, the real programs replace ours.
        self.server == OUR_SERVER
            || has("ha-proxy")
            || has("redis-server") && (has(OUR_SERVER) || has("ha-cli --cluster"))
    }

    /// Whether a client library writes during the run.
    fn tests_libraries(&self) -> bool {
        self.script.actions().filter_map(|action| action.command()).any(uses_library)
    }
}

/// What the selected sessions have found.
#[derive(Default)]
pub(super) struct Findings {
    pub(super) problems: Vec<Problem>,
    /// The server, the row and the cost of each `#lost` that has a row, in the order of the files.
    pub(super) costs: Vec<(String, String, Cost)>,
}

pub(super) fn check(workspace: &Workspace, options: &Options) -> Vec<Problem> {
    run(workspace, options, |_| true).problems
}

/// Whether these names and servers select any run, or one that cannot be planned.
pub(super) fn selects(workspace: &Workspace, only: &Selection, on: &[String]) -> bool {
    let (library, mut problems) = SessionLibrary::read(workspace);
    let options = Options { only: only.clone(), on: on.to_vec(), ..Options::default() };
    !plan(&library, &options, &mut problems).is_empty() || !problems.is_empty()
}

/// Runs the sessions that the options select, and whose script is `wanted`.
pub(super) fn run(workspace: &Workspace, options: &Options, wanted: fn(&Script) -> bool) -> Findings {
    let (library, problems) = SessionLibrary::read(workspace);
    let mut findings = Findings { problems, costs: Vec::new() };
    findings.problems.extend(exemptions::check(&library));
    findings.problems.extend(pairwise::check(&library));
    findings.problems.extend(procedures::check(&library));
    let mut runs = plan(&library, options, &mut findings.problems);
    let is_ours = |run: &Run<'_>| run.tests_our_code() && !run.tests_libraries() && !run.session.is_warning();
    runs.retain(|run| wanted(&run.script) && (!options.ours || is_ours(run)));
    if runs.is_empty() {
        if options.ours {
            findings.problems.push(Problem::new(workspace.src(), 0, "`--ours` leaves no session to run"));
        }
        return findings;
    }
    match options.programs.clone().map_or_else(|| Programs::find(&workspace.root), Ok) {
        Ok(programs) => findings.add(run_all(&programs, options, runs), options.bless),
        Err(error) => {
            let error = error.context("the sessions have no programs");
            findings.problems = vec![Problem::new(&workspace.root, 0, error)];
        }
    }
    findings.problems.sort();
    findings
}

/// The runs that the options select.
fn plan<'a>(library: &'a SessionLibrary, options: &'a Options, problems: &mut Vec<Problem>) -> Vec<Run<'a>> {
    let asked: Vec<&str> = options.on.iter().map(String::as_str).collect();
    let releases = installed_releases();
    let mut runs = Vec::new();
    let variants = library.standalone().flat_map(|session| {
        select(library, session, options).into_iter().map(move |(name, traits)| (session, name, traits))
    });
    for (session, name, traits) in variants {
        let named = session.blocks[0].servers();
        let is_slow = library.is_slow(session);
        let is_default =
            |server: &&str| !is_slow || *server == OUR_SERVER || named.is_some_and(|all| all[0] == *server);
        let servers: Vec<&str> = match named.map(|named| named.iter().map(String::as_str)) {
            None if asked.is_empty() => vec![OUR_SERVER],
            None => asked.clone(),
            Some(named) if asked.is_empty() => named.filter(is_default).collect(),
            Some(named) => named.filter(|server| is_slow && asked.contains(server)).collect(),
        };
        let exact = named.is_some() || asked.is_empty();
        for server in servers {
            let replaces = named.is_some() || server != OUR_SERVER;
            let release = releases.get(server);
            let version = release.map(|release| release.version.as_slice());
            let excluded = release.filter(|_| !session.blocks[0].runs_on(server, version)).cloned();
            // An excluded run keeps all its steps, so that it is selected and reported like any other.
            let version = version.filter(|_| excluded.is_none());
            match library.script_with(session, server, version, &traits) {
                Ok(script) => {
                    runs.push(Run { session, name: name.clone(), script, server, excluded, replaces, exact });
                }
                Err(problem) => problems.push(problem),
            }
        }
    }
    runs
}

/// The name and the traits of each combination that the options select. Without `--on`, a session's name
/// selects only the first.
fn select<'a>(
    library: &'a SessionLibrary,
    session: &'a Session,
    options: &Options,
) -> Vec<(String, Vec<&'a str>)> {
    let is_selected = options.only.matches(&session.page) || options.only.matches(&session.name);
    let combinations = library.combinations(session);
    let varies = combinations.len() > 1;
    let selected = combinations.into_iter().enumerate().filter_map(|(index, traits)| {
        let name =
            if varies { format!("{}/{}", session.name, traits.join(",")) } else { session.name.clone() };
        let is_due = index == 0 || !options.on.is_empty();
        (is_selected && is_due || options.only.0.contains(&name)).then_some((name, traits))
    });
    selected.collect()
}

impl Findings {
    /// Adds the outcomes. With `bless`, different output is written into its file instead.
    fn add(&mut self, mut outcomes: Vec<(Run<'_>, Outcome)>, bless: bool) {
        outcomes.sort_by_key(|(run, _)| (&run.session.file, run.session.blocks[0].line));
        let mut edits: BTreeMap<PathBuf, Vec<Edit>> = BTreeMap::new();
        for (Run { name, script, server, replaces, .. }, outcome) in outcomes {
            let on = if replaces { format!(" on {server}") } else { String::new() };
            let is_blessed = |step: usize| bless && outcome.edits.iter().any(|edit| edit.after == step);
            for (step, what) in outcome.problems.iter().filter(|(step, _)| !is_blessed(*step)) {
                let (file, line) = script.origin(*step);
                self.problems.push(Problem::new(file, line, format!("session {name}{on}: {what}")));
            }
            for edit in outcome.edits.into_iter().filter(|_| bless) {
                let (file, after) = script.origin(edit.after);
                edits.entry(Path::to_owned(file)).or_default().push(Edit { after, ..edit });
            }
            self.costs.extend(outcome.costs.into_iter().map(|(row, cost)| (server.into(), row, cost)));
        }
        for (file, edits) in edits {
            let written = std::fs::write(&file, edited(&read(&file), &edits));
            self.problems.extend(written.err().map(|error| Problem::new(&file, 0, error.to_string())));
        }
    }
}

/// Runs the sessions in parallel. The longest start first, so that none runs alone at the end.
fn run_all<'a>(programs: &Programs, options: &Options, mut waiting: Vec<Run<'a>>) -> Vec<(Run<'a>, Outcome)> {
    waiting.sort_by_key(|run| Reverse(run.script.actions().count()));
    let waiting = Mutex::new(waiting.into_iter());
    let next = || waiting.lock().expect("the lock is not poisoned").next();
    let play = |run: Run<'a>| {
        if let Some(release) = &run.excluded {
            eprintln!("SKIPPED session {}: it is for other versions than {release}", run.name);
            return (run, Outcome::default());
        }
        let runner = Runner { programs: programs.clone(), limit: options.limit, exact: run.exact };
        let outcome = runner.run(&run.script.blocks, run.replaces.then_some(run.server));
        (run, outcome)
    };
    let worker = || std::iter::from_fn(next).map(play).collect::<Vec<_>>();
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
        // A session that runs on several servers has an edit from each.
        if let Some(edit) = edits.iter().find(|edit| edit.after == number) {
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

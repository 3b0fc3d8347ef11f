//! Puts the promises of the learner's code at risk, with the experiments of `solutions/*/experiments.toml`.
//!
//! Each experiment has its own nodes on free ports, so several run side by side. Those nodes run the
//! learner's code only for the exercises under test, so a broken promise points to these exercises.
//!
//! A busy machine can make correct nodes miss a timeout. So an experiment that does not end with the promise
//! kept is repeated on fresh nodes, and the promise counts as broken only if it breaks both times. A node
//! that hangs or panics is no matter of timing, so its experiment is not repeated.
//!
//! The experiments of exercises that fail their tests come first, because they are the likeliest to break.

mod blame;
mod output;
pub(super) mod report;
mod run;
mod testbed;

use std::collections::BTreeSet;
use std::ops::Range;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Once, mpsc};
use std::time::Duration;
use std::{fs, thread};

use anyhow::Result;
use lessons::promises::{self, Promise};
use lessons::terminal_experiments::{self, Action, TerminalExperiment};
use node_control::folders::nodes_folder;
use node_control::lifecycle;
use node_control::programs::Programs;
use node_control::topology::{Plan, Shape, without};
use node_control::wait::now;
use repository::exercise_id::ExerciseId;
use repository::repo::Repo;
use supervisor::Ports;

use self::run::Finding;
use self::testbed::Setup;
use crate::is_interrupted;
use crate::narration::announce;
use crate::node_failure::NodeFailure;

/// How many experiments run at a time. Their nodes mostly wait for timers, so this exceeds the cores.
const WORKERS: usize = 8;

/// No experiment starts later than this. It bounds a drill in which nothing works and every wait times out.
const LAST_START: Duration = Duration::from_secs(270);

/// The experiments' client ports. They and their bus ports are below the ephemeral range.
const PORTS: Range<u16> = 12_000..22_000;

/// A promise, and its experiments for the learner's code.
pub(crate) struct Target {
    promise: Promise,
    trials: Vec<Trial>,
    /// Why there is no trial.
    untested: Option<Untested>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Untested {
    Unwritten,
    /// No experiment can test the promise, for this reason.
    Impossible(String),
}

/// One experiment, with the learner's code.
#[derive(Clone)]
struct Trial {
    chapter: u32,
    experiment: TerminalExperiment,
    /// The exercises under test that the learner has written.
    under_test: Vec<ExerciseId>,
    /// What the nodes run in place of the reference: those exercises, or in tests known mistakes.
    choices: Vec<String>,
    /// The folder of the nodes' logs.
    folder: PathBuf,
    finding: Finding,
    /// The learner's exercises that ran in the nodes.
    calls: Vec<ExerciseId>,
    /// Whether the drill gave up this experiment, because a node had hung elsewhere.
    is_skipped: bool,
}

/// Whether a node has hung. Such a node may occupy a core until it is found, so no more are started.
#[derive(Default)]
pub(crate) struct Hang(AtomicBool);

impl Hang {
    pub(crate) fn note(&self, failure: Option<&NodeFailure>) {
        self.0.fetch_or(failure.is_some_and(NodeFailure::is_hang), Ordering::SeqCst);
    }

    pub(crate) fn has_happened(&self) -> bool {
        self.0.load(Ordering::SeqCst)
    }
}

/// What the drill knows before the experiments, and shares with them.
pub(crate) struct Attack<'a> {
    /// The exercises that fail their tests.
    pub(crate) failing: &'a [ExerciseId],
    /// Whether the incidents also run to leave logs of a failing exercise that has broken no promise.
    pub(crate) wants_logs: bool,
    pub(crate) hang: &'a Hang,
}

impl Attack<'_> {
    /// Whether the incidents are worth running after these first trials.
    fn needs_incidents(&self, trials: &[Trial]) -> bool {
        let broken = || trials.iter().filter(|trial| trial.is_broken());
        let is_blamed = |id| broken().any(|trial| blame::suspects(trial, self.failing).contains(id));
        let lacks_logs = self.wants_logs && !self.failing.iter().all(is_blamed);
        !self.hang.has_happened() && (broken().count() == 0 || lacks_logs)
    }
}

/// The promises of these chapters, and those of other chapters that a `written` exercise can break.
pub(crate) fn targets(repo: &Repo, chapters: &[u32], written: &[ExerciseId]) -> Result<Vec<Target>> {
    let mut targets = Vec::new();
    for chapter in repo.labs.iter().filter(|lab| lab.layer).map(|lab| lab.id) {
        let experiments = terminal_experiments::load(&repo.root, chapter)?;
        if experiments.all.is_empty() {
            continue;
        }
        for promise in promises::load(&repo.root, chapter)? {
            let own = experiments.all.iter().filter(|experiment| experiment.promise == promise.id);
            let mut trials = Vec::from_iter(own.zip(1..).map(|(experiment, number)| {
                let ids = experiment.exercises.iter().map(|id| ExerciseId::of(id));
                let under_test = ids.filter(|id| written.contains(id)).collect();
                Trial::new(repo, chapter, number, experiment.clone(), under_test)
            }));
            trials.retain(|trial| !trial.under_test.is_empty());

            let exercise = ExerciseId::of(promise.exercise.as_deref().unwrap_or_default());
            let untested = if !cfg!(unix) && trials.extract_if(.., |trial| trial.freezes()).count() > 0 {
                Untested::Impossible("Windows cannot freeze a process".into())
            } else if let Some(place) = without::runs_outside(exercise) {
                Untested::Impossible(format!("{exercise} runs in {place}, not in a node"))
            } else {
                experiments
                    .untested
                    .get(&promise.id)
                    .cloned()
                    .map_or(Untested::Unwritten, Untested::Impossible)
            };
            let untested = if written.contains(&exercise) { untested } else { Untested::Unwritten };

            if chapters.contains(&chapter) || !trials.is_empty() {
                targets.push(Target { promise, untested: trials.is_empty().then_some(untested), trials });
            }
        }
    }
    Ok(targets)
}

/// Runs the experiments of all targets. `incidents` runs beside them, once those of the failing
/// exercises are done. Returns `None` if these have made it needless.
pub(crate) fn attack<T>(
    repo: &Repo,
    programs: &Programs,
    targets: &mut [Target],
    attack: &Attack<'_>,
    incidents: impl FnOnce() -> T,
) -> Option<T> {
    let _ = fs::remove_dir_all(experiments_folder(repo));
    let programs = &programs.with_reference_client();
    let mut trials = Vec::from_iter(targets.iter_mut().flat_map(|target| &mut target.trials));
    let is_first = |trial: &Trial| trial.under_test.iter().any(|id| attack.failing.contains(id));
    trials.sort_by_key(|trial| !is_first(trial));
    let first_count = trials.iter().filter(|trial| is_first(trial)).count();

    let queue = Vec::from_iter(trials.iter().map(|trial| Trial::clone(trial)));
    let (next, last_start) = (AtomicUsize::new(0), now() + LAST_START);
    let (sender, results) = mpsc::channel();
    let first_failure = Once::new();
    if !queue.is_empty() {
        let experiments = if queue.len() == 1 { "experiment" } else { "experiments" };
        announce(&format!(
            "  Attacking your code's promises, in {} {experiments} on other nodes …",
            queue.len()
        ));
    }
    thread::scope(|scope| {
        for sender in vec![sender; WORKERS] {
            let (queue, next, first_failure) = (&queue, &next, &first_failure);
            scope.spawn(move || {
                while now() < last_start && !is_interrupted() {
                    let index = next.fetch_add(1, Ordering::SeqCst);
                    let Some(trial) = queue.get(index) else { break };
                    let trial = trial.decided(repo, programs, attack.hang);
                    // The report has to wait for the other experiments and the incidents.
                    if let Some(failure) = trial.node_failure() {
                        first_failure.call_once(|| announce(&format!("    In an experiment, {failure}")));
                    }
                    let _ = sender.send((index, trial));
                }
            });
        }

        let mut first = Vec::new();
        while first.len() < first_count {
            let Ok((index, trial)) = results.recv() else { break };
            first.extend((index < first_count).then(|| trial.clone()));
            *trials[index] = trial;
        }

        let value = (attack.needs_incidents(&first) && !is_interrupted()).then(incidents);
        results.into_iter().for_each(|(index, trial)| *trials[index] = trial);
        value
    })
}

/// Repeats the experiment of the first broken promise on nodes that keep running, in the usual folder and
/// from `port` on. They replace the nodes and the logs that were there.
pub(crate) fn keep_broken(
    repo: &Repo,
    programs: &Programs,
    targets: &mut [Target],
    failing: &[ExerciseId],
    port: u16,
) {
    let Some(target) = report::featured(targets, failing).map(|index| &mut targets[index]) else { return };
    let Some(trial) = target.trials.iter_mut().find(|trial| trial.is_broken()) else { return };
    lifecycle::stop_all(repo, |_| ());
    let name = &target.promise.name;
    announce(&format!("  Repeating the experiment for \"{name}\" on nodes that stay up …"));

    let programs = &programs.with_reference_client();
    let setup = Setup { is_kept: true, ..trial.setup(repo.clone(), programs, port) };
    match run::run(setup, &trial.experiment, true) {
        (finding @ Finding::Broken(_), _) => (trial.finding, trial.folder) = (finding, nodes_folder(repo)),
        _ => announce("  This time the promise did not break, so the report describes the earlier run."),
    }
}

/// The learner's exercises that ran in any experiment.
pub(crate) fn calls(targets: &[Target]) -> BTreeSet<ExerciseId> {
    targets.iter().flat_map(|target| &target.trials).flat_map(|trial| trial.calls.clone()).collect()
}

fn experiments_folder(repo: &Repo) -> PathBuf {
    nodes_folder(repo).join(node_control::folders::EXPERIMENTS_FOLDER)
}

impl Target {
    /// The exercise that keeps the promise. Each promise of a lab that nodes run has one.
    fn exercise(&self) -> ExerciseId {
        ExerciseId::of(self.promise.exercise.as_deref().unwrap_or_default())
    }

    pub(crate) fn is_broken(&self) -> bool {
        self.trials.iter().any(Trial::is_broken)
    }

    pub(crate) fn node_failure(&self) -> Option<&NodeFailure> {
        self.trials.iter().find_map(Trial::node_failure)
    }
}

impl Trial {
    /// `number` counts the experiments of one promise.
    fn new(
        repo: &Repo,
        chapter: u32,
        number: usize,
        experiment: TerminalExperiment,
        under_test: Vec<ExerciseId>,
    ) -> Trial {
        let choices = under_test.iter().map(ExerciseId::to_string).collect();
        let folder = experiments_folder(repo).join(format!("{chapter}-{}-{number}", experiment.promise));
        let finding = Finding::Inconclusive("the drill ran out of time".into());
        Trial {
            chapter,
            experiment,
            under_test,
            choices,
            folder,
            finding,
            calls: Vec::new(),
            is_skipped: false,
        }
    }

    fn is_broken(&self) -> bool {
        matches!(self.finding, Finding::Broken(_) | Finding::NodeFailed(_))
    }

    fn node_failure(&self) -> Option<&NodeFailure> {
        if let Finding::NodeFailed(failure) = &self.finding { Some(failure) } else { None }
    }

    fn freezes(&self) -> bool {
        self.experiment.steps.iter().any(|step| matches!(step.action, Action::Freeze(_)))
    }

    fn setup<'a>(&'a self, repo: Repo, programs: &'a Programs, port: u16) -> Setup<'a> {
        let labs = BTreeSet::from_iter(self.under_test.iter().map(|id| id.lab));
        let plan = Plan {
            shape: Shape::of_chapter(self.chapter),
            mine: Vec::from_iter(labs),
            port,
            ..Plan::default()
        };
        Setup { repo, programs, plan, choices: &self.choices, is_kept: false }
    }

    /// This trial with its finding. The experiment runs again unless the promise is kept or a node has
    /// failed. The logs stay unless the promise is kept.
    fn decided(&self, repo: &Repo, programs: &Programs, hang: &Hang) -> Trial {
        let mut trial = self.clone();
        for is_second in [false, true] {
            if hang.has_happened() {
                return Trial { is_skipped: true, finding: self.finding.clone(), ..trial };
            }
            let (finding, calls) = self.attempt(repo, programs, is_second);
            trial.finding = if is_second { combine(&trial.finding, finding) } else { finding };
            trial.calls.extend(calls);
            hang.note(trial.node_failure());
            if trial.finding == Finding::Kept || trial.node_failure().is_some() || is_interrupted() {
                break;
            }
        }
        if trial.finding == Finding::Kept {
            let _ = fs::remove_dir_all(&self.folder);
        }
        trial
    }

    fn attempt(&self, repo: &Repo, programs: &Programs, shows_damage: bool) -> (Finding, Vec<ExerciseId>) {
        let mut reservation = Ports::with_bus_ports(PORTS);
        let count = Plan { shape: Shape::of_chapter(self.chapter), ..Plan::default() }.nodes().len();
        let Some(port) = reservation.take_consecutive(count as u16) else {
            return (Finding::Inconclusive("no ports are free".into()), Vec::new());
        };
        let repo = Repo { nodes_folder: Some(self.folder.clone()), ..repo.clone() };
        run::run(self.setup(repo, programs, port), &self.experiment, shows_damage)
    }
}

/// The result of two attempts. A promise that broke only once is neither broken nor kept.
fn combine(first: &Finding, second: Finding) -> Finding {
    match (first, &second) {
        (_, Finding::NodeFailed(_)) | (Finding::Broken(_), Finding::Broken(_)) => second,
        (Finding::Broken(story), _) | (_, Finding::Broken(story)) => {
            Finding::Inconclusive(format!("it broke in only one of two runs. {}", story.join(" ")))
        }
        _ => second,
    }
}

#[cfg(test)]
mod tests;

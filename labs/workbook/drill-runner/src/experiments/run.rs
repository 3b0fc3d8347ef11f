//! Runs the steps of one experiment, and judges what the nodes did.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, anyhow};
use lessons::terminal_experiments::{self, Action, Condition, Step, TerminalExperiment};
use node_control::client;
use node_control::wait::{now, wait_until};
use repository::exercise_id::ExerciseId;

use super::output::{self, RawConnection, pause_until};
use super::testbed::{Setup, Testbed};
use crate::driver::MIN_POLLS;
use crate::node_failure::NodeFailure;
use crate::{health, is_interrupted};

/// The timeout of a wait. Correct nodes need at most half of it.
const LIMIT: Duration = Duration::from_secs(20);

/// The length of the placeholder `<padding>`, with which steps make large values.
const PADDING: usize = 1000;

/// How many characters of an output a sentence quotes.
const MAX_QUOTED: usize = 100;

/// The value of `<seen>` if a node has not answered.
const NO_REPLY: &str = "nothing";

/// What an experiment has shown.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Finding {
    Kept,
    /// The sentences say what was done, and what the nodes did.
    Broken(Vec<String>),
    /// A node hung or panicked, which ended the experiment.
    NodeFailed(NodeFailure),
    /// The danger did not arise, for this reason.
    Inconclusive(String),
}

/// Why a step has failed.
enum Failure {
    Broken(String),
    /// A step that prepares the danger has had another output than expected.
    Unexpected(String),
    Inconclusive(anyhow::Error),
}

impl From<anyhow::Error> for Failure {
    fn from(error: anyhow::Error) -> Failure {
        Failure::Inconclusive(error)
    }
}

/// Runs an experiment on fresh nodes. Also returns the learner's exercises that ran in them.
pub(super) fn run(
    setup: Setup<'_>,
    experiment: &TerminalExperiment,
    shows_damage: bool,
) -> (Finding, Vec<ExerciseId>) {
    let values = BTreeMap::from([("padding".to_owned(), "1".repeat(PADDING))]);
    let mut run = Run {
        testbed: Testbed::new(setup),
        values,
        connections: Vec::new(),
        story: Vec::new(),
        step_number: 0,
    };
    let result = run.start(experiment).map_err(Failure::from).and_then(|()| run.steps(&experiment.steps));

    let finding = match (run.testbed.diagnose(), result) {
        (Some(failure), _) => Finding::NodeFailed(failure),
        (None, Ok(())) => Finding::Kept,
        (None, Err(Failure::Unexpected(reason))) => Finding::Inconclusive(reason),
        (None, Err(Failure::Inconclusive(error))) => Finding::Inconclusive(quote(&error.to_string())),
        (None, Err(Failure::Broken(sentence))) => match run.unplanned_tilt(experiment) {
            Some(node) => Finding::Inconclusive(format!("the machine was so busy that {node} entered TILT")),
            None => {
                run.story.push(sentence);
                // The damage may depend on luck, so the story simply ends at a step that fails.
                let _ = run.steps(if shows_damage { &experiment.damage } else { &[] });
                Finding::Broken(run.story.clone())
            }
        },
    };
    (finding, run.testbed.calls())
}

struct Run<'a> {
    testbed: Testbed<'a>,
    /// The values of the placeholders.
    values: BTreeMap<String, String>,
    /// The connections of all steps that sent bytes.
    connections: Vec<RawConnection>,
    /// The sentences of the steps that have succeeded.
    story: Vec<String>,
    /// The number of the current step, from 1.
    step_number: usize,
}

impl Run<'_> {
    /// Starts the nodes, waits until they are healthy, and defines the placeholders of their ports and IDs.
    fn start(&mut self, experiment: &TerminalExperiment) -> Result<()> {
        self.testbed.start(experiment.masters)?;
        let nodes = self.testbed.running();

        // The check of the roles knows only the usual shapes.
        if experiment.masters.is_none() {
            let mut wait = Wait::new(LIMIT, MIN_POLLS);
            while let Err(problem) = health::check(&nodes) {
                if !wait.pause(&mut self.testbed)? {
                    return Err(anyhow!("the nodes did not start: {problem}"));
                }
            }
        }

        for node in nodes {
            if node.in_cluster || node.watches.is_some() {
                let command = if node.in_cluster { "CLUSTER MYID" } else { "SENTINEL MYID" };
                let id = client::request(node.port, &[command]).and_then(client::Reply::into_text);
                let id = id.with_context(|| format!("{} did not answer {command} with its ID", node.name))?;
                self.values.insert(format!("{}.id", node.name), id);
            }
            self.values.insert(node.name, node.port.to_string());
        }
        Ok(())
    }

    fn steps(&mut self, steps: &[Step]) -> Result<(), Failure> {
        for step in steps {
            self.step_number += 1;
            self.testbed.require_running()?;
            self.act(step)?;
            self.judge(step)?;
            if let Some(name) = &step.store {
                self.values.insert(name.clone(), self.values["seen"].clone());
            }
            self.story.extend(step.say.as_ref().map(|sentence| self.sentence(sentence)));
        }
        Ok(self.testbed.require_running()?)
    }

    /// Does the part of a step that happens only once.
    fn act(&mut self, step: &Step) -> Result<()> {
        match &step.action {
            Action::Kill(name) => self.testbed.kill(name),
            Action::Restart(name) => self.testbed.restart(name),
            Action::Partition(groups) => self.testbed.partition(groups),
            Action::Freeze(name) => {
                let end = now() + Duration::from_secs(step.seconds.unwrap_or_default());
                self.testbed.freeze(name, || pause_until(end))
            }
            Action::Bytes(text) => {
                let bytes = self.fill(text).repeat(step.times.unwrap_or(1));
                for node in self.testbed.find(&step.on)? {
                    let connection = RawConnection::open(node.port, bytes.as_bytes(), step.bytewise);
                    let silence =
                        || format!("{} did not answer PING after another client's bytes", node.name);
                    self.connections.push(connection.with_context(silence)?);
                }
                Ok(())
            }
            Action::Send(_) | Action::Ask(_) | Action::Log(_) | Action::Recall(_) => Ok(()),
        }
    }

    /// Observes the step's output until its conditions decide.
    fn judge(&mut self, step: &Step) -> Result<(), Failure> {
        let holding_time = step.seconds.filter(|_| step.never.is_some()).map(Duration::from_secs);
        if step.until.is_none() && holding_time.is_none() {
            return self.judge_once(step);
        }

        let mut wait = holding_time.map_or_else(|| Wait::new(LIMIT, MIN_POLLS), |time| Wait::new(time, 0));
        let mut has_answered = false;
        loop {
            let observed = self.observe(step);
            // After the holding time, correct nodes may do what the step forbids.
            let is_in_time = holding_time.is_none() || !wait.is_over();
            if observed.is_ok() && is_in_time {
                has_answered = true;
                if self.satisfies(&step.never) {
                    return Err(self.failure(step));
                }
                if self.satisfies(&step.until) {
                    return Ok(());
                }
            }
            if !wait.pause(&mut self.testbed)? {
                break;
            }
        }

        match (holding_time, &step.never) {
            (Some(_), _) if has_answered => Ok(()),
            (None, None) => Err(self.failure(step)),
            _ => Err(self.surprise(step)),
        }
    }

    fn judge_once(&mut self, step: &Step) -> Result<(), Failure> {
        let has_output =
            matches!(step.action, Action::Send(_) | Action::Ask(_) | Action::Log(_) | Action::Recall(_));
        // Reading from a raw connection would spoil a step whose point is a client that does not read.
        if step.expect.is_none() && !has_output {
            return Ok(());
        }
        self.observe(step).map_err(|_| self.surprise(step))?;
        match &step.expect {
            Some(_) if !self.satisfies(&step.expect) => Err(self.failure(step)),
            None if self.values["seen"].contains("(error) ") => Err(self.surprise(step)),
            _ => Ok(()),
        }
    }

    /// Makes the step's current output the value of `<seen>`.
    fn observe(&mut self, step: &Step) -> Result<()> {
        self.values.insert("seen".into(), NO_REPLY.into());
        let output = match &step.action {
            Action::Send(commands) | Action::Ask(commands) => {
                let mut replies = Vec::new();
                for node in self.testbed.find(&step.on)? {
                    replies.push(output::send(node.port, &self.fill(commands), step)?);
                }
                replies.join("\n")
            }
            Action::Log(names) => {
                self.testbed.find(names)?.iter().map(|node| self.testbed.log(node)).collect()
            }
            Action::Recall(text) => self.fill(text),
            _ => self.connections.last_mut().map(RawConnection::output).unwrap_or_default(),
        };
        let output = output::reduce(&output, step, |text| self.fill(text));
        self.values.insert("seen".into(), output);
        Ok(())
    }

    fn satisfies(&self, condition: &Option<Condition>) -> bool {
        condition
            .as_ref()
            .is_some_and(|condition| condition.holds(&self.values["seen"], |text| self.fill(text)))
    }

    fn failure(&self, step: &Step) -> Failure {
        step.broken
            .as_ref()
            .map_or_else(|| self.surprise(step), |broken| Failure::Broken(self.sentence(broken)))
    }

    /// Says where the nodes departed from the plan of the experiment.
    fn surprise(&self, step: &Step) -> Failure {
        let (nodes, seen) = (step.on.replace(',', " or "), &self.values["seen"]);
        let event = match &step.action {
            Action::Send(_) | Action::Ask(_) if seen == NO_REPLY => format!("{nodes} did not answer"),
            Action::Send(_) | Action::Ask(_) if seen.starts_with("(error) ") => {
                format!("{nodes} answered \"{}\"", quote(seen))
            }
            _ => "the nodes did not reach the situation that it needs".to_owned(),
        };
        Failure::Unexpected(format!("in step {} of its experiment, {event}", self.step_number))
    }

    /// A sentinel that has stopped judging because it was stalled, although no step froze it.
    fn unplanned_tilt(&self, experiment: &TerminalExperiment) -> Option<String> {
        let is_frozen = |name: &str| {
            experiment.steps.iter().any(|step| matches!(&step.action, Action::Freeze(node) if node == name))
        };
        let tilted =
            self.testbed.running().into_iter().filter(|node| self.testbed.log(node).contains("+tilt"));
        tilted.map(|node| node.name).find(|name| !is_frozen(name))
    }

    fn fill(&self, text: &str) -> String {
        terminal_experiments::fill(text, |name| self.values.get(name).cloned())
    }

    fn sentence(&self, text: &str) -> String {
        terminal_experiments::fill(text, |name| self.values.get(name).map(|value| quote(value)))
    }
}

/// The start of a node's output, on one line and without control characters.
fn quote(output: &str) -> String {
    let line = output.lines().next().unwrap_or_default().trim_start_matches("(error) ");
    let ellipsis = (line.chars().count() > MAX_QUOTED).then_some('…');
    line.chars().take(MAX_QUOTED).filter(|ch| !ch.is_control()).chain(ellipsis).collect()
}

/// The time that is left of a wait. A minimum number of polls extends it on an overloaded machine.
struct Wait {
    end: Instant,
    polls_left: u32,
}

impl Wait {
    fn new(time: Duration, polls: u32) -> Wait {
        Wait { end: now() + time, polls_left: polls }
    }

    fn is_over(&self) -> bool {
        self.polls_left == 0 && now() >= self.end
    }

    /// Pauses before the next poll. Returns false if the wait is over.
    fn pause(&mut self, testbed: &mut Testbed<'_>) -> Result<bool> {
        if wait_until(2, is_interrupted) {
            return Err(anyhow!("the drill was interrupted"));
        }
        testbed.require_running()?;
        self.polls_left = self.polls_left.saturating_sub(1);
        Ok(!self.is_over())
    }
}

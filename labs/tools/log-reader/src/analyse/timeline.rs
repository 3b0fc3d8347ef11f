//! The lines of all nodes in one order, and all that the analysis finds in them.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use super::clocks::{self, Skew};
use super::failovers::{self, Failover};
use super::identity::{Identities, Lines, Node};
use super::outages::{self, Outage};
use super::steps::{Life, Log, LogId, Step, StepId};
use super::syncs::{self, Sync};
use super::{context, lives, order, requests, responses, sources};
use crate::read::{ConfigError, Counts, Event, Reader, Timestamp, YOU};

/// The merged logs.
pub(crate) struct Timeline {
    /// The lines that matter.
    pub(crate) steps: Vec<Step>,
    /// The other lines, if they were kept.
    pub(crate) routine: Option<Vec<Step>>,
    pub(crate) logs: Vec<Log>,
    pub(crate) lives: Vec<Life>,
    pub(crate) identities: Identities,
    pub(crate) skews: Vec<Skew>,
    /// The logs whose times go back, each with the time that was added to its later lines.
    pub(crate) setbacks: BTreeMap<LogId, i64>,
    pub(crate) syncs: Vec<Sync>,
    pub(crate) failovers: Vec<Failover>,
    pub(crate) outages: Vec<Outage>,
    pub(crate) counts: Counts,
    /// The configurations that servers have refused, each with the names of their logs.
    pub(crate) config_errors: BTreeMap<ConfigError, BTreeSet<String>>,
    pub(crate) has_years: bool,
    /// Whether the sentinels' lines name more than one master.
    pub(crate) has_several_masters: bool,
    /// Whether these are the workbook's own nodes, which share one clock.
    pub(crate) is_local: bool,
}

/// Analyses all that the reader has kept.
pub(crate) fn timeline(reader: Reader) -> Timeline {
    let Reader { files, processes, entries, counts, config_errors, keeps_routine, .. } = reader;
    let has_years = entries.iter().any(|entry| !matches!(entry.timestamp, Timestamp::WithoutYear(_)));
    let is_local = files.iter().any(|file| file.path == YOU);

    let (logs, mut steps) = sources::divide(entries, &processes, &files);
    let setbacks = clocks::undo_setbacks(&mut steps);
    let skews = if is_local { Vec::new() } else { clocks::align(&mut steps, logs.len()) };
    order::merge(&mut steps);
    let routine = order::take_routine(&mut steps);

    let mut lives = lives::find(&mut steps);
    context::follow_all(&mut lives, &mut steps);
    let requests = requests::collect(&steps, &lives);
    let responses = responses::collect(&steps, &lives, &requests);

    let lines =
        Lines { steps: &steps, logs: &logs, lives: &lives, requests: &requests, responses: &responses };
    let identities = Identities::learn(lines);
    Timeline {
        failovers: failovers::find(&steps, &identities, is_local),
        outages: outages::find(&steps, &identities),
        syncs: syncs::join(&steps, &identities, requests, responses),
        has_several_masters: has_several_masters(&steps),
        routine: keeps_routine.then_some(routine),
        steps,
        logs,
        lives,
        identities,
        skews,
        setbacks,
        counts,
        config_errors: config_errors.found,
        has_years,
        is_local,
    }
}

impl Timeline {
    /// The steps in a range, each with its ID.
    pub(crate) fn steps_in(&self, range: Range<StepId>) -> impl DoubleEndedIterator<Item = (StepId, &Step)> {
        (range.start.0..range.end.0).map(|index| (StepId(index), &self.steps[index]))
    }

    /// The ID that a step after the last one would have.
    pub(crate) fn end(&self) -> StepId {
        StepId(self.steps.len())
    }

    /// The node that has logged a step.
    pub(crate) fn author(&self, step: StepId) -> Node {
        self.identities.of_log(self.steps[step].log)
    }

    pub(crate) fn life(&self, step: StepId) -> &Life {
        &self.lives[self.steps[step].life]
    }

    /// Whether the log with this step would show a recovery.
    pub(crate) fn has_notices(&self, step: StepId) -> bool {
        self.logs[self.steps[step].log].has_notices
    }

    /// The master of a step's node, just before that step.
    pub(crate) fn master_at(&self, step: StepId) -> Option<Node> {
        self.identities.master_of(&self.steps[step])
    }
}

fn has_several_masters(steps: &[Step]) -> bool {
    let mut names = steps.iter().filter_map(|step| match step.event() {
        Event::Sentinel(event) => event.master().map(|master| &master.name),
        _ => None,
    });
    names.next().is_some_and(|first| names.any(|name| name != first))
}

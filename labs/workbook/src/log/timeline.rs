//! The lines of all nodes in one order, and all that the analysis finds in them.

use std::collections::BTreeMap;

use super::clocks::{self, Skew};
use super::conclusions::{self, Incident};
use super::context::{self, Context, Life, RoleChange};
use super::event::{Action, Cluster, Event, Master, Replica, Sentinel, Server};
use super::failovers::{self, Failover};
use super::finding::Conclusion;
use super::identity::{self, Identities, Lines, Node};
use super::line::Role;
use super::outages::{self, Outage};
use super::reader::{Counts, Entry, Reader};
use super::sources::{self, Log};
use super::syncs::{self, Sync};
use super::timestamp::Timestamp;
use super::{YOU, incidents, psync};

/// A kept line on the merged timeline.
pub(super) struct Step {
    pub(super) entry: Entry,
    pub(super) log: usize,
    /// On the clock of most logs. It never goes back within a log.
    pub(super) time: i64,
    /// Its place among the lines of its log.
    pub(super) position: usize,
    pub(super) context: Context,
}

impl Step {
    pub(super) fn new(entry: Entry, log: usize, time: i64) -> Step {
        Step { entry, log, time, position: 0, context: Context::default() }
    }

    pub(super) fn event(&self) -> &Event {
        &self.entry.event
    }

    /// The time of the line's last repetition.
    pub(super) fn end(&self) -> i64 {
        self.time + self.entry.span
    }
}

/// The merged logs.
pub struct Timeline {
    /// The lines that matter.
    pub(super) steps: Vec<Step>,
    /// The other lines, if they were kept.
    pub(super) routine: Option<Vec<Step>>,
    pub(super) logs: Vec<Log>,
    pub(super) lives: Vec<Life>,
    pub(super) identities: Identities,
    pub(super) skews: Vec<Skew>,
    /// The logs whose times go back, each with the time that was added to its later lines.
    pub(super) setbacks: BTreeMap<usize, i64>,
    pub(super) syncs: Vec<Sync>,
    pub(super) failovers: Vec<Failover>,
    pub(super) outages: Vec<Outage>,
    pub(super) incidents: Vec<Incident>,
    pub(super) counts: Counts,
    pub(super) has_years: bool,
    /// Whether the sentinels' lines name more than one master.
    pub(super) has_several_masters: bool,
    /// Whether these are the workbook's own nodes, which share one clock.
    pub(super) is_local: bool,
}

impl Timeline {
    pub(super) fn new(reader: Reader) -> Timeline {
        let Reader { files, processes, entries, counts, keeps_routine, .. } = reader;
        let has_years = entries.iter().any(|entry| !matches!(entry.timestamp, Timestamp::WithoutYear(_)));
        let is_local = files.iter().any(|file| file == YOU);
        let (logs, mut steps) = sources::divide(entries, &processes, &files);
        let setbacks = clocks::undo_setbacks(&mut steps);
        let skews = if is_local { Vec::new() } else { clocks::align(&mut steps, logs.len()) };
        merge(&mut steps);

        let routine = without_routine(&mut steps);
        let lives = context::follow(&mut steps, logs.len());
        let (requests, responses) = psync::collect(&steps, &lives);
        let lines =
            Lines { steps: &steps, logs: &logs, lives: &lives, requests: &requests, responses: &responses };
        let identities = Identities::learn(lines);
        let failovers = failovers::find(&steps, &identities, &identity::authors(lines), is_local);
        let has_several_masters = has_several_masters(&steps);
        let outages = outages::find(&steps, &identities, has_several_masters);
        let syncs = syncs::join(&steps, &identities, requests, responses);

        let mut timeline = Timeline {
            steps,
            routine: keeps_routine.then_some(routine),
            logs,
            lives,
            identities,
            skews,
            setbacks,
            syncs,
            failovers,
            outages,
            incidents: Vec::new(),
            counts,
            has_years,
            has_several_masters,
            is_local,
        };
        timeline.incidents = conclusions::draw(&timeline, incidents::find(&timeline));
        timeline
    }

    /// Whether any line was a server's.
    pub fn has_lines(&self) -> bool {
        self.counts.read > 0
    }

    /// The number of lines that were not a server's.
    pub fn unreadable_lines(&self) -> u64 {
        self.counts.unreadable
    }

    /// Whether a node has been promoted or demoted.
    pub fn has_role_change(&self) -> bool {
        let is_demotion = |step: &Step| matches!(step.context.change, Some(RoleChange::Demoted(_)));
        !self.failovers.is_empty() || self.steps.iter().any(is_demotion)
    }

    /// The conclusions of all incidents.
    pub fn conclusions(&self) -> impl Iterator<Item = &Conclusion> {
        self.incidents.iter().flat_map(|incident| &incident.conclusions)
    }

    /// One of a conclusion's lines: the name of its log, and the server's own text.
    pub fn line(&self, line: usize) -> (&str, &str) {
        (&self.logs[self.steps[line].log].name, &self.steps[line].entry.text)
    }

    /// The pairs of logs in which a line precedes its cause.
    pub fn impossible_orders(&self) -> impl Iterator<Item = [&str; 2]> {
        let proven = self.skews.iter().filter(|skew| skew.is_proven);
        proven.map(|skew| [skew.log, skew.other].map(|log| self.logs[log].name.as_str()))
    }

    /// The master of a step's node, just before that step.
    pub(super) fn master_at(&self, step: usize) -> Option<Node> {
        let step = &self.steps[step];
        self.identities.of_peer(step.context.master.as_ref()?, step)
    }
}

/// Sorts the steps by time, and keeps each log's own order. Among the lines of one millisecond, a request
/// precedes its reply, and a reply its effect.
fn merge(steps: &mut [Step]) {
    let (mut reached, mut keys) = (BTreeMap::new(), Vec::new());
    for (position, step) in steps.iter_mut().enumerate() {
        let mut key = (step.time, rank(step.event()));
        if step.entry.role != Role::Child {
            let latest = reached.entry(step.log).or_insert(key);
            key = key.max(*latest);
            *latest = key;
        }
        (step.time, step.position) = (key.0, position);
        keys.push(key);
    }
    steps.sort_by_key(|step| keys[step.position]);
}

fn has_several_masters(steps: &[Step]) -> bool {
    let mut names = steps.iter().filter_map(|step| match step.event() {
        Event::Sentinel(event) => event.master().map(|master| &master.name),
        _ => None,
    });
    names.next().is_some_and(|first| names.any(|name| name != first))
}

fn rank(event: &Event) -> u8 {
    match event {
        Event::Action(_) => 0,
        Event::Cluster(Cluster::Vote { .. }) | Event::Sentinel(Sentinel::Vote { .. }) => 2,
        Event::Cluster(Cluster::Won) | Event::Sentinel(Sentinel::Elected(_)) => 3,
        Event::Server(Server::NewHistory { earlier: Some(_), .. })
        | Event::Replica(Replica::MasterMode { .. }) => 3,
        Event::Cluster(Cluster::Reconfigured { .. }) | Event::Replica(Replica::Connecting { .. }) => 4,
        Event::Master(Master::Asked { .. }) => 5,
        Event::Replica(Replica::FullSync { .. } | Replica::PartialSyncDone) => 6,
        _ => 1,
    }
}

/// Takes the routine lines out of the steps. Stopping all nodes breaks every link, and that is no incident.
fn without_routine(steps: &mut Vec<Step>) -> Vec<Step> {
    let mut is_stopping = false;
    steps.retain(|step| {
        is_stopping =
            *step.event() == Event::Action(Action::Down) || (is_stopping && step.event().port().is_none());
        !is_stopping
    });
    let mut routine = Vec::from_iter(steps.extract_if(.., |step| *step.event() == Event::Routine));
    routine.extend(steps.drain(incidents::final_shutdown(steps)..));
    routine
}

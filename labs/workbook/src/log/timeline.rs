//! The lines of all nodes in one order, each with the row that describes it.

use std::collections::{BTreeMap, BTreeSet};

use super::YOU;
use super::clocks::{self, Skew};
use super::failovers::{self, Failover};
use super::line::Role;
use super::messages::{self, Kind};
use super::names::Names;
use super::nodes::{self, Node};
use super::reader::{Counts, Entry, Reader};
use super::syncs::{self, Sync};
use super::timestamp::{self, Timestamp};

/// A kept line on the merged timeline.
#[derive(Debug)]
pub(super) struct Step {
    pub(super) entry: Entry,
    pub(super) time: i64,
    /// Orders a node's lines of the same millisecond.
    pub(super) order: i64,
    /// `None` for a child process whose parent has logged nothing.
    pub(super) node: Option<usize>,
    /// The captures of its rule.
    pub(super) values: Vec<String>,
    /// Who acts in its row. That is its node, except for a line that reports another node's action.
    pub(super) subject: String,
    /// The text of its row, or empty if it has none.
    pub(super) row: String,
    /// Its node's master just before this line, if the log has named one.
    pub(super) master: Option<String>,
    /// Its node's last logged epoch.
    pub(super) epoch: Option<u64>,
}

impl Step {
    pub(super) fn kind(&self) -> Option<Kind> {
        self.entry.kind()
    }

    /// The time of the line's last repetition.
    pub(super) fn end(&self) -> i64 {
        self.time + self.entry.span
    }

    /// The number with which a capture begins.
    pub(super) fn number(&self, index: usize) -> Option<u64> {
        self.values.get(index)?.split(|ch: char| !ch.is_ascii_digit()).next()?.parse().ok()
    }

    /// Whether the node starts with this line.
    pub(super) fn is_start(&self) -> bool {
        self.kind() == Some(Kind::Start)
            || (self.kind() == Some(Kind::Id) && self.entry.role == Role::Sentinel)
    }
}

/// The merged logs.
#[derive(Debug)]
pub struct Timeline {
    /// The lines that matter.
    pub(super) steps: Vec<Step>,
    /// The other lines, if they were kept.
    pub(super) routine: Option<Vec<Step>>,
    pub(super) nodes: Vec<Node>,
    pub(super) names: Names,
    pub(super) skews: Vec<Skew>,
    pub(super) syncs: Vec<Sync>,
    pub(super) failovers: Vec<Failover>,
    /// The steps at which a master has started without loading any data.
    pub(super) empty_starts: Vec<usize>,
    pub(super) counts: Counts,
    pub(super) has_years: bool,
    /// Whether these are the workbook's own nodes, which share one clock.
    pub(super) is_local: bool,
}

impl Timeline {
    pub(super) fn new(reader: Reader) -> Timeline {
        let Reader { files, processes, entries, counts, keeps_routine, .. } = reader;
        let has_years = entries.iter().any(|entry| !matches!(entry.timestamp, Timestamp::WithoutYear(_)));
        let is_local = files.iter().any(|file| file == YOU);
        let mut steps = in_order(entries, |entry| processes[entry.process].file);
        let nodes = nodes::assign(&mut steps, &processes, &files);
        let skews = if is_local { Vec::new() } else { clocks::skews(&steps) };
        let ahead: BTreeMap<_, _> = skews.iter().map(|skew| (Some(skew.node), skew.ahead)).collect();
        for step in &mut steps {
            step.time -= ahead.get(&step.node).unwrap_or(&0);
            step.subject = step.node.map_or("?", |node| &nodes[node].name).to_owned();
        }
        steps.sort_by_key(|step| step.time);
        // Stopping all nodes breaks every link, and that is no incident.
        let mut is_stopping = false;
        steps.retain(|step| {
            is_stopping = step.kind() == Some(Kind::End) || (is_stopping && step.kind() != Some(Kind::Port));
            !is_stopping
        });
        let (mut steps, routine): (Vec<_>, Vec<_>) =
            steps.into_iter().partition(|step| step.kind().is_some());
        put_causes_first(&mut steps);
        let names = Names::learn(&steps, &nodes);
        let empty_starts = describe(&mut steps, &names);
        let syncs = syncs::find(&mut steps, &names);
        let failovers = failovers::find(&steps, &names);
        let routine = keeps_routine.then_some(routine);
        Timeline {
            steps,
            routine,
            nodes,
            names,
            skews,
            syncs,
            failovers,
            empty_starts,
            counts,
            has_years,
            is_local,
        }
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
        !self.failovers.is_empty() || self.steps.iter().any(Step::is_demotion)
    }
}

/// Sorts the entries by time. Lines of the same millisecond keep their order, also if a file has the newest
/// line first.
fn in_order(entries: Vec<Entry>, file_of: impl Fn(&Entry) -> usize) -> Vec<Step> {
    let times = timestamp::wall_times(&Vec::from_iter(entries.iter().map(|entry| entry.timestamp)));
    let (mut direction, mut previous) = (BTreeMap::<usize, i64>::new(), BTreeMap::new());
    for (entry, &time) in entries.iter().zip(&times) {
        let before = previous.insert(entry.process, time).unwrap_or(time);
        *direction.entry(file_of(entry)).or_default() += (time - before).signum();
    }
    let mut keyed = Vec::from_iter((0_i64..).zip(entries).zip(times).map(|((index, entry), time)| {
        let file = file_of(&entry);
        let captures = messages::recognise(entry.message()).map(|(_, captures)| captures).unwrap_or_default();
        let values = captures.into_iter().map(str::to_owned).collect();
        let order = if direction[&file] < 0 { -index } else { index };
        let step = Step {
            entry,
            time,
            order,
            node: None,
            values,
            subject: String::new(),
            row: String::new(),
            master: None,
            epoch: None,
        };
        ((time, file, order), step)
    }));
    keyed.sort_by_key(|(key, _)| *key);
    keyed.into_iter().map(|(_, step)| step).collect()
}

/// Orders the lines of one millisecond so that a request precedes its reply, and a reply its effect. Each
/// node's own order stays.
fn put_causes_first(steps: &mut Vec<Step>) {
    let mut reached = BTreeMap::new();
    let mut ranked = Vec::from_iter(steps.drain(..).map(|step| {
        let rank = match step.kind() {
            Some(Kind::Fault | Kind::Repair) => 0,
            Some(Kind::Vote | Kind::LeaderVote) => 2,
            Some(Kind::Won | Kind::Elected | Kind::MasterMode) => 3,
            Some(Kind::Reconfigured | Kind::Connecting) => 4,
            Some(Kind::Asked) => 5,
            Some(Kind::FullSync | Kind::PartialSyncDone) => 6,
            _ => 1,
        };
        let key = reached.entry(step.node).or_insert((step.time, rank));
        *key = (*key).max((step.time, rank));
        (*key, step)
    }));
    ranked.sort_by_key(|(key, _)| *key);
    steps.extend(ranked.into_iter().map(|(_, step)| step));
}

/// What a node's earlier lines have shown.
#[derive(Default)]
struct State {
    master: Option<String>,
    epoch: Option<u64>,
    /// Whether it was a master in its last line, since it has finished starting.
    is_master: bool,
    /// Its last start, until it loads data or is ready.
    start: Option<usize>,
    /// The last step at which it lacked votes.
    stalled: Option<usize>,
    /// When it was ready, if it is not in a cluster. A node that is started as a replica connects at once.
    ready_at: Option<i64>,
    is_in_cluster: bool,
    /// The instances that a sentinel has flagged as down.
    flagged: BTreeSet<String>,
}

impl Step {
    /// Whether a master becomes a replica with this line.
    pub(super) fn is_demotion(&self) -> bool {
        self.row.starts_with(DEMOTION)
    }
}

/// A node's periodic tasks run at least once in this many milliseconds.
const MOMENT: i64 = 1500;

const DEMOTION: &str = "demoted to replica of ";

/// Gives each step its row and its context. Returns the starts that loaded no data.
fn describe(steps: &mut [Step], names: &Names) -> Vec<usize> {
    let (mut states, mut empty_starts) = (BTreeMap::<Option<usize>, State>::new(), Vec::new());
    for index in 0..steps.len() {
        let (earlier, [step, ..]) = steps.split_at_mut(index) else { break };
        let Some(&(_, kind, template)) = step.entry.rule else { continue };
        let state = states.entry(step.node).or_default();
        if matches!(kind, Kind::NewEpoch | Kind::Election | Kind::ConfigEpoch) {
            state.epoch = step.number(0);
        }
        (step.master, step.epoch) = (state.master.clone(), state.epoch);
        step.row = fill(template, step, names);
        match kind {
            Kind::Connecting | Kind::Reconfigured => {
                let master = names.of(&step.values[0]);
                let was_alone = state.ready_at.take().is_some_and(|ready| step.time - ready > MOMENT);
                if state.is_master
                    || was_alone
                    || (kind == Kind::Reconfigured && step.entry.role == Role::Master)
                {
                    step.row = format!("{DEMOTION}{master}");
                } else if state.master.as_ref().is_some_and(|old| *old != master) {
                    step.row = format!("follow{{s}} {master}");
                }
                (state.master, state.is_master) = (Some(master), false);
            }
            // A sentinel's start is the line with its ID, which all servers log.
            Kind::Start | Kind::Ready if step.entry.role == Role::Sentinel => step.row.clear(),
            Kind::Id => state.is_in_cluster = true,
            Kind::Start => {
                *state = State { start: Some(index), is_in_cluster: state.is_in_cluster, ..State::default() }
            }
            Kind::DataLoaded => state.start = None,
            Kind::Ready => {
                state.ready_at = (!state.is_in_cluster).then_some(step.time);
                if let Some(start) = state.start.take() {
                    earlier[start].row = "start{s} without data".into();
                    empty_starts.push(start);
                }
            }
            // A cluster node has already logged its election.
            Kind::MasterMode | Kind::MasterLost if state.is_master => step.row.clear(),
            Kind::Won | Kind::MasterMode => {
                (state.master, state.is_master) = (None, true);
                // Redis reports missing votes before any can have arrived.
                if let Some(stalled) =
                    state.stalled.take().filter(|at| step.time - earlier[*at].time < MOMENT)
                {
                    earlier[stalled].row.clear();
                }
            }
            // After a failover, a sentinel flags the old master again, as a replica.
            Kind::SubjectivelyDown => drop(state.flagged.insert(names.of(&step.values[1]))),
            Kind::Recovered => drop(state.flagged.remove(&names.of(&step.values[1]))),
            Kind::PeerDown if state.flagged.remove(&names.of(&step.values[0])) => step.row.clear(),
            Kind::Obstacle => state.stalled = Some(index),
            Kind::Tally => {
                if let Some(stalled) = state.stalled.filter(|at| !earlier[*at].row.ends_with(')')) {
                    earlier[stalled].row += &format!(" ({} of {} needed)", step.values[1], step.values[0]);
                }
            }
            Kind::VoteReceived => {
                step.subject = names.of(&step.values[0]);
                step.row = format!("vote{{s}} for {} in epoch {}", names.of(&step.values[1]), step.values[2]);
            }
            Kind::Asked | Kind::ReplicaLost | Kind::Vote if step.entry.role == Role::Master => {
                state.is_master = true;
            }
            _ => {}
        }
    }
    empty_starts
}

/// Replaces the placeholders of a row, except for the verbs' endings. Braces in a log's own text stay text.
fn fill(template: &str, step: &Step, names: &Names) -> String {
    let capture = |index: &str| index.parse().ok().and_then(|index: usize| step.values.get(index));
    let mut parts = template.split('{');
    let mut row = parts.next().unwrap_or("").to_owned();
    for (name, rest) in parts.filter_map(|part| part.split_once('}')) {
        let value = match name.split_at(1) {
            ("@", index) => capture(index).map(|value| names.of(value)),
            ("#", index) => index.parse().ok().and_then(|index| step.number(index)).map(|n| n.to_string()),
            _ if name == "message" => Some(names.in_text(step.entry.message())),
            _ if name == "master" => Some(step.master.clone().unwrap_or("its master".into())),
            _ if name == "epoch" => Some(step.epoch.map_or("?".into(), |epoch| epoch.to_string())),
            _ if name == "new" => Some(names.of(&step.values[3..].join(" "))),
            _ if name.ends_with('s') => {
                row += &format!("{{{name}}}{rest}");
                continue;
            }
            _ => capture(name).cloned(),
        };
        row += &(value.unwrap_or_default().replace('{', "(").replace('}', ")") + rest);
    }
    row
}

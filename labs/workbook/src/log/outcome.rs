//! How an incident ended: who replaced whom, what was discarded, or why no failover followed.

mod discarded;
mod links;
mod no_failover;

use std::collections::BTreeSet;
use std::ops::Range;

use super::failovers::{By, Failover};
use super::messages::Kind;
use super::symptoms;
use super::syncs::Sync;
use super::timeline::{Step, Timeline};

/// The entries of Troubleshooting for outcomes that no single line reports.
pub(super) const EMPTY_MASTER: &str = "empty-master";
pub(super) const NO_CLUSTER_FAILOVER: &str = "no-cluster-failover";
pub(super) const SPLIT_BRAIN: &str = "split-brain";
pub(super) const CLUSTER_LOSS: &str = "unexpected-cluster-failover";

/// How many names or reasons one sentence lists.
const MAX_LISTED: usize = 4;

#[derive(Debug, Default)]
pub(super) struct Outcome {
    pub(super) title: String,
    pub(super) sentences: Vec<String>,
    /// The IDs of the entries in Troubleshooting, the most important first.
    pub(super) entries: Vec<&'static str>,
}

struct Incident<'t> {
    timeline: &'t Timeline,
    steps: &'t [Step],
    range: Range<usize>,
    failovers: &'t [Failover],
    syncs: &'t [Sync],
    outcome: Outcome,
}

/// The items whose steps are in `range`. They must be sorted by their steps.
fn within<'t, T>(items: &'t [T], range: &Range<usize>, step: impl Fn(&T) -> usize) -> &'t [T] {
    let [from, to] = [range.start, range.end].map(|end| items.partition_point(|item| step(item) < end));
    &items[from..to]
}

pub(super) fn of(timeline: &Timeline, range: Range<usize>) -> Outcome {
    let failovers = within(&timeline.failovers, &range, |failover| failover.step);
    let syncs = within(&timeline.syncs, &range, |sync| sync.step);
    let steps = &timeline.steps[range.clone()];
    let mut incident = Incident { timeline, steps, range, failovers, syncs, outcome: Outcome::default() };
    incident.failovers();
    incident.discarded_data();
    incident.missing_failover();
    incident.repeated_syncs();
    incident.broken_links();
    incident.missing_logs();
    incident.outcome
}

impl<'t> Incident<'t> {
    fn say(&mut self, sentence: String) {
        if !self.outcome.sentences.contains(&sentence) {
            self.outcome.sentences.push(sentence);
        }
    }

    /// Sets the title, unless a more important outcome has done so.
    fn title(&mut self, title: String) {
        if self.outcome.title.is_empty() {
            self.outcome.title = title;
        }
    }

    fn refer_to(&mut self, entry: Option<&'static str>) {
        let is_new = |entry: &&str| !self.outcome.entries.contains(entry);
        self.outcome.entries.extend(entry.filter(is_new));
    }

    fn of_kind(&self, kinds: &'static [Kind]) -> impl DoubleEndedIterator<Item = &'t Step> + use<'t> {
        self.steps.iter().filter(|step| step.kind().is_some_and(|kind| kinds.contains(&kind)))
    }

    fn has(&self, kinds: &'static [Kind]) -> bool {
        self.of_kind(kinds).next().is_some()
    }

    fn has_log(&self, name: &str) -> bool {
        self.timeline.nodes.iter().any(|node| node.name == name)
    }

    fn failovers(&mut self) {
        match self.failovers {
            [] => {}
            [failover] => self.title(failover.title()),
            several => {
                self.title(format!("{} failovers", several.len()));
                self.outcome.sentences.extend(several.iter().map(|failover| failover.title() + "."));
            }
        }
        let Some(last) = self.failovers.last() else { return };
        if last.old.is_none() {
            self.say(format!("No line names the former master of {}.", last.new));
        }
        if last.by == By::Sentinel && !self.has(&[Kind::Elected, Kind::Manual]) {
            let source =
                self.of_kind(&[Kind::UpdateFrom]).next().map(|step| self.timeline.names.of(&step.values[0]));
            let source = source.map_or(String::new(), |source| format!(": the news came from {source}"));
            self.say(format!("The leader's election is not in these logs{source}."));
        } else if last.by == By::Cluster && !self.has(&[Kind::Failed, Kind::Manual]) && last.epoch.is_some() {
            self.say("The lines do not show what caused the election.".into());
        }
    }

    fn entry_at(&self, step: Option<usize>) -> Option<&'static str> {
        symptoms::entry_for(self.timeline.steps[step?].entry.message())
    }

    /// Names the nodes that have played a part, but whose logs are missing or cannot be told from the others.
    fn missing_logs(&mut self) {
        let names = &self.timeline.names;
        let peers = self
            .of_kind(&[Kind::Failed, Kind::Vote, Kind::LeaderVote, Kind::UpdateFrom, Kind::Reconfigured])
            .map(|step| names.of(&step.values[0]));
        let masters = self.of_kind(&[Kind::SubjectivelyDown]).map(|step| names.of(&step.values[1]));
        let upstream =
            self.of_kind(&[Kind::MasterLost, Kind::ConnectFailed]).filter_map(|step| step.master.clone());
        let replaced =
            self.failovers.iter().flat_map(|failover| failover.old.iter().chain([&failover.new])).cloned();
        let synced = self.syncs.iter().flat_map(|sync| sync.master.iter().chain([&sync.replica])).cloned();
        let all = replaced.chain(masters).chain(peers).chain(upstream).chain(synced).collect::<BTreeSet<_>>();
        if let Some(missing) =
            listed(all.into_iter().filter(|name| name != "a replica" && !self.has_log(name)))
        {
            self.say(format!("No log could be matched to {missing}."));
        }
    }
}

/// The distinct texts as a list, or `None` if there are none.
fn listed(texts: impl IntoIterator<Item = String>) -> Option<String> {
    let mut seen = BTreeSet::new();
    let mut texts = Vec::from_iter(texts.into_iter().filter(|text| seen.insert(text.clone())));
    if texts.len() > MAX_LISTED {
        let more = texts.len() - MAX_LISTED + 1;
        texts.splice(MAX_LISTED - 1.., [format!("{more} more")]);
    }
    let last = texts.pop()?;
    Some(if texts.is_empty() { last } else { format!("{} and {last}", texts.join(", ")) })
}

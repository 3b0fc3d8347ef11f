//! Replication links that break again and again, or that stay down.

use std::collections::BTreeSet;

use super::{Incident, MAX_LISTED, listed, within};
use crate::log::messages::Kind;
use crate::log::syncs::{Reply, Sync};
use crate::log::timeline::{Step, Timeline};
use crate::log::timestamp::duration;
use crate::log::{rows, symptoms};

/// Full synchronisations count as repeated within this many milliseconds.
const HOUR: i64 = 3_600_000;

impl Incident<'_> {
    /// Explains why a replica needs one full synchronisation after another.
    pub(super) fn repeated_syncs(&mut self) {
        let Timeline { steps, syncs, .. } = self.timeline;
        let mut seen = BTreeSet::new();
        for last in self
            .syncs
            .iter()
            .rev()
            .filter(|sync| sync.is_full() && seen.insert(&sync.replica))
            .take(MAX_LISTED)
        {
            let end = steps[last.step].time;
            let start = steps.partition_point(|step| step.time < end - HOUR);
            // A restart or another master is reason enough for a full synchronisation.
            let is_change = |step: &Step| {
                step.is_start() && (step.subject == last.replica || step.subject == last.master())
            };
            let start = steps[start..last.step].iter().rposition(is_change).map_or(start, |at| start + at);
            let is_same =
                |sync: &&Sync| sync.is_full() && sync.replica == last.replica && sync.master == last.master;
            let all = Vec::from_iter(
                within(syncs, &(start..last.step + 1), |sync| sync.step).iter().filter(is_same),
            );
            // A replica's first synchronisation is always a full one.
            let repeated =
                &all[usize::from(all[0].reply == Some(Reply::NoHistory) && all[0].done.is_some())..];
            if repeated.len() < 2 {
                continue;
            }
            let causes = steps[all[0].step.min(self.range.start)..self.range.end]
                .iter()
                .filter(|step| step.kind() == Some(Kind::LinkProblem));
            let causes = rows::merge(causes.rev().take(100).collect::<Vec<_>>().into_iter().rev());
            let span = duration(end - steps[repeated[0].step].time);
            let reasons = listed(repeated.iter().filter_map(|sync| sync.reason()))
                .map_or(String::new(), |text| format!(" ({text})"));
            self.title(format!("{} synchronises again and again", last.replica));
            self.say(format!("{} needed {} full syncs in {span}{reasons}.", last.replica, repeated.len()));
            self.say(match listed(causes.iter().map(|row| format!("{} {}", row.subject(), row.action()))) {
                Some(causes) => format!("The link breaks because {causes}."),
                None => "No line says why the link breaks.".into(),
            });
            for row in causes.iter().take(MAX_LISTED) {
                self.refer_to(symptoms::entry_for(row.first.entry.message()));
            }
            self.refer_to(self.entry_at(last.reason_step));
        }
    }

    /// The replicas that are left without a master, and otherwise how the others came back.
    pub(super) fn broken_links(&mut self) {
        use Kind::*;
        let mut seen = BTreeSet::new();
        let states = self.of_kind(&[
            MasterLost,
            ConnectFailed,
            FullSyncDone,
            PartialSyncDone,
            Won,
            MasterMode,
            Shutdown,
        ]);
        // A promoted replica closes the link itself.
        let states = states.filter(|step| step.kind() != Some(MasterLost) || !step.row.is_empty());
        let last_states = Vec::from_iter(states.rev().filter(|step| seen.insert(step.node)));
        let cut_off = Vec::from_iter(
            last_states.into_iter().filter(|step| matches!(step.kind(), Some(MasterLost | ConnectFailed))),
        );
        if let Some(names) = listed(cut_off.iter().rev().map(|step| step.subject.clone())) {
            let master = cut_off[0].master.as_deref().unwrap_or("the master");
            self.title(format!("The link to {master} is down"));
            self.say(format!("No line shows that {names} synchronised again."));
        }
        if let Some(problem) = self
            .of_kind(&[Problem, LinkProblem])
            .rfind(|step| symptoms::entry_for(step.entry.message()).is_some())
        {
            self.refer_to(
                symptoms::entry_for(problem.entry.message())
                    .filter(|_| self.outcome.entries.is_empty() && self.failovers.is_empty()),
            );
        }
        if self.outcome.sentences.is_empty() {
            self.other_syncs();
        }
        self.title("No change of roles is shown".into());
    }

    /// How each replica's last synchronisation has ended.
    fn other_syncs(&mut self) {
        let mut seen = BTreeSet::new();
        let last = self.syncs.iter().rev().filter(|sync| sync.reply.is_some() && seen.insert(&sync.replica));
        let last = Vec::from_iter(last);
        for (state, text) in [
            ((false, true), "continued with a partial resynchronisation, and discarded nothing"),
            ((true, true), "needed a full sync, which replaces a replica's data with its master's"),
            ((true, false), "began a full sync, and no line shows that it has finished"),
        ] {
            let matching = last
                .iter()
                .rev()
                .filter(|sync| (sync.is_full(), sync.done.is_some() || !sync.is_full()) == state);
            if let Some(names) = listed(matching.map(|sync| sync.replica.clone())) {
                self.say(format!("{names} {text}."));
            }
        }
        self.refer_to(last.iter().find_map(|sync| self.entry_at(sync.reason_step)));
    }
}

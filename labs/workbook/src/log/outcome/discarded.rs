//! What the synchronisations of an incident have discarded.

use std::collections::BTreeSet;

use super::{CLUSTER_LOSS, EMPTY_MASTER, Incident, SPLIT_BRAIN, listed, within};
use crate::log::failovers::{By, Failover};
use crate::log::syncs::{Reply, Sync};
use crate::log::timeline::Timeline;
use crate::log::timestamp::duration;

/// The length of a `PING` in the replication stream.
const PING_BYTES: u64 = 14;

/// An RDB file without keys has up to about this many bytes of metadata.
const EMPTY_RDB_BYTES: u64 = 200;

impl Incident<'_> {
    /// What became of each former master's data, and of any other node that had to replace its own.
    pub(super) fn discarded_data(&mut self) {
        for sync in self.syncs.iter().filter(|sync| sync.is_full()) {
            let (replica, master) = (&sync.replica, sync.master());
            if let Some(Reply::Ahead(bytes)) = sync.reply {
                let verb = if sync.done.is_some() { "discarded" } else { "would discard" };
                let lead = if sync.done.is_some() { "" } else { "No full sync is shown to finish. In one, " };
                // An excerpt may show the same refusal with and without the replica's address.
                let is_named_too = |other: &Sync| other.reply == sync.reply && other.replica != *replica;
                if replica == "a replica" && self.syncs.iter().any(is_named_too) {
                    continue;
                }
                self.title(format!("{replica} had diverged from {master}"));
                let by = self
                    .timeline
                    .failovers
                    .iter()
                    .rfind(|failover| failover.step < sync.step)
                    .map(|failover| failover.by);
                let caveat = match by {
                    Some(By::Sentinel) => " Besides writes, that can be the sentinels' hellos and PINGs.",
                    _ if bytes % PING_BYTES == 0 => " That may be only PINGs, of 14 bytes each.",
                    _ => "",
                };
                self.say(format!("{lead}{replica} {verb} {bytes} bytes of its replication stream that {master} never got.{caveat}"));
                let entry = by.and_then(|by| {
                    [(By::Cluster, CLUSTER_LOSS), (By::Sentinel, SPLIT_BRAIN)]
                        .into_iter()
                        .find(|(kind, _)| *kind == by)
                });
                self.refer_to(entry.map(|(_, entry)| entry).or(self.entry_at(sync.reason_step)));
            } else if sync.done.is_some() && self.copies_empty_master(sync) {
                let how = match (self.empty_start(sync), sync.keys) {
                    (Some(before), None | Some(0)) => {
                        format!("{master}, which had started without data {} earlier", duration(before))
                    }
                    (Some(before), Some(keys)) => format!(
                        "{master} ({keys} keys), which had started without data {} earlier",
                        duration(before)
                    ),
                    (None, Some(_)) => format!("{master}, which had no keys"),
                    (None, None) => {
                        format!("a snapshot of only {} bytes from {master}", sync.bytes.unwrap_or(0))
                    }
                };
                let is_certain = sync.keys.is_some() || self.empty_start(sync).is_some();
                self.title(format!(
                    "{replica} copied {} master",
                    if is_certain { "an empty" } else { "a nearly empty" }
                ));
                self.say(format!("{replica} discarded any keys that it had, and copied {how}."));
                self.refer_to(Some(EMPTY_MASTER));
            }
        }
        for (index, failover) in self.failovers.iter().enumerate() {
            // A node that is promoted again has evidently rejoined.
            let returns =
                |old: &&String| self.failovers[index..].iter().take(100).any(|later| later.new == **old);
            if let Some(old) = failover.old.as_ref().filter(|old| !returns(old)) {
                self.rejoin(old, &failover.new, failover.step);
            }
        }
        for (index, step) in self.range.clone().zip(self.steps).filter(|(_, step)| step.is_demotion()) {
            let is_known = |failover: &Failover| failover.old.as_ref() == Some(&step.subject);
            if !self.failovers.iter().any(is_known) {
                let master = self.timeline.names.of(&step.values[0]);
                self.title(format!("{} became a replica of {master}", step.subject));
                self.rejoin(&step.subject, &master, index);
            }
        }
        self.other_histories();
    }

    /// A replica that has stayed up, and meets a master with another history, may have been ahead of it.
    fn other_histories(&mut self) {
        let changed = self.steps.iter().filter(|step| step.is_start() || step.is_demotion());
        let changed = BTreeSet::from_iter(changed.map(|step| &step.subject));
        let is_unexplained = |sync: &&Sync| {
            sync.reply == Some(Reply::OtherHistory)
                && sync.done.is_some()
                && !changed.contains(&sync.replica)
                && !self.copies_empty_master(sync)
        };
        let copies = self
            .syncs
            .iter()
            .filter(is_unexplained)
            .map(|sync| format!("{} copied {}", sync.replica, sync.master()));
        if let Some(copies) = listed(copies) {
            self.say(format!(
                "{copies}, with another replication ID. That discards any writes that the master lacked."
            ));
        }
    }

    /// How long before this synchronisation its master had started without data, if the replica had data from
    /// before that start, and this is its first synchronisation since.
    fn empty_start(&self, sync: &Sync) -> Option<i64> {
        let Timeline { steps, empty_starts, syncs, .. } = self.timeline;
        let is_own = |at: &&usize| **at < sync.step && Some(&steps[**at].subject) == sync.master.as_ref();
        let start = *within(empty_starts, &self.range, |at| *at).iter().rfind(is_own)?;
        let since = within(syncs, &(start..sync.step), |other| other.step);
        let has_got_data = |other: &Sync| {
            other.done.is_some() && [sync.master(), &sync.replica].contains(&other.replica.as_str())
        };
        (!since.iter().any(has_got_data)).then(|| steps[sync.step].time - steps[start].time)
    }

    fn copies_empty_master(&self, sync: &Sync) -> bool {
        let had_history = match sync.offset {
            // A new cluster node offers an empty history, but so does a replica that has only a snapshot.
            Some(1) => {
                let earlier = within(&self.timeline.syncs, &(0..sync.step), |other| other.step);
                earlier
                    .iter()
                    .rev()
                    .take(1000)
                    .any(|other| other.replica == sync.replica && other.done.is_some())
            }
            offset => offset.is_some() || sync.reply == Some(Reply::OtherHistory),
        };
        let is_empty =
            sync.keys.map_or(sync.bytes.is_some_and(|bytes| bytes <= EMPTY_RDB_BYTES), |keys| keys == 0);
        let is_after_failover = self.failovers.iter().any(|failover| failover.new == sync.master());
        had_history && (self.empty_start(sync).is_some() || (is_empty && !is_after_failover))
    }

    /// Says what the first synchronisation of a former master after the step `from` has cost.
    fn rejoin(&mut self, old: &str, new: &str, from: usize) {
        let later = within(&self.timeline.syncs, &(from..usize::MAX), |sync| sync.step);
        let sync = later.iter().take(1000).find(|sync| sync.replica == old && sync.reply.is_some());
        let sentence = match sync.map(|sync| (sync, sync.reply)) {
            None => format!(
                "No line shows that {old} has synchronised with {new}. Doing so discards any writes that only {old} has."
            ),
            Some((sync, _)) if !self.range.contains(&sync.step) => {
                format!("{old} rejoins in a later incident.")
            }
            Some((_, Some(Reply::Partial))) => {
                format!("{old} continued with a partial resynchronisation, so it discarded nothing.")
            }
            Some((_, Some(Reply::Ahead(_)))) => return,
            Some((sync, _)) if sync.done.is_some() && self.copies_empty_master(sync) => return,
            Some((sync, _)) => format!(
                "{old} {} its data with a copy from {}. The lines do not show whether it had writes that {1} never got.",
                if sync.done.is_some() { "replaced" } else { "is replacing" },
                sync.master()
            ),
        };
        self.say(sentence);
    }
}

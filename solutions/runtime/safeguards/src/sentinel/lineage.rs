//! Which replicas hold the group's data.
//!
//! An offset counts bytes of one replication stream. A replica can have the greatest offset and still lack
//! the data, if it was just moved from another master, or followed an old master during a partition. So a
//! sentinel remembers its masters' replication IDs, and compares only offsets with the same ID.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::fmt;

use core_types::{History, Millis, Offset, ReplId};

/// What a node's `INFO` says about its data.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Dataset {
    /// The node's replication IDs. `None` if it has no replication position, as after a restart from an AOF.
    pub history: Option<History>,
    /// The node's replication offset.
    pub offset: Offset,
    /// The number of keys in all databases.
    pub keys: u64,
}

/// The replication IDs that a group's masters have had, oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Lineage {
    ids: Vec<ReplId>,
    /// How many keys the master had at its last `INFO`.
    keys: u64,
}

impl Lineage {
    /// A node that is more than this many failovers and restarts behind counts as unknown.
    const MAX_IDS: usize = 32;

    /// Records the data that the master has reported.
    pub fn master_reported(&mut self, data: &Dataset) {
        // An old master that is promoted again keeps its ID, which becomes the newest again.
        self.ids.retain(|id| data.history.is_none_or(|history| history.id != *id));
        self.replica_synced(data);
        self.keys = data.keys;
    }

    /// Records the data of a replica that has synchronised with the master.
    pub fn replica_synced(&mut self, data: &Dataset) {
        let Some(history) = data.history.filter(|history| !self.ids.contains(&history.id)) else { return };
        let parent = history.secondary.map(|parent| parent.id).filter(|id| !self.ids.contains(id));
        self.ids.extend(parent.into_iter().chain([history.id]));
        self.ids.drain(..self.ids.len().saturating_sub(Lineage::MAX_IDS));
    }

    /// The index of the newest history in the lineage that `data` share, and the last shared offset.
    pub fn locate(&self, data: &Dataset) -> Option<(usize, Offset)> {
        let index = |id| self.ids.iter().position(|known| *known == id);
        let history = data.history?;
        let own = index(history.id).map(|index| (index, data.offset));
        own.or_else(|| history.secondary.and_then(|parent| Some((index(parent.id)?, parent.offset))))
    }

    /// The lineage without the histories that are newer than `data`.
    #[must_use]
    pub fn up_to(&self, data: &Dataset) -> Lineage {
        let len = self.locate(data).map_or(self.ids.len(), |(index, _)| index + 1);
        Lineage { ids: self.ids[..len].to_vec(), keys: data.keys }
    }
}

/// What a sentinel knows about the data of one replica.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Replica {
    /// The data set that the replica last reported.
    pub data: Dataset,
    /// The last offset that the node reported as a replica, in any history. Redis compares only this value.
    pub slave_repl_offset: Offset,
    /// The replica has been seen with other data than the group's.
    pub foreign: bool,
    /// When the replica's link was last up. `None` if it never was, or if the replica follows another master.
    pub linked_at: Option<Millis>,
}

/// Why a replica is promoted only if no other replica is suitable.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ineligible {
    /// The replica has not synchronised with this group.
    Foreign,
    /// The replica was in the group, but has restarted without the data.
    Emptied,
}

impl fmt::Display for Ineligible {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Ineligible::Foreign => "it has not synchronized with this master",
            Ineligible::Emptied => "it has lost the data of this master",
        })
    }
}

/// The replicas, by index, sorted by the data that they hold.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Shortlist {
    /// One group per history, best first. Each offset only ranks its replica within the group.
    pub groups: Vec<Vec<(usize, Offset)>>,
    /// The replicas that are in no group.
    pub ineligible: Vec<(usize, Ineligible)>,
}

/// Groups the replicas by history. The sentinel promotes the suitable replica with the best priority, and the
/// order of the groups decides between equal priorities.
///
/// 1. Histories of the lineage come first, the newest first. A replica that has branched off one of them,
///    such as a restarted master, counts up to the branch point.
/// 2. Other histories follow, because the sentinel may have missed a change of ID. The one whose link was up
///    last comes first, and then the one with the most keys.
///
/// A `foreign` replica outside the lineage is ineligible. So is an empty replica without the newest history,
/// if the master had keys, or if the replica is outside the lineage and has never been connected.
pub fn shortlist(lineage: &Lineage, replicas: &[Replica]) -> Shortlist {
    // <safeguard lineage shortlist>
    let mut known: BTreeMap<Reverse<usize>, Vec<_>> = BTreeMap::new();
    let mut unknown: BTreeMap<Option<ReplId>, Vec<_>> = BTreeMap::new();
    let mut ineligible = Vec::new();
    for (index, Replica { data, foreign, linked_at, .. }) in replicas.iter().enumerate() {
        let lacks_keys = data.keys == 0 && lineage.keys > 0;
        match lineage.locate(data) {
            // In the newest history, the keys may have been deleted since the master's last `INFO`.
            Some((history, _)) if lacks_keys && history + 1 < lineage.ids.len() => {
                ineligible.push((index, Ineligible::Emptied));
            }
            Some((history, shared)) => {
                known.entry(Reverse(history)).or_default().push((index, (shared, data.offset)));
            }
            None if *foreign => ineligible.push((index, Ineligible::Foreign)),
            None if lacks_keys || (data.keys == 0 && linked_at.is_none()) => {
                ineligible.push((index, Ineligible::Emptied));
            }
            None => {
                unknown.entry(data.history.map(|history| history.id)).or_default().push((index, data.offset));
            }
        }
    }
    // Replicas with the same shared offset are ordered by their own offset.
    let ranked = known.values().map(|group| {
        let behind = |progress| group.iter().filter(|(_, other)| other < progress).count() as u64;
        group.iter().map(|(index, progress)| (*index, Offset(behind(progress)))).collect()
    });
    let mut unknown: Vec<Vec<(usize, Offset)>> = unknown.into_values().collect();
    let evidence = |(index, _): &(usize, Offset)| (replicas[*index].linked_at, replicas[*index].data.keys);
    unknown.sort_by_key(|group| Reverse(group.iter().map(evidence).max()));
    Shortlist { groups: ranked.chain(unknown).collect(), ineligible }
    // </safeguard>
}

/// How a replica's data relate to its current master.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SyncState {
    /// Nothing shows that the replica lacks its master's data. It may have loaded them from its files.
    Plausible,
    /// The replica has started without data, and has not synchronised since.
    Empty,
    /// The replica has a position from another master, and this master has not accepted that position.
    NotAccepted,
}

/// The worst priority that Redis can read.
pub const NOT_ACCEPTED_PRIORITY: u32 = i32::MAX.unsigned_abs();

/// The `slave_priority` that a replica reports in `INFO`. Redis Sentinel ignores replication IDs, so the
/// priority is the only way to make it prefer other replicas.
///
/// An empty replica reports offset 1, which ranks it behind every replica that has received part of the
/// stream, unless its priority is better than the default of 100. So it reports at least 100. A replica whose
/// position was not accepted may have any offset, so it reports [`NOT_ACCEPTED_PRIORITY`]. Priority 0 always
/// stays 0.
pub fn advertised_priority(configured: u32, state: SyncState) -> u32 {
    // <safeguard lineage advertised_priority>
    match state {
        _ if configured == 0 => 0,
        SyncState::Plausible => configured,
        SyncState::Empty => configured.max(100),
        SyncState::NotAccepted => NOT_ACCEPTED_PRIORITY,
    }
    // </safeguard>
}

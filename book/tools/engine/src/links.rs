//! Records when each direction of a link is cut or slowed.

use std::collections::BTreeMap;

use core_types::Millis;
use serde::Serialize;
use sim::World;

use crate::roster::Roster;

/// A change to one direction of a link.
#[derive(Serialize)]
pub(crate) struct Link {
    pub(crate) at: u64,
    from: &'static str,
    to: &'static str,
    #[serde(flatten)]
    change: Change,
}

#[derive(Clone, Copy, Serialize)]
#[serde(rename_all = "lowercase")]
enum Change {
    Cut(bool),
    /// The maximum delay in milliseconds, or `None` for the default.
    Ms(Option<u64>),
}

/// All changes so far.
#[derive(Default)]
pub(crate) struct Links {
    pub(crate) changes: Vec<Link>,
    /// The current state of each link: whether it is cut, and its latency unless that is the default.
    now: BTreeMap<(&'static str, &'static str), (bool, Option<u64>)>,
}

impl Links {
    /// Records the links that were cut, repaired or slowed since the last call.
    pub(crate) fn look(&mut self, now: Millis, world: &World<'_>, roster: &Roster) {
        let pairs = roster.0.iter().flat_map(|from| roster.0.iter().map(move |to| (from, to)));
        for (from, to) in pairs {
            let is_cut = world.is_blocked(from.id, to.id);
            let latency = world.latency(from.id, to.id).map(|(_, longest)| longest.0);
            let was = self.now.insert((from.name, to.name), (is_cut, latency)).unwrap_or_default();
            let cut = (was.0 != is_cut).then_some(Change::Cut(is_cut));
            let slow = (was.1 != latency).then_some(Change::Ms(latency));
            let link = |change| Link { at: now.0, from: from.name, to: to.name, change };
            self.changes.extend(cut.into_iter().chain(slow).map(link));
        }
    }
}

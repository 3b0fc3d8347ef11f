//! The lines that tie an ID or an address to a log.
//!
//! Any log may be missing, so a line's counterpart is not simply the only one that fits. Each rule says why
//! another node cannot be meant.

use std::collections::{BTreeMap, BTreeSet};

use super::{Lines, exchanges};
use crate::log::context::RoleChange;
use crate::log::event::{Cause, Cluster, Event, Replica, Sentinel, Server};
use crate::log::peer::{Address, Id};
use crate::log::timeline::Step;

/// All sentinels learn of a promotion within this many milliseconds.
const CONFIRMATION: i64 = 15_000;
/// With more lines at one time, none is matched. It keeps the work linear.
const MAX_NEAR: usize = 100;

/// The one value that all items have, if there are any.
pub(super) fn only<T: PartialEq>(items: impl IntoIterator<Item = T>) -> Option<T> {
    let mut items = items.into_iter();
    let first = items.next()?;
    items.all(|item| item == first).then_some(first)
}

/// The items whose times are within `reach` of `time`. They must be sorted by time.
fn near<T>(items: &[T], time_of: impl Fn(&T) -> i64, time: i64, reach: i64) -> &[T] {
    let from = items.partition_point(|item| time_of(item) < time - reach);
    let near = &items[from..from + items[from..].partition_point(|item| time_of(item) <= time + reach)];
    if near.len() > MAX_NEAR { &[] } else { near }
}

/// The IDs that nodes have logged as their own, or with which they have won a cluster's election.
pub(super) fn own_ids(Lines { steps, .. }: Lines<'_>) -> Vec<(&Id, usize)> {
    let (mut ids, mut winners) = (Vec::new(), Vec::new());
    let (mut votes, mut successors) = (BTreeMap::<_, Vec<_>>::new(), BTreeMap::new());
    for step in steps {
        match step.event() {
            Event::Server(Server::OwnId { id, .. }) => ids.push((id, step.log)),
            Event::Cluster(Cluster::Vote { candidate, epoch }) => {
                votes.entry(*epoch).or_default().push(&candidate.id);
            }
            Event::Cluster(Cluster::Succession { new, epoch, .. }) => _ = successors.insert(*epoch, &new.id),
            Event::Cluster(Cluster::ConfigEpoch { epoch }) => winners.push((*epoch, step.log)),
            _ => {}
        }
    }
    for (epoch, log) in winners {
        // A single vote may have gone to a rival.
        let elected = votes.get(&epoch).filter(|votes| votes.len() > 1).and_then(only);
        ids.extend(successors.get(&epoch).or(elected).and_then(|id| id.as_ref()).map(|id| (id, log)));
    }
    ids
}

/// The logs in which a node loses its configuration before any line has shown its ID.
pub(super) fn renamed(Lines { steps, lives, .. }: Lines<'_>) -> BTreeSet<usize> {
    let mut first_ids = BTreeMap::new();
    for step in steps {
        if let Event::Server(Server::OwnId { is_new, .. }) = step.event() {
            first_ids.entry(step.log).or_insert(*is_new && lives[step.context.life].previous.is_some());
        }
    }
    first_ids.into_iter().filter_map(|(log, is_renamed)| is_renamed.then_some(log)).collect()
}

/// The IDs for which sentinels have voted as candidates. A candidate votes at once, and for itself unless it
/// has heard of a vote in that epoch. It hears of votes only after it has flagged the master, so the log must
/// have that line or an earlier attempt. Otherwise, only a victory shows whom it has voted for.
pub(super) fn candidates(Lines { steps, .. }: Lines<'_>) -> Vec<(&Id, usize)> {
    let (mut found, mut heard, mut listening) = (Vec::new(), BTreeSet::new(), BTreeSet::new());
    // For each log: the attempt before its vote, and then the vote.
    let (mut attempts, mut votes, mut forced) = (BTreeMap::new(), BTreeMap::new(), BTreeSet::new());
    for step in steps {
        let Event::Sentinel(event) = step.event() else { continue };
        match event {
            Sentinel::Manual => _ = forced.insert(step.log),
            Sentinel::Down(master) => _ = listening.insert((step.log, master)),
            Sentinel::VoteReceived { epoch, .. } => _ = heard.insert((step.log, *epoch)),
            Sentinel::Attempt(master) => {
                // After `SENTINEL FAILOVER`, a rival may ask for the vote first.
                let (has_listened, is_forced) =
                    (!listening.insert((step.log, master)), forced.remove(&step.log));
                attempts.insert(step.log, (master, step.context.epoch.filter(|_| !is_forced), has_listened));
                votes.remove(&(step.log, master));
            }
            Sentinel::Vote { candidate, epoch } => match attempts.remove(&step.log) {
                Some((_, own, _)) if own != Some(*epoch) || heard.contains(&(step.log, *epoch)) => {}
                Some((_, _, true)) => found.push((candidate, step.log)),
                Some((master, ..)) => _ = votes.insert((step.log, master), candidate),
                None => {}
            },
            Sentinel::Elected(master) => {
                found.extend(votes.remove(&(step.log, master)).map(|id| (id, step.log)));
            }
            _ => {}
        }
    }
    found
}

/// The IDs that a line mentions together with an address.
pub(super) fn introductions(Lines { steps, .. }: Lines<'_>) -> Vec<(&Id, &Address, &Step)> {
    let mut found = Vec::new();
    for step in steps {
        let master = step.context.master.iter().filter(|_| {
            matches!(step.event(), Event::Replica(_) | Event::Cluster(Cluster::Scheduled { .. }))
        });
        let master = master.filter_map(|master| master.id.as_ref().zip(master.address.as_ref()));
        found.extend(step.event().introductions().chain(master).map(|(id, address)| (id, address, step)));
        if let Event::Cluster(Cluster::Moved { node, address }) = step.event() {
            found.push((node, address, step));
        }
    }
    found
}

/// The logs in which replication IDs were made, or in which a running master has offered them as its own.
pub(in crate::log) fn authors<'a>(Lines { steps, requests, .. }: Lines<'a>) -> BTreeMap<&'a str, usize> {
    let made = steps.iter().filter_map(|step| match step.event() {
        Event::Server(Server::NewHistory { id, .. }) => Some((&**id, step.log)),
        _ => None,
    });
    let demoted = requests.iter().filter(|request| request.demotion.is_some());
    let offered =
        demoted.filter_map(|request| Some((&*request.position.as_ref()?.0, steps[request.step].log)));
    offered.chain(made).collect()
}

/// A cluster's replica follows its master directly. So the ID of the master that it has replaced belongs to
/// the author of the stream that it continues.
pub(super) fn former_masters(lines: Lines<'_>) -> Vec<(&Id, usize)> {
    let (authors, mut masters, mut found) = (authors(lines), BTreeMap::new(), Vec::new());
    for step in lines.steps {
        match (step.event(), &step.context.change) {
            (_, Some(RoleChange::Promoted(Cause::Election | Cause::Takeover))) => {
                masters.insert(step.log, step.context.master.as_ref().and_then(|master| master.id.as_ref()));
            }
            (Event::Cluster(Cluster::FormerMaster { master }), _) => {
                _ = masters.insert(step.log, master.id.as_ref());
            }
            (Event::Server(Server::NewHistory { earlier: Some(earlier), .. }), _) => {
                let author = authors.get(&**earlier).copied().filter(|author| *author != step.log);
                found.extend(masters.remove(&step.log).flatten().zip(author));
            }
            _ => {}
        }
    }
    found
}

/// Addresses, each with the index of a step that its owner has logged while it was there.
pub(super) fn own_addresses(lines: Lines<'_>) -> Vec<(Address, usize)> {
    let (mut found, mut ports) = (Vec::new(), BTreeMap::new());
    for (index, step) in lines.steps.iter().enumerate() {
        if let Some(port) = step.event().port() {
            ports.insert(step.log, port);
            found.push((Address::loopback(port), index));
        }
        match step.event() {
            Event::Server(Server::OwnHost(host)) => {
                found.extend(
                    ports.get(&step.log).map(|port| (Address { host: host.clone(), port: *port }, index)),
                );
            }
            Event::Replica(Replica::Told { own: Some(own) } | Replica::MasterMode { own: Some(own), .. }) => {
                found.push((own.clone(), index));
            }
            _ => {}
        }
    }
    found.extend(promotions(lines.steps));
    found.extend(exchanges::addresses(lines));
    found
}

/// Before Redis 6.2, a promoted replica does not log its own address. But the sentinels do, and they name the
/// same former master.
fn promotions(steps: &[Step]) -> Vec<(Address, usize)> {
    let orders = Vec::from_iter(steps.iter().filter_map(|step| match step.event() {
        Event::Sentinel(
            Sentinel::Promoting { replica: new, master }
            | Sentinel::Promoted { replica: new, master }
            | Sentinel::Switch { master, new },
        ) => Some((step.time, master, new)),
        _ => None,
    }));
    let is_promotion =
        |(_, step): &(usize, &Step)| step.context.change == Some(RoleChange::Promoted(Cause::Sentinel));
    let promoted = Vec::from_iter(steps.iter().enumerate().filter(is_promotion));
    let address = |&(index, step): &(usize, &Step)| {
        let former = |step: &'_ Step| step.context.master.as_ref().and_then(|master| master.address.clone());
        let old = former(step)?;
        let rivals = near(&promoted, |(_, other)| other.time, step.time, CONFIRMATION).iter();
        let rivals = rivals.filter(|(_, other)| former(other).is_none_or(|other| other == old));
        only(rivals.map(|(_, other)| other.log))?;

        // A replica that has missed one failover can be promoted in the next, so later orders count too.
        let orders = near(&orders, |(time, ..)| *time, step.time, CONFIRMATION);
        let from_old = orders.iter().filter(|(_, master, _)| master.address == old);
        let name = only(from_old.map(|(_, master, _)| &master.name))?;
        let new = only(orders.iter().filter(|(_, master, _)| master.name == *name).map(|(.., new)| *new))?;
        Some((new.clone(), index))
    };
    let lacks_address = |(index, step): &&(usize, &Step)| {
        let mut own = steps[*index..].iter().take(MAX_NEAR).filter(|other| other.log == step.log).take(3);
        !own.any(|other| matches!(other.event(), Event::Replica(Replica::MasterMode { own: Some(_), .. })))
    };
    promoted.iter().filter(lacks_address).filter_map(address).collect()
}

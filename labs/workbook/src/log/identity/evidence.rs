//! The lines that tie an ID or an address to a log.
//!
//! Any log may be missing, so a line's counterpart is not simply the only one that fits. Each rule says why
//! another node cannot be meant.

use std::collections::{BTreeMap, BTreeSet};

use super::Lines;
use crate::log::context::RoleChange;
use crate::log::event::{Cause, Cluster, Event, Replica, Sentinel, Server};
use crate::log::peer::{Address, Id};
use crate::log::psync::{Request, Response};
use crate::log::timeline::Step;

/// Both sides log a request within this many milliseconds of each other, even if their clocks differ a little.
pub(in crate::log) const SAME_REQUEST: i64 = 2500;
/// The same for a request without a telling offset or replication ID.
const SAME_MOMENT: i64 = 100;
/// All sentinels learn of a promotion within this many milliseconds.
const CONFIRMATION: i64 = 15_000;
/// With more requests at one time, none is matched. It keeps the work linear.
const MAX_NEAR: usize = 100;

/// The one value that all items have, if there are any.
fn only<T: PartialEq>(items: impl IntoIterator<Item = T>) -> Option<T> {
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

/// The IDs that nodes have logged as their own, or have used in an election.
pub(super) fn own_ids(Lines { steps, .. }: Lines<'_>) -> Vec<(&Id, usize)> {
    let (mut ids, mut winners) = (Vec::new(), Vec::new());
    let (mut votes, mut successors) = (BTreeMap::<_, Vec<_>>::new(), BTreeMap::new());
    let (mut attempts, mut heard) = (BTreeMap::new(), BTreeSet::new());
    for step in steps {
        match step.event() {
            Event::Server(Server::OwnId(id)) => ids.push((id, step.log)),
            Event::Sentinel(Sentinel::Attempt(_)) => _ = attempts.insert(step.log, step.context.epoch),
            Event::Sentinel(Sentinel::VoteReceived { epoch, .. }) => _ = heard.insert((step.log, *epoch)),
            // A candidate votes at once, and for itself unless it has heard of a vote in that epoch.
            Event::Sentinel(Sentinel::Vote { candidate, epoch }) => {
                if attempts.remove(&step.log) == Some(Some(*epoch)) && !heard.contains(&(step.log, *epoch)) {
                    ids.push((candidate, step.log));
                }
            }
            Event::Cluster(Cluster::Vote { candidate, epoch }) => {
                votes.entry(*epoch).or_default().push(&candidate.id)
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
                _ = masters.insert(step.log, master.id.as_ref())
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
    found.extend(exchanges(lines));
    found
}

/// Before Redis 6.2, a promoted replica does not log its own address. But the sentinels do, and they name the
/// same former master.
fn promotions(steps: &[Step]) -> Vec<(Address, usize)> {
    let orders = Vec::from_iter(steps.iter().filter_map(|step| match step.event() {
        Event::Sentinel(Sentinel::Promoting { replica: new, master } | Sentinel::Switch { master, new }) => {
            Some((step.time, &master.address, new))
        }
        _ => None,
    }));
    let is_promotion =
        |(_, step): &(usize, &Step)| step.context.change == Some(RoleChange::Promoted(Cause::Sentinel));
    let promoted = Vec::from_iter(steps.iter().enumerate().filter(is_promotion));
    let address = |&(index, step): &(usize, &Step)| {
        let former = |step: &'_ Step| step.context.master.as_ref().and_then(|master| master.address.clone());
        let old = former(step);
        let is_same = |other: Option<&Address>| old.is_none() || other.is_none() || old.as_ref() == other;
        let rivals = near(&promoted, |(_, other)| other.time, step.time, CONFIRMATION).iter();
        only(rivals.filter(|(_, other)| is_same(former(other).as_ref())).map(|(_, other)| other.log))?;
        let orders = near(&orders, |(time, ..)| *time, step.time, CONFIRMATION).iter();
        let new = only(orders.filter(|(_, master, _)| is_same(Some(master))).map(|(.., new)| *new))?;
        Some((new.clone(), index))
    };
    let lacks_address = |(index, step): &&(usize, &Step)| {
        let mut own = steps[*index..].iter().take(MAX_NEAR).filter(|other| other.log == step.log).take(3);
        !own.any(|other| matches!(other.event(), Event::Replica(Replica::MasterMode { own: Some(_), .. })))
    };
    promoted.iter().filter(lacks_address).filter_map(address).collect()
}

/// A `PSYNC` that both sides have logged shows both addresses: the replica logs the master's, and the master
/// the replica's.
fn exchanges(lines: Lines<'_>) -> Vec<(Address, usize)> {
    let Lines { steps, requests, responses, .. } = lines;
    let authors = authors(lines);
    let master_of = |request: &Request| steps[request.step].context.master.as_ref()?.address.clone();
    let is_telling =
        |request: &Request, response: &Response| request.keys().any(|key| Some(key) == response.key());
    let fits = |request: &Request, response: &Response| {
        let (asked, Some(reply)) = (&steps[response.step], request.reply) else { return false };
        let reach = if is_telling(request, response) { SAME_REQUEST } else { SAME_MOMENT };
        let is_in_time = (steps[request.step].time - reach..=steps[reply].time + reach).contains(&asked.time);
        is_in_time && asked.log != steps[request.step].log && request.fits(response)
    };

    let (mut pairs, mut doubtful) = (Vec::new(), BTreeSet::new());
    for request in requests.iter().filter(|request| request.is_logged && request.reply.is_some()) {
        let time = steps[request.step].time;
        let mut candidates =
            Vec::from_iter(near(responses, |other| steps[other.step].time, time, SAME_REQUEST));
        candidates.retain(|response| fits(request, response));
        // Only the author of a stream or a relay can have sent its ID.
        let author = request.history.as_ref().and_then(|id| authors.get(&**id));
        if candidates.iter().any(|response| Some(&steps[response.step].log) == author) && request.is_full {
            let is_relay = |response: &&Response| steps[response.step].context.master.is_some();
            candidates.retain(|response| Some(&steps[response.step].log) == author || is_relay(response));
        }
        match candidates.first() {
            Some(first) => pairs.push((request, is_telling(request, first), candidates)),
            // The master's log is missing or has another clock, so a match in time would be a coincidence.
            None => _ = doubtful.insert(master_of(request)),
        }
    }

    let mut found = Vec::new();
    pairs.retain(|(request, is_telling, _)| *is_telling || !doubtful.contains(&master_of(request)));
    for (request, _, candidates) in pairs {
        let rivals =
            near(requests, |other| steps[other.step].time, steps[request.step].time, 2 * SAME_REQUEST);
        let rivals = Vec::from_iter(
            rivals.iter().filter(|other| candidates.iter().any(|response| fits(other, response))),
        );
        if only(candidates.iter().map(|response| steps[response.step].log)).is_some() {
            let master = only(rivals.iter().map(|other| master_of(other))).flatten();
            found.extend(master.map(|address| (address, candidates[0].step)));
        }
        if only(rivals.iter().map(|other| steps[other.step].log)).is_some() {
            let replica = only(candidates.iter().map(|response| response.replica.clone())).flatten();
            found.extend(replica.map(|address| (address, request.step)));
        }
    }
    found
}

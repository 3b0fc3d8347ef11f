//! The events that several nodes log, each under a key that is the same in all of their logs.

use std::collections::{BTreeMap, BTreeSet};

use crate::log::event::{Answer, Cause, Cluster, Event, Master, Monitored, Replica, Sentinel, Server};
use crate::log::peer::{Address, Id};
use crate::log::timeline::Step;

/// One event in one log.
pub(super) struct Sighting<'a> {
    pub(super) step: &'a Step,
    pub(super) part: Part,
}

/// A line's part in an event.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Part {
    /// The line makes a value that others mention, perhaps much later.
    Source,
    Request,
    Reply,
    /// The reply has arrived.
    Receipt,
    /// The node has heard of it.
    News,
}

impl Part {
    pub(super) fn precedes(self, other: Part) -> bool {
        self < other && (self == Part::Source || other != Part::News)
    }
}

#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Key<'a> {
    History(&'a str),
    /// A request that the master has refused. Replicas often share an offset from which they can continue.
    Refusal(u64),
    OtherHistory(&'a str),
    Election(&'a Id, u64),
    Vote(&'a Id, &'a Id, u64),
    Epoch(u64),
    Promotion(&'a Address),
    Conversion(&'a Address),
    Down(&'a Monitored),
    Switch(&'a Monitored, &'a Address),
    Failed(&'a Id),
    Partial(u64),
}

/// What a log has shown so far.
#[derive(Default)]
struct State<'a> {
    id: Option<&'a Id>,
    epoch: Option<u64>,
    request: Option<(&'a Step, &'a str, u64)>,
}

/// Groups the lines by event, and says whether that event can happen only once. Each log's steps must be in
/// their order.
pub(super) fn find(steps: &[Step]) -> impl Iterator<Item = (Vec<Sighting<'_>>, bool)> {
    let (mut found, mut states) = (BTreeMap::<_, Vec<_>>::new(), BTreeMap::<_, State<'_>>::new());
    for step in steps {
        let mut add = |key, part, step| found.entry(key).or_default().push(Sighting { step, part });
        let state = states.entry(step.log).or_default();
        state.read_replication(step, &mut add);
        state.read_failover(step, &mut |key, part| add(key, part, step));
    }
    let events = found.into_iter().filter(|(key, group)| is_one_event(key, group));
    events.map(|(key, group)| (group, matches!(key, Key::History(_) | Key::Election(..) | Key::Vote(..))))
}

/// An event that has happened twice cannot be matched.
fn is_one_event(key: &Key<'_>, group: &[Sighting<'_>]) -> bool {
    let count = |part| group.iter().filter(|sighting| sighting.part == part).count();
    let distinct = BTreeSet::from_iter(group.iter().map(|sighting| (sighting.step.log, sighting.part)));
    let is_one_exchange = [Part::Request, Part::Reply, Part::Receipt].map(count) == [1; 3];
    match key {
        Key::History(_) => count(Part::Source) == 1,
        Key::Refusal(_) | Key::OtherHistory(_) | Key::Promotion(_) => is_one_exchange,
        _ => distinct.len() == group.len() && count(Part::Request) <= 1,
    }
}

impl<'a> State<'a> {
    fn read_replication(&mut self, step: &'a Step, add: &mut impl FnMut(Key<'a>, Part, &'a Step)) {
        match step.event() {
            Event::Server(Server::NewHistory { id, .. }) => add(Key::History(id), Part::Source, step),
            Event::Replica(Replica::Request { position }) => {
                self.request = position.as_ref().map(|(id, offset)| (step, &**id, *offset));
                self.request = self.request.filter(|_| step.entry.count == 1);
            }
            Event::Replica(Replica::FullSync { .. }) => {
                let Some((request, id, offset)) = self.request.take() else { return };
                for (part, step) in [(Part::Request, request), (Part::Receipt, step)] {
                    add(Key::Refusal(offset), part, step);
                    add(Key::OtherHistory(id), part, step);
                }
            }
            Event::Replica(Replica::PartialSyncDone) => {
                self.request
                    .take()
                    .into_iter()
                    .for_each(|(.., offset)| add(Key::Partial(offset), Part::News, step));
            }
            Event::Master(Master::Answered(answer)) => match (answer, answer.offset()) {
                (Answer::OtherHistory { id: Some(id) }, _) => add(Key::OtherHistory(id), Part::Reply, step),
                (Answer::Continue { .. }, Some(offset)) => add(Key::Partial(offset), Part::News, step),
                (_, Some(offset @ 2..)) => add(Key::Refusal(offset), Part::Reply, step),
                _ => {}
            },
            _ => {}
        }
        if let Event::Replica(
            Replica::FullSync { position: Some((id, _)) } | Replica::HistoryRenamed { id },
        ) = step.event()
        {
            add(Key::History(id), Part::News, step);
        }
    }

    fn read_failover(&mut self, step: &'a Step, add: &mut impl FnMut(Key<'a>, Part)) {
        match step.event() {
            Event::Server(Server::OwnId { id, .. }) => self.id = Some(id),
            Event::Replica(Replica::MasterMode { cause: Cause::Sentinel, own: Some(own) }) => {
                add(Key::Promotion(own), Part::Reply);
            }
            Event::Replica(Replica::Told { own: Some(own) }) => add(Key::Conversion(own), Part::News),
            Event::Cluster(Cluster::Failed { node, .. }) => {
                node.id.iter().for_each(|id| add(Key::Failed(id), Part::News));
            }
            Event::Cluster(Cluster::Election { epoch }) => {
                add(Key::Epoch(*epoch), Part::News);
                self.id.into_iter().for_each(|id| add(Key::Election(id, *epoch), Part::Request));
            }
            Event::Cluster(Cluster::Vote { candidate, epoch }) => {
                add(Key::Epoch(*epoch), Part::News);
                candidate.id.iter().for_each(|id| add(Key::Election(id, *epoch), Part::Reply));
            }
            Event::Sentinel(event) => self.read_sentinel(event, add),
            _ => {}
        }
    }

    fn read_sentinel(&mut self, event: &'a Sentinel, add: &mut impl FnMut(Key<'a>, Part)) {
        match event {
            Sentinel::NewEpoch { epoch } => {
                self.epoch = Some(*epoch);
                add(Key::Epoch(*epoch), Part::News);
            }
            Sentinel::Attempt(_) => {
                self.id
                    .zip(self.epoch)
                    .into_iter()
                    .for_each(|(id, epoch)| add(Key::Election(id, epoch), Part::Request));
            }
            Sentinel::Vote { candidate, epoch } if self.id != Some(candidate) => {
                add(Key::Election(candidate, *epoch), Part::Reply);
                self.id.into_iter().for_each(|id| add(Key::Vote(id, candidate, *epoch), Part::Reply));
            }
            Sentinel::VoteReceived { voter, candidate, epoch } => {
                add(Key::Vote(voter, candidate, *epoch), Part::Receipt);
            }
            Sentinel::Promoting { replica, .. } => add(Key::Promotion(replica), Part::Request),
            Sentinel::Promoted { replica, .. } => add(Key::Promotion(replica), Part::Receipt),
            Sentinel::Converting { node } => add(Key::Conversion(node), Part::News),
            Sentinel::Down(master) => add(Key::Down(master), Part::News),
            Sentinel::Switch { master, new } => add(Key::Switch(master, new), Part::News),
            _ => {}
        }
    }
}

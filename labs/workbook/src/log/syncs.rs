//! Joins the replica's and the master's lines about one `PSYNC` into one synchronisation.

use std::collections::BTreeMap;

use super::event::Answer;
use super::finding::Reason;
use super::identity::{Identities, Node, SAME_REQUEST};
use super::psync::{Request, Response};
use super::timeline::Step;

/// How many responses on each side of a request's time are compared with it. It keeps the work linear.
const REACH: usize = 16;

/// A replica's request, and what became of it. At least one of the two sides has logged it.
pub(super) struct Sync {
    /// Its first step.
    pub(super) step: usize,
    pub(super) replica: Option<Node>,
    pub(super) master: Option<Node>,
    pub(super) request: Option<Request>,
    pub(super) response: Option<Response>,
}

impl Sync {
    /// The master's answer, and its step.
    pub(super) fn answer(&self) -> Option<(usize, &Answer)> {
        self.response.as_ref()?.answer.as_ref().map(|(step, answer)| (*step, answer))
    }

    /// `None` if no line shows the reply.
    pub(super) fn is_full(&self) -> Option<bool> {
        let own =
            self.request.as_ref().filter(|request| request.reply.is_some()).map(|request| request.is_full);
        own.or(self.answer().map(|(_, answer)| !matches!(answer, Answer::Continue { .. })))
    }

    /// The step at which it has finished. A master cannot know whether its acceptance has arrived.
    pub(super) fn done(&self) -> Option<usize> {
        let own = self.request.as_ref().and_then(|request| request.done);
        own.or(self.response.as_ref().and_then(|response| response.done))
    }

    /// Why it is a full synchronisation, if a line shows that.
    pub(super) fn reason(&self) -> Option<Reason> {
        let has_no_position = |request: &Request| request.is_logged && request.position.is_none();
        match self.answer().map(|(_, answer)| answer) {
            Some(Answer::Diverged { offset, limit }) => Some(Reason::Ahead(offset.saturating_sub(*limit))),
            Some(Answer::NotInBacklog { .. }) => Some(Reason::NotInBacklog),
            Some(Answer::OtherHistory { .. }) => Some(Reason::OtherHistory),
            Some(Answer::NoHistory) => Some(Reason::NoHistory),
            Some(Answer::Continue { .. }) => None,
            None => self.request.as_ref().is_some_and(has_no_position).then_some(Reason::NoHistory),
        }
    }

    /// The lines that say why this connection has failed.
    pub(super) fn failures(&self) -> impl Iterator<Item = usize> {
        let own = self.request.iter().flat_map(|request| &request.failures);
        self.response.iter().flat_map(|response| &response.failures).chain(own).copied()
    }

    /// Its first line, the reply and its end.
    pub(super) fn lines(&self) -> Vec<usize> {
        [Some(self.step), self.answer().map(|(step, _)| step), self.done()].into_iter().flatten().collect()
    }
}

/// Returns the synchronisations in the order of their steps.
pub(super) fn join(
    steps: &[Step],
    identities: &Identities,
    requests: Vec<Request>,
    responses: Vec<Response>,
) -> Vec<Sync> {
    let mut syncs = Vec::from_iter(responses.into_iter().map(|response| {
        let step = &steps[response.step];
        let replica = response.replica.as_ref().map(|address| identities.running_at(address, step));
        let master = Some(identities.of_log(step.log));
        Sync { step: response.step, replica, master, request: None, response: Some(response) }
    }));
    let mut served = BTreeMap::<usize, Vec<(i64, usize)>>::new();
    for (index, sync) in syncs.iter().enumerate() {
        if let Some(replica) = sync.replica.as_ref().and_then(Node::log) {
            served.entry(replica).or_default().push((steps[sync.step].time, index));
        }
    }

    for request in requests {
        let step = &steps[request.step];
        let master = step.context.master.as_ref().and_then(|master| identities.of_peer(master, step));
        let is_same = |&&(time, index): &&(i64, usize)| {
            let Sync { request: None, response: Some(response), master: Some(other), .. } = &syncs[index]
            else {
                return false;
            };
            // With the same offset or ID, it is the same request whatever the clocks say.
            let is_telling = request.reply.is_some() && request.keys().any(|key| Some(key) == response.key());
            let is_same_master = master.as_ref().is_none_or(|master| identities.may_be(master, other));
            (is_telling || (time - step.time).abs() <= SAME_REQUEST)
                && is_same_master
                && request.fits(response)
        };
        let own = served.get(&step.log).map_or(&[][..], Vec::as_slice);
        let middle = own.partition_point(|(time, _)| *time < step.time);
        let near = own[middle.saturating_sub(REACH)..].iter().take(2 * REACH);
        match near.filter(is_same).min_by_key(|(time, _)| (time - step.time).abs()) {
            Some(&(_, index)) => {
                syncs[index].step = syncs[index].step.min(request.step);
                syncs[index].request = Some(request);
            }
            None => {
                let replica = Some(identities.of_log(step.log));
                syncs.push(Sync {
                    step: request.step,
                    replica,
                    master,
                    request: Some(request),
                    response: None,
                });
            }
        }
    }
    syncs.sort_by_key(|sync| sync.step);
    syncs
}

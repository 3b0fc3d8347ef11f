//! Joins the replica's and the master's lines about one `PSYNC` into one synchronisation.

use std::collections::BTreeMap;

use super::event::Answer;
use super::finding::{Reason, SyncResult};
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

    /// The step at which it has finished. A master only knows that it has sent a snapshot, so its line counts
    /// only if the replica's are missing.
    pub(super) fn done(&self) -> Option<usize> {
        match &self.request {
            Some(request) => request.done,
            None => self.response.as_ref()?.done,
        }
    }

    /// `None` if no line shows the reply, or if the replica's log shows that an acceptance has not arrived.
    pub(super) fn result(&self) -> Option<SyncResult> {
        match (self.is_full()?, self.done()) {
            (true, Some(_)) => Some(SyncResult::Full),
            (true, None) => Some(SyncResult::Unfinished),
            (false, None) if self.request.is_some() => None,
            (false, _) => Some(SyncResult::Partial),
        }
    }

    pub(super) fn has_succeeded(&self) -> bool {
        matches!(self.result(), Some(SyncResult::Partial | SyncResult::Full))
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

    /// The request on each side, the reply and its end.
    pub(super) fn lines(&self) -> Vec<usize> {
        let asked = [self.request.as_ref().map(|it| it.step), self.response.as_ref().map(|it| it.step)];
        let mut lines = Vec::from_iter(
            asked.into_iter().chain([self.answer().map(|(step, _)| step), self.done()]).flatten(),
        );
        lines.sort_unstable();
        lines.dedup();
        lines
    }
}

/// Returns the synchronisations in the order of their steps.
pub(super) fn join(
    steps: &[Step],
    identities: &Identities,
    mut requests: Vec<Request>,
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

    // A request that has got no reply must not take the response to a later one.
    requests.sort_by_key(|request| request.reply.is_none());
    for request in requests {
        let step = &steps[request.step];
        let master = step.context.master.as_ref().and_then(|master| identities.of_peer(master, step));
        let fits = |(_, index): &&(i64, usize)| {
            let Sync { response: Some(response), master: Some(other), .. } = &syncs[*index] else {
                return false;
            };
            // A replica that turns to another master repeats its request. So the reply must be known to come
            // from this master: by its address, or by its replication ID.
            let has_its_id = request.history.is_some() && request.history == response.history;
            let is_its_master = request.reply.is_none() || master.as_ref() == Some(other);
            let may_be_its_master = master.as_ref().is_none_or(|master| identities.may_be(master, other));
            (has_its_id || is_its_master) && may_be_its_master && request.fits(response)
        };
        // If the replica has repeated its request, the reply is to the last one.
        let own = served.get(&step.log).map_or(&[][..], Vec::as_slice);
        let middle = own.partition_point(|(time, _)| *time < step.end());
        let fitting = Vec::from_iter(own[middle.saturating_sub(REACH)..].iter().take(2 * REACH).filter(fits));
        let distance = |(time, _): &&(i64, usize)| (time - step.end()).abs();

        // The only response with the same offset or ID is the right one, whatever the clocks say.
        let is_telling = |(_, index): &&(i64, usize)| {
            let key = syncs[*index].response.as_ref().and_then(Response::key);
            fitting.len() == 1 && request.reply.is_some() && request.keys().any(|own| Some(own) == key)
        };
        let is_same = |one: &&(i64, usize)| {
            syncs[one.1].request.is_none() && (distance(one) <= SAME_REQUEST || is_telling(one))
        };
        match fitting.iter().copied().filter(is_same).min_by_key(distance) {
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

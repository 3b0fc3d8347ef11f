//! Learns addresses from a `PSYNC` that both sides have logged: the replica logs the master's address, and
//! the master the replica's.
//!
//! The replicas of one master often ask at the same moment and for the same offset, and any of their logs may
//! be missing or have a wrong clock. So a request is compared with all lines that have its values, whatever
//! their times are. The times must then agree as well.

use std::collections::{BTreeMap, BTreeSet};

use super::Lines;
use super::evidence::{authors, only};
use crate::log::line::Role;
use crate::log::peer::Address;
use crate::log::psync::{Key, Request, Response};

/// Both sides log a request within this many milliseconds of each other, even if their clocks differ a
/// little.
pub(in crate::log) const SAME_REQUEST: i64 = 2500;
/// The same where the time must tell requests with equal values apart.
const SAME_MOMENT: i64 = 100;
/// With more lines that share a value, none is matched. It keeps the work linear.
const MAX_ALIKE: usize = 20;

struct Exchanges<'a> {
    lines: Lines<'a>,
    authors: BTreeMap<&'a str, usize>,
    requests: BTreeMap<Key<'a>, Vec<&'a Request>>,
    responses: BTreeMap<Key<'a>, Vec<&'a Response>>,
    /// The replicas of each life.
    served: BTreeSet<(usize, &'a Address)>,
}

/// Addresses, each with the index of a step that its owner has logged while it was there.
pub(super) fn addresses(lines: Lines<'_>) -> Vec<(Address, usize)> {
    let (requests, responses, served) = Default::default();
    let mut exchanges = Exchanges { lines, authors: authors(lines), requests, responses, served };
    for request in lines.requests {
        request.keys().for_each(|key| exchanges.requests.entry(key).or_default().push(request));
    }
    for response in lines.responses {
        response.key().into_iter().for_each(|key| exchanges.responses.entry(key).or_default().push(response));
        let life = lines.steps[response.step].context.life;
        exchanges.served.extend(response.replica.iter().map(|replica| (life, replica)));
    }
    let answered = lines.requests.iter().filter(|request| request.is_logged && request.reply.is_some());
    answered.filter_map(|request| exchanges.learn(request)).flatten().flatten().collect()
}

impl<'a> Exchanges<'a> {
    /// The addresses of the master and of the replica, as far as they are certain.
    fn learn(&self, request: &'a Request) -> Option<[Option<(Address, usize)>; 2]> {
        let steps = self.lines.steps;
        let mut responses = Vec::new();
        for alike in request.keys().filter_map(|key| self.responses.get(&key)) {
            responses.extend(few(alike)?.iter().copied().filter(|response| self.fits(request, response)));
        }
        only(responses.iter().map(|response| steps[response.step].log))?;
        let response = responses.iter().min_by_key(|response| self.distance(request, response))?;
        let reach = if request.position.is_some() { SAME_REQUEST } else { SAME_MOMENT };
        if self.distance(request, response) > reach || !self.is_shown_to_be_master(request, response) {
            return None;
        }

        // A master and a replica that relays its stream have the same ID and offsets. So nothing is learnt if
        // this node is a replica, or if the node that was asked is a replica of this one.
        let master_of = |request: &&Request| steps[request.step].context.master.as_ref()?.address.clone();
        let asked = master_of(&request)?;
        let responder = &steps[response.step];
        let is_relay = responder.entry.role == Role::Replica || responder.context.master.is_some();
        if is_relay || self.served.contains(&(responder.context.life, &asked)) {
            return None;
        }

        let mut rivals = few(self.requests.get(&response.key()?)?)?.to_vec();
        rivals.retain(|rival| responses.iter().any(|response| self.fits(rival, response)));
        let master = only(rivals.iter().filter_map(master_of));

        let has_one_replica = only(rivals.iter().map(|rival| steps[rival.step].log)).is_some()
            && only(responses.iter().map(|response| &response.replica)).is_some();
        let is_certain =
            self.has_response(request, response) && (has_one_replica || self.are_paired(&rivals, &responses));
        let replica = response.replica.clone().filter(|_| is_certain);
        Some([master.map(|address| (address, response.step)), replica.map(|address| (address, request.step))])
    }

    /// Whether the values allow that this is the response to that request.
    fn fits(&self, request: &Request, response: &Response) -> bool {
        let steps = self.lines.steps;
        steps[request.step].log != steps[response.step].log && request.fits(response)
    }

    /// Whether the replication ID in the reply is that of this response's node. The log of a master that has
    /// run for long does not show its ID. That does not matter unless the ID is new to the replica, because
    /// two masters have the same offsets only after a promotion.
    fn is_shown_to_be_master(&self, request: &Request, response: &Response) -> bool {
        let (Some(sent), None) = (&request.history, &response.history) else { return true };
        match self.authors.get(&**sent) {
            Some(author) => *author == self.lines.steps[response.step].log,
            None => {
                let is_known = request.position.as_ref().is_some_and(|(own, _)| own == sent);
                is_known || matches!(response.key(), Some(Key::History(_)))
            }
        }
    }

    fn distance(&self, request: &Request, response: &Response) -> i64 {
        (self.lines.steps[request.step].end() - self.lines.steps[response.step].time).abs()
    }

    /// Whether the master's log begins early enough to have the response to this request.
    fn has_response(&self, request: &Request, response: &Response) -> bool {
        let Lines { steps, lives, .. } = self.lines;
        let life = &lives[steps[response.step].context.life];
        life.start.is_some() || steps[life.first].time < steps[request.step].time
    }

    /// Whether each request has a response of its own at the same moment, and none is left over. A missing
    /// log or a wrong clock would leave one over.
    fn are_paired(&self, requests: &[&Request], responses: &[&Response]) -> bool {
        let partner = |request: &&Request| {
            let prompt = responses.iter().filter(|response| self.distance(request, response) <= SAME_MOMENT);
            only(prompt.map(|response| response.step))
        };
        let partners = BTreeSet::from_iter(requests.iter().filter_map(partner));
        partners.len() == requests.len() && partners.len() == responses.len()
    }
}

fn few<T>(items: &[T]) -> Option<&[T]> {
    (items.len() <= MAX_ALIKE).then_some(items)
}

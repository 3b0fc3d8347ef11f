//! Collects the lines about each `PSYNC`, separately for the replica's log and for the master's.

use std::collections::BTreeMap;

use super::context::{Life, RoleChange};
use super::event::{Answer, Event, Master, ReplId, Replica, Server};
use super::peer::Address;
use super::timeline::Step;

/// A request as the replica logs it. Numbers that are not offsets or sizes are indices of steps.
#[derive(Clone, Default)]
pub(super) struct Request {
    pub(super) step: usize,
    /// Whether the log has the request itself. An excerpt may begin after it.
    pub(super) is_logged: bool,
    pub(super) position: Option<(ReplId, u64)>,
    pub(super) reply: Option<usize>,
    pub(super) is_full: bool,
    /// The replication ID of the master that has replied.
    pub(super) history: Option<ReplId>,
    pub(super) done: Option<usize>,
    pub(super) keys: Option<u64>,
    /// The snapshot's size, which only a transfer from a file announces.
    pub(super) bytes: Option<u64>,
    /// The demotion that has led to it, in the same process.
    pub(super) demotion: Option<usize>,
    /// Whether the process has started, and has had neither a master nor a replica since.
    pub(super) is_after_start: bool,
    /// What the earlier lines of its log show, across restarts.
    pub(super) past: Past,
    /// The lines that report why this connection has failed.
    pub(super) failures: Vec<usize>,
}

#[derive(Clone, Copy, Default)]
pub(super) struct Past {
    /// Whether a request has succeeded.
    pub(super) has_synced: bool,
    /// Whether the node has been a master since its last sync. `None` if no line shows either.
    pub(super) was_master: Option<bool>,
}

/// A request as the master logs it.
#[derive(Clone)]
pub(super) struct Response {
    pub(super) step: usize,
    pub(super) replica: Option<Address>,
    pub(super) answer: Option<(usize, Answer)>,
    /// The replication ID with which it replies, if its log shows that.
    pub(super) history: Option<ReplId>,
    pub(super) snapshot: Option<usize>,
    pub(super) done: Option<usize>,
    pub(super) origin: Origin,
    /// Whether this process has not yet served that replica.
    pub(super) is_first: bool,
    pub(super) failures: Vec<usize>,
}

/// Where a master's data comes from.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Origin {
    #[default]
    Unknown,
    /// It has been promoted, with all that it had received as a replica.
    Promotion,
    /// It has loaded its files, and has not synchronised since.
    Files,
    /// It has started without data at this step, and has not synchronised since.
    Nothing(usize),
}

impl Request {
    pub(super) fn offset(&self) -> Option<u64> {
        self.position.as_ref().map(|(_, offset)| *offset)
    }

    /// Whether the log has the request, and nothing in the two records contradicts that this is its response.
    pub(super) fn fits(&self, response: &Response) -> bool {
        let is_other_master =
            self.history.is_some() && response.history.is_some() && self.history != response.history;
        if !self.is_logged || is_other_master {
            return false;
        }
        let Some((_, answer)) = &response.answer else { return true };
        let is_same_reply = self.reply.is_none() || self.is_full != matches!(answer, Answer::Continue { .. });
        let is_same_request = match (&self.position, answer) {
            (Some((own, _)), Answer::OtherHistory { id: Some(id) }) => own == id,
            (Some((_, own)), _) => {
                *answer != Answer::NoHistory && answer.offset().is_none_or(|at| at == *own)
            }
            (None, _) => matches!(answer, Answer::NoHistory | Answer::OtherHistory { id: None }),
        };
        is_same_reply && is_same_request
    }

    /// The values under which the master's line can be found.
    pub(super) fn keys(&self) -> impl Iterator<Item = Key<'_>> {
        let keys = self.position.as_ref().map(|(id, offset)| [Key::History(id), Key::Offset(*offset)]);
        let first = self.history.as_deref().filter(|_| self.is_logged && self.position.is_none());
        keys.into_iter().flatten().chain(first.map(Key::FirstCopy))
    }
}

/// A value that both sides log, and that few requests share.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Key<'a> {
    Offset(u64),
    /// The ID that the replica has offered.
    History(&'a str),
    /// The master's ID, for a replica that has offered none.
    FirstCopy(&'a str),
}

impl Response {
    pub(super) fn key(&self) -> Option<Key<'_>> {
        match &self.answer.as_ref()?.1 {
            Answer::OtherHistory { id } => id.as_deref().map(Key::History),
            Answer::NoHistory => self.history.as_deref().map(Key::FirstCopy),
            // Every stream begins at 1.
            answer => answer.offset().filter(|offset| *offset > 1).map(Key::Offset),
        }
    }
}

/// What is remembered from one line of a process to the next. The numbers index the requests and responses.
#[derive(Default)]
struct State {
    request: Option<usize>,
    demotion: Option<usize>,
    has_start: bool,
    has_synced: bool,
    /// What it has started with, until it has had a link to a master, and whether it has been promoted since.
    origin: Origin,
    has_followed: bool,
    is_promoted: bool,
    history: Option<ReplId>,
    latest: Option<usize>,
    /// The latest response to each replica, and the replicas that will ask again on a second connection.
    served: BTreeMap<Option<Address>, usize>,
    second_channels: Vec<Option<Address>>,
    /// Responses whose snapshot has not begun, and those of the latest snapshot.
    waiting: Vec<usize>,
    receiving: Vec<usize>,
    /// A line that has closed a replica's connection. Only the next one says whose.
    closed: Option<usize>,
}

/// Returns the requests and the responses, in the order of their steps.
pub(super) fn collect(steps: &[Step], lives: &[Life]) -> (Vec<Request>, Vec<Response>) {
    let (mut requests, mut responses) = (Vec::new(), Vec::<Response>::new());
    let mut states = Vec::from_iter(
        lives.iter().map(|life| State { has_start: life.start.is_some(), ..State::default() }),
    );
    let mut pasts = BTreeMap::<_, Past>::new();
    for (index, step) in steps.iter().enumerate() {
        let (state, life) = (&mut states[step.context.life], &lives[step.context.life]);
        let past = pasts.entry(step.log).or_default();
        let is_restarted_master =
            life.first == index && life.previous.is_some_and(|it| lives[it].is_master == Some(true));
        if is_restarted_master || matches!(step.context.change, Some(RoleChange::Demoted(_))) {
            past.was_master = Some(true);
        }

        match step.context.change {
            Some(RoleChange::Demoted(_)) => state.demotion = Some(index),
            Some(RoleChange::Promoted(_)) => state.is_promoted = true,
            _ => {}
        }
        match step.event() {
            Event::Server(Server::Start) if life.is_empty => state.origin = Origin::Nothing(index),
            Event::Server(Server::DataLoaded) => state.origin = Origin::Files,
            Event::Server(Server::NewHistory { id, earlier }) => {
                state.history = Some(id.clone());
                // A master without a backlog takes a new ID when a replica asks, and replies with that.
                if let Some(at) = state.latest.filter(|_| earlier.is_none()) {
                    responses[at].history = Some(id.clone());
                }
            }
            Event::Replica(event) => state.read_replica(event, steps, index, past, &mut requests),
            Event::Master(event) => state.read_master(event, index, &mut responses),
            _ => {}
        }
    }
    (requests, responses)
}

impl State {
    fn read_replica(
        &mut self,
        event: &Replica,
        steps: &[Step],
        index: usize,
        past: &mut Past,
        requests: &mut Vec<Request>,
    ) {
        use Replica::*;
        self.has_followed |= matches!(event, LinkLost | FullSyncDone | PartialSyncDone);
        let is_open = self.request.is_some_and(|at| requests[at].done.is_none());
        // An excerpt may lack the request, but the keys that a node loads at its start have none either.
        let is_reply =
            matches!(event, FullSync { .. } | SnapshotSize { .. } | FullSyncDone | PartialSyncDone);
        if matches!(event, Request { .. }) || (is_reply && !is_open) {
            self.request = Some(requests.len());
            requests.push(self::Request {
                step: index,
                demotion: self.demotion,
                is_after_start: self.has_start && !self.has_synced && self.latest.is_none(),
                past: *past,
                ..Default::default()
            });
        }

        let Some(request) = self.request.map(|at| &mut requests[at]) else { return };
        if is_reply && request.reply.is_none() {
            (request.reply, request.is_full) = (Some(index), *event != PartialSyncDone);
        }
        match event {
            Request { position } => (request.is_logged, request.position) = (true, position.clone()),
            FullSync { position: Some((id, _)) } => request.history = Some(id.clone()),
            HistoryRenamed { id } => (request.history, self.history) = (Some(id.clone()), Some(id.clone())),
            SnapshotSize { bytes } => request.bytes = Some(*bytes),
            KeysLoaded { keys } if is_open => request.keys = Some(*keys),
            FullSyncDone | PartialSyncDone => {
                // After a partial resynchronisation, another line follows if the master has another ID.
                let offered =
                    request.position.as_ref().filter(|_| !request.is_full).map(|(id, _)| id.clone());
                request.history = request.history.take().or(offered);
                (request.done, self.history) = (Some(index), request.history.clone());
                (self.has_synced, self.demotion, self.origin) = (true, None, Origin::Unknown);
                self.is_promoted = false;
                *past = Past { has_synced: true, was_master: Some(false) };
            }
            LinkFailed(_) => request.failures.push(index),
            // What fails from here on is another connection, unless the request was repeated on that one.
            Connecting { .. }
                if steps[request.step].end() < steps[index].time || steps[request.step].entry.count == 1 =>
            {
                self.request = None;
            }
            _ => {}
        }
    }

    fn read_master(&mut self, event: &Master, index: usize, responses: &mut Vec<Response>) {
        let closed = self.closed.take();
        let mut fail =
            |at: Option<&usize>, line| at.into_iter().for_each(|at| responses[*at].failures.push(line));
        match event {
            Master::Asked { replica } if self.second_channels.contains(replica) => {
                self.second_channels.retain(|other| other != replica);
                self.latest = self.served.get(replica).copied();
            }
            Master::Asked { replica } => self.begin(replica.clone(), index, responses),
            Master::SecondChannel => {
                self.second_channels.extend(self.latest.map(|at| responses[at].replica.clone()));
            }
            Master::Answered(answer) => {
                let is_answered = |at: usize| responses[at].answer.is_some();
                // On its second connection, a replica always asks for a snapshot.
                if self.latest.is_none_or(|at| is_answered(at) && *answer != Answer::NoHistory) {
                    self.begin(None, index, responses);
                }
                if let Some(at) = self.latest.filter(|at| responses[*at].answer.is_none()) {
                    responses[at].answer = Some((index, answer.clone()));
                    self.waiting.extend((!matches!(answer, Answer::Continue { .. })).then_some(at));
                }
            }
            Master::Snapshot => {
                self.receiving = std::mem::take(&mut self.waiting);
                self.receiving.iter().for_each(|at| responses[*at].snapshot = Some(index));
            }
            Master::SnapshotFailed => {
                for at in std::mem::take(&mut self.receiving) {
                    let response = &mut responses[at];
                    response.failures.extend(response.done.is_none().then_some(index));
                }
            }
            Master::Synced { replica } => {
                if let Some(response) = self.served.get(replica).map(|at| &mut responses[*at]) {
                    response.done = response.done.or(Some(index));
                }
            }
            Master::TimedOut { replica } => fail(self.served.get(replica), index),
            Master::OutputLimit { is_replica } => self.closed = is_replica.then_some(index).or(closed),
            Master::LinkLost { replica } => {
                closed.into_iter().for_each(|line| fail(self.served.get(replica), line));
            }
            Master::Handover => {}
        }
    }

    fn begin(&mut self, replica: Option<Address>, step: usize, responses: &mut Vec<Response>) {
        let earlier = self.served.insert(replica.clone(), responses.len()).map(|at| &responses[at]);
        let is_first =
            earlier.is_none_or(|earlier| earlier.is_first && earlier.done.is_none() && !earlier.is_partial());
        self.latest = Some(responses.len());
        let origin = match self.origin {
            Origin::Unknown if self.is_promoted && self.has_followed => Origin::Promotion,
            // It may have received more before a restart.
            Origin::Files if self.is_promoted => Origin::Unknown,
            origin => origin,
        };
        responses.push(Response {
            step,
            replica,
            answer: None,
            history: self.history.clone(),
            snapshot: None,
            done: None,
            origin,
            is_first,
            failures: Vec::new(),
        });
    }
}

impl Response {
    pub(super) fn is_partial(&self) -> bool {
        matches!(self.answer, Some((_, Answer::Continue { .. })))
    }
}

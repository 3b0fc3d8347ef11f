//! Task 8: a slot is migrated while clients use it, and no key is lost or duplicated.

mod disk;
mod interruptions;
mod stages;

use std::collections::{BTreeMap, VecDeque};

use core_types::{Millis, Rng};
use design::Id;
use design::live_migration::{Answer, Client, KEYS, Key, LiveMigration, Request};

use crate::cost::{Evidence, Measured, Span};
use crate::disruption::sort_by_time;
use crate::targeted::{fault, harden};
use crate::{
    Act, Context, Disruption, DisruptionMix, Figure, Judged, Limits, Lost, Members, Meter, Small, Stage,
    Timed, World,
};
use disk::Disk;
use interruptions::{INTERRUPTIONS, power_failure_while_idle};

/// A slot moves from node 0 to node 1 during the storm, and to node 2 after it. Clients ask the old owner
/// first. After a long storm, node 0 is switched off before any client asks, so no request can help a key
/// move.
#[derive(Default)]
pub struct LiveMigrationWorld {
    /// The first reply for each key and value.
    first_replies: BTreeMap<(Key, u64), Reply>,
    /// The greatest value that each key has reached.
    latest: [Option<Latest>; KEYS],
    /// The last save of each node, even if the node is switched off.
    disks: [Disk; LiveMigrationWorld::MEMBERS],
    /// The number of requests for each key.
    requests: BTreeMap<Key, u64>,
    clients: BTreeMap<Client, Visit>,
    /// The clients of an aimed storm that will retry once, unless they have a reply by then.
    retries: VecDeque<Client>,
    /// How many keys have been probed, one at a time, since the migration should have finished.
    asked_for: usize,
    /// Whether node 0 has been switched off.
    is_off: bool,
    /// When the second migration began.
    left_at: Option<Millis>,
    /// The longest wait of a client during the second migration, with the client and its key.
    waited: (Span, Client, Key),
    /// When node 1 last incremented a key.
    empty_at: Millis,
}

#[derive(Clone, Copy, PartialEq, Eq)]
struct Reply {
    by: Id,
    to: Client,
    at: Millis,
    /// The number of its report.
    report: usize,
}

/// A key's greatest value so far.
struct Latest {
    value: u64,
    reply: Reply,
    /// The disk of the replying node, at the time of the reply.
    disk: Disk,
}

impl Reply {
    fn describe(self, key: Key, value: u64) -> String {
        format!("{}: node {} incremented key {key} to {value} for client {}", self.at, self.by, self.to)
    }
}

/// The progress of one client's request.
struct Visit {
    key: Key,
    since: Millis,
    /// The nodes to which the client was redirected since its last retry.
    sent_to: Vec<Id>,
    reply: Option<Reply>,
}

const MOVES_AT: Millis = Millis(300);
const SETTLES: Millis = Millis(3000);
/// The time allowed for the second migration.
const QUIET_MOVE: Millis = Millis(1500);
/// The interval at which the operator repeats the migration command.
const ORDERS: Millis = Millis(500);
/// How long a client waits when there are no faults and no migration.
const TIMEOUT: Millis = Millis(100);
/// The interval at which a client without a reply retries.
const RETRY: Millis = Millis(20);
/// The maximum number of redirections that a client follows per attempt.
const MAX_HOPS: usize = 5;

/// The number of clients in a storm.
const CLIENTS: u64 = 300;
/// The number of clients in a long storm.
const LONG_CLIENTS: u64 = 600;
/// The number of long storms whose fault lasts to their end, and the number of keys that their clients use.
const OUTAGES: u64 = 3;
const HOT_KEYS: u64 = 2;
/// The interval between new clients during the second migration.
const PACE: Millis = Millis(20);
/// In a targeted storm, all keys are requested at this interval while the second migration begins. So a key
/// that is in a wrong state for only a moment still meets a client.
const SWEEP_PACE: Millis = Millis(30);
const SWEEPS: u64 = 6;
/// When the second migration begins, unless the storm is a long one.
const SECOND_MOVE: Millis = Millis(LiveMigrationWorld::STORM.0 + SETTLES.0 + KEYS as u64 * TIMEOUT.0);
/// How often each key is incremented before some storms. A disk has other small numbers, such as the length
/// of a list, so the loss of a smaller value cannot be shown.
const WARM_UP: u64 = KEYS as u64 + 2;

/// Wake-up tokens. Tokens above these are client numbers: that client should retry.
const ORDER: u64 = 0;
const ASK_FOR_ALL: u64 = 1;
const NEXT_CLIENT: u64 = 2;
const SWEEP: u64 = 3;
const RETRY_IN_STORM: u64 = 4;

impl LiveMigrationWorld {
    /// The source and the target of the current migration.
    fn addresses(&self) -> (Id, Id) {
        if self.left_at.is_some() { (1, 2) } else { (0, 1) }
    }

    /// Starts a new client, which requests this key from the oldest node that is still on.
    fn visit(&mut self, key: Key, context: &mut Context<Request>) -> Client {
        let client = self.clients.last_key_value().map_or(0, |(last, _)| *last).max(CLIENTS) + 1;
        self.ask(client, key, context);
        client
    }

    fn ask(&mut self, client: Client, key: Key, context: &mut Context<Request>) {
        let new = Visit { key, since: context.now, sent_to: Vec::new(), reply: None };
        self.clients.entry(client).or_insert(new).sent_to.clear();
        context.ask(Id::from(self.is_off), Request::Incr(client, key));
    }

    fn switch_off(&mut self, context: &mut Context<Request>) {
        if !self.is_off {
            self.is_off = true;
            context.note("node 0 should be empty by now, and is switched off");
            context.kill(0);
        }
    }

    fn value(&mut self, value: u64, reply: Reply) -> Result<(), Lost> {
        let Reply { by, to, at, report } = reply;
        let Some(visit) = self.clients.get_mut(&to) else { return Ok(()) };
        let (key, requests) = (visit.key, self.requests[&visit.key]);
        if value > requests {
            let seen = format!(
                "{at}: key {key} is {value} at node {by}, but clients have asked for it only {requests} times"
            );
            return Err(Lost::safe("No key has a greater value than the number of requests for it.", seen));
        }
        let first = *self.first_replies.entry((key, value)).or_insert(reply);
        if (first.by, first.to) != (by, to) {
            let seen = format!("{}\n{}", first.describe(key, value), reply.describe(key, value));
            return Err(Lost::safe("No key is lost or duplicated.", seen).with_report(first.report));
        }
        if self.latest[key].as_ref().is_none_or(|latest| latest.value < value) {
            self.latest[key] = Some(Latest { value, reply, disk: self.disks[by].clone() });
        }
        if self.left_at.is_some() && visit.reply.is_none() {
            let span = Span::new(visit.since, at).ended_by(report);
            if span.length() > self.waited.0.length() {
                self.waited = (span, to, key);
            }
        }
        if by == 1 {
            self.empty_at = at;
        }
        visit.reply.get_or_insert(reply);
        Ok(())
    }

    /// Checks that the last client got its reply from node `to`.
    fn has_moved(&self, to: Id) -> Result<(), Lost> {
        let Some((client, Visit { key, sent_to, reply, .. })) = self.clients.last_key_value() else {
            return Ok(());
        };
        let path: String = sent_to.iter().map(|to| format!(", was sent to node {to}")).collect();
        let end = match reply {
            Some(Reply { by, .. }) if *by == to => return Ok(()),
            Some(Reply { by, .. }) => format!("found it at node {by}"),
            None => "got no answer".into(),
        };
        let seen = format!("client {client} asked for key {key}{path}, and {end}");
        if reply.is_none() {
            self.check_disks(*key, &seen)?;
        }
        Err(Lost::live(format!("Soon after the faults have stopped, all keys are on node {to}."), seen))
    }

    /// Checks that a key which no node serves is at least still on a disk. `symptom` is what its client saw.
    ///
    /// A number on a disk does not say which key it belongs to, so the numbers are counted: if three keys
    /// have reached 9 or more, the disks must hold three such numbers.
    fn check_disks(&self, key: Key, symptom: &str) -> Result<(), Lost> {
        // A value counts only if it was visible on the disk when the node replied. Otherwise the design may
        // save it in a form that we cannot read.
        let was_saved = |latest: &&Latest| latest.disk.numbers().contains(&latest.value);
        let Some(&Latest { value, reply, .. }) = self.latest[key].as_ref().filter(was_saved) else {
            return Ok(());
        };
        let saved_keys = self.latest.iter().flatten().filter(was_saved);
        let needed = saved_keys.filter(|latest| latest.value >= value).count();
        let found = self.disks.iter().flat_map(Disk::numbers).filter(|number| *number >= value).count();
        if found >= needed {
            return Ok(());
        }
        let finding = if found == 0 {
            "no disk holds that value any more, or a greater one".to_string()
        } else {
            format!("{needed} keys have reached {value} or more, but the disks hold at most {found} of them")
        };
        let seen = format!("{}\n{symptom}\n{finding}", reply.describe(key, value));
        Err(Lost::safe("Every key is always on some node's disk.", seen).with_report(reply.report))
    }

    /// Repeats the request of a client that has no reply. Returns whether it did.
    fn retry(&mut self, client: Client, context: &mut Context<Request>) -> bool {
        let Some(&Visit { key, reply: None, .. }) = self.clients.get(&client) else { return false };
        self.ask(client, key, context);
        true
    }
}

/// Increments each key several times before anything else happens.
fn warm_up() -> impl Iterator<Item = Timed<Request>> {
    (0..WARM_UP * KEYS as u64).map(|index| {
        let incr = Request::Incr(CLIENTS + 1 + index, index as Key % KEYS);
        Timed { at: Millis::ZERO, act: Act::Request(0, incr) }
    })
}

/// Holds back copies of the messages from `at` until the next order, and delivers them in a later phase. They
/// never arrive while the keys are probed, because those clients expect a network without faults.
fn late_copies(at: Millis, rng: &mut Rng) -> Timed<Request> {
    let until = match rng.below(4) {
        // In the rest of the storm, or soon after it.
        0 => Millis(rng.between(at.0, LiveMigrationWorld::STORM.0 + SETTLES.0 / 2)),
        // While the keys are in transit again. That is a short phase, so it gets most of the tries.
        1 | 2 => SECOND_MOVE + Millis(rng.below(SWEEPS * SWEEP_PACE.0)),
        // Usually after the keys have left node 1.
        _ => SECOND_MOVE + Millis(rng.below(QUIET_MOVE.0 / 2)),
    };
    fault(at, Disruption::Hold { from: Members::ALL, to: Members::ALL, lasts: ORDERS, until })
}

/// All messages arrive twice, and one node pauses early in the migration, so that it then handles many
/// retries at once. A design that sends again for each duplicate multiplies these with each round trip.
fn duplicate_burst(rng: &mut Rng) -> [Timed<Request>; 2] {
    let double =
        Disruption::Double { from: Members::ALL, to: Members::ALL, lasts: LiveMigrationWorld::STORM };
    let pause = Disruption::Pause { member: rng.below(2) as Id, lasts: Millis(rng.between(500, 1500)) };
    [fault(Millis::ZERO, double), fault(MOVES_AT + Millis(rng.between(1, 30)), pause)]
}

/// For a whole long storm, the target is down, or the link fails during the migration, or only the target's
/// messages are lost. Most keys are never requested.
fn outage(number: u64, rng: &mut Rng) -> Vec<Timed<Request>> {
    let (from, to, lasts) = (Members::one(1), Members::one(0), LiveMigrationWorld::LONG_STORM);
    let mut schedule = vec![match number {
        0 => fault(Millis(1), Disruption::Crash { member: 1, steps: 0, after: lasts }),
        _ => fault(MOVES_AT + Millis(30), Disruption::Cut { from, to, both: number == 1, lasts }),
    }];
    schedule.extend(orders(lasts));
    let pace = lasts.0 / LONG_CLIENTS;
    for client in 1..=LONG_CLIENTS {
        let incr = Request::Incr(client, KEYS - 1 - (client % HOT_KEYS) as Key);
        schedule
            .push(Timed { at: Millis((client - 1) * pace + rng.below(pace)), act: Act::Request(0, incr) });
    }
    schedule
}

/// The operator's commands during the storm.
fn orders(storm_end: Millis) -> Vec<Timed<Request>> {
    let times = (MOVES_AT.0..storm_end.0).step_by(ORDERS.0 as usize);
    times.map(|at| Timed { at: Millis(at), act: Act::Request(0, Request::Move(1)) }).collect()
}

impl Judged for LiveMigration {
    type World = LiveMigrationWorld;
}

impl World for LiveMigrationWorld {
    type Task = LiveMigration;

    const MEMBERS: usize = 3;
    const STORM: Millis = Millis(3000);
    const CALM: Millis = Millis(SETTLES.0 + QUIET_MOVE.0 + 2 * (KEYS as u64 + 1) * TIMEOUT.0);
    const LONG_RUNS: u64 = OUTAGES + INTERRUPTIONS.len() as u64;
    const LONG_STORM: Millis = Millis(70_000);
    const LINE: Option<u64> = Some(16);
    const FIGURES: &'static [Figure] = &[Figure {
        name: "longest wait of a client during a migration without faults",
        unit: "ms",
        most: 40,
        reference: 14,
    }];
    const STAGES: &'static [Stage<Self>] = stages::STAGES;
    const SEARCH: Limits = Limits {
        phase: Millis(500),
        max_delay: Millis(Self::STORM.0 + Self::CALM.0),
        has_majorities: false,
        complete: 50,
        paused: 12,
        effort: 105,
    };
    const REQUEST_TYPES: (&str, &[&str]) = ("live_migration", &["Request"]);

    fn source(request: &Request) -> String {
        match request {
            Request::Incr(client, key) => format!("Request::Incr({client}, {key})"),
            Request::Move(to) => format!("Request::Move({to})"),
        }
    }

    fn forbids(member: Id, request: &Request, earlier: &[Timed<Request>]) -> Option<&'static str> {
        match *request {
            _ if member != 0 => Some("all requests of a storm go to \"node 0\", which the slot is leaving"),
            Request::Move(to) => {
                (to != 1).then_some("the slot moves to node 1 during the storm: `Request::Move(1)`")
            }
            Request::Incr(_, KEYS..) => Some("the keys are 0 to 5"),
            Request::Incr(client, _) => {
                let is_same = |other: &Request| matches!(other, Request::Incr(other, _) if *other == client);
                earlier
                    .iter()
                    .filter_map(Timed::request)
                    .any(is_same)
                    .then_some("each `Incr` needs a new client")
            }
        }
    }

    fn schedule(rng: &mut Rng) -> Vec<Timed<Request>> {
        let mix = DisruptionMix { crashes: 20, pauses: 2, cuts: 4, slow: 4, doubles: 4 };
        let mut schedule = mix.draw(2, Self::STORM, rng);
        schedule.extend(orders(Self::STORM));
        let pace = Self::STORM.0 / CLIENTS;
        for client in 1..=CLIENTS {
            let at = Millis((client - 1) * pace + rng.below(pace));
            let key = rng.below(KEYS as u64) as Key;
            schedule.push(Timed { at, act: Act::Request(0, Request::Incr(client, key)) });
        }
        sort_by_time(&mut schedule);
        schedule
    }

    fn targeted(rng: &mut Rng) -> Vec<Timed<Request>> {
        let mut schedule = harden(Self::schedule(rng), 0..2, Self::STORM, rng);
        if rng.chance(25) {
            schedule.retain(|timed| timed.request().is_some());
            schedule.extend(duplicate_burst(rng));
        } else if rng.chance(60) {
            schedule.push(late_copies(MOVES_AT, rng));
        }
        if rng.chance(50) {
            schedule.splice(..0, warm_up());
        } else if rng.chance(35) {
            power_failure_while_idle(&mut schedule, rng);
        }
        sort_by_time(&mut schedule);
        schedule
    }

    fn long(number: u64, rng: &mut Rng) -> Vec<Timed<Request>> {
        let mut schedule = match number.checked_sub(OUTAGES) {
            None => outage(number, rng),
            Some(index) => INTERRUPTIONS[index as usize % INTERRUPTIONS.len()].schedule(rng),
        };
        sort_by_time(&mut schedule);
        schedule
    }

    /// Clients take the keys in turn, so any six of them use all keys.
    fn small(rng: &mut Rng) -> Small<Request> {
        let mut schedule = orders(Self::STORM);
        let (first, pace) = (rng.below(KEYS as u64), rng.between(20, 60));
        for client in 1..=6 * KEYS as u64 {
            let incr = Request::Incr(client, (first + client) as Key % KEYS);
            schedule.push(Timed { at: Millis(client * pace), act: Act::Request(0, incr) });
        }
        if rng.chance(30) {
            // The operator repeats the order while the first keys are in transit.
            let at = MOVES_AT + Millis(rng.below(60));
            schedule.push(Timed { at, act: Act::Request(0, Request::Move(1)) });
        }
        if rng.chance(30) {
            schedule.splice(..0, warm_up());
        }
        if rng.chance(30) {
            schedule.push(late_copies(MOVES_AT, rng));
        }
        sort_by_time(&mut schedule);
        Small { schedule, faulty: Members::from_iter(0..2) }
    }

    fn asked(&mut self, _: Id, request: &Request, context: &mut Context<Request>) {
        if let Request::Incr(client, key) = *request {
            *self.requests.entry(key).or_default() += 1;
            let new = Visit { key, since: context.now, sent_to: Vec::new(), reply: None };
            if context.is_aimed && context.now < context.storm_end && !self.clients.contains_key(&client) {
                self.retries.push_back(client);
                context.wake(RETRY, RETRY_IN_STORM);
            }
            self.clients.entry(client).or_insert(new);
        }
    }

    fn saved(&mut self, node: Id, bytes: &[u8]) {
        self.disks[node] = Disk::new(bytes);
    }

    fn reported(&mut self, by: Id, answer: Answer, context: &mut Context<Request>) -> Result<(), Lost> {
        match answer {
            Answer::Value(to, value) => {
                self.value(value.number(), Reply { by, to, at: context.now, report: context.reports })?;
            }
            Answer::Ask(client, to) => {
                let visit = self.clients.get_mut(&client).filter(|visit| visit.sent_to.len() < MAX_HOPS);
                if let Some(visit) = visit
                    && to < Self::MEMBERS
                {
                    visit.sent_to.push(to);
                    // A redirected request does not count as a new one.
                    *self.requests.entry(visit.key).or_default() -= 1;
                    context.ask(to, Request::Incr(client, visit.key));
                }
            }
        }
        Ok(())
    }

    fn calm(&mut self, context: &mut Context<Request>) {
        context.wake(Millis(1), ORDER);
        context.wake(SETTLES, ASK_FOR_ALL);
    }

    fn woken(&mut self, token: u64, context: &mut Context<Request>) -> Result<(), Lost> {
        let (former, next) = self.addresses();
        match token {
            ORDER => {
                context.ask(former, Request::Move(next));
            }
            ASK_FOR_ALL => {
                if self.asked_for > 0 {
                    self.has_moved(next)?;
                } else if context.storm_end == Self::LONG_STORM {
                    self.switch_off(context);
                }
                if self.asked_for < KEYS {
                    self.visit(self.asked_for, context);
                    self.asked_for += 1;
                    context.wake(TIMEOUT, ASK_FOR_ALL);
                } else if self.left_at.is_some() {
                    context.finish();
                } else {
                    self.switch_off(context);
                    if context.is_targeted {
                        // The target must recover without the source.
                        context.restart(next);
                        (1..=SWEEPS).for_each(|sweep| context.wake(Millis(sweep * SWEEP_PACE.0), SWEEP));
                        if context.rng.chance(50) {
                            let delay = Millis(context.rng.below(SWEEPS * SWEEP_PACE.0));
                            context.wake(delay, ORDER);
                        }
                    }
                    self.left_at = Some(context.now);
                    self.asked_for = 0;
                    context.ask(next, Request::Move(next + 1));
                    context.wake(PACE, NEXT_CLIENT);
                    context.wake(QUIET_MOVE, ASK_FOR_ALL);
                }
            }
            NEXT_CLIENT => {
                let key = context.rng.below(KEYS as u64) as Key;
                let client = self.visit(key, context);
                context.wake(RETRY, client);
                // Stop adding clients once the source has redirected many in a row. An aimed storm measures
                // no waiting times, so it needs fewer.
                let redirected = if context.is_aimed { 15 } else { 50 };
                let last = self.empty_at.max(self.left_at.unwrap_or_default()) + Millis(redirected * PACE.0);
                if context.now < last && self.asked_for == 0 {
                    context.wake(PACE, NEXT_CLIENT);
                }
            }
            SWEEP => (0..KEYS).for_each(|key| _ = self.visit(key, context)),
            RETRY_IN_STORM => {
                if let Some(client) = self.retries.pop_front() {
                    self.retry(client, context);
                }
            }
            client => {
                if self.retry(client, context) {
                    context.wake(RETRY, client);
                }
            }
        }
        Ok(())
    }

    fn figures(&self, _: &Meter) -> Vec<u64> {
        vec![self.waited.0.length().0]
    }

    fn evidence(&self, _: usize) -> Evidence {
        let (span, client, key) = self.waited;
        let finding = format!("client {client} waited {} for key {key}, from {}", span.length(), span.start);
        Evidence {
            measured: Measured::Waits(vec![span]),
            finding,
            request: format!("{:?}", Request::Incr(client, key)),
        }
    }
}

//! Task 1: after any network faults, the replica ends up with exactly its master's data.

mod long;
mod stages;

use core_types::{Millis, Rng};
use design::Id;
use design::replica_sync::{Data, MASTER, REPLICA, ReplicaSync, Request, Value};

use crate::cost::{Evidence, Measured, Span};
use crate::disruption::sort_by_time;
use crate::targeted::{fault, harden, isolate};
use crate::{
    Act, Context, Disruption, DisruptionMix, Figure, Judged, Limits, Lost, Members, Meter, Small, Stage,
    Timed, World,
};

/// A master that never crashes, and a replica that sometimes does.
#[derive(Default)]
pub struct ReplicaSyncWorld {
    /// Every state of the master's data, oldest first. The initial state is empty.
    had: Vec<Data>,
    /// The data that the replica last reported. A crash empties it.
    copy: Data,
    /// Whether the replica has ever reported.
    has_reported: bool,
    /// Whether the replica has reported, then crashed, and not reported since.
    is_silent: bool,
    /// The number of values written so far.
    values: u64,
    /// The time of the last write after the storm, if the replica does not have it yet.
    waiting: Option<Millis>,
    /// How long each write after the storm took to reach the replica.
    took: Vec<Span>,
    quiet_writes: u32,
}

/// Most keys are written in the first second, before any fault.
const FILLED: Millis = Millis(1000);
const KEYS: u32 = 24;
const WRITES: u32 = 40;
const SETTLES: Millis = Millis(2000);
const QUIET_WRITES: u32 = 4;
/// The interval between writes after the storm. Each write must reach the replica within it.
const INTERVAL: Millis = Millis(1000);

impl Judged for ReplicaSync {
    type World = ReplicaSyncWorld;
}

impl World for ReplicaSyncWorld {
    type Task = ReplicaSync;

    const MEMBERS: usize = 2;
    const STORM: Millis = Millis(8000);
    const CALM: Millis = Millis(SETTLES.0 + QUIET_WRITES as u64 * INTERVAL.0);
    const LONG_RUNS: u64 = long::STORMS.len() as u64;
    const LONG_STORM: Millis = Millis(300_000);
    const FIGURES: &'static [Figure] = &[
        Figure { name: "bytes sent per 100 that clients wrote", unit: "", most: 350, reference: 179 },
        Figure {
            name: "time until the replica has a write, without faults",
            unit: "ms",
            most: 100,
            reference: 3,
        },
    ];
    const STAGES: &'static [Stage<Self>] = stages::STAGES;
    const SEARCH: Limits = Limits {
        phase: Millis(1500),
        max_delay: Self::STORM,
        has_majorities: false,
        complete: 100,
        paused: 12,
        effort: 110,
    };
    const NEVER_CRASHES: Option<Id> = Some(MASTER);
    const REQUEST_TYPES: (&str, &[&str]) = ("replica_sync", &["Request", "Value"]);

    fn name(member: Id) -> String {
        if member == MASTER { "master".into() } else { "replica".into() }
    }

    fn source(request: &Request) -> String {
        match request {
            Request::Set(key, value) => format!("Request::Set({key:?}, Value::new({value:?}))"),
            Request::Delete(key) => format!("Request::Delete({key:?})"),
        }
    }

    fn forbids(member: Id, _: &Request, _: &[Timed<Request>]) -> Option<&'static str> {
        (member != MASTER).then_some("clients write only to \"master\"")
    }

    fn schedule(rng: &mut Rng) -> Vec<Timed<Request>> {
        let mix = DisruptionMix { crashes: 3, pauses: 1, cuts: 5, slow: 4, doubles: 4 };
        let mut schedule = mix.draw(Self::MEMBERS, Self::STORM.since(FILLED), rng);
        for timed in &mut schedule {
            timed.at += FILLED;
            if let Act::Disruption(Disruption::Crash { member, .. }) = &mut timed.act {
                *member = REPLICA;
            }
        }
        let early = (0..KEYS).map(|_| (Millis::ZERO, FILLED));
        let late = (0..WRITES).map(|_| (FILLED, Self::STORM));
        let mut times: Vec<_> =
            early.chain(late).map(|(from, to)| Millis(rng.between(from.0, to.0))).collect();
        times.sort();
        for (number, at) in (1..).zip(times) {
            schedule.push(Timed { at, act: Act::Request(MASTER, change(rng, number)) });
        }
        sort_by_time(&mut schedule);
        schedule
    }

    fn targeted(rng: &mut Rng) -> Vec<Timed<Request>> {
        let mut schedule = Self::schedule(rng);
        if rng.chance(25) {
            // The master ends up without any key.
            let at = Self::STORM.since(Millis(1));
            schedule.retain(|timed| timed.at < at);
            let delete = |key| Timed { at, act: Act::Request(MASTER, Request::Delete(key)) };
            schedule.extend(('a'..).take(KEYS as usize).map(delete));
        }
        if rng.chance(30) {
            // The replica keeps its data, but misses every write of the storm.
            schedule.retain(|timed| matches!(timed.act, Act::Request(..)));
            let at = schedule.partition_point(|timed| timed.at < FILLED);
            schedule.insert(at, isolate(REPLICA, FILLED, Self::STORM));
            return schedule;
        }
        let mut schedule = harden(schedule, REPLICA..REPLICA + 1, Self::STORM, rng);
        if rng.chance(30) {
            // The replica restarts, and then receives copies of the oldest messages.
            let at = Millis(rng.between(Self::STORM.0 / 2, Self::STORM.since(FILLED).0));
            let (from, to) = (Members::one(MASTER), Members::one(REPLICA));
            let copies = Disruption::Hold { from, to, lasts: FILLED, until: at + Millis(2) };
            schedule.insert(0, fault(Millis::ZERO, copies));
            schedule.push(fault(at, Disruption::Crash { member: REPLICA, steps: 0, after: Millis(1) }));
            sort_by_time(&mut schedule);
        }
        schedule
    }

    fn long(number: u64, rng: &mut Rng) -> Vec<Timed<Request>> {
        long::STORMS[number as usize % long::STORMS.len()](rng)
    }

    /// A few writes to three keys. Some repeat an earlier one, so the master can return to an earlier state.
    fn small(rng: &mut Rng) -> Small<Request> {
        let (mut at, mut schedule) = (Millis::ZERO, Vec::new());
        for number in 1..=rng.between(1, 10) as u32 {
            at += Millis(rng.between(1, 600));
            let key = char::from(b'a' + rng.below(3) as u8);
            let earlier = rng.pick(&schedule).and_then(Timed::request).copied();
            let write = match earlier {
                Some(earlier) if rng.chance(30) => earlier,
                _ if rng.chance(25) => Request::Delete(key),
                _ => Request::Set(key, Value::new(number)),
            };
            schedule.push(Timed { at, act: Act::Request(MASTER, write) });
        }
        Small { schedule, faulty: Members::one(REPLICA) }
    }

    fn asked(&mut self, _: Id, request: &Request, context: &mut Context<Request>) {
        let mut data = self.now().clone();
        match *request {
            Request::Set(key, value) => {
                data.insert(key, value);
                self.values += 1;
            }
            Request::Delete(key) => {
                data.remove(&key);
            }
        }
        // Deleting a missing key changes nothing, so there is nothing to wait for.
        if self.quiet_writes > 0 && data != self.copy {
            self.waiting = Some(context.now);
        }
        self.had.push(data);
    }

    fn reported(&mut self, by: Id, copy: Data, context: &mut Context<Request>) -> Result<(), Lost> {
        if by == MASTER {
            return Ok(());
        }
        if !copy.is_empty() && !self.had.iter().rev().any(|had| *had == copy) {
            let seen = format!("the replica has {copy:?}; the master has {:?}", self.now());
            return Err(Lost::safe("The replica never has data that its master never had.", seen));
        }
        self.copy = copy;
        self.has_reported = true;
        self.is_silent = false;
        if self.copy == *self.now()
            && let Some(since) = self.waiting.take()
        {
            self.took.push(Span::new(since, context.now).ended_by(context.reports));
        }
        Ok(())
    }

    fn lacked(&self, from: Id, _: Id) -> Option<u64> {
        let data = self.now();
        let lacked = match from {
            MASTER => data.iter().filter(|(key, value)| self.copy.get(key) != Some(value)).count(),
            _ => 0,
        };
        Some((lacked * Value::BYTES) as u64)
    }

    fn crashed(&mut self, _: Id, _: &mut Context<Request>) {
        self.copy.clear();
        self.is_silent = self.has_reported;
    }

    fn calm(&mut self, context: &mut Context<Request>) {
        context.wake(SETTLES, 0);
    }

    fn woken(&mut self, _: u64, context: &mut Context<Request>) -> Result<(), Lost> {
        self.check_converged()?;
        self.quiet_writes += 1;
        let change = change(&mut context.rng, KEYS + WRITES + self.quiet_writes);
        context.ask(MASTER, change);
        if self.quiet_writes < QUIET_WRITES {
            context.wake(INTERVAL, 0);
        }
        Ok(())
    }

    fn end(&self, _: &Context<Request>) -> Result<(), Lost> {
        self.check_converged()
    }

    fn figures(&self, meter: &Meter) -> Vec<u64> {
        vec![
            meter.bytes * 100 / (self.values.max(1) * Value::BYTES as u64),
            self.took.iter().map(|span| span.length().0).sum::<u64>() / self.took.len().max(1) as u64,
        ]
    }

    fn evidence(&self, figure: usize) -> Evidence {
        if figure == 0 {
            let finding = format!("clients wrote {} values of {} bytes", self.values, Value::BYTES);
            return Measured::Bytes(Span::new(Millis::ZERO, Self::STORM + Self::CALM)).with(finding);
        }
        Measured::Waits(self.took.clone()).with("the writes after the storm are timed; the slowest is shown")
    }
}

impl ReplicaSyncWorld {
    /// The master's current data.
    fn now(&self) -> &Data {
        static EMPTY: Data = Data::new();
        self.had.last().unwrap_or(&EMPTY)
    }

    fn check_converged(&self) -> Result<(), Lost> {
        let now = self.now();
        if self.copy == *now {
            return Ok(());
        }
        if self.is_silent {
            let seen = format!(
                "the replica reported its data, then crashed, and has reported nothing since\n\
                 a crash erases a report, so the replica must repeat it after a restart\n\
                 the master has {now:?}"
            );
            return Err(Lost::live("The replica reports its data when it starts.", seen));
        }
        let seen = format!("the replica has {:?}\nthe master has  {now:?}", self.copy);
        Err(Lost::live("After the faults, the replica soon has what its master has.", seen))
    }
}

/// Generates a write. The first writes set each key once; later ones change or delete a random key.
fn change(rng: &mut Rng, number: u32) -> Request {
    let key = if number <= KEYS { number - 1 } else { rng.below(KEYS.into()) as u32 };
    let key = char::from(b'a' + key as u8);
    if number > KEYS && rng.chance(20) { Request::Delete(key) } else { Request::Set(key, Value::new(number)) }
}

//! Task 2: a reconnecting replica never continues from a diverged history.

use std::collections::{BTreeMap, BTreeSet};

use core_types::{Millis, Rng};
use design::Id;
use design::catch_up::{CatchUp, Request, Write};

use crate::cost::{Evidence, Measured, Span};
use crate::disruption::sort_by_time;
use crate::targeted::{fault, harden, isolate};
use crate::{
    Act, Context, Disruption, DisruptionMix, Figure, Judged, Limits, Lost, Members, Meter, Small, Timed,
    World,
};

/// Three members, one of them the master. An operator sometimes promotes another member, and reconfigures the
/// rest with a delay. Clients write to the member that they consider the master.
#[derive(Default)]
pub struct CatchUpWorld {
    master: Id,
    /// Whether the master has not been told yet that it leads. Until then, it may lose data like any replica.
    is_unaware: bool,
    /// The data that the master last reported, which it must not lose.
    committed: Vec<Write>,
    /// The data that each member last reported, even if it is down now.
    shown: [Vec<Write>; CatchUpWorld::MEMBERS],
    /// Which members have reported nothing since their last crash.
    is_silent: [bool; CatchUpWorld::MEMBERS],
    /// Whether the first master has crashed or been replaced. Until then, it leads without being told.
    is_first_term_over: bool,
    /// The writes that the master has received since it was last told to lead, and must append.
    due: Vec<Write>,
    /// The (write, member) pairs in which the member knew that it was a replica, and must ignore the write.
    misdirected: BTreeSet<(u32, Id)>,
    /// The master that the operator has configured for each member.
    ordered: [Option<Id>; CatchUpWorld::MEMBERS],
    /// For each write, the writes before it, the first member that reported it, and the report's number.
    before: BTreeMap<u32, (Vec<Write>, Id, usize)>,
    /// The number of each member's last report.
    last_report: [usize; CatchUpWorld::MEMBERS],
    /// All (write, member) pairs that were ever reported.
    had: BTreeSet<(u32, Id)>,
    quiet: Quiet,
}

/// The writes after the storm.
#[derive(Default)]
struct Quiet {
    /// The number of writes before the storm ended.
    base: usize,
    /// When each write was requested.
    asked: Vec<Millis>,
    /// How long each write took to reach all members.
    took: Vec<Span>,
}

/// Most of the data is written in the first second, before any fault.
const FILLED: Millis = Millis(1000);
const EARLY: usize = 24;
const WRITES: usize = 40;
const SETTLES: Millis = Millis(2000);
const QUIET_WRITES: u32 = 4;
/// The interval between writes after the storm. Each write must reach all members within it.
const INTERVAL: Millis = Millis(1000);
/// The writes that a member misses in a long storm. There are no more, because a design may save its whole
/// list with each of them.
const MISSED: u32 = 300;
/// The extra time for fetching them, so that a design may send them in parts.
const TRANSFER: Millis = Millis(10_000);
/// The promotions that a member misses in a long storm.
const MISSED_TERMS: u32 = 40;

const ACCEPTS: &str = "A master accepts what clients write.";

/// The wake-up token for a write. Smaller tokens are IDs of members that the operator must reconfigure.
const WRITE: u64 = CatchUpWorld::MEMBERS as u64;

impl Judged for CatchUp {
    type World = CatchUpWorld;
}

impl World for CatchUpWorld {
    type Task = CatchUp;

    const MEMBERS: usize = 3;
    const STORM: Millis = Millis(8000);
    const CALM: Millis = Millis(SETTLES.0 + QUIET_WRITES as u64 * INTERVAL.0);
    const LONG_RUNS: u64 = 2;
    const LONG_STORM: Millis = Millis(300_000);
    const FIGURES: &'static [Figure] = &[
        Figure { name: "bytes sent per 100 that a replica lacked", unit: "", most: 250, reference: 174 },
        Figure {
            name: "time until all members have a write, without faults",
            unit: "ms",
            most: 100,
            reference: 4,
        },
    ];
    const SEARCH: Limits = Limits {
        phase: Millis(1500),
        max_delay: Self::STORM,
        has_majorities: true,
        complete: 50,
        paused: 12,
        effort: 130,
    };
    const REQUEST_TYPES: (&str, &[&str]) = ("catch_up", &["Request", "Write"]);

    fn source(request: &Request) -> String {
        match request {
            Request::Write(write) => format!("Request::Write(Write::new('{write:?}', {}))", write.number()),
            _ => format!("Request::{request:?}"),
        }
    }

    fn forbids(member: Id, request: &Request, earlier: &[Timed<Request>]) -> Option<&'static str> {
        match request {
            Request::Lead => None,
            Request::Follow(master) => (*master == member || *master >= Self::MEMBERS)
                .then_some("a member follows one of the other two: 0, 1 or 2"),
            Request::Write(write) => {
                let is_same = |other: &Request| matches!(other, Request::Write(other) if other.number() == write.number());
                let is_reserved =
                    (WRITES as u32 + 1..=WRITES as u32 + QUIET_WRITES).contains(&write.number());
                (is_reserved || earlier.iter().filter_map(Timed::request).any(is_same))
                    .then_some("each write has its own number, and 41 to 44 are used after the storm")
            }
        }
    }

    fn schedule(rng: &mut Rng) -> Vec<Timed<Request>> {
        let mix = DisruptionMix { crashes: 6, pauses: 1, cuts: 5, slow: 3, doubles: 2 };
        let mut schedule = mix.draw(Self::MEMBERS, Self::STORM.since(FILLED), rng);
        schedule.iter_mut().for_each(|timed| timed.at += FILLED);
        let mut masters = vec![(Millis::ZERO, 0)];
        for _ in 0..rng.between(1, 4) {
            let at = Millis(rng.between(FILLED.0, Self::STORM.0));
            masters.push((at, rng.below(Self::MEMBERS as u64) as Id));
        }
        masters.sort();
        with_requests(schedule, &masters, rng)
    }

    /// A series of promotions. During each master's term, one member is cut off and keeps an older history.
    fn targeted(rng: &mut Rng) -> Vec<Timed<Request>> {
        let other = |member: Id, rng: &mut Rng| (member + rng.between(1, 2) as Id) % Self::MEMBERS;
        let first = rng.below(Self::MEMBERS as u64) as Id;
        let second = other(first, rng);
        let third = (0..Self::MEMBERS).sum::<Id>() - first - second;
        // `first` is master twice. In between, `second` discards the writes of that first term, while `third`
        // keeps some of them.
        let mut planned =
            if rng.chance(60) { vec![(first, third), (second, third), (first, second)] } else { Vec::new() };
        // A term without writes is invisible in the data.
        let idle = (!planned.is_empty() && rng.chance(70)).then_some(second);
        let (mut schedule, mut masters, mut at) = (Vec::new(), vec![(Millis::ZERO, 0)], FILLED);
        while at < Self::STORM {
            let is_short = planned.is_empty() && rng.chance(30);
            let lasts = Millis(if is_short { rng.between(1, 50) } else { rng.between(1200, 2000) });
            let (master, absent) = planned.pop().unwrap_or_else(|| {
                let master = other(masters[masters.len() - 1].1, rng);
                (master, other(master, rng))
            });
            schedule.push(isolate(absent, at, lasts));
            if rng.chance(40) {
                let member = other(absent, rng);
                schedule.push(fault(
                    at + Millis(rng.below(lasts.0)),
                    Disruption::Crash { member, steps: 0, after: Millis(2) },
                ));
            }
            masters.push((at, master));
            at += lasts;
        }
        schedule.retain(|timed| timed.at < Self::STORM);
        let mut schedule = with_requests(schedule, &masters, rng);
        schedule.retain(|timed| {
            timed.at < FILLED || !matches!(timed.act, Act::Request(to, Request::Write(_)) if Some(to) == idle)
        });
        if rng.chance(30) { harden(schedule, 0..Self::MEMBERS, Self::STORM, rng) } else { schedule }
    }

    /// The first master is cut off, accepts a few more writes, and is replaced. It misses many promotions and
    /// returns when the storm ends, or misses many writes and returns shortly before.
    fn long(number: u64, rng: &mut Rng) -> Vec<Timed<Request>> {
        let ask = |at, member, request| Timed { at, act: Act::Request(member, request) };
        let mut numbers = WRITES as u32 + QUIET_WRITES;
        let mut write = |at, member| {
            numbers += 1;
            ask(at, member, Request::Write(Write::new(text(rng), numbers)))
        };
        let back = if number == 0 { Self::LONG_STORM } else { Self::LONG_STORM.since(TRANSFER) };
        let mut schedule = vec![write(Millis(100), 0), isolate(0, FILLED, back.since(FILLED))];
        schedule.extend([write(FILLED, 0), write(FILLED, 0), ask(FILLED, 1, Request::Lead)]);
        if number == 0 {
            for term in 1..=MISSED_TERMS {
                let (at, master) = (FILLED + Millis(u64::from(term) * 4000), 1 + term as Id % 2);
                schedule.extend([ask(at, master, Request::Lead), write(at + Millis(3000), master)]);
            }
        } else {
            let times = (1..=MISSED).rev().map(|left| back.since(Millis(u64::from(left) * 10)));
            schedule.extend(times.map(|at| write(at, 1)));
        }
        schedule
    }

    /// A few promotions, with a few writes in each term.
    fn small(rng: &mut Rng) -> Small<Request> {
        let mut schedule = if rng.chance(20) { second_term() } else { Vec::new() };
        let (mut at, mut masters) = (schedule.last().map_or(Millis::ZERO, |timed| timed.at), [0, 0]);
        for number in 3..=rng.between(6, 17) as u32 {
            at += Millis(rng.between(1, 480));
            let act = if rng.chance(25) {
                masters = [(masters[0] + rng.between(1, 2) as Id) % Self::MEMBERS, masters[0]];
                Act::Request(masters[0], Request::Lead)
            } else {
                // Some clients still write to the previous master.
                let master = masters[usize::from(rng.chance(25))];
                Act::Request(master, Request::Write(Write::new(text(rng), number)))
            };
            schedule.push(Timed { at, act });
        }
        Small { schedule, faulty: Members::ALL }
    }

    fn asked(&mut self, member: Id, request: &Request, context: &mut Context<Request>) {
        let master = match request {
            Request::Lead => member,
            Request::Follow(master) => *master,
            Request::Write(write) => return self.expect(member, *write),
        };
        self.ordered[member] = Some(master);
        // A master that was paused receives the operator's earlier command only now.
        if master != self.master && (master == member || self.master == member) {
            self.promote(master, context);
            self.is_unaware = self.ordered[master] != Some(master);
        } else if master == member {
            self.is_unaware = false;
        }
    }

    fn reported(&mut self, by: Id, data: Vec<Write>, context: &mut Context<Request>) -> Result<(), Lost> {
        let known = self.shown[by].iter().zip(&data).take_while(|(before, now)| before == now).count();
        for index in known..data.len() {
            self.check_history(by, data[index], &data[..index], context.reports)?;
        }
        (self.shown[by], self.is_silent[by]) = (data, false);
        if by == self.master {
            self.check_master()?;
        }
        self.last_report[by] = context.reports;
        self.measure(context.reports, context.now);
        Ok(())
    }

    fn lacked(&self, from: Id, to: Id) -> Option<u64> {
        let [has, copy] = [from, to].map(|member| &self.shown[member]);
        let known = has.iter().zip(copy).take_while(|(one, other)| one.number() == other.number()).count();
        Some(((has.len() - known) * Write::BYTES) as u64)
    }

    fn crashed(&mut self, member: Id, context: &mut Context<Request>) {
        (self.ordered[member], self.is_silent[member]) = (None, true);
        if member == self.master {
            self.end_term();
        }
        let late = Millis(context.rng.between(50, 1000));
        context.wake(late, member as u64);
    }

    fn calm(&mut self, context: &mut Context<Request>) {
        (0..Self::MEMBERS).for_each(|member| context.wake(Millis::ZERO, member as u64));
        context.wake(SETTLES, WRITE);
    }

    fn woken(&mut self, token: u64, context: &mut Context<Request>) -> Result<(), Lost> {
        if token != WRITE {
            self.reconfigure(token as Id, context);
            return Ok(());
        }
        self.check_converged()?;
        if self.quiet.asked.is_empty() {
            self.quiet.base = self.committed.len();
        }
        self.quiet.asked.push(context.now);
        let number = self.quiet.asked.len() as u32;
        let write = Write::new(text(&mut context.rng), WRITES as u32 + number);
        context.ask(self.master, Request::Write(write));
        if number < QUIET_WRITES {
            context.wake(INTERVAL, WRITE);
        }
        Ok(())
    }

    fn end(&self, _: &Context<Request>) -> Result<(), Lost> {
        self.check_converged()
    }

    fn figures(&self, meter: &Meter) -> Vec<u64> {
        // The first member to have a write got it from a client, not through replication.
        let lacked = (self.had.len() - self.before.len()) as u64;
        let quiet = &self.quiet.took;
        vec![
            meter.bytes * 100 / (lacked.max(1) * Write::BYTES as u64),
            quiet.iter().map(|span| span.length().0).sum::<u64>() / quiet.len().max(1) as u64,
        ]
    }

    fn evidence(&self, figure: usize) -> Evidence {
        if figure == 0 {
            let lacked = self.had.len() - self.before.len();
            let finding = format!("the replicas lacked {lacked} writes of {} bytes in all", Write::BYTES);
            return Measured::Bytes(Span::new(Millis::ZERO, Self::STORM + Self::CALM)).with(finding);
        }
        Measured::Waits(self.quiet.took.clone())
            .with("the writes after the storm are timed; the slowest is shown")
    }
}

impl CatchUpWorld {
    fn promote(&mut self, member: Id, context: &mut Context<Request>) {
        self.master = member;
        self.end_term();
        self.committed.clone_from(&self.shown[member]);
        for other in 0..Self::MEMBERS {
            let late = if context.rng.chance(40) { 2500 } else { 10 };
            let late = Millis(context.rng.between(1, late));
            context.wake(late, other as u64);
        }
    }

    /// After a promotion or a crash of the master, the writes that it has not reported may be lost.
    fn end_term(&mut self) {
        self.is_first_term_over = true;
        self.due.clear();
    }

    /// Records what a member must do with a client's write, if it is sure of its role.
    fn expect(&mut self, member: Id, write: Write) {
        match self.ordered[member] {
            Some(master) if master != member => _ = self.misdirected.insert((write.number(), member)),
            None if self.is_first_term_over => {}
            _ if member == self.master => self.due.push(write),
            _ => {}
        }
    }

    /// Configures a member with the current master, and retries later if the member is down.
    fn reconfigure(&mut self, member: Id, context: &mut Context<Request>) {
        if self.ordered[member] == Some(self.master) {
            return;
        }
        if !context.up[member] {
            return context.wake(Millis(50), member as u64);
        }
        let request = if member == self.master { Request::Lead } else { Request::Follow(self.master) };
        context.ask(member, request);
    }

    /// Checks that a write has the same preceding writes on every member.
    fn check_history(&mut self, by: Id, write: Write, before: &[Write], report: usize) -> Result<(), Lost> {
        if self.misdirected.contains(&(write.number(), by)) && !self.before.contains_key(&write.number()) {
            let seen =
                format!("a client wrote {write:?} to node {by}, which was a replica and has appended it");
            return Err(Lost::safe("A replica ignores what clients write.", seen));
        }
        self.had.insert((write.number(), by));
        let (known, first, earlier) =
            self.before.entry(write.number()).or_insert_with(|| (before.to_vec(), by, report));
        if known == before {
            return Ok(());
        }
        let seen = format!(
            "a client wrote {write:?} to node {first}, which already had {}\nnode {by} has this write after {}",
            show_writes(known),
            show_writes(before)
        );
        Err(Lost::safe("No member ever mixes two histories.", seen).with_report(*earlier))
    }

    /// Checks that the master has lost nothing that it has reported.
    fn check_master(&mut self) -> Result<(), Lost> {
        let now = &self.shown[self.master];
        if !self.is_unaware && !now.starts_with(&self.committed) {
            let seen = format!(
                "node {} is the master and had {}, now it has {}",
                self.master,
                show_writes(&self.committed),
                show_writes(now)
            );
            return Err(Lost::safe("A master never loses what it has reported.", seen)
                .with_report(self.last_report[self.master]));
        }
        self.committed.clone_from(now);
        Ok(())
    }

    /// Checks that the master has accepted all writes after the storm, and that all members have its data.
    fn check_converged(&self) -> Result<(), Lost> {
        let master = self.master;
        if let Some(member) = self.is_silent.iter().position(|is_silent| *is_silent)
            && !self.committed.is_empty()
        {
            let seen = format!("node {member} has reported nothing since its restart");
            return Err(Lost::live("A member reports its list when it starts.", seen).about([member]));
        }
        if self.committed.len() < self.quiet.base + self.quiet.asked.len() {
            let seen = format!(
                "node {master} is the master; {INTERVAL} after a client's write, it has not reported that write"
            );
            return Err(Lost::live(ACCEPTS, seen));
        }
        let appended: BTreeSet<u32> = self.committed.iter().map(|write| write.number()).collect();
        if let Some(write) = self.due.iter().find(|write| !appended.contains(&write.number())) {
            let seen =
                format!("a client wrote {write:?} to node {master}, the master, which has not reported it");
            return Err(Lost::live(ACCEPTS, seen).about([master]));
        }
        if self.shown.iter().all(|data| *data == self.committed) {
            return Ok(());
        }
        let seen = self.shown.iter().enumerate().map(|(member, data)| {
            let role = if member == master { " (the master)" } else { "" };
            format!("node {member}{role} has {}", show_writes(data))
        });
        let seen = seen.collect::<Vec<_>>().join("\n");
        Err(Lost::live("After the faults, all members soon have what the master has.", seen))
    }

    /// Records replication latency. After the storm all lists get the same writes, so only lengths are
    /// compared.
    fn measure(&mut self, report: usize, now: Millis) {
        let everywhere =
            self.shown.iter().map(Vec::len).min().unwrap_or_default().saturating_sub(self.quiet.base);
        while self.quiet.took.len() < everywhere.min(self.quiet.asked.len()) {
            self.quiet.took.push(Span::new(self.quiet.asked[self.quiet.took.len()], now).ended_by(report));
        }
    }
}

/// Node 0 is replaced, and then promoted again with a write that only it has. It crashes at once, while its
/// former master still accepts writes. The writes have the numbers 1 and 2.
fn second_term() -> Vec<Timed<Request>> {
    let ask = |at, member, request| Timed { at: Millis(at), act: Act::Request(member, request) };
    vec![
        isolate(0, Millis(1), Millis(400)),
        ask(100, 0, Request::Write(Write::new('a', 1))),
        ask(200, 1, Request::Lead),
        ask(300, 0, Request::Follow(1)),
        ask(400, 0, Request::Lead),
        fault(Millis(401), Disruption::Crash { member: 0, steps: 0, after: Millis(1) }),
        ask(401, 1, Request::Write(Write::new('b', 2))),
    ]
}

/// Adds the promotions of all `masters` but the first, and the clients' writes.
fn with_requests(
    mut schedule: Vec<Timed<Request>>,
    masters: &[(Millis, Id)],
    rng: &mut Rng,
) -> Vec<Timed<Request>> {
    let promotion = |(at, to): &(Millis, Id)| Timed { at: *at, act: Act::Request(*to, Request::Lead) };
    schedule.extend(masters[1..].iter().map(promotion));
    let mut times = vec![(Millis::ZERO, FILLED); EARLY];
    times.resize(WRITES, (FILLED, CatchUpWorld::STORM));
    let mut times: Vec<_> = times.into_iter().map(|(from, to)| Millis(rng.between(from.0, to.0))).collect();
    times.sort();
    for (number, at) in (1..).zip(times) {
        let last = masters.partition_point(|(since, _)| *since <= at) - 1;
        // Some clients still write to the previous master.
        let known = if rng.chance(40) { last.saturating_sub(1) } else { last };
        let write = Request::Write(Write::new(text(rng), number));
        schedule.push(Timed { at, act: Act::Request(masters[known].1, write) });
    }
    sort_by_time(&mut schedule);
    schedule
}

/// A random value from a small set, so that different histories often end with the same values.
fn text(rng: &mut Rng) -> char {
    char::from(b'a' + rng.below(5) as u8)
}

/// Formats only the last writes, because histories differ at the end.
fn show_writes(data: &[Write]) -> String {
    const SHOWN: usize = 8;
    let end: Vec<_> =
        data.iter().skip(data.len().saturating_sub(SHOWN)).map(|write| format!("{write:?}")).collect();
    match data.len() {
        0 => "nothing".into(),
        all if all > SHOWN => format!("{} writes, at the end {}", all, end.join(" ")),
        _ => end.join(" "),
    }
}

//! Task 2: a reconnecting replica never continues from a diverged history.

mod lists;
mod long;
mod promotions;
mod stages;

use std::collections::{BTreeMap, BTreeSet};

use core_types::{Millis, Rng};
use design::Id;
use design::catch_up::{CatchUp, Request, Write};

use crate::cost::{Evidence, Measured, Span};
use crate::disruption::sort_by_time;
use crate::targeted::{fault, harden, isolate};
use crate::{
    Act, Context, Disruption, DisruptionMix, Figure, Judged, Limits, Lost, Members, Meter, Small, Stage,
    Timed, World,
};
use lists::{compare, show_writes};

/// Three members, one of them the master. An operator sometimes promotes another member, and reconfigures the
/// rest with a delay. Clients write to the member that they consider the master.
#[derive(Default)]
pub struct CatchUpWorld {
    master: Id,
    /// Whether the master has not been told yet that it leads. Until then, it may lose data like any replica.
    is_unaware: bool,
    /// The state of the run just before the master learned of its promotion.
    before_promotion: Option<Activity>,
    /// When the master was promoted.
    promoted_at: Millis,
    /// Whether the operator takes [`SLOW_OPERATOR`] for each request in this term.
    is_operator_slow: bool,
    /// The data that the master last reported, which it must not lose.
    committed: Vec<Write>,
    /// How often the master has reported since it learned of its promotion.
    reports_as_master: usize,
    /// The data that each member last reported, even if it is down now.
    shown: [Vec<Write>; CatchUpWorld::MEMBERS],
    /// Which members have reported, then crashed, and not reported since.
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
    last_report: [Option<usize>; CatchUpWorld::MEMBERS],
    /// All (write, member) pairs that were ever reported.
    had: BTreeSet<(u32, Id)>,
    quiet: Quiet,
}

/// The time, and the counts of all effects that outlast a crash.
#[derive(PartialEq, Eq)]
struct Activity {
    now: Millis,
    meter: Meter,
    reports: usize,
}

impl Activity {
    fn of(context: &Context<Request>) -> Activity {
        Activity { now: context.now, meter: context.meter.clone(), reports: context.reports }
    }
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
/// A master that is replaced within this time has had a short term.
const SHORT_TERM: Millis = Millis(100);
/// The longest time until the operator reconfigures a member after a promotion, in milliseconds.
const MAX_FOLLOW_DELAY: u64 = 2500;
/// The longest time until the operator repeats its request after a crash.
const SLOW_OPERATOR: Millis = Millis(1000);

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
    const LONG_RUNS: u64 = long::STORMS.len() as u64;
    const LONG_STORM: Millis = Millis(300_000);
    const FIGURES: &'static [Figure] = &[
        Figure { name: "bytes sent per 100 that a replica lacked", unit: "", most: 250, reference: 174 },
        Figure {
            name: "time until all nodes have a write, without faults",
            unit: "ms",
            most: 100,
            reference: 4,
        },
    ];
    const STAGES: &'static [Stage<Self>] = stages::STAGES;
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
    /// Or else a series of failbacks, which crashes interrupt.
    fn targeted(rng: &mut Rng) -> Vec<Timed<Request>> {
        if rng.chance(25) {
            return promotions::failbacks(rng);
        }
        let first = rng.below(Self::MEMBERS as u64) as Id;
        let second = other_node(first, rng);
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
                let master = other_node(masters[masters.len() - 1].1, rng);
                (master, other_node(master, rng))
            });
            schedule.push(isolate(absent, at, lasts));
            if rng.chance(40) {
                let member = other_node(absent, rng);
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

    fn long(number: u64, rng: &mut Rng) -> Vec<Timed<Request>> {
        long::schedule(number, rng)
    }

    fn small(rng: &mut Rng) -> Small<Request> {
        Small { schedule: promotions::small(rng), faulty: Members::ALL }
    }

    fn asked(&mut self, member: Id, request: &Request, context: &mut Context<Request>) {
        let master = match request {
            Request::Lead => member,
            Request::Follow(master) => *master,
            Request::Write(write) => return self.expect(member, *write),
        };
        self.ordered[member] = Some(master);
        if master == member && (member != self.master || self.is_unaware) {
            self.before_promotion = Some(Activity::of(context));
        }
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
        self.last_report[by] = Some(context.reports);
        self.measure(context.reports, context.now);
        Ok(())
    }

    fn lacked(&self, from: Id, to: Id) -> Option<u64> {
        let [has, copy] = [from, to].map(|member| &self.shown[member]);
        let known = has.iter().zip(copy).take_while(|(one, other)| one.number() == other.number()).count();
        Some(((has.len() - known) * Write::BYTES) as u64)
    }

    fn crashed(&mut self, member: Id, context: &mut Context<Request>) {
        self.ordered[member] = None;
        self.is_silent[member] = self.last_report[member].is_some();
        if member == self.master {
            self.end_term();
            // If it has at most set its alarm since `Lead`, nobody can tell that from a lost request.
            self.is_unaware |= self.before_promotion == Some(Activity::of(context));
        }
        let delay = Millis(context.rng.between(50, SLOW_OPERATOR.0));
        context.wake(if self.is_operator_slow { SLOW_OPERATOR } else { delay }, member as u64);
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
        // A crash has erased the last report of a silent node, which may have saved another list since.
        self.committed = if self.is_silent[member] { Vec::new() } else { self.shown[member].clone() };
        self.reports_as_master = 0;
        // A node that forgets its promotion loses data only if it synchronises with its former master before
        // the operator corrects either of them. With independent delays, that would hardly ever happen.
        let was_short = context.now.since(self.promoted_at) < SHORT_TERM;
        self.is_operator_slow = context.is_targeted && was_short && context.rng.chance(75);
        self.promoted_at = context.now;
        for other in 0..Self::MEMBERS {
            let max_delay = if context.rng.chance(40) { MAX_FOLLOW_DELAY } else { 10 };
            let delay = Millis(context.rng.between(1, max_delay));
            context.wake(if self.is_operator_slow { SLOW_OPERATOR } else { delay }, other as u64);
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
            "a client wrote {write:?} to node {first}, which already had {}\n\
             node {by} has this write after {}",
            show_writes(known),
            compare(before, known, &format!("node {first}'s list"))
        );
        Err(Lost::safe("No node ever mixes two histories.", seen).with_report(*earlier))
    }

    /// Checks that the master has lost nothing that it has reported.
    fn check_master(&mut self) -> Result<(), Lost> {
        let now = &self.shown[self.master];
        if !self.is_unaware && !now.starts_with(&self.committed) {
            return Err(self.lost_writes().with_report(self.last_report[self.master].unwrap_or_default()));
        }
        self.committed.clone_from(now);
        self.reports_as_master = if self.is_unaware { 0 } else { self.reports_as_master + 1 };
        Ok(())
    }

    /// The verdict if the master's report lacks writes of its previous one.
    fn lost_writes(&self) -> Lost {
        let master = self.master;
        let earlier = show_writes(&self.committed);
        let now = compare(&self.shown[master], &self.committed, "the earlier list");
        if self.reports_as_master > 0 {
            let seen =
                format!("node {master} is the master, and has reported {earlier}\nnow it reports {now}");
            return Lost::safe("A master never loses what it has reported.", seen);
        }

        // The world sees only reports, so it cannot tell on which side of the promotion the list changed.
        let seen = format!(
            "before its promotion, node {master} last reported {earlier}\n\
             its first report as the master is {now}\n\
             either it did not report a change while it was a replica, or it has lost writes since"
        );
        Lost::safe("A node reports every change of its list, and keeps that list when it is promoted.", seen)
    }

    /// Checks that the master has accepted all writes after the storm, and that all members have its data.
    fn check_converged(&self) -> Result<(), Lost> {
        let master = self.master;
        if let Some(member) = self.is_silent.iter().position(|is_silent| *is_silent)
            && !self.committed.is_empty()
        {
            let seen = format!(
                "node {member} reported its list, then crashed, and has reported nothing since\n\
                 a crash erases a report, so the node must repeat it after a restart"
            );
            return Err(Lost::live("A node reports its list when it starts.", seen).about([member]));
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
        let mut seen =
            vec![format!("node {master}, the master, has reported {}", show_writes(&self.committed))];
        for member in (0..Self::MEMBERS).filter(|member| *member != master) {
            let list = compare(&self.shown[member], &self.committed, "the master's list");
            seen.push(format!("node {member} last reported {list}"));
        }
        let seen = seen.join("\n");
        Err(Lost::live("After the faults, all nodes soon have what the master has.", seen))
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

/// One of the two nodes other than this one.
fn other_node(node: Id, rng: &mut Rng) -> Id {
    (node + rng.between(1, 2) as Id) % CatchUpWorld::MEMBERS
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

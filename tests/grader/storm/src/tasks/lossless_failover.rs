//! Task 9: no ticket is sold twice, whichever node dies, and one node sells tickets after the storm.

mod outages;
mod stages;

use std::collections::BTreeMap;
use std::ops::Range;

use core_types::{Millis, Rng};
use design::Id;
use design::lossless_failover::{Answer, Client, Incr, LosslessFailover};

use crate::cost::{Evidence, Measured, Span};
use crate::disruption::sort_by_time;
use crate::search::Contest;
use crate::targeted::{fault, harden, isolate};
use crate::{
    Act, Context, Disruption, DisruptionMix, Figure, Judged, Limits, Lost, Members, Meter, Small, Stage,
    Timed, World,
};
use outages::OUTAGES;

/// Three replicas of one slot, and clients that buy tickets. After the storm, the owner is killed. After a
/// long storm, the node that got the first request is killed instead, whatever its role.
#[derive(Default)]
pub struct LosslessFailoverWorld {
    sales: BTreeMap<u64, Sale>,
    clients: BTreeMap<Client, Purchase>,
    /// The number of ticket requests so far.
    requests: u64,
    /// After the storm, one client per live node. Each retries at its node until it has a ticket.
    probes: Vec<(Id, Client)>,
    /// How long each probe client waited before the owner was killed.
    waits: Vec<Span>,
    /// The node that got the first request.
    first_asked: Option<Id>,
    /// The greatest ticket of a probe client before the death.
    last_ticket: u64,
    /// Whether the killed node was not the owner.
    is_replica_killed: bool,
    killed_at: Option<Millis>,
    outage: Option<Span>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
struct Sale {
    by: Id,
    to: Client,
    at: Millis,
    /// The number of its report.
    report: usize,
}

impl Sale {
    fn describe(self, ticket: u64) -> String {
        format!("{}: node {} sold ticket {ticket} to client {}", self.at, self.by, self.to)
    }
}

/// The progress of one client's purchase.
struct Purchase {
    since: Millis,
    /// The nodes to which the client was redirected.
    sent_to: Vec<Id>,
    sale: Option<Sale>,
}

const SETTLES: Millis = Millis(5000);
const NEW_OWNER: Millis = Millis(8000);
/// How long a client waits for its ticket when there are no faults.
const TIMEOUT: Millis = Millis(200);
/// By this time after its death, the owner's last messages have arrived.
const LAST_DELIVERY: Millis = Millis(6);
/// The maximum number of redirections that a client follows.
const MAX_HOPS: usize = 5;

/// The number of clients in a storm. Clients after the storm have greater numbers.
const CLIENTS: u64 = 80;
/// The numbers of the clients in a long storm. They do not overlap with those of the probe clients.
const LONG_CLIENTS: Range<Client> = 1000..1300;
/// The maximum numbers of power failures and of partial partitions in a storm.
const POWER_FAILURES: u64 = 8;
const PARTIAL_CUTS: u64 = 3;
/// The time between two bursts of clients, in a targeted storm.
const BURST: Millis = Millis(400);
/// How long each node is cut off in some targeted storms. A lean design elects another owner in this time.
const ABSENCE: Millis = Millis(1800);

/// The numbers of long storms with an [absence](long_absence), and with a [`Contest`].
const ABSENCES: u64 = LosslessFailoverWorld::MEMBERS as u64 + 1;
const CONTESTS: u64 = 2;

/// Wake-up tokens. Tokens below these are node IDs: a client should now send a request to that node.
const ALL_HAVE_TICKETS: u64 = LosslessFailoverWorld::MEMBERS as u64;
const TRY_AGAIN: u64 = ALL_HAVE_TICKETS + 1;
const RESTART: u64 = TRY_AGAIN + 1;

impl LosslessFailoverWorld {
    fn ask(&mut self, node: Id, client: Client, context: &mut Context<Incr>) {
        self.clients.insert(client, Purchase { since: context.now, sent_to: Vec::new(), sale: None });
        context.ask(node, Incr(client));
    }

    /// The node that has sold a ticket to every probe client, if there is one.
    fn owner(&self) -> Option<Id> {
        let mut sellers = self.probes.iter().map(|(_, client)| Some(self.clients[client].sale?.by));
        let first = sellers.next()??;
        sellers.all(|seller| seller == Some(first)).then_some(first)
    }

    fn check_limit(&self, ticket: u64, sale: Sale) -> Result<(), Lost> {
        let (by, requests) = (sale.by, self.requests);
        if ticket > 2 * requests {
            let seen = format!("{}: node {by} sold ticket {ticket} after only {requests} requests", sale.at);
            return Err(Lost::safe("No ticket is greater than twice the number of requests.", seen));
        }
        Ok(())
    }

    fn sell(&mut self, ticket: u64, sale: Sale) -> Result<(), Lost> {
        let Sale { by, to, .. } = sale;
        let first = *self.sales.entry(ticket).or_insert(sale);
        if (first.by, first.to) != (by, to) {
            return Err(Lost::safe(
                "No ticket is sold twice.",
                format!("{}\n{}", first.describe(ticket), sale.describe(ticket)),
            )
            .with_report(first.report));
        }
        if let Some(purchase) = self.clients.get_mut(&to) {
            purchase.sale = Some(sale);
        }
        Ok(())
    }

    /// Checks that the counter has survived the death. Only the probe clients count, because in a storm a
    /// design may sell tickets out of order.
    fn check_order(&mut self, ticket: u64, sale: Sale) -> Result<(), Lost> {
        if !self.probes.iter().any(|(_, client)| *client == sale.to) {
            return Ok(());
        }
        if self.killed_at.is_none() {
            self.last_ticket = self.last_ticket.max(ticket);
        } else if ticket < self.last_ticket {
            let earlier = self.sales[&self.last_ticket];
            let seen = format!("{}\n{}", earlier.describe(self.last_ticket), sale.describe(ticket));
            let rule = "The counter does not go back when a node dies.";
            return Err(Lost::safe(rule, seen).with_report(earlier.report));
        }
        Ok(())
    }

    fn seen(&self) -> String {
        let lines = self.probes.iter().map(|(node, client)| {
            let Purchase { sent_to, sale, .. } = &self.clients[client];
            let path: String = sent_to.iter().map(|to| format!(", was sent to node {to}")).collect();
            let end =
                sale.map_or("got no ticket".into(), |sale| format!("got a ticket from node {}", sale.by));
            format!("a client asked node {node}{path}, and {end}")
        });
        lines.collect::<Vec<_>>().join("\n")
    }
}

/// Crashes all nodes within 10 ms of each other, during a purchase. Only their disks survive.
fn power_failure(at: Millis, rng: &mut Rng) -> Vec<Timed<Incr>> {
    let crash = |member| {
        let steps = rng.below(3) as usize;
        // Some nodes restart slowly, so the others must continue without their data.
        let after = if rng.chance(60) { rng.between(2, 50) } else { rng.between(500, 2500) };
        let disruption = Disruption::Crash { member, steps, after: Millis(after) };
        Timed { at: at + Millis(rng.below(10)), act: Act::Disruption(disruption) }
    };
    (0..LosslessFailoverWorld::MEMBERS).map(crash).collect()
}

/// A partial partition: two nodes cannot reach each other, but both reach the third.
fn partial_cut(third: Id, lasts: Millis) -> Disruption {
    let [from, to] = [1, 2].map(|next| Members::one((third + next) % LosslessFailoverWorld::MEMBERS));
    Disruption::Cut { from, to, both: true, lasts }
}

/// Holds back copies of the messages of one second, and delivers them in a later phase: in the storm, soon
/// after it, or while the owner's successor is chosen. They never arrive while the first probe clients wait,
/// because those do not retry.
fn late_copies(rng: &mut Rng) -> Timed<Incr> {
    let storm = LosslessFailoverWorld::STORM;
    let at = Millis(rng.below(storm.0 / 2));
    let death = storm + SETTLES + Millis(ALL_HAVE_TICKETS * TIMEOUT.0);
    let until = if rng.chance(50) {
        Millis(rng.between(at.0, storm.0 + SETTLES.0 / 4))
    } else {
        death + Millis(rng.between(1, 1500))
    };
    fault(at, Disruption::Hold { from: Members::ALL, to: Members::ALL, lasts: Millis(1000), until })
}

/// Each node in turn restarts and is cut off, while the other two go on selling. Near the end of its absence,
/// it gets copies of all messages that were sent to it before, such as the votes of an earlier election.
fn stale_returns(rng: &mut Rng) -> Vec<Timed<Incr>> {
    let first = rng.below(LosslessFailoverWorld::MEMBERS as u64) as Id;
    let mut faults = Vec::new();
    for turn in 0..LosslessFailoverWorld::MEMBERS {
        let member = (first + turn) % LosslessFailoverWorld::MEMBERS;
        let at = Millis(1500 + turn as u64 * (ABSENCE.0 + 300));
        let until = at + Millis(rng.between(ABSENCE.0 * 3 / 4, ABSENCE.0));
        let hold = Disruption::Hold { from: Members::ALL, to: Members::one(member), lasts: at, until };
        faults.push(fault(Millis::ZERO, hold));
        faults.push(fault(at, Disruption::Crash { member, steps: 0, after: Millis(1) }));
        faults.push(isolate(member, at, ABSENCE));
    }
    faults
}

/// Each node in turn is down or isolated while the other two sell. One of those is killed afterwards, so
/// the absent node must have caught up. In the last storm, all links are cut and no client comes.
fn long_absence(absent: Id) -> Vec<Timed<Incr>> {
    let (at, lasts) = (Millis(1500), LosslessFailoverWorld::LONG_STORM);
    let mut schedule = vec![match absent {
        0 | 2 => fault(at, Disruption::Crash { member: absent, steps: 0, after: lasts }),
        1 => isolate(absent, at, lasts),
        _ => {
            return vec![fault(
                at,
                Disruption::Cut { from: Members::ALL, to: Members::ALL, both: true, lasts },
            )];
        }
    }];
    let pace = lasts.since(at).0 / (LONG_CLIENTS.end - LONG_CLIENTS.start);
    for (index, client) in LONG_CLIENTS.enumerate() {
        let act = Act::Request((absent + 1 + index % 2) % LosslessFailoverWorld::MEMBERS, Incr(client));
        schedule.push(Timed { at: at + Millis(index as u64 * pace), act });
    }
    schedule
}

/// The requests that the rivals get at the end of a [`Contest`].
fn contest_clients() -> Vec<Incr> {
    (1..=6).map(Incr).collect()
}

impl Judged for LosslessFailover {
    type World = LosslessFailoverWorld;
}

impl World for LosslessFailoverWorld {
    type Task = LosslessFailover;

    const MEMBERS: usize = 3;
    const STORM: Millis = Millis(8000);
    const CALM: Millis = Millis(SETTLES.0 + 4 * TIMEOUT.0 + NEW_OWNER.0);
    const LONG_RUNS: u64 = ABSENCES + CONTESTS + OUTAGES.len() as u64;
    const LONG_STORM: Millis = Millis(60_000);
    const FIGURES: &'static [Figure] = &[
        Figure { name: "time until a client has its ticket", unit: "ms", most: 10, reference: 5 },
        Figure { name: "time without an owner, after one has died", unit: "ms", most: 1500, reference: 767 },
    ];
    const STAGES: &'static [Stage<Self>] = stages::STAGES;
    const SEARCH: Limits = Limits {
        phase: Millis(1800),
        max_delay: Self::STORM,
        has_majorities: true,
        complete: 3,
        paused: 12,
        effort: 98,
    };
    const REQUEST_TYPES: (&str, &[&str]) = ("lossless_failover", &["Incr"]);

    fn source(Incr(client): &Incr) -> String {
        format!("Incr({client})")
    }

    fn forbids(_: Id, Incr(client): &Incr, _: &[Timed<Incr>]) -> Option<&'static str> {
        (CLIENTS + 1..=CLIENTS + TRY_AGAIN + 1)
            .contains(client)
            .then_some("clients 81 to 85 come after the storm")
    }

    fn schedule(rng: &mut Rng) -> Vec<Timed<Incr>> {
        let mix = DisruptionMix { crashes: 6, pauses: 2, cuts: 4, slow: 5, doubles: 4 };
        let mut schedule = mix.draw(Self::MEMBERS, Self::STORM, rng);
        let power_failures = rng.between(0, POWER_FAILURES);
        let pace = Self::STORM.0 / CLIENTS;
        for client in 1..=CLIENTS {
            let at = Millis((client - 1) * pace + rng.below(pace));
            let node = rng.below(Self::MEMBERS as u64) as Id;
            schedule.push(Timed { at, act: Act::Request(node, Incr(client)) });
            if rng.below(CLIENTS) < power_failures {
                schedule.extend(power_failure(at, rng));
            }
        }
        for _ in 0..rng.between(0, PARTIAL_CUTS) {
            let at = Millis(rng.below(Self::STORM.0));
            let third = rng.below(Self::MEMBERS as u64) as Id;
            schedule.push(fault(at, partial_cut(third, Millis(rng.between(500, 3000)))));
        }
        sort_by_time(&mut schedule);
        schedule
    }

    fn targeted(rng: &mut Rng) -> Vec<Timed<Incr>> {
        let mut schedule = Self::schedule(rng);
        if rng.chance(50) {
            // Clients come in bursts, so that several sales are in flight at once.
            let requests = schedule.iter_mut().filter(|timed| matches!(timed.act, Act::Request(..)));
            requests.for_each(|timed| timed.at.0 -= timed.at.0 % BURST.0);
        }
        if rng.chance(35) {
            let mut schedule = harden(schedule, 0..Self::MEMBERS, Self::STORM, rng);
            schedule.push(late_copies(rng));
            sort_by_time(&mut schedule);
            return schedule;
        }
        schedule.retain(|timed| matches!(timed.act, Act::Request(..)));
        if rng.chance(30) {
            schedule.extend(stale_returns(rng));
            sort_by_time(&mut schedule);
            return schedule;
        }
        // From the start, two nodes are partitioned from each other, and the third node keeps crashing.
        let (member, lasts) = (rng.below(Self::MEMBERS as u64) as Id, Self::STORM);
        let faults = [partial_cut(member, lasts), Disruption::CrashRepeatedly { member, lasts }];
        faults.into_iter().map(|disruption| fault(Millis::ZERO, disruption)).chain(schedule).collect()
    }

    fn long(number: u64, rng: &mut Rng) -> Vec<Timed<Incr>> {
        match number.checked_sub(ABSENCES) {
            None => long_absence(number as Id),
            Some(index @ ..CONTESTS) => {
                Contest::long::<Self>(index == 1).schedule::<Self, _>(contest_clients(), rng)
            }
            Some(index) => OUTAGES[(index - CONTESTS) as usize % OUTAGES.len()].schedule(rng),
        }
    }

    /// Most are [contests](Contest), which are run only once. In the others, clients ask the nodes in turn,
    /// so any three of them reach all nodes.
    fn small(rng: &mut Rng) -> Small<Incr> {
        if rng.chance(Contest::SHARE) {
            let schedule = Contest::random::<Self>(rng).short_schedule::<Self, _>(contest_clients(), rng);
            return Small { schedule, faulty: Members::ALL };
        }
        let pace = rng.between(150, 300);
        let ask = |client: Client| Timed {
            at: Millis(client * pace),
            act: Act::Request(client as Id % Self::MEMBERS, Incr(client)),
        };
        let mut schedule: Vec<_> = (1..Self::STORM.0 / pace).map(ask).collect();
        if rng.chance(25) {
            // Two owners compete for the third node.
            schedule
                .push(fault(Millis::ZERO, partial_cut(rng.below(Self::MEMBERS as u64) as Id, Millis(4000))));
        } else if rng.chance(10) {
            schedule.push(late_copies(rng));
        }
        if rng.chance(20) {
            // Each client repeats its request at once, so that two sales are in flight together.
            let repeated: Vec<_> =
                schedule.iter().filter(|timed| timed.request().is_some()).cloned().collect();
            schedule.extend(repeated);
        }
        sort_by_time(&mut schedule);
        Small { schedule, faulty: Members::ALL }
    }

    fn asked(&mut self, node: Id, Incr(client): &Incr, context: &mut Context<Incr>) {
        if context.now < context.storm_end {
            self.first_asked.get_or_insert(node);
        }
        self.requests += 1;
        let new = Purchase { since: context.now, sent_to: Vec::new(), sale: None };
        self.clients.entry(*client).or_insert(new);
    }

    fn reported(&mut self, by: Id, answer: Answer, context: &mut Context<Incr>) -> Result<(), Lost> {
        match answer {
            Answer::Ticket(to, ticket) => {
                let sale = Sale { by, to, at: context.now, report: context.reports };
                // An aimed storm has so few requests that one collision may skip more numbers than that.
                if !context.is_aimed {
                    self.check_limit(ticket, sale)?;
                }
                self.sell(ticket, sale)?;
                self.check_order(ticket, sale)?;
                if let (Some(killed_at), Some(_)) = (self.killed_at, self.owner()) {
                    self.outage = Some(Span::new(killed_at, context.now).ended_by(context.reports));
                    context.finish();
                }
            }
            Answer::Moved(client, to) => {
                let purchase =
                    self.clients.get_mut(&client).filter(|purchase| purchase.sent_to.len() < MAX_HOPS);
                if let Some(purchase) = purchase
                    && to < Self::MEMBERS
                {
                    purchase.sent_to.push(to);
                    // A redirected request does not count as a new one.
                    self.requests -= 1;
                    context.ask(to, Incr(client));
                }
            }
        }
        Ok(())
    }

    fn calm(&mut self, context: &mut Context<Incr>) {
        for token in 0..=ALL_HAVE_TICKETS {
            context.wake(SETTLES + Millis(token * TIMEOUT.0), token);
        }
    }

    fn woken(&mut self, token: u64, context: &mut Context<Incr>) -> Result<(), Lost> {
        match token {
            ALL_HAVE_TICKETS => {
                let Some(owner) = self.owner() else {
                    let promise =
                        "Once the faults have stopped, one node owns the slot, and all clients find it.";
                    return Err(Lost::live(promise, self.seen()));
                };
                for (_, client) in &self.probes {
                    if let Purchase { since, sale: Some(sale), .. } = self.clients[client] {
                        self.waits.push(Span::new(since, sale.at).ended_by(sale.report));
                    }
                }
                let victim =
                    self.first_asked.filter(|_| context.storm_end == Self::LONG_STORM).unwrap_or(owner);
                self.is_replica_killed = victim != owner;
                let role = if self.is_replica_killed { "a replica" } else { "the owner" };
                context.note(format!("now {role} crashes permanently"));
                context.kill(victim);
                self.killed_at = Some(context.now);
                let others = (0..Self::MEMBERS).filter(|node| *node != victim);
                if context.is_aimed && context.rng.chance(50) {
                    context.wake(LAST_DELIVERY, RESTART);
                }
                self.probes = others.zip(CLIENTS + TRY_AGAIN..).collect();
                return self.woken(TRY_AGAIN, context);
            }
            // The others must take over without ever hearing from the owner.
            RESTART => self.probes.iter().for_each(|(node, _)| context.restart(*node)),
            TRY_AGAIN => {
                for (node, client) in self.probes.clone() {
                    self.ask(node, client, context);
                }
                // Back off, so that the trace does not show hundreds of retries.
                let outage = context.now.since(self.killed_at.unwrap_or(context.now));
                context.wake(Millis(20 + outage.0 / 8), TRY_AGAIN);
            }
            node => {
                let (node, client) = (node as Id, CLIENTS + 1 + node);
                self.probes.push((node, client));
                self.ask(node, client, context);
            }
        }
        Ok(())
    }

    fn end(&self, _: &Context<Incr>) -> Result<(), Lost> {
        match self.outage {
            Some(_) => Ok(()),
            None if self.is_replica_killed => Err(Lost::live(
                "When a replica has died, the other two nodes still sell tickets.",
                self.seen(),
            )),
            None => Err(Lost::live("When the owner has died, another soon takes over.", self.seen())),
        }
    }

    fn figures(&self, _: &Meter) -> Vec<u64> {
        let waited: u64 = self.waits.iter().map(|span| span.length().0).sum();
        vec![waited / self.waits.len().max(1) as u64, self.outage.map_or(0, |outage| outage.length().0)]
    }

    fn evidence(&self, figure: usize) -> Evidence {
        if figure == 0 {
            return Measured::Waits(self.waits.clone())
                .with("after the storm, one client asks each node; the slowest is shown");
        }
        let outage = self.outage.unwrap_or_default();
        let (killed, served) = (outage.start, outage.end);
        Measured::Waits(vec![outage])
            .with(format!("the owner died at {killed}; all clients had tickets again at {served}"))
    }
}

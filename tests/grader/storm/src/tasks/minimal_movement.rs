//! Task 6: servers of different sizes join and leave, and each has its share of the keys.

mod balance;
mod long;
mod pool;
mod stages;

use std::collections::BTreeMap;

use core_types::{Millis, Rng};
use design::Id;
use design::minimal_movement::{KEYS, KeyPlacement, MinimalMovement, Server};

use crate::cost::{Evidence, Measured, Span};
use crate::disruption::sort_by_time;
use crate::targeted::{fault, harden};
use crate::{
    Act, Context, Disruption, DisruptionMix, Figure, Judged, Limits, Lost, Members, Meter, Small, Stage,
    Timed, World,
};
use balance::{Quiet, count_keys, explain_share, share};
use pool::Pool;

/// Clients that learn of changes at different times. After the storm, they must agree after each change.
///
/// Their reports are checked only when a change has had time to settle, because a design may move its keys
/// in several steps.
#[derive(Default)]
pub struct MinimalMovementWorld {
    /// Each client's mapping of keys to servers.
    places: [Option<KeyPlacement>; MinimalMovementWorld::MEMBERS],
    /// The number of each client's last report.
    last_report: [usize; MinimalMovementWorld::MEMBERS],
    /// Which clients have reported and then crashed, and have not reported since.
    is_report_erased: [bool; MinimalMovementWorld::MEMBERS],
    /// Each server's greatest share in any list that a client has received.
    max_share: BTreeMap<u64, u64>,
    pool: Pool,
    /// The number of reports before the current list was sent out.
    reports_before_list: usize,
    /// The settled state after each change.
    quiet: Vec<Quiet>,
    /// When the storm ended.
    calm_at: Millis,
}

/// The maximum delay, in milliseconds, until a client learns of a change.
const LATE: u64 = 300;
/// The time between two changes.
const QUIET: Millis = Millis(1000);
const CHANGES: usize = 2;

const NO_OVERLOAD: &str = "No client overloads a server with more than twice its share of the keys.";
const BALANCED: &str = "Soon after a change, each server has between a quarter of its share and twice that.";
const SAME: &str = "Soon after a change, all clients send a key to the same server, and that server exists.";

impl Judged for MinimalMovement {
    type World = MinimalMovementWorld;
}

impl World for MinimalMovementWorld {
    type Task = MinimalMovement;

    const MEMBERS: usize = 2;
    const STORM: Millis = Millis(2000);
    const CALM: Millis = Millis(QUIET.0 * (CHANGES as u64 + 1) + 1);
    const LONG_RUNS: u64 = long::STORMS.len() as u64;
    const LONG_STORM: Millis = Millis(30_000);
    // The second figure varies with the hash values, between 5 and 15 for a good design.
    const FIGURES: &'static [Figure] = &[
        Figure { name: "keys moved needlessly, per 100 that had to move", unit: "", most: 20, reference: 8 },
        Figure {
            name: "excess keys on the fullest server, in % of its share",
            unit: "",
            most: 25,
            reference: 5,
        },
    ];
    const NEEDS_NO_ALARM_OR_MESSAGE: bool = true;
    const STAGES: &'static [Stage<Self>] = stages::STAGES;
    const SEARCH: Limits = Limits {
        phase: Millis(500),
        // A held message can also arrive during the changes that follow the storm.
        max_delay: Millis(Self::STORM.0 + Self::CALM.0),
        has_majorities: false,
        complete: 100,
        paused: 12,
        effort: 45,
    };
    const REQUEST_TYPES: (&str, &[&str]) = ("minimal_movement", &["Server"]);

    fn name(member: Id) -> String {
        format!("client {member}")
    }

    fn source(servers: &Vec<Server>) -> String {
        let servers =
            servers.iter().map(|Server { id, size }| format!("Server {{ id: {id}, size: {size} }}"));
        format!("vec![{}]", servers.collect::<Vec<_>>().join(", "))
    }

    fn forbids(_: Id, servers: &Vec<Server>, _: &[Timed<Vec<Server>>]) -> Option<&'static str> {
        let is_valid = |(index, server): (usize, &Server)| {
            (1..=8).contains(&server.size) && servers[..index].iter().all(|other| other.id != server.id)
        };
        (!(1..=20).contains(&servers.len()) || !servers.iter().enumerate().all(is_valid))
            .then_some("a list has 1 to 20 servers, each with its own `id` and a `size` from 1 to 8")
    }

    fn schedule(rng: &mut Rng) -> Vec<Timed<Vec<Server>>> {
        let mix = DisruptionMix { crashes: 4, pauses: 2, cuts: 3, slow: 3, doubles: 2 };
        let mut storm = mix.draw(Self::MEMBERS, Self::STORM, rng);
        let mut pool = Pool::new(rng);
        for _ in 0..rng.between(1, 2) {
            let at = rng.below(Self::STORM.0 - LATE);
            for client in 0..Self::MEMBERS {
                if rng.chance(70) {
                    let at = Millis(at + rng.below(LATE));
                    storm.push(Timed { at, act: Act::Request(client, pool.list(rng)) });
                }
            }
            pool.change(rng);
        }
        storm
    }

    fn targeted(rng: &mut Rng) -> Vec<Timed<Vec<Server>>> {
        if rng.chance(40) {
            return harden(Self::schedule(rng), 0..Self::MEMBERS, Self::STORM, rng);
        }
        faults_after_last_change(rng)
    }

    fn long(number: u64, rng: &mut Rng) -> Vec<Timed<Vec<Server>>> {
        long::STORMS[number as usize % long::STORMS.len()](rng)
    }

    /// Two or three lists, of which one may repeat the one before. Either client may miss any of them.
    fn small(rng: &mut Rng) -> Small<Vec<Server>> {
        let mut schedule = Vec::new();
        let mut pool = Pool::new(rng);
        for round in 0..rng.between(2, 3) {
            for client in 0..Self::MEMBERS {
                if rng.chance(85) {
                    let at = Millis(round * LATE + rng.between(1, LATE / 2));
                    schedule.push(Timed { at, act: Act::Request(client, pool.list(rng)) });
                }
            }
            if rng.chance(80) {
                pool.change(rng);
            }
        }
        Small { schedule, faulty: Members::ALL }
    }

    /// Records the servers' shares. In a storm without costs it also follows the pool, so that the changes
    /// after the storm can continue from there. Any other storm continues only from a list of equal servers,
    /// with which a stage tests a design that ignores sizes.
    fn asked(&mut self, _: Id, servers: &Vec<Server>, context: &mut Context<Vec<Server>>) {
        for server in servers {
            let max_share = self.max_share.entry(server.id).or_default();
            *max_share = share(servers, server.id).max(*max_share);
        }
        if context.now >= context.storm_end {
            return;
        }
        if context.is_targeted {
            self.pool.follow(servers);
        } else {
            self.pool = Pool::uniform(servers).unwrap_or_default();
        }
    }

    fn reported(
        &mut self,
        by: Id,
        places: KeyPlacement,
        context: &mut Context<Vec<Server>>,
    ) -> Result<(), Lost> {
        self.places[by] = Some(places);
        self.last_report[by] = context.reports;
        self.is_report_erased[by] = false;
        Ok(())
    }

    fn crashed(&mut self, member: Id, _: &mut Context<Vec<Server>>) {
        self.is_report_erased[member] |= self.places[member].is_some();
        self.places[member] = None;
    }

    fn calm(&mut self, context: &mut Context<Vec<Server>>) {
        self.calm_at = context.now;
        // A new list makes any design start afresh, which hides what it has lost in the storm. So the clients
        // often get the storm's last list again.
        let repeats_list =
            !context.is_targeted || context.storm_end == Self::LONG_STORM || context.rng.chance(70);
        if self.pool.servers.is_empty() || !repeats_list {
            self.pool = Pool::new(&mut context.rng);
            if context.is_targeted {
                // Most servers leave at once, and the pool grows again from one or two.
                self.pool.servers.truncate(context.rng.between(1, 2) as usize);
            }
        }
        self.spread(context);
    }

    /// Token 0 checks the settled state. Token `n` sends the server list to client `n - 1`.
    fn woken(&mut self, token: u64, context: &mut Context<Vec<Server>>) -> Result<(), Lost> {
        if let Some(client) = token.checked_sub(1) {
            let servers = self.pool.list(&mut context.rng);
            context.ask(client as Id, servers);
            return Ok(());
        }
        self.check_overload()?;
        let quiet = Quiet { servers: self.pool.servers.clone(), places: self.agreed()? };
        self.check_balance(&quiet)?;
        self.quiet.push(quiet);
        if self.quiet.len() <= CHANGES {
            self.pool.change(&mut context.rng);
            self.spread(context);
        }
        Ok(())
    }

    fn figures(&self, _: &Meter) -> Vec<u64> {
        let changes = || self.quiet.iter().zip(self.quiet.iter().skip(1));
        let moved: u64 = changes().map(|(before, after)| before.moved(after).len() as u64).sum();
        let needed: u64 = changes().map(|(before, after)| before.needed(after)).sum();
        let over: u64 = self.quiet.iter().map(|quiet| quiet.fullest().saturating_sub(100)).sum();
        vec![moved.saturating_sub(needed) * 100 / needed.max(1), over / self.quiet.len().max(1) as u64]
    }

    fn evidence(&self, figure: usize) -> Evidence {
        // The settled state with index `n` is reached between `at(n)` and `at(n + 1)`.
        let at = |index: usize| self.calm_at + Millis(QUIET.0 * index as u64);
        let (first, last, finding) = if figure == 0 {
            let needless = |index: &usize| {
                let (before, after) = (&self.quiet[index - 1], &self.quiet[*index]);
                (before.moved(after).len() as u64).saturating_sub(before.needed(after))
            };
            let worst = (1..=CHANGES).max_by_key(needless).unwrap_or(1);
            (worst - 1, worst, self.quiet[worst - 1].describe(&self.quiet[worst]))
        } else {
            let worst = (0..=CHANGES).max_by_key(|index| self.quiet[*index].fullest()).unwrap_or(0);
            (worst, worst, self.quiet[worst].describe_load())
        };
        Measured::Reports(Span::new(at(first), at(last + 1)).of(0)).with(finding)
    }
}

impl MinimalMovementWorld {
    /// Sends the server list to each client after a random delay, and schedules the check.
    fn spread(&mut self, context: &mut Context<Vec<Server>>) {
        self.reports_before_list = context.reports;
        for client in 1..=Self::MEMBERS as u64 {
            let late = Millis(context.rng.below(LATE));
            context.wake(late, client);
        }
        context.wake(QUIET, 0);
    }

    /// Checks that no client sends a server more than twice the greatest share that it has ever had. The
    /// current share would also blame a client that has not reacted to a change yet, which is a matter of
    /// liveness.
    fn check_overload(&self) -> Result<(), Lost> {
        for (client, places) in self.places.iter().enumerate() {
            let Some(places) = places else { continue };
            for server in &self.pool.servers {
                let keys = count_keys(places, server.id);
                if self.max_share.get(&server.id).is_some_and(|share| keys > 2 * share) {
                    let seen = format!(
                        "{} sends {keys} of {KEYS} keys to {server:?}\n{}",
                        Self::name(client),
                        explain_share(&self.pool.servers, server.id)
                    );
                    let lost = Lost::safe(NO_OVERLOAD, seen).about([client]);
                    return Err(lost.with_report(self.last_report[client]));
                }
            }
        }
        Ok(())
    }

    /// Checks that the keys have moved to where the current shares require them.
    ///
    /// This is a deadline, and so a matter of liveness, even if the clients have reported since the change. A
    /// design may move its keys in several steps, and no report says that it is the last one. The load was
    /// allowed under an earlier list, or [`Self::check_overload`] would have ended the run.
    fn check_balance(&self, quiet: &Quiet) -> Result<(), Lost> {
        let Some(server) = quiet.unbalanced() else { return Ok(()) };
        let keys = count_keys(&quiet.places, server.id);
        let is_overloaded = keys > 2 * share(&quiet.servers, server.id);

        let limit = if is_overloaded { "more than twice" } else { "less than a quarter of" };
        let mut seen = vec![
            format!("both clients send {keys} of {KEYS} keys to {server:?}, {limit} its share"),
            explain_share(&quiet.servers, server.id),
        ];
        seen.push(match self.last_report.iter().position(|report| *report < self.reports_before_list) {
            Some(client) => format!("{} has not reported since the latest list was sent", Self::name(client)),
            None => "both have reported since the latest list was sent, but their placement is uneven".into(),
        });
        if is_overloaded && let Some(earlier) = self.max_share.get(&server.id) {
            seen.push(format!(
                "this counts as not live, rather than unsafe, because its share was once {earlier}"
            ));
        }
        Err(Lost::live(BALANCED, seen.join("\n")).about([0]).with_report(self.last_report[0]))
    }

    /// Checks that all clients agree, and returns their mapping.
    fn agreed(&self) -> Result<KeyPlacement, Lost> {
        let mut all = Vec::new();
        for (client, places) in self.places.iter().enumerate() {
            let name = Self::name(client);
            let lost = |seen: String| Lost::live(SAME, seen).about([client]);
            if self.is_report_erased[client] {
                return Err(lost(format!(
                    "{name} reported where it sends the keys before it crashed, but not since\n\
                     a crash erases a report, so it must be repeated after the restart"
                )));
            }
            let Some(KeyPlacement(places)) = places else {
                return Err(lost(format!("{name} has not said where it sends the keys")));
            };
            let lost = |seen| lost(seen).with_report(self.last_report[client]);
            if places.len() as u64 != KEYS {
                return Err(lost(format!(
                    "{name} has reported servers for {} keys, but there are {KEYS}",
                    places.len()
                )));
            }
            let is_there = |id: &u64| self.pool.servers.iter().any(|server| server.id == *id);
            if let Some(key) = places.iter().position(|id| !is_there(id)) {
                return Err(lost(format!(
                    "{name} sends key {key} to s{}, which does not exist",
                    places[key]
                )));
            }
            all.push(places);
        }
        for (client, places) in all.iter().enumerate() {
            let differ = (0..places.len()).filter(|key| places[*key] != all[0][*key]);
            if let Some(key) = differ.clone().next() {
                let (first, name) = (Self::name(0), Self::name(client));
                let seen = format!(
                    "{first} sends key {key} to s{}, and {name} sends it to s{}\nthe clients disagree on {} of {KEYS} keys",
                    all[0][key],
                    places[key],
                    differ.count()
                );
                let lost = Lost::live(SAME, seen).about([0, client]);
                return Err(lost.with_report(self.last_report[0]).with_report(self.last_report[client]));
            }
        }
        Ok(KeyPlacement(all[0].clone()))
    }
}

/// The clients get a few lists without any fault. Then their messages about the last one may be lost, they
/// may restart, and their earlier messages may arrive again. No later change repairs the damage.
fn faults_after_last_change(rng: &mut Rng) -> Vec<Timed<Vec<Server>>> {
    let Small { schedule: mut storm, .. } = MinimalMovementWorld::small(rng);
    let last_list = storm.iter().map(|timed| timed.at).max().unwrap_or_default();
    let last_round = Millis(last_list.0 - last_list.0 % LATE);
    let (from, to, end) = (Members::ALL, Members::ALL, MinimalMovementWorld::STORM);
    if rng.chance(50) {
        storm.push(fault(last_round, Disruption::Cut { from, to, both: true, lasts: end }));
    }
    for member in 0..MinimalMovementWorld::MEMBERS {
        if rng.chance(50) {
            let at = last_list + Millis(rng.between(1, LATE));
            storm.push(fault(at, Disruption::Crash { member, steps: 0, after: Millis(1) }));
        }
    }
    if rng.chance(75) {
        let until = Millis(rng.between(last_list.0 + 2 * LATE, end.0));
        storm.push(fault(Millis::ZERO, Disruption::Hold { from, to, lasts: last_round, until }));
    }
    sort_by_time(&mut storm);
    storm
}

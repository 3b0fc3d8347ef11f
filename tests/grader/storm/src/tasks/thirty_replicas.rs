//! Task 3: every replica gets all writes, although each node has bandwidth for only a few replicas.

mod long_storms;
mod stages;

use core_types::{Millis, Rng};
use design::Id;
use design::thirty_replicas::{MASTER, ThirtyReplicas, Write};

use crate::cost::{Evidence, Measured, Span};
use crate::targeted::harden;
use crate::{
    Act, Context, Disruption, DisruptionMix, Figure, Judged, Limits, Lost, Members, Meter, Small, Stage,
    Timed, World,
};

/// A master and thirty replicas. After the storm, the replica that sends the most is killed.
#[derive(Default)]
pub struct ThirtyReplicasWorld {
    /// The clients' writes that the master has not added yet.
    pending: Vec<Written>,
    /// The master's writes.
    history: Vec<Written>,
    /// How many of those writes each member has.
    copies: [usize; ThirtyReplicasWorld::MEMBERS],
    /// For each member, the numbers of the reports with which it added them.
    added: [Vec<usize>; ThirtyReplicasWorld::MEMBERS],
    /// For each member, how many writes it had reported when a crash last emptied its copy.
    erased: [usize; ThirtyReplicasWorld::MEMBERS],
    /// Whether each member has saved anything.
    has_saved: [bool; ThirtyReplicasWorld::MEMBERS],
    /// Writes since the storm.
    calm_writes: u32,
    /// The time of the last write after the storm, or else the end of the storm.
    since: Millis,
    /// The bytes that each member had sent by the end of the storm.
    carried: Vec<u64>,
    /// If the storm ends under load, clients keep writing until every replica has this many writes.
    awaited: Option<usize>,
}

struct Written {
    write: Write,
    /// When the client wrote it.
    at: Millis,
    /// When the write last reached a member.
    last: Millis,
    /// The last member that received the write.
    by: Id,
    /// The number of that member's report.
    report: usize,
    /// How many writes there were since the storm, this one included.
    calm: u32,
}

/// The time between two writes when the storm is over.
const PAUSE: Millis = Millis(100);
/// How many writes are measured before a replica dies, and again after that.
const MEASURED: u32 = 3;
/// How long the replicas have to get everything when there are no new writes.
const SOON: Millis = Millis(1500);
/// The same while clients keep writing.
const SOON_UNDER_LOAD: Millis = Millis(3000);

const COPY: &str = "A replica's copy is what the master has, from the first write on and without a gap.";
const ACCEPTS: &str = "The master adds every write of a client.";

impl Judged for ThirtyReplicas {
    type World = ThirtyReplicasWorld;
}

impl World for ThirtyReplicasWorld {
    type Task = ThirtyReplicas;

    const MEMBERS: usize = 31;
    const STORM: Millis = Millis(1000);
    const CALM: Millis = Millis(2 * (SOON.0 + MEASURED as u64 * PAUSE.0 + PAUSE.0));
    const TARGETED_CALM: Millis = Millis(Self::CALM.0 + SOON_UNDER_LOAD.0);
    const LONG_RUNS: u64 = long_storms::STORMS.len() as u64;
    const LONG_STORM: Millis = long_storms::LENGTH;
    const LINE: Option<u64> = Some(5);
    const FIGURES: &'static [Figure] = &[
        Figure { name: "slowest write without faults", unit: "ms", most: 200, reference: 96 },
        Figure { name: "slowest write when a middle node dies", unit: "ms", most: 700, reference: 309 },
    ];
    const STAGES: &'static [Stage<Self>] = stages::STAGES;
    const SEARCH: Limits = Limits {
        phase: Millis(300),
        max_delay: Self::STORM,
        has_majorities: false,
        complete: 100,
        paused: 12,
        effort: 66,
    };
    const NEVER_CRASHES: Option<Id> = Some(MASTER);
    const REQUEST_TYPES: (&str, &[&str]) = ("thirty_replicas", &["Write"]);

    fn name(member: Id) -> String {
        if member == MASTER { "master".into() } else { format!("node {member}") }
    }

    fn source(write: &Write) -> String {
        format!("Write::new({})", format!("{write:?}").trim_start_matches('w'))
    }

    fn forbids(member: Id, write: &Write, earlier: &[Timed<Write>]) -> Option<&'static str> {
        if member != MASTER {
            return Some("clients write only to \"master\"");
        }
        (is_reserved(*write) || earlier.iter().any(|timed| timed.request() == Some(write)))
            .then_some("each write has its own number, and 101 to 106 are used after the storm")
    }

    fn schedule(rng: &mut Rng) -> Vec<Timed<Write>> {
        let mix = DisruptionMix { crashes: 12, pauses: 4, cuts: 6, slow: 6, doubles: 4 };
        let mut storm = mix.draw(Self::MEMBERS, Self::STORM, rng);
        // Master failures belong to other tasks.
        storm.retain(|timed| match timed.act {
            Act::Disruption(Disruption::Crash { member, .. } | Disruption::Pause { member, .. }) => {
                member != MASTER
            }
            _ => true,
        });
        let mut times: Vec<u64> = (0..8).map(|_| rng.below(Self::STORM.0)).collect();
        times.sort_unstable();
        for (at, number) in times.into_iter().zip(1..) {
            storm.push(Timed { at: Millis(at), act: Act::Request(MASTER, Write::new(number)) });
        }
        storm
    }

    fn targeted(rng: &mut Rng) -> Vec<Timed<Write>> {
        harden(Self::schedule(rng), MASTER + 1..Self::MEMBERS, Self::STORM, rng)
    }

    fn long(number: u64, _: &mut Rng) -> Vec<Timed<Write>> {
        long_storms::STORMS[(number % Self::LONG_RUNS) as usize]()
    }

    /// A few writes, or writes without a break.
    fn small(rng: &mut Rng) -> Small<Write> {
        let write = |number| {
            let at = Millis(PAUSE.0 * u64::from(number));
            Timed { at, act: Act::Request(MASTER, Write::new(number)) }
        };
        let count = if rng.chance(50) { Self::STORM.0 / PAUSE.0 } else { rng.between(1, 5) };
        let schedule = (1..=count as u32).map(write).collect();
        Small { schedule, faulty: Members::one(MASTER).others() }
    }

    fn asked(&mut self, by: Id, write: &Write, context: &mut Context<Write>) {
        let at = context.now;
        // A write at the very end of the storm means that the clients do not stop. No random storm has one.
        if at == context.storm_end {
            self.awaited = Some(self.history.len());
        }
        self.pending.push(Written { write: *write, at, last: at, by, report: 0, calm: self.calm_writes });
    }

    fn reported(&mut self, by: Id, write: Write, context: &mut Context<Write>) -> Result<(), Lost> {
        let now = context.now;
        let index = self.copies[by];
        // A long storm has hundreds of writes, so search for this one only if it is not the expected one.
        let known = match self.history.get(index) {
            Some(next) if next.write == write => Some(index),
            _ => self.history.iter().position(|written| written.write == write),
        };
        if let Some(earlier) = known.and_then(|known| self.added[by].get(known)) {
            return Err(Lost::safe(COPY, format!("{} adds {write:?} for the second time", Self::name(by)))
                .about([by])
                .with_report(*earlier));
        }
        if by == MASTER {
            let Some(asked) = self.pending.iter().position(|written| written.write == write) else {
                let seen = format!("the master adds {write:?}, which no client has written");
                return Err(Lost::safe("Only clients create writes.", seen).about([MASTER]));
            };
            self.history.push(self.pending.remove(asked));
        } else if known != Some(index) {
            return Err(Lost::safe(COPY, self.gap(by, write) + &self.erased_reports(by)).about([by]));
        }
        (self.history[index].last, self.history[index].by) = (now, by);
        self.history[index].report = context.reports;
        self.copies[by] += 1;
        self.added[by].push(context.reports);
        Ok(())
    }

    fn saved(&mut self, member: Id, _: &[u8]) {
        self.has_saved[member] = true;
    }

    fn crashed(&mut self, member: Id, _: &mut Context<Write>) {
        if self.copies[member] > 0 {
            self.erased[member] = std::mem::take(&mut self.copies[member]);
        }
        self.added[member].clear();
    }

    fn calm(&mut self, context: &mut Context<Write>) {
        self.carried = context.lines.iter().map(|line| line.bytes).collect();
        self.since = context.now;
        let is_busy = self.history.last().is_some_and(|last| context.now.since(last.at) <= PAUSE);
        self.awaited = (context.is_aimed && is_busy).then_some(self.history.len());
        context.wake(PAUSE, 0);
    }

    fn woken(&mut self, _: u64, context: &mut Context<Write>) -> Result<(), Lost> {
        if let Some(awaited) = self.awaited {
            return self.keep_writing(awaited, context);
        }
        let is_last = self.calm_writes == 2 * MEASURED;
        if (self.calm_writes == 0 || is_last)
            && let Err(lost) = self.complete(context)
        {
            context.wake(PAUSE, 0);
            return if context.now.since(self.since) < SOON { Ok(()) } else { Err(lost) };
        }
        if is_last {
            context.finish();
            return Ok(());
        }
        if self.calm_writes == MEASURED {
            let sent = |member: &Id| context.lines[*member].bytes - self.carried[*member];
            let busiest = (MASTER + 1..Self::MEMBERS).max_by_key(sent).unwrap_or_default();
            context.note(format!("now {}, one of the busiest, crashes permanently", Self::name(busiest)));
            context.kill(busiest);
        }
        self.calm_writes += 1;
        self.since = context.now;
        context.ask(MASTER, Write::new(100 + self.calm_writes));
        context.wake(PAUSE, 0);
        Ok(())
    }

    fn figures(&self, _: &Meter) -> Vec<u64> {
        let took = |figure| self.slowest(figure).map_or(0, |written| written.last.since(written.at).0);
        vec![took(0), took(1)]
    }

    fn evidence(&self, figure: usize) -> Evidence {
        let Some(Written { write, at, last, by, report, .. }) = self.slowest(figure) else {
            return Measured::Waits(Vec::new()).with("");
        };
        let name = Self::name(*by);
        Measured::Waits(vec![Span::new(*at, *last).ended_by(*report)])
            .with(format!("{write:?} was written at {at}; the last to get it was {name}, at {last}"))
    }
}

impl ThirtyReplicasWorld {
    /// The slowest measured write before a replica dies (figure 0), or after that (figure 1).
    fn slowest(&self, figure: usize) -> Option<&Written> {
        let first = 1 + figure as u32 * MEASURED;
        let writes = self.history.iter().filter(|written| (first..first + MEASURED).contains(&written.calm));
        writes.max_by_key(|written| written.last.since(written.at))
    }

    /// Lines for the verdict, if the member has reported writes, then crashed, and added none since.
    fn erased_reports(&self, member: Id) -> String {
        if self.copies[member] > 0 || self.erased[member] == 0 {
            return String::new();
        }

        // The judge cannot read a save, so it does not know whether the writes are in it.
        let consequence = if self.has_saved[member] {
            "it must load or fetch every write after a restart, and report it again"
        } else {
            "it has saved nothing, so it must fetch every write from another node"
        };
        let (name, first) = (Self::name(member), self.history[0].write);
        format!("\n{name} had {first:?}, but a crash has emptied its copy\n{consequence}")
    }

    /// Writes once more, unless every replica has the `awaited` writes.
    fn keep_writing(&mut self, awaited: usize, context: &mut Context<Write>) -> Result<(), Lost> {
        context.wake(PAUSE, 0);
        let Some(behind) = self.copies.iter().position(|has| *has < awaited) else {
            (self.awaited, self.since) = (None, context.now);
            return Ok(());
        };
        let (waited, all) = (context.now.since(self.since), self.history.len());
        if waited >= SOON_UNDER_LOAD {
            let (name, has) = (Self::name(behind), self.copies[behind]);
            let seen = format!("{waited} after the storm, the master has {all} writes, and {name} has {has}")
                + &self.erased_reports(behind);
            return Err(Lost::live("A replica catches up while clients keep writing.", seen).about([behind]));
        }
        context.ask(MASTER, self.unused_write());
        Ok(())
    }

    /// A write that differs from all earlier ones, and from those that are measured later.
    fn unused_write(&self) -> Write {
        let written = || self.history.iter().chain(&self.pending);
        // Shrinking removes writes, so skip all numbers that a small storm may have used.
        let mut number = (Self::STORM.0 / PAUSE.0) as u32 + written().count() as u32;
        loop {
            number += 1;
            let write = Write::new(number);
            if !is_reserved(write) && written().all(|written| written.write != write) {
                return write;
            }
        }
    }

    /// Explains why this write is not the member's next one.
    fn gap(&self, member: Id, write: Write) -> String {
        let name = Self::name(member);
        match self.history.get(self.copies[member]) {
            Some(next) => {
                format!("{name} adds {write:?}, but {:?} comes before that and is missing", next.write)
            }
            None => format!("{name} adds {write:?}, which the master does not have"),
        }
    }

    /// Checks that every running replica has all of the master's writes.
    fn complete(&self, context: &Context<Write>) -> Result<(), Lost> {
        let promise = match self.calm_writes {
            0 => "Once the faults have stopped, every replica soon has everything.",
            _ => "When a replica has died, all others still get everything, and soon.",
        };
        let all = self.history.len();
        let has = |member: &Id| self.copies[*member];
        if let Some(Written { write, at, .. }) = self.pending.first() {
            let seen =
                format!("a client wrote {write:?} at {at}, and the master has not added it to its copy");
            return Err(Lost::live(ACCEPTS, seen).about([MASTER]));
        }
        let replicas = MASTER + 1..Self::MEMBERS;
        let behind: Vec<Id> = replicas.filter(|member| context.up[*member] && has(member) < all).collect();
        let Some(first) = behind.iter().copied().min_by_key(has) else { return Ok(()) };
        let mut seen =
            format!("the master has {all} writes, {} has {} of them", Self::name(first), has(&first));
        seen += &self.erased_reports(first);
        if context.meter.messages == 0 {
            seen += "\nno node has sent a message";
        }
        if behind.len() > 1 {
            seen += &format!("\n{} replicas are behind", behind.len());
        }
        let waits = |member: &Id| context.lines[*member].busy.since(context.now);
        if let Some(busiest) = (0..Self::MEMBERS).max_by_key(waits).filter(|member| waits(member) > PAUSE) {
            seen += &format!(
                "\n{} has too much to send: its link is busy for another {}",
                Self::name(busiest),
                waits(&busiest)
            );
        }
        Err(Lost::live(promise, seen).about([first]))
    }
}

/// Whether the world uses this write after the storm.
fn is_reserved(write: Write) -> bool {
    (101..=100 + 2 * MEASURED).any(|number| Write::new(number) == write)
}

//! Task 4: a dead master is detected in time, and a slow one is not reported as dead.

mod long_storms;
mod stages;

use core_types::{Millis, Rng};
use design::failure_detection::{FailureDetection, MASTER, Master};
use design::{Id, Task};

use crate::cost::{Evidence, Measured, Span};
use crate::disruption::sort_by_time;
use crate::targeted::fault;
use crate::{
    Act, Context, Disruption, Figure, Judged, Limits, Lost, Members, Meter, Small, Stage, Timed, World,
};

/// This task has no requests.
type Nothing = <FailureDetection as Task>::Request;

/// A master and five sentinels. During the storm, two sentinels have faults. After it, the master and two
/// sentinels are killed. In some storms without costs, one of these two restarts at once.
#[derive(Default)]
pub struct FailureDetectionWorld {
    /// Which members report the master as dead.
    down: [bool; FailureDetectionWorld::MEMBERS],
    false_alarms: u64,
    /// The span from the start of the master's pause to the last false alarm, and the end of that pause.
    false_alarm: (Span, Millis),
    /// The number of messages sent in the quiet period. Until the period ends, holds the count at its start.
    messages: u64,
    killed_at: Option<Millis>,
    /// When the last sentinel detected the master's death, and which one it was.
    noticed: Option<(Millis, Id)>,
}

const SETTLES: Millis = Millis(2000);
const SETTLED: u64 = 1;
const QUIET: Millis = Millis(4000);
const IN_TIME: Millis = Millis(5000);
/// How long the world waits for the detection before it gives up.
const DEADLINE: Millis = Millis(10_000);
/// For this long after a pause, a report of the master's death is only a false alarm, and not unsafe.
const GRACE: Millis = Millis(3000);
/// The longest delay of a message to a faulty sentinel.
const MAX_DELAY: Millis = Millis(900);

impl Judged for FailureDetection {
    type World = FailureDetectionWorld;
}

impl World for FailureDetectionWorld {
    type Task = FailureDetection;

    const MEMBERS: usize = 6;
    const STORM: Millis = Millis(20_000);
    const CALM: Millis = Millis(SETTLES.0 + QUIET.0 + DEADLINE.0);
    const LONG_RUNS: u64 = long_storms::STORMS.len() as u64;
    const LONG_STORM: Millis = Millis(300_000);
    const LOSS: u64 = 10;
    const FIGURES: &'static [Figure] = &[
        Figure { name: "false alarms in 100 storms", unit: "", most: 30, reference: 13 },
        Figure { name: "messages per second, without faults", unit: "", most: 12, reference: 6 },
    ];
    const STAGES: &'static [Stage<Self>] = stages::STAGES;
    // If messages could be held back for longer, no design could tell an old outage from a current one.
    const SEARCH: Limits = Limits {
        phase: Millis(7000),
        max_delay: MAX_DELAY,
        has_majorities: false,
        complete: 100,
        paused: 100,
        effort: 100,
    };
    const NEVER_CRASHES: Option<Id> = Some(MASTER);

    fn name(member: Id) -> String {
        if member == MASTER { "master".into() } else { format!("sentinel {member}") }
    }

    fn schedule(rng: &mut Rng) -> Vec<Timed<Nothing>> {
        let mut storm: Vec<Disruption> =
            pick_two(rng).into_iter().flat_map(|sentinel| faults(sentinel, rng)).collect();
        storm.push(Disruption::Pause { member: MASTER, lasts: Millis(rng.between(500, 4500)) });
        if rng.chance(50) {
            let by = Millis(rng.between(300, 1200));
            storm.push(Disruption::Slow {
                from: Members::one(MASTER),
                to: Members::ALL,
                by,
                lasts: Self::STORM,
            });
        }
        let begins =
            |disruption| Timed { at: Millis(rng.below(Self::STORM.0)), act: Act::Disruption(disruption) };
        let mut storm: Vec<_> = storm.into_iter().map(begins).collect();
        sort_by_time(&mut storm);
        storm
    }

    /// The master is paused repeatedly, while two sentinels are partitioned off together or keep crashing.
    /// Some storms have `votes_far_apart` or `queued_opinions` instead.
    fn targeted(rng: &mut Rng) -> Vec<Timed<Nothing>> {
        let mut storm = Vec::new();
        let mut at = Millis(rng.below(2000));
        while at < Self::STORM {
            let lasts = Millis(rng.between(1500, 6000));
            storm.push(fault(at, Disruption::Pause { member: MASTER, lasts }));
            at += lasts + Millis(rng.between(500, 4000));
        }
        let pair = pick_two(rng);
        let (at, lasts) = (Millis(rng.below(Self::STORM.0 / 2)), Self::STORM);
        if rng.chance(50) {
            let from: Members = pair.into_iter().collect();
            storm.push(fault(at, Disruption::Cut { from, to: from.others(), both: true, lasts }));
        } else {
            storm.extend(pair.map(|member| fault(at, Disruption::CrashRepeatedly { member, lasts })));
        }
        if rng.chance(20) {
            storm = votes_far_apart(pair, rng);
        } else if rng.chance(25) {
            storm = queued_opinions(pair, rng);
        }
        sort_by_time(&mut storm);
        storm
    }

    fn long(number: u64, rng: &mut Rng) -> Vec<Timed<Nothing>> {
        long_storms::schedule(number, rng)
    }

    /// The master is paused once, usually for long enough to be reported, or not at all. At the end, when it
    /// has long been running, the two faulty sentinels are partitioned off together.
    fn small(rng: &mut Rng) -> Small<Nothing> {
        let pause = Disruption::Pause { member: MASTER, lasts: Millis(rng.between(4000, 7000)) };
        let mut schedule =
            if rng.chance(70) { vec![fault(Millis(rng.below(2000)), pause)] } else { Vec::new() };
        let faulty = Members::from_iter(pick_two(rng));
        let cut = Disruption::Cut { from: faulty, to: faulty.others(), both: true, lasts: IN_TIME };
        schedule.push(fault(Self::STORM.since(IN_TIME), cut));
        Small { schedule, faulty }
    }

    fn reported(&mut self, by: Id, master: Master, context: &mut Context<Nothing>) -> Result<(), Lost> {
        let was_quiet = !self.down.contains(&true);
        self.down[by] = master == Master::Down;
        if !context.up[MASTER] {
            if self.unaware(context).is_empty() {
                self.noticed = Some((context.now, by));
                context.finish();
            }
            return Ok(());
        }
        if master == Master::Up {
            return Ok(());
        }
        let back = context.still[MASTER];
        if back == Millis::ZERO || context.now.since(back) > GRACE {
            return Err(false_report(by, context));
        }
        if was_quiet {
            self.false_alarms += 1;
            self.false_alarm =
                (Span::new(context.paused_at[MASTER], context.now).of(by).ended_by(context.reports), back);
        }
        Ok(())
    }

    fn crashed(&mut self, member: Id, _: &mut Context<Nothing>) {
        self.down[member] = false;
    }

    fn calm(&mut self, context: &mut Context<Nothing>) {
        context.wake(SETTLES, SETTLED);
    }

    fn woken(&mut self, token: u64, context: &mut Context<Nothing>) -> Result<(), Lost> {
        if token == SETTLED {
            self.messages = context.meter.messages;
            context.wake(QUIET, 0);
            return Ok(());
        }
        self.messages = context.meter.messages - self.messages;
        if let Some(sentinel) = self.down.iter().position(|down| *down) {
            return Err(not_withdrawn(sentinel, context));
        }
        self.killed_at = Some(context.now);
        let [first, second] = pick_two(&mut context.rng);
        if context.is_targeted && !context.is_aimed && context.rng.chance(25) {
            context.note("now the master dies, one sentinel with it, and another one restarts");
            context.restart(first);
        } else {
            context.note("now the master dies, and two sentinels with it");
            context.kill(first);
        }
        context.kill(second);
        context.kill(MASTER);
        Ok(())
    }

    fn end(&self, context: &Context<Nothing>) -> Result<(), Lost> {
        let Some(killed) = self.killed_at else { return Ok(()) };
        let in_time = "A dead master is noticed in time.";
        if let Some((noticed, last)) = self.noticed {
            let took = noticed.since(killed);
            if took <= IN_TIME {
                return Ok(());
            }
            let seen = format!(
                "{} noticed the master's death after {took}; at most {IN_TIME} are allowed",
                Self::name(last)
            );
            return Err(Lost::live(in_time, seen).about([last]));
        }
        let waited = context.now.since(killed);
        let unaware = self.unaware(context);
        let (rule, seen) = if unaware.len() == context.up.iter().filter(|up| **up).count() {
            let names: Vec<String> = unaware.iter().map(|sentinel| Self::name(*sentinel)).collect();
            let seen = format!(
                "{waited} after the master's death, no sentinel has noticed it; still running: {}",
                names.join(", ")
            );
            ("A dead master is noticed.", seen)
        } else {
            let seen =
                format!("{waited} after the master's death, {} has not noticed it", Self::name(unaware[0]));
            (in_time, seen)
        };
        Err(Lost::live(rule, seen).about([unaware[0]]))
    }

    fn figures(&self, _: &Meter) -> Vec<u64> {
        vec![100 * self.false_alarms, self.messages * 1000 / QUIET.0]
    }

    fn evidence(&self, figure: usize) -> Evidence {
        if figure == 1 {
            let start = Self::STORM + SETTLES;
            return Measured::Messages(Span::new(start, start + QUIET))
                .with(format!("messages are counted for {QUIET} after the storm, from {start}"));
        }
        let (span, back) = self.false_alarm;
        let (name, after) = (Self::name(span.member.unwrap_or_default()), span.length());
        let mut finding =
            format!("{name} reported the master dead at {}, {after} after the pause began", span.end);
        finding += &format!("\nthe master was paused until {back}, for {} in all", back.since(span.start));
        if let (Some(killed), Some((noticed, _))) = (self.killed_at, self.noticed) {
            let took = noticed.since(killed);
            finding += &format!("\nits real death was noticed after {took}; up to {IN_TIME} are allowed");
        }
        Measured::Report(span).with(finding)
    }
}

impl FailureDetectionWorld {
    /// The running sentinels that do not report the master as dead.
    fn unaware(&self, context: &Context<Nothing>) -> Vec<Id> {
        (1..Self::MEMBERS).filter(|sentinel| context.up[*sentinel] && !self.down[*sentinel]).collect()
    }
}

/// A sentinel has reported a master that is running, and has not just resumed from a pause.
fn false_report(by: Id, context: &Context<Nothing>) -> Lost {
    let pause = match context.still[MASTER] {
        Millis::ZERO => " and has never paused".into(),
        back => format!(
            ": its pause ended {} ago, and a report may be at most {GRACE} late",
            context.now.since(back)
        ),
    };
    let name = FailureDetectionWorld::name(by);
    let seen = format!("{name} says that the master is dead, but it is running{pause}");
    Lost::safe("No sentinel reports a running master as dead.", seen).about([by])
}

/// A false alarm still stands long after the pause. The report was allowed when it was made, and what is
/// missing is a later step, so this is a failure of liveness.
fn not_withdrawn(by: Id, context: &Context<Nothing>) -> Lost {
    let (name, ago) = (FailureDetectionWorld::name(by), context.now.since(context.still[MASTER]));
    let seen = format!("{name} still says that the master is dead, but its pause ended {ago} ago");
    Lost::live("Once the faults have stopped, a false alarm is soon withdrawn.", seen).about([by])
}

/// While the master is paused, each sentinel of the pair reaches only a third one. Well after the pause, they
/// reach only each other. So each hears two others agree, but never at the same time.
fn votes_far_apart(pair: [Id; 2], rng: &mut Rng) -> Vec<Timed<Nothing>> {
    let (at, lasts) = (Millis(rng.below(3000)), Millis(rng.between(5500, 7000)));
    let cut = |at, from, to, lasts| fault(at, Disruption::Cut { from, to, both: true, lasts });
    let [first, second] = pair.map(Members::one);
    let pair = Members::from_iter(pair);
    let trio = pair.grown(3, Members::one(MASTER).others(), FailureDetectionWorld::MEMBERS, rng);
    vec![
        fault(at, Disruption::Pause { member: MASTER, lasts }),
        cut(at, pair, trio.others(), lasts),
        cut(at, first, second, lasts + GRACE + Millis(rng.below(2000))),
        cut(at + lasts, pair, pair.others(), FailureDetectionWorld::STORM),
    ]
}

/// Each sentinel of the pair pauses while the master is paused, and resumes well after it. Their links from
/// the master are cut, so they suspect it already, and no heartbeat contradicts the queued opinions.
///
/// The second one hears nobody until just before its pause, and then with a delay. So it finds the opinions
/// queued behind its own alarm, where they look like the replies to a new question.
fn queued_opinions(pair: [Id; 2], rng: &mut Rng) -> Vec<Timed<Nothing>> {
    let (at, lasts) = (Millis(rng.between(3000, 5000)), Millis(rng.between(5500, 7000)));
    let (from, to) = (Members::one(MASTER), Members::from_iter(pair));
    let mut storm = vec![
        fault(Millis::ZERO, Disruption::Cut { from, to, both: false, lasts: FailureDetectionWorld::STORM }),
        fault(at, Disruption::Pause { member: MASTER, lasts }),
    ];
    let pause = |member| Disruption::Pause { member, lasts: lasts + GRACE };
    storm.push(fault(at + Millis(rng.between(1000, 5000)), pause(pair[0])));

    let (paused_at, window) = (at + IN_TIME, Millis(MAX_DELAY.0 / 2));
    let (from, to) = (from.others(), Members::one(pair[1]));
    let hold = Disruption::Hold { from, to, lasts: window, until: paused_at + window };
    storm.extend([
        fault(at, Disruption::Cut { from, to, both: false, lasts: IN_TIME }),
        fault(paused_at.since(window), hold),
        fault(paused_at, pause(pair[1])),
    ]);
    storm
}

/// Picks two different sentinels at random.
fn pick_two(rng: &mut Rng) -> [Id; 2] {
    let first = rng.between(1, 5) as Id;
    let other = rng.between(1, 4) as Id;
    [first, if other < first { other } else { other + 1 }]
}

/// Generates faults for a sentinel: at most one of each kind.
fn faults(sentinel: Id, rng: &mut Rng) -> Vec<Disruption> {
    let (one, master) = (Members::one(sentinel), Members::one(MASTER));
    let mut lasts = || Millis(rng.between(500, 10_000));
    let mut faults = vec![
        Disruption::Crash { member: sentinel, steps: 2, after: Millis(lasts().0 / 4) },
        Disruption::Pause { member: sentinel, lasts: lasts() },
        Disruption::Cut { from: one, to: Members::ALL, both: true, lasts: lasts() },
        Disruption::Cut { from: master, to: one, both: false, lasts: lasts() },
        Disruption::Slow { from: Members::ALL, to: one, by: MAX_DELAY, lasts: lasts() },
        Disruption::Double { from: Members::ALL, to: one, lasts: lasts() },
    ];
    faults.retain(|_| rng.chance(40));
    faults
}

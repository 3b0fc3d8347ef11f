//! Storms that a learner writes as tests. The book describes them in `storms.md`.
//!
//! Nearly all of this is generic, so it is compiled only for a lab that has such a test.

mod missed_step;
mod mistake;
pub(crate) mod source;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::fmt::Write;
use std::panic::Location;

use core_types::Millis;
use design::{Id, Member, Task, launch};

use crate::judge::{untyped, with_runner};
use crate::runner::Storm;
use crate::targeted::fault;
use crate::world::RequestOf;
use crate::{Act, Disruption, LONG, Members, Shown, Timed, World, needed};
use missed_step::Step;
use mistake::Mistake;

/// Stands for all members, as in a timeline.
const EVERYBODY: &str = "everybody";

/// The crashes of a power failure are spread over this time, so in a random storm they can follow its end.
const OVERRUN: Millis = Millis(10);

/// How soon a member restarts after a crash during a call, unless the storm says otherwise.
const AT_ONCE: Millis = Millis(1);

/// A design task that has a world.
pub trait Judged: Task {
    /// The world that judges the task.
    type World: World<Task = Self>;
}

/// The script of a storm for the design `M`.
pub type ScriptFor<M> = Script<<<M as Member>::Task as Judged>::World>;

/// Runs the design `M` in the storm that `steps` describe, and then through the task's usual checks after a
/// storm. Costs are not judged, because their budgets apply to the average of many storms.
///
/// A fault of the network that meets no message only causes a warning: a correct design may be silent.
///
/// # Panics
/// With the timeline, if the design breaks a promise or panics, or if a crash of the storm never happens. At
/// a step, if it is impossible.
#[track_caller]
pub fn test<M: Member<Task: Judged>>(steps: impl FnOnce(&mut ScriptFor<M>)) {
    let mut script = Script::new();
    steps(&mut script);
    let Script { seed, schedule, fault_steps, shows_whole_run, .. } = script;
    let storm = Storm { seed, run_seed: seed, schedule: untyped(&schedule) };
    let shown = with_runner::<<M::Task as Judged>::World, _>(launch::<M>, |runner| runner.show(&storm, None));

    missed_step::warn(&shown, &fault_steps);
    if let Some(missed) = missed_step::failure(&shown, &fault_steps) {
        panic!("{missed}\n{}", timeline(&shown, shows_whole_run));
    }
    let report = report(&shown, shows_whole_run);
    assert!(shown.violation.is_empty(), "{report}");
    // The test harness shows this with `--nocapture`.
    println!("{report}");
}

/// What a test says about its run: the outcome, and then the timeline.
pub fn report(shown: &Shown, is_whole: bool) -> String {
    let outcome = match &shown.broken {
        Some(broken) => {
            let evidence = shown.evidence().join("\n      ");
            format!("Promise   {}\n\n  What happened:\n      {evidence}", broken.rule)
        }
        None if shown.violation.is_empty() => "Your design kept its promises in this storm.".into(),
        None => "Your design panicked. Its message is above.".into(),
    };
    format!("\n  {outcome}\n\n{}", timeline(shown, is_whole))
}

fn timeline(shown: &Shown, is_whole: bool) -> String {
    let mut text = String::from("  The timeline of this storm:\n\n");
    match shown.story.whole.as_ref().filter(|_| is_whole) {
        Some(whole) => whole.text_lines().iter().for_each(|row| _ = writeln!(text, "  │ {row}")),
        None => {
            for (event, row) in shown.timeline() {
                let gutter = match event {
                    _ if shown.violation.contains(&event) => '▶',
                    _ if shown.needed.contains(&event) => '●',
                    _ => '│',
                };
                let _ = writeln!(text, "  {gutter} {row}");
            }
            if !shown.needed.is_empty() {
                let _ = writeln!(text, "  {}", needed::LEGEND);
            }
        }
    }
    text
}

/// The steps of a storm. Time starts at 0, and only [`wait`](Script::wait) advances it.
///
/// Members have the names that a timeline shows. Several are separated by commas, as in `"node 0, node 1"`,
/// and `"everybody"` stands for all. A fault lasts until [`heal`](Script::heal) or the end of the storm,
/// unless [`lasting`](Fault::lasting) gives it a duration. The test fails if a crash never happens.
pub struct Script<W: World> {
    seed: u64,
    pub(crate) now: Millis,
    pub(crate) schedule: Vec<Timed<RequestOf<W>>>,
    /// The step that added each fault, by the fault's index in `schedule`.
    fault_steps: BTreeMap<usize, Step>,
    shows_whole_run: bool,
}

/// A fault that has just been added to a storm.
pub struct Fault<'a>(&'a mut Disruption);

impl Fault<'_> {
    /// Ends the fault after this many milliseconds. A member that has crashed restarts then.
    pub fn lasting(self, millis: u64) {
        *self.0 = self.0.lasting(Millis(millis));
    }
}

impl<W: World> Script<W> {
    pub(crate) fn new() -> Self {
        Script {
            seed: 0,
            now: Millis::ZERO,
            schedule: Vec::new(),
            fault_steps: BTreeMap::new(),
            shows_whole_run: false,
        }
    }

    /// Selects the random numbers of the run, such as the delay of each message. The default is 0. As in the
    /// score, the seed also decides how long the storm is, and what happens after it.
    #[track_caller]
    pub fn seed(&mut self, seed: u64) {
        if self.now > Millis::ZERO || !self.schedule.is_empty() {
            Mistake::LateSeed.raise();
        }
        self.seed = seed;
    }

    /// Shows every event in the timeline, instead of a summary.
    pub fn show_whole_run(&mut self) {
        self.shows_whole_run = true;
    }

    /// Lets this many milliseconds pass.
    #[track_caller]
    pub fn wait(&mut self, millis: u64) {
        self.now = Millis(self.now.0.saturating_add(millis));
        if self.now > self.end() + OVERRUN {
            Mistake::PastTheEnd { at: self.now, end: self.end(), long: W::LONG_STORM }.raise();
        }
    }

    /// A client or an operator sends a request to a member. It is lost if the member is down.
    #[track_caller]
    pub fn request(&mut self, member: &str, request: RequestOf<W>) {
        let member = Self::member(member);
        if let Some(rule) = W::forbids(member, &request, &self.schedule) {
            Mistake::Request(rule).raise();
        }
        self.schedule.push(Timed { at: self.now, act: Act::Request(member, request) });
    }

    /// All messages between these members and the others are lost.
    #[track_caller]
    pub fn isolate(&mut self, members: &str) -> Fault<'_> {
        let from = Self::members(members);
        if from.others().among(W::MEMBERS).next().is_none() {
            Mistake::NobodyElse.raise();
        }
        self.add("isolate", Disruption::Cut { from, to: from.others(), both: true, lasts: self.end() })
    }

    /// All messages between the two sides are lost.
    #[track_caller]
    pub fn cut(&mut self, one: &str, other: &str) -> Fault<'_> {
        let (from, to) = (Self::members(one), Self::members(other));
        self.add("cut", Disruption::Cut { from, to, both: true, lasts: self.end() })
    }

    /// The messages in one direction are lost.
    #[track_caller]
    pub fn cut_one_way(&mut self, from: &str, to: &str) -> Fault<'_> {
        let (from, to) = (Self::members(from), Self::members(to));
        self.add("cut_one_way", Disruption::Cut { from, to, both: false, lasts: self.end() })
    }

    /// Each message takes up to this many milliseconds longer, so messages can overtake each other.
    #[track_caller]
    pub fn delay(&mut self, from: &str, to: &str, millis: u64) -> Fault<'_> {
        let (from, to) = (Self::members(from), Self::members(to));
        self.add("delay", Disruption::Slow { from, to, by: Millis(millis), lasts: self.end() })
    }

    /// Each message arrives twice.
    #[track_caller]
    pub fn duplicate(&mut self, from: &str, to: &str) -> Fault<'_> {
        let (from, to) = (Self::members(from), Self::members(to));
        self.add("duplicate", Disruption::Double { from, to, lasts: self.end() })
    }

    /// A copy of each message arrives at the time `until`, even if a cut loses the original.
    #[track_caller]
    pub fn hold_copies(&mut self, from: &str, to: &str, until: u64) -> Fault<'_> {
        let (from, to) = (Self::members(from), Self::members(to));
        self.add("hold_copies", Disruption::Hold { from, to, lasts: self.end(), until: Millis(until) })
    }

    /// The member does nothing. Its messages, requests and alarm wait for it.
    #[track_caller]
    pub fn pause(&mut self, member: &str) -> Fault<'_> {
        self.add("pause", Disruption::Pause { member: Self::member(member), lasts: self.end() })
    }

    /// The member crashes, and restarts with its last save when the fault ends.
    #[track_caller]
    pub fn crash(&mut self, member: &str) -> Fault<'_> {
        self.add("crash", Disruption::Crash { member: Self::crashing(member), steps: 0, after: self.end() })
    }

    /// The member crashes in its next call that has more effects than this, when this many have happened.
    /// Each `io.send`, `io.alarm`, `io.save` and `io.report` is an effect. It restarts at once, or as long
    /// after the crash as [`lasting`](Fault::lasting) says.
    #[track_caller]
    pub fn crash_after_effects(&mut self, member: &str, effects: usize) -> Fault<'_> {
        self.add(
            "crash_after_effects",
            Disruption::Crash { member: Self::crashing(member), steps: effects, after: AT_ONCE },
        )
    }

    /// The member completes `skip` calls that have effects. It crashes in the next one, after at most this
    /// many effects, or after all of them if that is 0 and the call is a request. It restarts as after
    /// [`crash_after_effects`](Script::crash_after_effects).
    #[track_caller]
    pub fn crash_in_call(&mut self, member: &str, skip: usize, effects: usize) -> Fault<'_> {
        let member = Self::crashing(member);
        self.add("crash_in_call", Disruption::CrashInCall { member, skip, steps: effects, after: AT_ONCE })
    }

    /// The member crashes in about every fourth call, and restarts at once each time.
    #[track_caller]
    pub fn crash_repeatedly(&mut self, member: &str) -> Fault<'_> {
        self.add(
            "crash_repeatedly",
            Disruption::CrashRepeatedly { member: Self::crashing(member), lasts: self.end() },
        )
    }

    /// Ends all faults: links work again, and paused or crashed members run again. A crash during a call is
    /// not affected, because only the run shows when it happens.
    #[track_caller]
    pub fn heal(&mut self) {
        let mut has_healed = false;
        for Timed { at, act } in &mut self.schedule {
            let (Act::Disruption(disruption), elapsed) = (act, self.now.since(*at)) else { continue };
            if disruption.counts_effects() || *disruption.duration() <= elapsed {
                continue;
            }
            if elapsed == Millis::ZERO && !matches!(disruption, Disruption::Crash { .. }) {
                Mistake::HealedAtOnce.raise();
            }
            *disruption.duration() = elapsed;
            has_healed = true;
        }
        if !has_healed {
            Mistake::NothingToHeal.raise();
        }
    }

    fn end(&self) -> Millis {
        if LONG.contains(&self.seed) { W::LONG_STORM } else { W::STORM }
    }

    /// Adds the fault of the step with this `name`.
    #[track_caller]
    fn add(&mut self, name: &'static str, disruption: Disruption) -> Fault<'_> {
        if self.now >= self.end() && !matches!(disruption, Disruption::Crash { .. }) {
            Mistake::PastTheEnd { at: self.now, end: self.end(), long: W::LONG_STORM }.raise();
        }
        self.fault_steps.insert(self.schedule.len(), Step { name, location: Location::caller() });
        self.schedule.push(fault(self.now, disruption));
        match self.schedule.last_mut() {
            Some(Timed { act: Act::Disruption(disruption), .. }) => Fault(disruption),
            _ => unreachable!("a fault has just been added"),
        }
    }

    #[track_caller]
    fn member(name: &str) -> Id {
        let names: Vec<String> = (0..W::MEMBERS).map(W::name).collect();
        match names.iter().position(|known| known == name.trim()) {
            Some(member) => member,
            None if name == EVERYBODY || name.contains(',') => Mistake::Several(&names).raise(),
            None => Mistake::Unknown(name.trim(), &names).raise(),
        }
    }

    #[track_caller]
    fn members(names: &str) -> Members {
        if names == EVERYBODY {
            return Members::ALL;
        }
        // Not a closure, which would hide the caller's line.
        let mut members = Members::NONE;
        for name in names.split(',') {
            members = members.with(Self::member(name));
        }
        members
    }

    #[track_caller]
    fn crashing(name: &str) -> Id {
        let member = Self::member(name);
        if W::NEVER_CRASHES == Some(member) {
            let others: Vec<String> = (0..W::MEMBERS).filter(|other| *other != member).map(W::name).collect();
            Mistake::NeverCrashes(name, &others).raise();
        }
        member
    }
}

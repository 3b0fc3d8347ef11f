//! The interface between a design task and the simulator.

use std::fmt::Display;

use core_types::{Broken, Millis, Rng};
use design::{Id, Task};

use crate::targeted::harden;
use crate::{Evidence, Figure, Limits, Meter, Small, Stage, Timed};

/// What a design can earn.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Star {
    /// Nothing happens that must never happen.
    Safe,
    /// What must eventually happen does so by its deadline. It is judged only if the design is safe.
    Live,
    /// The costs are within budget.
    Lean,
}

/// A star that is lost, and why.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lost {
    /// The lost star.
    pub star: Star,
    /// The promise, and what was observed instead.
    pub broken: Broken,
    /// The affected members. Empty if all are affected.
    pub about: Vec<Id>,
    /// The earlier reports that are part of the violation, numbered as by [`Context::reports`].
    pub reports: Vec<usize>,
}

impl Lost {
    /// A safety violation: something has happened that must never happen, and nothing later can undo it.
    pub fn safe(promise: impl Into<String>, seen: impl Display) -> Lost {
        let broken = Broken::new(promise.into(), seen.to_string());
        Lost { star: Star::Safe, broken, about: Vec::new(), reports: Vec::new() }
    }

    /// A liveness violation: something that must eventually happen has not happened by its deadline.
    pub fn live(promise: impl Into<String>, seen: impl Display) -> Lost {
        Lost { star: Star::Live, ..Lost::safe(promise, seen) }
    }

    /// Sets the affected members. A long trace is reduced to their events.
    #[must_use]
    pub fn about(self, members: impl Into<Vec<Id>>) -> Lost {
        Lost { about: members.into(), ..self }
    }

    /// Adds an earlier report to the violation. The verdict marks it, as well as the run's last event.
    #[must_use]
    pub fn with_report(mut self, report: usize) -> Lost {
        self.reports.push(report);
        self
    }
}

/// The type of the requests that a world's members receive.
pub(crate) type RequestOf<W> = <<W as World>::Task as Task>::Request;

/// The rules and the environment of a task. Each run has its own instance.
pub trait World: Default + 'static {
    /// The task that this world judges.
    type Task: Task;

    /// How many members the group has.
    const MEMBERS: usize;
    /// When the storm ends, and with it all scheduled faults.
    const STORM: Millis;
    /// How long the run continues after the storm.
    const CALM: Millis;
    /// How long the run continues after a targeted storm.
    const TARGETED_CALM: Millis = Self::CALM;
    /// The number of [long](crate::LONG) storms.
    const LONG_RUNS: u64 = 0;
    /// When a long storm ends.
    const LONG_STORM: Millis = Self::STORM;
    /// The percentage of messages that are lost, during and after the storm.
    const LOSS: u64 = 0;
    /// A member's bandwidth in bytes per millisecond, or `None` for no limit. Excess messages are queued.
    const LINE: Option<u64> = None;
    /// The costs that decide the *lean* star. [`World::figures`] returns one value for each.
    const FIGURES: &'static [Figure];
    /// The stages that lead from the starter to a correct design, in order.
    const STAGES: &'static [Stage<Self>] = &[];
    /// The limits of the search for aimed storms.
    const SEARCH: Limits;
    /// The member that no storm may crash, if there is one.
    const NEVER_CRASHES: Option<Id> = None;
    /// Whether a correct design may do all its work in its calls of `request` and `start`. A verdict then
    /// does not point out that no alarm was set and no message was in transit.
    const NEEDS_NO_ALARM_OR_MESSAGE: bool = false;
    /// The task's module in `design`, and the types in it that [`World::source`] names.
    const REQUEST_TYPES: (&'static str, &'static [&'static str]) = ("", &[]);

    /// The name of a member in traces.
    fn name(member: Id) -> String {
        format!("node {member}")
    }

    /// A request as a Rust expression, for the test that a verdict offers.
    fn source(request: &RequestOf<Self>) -> String {
        format!("{request:?}")
    }

    /// The rule of the task that forbids this request in a learner's storm, after the `earlier` steps. The
    /// world relies on these rules, so without them it would blame a correct design.
    fn forbids(
        _member: Id,
        _request: &RequestOf<Self>,
        _earlier: &[Timed<RequestOf<Self>>],
    ) -> Option<&'static str> {
        None
    }

    /// Generates the faults and requests of a random storm.
    fn schedule(rng: &mut Rng) -> Vec<Timed<RequestOf<Self>>>;

    /// The schedule of a targeted storm. By default a random one with a long outage, a power failure or crash
    /// loops.
    fn targeted(rng: &mut Rng) -> Vec<Timed<RequestOf<Self>>> {
        harden(Self::schedule(rng), 0..Self::MEMBERS, Self::STORM, rng)
    }

    /// The schedule of the long storm with this number, from 0. By default that of a targeted one.
    fn long(_number: u64, rng: &mut Rng) -> Vec<Timed<RequestOf<Self>>> {
        Self::targeted(rng)
    }

    /// Generates a small storm, to which the search adds its faults.
    fn small(rng: &mut Rng) -> Small<RequestOf<Self>>;

    /// Called just before a running member receives a request, from the schedule or from the world.
    fn asked(&mut self, _member: Id, _request: &RequestOf<Self>, _context: &mut Context<RequestOf<Self>>) {}

    /// Called when a member reports.
    ///
    /// # Errors
    /// If the report breaks the promise.
    fn reported(
        &mut self,
        by: Id,
        report: <Self::Task as Task>::Report,
        context: &mut Context<RequestOf<Self>>,
    ) -> Result<(), Lost>;

    /// How many bytes of `from`'s data `to` lacks now, if the task is about that. It explains a cost.
    fn lacked(&self, _from: Id, _to: Id) -> Option<u64> {
        None
    }

    /// Called when a member has replaced the contents of its disk.
    fn saved(&mut self, _member: Id, _bytes: &[u8]) {}

    /// Called when a member has crashed. Its earlier reports no longer count.
    fn crashed(&mut self, _member: Id, _context: &mut Context<RequestOf<Self>>) {}

    /// Whether an aimed storm may stop early. Otherwise it goes on, to find out whether the group recovers.
    fn is_settled(&self) -> bool {
        true
    }

    /// Called when the storm ends.
    fn calm(&mut self, _context: &mut Context<RequestOf<Self>>) {}

    /// Called when a timer set with [`Context::wake`] fires.
    ///
    /// # Errors
    /// If the current state breaks the promise.
    fn woken(&mut self, _token: u64, _context: &mut Context<RequestOf<Self>>) -> Result<(), Lost> {
        Ok(())
    }

    /// Called at the end of the run.
    ///
    /// # Errors
    /// If the final state is wrong.
    fn end(&self, _context: &Context<RequestOf<Self>>) -> Result<(), Lost> {
        Ok(())
    }

    /// What this run has cost, in the order of [`World::FIGURES`].
    fn figures(&self, meter: &Meter) -> Vec<u64>;

    /// How this run arrived at the figure with this index. It is shown when a design is not lean.
    fn evidence(&self, figure: usize) -> Evidence;
}

/// A member's outgoing link, which sends one message at a time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Line {
    /// Bytes sent so far.
    pub bytes: u64,
    /// When the queued messages will have been sent.
    pub busy: Millis,
}

/// The simulation state and the actions that are available to a world.
pub struct Context<R> {
    /// The simulation time.
    pub now: Millis,
    /// When this storm ends: [`World::STORM`] or [`World::LONG_STORM`].
    pub storm_end: Millis,
    /// Whether this is a targeted, a long or an aimed storm.
    pub is_targeted: bool,
    /// Whether this is an aimed storm.
    pub is_aimed: bool,
    /// Which members are running.
    pub up: Vec<bool>,
    /// When each member's last pause ended or will end. Zero if it was never paused.
    pub still: Vec<Millis>,
    /// When each member's last pause began. Zero if it was never paused.
    pub paused_at: Vec<Millis>,
    /// The number of earlier reports, which identifies the current one in [`World::reported`].
    pub reports: usize,
    /// The resources used so far.
    pub meter: Meter,
    /// The outgoing link of each member.
    pub lines: Vec<Line>,
    /// The world's own random number generator.
    pub rng: Rng,
    pub(crate) intents: Vec<Intent<R>>,
}

pub(crate) enum Intent<R> {
    Ask(Id, R),
    Wake(Millis, u64),
    Kill(Id),
    Restart(Id),
    Note(String),
    Finish,
}

impl<R> Context<R> {
    /// Sends a request to a member at once. A member that is down does not receive it.
    pub fn ask(&mut self, member: Id, request: R) {
        self.intents.push(Intent::Ask(member, request));
    }

    /// Calls [`World::woken`] after this time.
    pub fn wake(&mut self, after: Millis, token: u64) {
        self.intents.push(Intent::Wake(self.now + after, token));
    }

    /// Kills a member permanently.
    pub fn kill(&mut self, member: Id) {
        self.intents.push(Intent::Kill(member));
    }

    /// Crashes a member, and restarts it at once.
    pub fn restart(&mut self, member: Id) {
        self.intents.push(Intent::Restart(member));
    }

    /// Adds a note to the trace.
    pub fn note(&mut self, text: impl Into<String>) {
        self.intents.push(Intent::Note(text.into()));
    }

    /// Ends the run now.
    pub fn finish(&mut self) {
        self.intents.push(Intent::Finish);
    }
}

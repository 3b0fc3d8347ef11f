//! A task as the storm plays it.

use std::fmt::Display;

use core_types::{Broken, Millis, Rng};
use design::{Id, Launch, Task};

use crate::judge::play;
use crate::targeted::harden;
use crate::{Figure, Judgement, Meter, Request, Timed};

/// What a design can earn.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Star {
    /// The promise never breaks.
    Safe,
    /// After the storm all is well in time.
    Live,
    /// It costs little.
    Lean,
}

/// A star that is lost, and why.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lost {
    /// Which.
    pub star: Star,
    /// The promise, and what was seen instead.
    pub broken: Broken,
    /// The members that it happened to, if it did not happen to all.
    pub about: Vec<Id>,
}

impl Lost {
    /// The promise broke.
    pub fn safe(promise: impl Into<String>, seen: impl Display) -> Lost {
        Lost { star: Star::Safe, broken: Broken::new(promise.into(), seen.to_string()), about: Vec::new() }
    }

    /// It is kept, but something that should have happened has not.
    pub fn live(promise: impl Into<String>, seen: impl Display) -> Lost {
        Lost { star: Star::Live, broken: Broken::new(promise.into(), seen.to_string()), about: Vec::new() }
    }

    /// It happened to these members: of a long story, only their part is told.
    #[must_use]
    pub fn about(self, members: impl Into<Vec<Id>>) -> Lost {
        Lost { about: members.into(), ..self }
    }
}

/// What the members of a world are asked.
type RequestOf<W> = <<W as World>::Task as Task>::Request;

/// The rules of a task, and what goes on around the group. One value watches one run.
pub trait World: Default {
    /// What it is for.
    type Task: Task;

    /// How many members the group has.
    const MEMBERS: usize;
    /// When the storm is over: from then on nothing of the schedule is broken any more.
    const STORM: Millis;
    /// How long the run goes on after that.
    const CALM: Millis;
    /// The same after a targeted storm.
    const TARGETED_CALM: Millis = Self::CALM;
    /// How many of 100 messages are lost with or without a storm.
    const LOSS: u64 = 0;
    /// How many bytes a member can send in a millisecond. What it sends while its line is busy waits for its turn. None: no limit.
    const LINE: Option<u64> = None;
    /// What *lean* is about. [`World::figures`] has as many numbers.
    const FIGURES: &'static [Figure];

    /// What a timeline calls a member.
    fn name(member: Id) -> String {
        format!("node {member}")
    }

    /// Everything that a run with this seed brings: faults, and what the members are asked.
    fn schedule(rng: &mut Rng) -> Vec<Timed<RequestOf<Self>>>;

    /// The schedule of a targeted storm. By default a random one with a long outage, a power failure or crash loops.
    fn targeted(rng: &mut Rng) -> Vec<Timed<RequestOf<Self>>> {
        harden(Self::schedule(rng), 0..Self::MEMBERS, Self::STORM, rng)
    }

    /// A member is about to be asked for something, by the schedule or by the world. It is up.
    fn asked(&mut self, _member: Id, _request: &RequestOf<Self>, _context: &mut Context<RequestOf<Self>>) {}

    /// A member reports.
    ///
    /// # Errors
    /// If that breaks the promise.
    fn reported(
        &mut self,
        by: Id,
        report: <Self::Task as Task>::Report,
        context: &mut Context<RequestOf<Self>>,
    ) -> Result<(), Lost>;

    /// A member sends a message of so many bytes to another.
    fn sent(&mut self, _from: Id, _to: Id, _bytes: u64, _now: Millis) {}

    /// A member has crashed: what it reported counts no more.
    fn crashed(&mut self, _member: Id, _context: &mut Context<RequestOf<Self>>) {}

    /// The storm is over.
    fn calm(&mut self, _context: &mut Context<RequestOf<Self>>) {}

    /// The time of [`Context::wake`] has come.
    ///
    /// # Errors
    /// If what the world sees breaks the promise.
    fn woken(&mut self, _token: u64, _context: &mut Context<RequestOf<Self>>) -> Result<(), Lost> {
        Ok(())
    }

    /// The run is over.
    ///
    /// # Errors
    /// If something is not as it should be by now.
    fn end(&self, _context: &Context<RequestOf<Self>>) -> Result<(), Lost> {
        Ok(())
    }

    /// What this run has cost, in the order of [`World::FIGURES`].
    fn figures(&self, meter: &Meter) -> Vec<u64>;

    /// What made this run cost what it did, in words: shown when a design is not lean.
    fn costly(&self) -> String {
        String::new()
    }

    /// Plays the storms. A world that writes these three lines itself has them compiled here, where code is optimised, and not with each
    /// change of a design: its storms take a third of the time.
    fn judge(launch: Launch<Self::Task>, request: Request, begin: &mut dyn FnMut(u64)) -> Judgement {
        play::<Self>(launch, request, begin)
    }
}

/// What a member sends leaves through its line, one message after the other.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Line {
    /// Bytes sent so far.
    pub bytes: u64,
    /// Until when it is busy with them.
    pub busy: Millis,
}

/// What a world can see and do.
pub struct Context<R> {
    /// The true time.
    pub now: Millis,
    /// Is this a targeted storm?
    pub is_targeted: bool,
    /// Which members run.
    pub up: Vec<bool>,
    /// Until when each member has stood still, or will. Zero if it never did.
    pub still: Vec<Millis>,
    /// Counted so far.
    pub meter: Meter,
    /// The line of each member.
    pub lines: Vec<Line>,
    /// Random numbers of the world's own.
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
    /// Asks a member for something, at once. One that is down does not hear it.
    pub fn ask(&mut self, member: Id, request: R) {
        self.intents.push(Intent::Ask(member, request));
    }

    /// Calls [`World::woken`] after this time.
    pub fn wake(&mut self, after: Millis, token: u64) {
        self.intents.push(Intent::Wake(self.now + after, token));
    }

    /// A member dies for good.
    pub fn kill(&mut self, member: Id) {
        self.intents.push(Intent::Kill(member));
    }

    /// A member crashes, and starts again at once.
    pub fn restart(&mut self, member: Id) {
        self.intents.push(Intent::Restart(member));
    }

    /// A remark for the timeline.
    pub fn note(&mut self, text: impl Into<String>) {
        self.intents.push(Intent::Note(text.into()));
    }

    /// There is nothing more to see: the run ends now.
    pub fn finish(&mut self) {
        self.intents.push(Intent::Finish);
    }
}

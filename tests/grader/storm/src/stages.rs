//! The stages of a task: written scenarios with one failure each, which one idea repairs.
//!
//! The other storms mix all faults, so a design that handles three of four still fails them. Stages show that
//! progress, and choose the failure that a verdict explains. They decide no star.

use std::ops::{Deref, DerefMut};

use core_types::{Millis, Rng};
use design::Launch;

use crate::cost::flood::is_flood;
use crate::run::{End, rehearse};
use crate::runner::{Played, Runner, is_unsafe};
use crate::world::RequestOf;
use crate::{Script, Timed, World};

/// The name of the last stage, which consists of the storms that decide the stars.
pub const ALL_FAULTS: &str = "all faults";

/// How often a stage is run. Each run has its own seed.
pub(crate) const RUNS: u64 = 12;

/// A learner replays run 4 of stage 2 with the seed 3200004.
const FIRST_SEED: u64 = 3_000_000;
const SEEDS_PER_STAGE: u64 = 100_000;

/// A scenario with one failure. It must not depend on a protocol, so that every correct design passes it.
pub struct Stage<W: World> {
    /// The failure, such as "a power failure".
    pub name: &'static str,
    /// Describes the storm. The task's usual checks follow it.
    pub steps: fn(&mut Scenario<'_, W>),
}

/// Runs a schedule until a time, and returns the world.
type Rehearsal<'a, W> = dyn FnMut(&[Timed<RequestOf<W>>], Millis) -> W + 'a;

/// The storm of a stage, while it is being described. It has the steps of a learner's [`Script`].
pub struct Scenario<'a, W: World> {
    script: Script<W>,
    rehearsal: &'a mut Rehearsal<'a, W>,
    /// Random numbers for the choices that differ between the runs of a stage.
    pub(crate) rng: Rng,
}

impl<W: World> Scenario<'_, W> {
    /// Runs the design through the steps so far, and returns what the world has seen by now. The real run has
    /// the same seed, so a stage can aim at a role, such as the leader, whichever member the design gives it.
    pub(crate) fn rehearse(&mut self) -> W {
        (self.rehearsal)(&self.script.schedule, self.script.now)
    }
}

impl<W: World> Deref for Scenario<'_, W> {
    type Target = Script<W>;

    fn deref(&self) -> &Script<W> {
        &self.script
    }
}

impl<W: World> DerefMut for Scenario<'_, W> {
    fn deref_mut(&mut self) -> &mut Script<W> {
        &mut self.script
    }
}

/// The seed that replays a run of the stage with this index.
pub(crate) fn replay_seed(index: usize, run_seed: u64) -> u64 {
    FIRST_SEED + (index as u64 + 1) * SEEDS_PER_STAGE + run_seed
}

/// The seed of the run's random numbers and its schedule, if `seed` belongs to a stage. Rehearsals stop
/// before the call with the number `until`, because the design would hang in it there too.
pub(crate) fn schedule<W: World>(
    launch: Launch<W::Task>,
    seed: u64,
    until: Option<u64>,
    begin: &mut dyn FnMut(u64),
) -> Option<(u64, Vec<Timed<RequestOf<W>>>)> {
    let offset = seed.checked_sub(replay_seed(0, 0))?;
    let stage = W::STAGES.get(usize::try_from(offset / SEEDS_PER_STAGE).ok()?)?;
    let run_seed = offset % SEEDS_PER_STAGE;

    let rehearsal = &mut |schedule: &[Timed<RequestOf<W>>], now: Millis| {
        begin(seed);
        rehearse::<W>(launch, run_seed, schedule, until, now)
    };
    let mut scenario = Scenario { script: Script::new(), rehearsal, rng: Rng::new(seed) };
    (stage.steps)(&mut scenario);
    Some((run_seed, scenario.script.schedule))
}

/// The first stage that a design fails. Later ones are not reported, because a design can pass them by luck.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RedStage {
    /// The name of the stage, which may be [`ALL_FAULTS`].
    pub name: &'static str,
    /// The names of the stages before it.
    pub passed: Vec<&'static str>,
    /// How many stages the task has, with [`ALL_FAULTS`].
    pub total: usize,
}

impl Runner<'_> {
    /// Runs the named stages until one is red. Returns that stage and its failed runs, of which the last has
    /// decided it. If all are green, the stage is [`ALL_FAULTS`], and there are no runs.
    ///
    /// The score uses the `set` 0 of seeds, and tests also use others.
    pub(crate) fn first_red_stage(&self, set: u64, begin: &mut dyn FnMut(u64)) -> (RedStage, Vec<Played>) {
        let mut stages = 0..self.stages.len();
        let red = stages.find_map(|index| Some((index, self.failures_if_red(index, set, begin)?)));
        let (index, failures) = red.unwrap_or((self.stages.len(), Vec::new()));

        let name = self.stages.get(index).copied().unwrap_or(ALL_FAULTS);
        (RedStage { name, passed: self.stages[..index].to_vec(), total: self.stages.len() + 1 }, failures)
    }

    fn failures_if_red(&self, index: usize, set: u64, begin: &mut dyn FnMut(u64)) -> Option<Vec<Played>> {
        let mut failures = Vec::new();
        for run_seed in set * RUNS..(set + 1) * RUNS {
            let storm = self.storm(replay_seed(index, run_seed), begin);
            let run = self.run(&storm, begin);
            if run.end == End::Kept {
                continue;
            }

            // A design with random timers can miss a deadline by bad luck, so that must happen in most runs.
            let is_decisive = is_unsafe(&run.end) || is_flood(&run.end);
            failures.push((storm, run));
            if is_decisive || failures.len() as u64 > RUNS / 2 {
                return Some(failures);
            }
        }
        None
    }
}

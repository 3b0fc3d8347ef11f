//! Runs a design in many storms, and awards up to three stars.

use std::rc::Rc;

use core_types::{Broken, Millis, Rng};
use design::Launch;
use trace::Trace;

use crate::cost::flood::is_flood;
use crate::rounds::{Rounds, run_random};
use crate::run::fault_log::Miss;
use crate::run::{End, Run, run, vary};
use crate::runner::{AnyRequest, Played, Runner, Storm, fails, is_unsafe};
use crate::search::Space;
use crate::{Act, FIRST_TARGETED, LONG, Progress, RedStage, Small, Timed, World, stages, summary};

/// A cost of a design, averaged over all runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Figure {
    /// The name of the cost, such as "time without a leader".
    pub name: &'static str,
    /// The unit, such as "ms".
    pub unit: &'static str,
    /// The budget of a lean design.
    pub most: u64,
    /// The cost of the reference answer.
    pub reference: u64,
}

/// Which storms to run.
#[derive(Clone, Copy, Debug)]
pub struct Request {
    /// The number of random storms, with seeds from 0. Targeted and aimed storms follow.
    pub seeds: u64,
    /// Run only the storm with this seed.
    pub only: Option<u64>,
    /// With `only`: stop before the member call with this number, which crashed or hung in an earlier run.
    pub until: Option<u64>,
}

/// The verdict on a design.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Judgement {
    /// No run broke a safety rule, or panicked.
    pub safe: bool,
    /// The design is safe, and met every deadline. If it is not safe, liveness was not judged.
    pub live: bool,
    /// The design is safe and live, and its costs are within budget.
    pub lean: bool,
    /// The costs, if any run completed.
    pub figures: Vec<(Figure, u64)>,
    /// How many random storms were run and have passed. `None` in a replay, if a design has passed the usual
    /// number of them, and while a named stage fails: a correct step can lower the count then.
    pub progress: Option<Progress>,
    /// The first stage that fails, if *safe* or *live* is missing. `None` in a replay.
    pub stage: Option<RedStage>,
    /// The run that explains that stage, or else the first missing star.
    pub shown: Option<Box<Shown>>,
    /// Whether each storm that was repeated gave the same run. If not, a replay may end differently.
    pub is_repeatable: bool,
    /// The seed of the first storm, if the contents of its messages or saves changed when it was repeated.
    changed: Option<u64>,
    /// The seed of the first storm that lost that star. The one that is shown may be of another kind.
    pub(crate) first_failure: Option<u64>,
}

/// A run that is shown to the learner.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shown {
    /// The seed of its storm.
    pub seed: u64,
    /// The broken promise and the evidence. `None` if the code panicked or did not return.
    pub broken: Option<Broken>,
    /// A summary of the run's trace or, for a cost, a stretch of it with a title.
    pub story: Trace,
    /// The indexes of the events of `story` that together break the promise, or at which the code failed.
    pub violation: Vec<usize>,
    /// The indexes of the events of `story` that the failure was shown to need: faults, requests, and
    /// messages that were lost, delayed or copied. It may need others too.
    pub needed: Vec<usize>,
    /// If the group missed a deadline with no alarm set and no message in transit, when it last acted.
    pub(crate) idle_since: Option<Millis>,
    /// The faults of the storm that had no effect.
    pub(crate) misses: Vec<Miss>,
    /// The members to which a long run is reduced. Empty for all.
    pub(crate) about: Vec<String>,
    /// The source of a test that fails in the same way. `None` for a cost, and for a call that never returns.
    pub test: Option<String>,
}

/// Once a star is lost, the search goes on for a simpler failure. It gets twice its usual budget, but at most
/// this many calls and unsafe storms.
const FURTHER_CALLS: u64 = 300_000;
const FURTHER_UNSAFE: usize = 30;

/// The storms that decide the stars and the search for a simpler failure share this many calls, so that a
/// design with expensive storms gets its verdict in time. Further aimed storms, further shrinking and further
/// polishing each get at most a third of the remainder, unless that is less than `MIN_SPARE_CALLS`.
const SHARED_CALLS: u64 = 1_500_000;
const MIN_SPARE_CALLS: u64 = 100_000;

/// Runs the storms. `begin` is called with the seed before each run.
///
/// It is generic, so the code that plays a world is compiled only for the lab that judges it.
pub fn judge<W: World>(launch: Launch<W::Task>, request: Request, begin: &mut dyn FnMut(u64)) -> Judgement {
    with_runner::<W, _>(launch, |runner| award_stars(&runner, request, begin))
}

/// Like [`judge`], but a verdict always comes from the storms that decide the stars.
pub(crate) fn judge_without_stages<W: World>(launch: Launch<W::Task>, request: Request) -> Judgement {
    with_runner::<W, _>(launch, |runner| {
        award_stars(&Runner { stages: Vec::new(), ..runner }, request, &mut |_| ())
    })
}

/// Calls `then` with the runner for this world and design.
pub(crate) fn with_runner<W: World, T>(launch: Launch<W::Task>, then: impl FnOnce(Runner<'_>) -> T) -> T {
    let runner = Runner {
        figures: W::FIGURES,
        names: (0..W::MEMBERS).map(W::name).collect(),
        draw: |seed| {
            let mut rng = Rng::new(seed);
            untyped(&match seed {
                ..FIRST_TARGETED => W::schedule(&mut rng),
                _ if LONG.contains(&seed) => W::long(seed - LONG.start, &mut rng),
                _ => W::targeted(&mut rng),
            })
        },
        request_source: |request| W::source(request.downcast_ref().expect("drawn by this world")),
        request_types: W::REQUEST_TYPES,
        long_runs: W::LONG_RUNS,
        space: Space {
            members: W::MEMBERS,
            end: W::STORM,
            limits: W::SEARCH,
            small: |rng| {
                let Small { schedule, faulty } = W::small(rng);
                Small { schedule: untyped(&schedule), faulty }
            },
            permits: |schedule| {
                let schedule = typed(schedule);
                schedule.iter().enumerate().all(|(index, timed)| match &timed.act {
                    Act::Request(to, request) => W::forbids(*to, request, &schedule[..index]).is_none(),
                    Act::Disruption(_) | Act::Stop => true,
                })
            },
        },
        stages: W::STAGES.iter().map(|stage| stage.name).collect(),
        staged: &|seed, until, begin| {
            let (run_seed, schedule) = stages::schedule::<W>(launch, seed, until, begin)?;
            Some(Storm { seed, run_seed, schedule: untyped(&schedule) })
        },
        play: &|seed, schedule, until, trace| run::<W>(launch, seed, &typed(schedule), until, trace),
        vary: &|seed, schedule, variation| vary::<W>(launch, seed, &typed(schedule), variation),
    };
    then(runner)
}

fn typed<R: Clone + 'static>(schedule: &[Timed<AnyRequest>]) -> Vec<Timed<R>> {
    let typed = |request: &AnyRequest| request.downcast_ref().cloned().expect("drawn by this world");
    schedule.iter().map(|timed| timed.map(typed)).collect()
}

pub(crate) fn untyped<R: Clone + 'static>(schedule: &[Timed<R>]) -> Vec<Timed<AnyRequest>> {
    schedule.iter().map(|timed| timed.map(|request| Rc::new(request.clone()) as AnyRequest)).collect()
}

fn award_stars(runner: &Runner<'_>, request: Request, begin: &mut dyn FnMut(u64)) -> Judgement {
    if let (Some(seed), Some(until)) = (request.only, request.until) {
        let storm = (runner.staged)(seed, Some(until), begin).unwrap_or_else(|| runner.storm(seed, begin));
        return Judgement::failed(runner.show(&storm, Some(until)));
    }
    let seeds = request.only.map_or(0..request.seeds, |seed| seed..seed + 1);
    let runs = run_random(runner, seeds, begin);
    let Some((first, run)) = runs.first() else { return Judgement::failed(Shown::empty(0)) };
    let again = runner.run(first, begin);
    let changed = ((again.sum, again.calls) != (run.sum, run.calls)).then_some(first.seed);
    let is_repeatable = again.repeats(run);
    let figures = averages(runner.figures, &runs);
    let mut rounds = Rounds::after(runner, runs, request.only.is_some(), begin);
    if let Some((storm, run)) = rounds.first_failure() {
        // An unsafe run stops before the deadlines, so a design that is not safe cannot earn *live* either.
        let safe = !is_unsafe(&run.end);
        let has_stages = request.only.is_none() && !runner.stages.is_empty();
        let (stage, failures) = has_stages.then(|| runner.first_red_stage(0, begin)).unzip();
        let failures = failures.unwrap_or_default();

        // The verdict is about the first red stage. If that is the last one, it is about the missing star.
        let (storm, run) = failures.last().map_or((storm, run), |(storm, run)| (storm, run));
        let is_repeatable = is_repeatable && runner.is_repeatable(storm, run, begin);
        let (seed, end) = (storm.seed, run.end.clone());
        let is_last_stage = failures.is_empty();
        let spare = MIN_SPARE_CALLS.max(SHARED_CALLS.saturating_sub(rounds.cost) / 3);
        let mut shown = if is_last_stage {
            // Aimed storms are small, so look among them. They only explain the failure, and affect no star.
            let searches_on = request.only.is_none() && !LONG.contains(&seed) && !is_flood(&end);
            let budget = if searches_on { FURTHER_CALLS.min(2 * rounds.effort).min(spare) } else { 0 };
            let further = runner.search(&mut rounds.search, budget, FURTHER_UNSAFE, begin);
            let Rounds { random, targeted, aimed, long, .. } = &rounds;
            runner.shortest_failure(&end, &[random, targeted, aimed, &further, long], spare, begin)
        } else {
            runner.shortest_failure(&end, &[&failures], spare, begin)
        };
        // In a nondeterministic design, the failure may have vanished by chance.
        if let Some(shown) = shown.as_mut().filter(|_| !is_repeatable) {
            shown.needed.clear();
        }
        let has_progress = request.only.is_none() && is_last_stage;
        return Judgement {
            safe,
            figures: if is_last_stage && !fails(&end, None) { figures } else { Vec::new() },
            progress: has_progress.then(|| Progress::of(&rounds.random, request.seeds, false)),
            stage,
            is_repeatable: is_repeatable && shown.is_some(),
            changed,
            first_failure: Some(seed),
            ..Judgement::failed(shown.unwrap_or_else(|| Shown::without_timeline(seed, &end)))
        };
    }
    let runs = rounds.random;
    let progress = request.only.is_none().then(|| Progress::of(&runs, request.seeds, true));
    let (figures, over) = match request.only {
        None => (figures.clone(), over_budget(&figures)),
        Some(seed) => costs_of_replay(runner, seed, figures, request.seeds, begin),
    };
    let shown = match over.is_empty() {
        true => request.only.map(|_| runner.replay(&runs[0].0, begin)),
        false => Some(runner.explain_cost(&runs, &figures, &over, begin)),
    };
    let (lean, shown) = (over.is_empty(), shown.map(Box::new));
    Judgement {
        safe: true,
        live: true,
        lean,
        figures,
        progress: progress.filter(|progress| !progress.is_usual()),
        stage: None,
        shown,
        is_repeatable,
        changed,
        first_failure: None,
    }
}

/// The indexes of the costs that exceed their budgets.
fn over_budget(figures: &[(Figure, u64)]) -> Vec<usize> {
    (0..figures.len()).filter(|index| figures[*index].1 > figures[*index].0.most).collect()
}

/// The costs that a replay shows, and the indexes of those that it fails on. A budget applies to the average
/// of the random storms, so an expensive run fails only if that average is too high as well.
fn costs_of_replay(
    runner: &Runner<'_>,
    seed: u64,
    figures: Vec<(Figure, u64)>,
    seeds: u64,
    begin: &mut dyn FnMut(u64),
) -> (Vec<(Figure, u64)>, Vec<usize>) {
    if seed >= FIRST_TARGETED {
        return (Vec::new(), Vec::new());
    }
    let mut over = over_budget(&figures);
    if over.is_empty() {
        return (figures, over);
    }
    let rejected = over_budget(&averages(runner.figures, &run_random(runner, 0..seeds, begin)));
    over.retain(|index| rejected.contains(index));
    // In a replay that passes, a cost above its budget would look like an error.
    (if over.is_empty() { Vec::new() } else { figures }, over)
}

impl Judgement {
    /// The verdict if the design declares a `static`. Nondeterminism alone costs no star, but all members
    /// share a `static` and it survives their crashes, so a design that depends on one evades the faults.
    #[must_use]
    pub fn with_static(self) -> Judgement {
        match self.changed {
            Some(seed) => Judgement::failed(Shown { broken: Some(two_runs()), ..Shown::empty(seed) }),
            None => self,
        }
    }

    fn failed(shown: Shown) -> Judgement {
        Judgement {
            safe: false,
            live: false,
            lean: false,
            figures: Vec::new(),
            progress: None,
            stage: None,
            shown: Some(Box::new(shown)),
            is_repeatable: true,
            changed: None,
            first_failure: None,
        }
    }
}

impl Shown {
    /// The rows of a failing run's summary, each with the index of its first event in `story`.
    pub fn timeline(&self) -> Vec<(usize, String)> {
        summary::timeline(&self.story, &[&self.violation[..], &self.needed].concat())
    }

    /// What the run shows about the broken promise, as lines. A verdict and a learner's test both print them.
    pub fn evidence(&self) -> Vec<String> {
        let detail = self.broken.iter().flat_map(|broken| broken.detail.lines());
        let mut lines: Vec<String> = detail.map(String::from).collect();
        if let Some(since) = self.idle_since {
            lines.push(format!("Nothing was left to happen: no member was called after {since},"));
            lines.push("and in the end no alarm was set and no message was in transit.".into());
        }
        lines
    }

    fn without_timeline(seed: u64, end: &End) -> Shown {
        let broken = if let End::Lost(lost) = end { Some(lost.broken.clone()) } else { None };
        Shown { broken, ..Shown::empty(seed) }
    }

    pub(crate) fn empty(seed: u64) -> Shown {
        Shown {
            seed,
            broken: None,
            story: Trace::default(),
            violation: Vec::new(),
            needed: Vec::new(),
            idle_since: None,
            misses: Vec::new(),
            about: Vec::new(),
            test: None,
        }
    }
}

fn two_runs() -> Broken {
    Broken::new(
        "The same run gives the same result each time.",
        "the first storm was run twice, with different results, and your file declares a `static`.\n\
         All members share a `static`, and it survives their crashes, so a design must not depend on one.\n\
         The runs do not show whether it caused the difference: the order of a `HashMap` or `HashSet`\n\
         and the system's clock also change between runs.",
    )
}

fn averages(figures: &[Figure], runs: &[Played]) -> Vec<(Figure, u64)> {
    let kept: Vec<&Run> = runs.iter().map(|(_, run)| run).filter(|run| run.end == End::Kept).collect();
    if kept.is_empty() {
        return Vec::new();
    }
    let mean = |index: usize| {
        let sum: u64 = kept.iter().map(|run| run.figures[index]).sum();
        sum.div_ceil(kept.len() as u64)
    };
    figures.iter().enumerate().map(|(index, figure)| (*figure, mean(index))).collect()
}

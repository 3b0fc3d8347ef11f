//! Runs a design in many storms, and awards up to three stars.

use std::any::Any;
use std::cell::Cell;
use std::ops::Range;
use std::rc::Rc;

use core_types::{Broken, Rng};
use design::Launch;
use trace::Trace;

use crate::cost::{self, Explanation, Traced};
use crate::disruption::Described;
use crate::run::{End, Run, run};
use crate::shrink::shrink;
use crate::summary::summary;
use crate::{Act, FIRST_TARGETED, Lost, Star, Timed, World};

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
    /// The number of random storms, with seeds from 0. Targeted storms follow.
    pub seeds: u64,
    /// Run only the storm with this seed.
    pub only: Option<u64>,
    /// With `only`: stop before the member call with this number, which crashed or hung in an earlier run.
    pub until: Option<u64>,
}

/// The verdict on a design.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Judgement {
    /// The promise was never broken.
    pub safe: bool,
    /// The group recovered in time after every storm.
    pub live: bool,
    /// The design is safe and live, and its costs are within budget.
    pub lean: bool,
    /// The costs, if any run completed.
    pub figures: Vec<(Figure, u64)>,
    /// The run that explains the first missing star.
    pub shown: Option<Box<Shown>>,
}

/// A run that is shown to the learner.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shown {
    /// The seed of its storm.
    pub seed: u64,
    /// The broken promise and the evidence. `None` if the code panicked or did not return.
    pub broken: Option<Broken>,
    /// Descriptions of the faults that cause the failure.
    pub faults: Vec<String>,
    /// A summary of the run's trace or, for a cost, a stretch of it with a title.
    pub story: Trace,
}

/// After this many member calls and at least `MIN_RUNS` storms, no more storms are run. This bounds the time
/// taken by a design that sends too many messages.
const ENOUGH_CALLS: u64 = 1_200_000;
const MIN_RUNS: usize = 20;

/// The number of random storms per targeted storm.
const RANDOM_PER_TARGETED: u64 = 5;

/// How many failing seeds are shrunk. The shortest result is shown.
const CANDIDATES: usize = 6;
/// The maximum number of runs for shrinking one seed.
const TRIES: u32 = 150;
/// A run with more calls than this is a message flood, and takes as long as a hundred normal runs.
const FLOOD: u64 = 50_000;
/// The maximum number of message floods during shrinking.
const FLOODS: u32 = 10;

/// How many runs are traced to estimate the parts of an average cost, and the calls after which fewer do.
const SAMPLE: usize = 16;
const SAMPLE_CALLS: u64 = 60_000;

/// Runs the storms. `begin` is called with the seed before each run.
pub fn judge<W: World>(launch: Launch<W::Task>, request: Request, begin: &mut dyn FnMut(u64)) -> Judgement {
    W::judge(launch, request, begin)
}

/// Implements [`World::judge`]. It is generic, so it gets the optimisation level of the calling crate.
pub(crate) fn play<W: World>(
    launch: Launch<W::Task>,
    request: Request,
    begin: &mut dyn FnMut(u64),
) -> Judgement {
    let bench = Bench {
        figures: W::FIGURES,
        names: (0..W::MEMBERS).map(W::name).collect(),
        is_lossy: W::LOSS > 0,
        draw: |seed| {
            let mut rng = Rng::new(seed);
            let schedule = if seed < FIRST_TARGETED { W::schedule(&mut rng) } else { W::targeted(&mut rng) };
            schedule.iter().map(|timed| timed.map(|request| Rc::new(request.clone()) as AnyRequest)).collect()
        },
        play: &|seed, schedule, until, trace| {
            let typed = |request: &AnyRequest| request.downcast_ref().cloned().expect("drawn by this world");
            let schedule: Vec<_> = schedule.iter().map(|timed| timed.map(typed)).collect();
            run::<W>(launch, seed, &schedule, until, trace)
        },
    };
    award_stars(&bench, request, begin)
}

fn award_stars(bench: &Bench<'_>, request: Request, begin: &mut dyn FnMut(u64)) -> Judgement {
    if let (Some(seed), Some(until)) = (request.only, request.until) {
        return Judgement::failed(bench.show(seed, &bench.schedule(seed), Some(until)));
    }
    let seeds = request.only.map_or(0..request.seeds, |seed| seed..seed + 1);
    let runs = bench.run_all(seeds, ENOUGH_CALLS, begin);
    let Some((first, run)) = runs.first() else { return Judgement::failed(Shown::empty(0)) };
    begin(*first);
    let again = bench.run(*first, &bench.schedule(*first));
    if (again.sum, again.calls) != (run.sum, run.calls) {
        return Judgement::failed(Shown { broken: Some(two_runs()), ..Shown::empty(*first) });
    }
    let is_unsafe = runs.iter().any(|(_, run)| fails(&run.end, None) || fails(&run.end, Some(Star::Safe)));
    let count = if is_unsafe { 0 } else { runs.len() as u64 / RANDOM_PER_TARGETED };
    let targeted =
        bench.run_all(FIRST_TARGETED..FIRST_TARGETED + count, ENOUGH_CALLS / RANDOM_PER_TARGETED, begin);
    // A targeted storm is shown only if no random one fails in the same way.
    let failing = |wanted: Option<Star>| -> Vec<u64> {
        let among = |runs: &[(u64, Run)]| -> Vec<u64> {
            runs.iter().filter(|(_, run)| fails(&run.end, wanted)).map(|(seed, _)| *seed).collect()
        };
        Some(among(&runs)).filter(|seeds| !seeds.is_empty()).unwrap_or_else(|| among(&targeted))
    };
    if let [seed, ..] = failing(None)[..] {
        return Judgement::failed(bench.shortest(&[seed], None, begin));
    }
    let figures = averages(bench.figures, &runs);
    let (unsafe_seeds, late) = (failing(Some(Star::Safe)), failing(Some(Star::Live)));
    let (safe, live) = (unsafe_seeds.is_empty(), late.is_empty() && !figures.is_empty());
    let lean = safe && live && figures.iter().all(|(figure, spent)| *spent <= figure.most);
    let shown = match () {
        () if !safe => Some(bench.shortest(&unsafe_seeds, Some(Star::Safe), begin)),
        () if !live => Some(bench.shortest(&late, Some(Star::Live), begin)),
        () if !lean => Some(bench.explain_cost(&runs, &figures, begin)),
        () => request.only.map(|seed| bench.show(seed, &bench.schedule(seed), None)),
    };
    Judgement { safe, live, lean, figures, shown: shown.map(Box::new) }
}

impl Judgement {
    fn failed(shown: Shown) -> Judgement {
        Judgement { safe: false, live: false, lean: false, figures: Vec::new(), shown: Some(Box::new(shown)) }
    }
}

impl Shown {
    fn empty(seed: u64) -> Shown {
        Shown { seed, broken: None, faults: Vec::new(), story: Trace::default() }
    }
}

/// Whether a run lost the star `wanted` or, for `None`, panicked.
fn fails(end: &End, wanted: Option<Star>) -> bool {
    match end {
        End::Lost(lost) => Some(lost.star) == wanted,
        End::Panicked(_) => wanted.is_none(),
        End::Kept | End::Stopped => false,
    }
}

fn two_runs() -> Broken {
    Broken::new(
        "The same run gives the same result each time.",
        "the first run was played twice, with different results.\n\
         A process must keep everything in its state or on its disk. \
         Look for a `static`, a clock, random numbers of your own, or iteration over a `HashMap`",
    )
}

fn averages(figures: &[Figure], runs: &[(u64, Run)]) -> Vec<(Figure, u64)> {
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

type AnyRequest = Rc<dyn Any>;
type Schedule = [Timed<AnyRequest>];
/// [`run`] with a given world and design.
type Play<'a> = dyn Fn(u64, &Schedule, Option<u64>, Option<&mut Trace>) -> Run + 'a;

/// A world and a design without their types, so that the judge is compiled once for all tasks.
struct Bench<'a> {
    figures: &'static [Figure],
    names: Vec<String>,
    is_lossy: bool,
    /// Generates the schedule for a seed.
    draw: fn(u64) -> Vec<Timed<AnyRequest>>,
    play: &'a Play<'a>,
}

impl Bench<'_> {
    fn schedule(&self, seed: u64) -> Vec<Timed<AnyRequest>> {
        (self.draw)(seed)
    }

    /// Runs these seeds, or as many of them as fit into `enough_calls`.
    fn run_all(&self, seeds: Range<u64>, enough_calls: u64, begin: &mut dyn FnMut(u64)) -> Vec<(u64, Run)> {
        let mut runs: Vec<(u64, Run)> = Vec::new();
        let mut calls = 0;
        for seed in seeds {
            let has_failed = || runs.iter().any(|(_, run)| run.end != End::Kept);
            if calls > enough_calls && (runs.len() >= MIN_RUNS || has_failed()) {
                break;
            }
            begin(seed);
            let run = self.run(seed, &self.schedule(seed));
            calls += run.calls;
            runs.push((seed, run));
        }
        runs
    }

    fn run(&self, seed: u64, schedule: &Schedule) -> Run {
        (self.play)(seed, schedule, None, None)
    }

    /// Shrinks the first few seeds, and returns the shortest failing run.
    fn shortest(&self, seeds: &[u64], star: Option<Star>, begin: &mut dyn FnMut(u64)) -> Shown {
        let floods = Cell::new(0);
        let candidates = seeds.iter().take(CANDIDATES).take_while(|_| floods.get() < FLOODS);
        let shrunk = candidates.map(|&seed| {
            begin(seed);
            let schedule = shrink(self.schedule(seed), TRIES, |schedule| {
                if floods.get() == FLOODS {
                    return false;
                }
                let run = self.run(seed, schedule);
                floods.set(floods.get() + u32::from(run.calls > FLOOD));
                fails(&run.end, star)
            });
            let calls = self.run(seed, &schedule).calls;
            (schedule.len(), calls, seed, schedule)
        });
        let best = shrunk.min_by_key(|(acts, calls, ..)| (*acts, *calls));
        best.map_or_else(|| Shown::empty(0), |(_, _, seed, schedule)| self.show(seed, &schedule, None))
    }

    fn show(&self, seed: u64, schedule: &Schedule, until: Option<u64>) -> Shown {
        let mut trace = Trace::default();
        let run = (self.play)(seed, schedule, until, Some(&mut trace));
        let (broken, about) = match run.end {
            End::Lost(Lost { broken, about, .. }) => (Some(broken), about),
            _ => (None, Vec::new()),
        };
        let about: Vec<String> = about.into_iter().map(|member| self.names[member].clone()).collect();
        // A schedule that was not shrunk contains irrelevant faults, so list no faults for it.
        let needed = if until.is_some() { &[][..] } else { schedule };
        let faults = needed.iter().filter_map(|timed| match &timed.act {
            Act::Disruption(disruption) => {
                Some(format!("{}: {}", timed.at, Described(disruption, &self.names)))
            }
            Act::Request(..) => None,
        });
        Shown { seed, broken, faults: faults.collect(), story: summary(trace, &about, self.is_lossy) }
    }

    /// Plays a completed run again with a trace. Only a nondeterministic design can fail to complete it.
    fn traced(&self, seed: u64, figure: usize, begin: &mut dyn FnMut(u64)) -> Option<Traced> {
        begin(seed);
        let mut trace = Trace::default();
        let run = (self.play)(seed, &self.schedule(seed), None, Some(&mut trace));
        let evidence = run.evidence.get(figure)?.clone();
        Some(Traced { seed, spent: run.figures[figure], evidence, ledger: run.ledger, trace })
    }

    /// Explains the first cost that is over its budget, and names the others.
    fn explain_cost(
        &self,
        runs: &[(u64, Run)],
        figures: &[(Figure, u64)],
        begin: &mut dyn FnMut(u64),
    ) -> Shown {
        let index = figures.iter().position(|(figure, spent)| *spent > figure.most).unwrap_or_default();
        let (figure, average) = &figures[index];
        // A replay judges its run alone, so prefer a run in which it will explain the same figure.
        let rank = |run: &Run| {
            let first = run.figures.iter().zip(self.figures).position(|(spent, figure)| *spent > figure.most);
            (first == Some(index), run.figures[index])
        };
        let seed = runs.iter().max_by_key(|(_, run)| rank(run)).map_or(0, |(seed, _)| *seed);
        let Some(worst) = self.traced(seed, index, begin) else { return Shown::empty(seed) };
        let above = |limit: u64| runs.iter().filter(|(_, run)| run.figures[index] > limit).count();
        let is_replay = runs.len() == 1;
        let intro = if is_replay {
            "The star depends on the average of all runs. In this one:".into()
        } else {
            let which = if above(worst.spent) == 0 { "the most expensive" } else { "one of them" };
            format!("{} of {} runs are over budget. In {which}, seed {seed}:", above(figure.most), runs.len())
        };
        let mut explanation = Explanation::new(worst);
        let mut calls = 0;
        for (seed, run) in runs.iter().take(SAMPLE) {
            if is_replay || !explanation.has_parts() || calls > SAMPLE_CALLS {
                break;
            }
            calls += run.calls;
            if let Some(run) = self.traced(*seed, index, begin) {
                explanation.add_to_sample(&run);
            }
        }
        let (text, story) = explanation.finish(figure, *average, &intro);
        let line = |(figure, spent): &(Figure, u64)| {
            let spent = format!("{spent} {}", figure.unit);
            format!("{}: {} (budget: {})", figure.name, spent.trim_end(), figure.most)
        };
        let mut seen = format!("{}\n{text}", line(&figures[index]));
        for other in figures.iter().filter(|(other, spent)| other.name != figure.name && *spent > other.most)
        {
            seen += &format!("\nAlso over budget: {}", line(other));
        }
        Shown { seed, broken: Some(Broken::new(cost::RULE, seen)), faults: Vec::new(), story }
    }
}

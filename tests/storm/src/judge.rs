//! Three stars for a design.

use std::cell::Cell;
use std::ops::Range;

use core_types::{Broken, Rng};
use design::{Launch, Task};
use trace::Trace;

use crate::disruption::Described;
use crate::run::{End, Run, run};
use crate::shrink::shrink;
use crate::summary::summary;
use crate::{Act, FIRST_TARGETED, Lost, Star, Timed, World};

/// Something that a design may spend, on average over all runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Figure {
    /// "time without a leader".
    pub name: &'static str,
    /// "ms".
    pub unit: &'static str,
    /// A lean design needs no more.
    pub most: u64,
    /// What the reference answer needs.
    pub reference: u64,
}

/// What to judge.
#[derive(Clone, Copy, Debug)]
pub struct Request {
    /// So many random storms, with the seeds from 0 on. Targeted storms follow.
    pub seeds: u64,
    /// Only this one.
    pub only: Option<u64>,
    /// Of that one only what comes before this call of a member: the answer did not survive it.
    pub until: Option<u64>,
}

/// What came of it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Judgement {
    /// The promise has never broken.
    pub safe: bool,
    /// All was well in time, each time.
    pub live: bool,
    /// And it cost little.
    pub lean: bool,
    /// What it cost, if any run came to its end.
    pub figures: Vec<(Figure, u64)>,
    /// Why the first star that is missing is missing.
    pub shown: Option<Box<Shown>>,
}

/// One run that tells why.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shown {
    /// The seed of its storm.
    pub seed: u64,
    /// The promise, and what was seen. None: the code panicked, or has not survived this run.
    pub broken: Option<Broken>,
    /// What it took, in words.
    pub faults: Vec<String>,
    /// The run, as a story.
    pub story: Trace,
}

/// After so many calls of its members a design has been seen enough, if it has been through a few storms: one that talks without end
/// should not keep its author waiting.
const ENOUGH_CALLS: u64 = 1_200_000;
const A_FEW: usize = 20;

/// There is one targeted storm for so many random ones.
const RANDOM_PER_TARGETED: u64 = 5;

/// Designs are tried with so many stories, of which the shortest is shown.
const CANDIDATES: usize = 6;
/// Runs that may be spent on making one of them shorter.
const TRIES: u32 = 150;
/// A run with more calls than this drowns in messages, and takes as long as a hundred others.
const FLOOD: u64 = 50_000;
/// So many of those may be spent on shorter stories.
const FLOODS: u32 = 10;

/// Plays the storms. `begin` hears the seed of each run before it is played.
pub fn judge<W: World>(launch: Launch<W::Task>, request: Request, begin: &mut dyn FnMut(u64)) -> Judgement {
    W::judge(launch, request, begin)
}

/// What [`World::judge`] does. It is compiled, and optimised or not, with the crate that calls it.
pub(crate) fn play<W: World>(
    launch: Launch<W::Task>,
    request: Request,
    begin: &mut dyn FnMut(u64),
) -> Judgement {
    let bench = Bench::<W> { launch };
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
    let figures = averages::<W>(&runs);
    let (unsafe_seeds, late) = (failing(Some(Star::Safe)), failing(Some(Star::Live)));
    let (safe, live) = (unsafe_seeds.is_empty(), late.is_empty() && !figures.is_empty());
    let lean = safe && live && figures.iter().all(|(figure, spent)| *spent <= figure.most);
    let shown = match () {
        () if !safe => Some(bench.shortest(&unsafe_seeds, Some(Star::Safe), begin)),
        () if !live => Some(bench.shortest(&late, Some(Star::Live), begin)),
        () if !lean => Some(bench.waste(&runs, &figures)),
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

/// Whether a run ended with this star lost, or (None) with a panic.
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
        "played twice, the first run went two ways.\nWhat a process knows must be in its state or on its disk. A `static`, a clock or random numbers of \
         your own, or the order of a `HashMap` would do this",
    )
}

fn averages<W: World>(runs: &[(u64, Run)]) -> Vec<(Figure, u64)> {
    let kept: Vec<&Run> = runs.iter().map(|(_, run)| run).filter(|run| run.end == End::Kept).collect();
    if kept.is_empty() {
        return Vec::new();
    }
    let mean = |index: usize| {
        let sum: u64 = kept.iter().map(|run| run.figures[index]).sum();
        sum.div_ceil(kept.len() as u64)
    };
    W::FIGURES.iter().enumerate().map(|(index, figure)| (*figure, mean(index))).collect()
}

type Schedule<W> = Vec<Timed<<<W as World>::Task as Task>::Request>>;

struct Bench<W: World> {
    launch: Launch<W::Task>,
}

impl<W: World> Bench<W> {
    fn schedule(&self, seed: u64) -> Schedule<W> {
        let mut rng = Rng::new(seed);
        if seed < FIRST_TARGETED { W::schedule(&mut rng) } else { W::targeted(&mut rng) }
    }

    /// Plays these seeds, or as many of them as fit into `enough_calls`.
    fn run_all(&self, seeds: Range<u64>, enough_calls: u64, begin: &mut dyn FnMut(u64)) -> Vec<(u64, Run)> {
        let mut runs: Vec<(u64, Run)> = Vec::new();
        let mut calls = 0;
        for seed in seeds {
            let has_failed = || runs.iter().any(|(_, run)| run.end != End::Kept);
            if calls > enough_calls && (runs.len() >= A_FEW || has_failed()) {
                break;
            }
            begin(seed);
            let run = self.run(seed, &self.schedule(seed));
            calls += run.calls;
            runs.push((seed, run));
        }
        runs
    }

    fn run(&self, seed: u64, schedule: &[Timed<<W::Task as Task>::Request>]) -> Run {
        run::<W>(self.launch, seed, schedule, None, None)
    }

    /// The shortest story among those of the first few seeds.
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

    fn show(&self, seed: u64, schedule: &Schedule<W>, until: Option<u64>) -> Shown {
        let mut trace = Trace::default();
        let run = run::<W>(self.launch, seed, schedule, until, Some(&mut trace));
        let (broken, about) = match run.end {
            End::Lost(Lost { broken, about, .. }) => (Some(broken), about),
            _ => (None, Vec::new()),
        };
        let names: Vec<String> = (0..W::MEMBERS).map(W::name).collect();
        // What was not made shorter has more in it than it takes.
        let needed = if until.is_some() { &[][..] } else { &schedule[..] };
        let faults = needed.iter().filter_map(|timed| match &timed.act {
            Act::Disruption(disruption) => Some(format!("{}: {}", timed.at, Described(disruption, &names))),
            Act::Request(..) => None,
        });
        Shown {
            seed,
            broken,
            faults: faults.collect(),
            story: summary(trace, &about.into_iter().map(W::name).collect::<Vec<_>>(), W::LOSS > 0),
        }
    }

    /// What the messages were that cost too much, in the run that cost most.
    fn waste(&self, runs: &[(u64, Run)], figures: &[(Figure, u64)]) -> Shown {
        let over = |(figure, spent): &(Figure, u64)| *spent > figure.most;
        let first = figures.iter().position(over).unwrap_or_default();
        let worst = runs.iter().max_by_key(|(_, run)| run.figures[first]);
        let seed = worst.map_or(0, |(seed, _)| *seed);
        let mut trace = Trace::default();
        let run = run::<W>(self.launch, seed, &self.schedule(seed), None, Some(&mut trace));
        let mut kinds: Vec<_> = run.kinds.into_iter().collect();
        kinds.sort_by_key(|(_, (_, bytes))| std::cmp::Reverse(*bytes));
        let kinds = kinds.iter().take(4).map(|(kind, (messages, bytes))| {
            let size =
                if *bytes < 10_000 { format!("{bytes} bytes") } else { format!("{} KB", bytes / 1000) };
            format!("{messages} `{kind}` with {size}")
        });
        let kinds: Vec<String> = kinds.collect();
        let sent = format!("messages in the run with seed {seed}: {}", kinds.join(", "));
        let sent = Some(sent).filter(|_| !kinds.is_empty());
        let over = figures.iter().filter(|figure| over(figure)).map(|(figure, spent)| {
            let spent = format!("{spent} {}", figure.unit);
            format!("{}: {} on average; {} would do", figure.name, spent.trim_end(), figure.most)
        });
        let costly = run.costly.lines().map(str::to_string);
        let seen = over.chain(costly).chain(sent).collect::<Vec<_>>().join("\n");
        Shown {
            broken: Some(Broken::new("A lean design stays within its budget.", seen)),
            ..Shown::empty(seed)
        }
    }
}

//! Runs storms for the judge, and prepares the run that explains a missing star.

use std::any::Any;
use std::ops::Range;
use std::rc::Rc;

use core_types::Broken;
use trace::Trace;

use crate::cost::{self, Explanation, Traced, congestion, flood};
use crate::prints::{self, Print};
use crate::run::fault_log::Miss;
use crate::run::variation::Variation;
use crate::run::{End, Run};
use crate::script::source::source;
use crate::search::{Search, Space};
use crate::summary::{Facts, Summary, summary};
use crate::{AIMED, DEFAULT_SEEDS, Figure, Lost, Shown, Star, Timed, needed};

/// How many runs are traced to estimate the parts of an average cost, and the calls after which fewer do.
const SAMPLE: usize = 16;
const SAMPLE_CALLS: u64 = 60_000;

/// How often a failing storm is repeated to detect nondeterminism, and the calls after which it no longer is.
const REPEATS: u64 = 8;
const REPEAT_CALLS: u64 = 20_000;

pub(crate) type AnyRequest = Rc<dyn Any>;
/// [`run`](crate::run()) with a given world and design.
type Play<'a> = dyn Fn(u64, &[Timed<AnyRequest>], Option<u64>, Option<&mut Trace>) -> Run + 'a;
/// [`vary`](crate::run::vary) with a given world and design.
type Vary<'a> = dyn Fn(u64, &[Timed<AnyRequest>], Variation<'_>) -> Run + 'a;
/// [`stages::schedule`](crate::stages::schedule) with a given world and design.
type Staged<'a> = dyn Fn(u64, Option<u64>, &mut dyn FnMut(u64)) -> Option<Storm> + 'a;
pub(crate) type Played = (Storm, Run);

/// Everything that determines a run, besides the design.
pub(crate) struct Storm {
    /// The seed with which a learner replays the storm.
    pub(crate) seed: u64,
    /// The seed of the run's random numbers. It differs from `seed` only in an aimed storm and in a stage.
    pub(crate) run_seed: u64,
    pub(crate) schedule: Vec<Timed<AnyRequest>>,
}

/// A world and a design without their types, so that the judge is compiled once for all tasks.
pub(crate) struct Runner<'a> {
    pub(crate) figures: &'static [Figure],
    pub(crate) names: Vec<String>,
    /// Generates the schedule of a random or targeted storm.
    pub(crate) draw: fn(u64) -> Vec<Timed<AnyRequest>>,
    /// [`World::source`](crate::World::source), and the types that it names.
    pub(crate) request_source: fn(&AnyRequest) -> String,
    pub(crate) request_types: (&'static str, &'static [&'static str]),
    /// The number of long storms.
    pub(crate) long_runs: u64,
    pub(crate) space: Space,
    /// The names of the stages.
    pub(crate) stages: Vec<&'static str>,
    pub(crate) staged: &'a Staged<'a>,
    pub(crate) play: &'a Play<'a>,
    pub(crate) vary: &'a Vary<'a>,
}

/// Whether a run lost the star `wanted` or, for `None`, panicked.
pub(crate) fn fails(end: &End, wanted: Option<Star>) -> bool {
    match end {
        End::Lost(lost) => Some(lost.star) == wanted,
        End::Panicked(_) => wanted.is_none(),
        End::Kept | End::Stopped => false,
    }
}

/// Whether a run lost all stars.
pub(crate) fn is_unsafe(end: &End) -> bool {
    fails(end, None) || fails(end, Some(Star::Safe))
}

impl Runner<'_> {
    /// The storm with this seed. An aimed storm depends on the earlier ones, so these are run again.
    pub(crate) fn storm(&self, seed: u64, begin: &mut dyn FnMut(u64)) -> Storm {
        if let Some(storm) = (self.staged)(seed, None, begin) {
            return storm;
        }
        if !AIMED.contains(&seed) {
            return Storm { seed, run_seed: seed, schedule: (self.draw)(seed) };
        }
        let mut search = Search::new(self.space);
        for _ in AIMED.start..seed {
            let run = self.run(&search.next(), begin);
            search.observe(run.history);
        }
        search.next()
    }

    /// Runs these seeds, or as many of them as fit into `enough_calls`. Unless a storm fails, it runs at
    /// least `min_runs`, however many calls they take.
    ///
    /// Thousands of schedules would fill the memory, so beyond the default number, a storm that passes is
    /// returned without its schedule. [`Runner::storm`] generates it again.
    pub(crate) fn run_all(
        &self,
        seeds: Range<u64>,
        enough_calls: u64,
        min_runs: u64,
        begin: &mut dyn FnMut(u64),
    ) -> Vec<Played> {
        let mut runs: Vec<Played> = Vec::new();
        let mut calls = 0;
        let mut has_failed = false;
        for seed in seeds {
            if calls > enough_calls && (runs.len() as u64 >= min_runs || has_failed) {
                break;
            }
            let mut storm = self.storm(seed, begin);
            let run = self.run(&storm, begin);
            if run.end == End::Kept && runs.len() as u64 >= DEFAULT_SEEDS {
                storm.schedule = Vec::new();
            }
            calls += run.cost();
            has_failed |= run.end != End::Kept;
            runs.push((storm, run));
        }
        runs
    }

    /// Runs further aimed storms, until they have taken `budget` calls or `enough` of them are unsafe.
    /// Returns those that failed.
    pub(crate) fn search(
        &self,
        search: &mut Search,
        mut budget: u64,
        enough: usize,
        begin: &mut dyn FnMut(u64),
    ) -> Vec<Played> {
        let (mut failed, mut unsafe_runs) = (Vec::new(), 0);
        while budget > 0 && unsafe_runs < enough {
            let storm = search.next();
            if !AIMED.contains(&storm.seed) {
                break;
            }
            let mut run = self.run(&storm, begin);
            budget = budget.saturating_sub(run.cost());
            search.observe(std::mem::take(&mut run.history));
            unsafe_runs += usize::from(is_unsafe(&run.end));
            if !matches!(run.end, End::Kept | End::Stopped) {
                failed.push((storm, run));
            }
        }
        failed
    }

    pub(crate) fn run(&self, storm: &Storm, begin: &mut dyn FnMut(u64)) -> Run {
        begin(storm.seed);
        (self.play)(storm.run_seed, &storm.schedule, None, None)
    }

    /// Whether this storm gives the same run again. A small hash set often has the same order twice, so a
    /// short run is repeated several times.
    pub(crate) fn is_repeatable(&self, storm: &Storm, run: &Run, begin: &mut dyn FnMut(u64)) -> bool {
        let repeats = (REPEAT_CALLS / run.calls.max(1)).clamp(1, REPEATS);
        (0..repeats).all(|_| self.run(storm, begin).repeats(run))
    }

    /// Shows a storm in a run of its own, so that the learner sees only what the design prints in that run.
    /// If it fails, it is also offered as a test.
    pub(crate) fn replay(&self, storm: &Storm, begin: &mut dyn FnMut(u64)) -> Shown {
        begin(storm.seed);
        let shown = self.show(storm, None);
        if shown.violation.is_empty() {
            return shown;
        }
        let test = source(self, self.without_missed_crashes(storm, &shown.misses).as_ref().unwrap_or(storm));
        Shown { test: Some(test), ..shown }
    }

    /// The storm without its crashes that never happened, if it has some and gives the same run without them.
    /// They would make its test fail even after the design is corrected.
    fn without_missed_crashes(&self, storm: &Storm, misses: &[Miss]) -> Option<Storm> {
        let mut schedule = storm.schedule.clone();
        for miss in misses.iter().rev().filter(|miss| miss.fault.is_crash()) {
            schedule.remove(miss.index);
        }
        let run = |schedule: &[Timed<AnyRequest>]| (self.play)(storm.run_seed, schedule, None, None);
        let is_shorter = schedule.len() < storm.schedule.len();
        (is_shorter && run(&schedule).repeats(&run(&storm.schedule))).then_some(Storm { schedule, ..*storm })
    }

    pub(crate) fn show(&self, storm: &Storm, until: Option<u64>) -> Shown {
        self.summarise(storm, until, true)
    }

    /// Shows a storm as if the design printed nothing, so that a print cannot affect which storm is chosen.
    /// It does not look for the needed events either, which takes many runs.
    pub(crate) fn draft(&self, storm: &Storm) -> Shown {
        self.summarise(storm, None, false)
    }

    fn summarise(&self, storm: &Storm, until: Option<u64>, is_final: bool) -> Shown {
        let (Storm { seed, run_seed, schedule }, mut trace) = (storm, Trace::default());
        let run = (self.play)(*run_seed, schedule, until, Some(&mut trace));
        let is_examined = is_final && !flood::is_flood(&run.end);
        let needed = if is_examined { needed::find(self, storm, &run, &trace) } else { Vec::new() };
        let prints = if is_final { run.prints } else { Vec::new() };
        let has_failed = until.is_some() || !matches!(run.end, End::Kept | End::Stopped);
        let last = trace.events.len().checked_sub(1).filter(|_| has_failed);
        let (broken, about, reports) = match run.end {
            End::Lost(lost) if flood::is_flood(&run.end) => {
                let mut shown = flood::explain(*seed, lost.broken, run.ledger, trace);
                prints::add_to_stretch(&mut shown.story, &prints);
                return Shown { violation: vec![shown.story.events.len() - 1], misses: run.misses, ..shown };
            }
            End::Lost(Lost { star, mut broken, about, reports }) => {
                let backlog = congestion::explain(&run.ledger, &trace, run.ended_at);
                if let Some(backlog) = backlog.filter(|_| star == Star::Live) {
                    broken.detail += &format!("\n{backlog}");
                }
                (Some(broken), about, reports)
            }
            _ => (None, Vec::new(), Vec::new()),
        };
        let earlier = reports.into_iter().filter_map(|report| run.ledger.report_event(report));
        let facts = Facts {
            about: about.into_iter().map(|member| self.names[member].clone()).collect(),
            violation: earlier.chain(last).collect(),
            needed,
            delays: run.delays,
            alarms: run.ledger.alarms().collect(),
            prints,
        };
        let Summary { story, violation, needed } = summary(trace, &facts);
        let Run { idle_since, misses, .. } = run;
        Shown {
            seed: *seed,
            broken,
            story,
            violation,
            needed,
            idle_since,
            misses,
            about: facts.about,
            test: None,
        }
    }

    /// Plays a completed run again with a trace. Only a nondeterministic design can fail to complete it.
    fn traced(
        &self,
        storm: &Storm,
        figure: usize,
        begin: &mut dyn FnMut(u64),
    ) -> Option<(Traced, Vec<Print>)> {
        begin(storm.seed);
        let mut trace = Trace::default();
        let run = (self.play)(storm.run_seed, &storm.schedule, None, Some(&mut trace));
        let evidence = run.evidence.get(figure)?.clone();
        let spent = run.figures[figure];
        Some((Traced { seed: storm.seed, spent, evidence, ledger: run.ledger, trace }, run.prints))
    }

    /// Explains the first of the costs with the indexes `over`, and names the others.
    pub(crate) fn explain_cost(
        &self,
        runs: &[Played],
        figures: &[(Figure, u64)],
        over: &[usize],
        begin: &mut dyn FnMut(u64),
    ) -> Shown {
        let index = over[0];
        let (figure, average) = &figures[index];
        // Prefer a run in which no earlier figure is over its budget, so that the two are not confused.
        let rank = |run: &Run| {
            let first = run.figures.iter().zip(self.figures).position(|(spent, figure)| *spent > figure.most);
            (first == Some(index), run.figures[index])
        };
        let Some((storm, _)) = runs.iter().max_by_key(|(_, run)| rank(run)) else { return Shown::empty(0) };
        let seed = storm.seed;
        let storm = self.storm(seed, begin);
        let Some((worst, prints)) = self.traced(&storm, index, begin) else { return Shown::empty(seed) };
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
        for (storm, run) in runs.iter().take(SAMPLE) {
            if is_replay || !explanation.has_parts() || calls > SAMPLE_CALLS {
                break;
            }
            calls += run.calls;
            if let Some((run, _)) = self.traced(storm, index, begin) {
                explanation.add_to_sample(&run);
            }
        }
        let (text, mut story) = explanation.finish(figure, *average, &intro);
        prints::add_to_stretch(&mut story, &prints);
        let line = |(figure, spent): &(Figure, u64)| {
            let spent = format!("{spent} {}", figure.unit);
            format!("{}: {} (budget: {})", figure.name, spent.trim_end(), figure.most)
        };
        let mut seen = format!("{}\n{text}", line(&figures[index]));
        for other in &over[1..] {
            seen += &format!("\nAlso over budget: {}", line(&figures[*other]));
        }
        Shown { seed, broken: Some(Broken::new(cost::RULE, seen)), story, ..Shown::empty(seed) }
    }
}

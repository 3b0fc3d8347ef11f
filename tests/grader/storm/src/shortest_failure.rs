//! Finds the failing run with the shortest verdict.
//!
//! The first failure is usually a large storm, in which the mistake is one step among hundreds. So several
//! failures are [shrunk](shrink), and the best of them are [polished](polish). Budgets count member calls, so
//! the result is the same on every machine. What becomes of a storm depends on that storm alone, because its
//! seed must replay the run that is shown.

use core_types::Millis;

use crate::cost::flood::is_flood;
use crate::disruption::sort_by_time;
use crate::run::variation::Variation;
use crate::run::{End, Run};
use crate::runner::{AnyRequest, Played, Runner, Storm, is_unsafe};
use crate::shrink::{polish, shrink};
use crate::targeted::fault;
use crate::{Act, Disruption, Shown, Star, Timed};

/// The most storms that are shrunk, and the calls after which no further one is.
const CANDIDATES: usize = 16;
const ALL_CALLS: u64 = 500_000;
/// How many of the shrunk storms are polished.
const FINALISTS: usize = 3;
/// Shrinking or polishing a storm may take as many calls as this number of its runs, within these limits.
const RUNS: u64 = 200;
const MIN_CALLS: u64 = 20_000;
const MAX_SHRINKING_CALLS: u64 = 200_000;
const MAX_POLISHING_CALLS: u64 = 150_000;
/// A variant may fail this much later than its storm, because any change alters the delays of some messages.
const JITTER: Millis = Millis(20);
/// A traced and summarised run takes about this many times as long as a plain one.
const TRACING: u64 = 4;
/// The length of a verdict that was too expensive to draft. Any other one is preferred.
const UNMEASURED: usize = usize::MAX;
/// A verdict with this many lines of evidence and timeline is short enough to end the search.
const SHORT: usize = 20;
/// How often the chosen storm is run at most, because a nondeterministic design may not fail each time.
const ATTEMPTS: usize = 20;

/// The columns of a timeline in a terminal of 100, and the length at which the screen truncates a row.
const COLUMNS: usize = 85;
const WIDEST: usize = 150;

type Schedule = Vec<Timed<AnyRequest>>;

/// The star and the rule that a run breaks. `None` for a panic.
type Failure<'a> = Option<(Star, &'a str)>;

fn failure(end: &End) -> Option<Failure<'_>> {
    match end {
        End::Lost(lost) => Some(Some((lost.star, &lost.broken.rule))),
        End::Panicked(_) => Some(None),
        End::Kept | End::Stopped => None,
    }
}

/// Runs variants of one storm, as long as its budget lasts.
struct Trials<'a> {
    runner: &'a Runner<'a>,
    storm: &'a Storm,
    failure: Option<Failure<'a>>,
    /// The time by which a variant must fail.
    deadline: Option<Millis>,
    budget: u64,
    spent: u64,
}

impl<'a> Trials<'a> {
    fn new(runner: &'a Runner<'a>, (storm, run): &'a Played, calls: u64, limit: u64) -> Self {
        // Without one of its requests, a storm often fails in the checks that follow it, many seconds after
        // the fault. A deadline in those checks is missed late in any case.
        let could_be_postponed = is_unsafe(&run.end) || run.ended_at < runner.space.end;
        let deadline = could_be_postponed.then(|| run.ended_at + JITTER);
        let budget = (calls * RUNS).clamp(MIN_CALLS, limit);
        Trials { runner, storm, failure: failure(&run.end), deadline, budget, spent: 0 }
    }

    /// The run of this schedule, if it fails in the same way as the storm, and no later.
    fn failing(&mut self, schedule: &[Timed<AnyRequest>]) -> Option<Run> {
        if self.spent >= self.budget {
            return None;
        }
        let until = Some(self.budget - self.spent + 1);
        let variation = Variation { end: self.deadline, until, ..Variation::default() };
        let run = (self.runner.vary)(self.storm.run_seed, schedule, variation);
        self.spent += run.effort().max(1);
        (failure(&run.end) == self.failure).then_some(run)
    }

    /// The length of the verdict on a schedule whose run takes this many calls. It is `UNMEASURED` if a few
    /// traced runs would use up the budget for polishing.
    fn lines(&mut self, schedule: &[Timed<AnyRequest>], calls: u64) -> usize {
        if calls * TRACING > MAX_POLISHING_CALLS / 4 {
            return UNMEASURED;
        }
        self.spent += calls * TRACING;
        lines(&self.runner.draft(&Storm { schedule: schedule.to_vec(), ..*self.storm }))
    }

    /// Shrinks the storm, whose run is `run`. Crash loops are first replaced with their single crashes, so
    /// that most of these can be removed.
    fn shrink(&mut self, run: &Run) -> Shrunk {
        let mut schedule = self.storm.schedule.clone();
        if !run.loop_crashes.is_empty() {
            let mut single = schedule.clone();
            single.retain(|timed| !matches!(timed.act, Act::Disruption(Disruption::CrashRepeatedly { .. })));
            single.extend(run.loop_crashes.iter().map(|(at, crash)| fault(*at, *crash)));
            if self.failing(&single).is_some() {
                schedule = single;
            }
        }
        // Actions after the failure have no effect.
        schedule.retain(|timed| timed.at <= run.ended_at);
        sort_by_time(&mut schedule);
        let mut calls = run.effort();
        let schedule =
            shrink(schedule, |schedule| self.failing(schedule).map(|run| calls = run.effort()).is_some());
        Shrunk { lines: self.lines(&schedule, calls), calls, schedule }
    }

    fn polish(&mut self, Shrunk { schedule, lines, .. }: Shrunk) -> (usize, Schedule) {
        if lines == UNMEASURED {
            return (lines, schedule);
        }
        polish(schedule, lines, |schedule| {
            let calls = self.failing(schedule)?.effort();
            Some(self.lines(schedule, calls))
        })
    }
}

struct Shrunk {
    schedule: Schedule,
    calls: u64,
    lines: usize,
}

/// About how many lines of the screen the evidence and the timeline take.
fn lines(shown: &Shown) -> usize {
    let width = |row: &str| row.split_whitespace().map(|word| word.chars().count() + 1).sum::<usize>();
    let rows = shown.timeline().into_iter().map(|(_, row)| width(&row).min(WIDEST).div_ceil(COLUMNS));
    rows.sum::<usize>() + shown.broken.as_ref().map_or(0, |broken| broken.detail.lines().count())
}

impl Runner<'_> {
    /// The shortest run that ends like `first`. It is derived from the storms in `kinds`, which take turns,
    /// each kind beginning with its smallest run. `None` if a nondeterministic design does not fail again.
    ///
    /// One storm is always shrunk and polished. Others are tried only until that has taken `spare` calls.
    pub(crate) fn shortest_failure(
        &self,
        first: &End,
        kinds: &[&[Played]],
        spare: u64,
        begin: &mut dyn FnMut(u64),
    ) -> Option<Shown> {
        let mut queue: Vec<(usize, &Played)> = Vec::new();
        for runs in kinds {
            let mut alike: Vec<_> =
                runs.iter().filter(|(_, run)| failure(&run.end) == failure(first)).collect();
            alike.sort_by_key(|(_, run)| run.calls);
            queue.extend(alike.into_iter().enumerate());
        }
        queue.sort_by_key(|(turn, (_, run))| (*turn, run.calls));
        // Each run of a flood is expensive, and shrinking would not shorten its verdict.
        if is_flood(first) {
            let (_, (storm, _)) = queue.first()?;
            return self.reproduce(storm, first, begin);
        }
        let (mut candidates, mut spent) = (Vec::new(), 0);
        let budget = ALL_CALLS.min(spare);
        for (_, played @ (storm, run)) in queue.into_iter().take(CANDIDATES) {
            begin(storm.seed);
            let mut trials = Trials::new(self, played, run.effort(), MAX_SHRINKING_CALLS);
            let shrunk = trials.shrink(run);
            spent += trials.spent;
            let is_done = shrunk.lines <= SHORT || spent > budget;
            candidates.push((played, shrunk));
            if is_done {
                break;
            }
        }
        candidates.sort_by_key(|(_, shrunk)| shrunk.lines);
        let (mut finalists, mut spent) = (Vec::new(), 0);
        for (played @ (storm, _), shrunk) in candidates.into_iter().take(FINALISTS) {
            begin(storm.seed);
            let mut trials = Trials::new(self, played, shrunk.calls, MAX_POLISHING_CALLS);
            let (lines, schedule) = trials.polish(shrunk);
            spent += trials.spent;
            finalists.push((lines, Storm { schedule, ..*storm }));
            if lines <= SHORT || spent > budget / 2 {
                break;
            }
        }
        let (_, storm) = finalists.into_iter().min_by_key(|(lines, _)| *lines)?;
        self.reproduce(&storm, first, begin)
    }

    /// Shows a run of this storm that ends like `first`.
    fn reproduce(&self, storm: &Storm, first: &End, begin: &mut dyn FnMut(u64)) -> Option<Shown> {
        let rule = failure(first)?.map(|(_, rule)| rule);
        (0..ATTEMPTS).map(|_| self.replay(storm, begin)).find(|shown| {
            !shown.violation.is_empty() && shown.broken.as_ref().map(|broken| broken.rule.as_str()) == rule
        })
    }
}

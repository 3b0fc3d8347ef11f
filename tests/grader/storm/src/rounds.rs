//! The order in which a design faces the kinds of storm, and how many of each.

use std::ops::Range;

use crate::cost::flood::is_flood;
use crate::runner::{Played, Runner, fails, is_unsafe};
use crate::search::Search;
use crate::{FIRST_TARGETED, LONG, Star};

/// The number of random storms, unless the learner asks for another.
pub const DEFAULT_SEEDS: u64 = 200;

/// While none fails, at least this many storms of a kind are run, however many calls they take.
const MIN_RUNS: u64 = 20;

/// After this many member calls, no more random storms are run. This bounds the time taken by a design that
/// sends too many messages.
const ENOUGH_CALLS: u64 = 1_200_000;

/// The number of random storms per targeted storm.
const RANDOM_PER_TARGETED: u64 = 5;

/// The most calls for the aimed storms of a design that has already lost *live*. Such a design often retries
/// without end, which makes every storm expensive. It gets the whole search once it is live.
const MAX_EFFORT_UNLESS_LIVE: u64 = 400_000;

/// The search for aimed storms ends after this many unsafe ones.
const ENOUGH_UNSAFE: usize = 6;

/// The storms that decide *safe* and *live*. A kind is run only if the design was safe in all earlier ones.
pub(crate) struct Rounds {
    pub(crate) random: Vec<Played>,
    pub(crate) targeted: Vec<Played>,
    /// Only those that failed.
    pub(crate) aimed: Vec<Played>,
    pub(crate) long: Vec<Played>,
    /// The search for aimed storms, which can be continued.
    pub(crate) search: Search,
    /// The budget of that search, in member calls.
    pub(crate) effort: u64,
    /// About what all these storms have cost, in member calls.
    pub(crate) cost: u64,
}

impl Rounds {
    /// Runs the storms that follow the `random` ones. A replay has none.
    pub(crate) fn after(
        runner: &Runner<'_>,
        random: Vec<Played>,
        is_replay: bool,
        begin: &mut dyn FnMut(u64),
    ) -> Rounds {
        let is_safe = |runs: &[Played]| !runs.iter().any(|(_, run)| is_unsafe(&run.end));
        let enough_calls = ENOUGH_CALLS / RANDOM_PER_TARGETED;

        let goes_on = !is_replay && is_safe(&random);
        let count = if goes_on { random.len() as u64 / RANDOM_PER_TARGETED } else { 0 };
        let targeted = runner.run_all(FIRST_TARGETED..FIRST_TARGETED + count, enough_calls, MIN_RUNS, begin);

        let goes_on = goes_on && is_safe(&targeted);
        let calls: u64 = random.iter().chain(&targeted).map(|(_, run)| run.calls).sum();
        let mut effort = calls * runner.space.limits.effort / 100;
        if random.iter().chain(&targeted).any(|(_, run)| fails(&run.end, Some(Star::Live))) {
            effort = effort.min(MAX_EFFORT_UNLESS_LIVE);
        }
        let mut search = Search::new(runner.space);
        let aimed = runner.search(&mut search, if goes_on { effort } else { 0 }, ENOUGH_UNSAFE, begin);

        // A long storm allows millions of messages, and a design that floods would send them all.
        let floods = random.iter().chain(&targeted).chain(&aimed).any(|(_, run)| is_flood(&run.end));
        let count = if goes_on && is_safe(&aimed) && !floods { runner.long_runs } else { 0 };
        let long = runner.run_all(LONG.start..LONG.start + count, enough_calls, MIN_RUNS, begin);

        let played: u64 = random.iter().chain(&targeted).chain(&long).map(|(_, run)| run.cost()).sum();
        let cost = played + if goes_on { effort } else { 0 };
        Rounds { random, targeted, aimed, long, search, effort, cost }
    }

    /// The storm that decides the verdict: the first that panicked, or else was not safe, or else not live.
    pub(crate) fn first_failure(&self) -> Option<&Played> {
        let runs = || [&self.random, &self.targeted, &self.aimed, &self.long].into_iter().flatten();
        [None, Some(Star::Safe), Some(Star::Live)]
            .into_iter()
            .find_map(|star| runs().find(|(_, run)| fails(&run.end, star)))
    }
}

/// Runs the random storms. A learner who asks for more than the default gets all of them, unless one fails.
/// The score then says how many were run.
pub(crate) fn run_random(runner: &Runner<'_>, seeds: Range<u64>, begin: &mut dyn FnMut(u64)) -> Vec<Played> {
    let requested = seeds.end - seeds.start;
    let min_runs = if requested > DEFAULT_SEEDS { requested } else { MIN_RUNS };
    runner.run_all(seeds, ENOUGH_CALLS, min_runs, begin)
}

#[cfg(test)]
mod tests {
    use design::thirty_replicas::{ThirtyReplicas, Write};
    use design::{Id, Io, Member, launch};

    use super::*;
    use crate::judge::with_runner;
    use crate::tasks::thirty_replicas::ThirtyReplicasWorld;

    /// Exceeds the limit on messages in a few calls, before any of them has arrived.
    struct Flooding;

    impl Member for Flooding {
        type Task = ThirtyReplicas;
        type Message = ();
        type Disk = ();

        fn start(_: Option<()>, io: &mut Io<Self>) -> Self {
            (0..4000).for_each(|_| io.send(1, ()));
            Flooding
        }

        fn request(&mut self, _: Write, _: &mut Io<Self>) {}

        fn message(&mut self, _: Id, (): (), _: &mut Io<Self>) {}

        fn alarm(&mut self, _: &mut Io<Self>) {}
    }

    #[test]
    fn a_design_that_floods_faces_only_a_few_storms() {
        let mut storms = 0;
        let begin = &mut |seed| {
            storms += 1;
            assert!(storms <= 10 && !LONG.contains(&seed), "storm {storms} has the seed {seed}");
        };
        with_runner::<ThirtyReplicasWorld, _>(launch::<Flooding>, |runner| {
            let rounds = Rounds::after(&runner, run_random(&runner, 0..DEFAULT_SEEDS, begin), false, begin);
            assert!(rounds.first_failure().is_some_and(|(_, run)| is_flood(&run.end)));
        });
    }
}

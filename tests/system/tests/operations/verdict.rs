//! Compares the records of several runs, and decides whether a difference counts.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use crate::plan::port;

/// What a run has shown, in the order of its steps.
pub(crate) type Record = BTreeMap<Fact, String>;

/// Something that is observed at a node in one step.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct Fact {
    pub(crate) step: usize,
    pub(crate) topic: Topic,
    pub(crate) node: usize,
}

/// The kinds of fact, the most serious first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Topic {
    Panic,
    /// Why the run could not continue. Only a step that failed has this fact.
    Progress,
    Data,
    Replies,
    Link,
    FullSyncs,
}

/// A fact on which `ha-server` and Redis disagree.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Difference {
    pub(crate) fact: Fact,
    pub(crate) ours: Option<String>,
    pub(crate) redis: Option<String>,
}

impl fmt::Display for Difference {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let port = port(self.fact.node);
        match self.fact.topic {
            Topic::Panic => write!(out, "a panic of {port}"),
            Topic::Progress => write!(out, "the outcome"),
            Topic::Data => write!(out, "the data of {port}"),
            Topic::Replies => write!(out, "the replies of {port}"),
            Topic::Link => write!(out, "master_link_status of {port}"),
            Topic::FullSyncs => write!(out, "sync_full of {port}"),
        }?;
        let [ours, redis] = [&self.ours, &self.redis].map(|value| value.as_deref().unwrap_or("no problem"));
        write!(out, " in step {}\n  ha-server: {ours}\n  Redis:     {redis}", self.fact.step)
    }
}

/// What a difference means.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Verdict {
    LikeValkey,
    RedisVaries,
    RedisStalls,
    Intermittent,
    Fault,
}

impl Verdict {
    /// Whether the plan could not be judged to its end.
    pub(crate) fn is_set_aside(self) -> bool {
        matches!(self, Verdict::RedisVaries | Verdict::RedisStalls)
    }

    /// Whether the test fails.
    pub(crate) fn is_failure(self) -> bool {
        matches!(self, Verdict::Intermittent | Verdict::Fault)
    }

    pub(crate) fn describe(self) -> &'static str {
        match self {
            Verdict::LikeValkey => "allowed, because Valkey does the same",
            Verdict::RedisVaries => "set aside, because Redis disagrees with itself",
            Verdict::RedisStalls => "set aside, because Redis does not finish the plan",
            Verdict::Intermittent => "DIFFERENT in one run only, which suggests a race in ha-server",
            Verdict::Fault => "DIFFERENT",
        }
    }
}

/// The further runs that are needed once `ha-server` and Redis disagree.
pub(crate) struct Witnesses {
    pub(crate) redis_again: Record,
    pub(crate) valkey: Option<Record>,
}

/// Judges every fact, so that an allowed difference cannot hide a later fault. Returns the first difference
/// that is not allowed, or else the first that is. `None` means that both servers did the same.
pub(crate) fn judge(
    ours: &Record,
    redis: &Record,
    witnesses: impl FnOnce() -> Witnesses,
) -> Option<(Verdict, Difference)> {
    let difference = |fact: &Fact| Difference {
        fact: *fact,
        ours: ours.get(fact).cloned(),
        redis: redis.get(fact).cloned(),
    };
    if let Some(panic) = ours.keys().find(|fact| fact.topic == Topic::Panic) {
        return Some((Verdict::Fault, difference(panic)));
    }
    if ours == redis {
        return stall(redis).map(|fact| (Verdict::RedisStalls, difference(fact)));
    }
    let Witnesses { redis_again, valkey } = witnesses();
    let mut allowed = None;
    for fact in ours.keys().chain(redis.keys()).chain(redis_again.keys()).collect::<BTreeSet<_>>() {
        let agrees = |record: &Record| record.get(fact) == ours.get(fact);
        let verdict = if redis.get(fact) != redis_again.get(fact) {
            Verdict::RedisVaries
        } else if stall(redis) == Some(fact) {
            Verdict::RedisStalls
        } else if agrees(redis) {
            continue;
        } else if valkey.as_ref().is_some_and(agrees) {
            Verdict::LikeValkey
        } else {
            Verdict::Fault
        };
        if verdict != Verdict::LikeValkey {
            return Some((verdict, difference(fact)));
        }
        allowed.get_or_insert((verdict, difference(fact)));
    }
    allowed
}

/// How often both servers play a plan again to see whether a fault repeats.
const REPLAYS: usize = 3;

/// Checks a fault against further records of `ha-server` and Redis. Timing can produce a rare result on
/// Redis too, so the seed is set aside if Redis changes its result for this very fact. If only `ha-server`
/// changes its result, the seed still fails, because that is what a race in the node looks like.
pub(crate) fn confirm(difference: &Difference, mut replay: impl FnMut() -> [Record; 2]) -> Verdict {
    let fact = &difference.fact;
    if fact.topic == Topic::Panic {
        return Verdict::Fault;
    }
    let result = |record: &Record| {
        let is_reached = stall(record).is_none_or(|stall| stall >= fact);
        is_reached.then(|| record.get(fact).cloned())
    };
    for _ in 0..REPLAYS {
        let [ours, redis] = replay();
        if result(&redis).is_some_and(|value| value != difference.redis) {
            return Verdict::RedisVaries;
        }
        if result(&ours).is_some_and(|value| value != difference.redis) {
            return Verdict::Fault;
        }
    }
    Verdict::Intermittent
}

fn stall(record: &Record) -> Option<&Fact> {
    record.keys().find(|fact| fact.topic == Topic::Progress)
}

mod tests {
    use super::Verdict::*;
    use super::*;

    /// One step for each character: a letter is data, `.` is a stall, and `!` is a panic.
    fn record(text: &str) -> Record {
        let topic = |ch| match ch {
            '.' => Topic::Progress,
            '!' => Topic::Panic,
            _ => Topic::Data,
        };
        text.char_indices().map(|(step, ch)| (Fact { step, topic: topic(ch), node: 0 }, ch.into())).collect()
    }

    /// The verdict and its step. An empty text stands for a run that was not made.
    fn verdict([ours, redis, again, valkey]: [&str; 4]) -> Option<(Verdict, usize)> {
        let valkey = (!valkey.is_empty()).then(|| record(valkey));
        let witnesses = || Witnesses { redis_again: record(again), valkey };
        judge(&record(ours), &record(redis), witnesses).map(|(verdict, found)| (verdict, found.fact.step))
    }

    #[test]
    fn equal_runs_need_no_witnesses() {
        assert_eq!(judge(&record("ab"), &record("ab"), || panic!("another run")), None);
    }

    #[test]
    fn a_difference_counts_if_redis_agrees_with_itself_up_to_it() {
        assert_eq!(verdict(["axc", "abc", "abc", ""]), Some((Fault, 1)));
        assert_eq!(verdict(["axc", "abc", "abz", ""]), Some((Fault, 1)));
        assert_eq!(verdict(["axc", "abc", "azc", ""]), Some((RedisVaries, 1)));
        assert_eq!(verdict(["axc", "abc", "zbc", ""]), Some((RedisVaries, 0)));
    }

    #[test]
    fn valkey_must_have_exactly_our_result() {
        assert_eq!(verdict(["ax", "ab", "ab", "ax"]), Some((LikeValkey, 1)));
        assert_eq!(verdict(["ax", "ab", "ab", "ay"]), Some((Fault, 1)));
    }

    #[test]
    fn an_allowed_difference_does_not_hide_a_later_fault() {
        assert_eq!(verdict(["xy", "ab", "ab", "xb"]), Some((Fault, 1)));
    }

    #[test]
    fn a_run_that_stalls_is_not_a_success() {
        assert_eq!(verdict(["a.", "abc", "abc", "."]), Some((Fault, 1)));
        assert_eq!(verdict(["abc", "a.", "a.", ""]), Some((RedisStalls, 1)));
        assert_eq!(verdict(["a.", "a.", "", ""]), Some((RedisStalls, 1)));
    }

    /// The verdict on a first run of `ours` against `abc`, after these replays of `ha-server` and Redis.
    fn confirmed(ours: &str, replays: [[&str; 2]; REPLAYS]) -> Verdict {
        let witnesses = || Witnesses { redis_again: record("abc"), valkey: None };
        let (_, difference) = judge(&record(ours), &record("abc"), witnesses).expect("a difference");
        let mut replays = replays.into_iter();
        confirm(&difference, || replays.next().expect("a replay").map(record))
    }

    const SAME: [&str; 2] = ["abc", "abc"];

    #[test]
    fn a_difference_fails_even_if_our_node_does_not_repeat_it() {
        assert_eq!(confirmed("axc", [SAME, ["axc", "abc"], SAME]), Fault);
        assert_eq!(confirmed("axc", [SAME; REPLAYS]), Intermittent);
        assert_eq!(confirmed("a.", [SAME; REPLAYS]), Intermittent);
        assert_eq!(confirmed("a!", [SAME; REPLAYS]), Fault);
        assert!(Intermittent.is_failure() && !Intermittent.is_set_aside());
    }

    #[test]
    fn a_replay_excuses_only_the_fact_on_which_redis_varies() {
        assert_eq!(confirmed("axc", [SAME, SAME, ["axc", "axc"]]), RedisVaries);
        assert_eq!(confirmed("axc", [["abc", "abz"], ["axc", "."], SAME]), Fault);
    }
}

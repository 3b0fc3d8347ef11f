//! Real servers judge `ha-server` under generated operations.
//!
//! The simulator compares the node with itself, so it cannot notice behaviour that we never built. Here a
//! seed yields a small deployment and what an operator does to it ([`generate`]). Both `ha-server` and Redis
//! [`play`] it, and [`settle`] after each action. Their replies, roles, links, full synchronisations and data
//! must be the same, also after a final power cut. If they are not, more runs decide the [`verdict`], and a
//! fault is [shrunk](shrink) and printed as a [`script`].
//!
//! Only Valkey can excuse a difference. Those that the book lists are avoided instead, so that they cannot
//! hide a fault: `Operator::allows` skips the few situations in which they show.
//!
//! - `HA_SEED`: the first seed. Without `HA_SEEDS`, only this one is played.
//! - `HA_SEEDS`: the number of seeds.
//! - `HA_SHRINK`: how many faults are shrunk. The default is 1, because each takes minutes.
#![cfg(unix)]

mod disturbance_coverage;
mod generate;
mod plan;
mod play;
mod script;
mod settle;
mod shrink;
mod steps;
mod verdict;

use std::collections::BTreeMap;
use std::io::Write;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;

use system::{Kind, has_redis, newer_or_skip, setting};

use crate::plan::Plan;
use crate::play::play;
use crate::verdict::{Difference, Record, Verdict, Witnesses};

/// The number of seeds that are played by default.
const FIXED_SEEDS: u64 = 10;

/// How many plans are played at once. They mostly wait for the servers' timers.
const CONCURRENCY: usize = 24;

#[test]
fn generated_operations_have_the_same_results_as_on_redis() {
    if !has_redis() {
        return;
    }
    let has_valkey = newer_or_skip().contains(&Kind::Valkey);
    let count = setting("HA_SEEDS", if std::env::var_os("HA_SEED").is_some() { 1 } else { FIXED_SEEDS });
    let seeds: Vec<u64> = (setting("HA_SEED", 1)..).take(count as usize).collect();
    let findings = in_parallel(&seeds, |seed| Some((*seed, play_seed(*seed, has_valkey)?)));

    report(&format!(
        "{} of {count} seeds: the same as Redis",
        findings.iter().filter(|one| one.is_none()).count()
    ));
    let mut by_verdict: BTreeMap<Verdict, Vec<(u64, Difference)>> = BTreeMap::new();
    for (seed, (verdict, difference)) in findings.into_iter().flatten() {
        by_verdict.entry(verdict).or_default().push((seed, difference));
    }
    for (verdict, seeds) in &by_verdict {
        report(&format!("{} of {count} seeds: {}", seeds.len(), verdict.describe()));
    }
    // Shrinking needs a difference that repeats.
    let faults = by_verdict.get(&Verdict::Fault).into_iter().flatten();
    for (seed, difference) in faults.take(setting("HA_SHRINK", 1) as usize) {
        report_shortest(*seed, difference, has_valkey);
    }
    let total = |counts: fn(Verdict) -> bool| -> u64 {
        by_verdict.iter().filter(|(verdict, _)| counts(**verdict)).map(|(_, seeds)| seeds.len() as u64).sum()
    };
    let failures = total(Verdict::is_failure);
    assert!(failures == 0, "{failures} of {count} seeds differ from Redis");

    // Otherwise a broken harness would pass by judging nothing.
    let set_aside = total(Verdict::is_set_aside);
    assert!(set_aside <= max_set_aside(count), "{set_aside} of {count} seeds were set aside");
}

/// How many seeds may be set aside because of Redis. That is rare, because plans have only one outcome, but
/// a single slow run of Redis should not fail a push. A run must judge at least one seed.
fn max_set_aside(count: u64) -> u64 {
    (1 + count / 100).min(count.saturating_sub(1))
}

fn play_seed(seed: u64, has_valkey: bool) -> Option<(Verdict, Difference)> {
    let plan = generate::plan(seed);
    let (mut verdict, difference) = compare(&plan, has_valkey)?;
    if verdict == Verdict::Fault {
        verdict = verdict::confirm(&difference, || play_both(&plan));
    }
    let mut text = format!("seed {seed} ({:?}), {}: {difference}", plan.shape, verdict.describe());
    if verdict.is_failure() {
        text += &format!("\n  To replay it: env HA_SEED={seed} cargo test -p system --test operations");
    }
    report(&text);
    // `--nocapture` and failing tests show this.
    println!("seed {seed}, before shrinking:\n{}\n", script::script(&steps::steps(&plan), difference.fact));
    Some((verdict, difference))
}

/// The records of `ha-server` and Redis.
fn play_both(plan: &Plan) -> [Record; 2] {
    in_parallel(&[Kind::Ours, Kind::Redis], |kind| play(*kind, plan)).try_into().expect("two records")
}

fn compare(plan: &Plan, has_valkey: bool) -> Option<(Verdict, Difference)> {
    let [ours, redis] = play_both(plan);
    verdict::judge(&ours, &redis, || {
        let kinds: &[Kind] = if has_valkey { &[Kind::Redis, Kind::Valkey] } else { &[Kind::Redis] };
        let mut records = in_parallel(kinds, |kind| play(*kind, plan));
        Witnesses { redis_again: records.remove(0), valkey: records.pop() }
    })
}

fn report_shortest(seed: u64, original: &Difference, has_valkey: bool) {
    report(&format!("Shrinking seed {seed}. This takes a few minutes."));
    let (plan, difference) = shrink::shrink(generate::plan(seed), original.clone(), |plan| {
        let (verdict, difference) = compare(plan, has_valkey)?;
        (verdict == Verdict::Fault && difference.fact.topic == original.fact.topic).then_some(difference)
    });
    report(&format!(
        "The shortest form of seed {seed} differs in {difference}\n\
         Type this in an empty folder, and then in another with redis-server instead of ha-server:\n\n{}\n",
        script::script(&steps::steps(&plan), difference.fact)
    ));
}

/// Bypasses output capturing, so that a run that passes or is interrupted also shows its findings.
fn report(text: &str) {
    let _ = writeln!(std::io::stderr(), "{text}");
}

/// Maps the items on up to [`CONCURRENCY`] threads, and keeps their order.
fn in_parallel<T: Sync, R: Send>(items: &[T], map: impl Fn(&T) -> R + Sync) -> Vec<R> {
    let next = AtomicUsize::new(0);
    let work = || {
        let indices = std::iter::repeat_with(|| next.fetch_add(1, Ordering::Relaxed));
        indices.map_while(|index| Some((index, map(items.get(index)?)))).collect::<Vec<_>>()
    };
    thread::scope(|scope| {
        let workers: Vec<_> = (0..items.len().min(CONCURRENCY)).map(|_| scope.spawn(work)).collect();
        let results = workers.into_iter().flat_map(|worker| worker.join().expect("a worker does not panic"));
        results.collect::<BTreeMap<_, _>>().into_values().collect()
    })
}

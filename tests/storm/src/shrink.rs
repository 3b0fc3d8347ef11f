//! Shrinks a failing schedule to a minimal one.

use crate::{Act, Disruption, Timed};

/// Removes actions, and makes faults shorter and narrower, while `fails` holds. Calls `fails` at most `tries`
/// times.
pub(crate) fn shrink<R: Clone>(
    schedule: Vec<Timed<R>>,
    mut tries: u32,
    fails: impl Fn(&[Timed<R>]) -> bool,
) -> Vec<Timed<R>> {
    let mut best = schedule;
    let mut still_fails = |candidate: &[Timed<R>]| {
        tries = tries.saturating_sub(1);
        tries > 0 && fails(candidate)
    };
    let mut part = best.len().max(1);
    while part > 0 {
        let mut from = 0;
        while from < best.len() {
            let to = (from + part).min(best.len());
            let rest: Vec<_> = best[..from].iter().chain(&best[to..]).cloned().collect();
            if still_fails(&rest) {
                best = rest;
            } else {
                from = to;
            }
        }
        part /= 2;
    }
    for index in 0..best.len() {
        for smaller in [Disruption::shorter, Disruption::narrower] {
            while let Act::Disruption(disruption) = best[index].act
                && let Some(candidate) = smaller(disruption).into_iter().find_map(|disruption| {
                    let mut candidate = best.clone();
                    candidate[index].act = Act::Disruption(disruption);
                    still_fails(&candidate).then_some(candidate)
                })
            {
                best = candidate;
            }
        }
    }
    best
}

#[cfg(test)]
mod tests {
    use core_types::Millis;

    use super::*;
    use crate::Members;

    #[test]
    fn shrinking_keeps_only_the_faults_that_cause_the_failure() {
        let pause = |member, lasts| Timed::<()> {
            at: Millis(member as u64),
            act: Act::Disruption(Disruption::Pause { member, lasts: Millis(lasts) }),
        };
        let all: Vec<_> = (0..40).map(|member| pause(member, 1000)).collect();
        let has = |schedule: &[Timed<()>], wanted: usize, least: u64| {
            schedule.iter().any(|timed| {
                matches!(timed.act, Act::Disruption(Disruption::Pause { member, lasts }) if member == wanted && lasts.0 >= least)
            })
        };
        let left = shrink(all.clone(), 1000, |schedule| has(schedule, 7, 200) && has(schedule, 31, 0));
        assert_eq!(left, [pause(7, 250), pause(31, 31)]);
        // A cut between all members shrinks to one link.
        let cut = |from, to| Timed::<()> {
            at: Millis(1),
            act: Act::Disruption(Disruption::Cut { from, to, both: false, lasts: Millis(1) }),
        };
        let has_link = |schedule: &[Timed<()>]| {
            let is_link = |disruption: Disruption| matches!(disruption, Disruption::Cut { from, to, .. } if from.has(7) && to.has(31));
            schedule
                .iter()
                .any(|timed| matches!(timed.act, Act::Disruption(disruption) if is_link(disruption)))
        };
        let left = shrink(vec![cut(Members::ALL, Members::ALL)], 1000, has_link);
        assert_eq!(left, [cut(Members::one(7), Members::one(31))]);
        // With no tries, the schedule is unchanged.
        assert_eq!(shrink(all.clone(), 0, |_| true), all);
        assert!(Members::ALL.has(127));
    }
}

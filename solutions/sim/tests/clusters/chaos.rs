//! Faults, as they are drawn: of each alone, of groups, and those that hurt a cluster most.

use core_types::{Millis, Rng};
use sim::nodes::clusters::Roster;
use sim::{Fault, FaultPlan, HostId};

/// While faults happen.
pub(crate) const BUSY: Millis = Millis(7000);
/// No fault lasts longer.
pub(crate) const LONGEST: Millis = Millis(4500);

/// A plan of random faults from the time `begin`. `masters`: who they are by then.
pub(crate) fn random_faults(rng: &mut Rng, begin: Millis, roster: &Roster, masters: &[HostId]) -> FaultPlan {
    let all: Vec<HostId> = roster.nodes.iter().chain(&roster.clients).copied().collect();
    let mut plan = FaultPlan::none();
    // Without a master's end there is little to see.
    if let Some(master) = rng.pick(masters).copied().filter(|_| rng.chance(75)) {
        let at = begin + Millis(rng.below(BUSY.0 / 4));
        let span = (at, at + Millis(rng.between(500, LONGEST.0)));
        plan.take_away(rng, span, master, &all);
    }
    for _ in 0..rng.between(1, 7) {
        // Short faults are as interesting as long ones: the magnitude is drawn first.
        let at = begin + Millis(rng.below(BUSY.0 * 3 / 4));
        let longest = rng.between(300, LONGEST.0);
        let span = (at, at + Millis(rng.between(100, longest)));
        let [one, other, master] =
            [&roster.nodes, &roster.nodes, masters].map(|of| *rng.pick(of).expect("nodes"));
        match rng.below(20) {
            0..=3 => {
                let some: Vec<HostId> = all.iter().copied().filter(|_| rng.chance(40)).collect();
                plan.isolate(rng, span, &some, &all);
            }
            4..=5 => plan.isolate(rng, span, &[one], &all),
            6 if one != other => plan.during(span, Fault::Cut(one, other)),
            7..=8 if one != other => plan.during(span, Fault::CutOneWay(one, other)),
            9 => plan.during(span, Fault::Pause(one)),
            10..=11 => {
                // Longer than the timeout, so that the master has been replaced when it wakes up.
                let end = at + Millis(rng.between(roster.timeout.0 * 3 / 2, LONGEST.0));
                plan.during((at, end), Fault::Pause(master));
            }
            12..=13 => plan.during(span, Fault::Kill(one)),
            14..=15 => plan.during(span, Fault::Kill(master)),
            16 if one != other => plan.during(span, Fault::Reset(one, other)),
            17 if one != other => plan.during(span, Fault::Slow(one, other, Millis(rng.between(20, 1500)))),
            18..=19 => plan.during(span, Fault::random_jump(one, rng.between(100, 5000), rng)),
            _ => {}
        }
    }
    plan
}

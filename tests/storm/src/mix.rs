//! Storms drawn from a seed.

use core_types::{Millis, Rng};
use design::Id;

use crate::{Act, Disruption, Members, Timed};

/// How much of each fault there is at most. Every storm has between none and all of it.
#[derive(Clone, Copy, Debug)]
pub struct DisruptionMix {
    /// Crashes, of which some hit a call in its middle.
    pub crashes: u64,
    /// Processes that stand still for a while.
    pub pauses: u64,
    /// Links that are cut, in one direction or both, of one member or between two groups.
    pub cuts: u64,
    /// Links that are slow.
    pub slow: u64,
    /// Links that double what they carry.
    pub doubles: u64,
}

impl DisruptionMix {
    /// One storm, in order of time. Its faults hit the members `0..members`, and begin before `until`.
    pub fn draw<R>(&self, members: usize, until: Millis, rng: &mut Rng) -> Vec<Timed<R>> {
        let mut storm = Vec::new();
        for (count, make) in [
            (self.crashes, crash as fn(usize, &mut Rng) -> Disruption),
            (self.pauses, pause),
            (self.cuts, cut),
            (self.slow, slow),
            (self.doubles, double),
        ] {
            for _ in 0..rng.between(0, count) {
                let at = Millis(rng.below(until.0.max(1)));
                storm.push(Timed { at, act: Act::Disruption(make(members, rng)) });
            }
        }
        if self.slow > 0 && rng.chance(50) {
            // A storm in which everything is slow: what usually comes one after the other now happens at the same time.
            let by = Millis(rng.between(50, 500));
            let disruption = Disruption::Slow { from: Members::ALL, to: Members::ALL, by, lasts: until };
            storm.push(Timed { at: Millis::ZERO, act: Act::Disruption(disruption) });
        }
        if self.doubles > 0 && rng.chance(30) {
            let disruption = Disruption::Double { from: Members::ALL, to: Members::ALL, lasts: until };
            storm.push(Timed { at: Millis::ZERO, act: Act::Disruption(disruption) });
        }
        storm.sort_by_key(|timed| timed.at);
        storm
    }
}

fn member(members: usize, rng: &mut Rng) -> Id {
    rng.below(members as u64) as Id
}

fn crash(members: usize, rng: &mut Rng) -> Disruption {
    let steps = if rng.chance(30) { 0 } else { rng.between(1, 3) as usize };
    // Back in a moment: whatever it has forgotten, others still remember.
    let after = if rng.chance(70) { rng.between(2, 50) } else { rng.between(50, 2000) };
    Disruption::Crash { member: member(members, rng), steps, after: Millis(after) }
}

fn pause(members: usize, rng: &mut Rng) -> Disruption {
    Disruption::Pause { member: member(members, rng), lasts: Millis(rng.between(50, 2500)) }
}

fn cut(members: usize, rng: &mut Rng) -> Disruption {
    let (from, to) = sides(members, rng);
    Disruption::Cut { from, to, both: rng.chance(60), lasts: Millis(rng.between(50, 3000)) }
}

fn slow(members: usize, rng: &mut Rng) -> Disruption {
    let (from, to) = sides(members, rng);
    let by = Millis(rng.between(50, 1500));
    Disruption::Slow { from, to, by, lasts: Millis(rng.between(100, 3000)) }
}

fn double(members: usize, rng: &mut Rng) -> Disruption {
    let (from, to) = sides(members, rng);
    Disruption::Double { from, to, lasts: Millis(rng.between(100, 3000)) }
}

/// One link, all that one member sends or hears, or all between two groups, in one direction.
fn sides(members: usize, rng: &mut Rng) -> (Members, Members) {
    let one = Members::one(member(members, rng));
    match rng.below(4) {
        0 => (one, Members::one(member(members, rng))),
        1 => (one, Members::ALL),
        2 => (Members::ALL, one),
        _ => {
            let group: Members = (0..members).filter(|_| rng.chance(50)).collect();
            (group, group.others())
        }
    }
}

//! 9.1: replica rank and election delay.

use core_types::{Broken, Millis, Offset, Rng};
use trace::Trace;

use super::lab::rank::{delay, rank};
use super::support::{counter_base, list};

fn show_rank(trace: &mut Trace, mine: u64, siblings: &[(u64, bool)]) {
    let result = rank(Offset(mine), siblings.iter().map(|&(offset, abstains)| (Offset(offset), abstains)));
    let shown = siblings
        .iter()
        .map(|(offset, abstains)| format!("{offset}{}", if *abstains { " (abstains)" } else { "" }));
    trace.call(format!("my offset {mine}, siblings {}", list(shown)), format!("rank {result}"));
}

fn show_delay(trace: &mut Trace, rank: usize, random: u64) {
    trace.call(format!("rank {rank}, random {random}ms"), format!("wait {}", delay(rank, Millis(random))));
}

pub(super) fn ranks(trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("ranks and delays");
    show_rank(trace, 100, &[]);
    show_rank(trace, 100, &[(90, false), (80, false)]);
    show_rank(trace, 100, &[(110, false), (80, false)]);
    show_rank(trace, 100, &[(110, false), (120, false)]);
    show_rank(trace, 100, &[(100, false), (100, false)]);
    show_rank(trace, 100, &[(110, true), (120, false)]);
    show_rank(trace, 0, &[(0, false), (1, false), (2, true)]);
    show_rank(trace, 100, &Vec::from_iter((101..=120).map(|offset| (offset, false))));
    for (rank, random) in [(0, 0), (0, 499), (1, 0), (1, 250), (2, 499), (5, 7)] {
        show_delay(trace, rank, random);
    }
    Ok(())
}

pub(super) fn rank_from_seed(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("ranks and delays");
    let mut rng = Rng::new(seed);
    let base = counter_base(seed);
    // A replica that has no data yet reports offset 0.
    let offset = |rng: &mut Rng| if rng.chance(10) { 0 } else { base + rng.below(8) };
    let siblings: Vec<(u64, bool)> = (0..rng.below(6)).map(|_| (offset(&mut rng), rng.chance(25))).collect();
    show_rank(trace, offset(&mut rng), &siblings);
    show_delay(trace, rng.between(0, 20) as usize, rng.below(500));
    Ok(())
}

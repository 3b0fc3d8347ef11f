//! 6.1: modulo distribution.

use core_types::{Broken, Rng};
use trace::Trace;

use super::lab;
use super::support::one_of;

fn remainder(trace: &mut Trace, hash: u32, weights: &[u32]) {
    let owner = lab::modulo(hash, weights).map_or("nobody".to_string(), |owner| format!("server {owner}"));
    trace.call(format!("hash {hash}, weights {weights:?}"), owner);
}

pub(super) fn remainders(trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("remainders");
    for hash in [0, 1, 2, 3, 4, u32::MAX] {
        remainder(trace, hash, &[1, 1, 1]);
    }
    for hash in [0, 1, 2, 3, 4, 5] {
        remainder(trace, hash, &[2, 1, 2]);
    }
    for hash in [0, 1, 2, 3] {
        remainder(trace, hash, &[0, 1, 0, 2]);
    }
    remainder(trace, 7, &[5]);
    for hash in [99_999, 100_000, u32::MAX] {
        remainder(trace, hash, &[100_000, 100_000, 1]);
    }
    remainder(trace, 7, &[0, 0]);
    Ok(())
}

pub(super) fn remainders_from_seed(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("remainders");
    let mut rng = Rng::new(seed);
    let (servers, weight_limit) = one_of(&mut rng, &[(6, 4), (24, 4), (12, 1000)]);
    let weights: Vec<u32> = (0..rng.between(1, servers)).map(|_| rng.below(weight_limit) as u32).collect();
    for _ in 0..5 {
        remainder(trace, rng.next_u64() as u32, &weights);
    }
    Ok(())
}

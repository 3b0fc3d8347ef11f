// The scored suite of lab 6. An exercise is tested in the module that is named after its source file. Each
// `tests/score.rs` includes this list twice, with `lab` as the answers under test and as the reference.
//
// A scenario calls only the functions of its own exercise, so one wrong answer fails only one exercise.

mod bitmap;
mod client;
mod hash_slot;
mod health;
mod modulo;
mod proxy;
mod ring;
mod support;

use score::Check;

pub(crate) fn suite() -> Vec<Check> {
    vec![
        Check::seeded("6.1", modulo::remainders, modulo::remainders_from_seed, 300),
        Check::seeded("6.2", ring::circles, ring::circles_from_seed, 100),
        Check::seeded("6.3", ring::owners, ring::owners_from_seed, 300),
        Check::seeded("6.4", hash_slot::checksums, hash_slot::checksums_from_seed, 200),
        Check::seeded("6.5", hash_slot::slots, hash_slot::slots_from_seed, 300),
        Check::seeded("6.6", bitmap::bitmaps, bitmap::bitmaps_from_seed, 100),
        Check::seeded("6.7", client::pipelines, client::pipelines_from_seed, 300),
        Check::seeded("6.8", proxy::routes, proxy::routes_from_seed, 300),
        Check::seeded("6.9", health::failures, health::failures_from_seed, 300),
    ]
}

// The scored suite of lab 0. An exercise is tested in the module that is named after its source file. Each
// `tests/score.rs` includes this list twice, with `lab` as the answers under test and as the reference.
//
// Where a scenario depends on an earlier exercise, it uses only inputs that even a wrong answer to that
// exercise handles, or asks `earlier_answer_passes` first. So one mistake fails one exercise.

mod decoder;
mod encoder;
mod frames;
mod hello;
mod inline;
mod limits;
mod line;
mod number;
mod support;

use score::Check;

pub(crate) fn suite() -> Vec<Check> {
    vec![
        Check::seeded("0.1", number::integers, number::random_integers, 100),
        Check::seeded("0.2", line::lines, line::random_lines, 100),
        Check::seeded("0.3", limits::claims, limits::random_claims, 100),
        Check::seeded("0.4", decoder::commands, decoder::random_commands, 200),
        Check::seeded("0.5", inline::inline_commands, inline::random_inline_commands, 200),
        Check::seeded("0.6", encoder::five_types, encoder::random_five_types, 100),
        Check::seeded("0.7", encoder::both_protocols, encoder::random_both_protocols, 100),
        Check::seeded("0.8", frames::replies, frames::random_replies, 200),
        Check::seeded("0.9", hello::hellos, hello::random_hellos, 100),
    ]
}

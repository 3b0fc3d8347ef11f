// The suite of lab 12. Each program is tested in the folder of `tests/peers/src` that has its name.

mod stages;

use lessons::programs;
use score::Check;

#[expect(unused_imports, reason = "the programs are run, so nothing in their library is called")]
use self::lab as _;

/// The path of a program in the package under test, which is either the lab or the solution.
macro_rules! binary {
    ($name:literal) => {
        option_env!(concat!("CARGO_BIN_EXE_my-", $name))
            .or(option_env!(concat!("CARGO_BIN_EXE_mini-", $name)))
    };
}

pub(crate) fn suite() -> Vec<Check> {
    vec![
        stages::check(programs::REPLICA, binary!("replica"), peers::replica::STAGES),
        stages::check(programs::SENTINEL, binary!("sentinel"), peers::sentinel::STAGES),
        stages::check(programs::CLIENT, binary!("client"), peers::client::STAGES),
    ]
}

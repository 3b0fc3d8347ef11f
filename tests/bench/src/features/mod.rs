//! One table of each feature through each interface, beside `redis-server`, `redis-cli` and Twemproxy.
//!
//! Each case of `cases.txt`, whose first lines explain the notation, runs on fresh processes at its usual
//! size and at ten times that. A row shows our CPU time and peak memory over the real program's, and whether
//! ours grows clearly faster. Rows are printed to standard error as they finish, and then sorted.
//!
//! `… -- features hash/ cli/scan` runs the cases whose names contain one of these words. With `HA_BIN_DIR`,
//! the programs in that folder are measured and nothing is built. Linux only.

mod cases;
mod connection;
mod requests;
mod run;
mod table;
mod testbed;
mod usage;

use std::time::Duration;

use anyhow::{Result, ensure};
use clap::Args;

use crate::measure::{KINDS, in_turn};
use table::Row;

#[derive(Args, Debug)]
pub(crate) struct Options {
    /// Run only the cases whose names contain one of these.
    filters: Vec<String>,
    /// Rounds. The medians are shown.
    #[arg(long, default_value_t = 1)]
    rounds: usize,
    /// The time limit of one run of one case, in seconds.
    #[arg(long, default_value_t = 15)]
    limit: u64,
}

pub(crate) fn run(options: &Options) -> Result<String> {
    let mut cases = cases::parse(include_str!("cases.txt"))?;
    let filters = &options.filters;
    cases.retain(|case| filters.is_empty() || filters.iter().any(|filter| case.name.contains(filter)));
    ensure!(!cases.is_empty(), "no case has such a name");
    supervisor::open_files::raise_limit();
    let limit = Duration::from_secs(options.limit);
    eprintln!("{}", table::HEADER);
    let rows = cases.iter().map(|case| {
        let at = |size| in_turn(options.rounds, KINDS, |kind| run::run(case, kind, size, limit));
        let row = Row::new(case, at(case.size).and_then(|usual| Ok([usual, at(10 * case.size)?])));
        eprintln!("{row}");
        row
    });
    Ok(table::sorted(rows.collect()))
}

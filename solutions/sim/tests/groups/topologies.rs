//! Chapters 2 and 3 with whole nodes: trees of up to twelve, with and without files, clients that write, operators
//! who rearrange the tree, and everything that can go wrong.
//!
//! Safety after every step is the [`Ledger`](sim::nodes::Ledger)'s: one data set at each position of a history, nobody
//! ahead of the master, snapshots only where nothing less will do, `WAIT` taken at its word. Then everything is
//! repaired, the clients fall silent, and liveness is required: under one root, all nodes become equal to it.
//! `SIM_SEEDS=10000` runs more seeds, `SIM_SEED=17` replays one.

#[cfg(feature = "switch")]
mod known_bad;
mod play;
mod setting;

use sim::family;

const SEEDS: u64 = 100;

#[test]
fn trees_are_one_data_set_again_once_faults_are_over() {
    let report = family::check("topologies", SEEDS, |seed, trace| play::play(seed, trace, |node| node));
    report.require("data sets compared", 1000);
    report.require("full synchronisations", 100);
    report.require("partial resynchronisations", 10);
}

#[test]
fn trees_recover_from_lost_disks_and_new_addresses() {
    let share = (40, "SIM_LONG_SEEDS");
    let report = family::check_share("topologies with lost hosts", 20, share, play::play_with_lost_hosts);
    report.require("data sets compared", 200);
    report.require("full synchronisations", 40);
}

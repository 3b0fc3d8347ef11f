//! Chapters 4 and 5 with whole nodes: a master, two or three replicas, and three, four, five or seven sentinels, each
//! with a clock of its own and a disk that takes its time; a client that asks them where to write; and everything that
//! can go wrong.
//!
//! Safety after every step is the [`Audit`](sim::nodes::sentinels::Audit)'s: one vote and one leader an epoch, also across
//! crashes; as many opinions as the quorum asks for; a replica that had a right to be promoted. Then everything is
//! repaired, and liveness is required: all sentinels agree on one master, all other nodes follow it and equal it, it
//! takes writes, and it stays so.
//!
//! A third of the runs are *calm*: nothing happens but the master's death, and there must be another before anything is
//! repaired. The others are as bad as it gets ([`chaos`]).
//!
//! A second family, [`operations`], adds an operator, lost disks and new addresses, and checks what becomes of the data.
//!
//! What is not in it, because no sentinel survives it: one that comes back without its file. It is a new sentinel, with
//! a vote of its own in an epoch in which it has voted already. And discovery under faults: as long as sentinels don't
//! know each other, their majorities need not meet, so the faults begin when all know all. Redis is the same in both.
//!
//! `SIM_SEEDS=20000` runs more seeds, `SIM_SEED=17` replays one. With `--nocapture` it tells how long failovers took.

mod chaos;
#[cfg(feature = "switch")]
mod known_bad;
mod nervous;
mod operations;
mod play;
mod setting;
mod stall;

use sim::family;

const SEEDS: u64 = 40;

#[test]
fn sentinels_agree_on_one_master_once_faults_are_over() {
    let report = family::check("sentinels", SEEDS, |seed, trace| play::play(seed, trace, |host, _| host));
    report.require("failovers with nothing else broken", 8);
    report.require("failovers amid faults", 1);
    report.require("epochs with rivals", 5);
    report.require("voters killed", 5);
}

#[test]
fn sentinels_keep_the_data_through_operations_and_lost_disks() {
    let report = family::check_share("sentinel operations", SEEDS, (4, "SIM_LONG_SEEDS"), operations::play);
    report.require("coordinated failovers", 3);
    report.require("runs that must keep every write", 3);
    report.require("emptied masters replaced", 2);
    report.require("second masters replaced", 1);
}

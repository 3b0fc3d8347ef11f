//! Tests chapters 4 and 5 with a master, two or three replicas, and 3, 4, 5 or 7 sentinels. The run has
//! separate clocks, slow disks, a Sentinel-aware client, and random faults.
//!
//! [`Audit`](sim::nodes::sentinels::Audit) checks safety after every step: one vote and one leader per epoch,
//! even across crashes, a real quorum, and an eligible replica. Liveness after the repair: all sentinels
//! agree on one master, all other nodes follow and equal it, it accepts writes, and this state lasts.
//!
//! In a third of the runs, the master's crash is the only fault, and it must be replaced before any repair.
//! The rest combine all faults ([`chaos`]).
//!
//! A second family, [`operations`], adds an operator, lost disks and new addresses, and checks for data loss.
//! In a third, [`many_groups`], up to 50 masters die together.
//!
//! Two cases are excluded, because Redis does not survive them either. A sentinel that restarts without its
//! file is a new sentinel, and can vote again in the same epoch. And before sentinels have discovered each
//! other, their majorities may not overlap, so faults begin only after discovery.
//!
//! `SIM_SEEDS=20000` runs more seeds, and `SIM_SEED=17` replays one. `--nocapture` shows failover times.

mod chaos;
#[cfg(feature = "switch")]
pub(crate) mod known_bad;
mod logs;
mod many_groups;
mod operations;
mod overtaken_election;
mod parameters;
mod pause;
mod play;
mod scenarios;
mod several_masters;
mod short_timeout;

use sim::family;
use sim::regression_seeds::{MANY_GROUPS, SENTINEL_OPERATIONS, SENTINELS};

const SEEDS: u64 = 40;

#[test]
fn sentinels_agree_on_one_master_after_random_faults() {
    let report = family::check(SENTINELS, SEEDS, |seed, trace| play::play(seed, trace, |host, _| host));
    report.require("failovers with nothing else broken", 8);
    report.require("failovers amid faults", 1);
    report.require("epochs with rivals", 5);
    report.require("voters killed", 5);
}

#[test]
fn data_survives_operator_commands_and_lost_disks() {
    let report = family::check_share(SENTINEL_OPERATIONS, SEEDS, (4, "SIM_LONG_SEEDS"), operations::play);
    report.require("coordinated failovers", 3);
    report.require("runs that must keep every write", 3);
    report.require("emptied masters replaced", 2);
    report.require("second masters replaced", 1);
}

#[test]
fn masters_that_die_together_are_all_replaced() {
    let report = family::check_share(MANY_GROUPS, 1, (100, "SIM_GROUP_SEEDS"), many_groups::play);
    report.require("masters replaced", 20);
}

/// The case that the safeguard does not cover, as `book/src/differences.md` states below the bug table. The
/// leader has had no `INFO` from the master since its first key, and none from the emptied n1 since it
/// synchronised again. So it promotes n2, which has copied another group's master, and the data are lost.
#[test]
fn a_leader_that_knows_of_no_lossless_failover_promotes_a_replica_of_another_group() {
    let mut trace = sim::Trace::new("sentinel operations");
    operations::play(2_026_122_900_977, Some(&mut trace))
        .expect("the audit blames a leader only for what it can know");
    let text = trace.to_text();
    let mut lines = text.lines().filter(|line| line.contains("ms  n2 "));
    for event in ["REPLICAOF 10.0.0.11 ", "⇨ Online", "Online ⇨ Master"] {
        assert!(lines.any(|line| line.contains(event)), "the seed no longer shows the case: no {event:?}");
    }
}

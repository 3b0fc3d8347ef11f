//! Chapters 7 and 9 with whole nodes: six to twenty of them in a cluster, each with a clock of its own and a disk that
//! takes its time; clients that find their way by redirections; and everything that can go wrong.
//!
//! Safety after every step is the [`Audit`](sim::nodes::clusters::Audit)'s. Then everything is repaired, and liveness is
//! required: all nodes agree on roles, slots and epochs, every slot has an owner, clients can write, replicas equal
//! their masters, and it stays so. Every write that was acknowledged and is gone must be explained.
//!
//! A quarter of the runs are *calm*: nothing happens but one master's death, and its slots must be written to again before
//! anything is repaired. In some a master is cut off together with a client, and must stop; in some operators order one
//! failover after the other, and nothing may be lost. The others are as bad as it gets ([`chaos`], [`operator`]).
//!
//! `SIM_CLUSTER_SEEDS=20000` runs more seeds (of `SIM_SEEDS` this family plays a tenth: a run takes a tenth of a second and
//! more), `SIM_SEED=17` replays one. With `--nocapture` it tells how elections went, how long
//! failovers took, and what was lost.

mod chaos;
mod hostile;
mod kinds;
#[cfg(feature = "switch")]
mod known_bad;
mod meeting;
mod operator;
mod play;
mod scenarios;
mod setting;
mod swarm;

use sim::family;
use sim::nodes::clusters::LOST;

const SEEDS: u64 = 24;

#[test]
fn clusters_agree_once_faults_are_over() {
    let report = family::check_share("clusters", SEEDS, (10, "SIM_CLUSTER_SEEDS"), play::play);
    for (what, in_a_hundred_runs) in [
        ("failovers measured", 15),
        ("elections won", 80),
        ("epochs with rivals", 3),
        ("voters killed", 50),
        ("manual failovers", 80),
        ("slots moved", 20),
        ("epochs with two masters", 25),
        ("masters that took writes while cut off", 6),
        (LOST, 300),
    ] {
        // Three fewer are allowed: with few runs, chance matters more.
        report.require(what, (report.tally.get("runs") * in_a_hundred_runs / 100).saturating_sub(3));
    }
}

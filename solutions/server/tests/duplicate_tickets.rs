//! A shard of our cluster sells tickets twice under the faults of the page "Run your design". Like Redis
//! Cluster, it replies before a replica or a disk has the write.

use std::path::Path;

use system::Kind;
use system::tickets::{Fault, Shard, sell};

fn start_shard() -> Shard {
    let cli = Path::new(env!("CARGO_BIN_EXE_ha-cli"));
    system::use_programs_beside(cli);
    let flags = [
        ["--enable-test-partition", "yes"],
        ["--cluster-node-timeout", "500"],
        // With so short a timeout, a stall of the machine could make the replica too stale to be elected.
        ["--cluster-replica-validity-factor", "0"],
    ];
    Shard::start(Kind::Ours, cli, 1, flags.as_flattened())
}

/// The isolated master sells until the node timeout, and its replica is promoted without those sales.
#[test]
fn a_shard_sells_a_ticket_twice_when_its_master_is_cut_off() {
    sell(&mut start_shard(), |sales| sales.inject_until_duplicate(Fault::CutOff));
}

/// Without an AOF, the counter starts again from an older snapshot, or from zero.
#[test]
fn a_shard_sells_a_ticket_twice_when_all_nodes_restart() {
    sell(&mut start_shard(), |sales| sales.inject_until_duplicate(|_| Fault::RestartAll));
}

#[test]
#[ignore = "waits for two failovers; `bash .ci/run nightly-drills` runs it"]
fn long_a_shard_sells_tickets_twice_under_the_faults_of_the_page() {
    sell(&mut start_shard(), |sales| {
        // A kill loses a sale only if the master dies before it has sent that write, so a duplicate is rare.
        sales.inject(Fault::Kill(sales.owner()));
        sales.inject_until_duplicate(Fault::CutOff);
        sales.inject_until_duplicate(|_| Fault::RestartAll);
    });
}

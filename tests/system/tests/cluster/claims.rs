//! Slot ownership when claims arrive in an unlucky order, in Redis and in our nodes.

use system::cluster::as_seen_by;
use system::{Cluster, both, wait};

/// The owner stops claiming a slot, and a master with a smaller epoch claims it. A third node must accept
/// that claim. If the third node only compared epochs, it would keep the wrong owner forever.
#[test]
fn a_released_slot_can_be_claimed_with_a_smaller_epoch() {
    for kind in both() {
        let cluster = Cluster::masters(&[kind; 3], &[]);
        let servers = &cluster.servers;
        let line = |index: usize| as_seen_by(&servers[1], &servers[index]).expect("a member");
        assert!(line(0).epoch < line(2).epoch);
        servers[2].ok("CLUSTER DELSLOTS 16383");
        for command in ["DELSLOTS", "ADDSLOTS"] {
            servers[0].ok(&format!("CLUSTER {command} 16383"));
        }
        wait::until("the third node to follow the claim", || {
            line(0).slots.iter().any(|range| range == "16383")
        });
    }
}

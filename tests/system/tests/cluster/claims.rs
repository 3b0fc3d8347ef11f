//! Who gets a slot when the claims for it come in an unlucky order: in Redis as here.

use system::cluster::as_seen_by;
use system::{Cluster, both, wait};

/// A slot's owner names it no more, and a master with a smaller epoch does. A third node, which heard of neither from an
/// operator, follows the claim; it would name the wrong owner for ever if only the greater epoch counted.
#[test]
fn a_slot_that_its_owner_names_no_more_goes_to_whoever_claims_it() {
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

//! Our replica replaces a newer master that has had open slot migrations. Only Valkey replicates them.

use system::topology::each_newer;
use system::{Cluster, Kind, wait};

use Kind::{Ours, Valkey};

/// Server 0 owns the slots 1 to 4 and loses 3. Server 1 owns 6001 to 6004 and loses 6003.
#[test]
fn our_replica_continues_exactly_the_open_migrations_of_newer_masters() {
    each_newer(|newer| {
        let mut cluster = Cluster::masters(&[newer; 3], &[]);
        let ids = [cluster.id(0), cluster.id(1)];
        let open = |cluster: &Cluster, slot: u16, option: &str| {
            let (source, target) = if slot < 6000 { (0, 1) } else { (1, 0) };
            cluster.servers[target].ok(&format!("CLUSTER SETSLOT {slot} IMPORTING {}{option}", ids[source]));
            cluster.servers[source].ok(&format!("CLUSTER SETSLOT {slot} MIGRATING {}{option}", ids[target]));
        };
        // The replicas learn of these migrations from their snapshots, and of the others from the stream.
        [1, 2, 6001, 6002].into_iter().for_each(|slot| open(&cluster, slot, ""));
        cluster.add_replicas(1, &[newer, Ours], &[]);
        wait::until("the replicas to be online", || {
            cluster.servers[0].text("INFO replication").matches("state=online").count() == 2
        });
        let option = if newer == Valkey { " TIMEOUT 30000" } else { "" };
        [3, 4, 6003, 6004].into_iter().for_each(|slot| open(&cluster, slot, option));
        for (index, slot, state) in [
            (0, 2, "STABLE".to_string()),
            (0, 6002, "STABLE".to_string()),
            (1, 3, format!("NODE {}", ids[1])),
            (0, 3, format!("NODE {}", ids[1])),
            (0, 6003, format!("NODE {}", ids[0])),
        ] {
            cluster.servers[index].ok(&format!("CLUSTER SETSLOT {slot} {state}{option}"));
        }
        // The migrations pass through a second newer master first.
        for (replica, master, sibling) in [(3, 0, 4), (4, 3, 0)] {
            cluster.promote(replica, "");
            [master, sibling].into_iter().for_each(|other| cluster.wait_until_replica(other, replica));
        }
        let nodes = system::cluster::nodes(&cluster.servers[4]);
        let mut flags: Vec<&str> = nodes.iter().flat_map(|node| node.open_slots()).collect();
        flags.sort_unstable();
        let expected = ["1->-", "4->-", "6001-<-", "6004-<-"].map(|flag| format!("[{flag}{}]", ids[1]));
        assert_eq!(flags, if newer == Valkey { &expected[..] } else { &[] });
    });
}

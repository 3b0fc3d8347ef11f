//! A sentinel's order to follow a master belongs to the account of what the node then does, whichever line
//! has the earlier time. The lines are made up, in the wording of real servers.

use super::claims::assert_has;
use super::{log, read, shifted};
use crate::Layout;

const REPOINT: &str = "+fix-slave-config slave 10.0.0.2:6379 10.0.0.2 6379 @ shop 10.0.0.1 6379";
const CONVERT: &str = "+convert-to-slave slave 10.0.0.2:6379 10.0.0.2 6379 @ shop 10.0.0.1 6379";
const CONNECTING: &str = "Connecting to MASTER 10.0.0.1:6379";
const TOLD: &str = "REPLICAOF 10.0.0.1:6379 enabled (user request from 'id=4 addr=10.0.0.3:40000 \
                    laddr=10.0.0.2:6379 name=sentinel-aaaaaaaa-cmd')";

/// The second at which the node obeys.
const OBEYED: u32 = 1800;

/// How many milliseconds later the sentinel's line is dated. The last value is another time zone.
const GAPS: [i64; 9] = [0, -1, 1, -3000, 3000, -200_000, 200_000, -61_000, -3_600_000];

/// A replica that follows another master until it obeys.
fn replica_log() -> String {
    let lines = [
        (10, "Connecting to MASTER 10.0.0.9:6379"),
        (10, "MASTER <-> REPLICA sync: Finished with success"),
        (OBEYED, CONNECTING),
        (OBEYED, TOLD),
    ];
    log('S', &lines)
}

fn master_log() -> String {
    let lines = [(OBEYED, "Before turning into a replica"), (OBEYED, CONNECTING), (OBEYED, TOLD)];
    log('M', &[(0, "Ready to accept connections")]) + &log('S', &lines)
}

fn default_view(node_log: String, order: &str, gap: i64) -> String {
    let sentinel_log = shifted(&log('X', &[(OBEYED, order)]), gap);
    read(&[("b", node_log), ("s1", sentinel_log)]).report(Layout::default())
}

#[test]
fn an_order_to_a_replica_is_shown_with_its_effect() {
    for gap in GAPS {
        let text = default_view(replica_log(), REPOINT, gap);
        assert_has(
            &text,
            &["points b at the current master", "follows 10.0.0.1:6379"],
            &["Earlier", "Later"],
        );
    }
}

#[test]
fn an_order_to_a_master_is_shown_with_its_effect() {
    for gap in GAPS {
        let text = default_view(master_log(), CONVERT, gap);
        assert_has(&text, &["tells b to become a replica", "b became a replica"], &["Earlier", "Later"]);
    }
}

#[test]
fn an_order_does_not_end_up_in_an_earlier_incident() {
    let earlier = log('S', &[(0, "Connection with master lost.")]);
    let text = default_view(earlier + &replica_log(), REPOINT, -1);
    assert_has(&text, &["points b at the current master", "Earlier"], &[]);
}

#[test]
fn an_order_that_begins_a_long_incident_is_not_left_out() {
    let mut node_log = replica_log();
    for second in OBEYED + 1..OBEYED + 40 {
        let request = format!("Trying a partial resynchronization (request ab:{second}).");
        node_log += &log('S', &[(second, CONNECTING), (second, &request)]);
    }
    assert_has(&default_view(node_log, REPOINT, -1), &["points b at the current master", "more rows"], &[]);
}

#[test]
fn an_order_to_a_replaced_master_belongs_to_its_failover() {
    let lines = [
        (0, "+sdown master shop 10.0.0.2 6379"),
        (1, "+switch-master shop 10.0.0.2 6379 10.0.0.1 6379"),
        (OBEYED, CONVERT),
    ];
    let text = read(&[("s1", log('X', &lines))]).report(Layout::default());
    assert_has(&text, &["switches to", "tells 10.0.0.2:6379 to become a replica"], &["Earlier", "Later"]);
}

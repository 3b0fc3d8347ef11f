//! What `--trace` prints.

use system::tickets::Member;
use system::wait;

use crate::launcher;

/// Skips lines until one ends with `text`, ignoring the width of its columns.
fn expect_row(member: &Member, text: &str) {
    wait::until(text, || member.next_line().split_whitespace().collect::<Vec<_>>().join(" ").ends_with(text));
}

#[test]
fn messages_saves_and_reports_appear_as_in_the_simulator() {
    let group = launcher();
    let owner = group.start(0, "reference --trace --no-fsync");
    let follower = group.start(1, "reference --trace --no-fsync");
    expect_row(&follower, "ms node 0 → node 1 Heartbeat { epoch: 0, tickets: 0 }");
    expect_row(&owner, "ms node 1 → node 0 Ack { epoch: 0, tickets: 0 }");

    assert_eq!(owner.ask(&format!("PARTITION CUT {}", group.port(2))), "OK");
    assert_eq!(owner.ask("INCR tickets"), "1");
    expect_row(&owner, "ms node 0 # saves State { epoch: 0, tickets: 1 }");
    expect_row(&owner, "ms node 0 → node 1 Heartbeat { epoch: 0, tickets: 1 }");
    expect_row(&owner, "ms node 0 ✗ node 2 ~~Heartbeat { epoch: 0, tickets: 1 }~~");
    expect_row(&owner, "has ticket 1");
}

//! Sentinel during a partition: the majority side fails over, and the minority side's writes are lost.

use core_types::Frame;
use system::reply::ok;
use system::{Kind, WATCHED, ask, wait};

use crate::Group;

/// The master and one of three sentinels on one side, two replicas and two sentinels on the other.
#[test]
fn writes_on_the_minority_side_are_lost_after_a_failover() {
    let (flags, line) = (["--enable-test-partition", "yes"], "enable-test-partition yes\n");
    let Group { master, preferred, other, sentinels } =
        Group::start([Kind::Ours; 3], [Kind::Ours; 3], &flags, line);
    let minority = [master.port(), sentinels[0].port()];
    let majority = [preferred.port(), other.port(), sentinels[1].port(), sentinels[2].port()];
    let order = |side: &[u16], command: &str| {
        for port in side {
            // Retry, because a sentinel disconnects clients when it changes a server's role.
            wait::until("the order to be taken", || ask(*port, command) == Some(ok()));
        }
    };
    for (side, others) in [(&minority[..], &majority[..]), (&majority, &minority)] {
        let others: Vec<String> = others.iter().map(u16::to_string).collect();
        order(side, &format!("PARTITION CUT {}", others.join(" ")));
    }
    sentinels[1..].iter().for_each(|sentinel| sentinel.wait_until_it_names(preferred.port()));
    // The old master and its sentinel are unaware of the failover. That sentinel has no quorum.
    assert_eq!(master.info("role"), "master");
    master.ok("SET lost 1");
    assert_eq!(sentinels[0].master_port(), Some(master.port()));
    wait::until("a master that is well, as it sees it", || sentinels[0].master_field("flags") == "master");
    wait::until("no quorum", || {
        let quorum = sentinels[0].run(&format!("SENTINEL CKQUORUM {WATCHED}"));
        matches!(quorum, Frame::Error(text) if text.starts_with("NOQUORUM 1 usable Sentinels"))
    });
    preferred.ok("SET kept 1");

    order(&[&minority[..], &majority].concat(), "PARTITION HEAL");
    sentinels[0].wait_until_it_names(preferred.port());
    master.wait_until_it_follows(&preferred);
    master.wait_for_offset_of(&preferred);
    assert_eq!(master.text("GET kept"), "1");
    assert_eq!(master.run("GET lost"), Frame::Null, "what the minority had taken is gone");
}

//! `SENTINEL SIMULATE-FAILURE` stops a failover at the same point as in Redis.

use system::topology::together;
use system::{Kind, Sentinel, Server, WATCHED, both, watching};

/// Lets a sentinel crash at `point`, and checks its last event and whether it has promoted the replica.
fn crashes(point: &str, last_event: &str, is_promoted: bool) {
    together(both(), |kind| {
        let master = Server::start(Kind::Ours, &[]);
        let replica = Server::start_replica(Kind::Ours, &master, &[]);
        let mut sentinel = Sentinel::with_lines(*kind, &watching(master.port(), 1));
        sentinel.wait_until_it_knows(0, 1);
        sentinel.ok(&format!("SENTINEL SIMULATE-FAILURE {point}"));
        assert_eq!(sentinel.end(&format!("SENTINEL FAILOVER {WATCHED}")), Some(99));

        let log = sentinel.log();
        let lines: Vec<&str> = log.lines().collect();
        let [.., event, crash] = lines[..] else { panic!("{log}") };
        assert!(event.contains(last_event) && crash.contains("Sentinel CRASH"), "{log}");

        assert_eq!(replica.info("role") == "master", is_promoted);
        let saved_master = if is_promoted { &replica } else { &master };
        let line = format!("sentinel monitor {WATCHED} 127.0.0.1 {} 1", saved_master.port());
        assert!(sentinel.file().contains(&line), "{}", sentinel.file());
    });
}

#[test]
fn a_crash_after_the_election_promotes_no_replica() {
    crashes("crash-after-election", "+elected-leader", false);
}

#[test]
fn a_crash_after_the_promotion_leaves_the_new_master_in_the_file() {
    crashes("crash-after-promotion", "+promoted-slave", true);
}

//! Masters that are monitored by hostname. Our sentinel and Redis's must agree on the master, although the
//! nodes report IP addresses.

use system::reply::{elements, text_of};
use system::topology::together;
use system::{Kind, Sentinel, Server, WATCHED, both, has_redis, newer_or_skip, wait, watching};

fn agree(announce: &str, shown: &str) {
    if !has_redis() {
        return;
    }
    let mut master = Server::start(Kind::Ours, &[]);
    let replica = Server::start_replica(Kind::Ours, &master, &[]);
    let lines = format!(
        "sentinel resolve-hostnames yes\nsentinel announce-hostnames {announce}\n{}",
        watching(master.port(), 2).replace("127.0.0.1", "localhost")
    );
    let sentinels = [Kind::Ours, Kind::Redis].map(|kind| Sentinel::with_lines(kind, &lines));
    sentinels.iter().for_each(Sentinel::shorten_periods);
    let question = format!("SENTINEL GET-MASTER-ADDR-BY-NAME {WATCHED}");
    let host = |sentinel: &Sentinel| text_of(&elements(&sentinel.run(&question))[0]);
    for sentinel in &sentinels {
        sentinel.wait_until_it_knows(1, 1);
        assert_eq!(host(sentinel), shown);
        sentinel.run("SENTINEL FLUSHCONFIG");
        let line = format!("sentinel monitor {WATCHED} {shown} {} 2", master.port());
        assert!(sentinel.file().contains(&line), "{}", sentinel.file());
        // No replica is reconfigured just because it uses the master's IP address.
        assert!(!sentinel.log().contains("+fix-slave-config"), "{}", sentinel.log());
    }
    // The failover needs both votes, so each sentinel must understand the address in the other's request.
    master.kill();
    for sentinel in &sentinels {
        sentinel.wait_until_it_names(replica.port());
        assert_eq!(sentinel.fields_of("SENTINELS", "flags").len(), 1);
    }
}

#[test]
fn a_hostname_is_reported_as_its_address_by_default() {
    agree("no", "127.0.0.1");
}

#[test]
fn a_hostname_is_announced_if_configured() {
    agree("yes", "localhost");
}

/// The resolver rejects `no..host` without a DNS query.
#[test]
fn an_unusable_hostname_is_logged_as_in_redis_and_newer_servers() {
    let master = Server::start(Kind::Ours, &[]);
    let _replica = Server::start_replica(Kind::Ours, &master, &["--replica-announce-ip", "localhost"]);
    together([both(), newer_or_skip()].concat(), |&kind| {
        let wait_for_failure = |sentinel: &Sentinel, host: &str| {
            let line = format!("Failed to resolve hostname '{host}'");
            wait::until(&line, || sentinel.log().contains(&line));
        };
        let lines = "sentinel resolve-hostnames yes\nsentinel monitor gone no..host 1 1\n";
        wait_for_failure(&Sentinel::with_lines(kind, lines), "no..host");

        // Without `resolve-hostnames yes`, a replica that announces a name is ignored.
        let sentinel = Sentinel::start(kind, master.port(), 1);
        wait_for_failure(&sentinel, "localhost");
        assert_eq!(sentinel.master_field("num-slaves"), "0");
    });
}

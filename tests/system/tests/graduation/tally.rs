//! `ha-cli --tally` must report all lost writes, and no others.

use std::process::{Child, Command};

use system::{Cluster, Kind, Server, both, bounded, ha_cli, wait};

/// Starts a tally with a short pause between writes, to leave CPU time for other tests.
fn start(args: &[&str]) -> Child {
    bounded::spawn(Command::new(ha_cli()).args(args).args(["--tally", "-i", "0.001"]))
}

/// Sends Ctrl-C. Returns the output, and whether the tally succeeded.
fn stop(tally: Child) -> (String, bool) {
    bounded::signal(tally.id(), "-INT");
    bounded::printed(&bounded::end_of(tally))
}

/// Reads one number from the report.
fn figure(text: &str, name: &str) -> u64 {
    let line = text.lines().find_map(|line| line.strip_prefix(name)).unwrap_or_else(|| panic!("{text}"));
    line.split([' ', ',']).find_map(|word| word.parse().ok()).unwrap_or_else(|| panic!("{text}"))
}

#[test]
fn the_tally_command_finds_all_writes_on_a_healthy_cluster() {
    for kind in both() {
        let cluster = Cluster::masters(&[kind; 3], &[]);
        let port = cluster.servers[1].port_text();
        let tally = start(&["-c", "-p", &port]);
        wait::until("all lists", || cluster.servers.iter().map(Server::size).sum::<i64>() == 16);
        let (text, succeeded) = stop(tally);
        assert!(succeeded, "{text}");
        assert!(figure(&text, "acknowledged") >= 16, "{text}");
        assert_eq!(figure(&text, "acknowledged"), figure(&text, "stored"), "{text}");
        for nothing in ["refused", "not sent", "without an answer", "lost"] {
            assert_eq!(figure(&text, nothing), 0, "{text}");
        }
        assert_eq!(cluster.servers.iter().map(Server::size).sum::<i64>(), 0);
    }
}

#[test]
fn the_tally_command_reports_writes_lost_by_a_restart_without_persistence() {
    let mut server = Server::start(Kind::Ours, &[]);
    let tally = start(&["-p", &server.port_text()]);
    wait::until("all lists", || server.size() == 16);
    server.kill();
    server.restart();
    wait::until("all lists again", || server.size() == 16);
    let (text, succeeded) = stop(tally);
    assert!(!succeeded, "{text}");
    assert!(figure(&text, "lost") >= 16, "{text}");
    assert_eq!(figure(&text, "acknowledged"), figure(&text, "stored") + figure(&text, "lost"), "{text}");
    assert!(text.contains("acknowledged again, after"), "{text}");
    assert_eq!(server.size(), 16, "they stay, to be looked at");
    // The next run refuses the leftover lists.
    let (text, succeeded) = bounded::printed(&bounded::end_of(start(&["-p", &server.port_text()])));
    assert!(!succeeded && text.contains("exists already"), "{text}");
}

//! `ha-cli --tally` must report all lost writes, and no others.

use std::io::Write;
use std::process::{Child, Command};

use system::{Cluster, Kind, Sentinel, Server, WATCHED, both, ha_cli, timeout, wait};

/// Starts a tally with a short pause between writes, to leave CPU time for other tests.
fn start(args: &[&str]) -> Child {
    timeout::spawn(Command::new(ha_cli()).args(args).args(["--tally", "-i", "0.001"]))
}

/// Sends Ctrl-C. Returns the output, and whether the tally succeeded.
fn stop(tally: Child) -> (String, bool) {
    timeout::signal(tally.id(), "-INT");
    timeout::printed(&timeout::end_of(tally))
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
    follow_advice("sh", &refusal(&["-p", &server.port_text()]), "");
    assert_eq!(server.size(), 0);
}

/// Leaves the lists of a tally behind. `size` counts the keys where it writes.
fn abandon(args: &[&str], size: impl Fn() -> i64) {
    let (before, mut tally) = (size(), start(args));
    wait::until("all lists", || size() == before + 16);
    tally.kill().unwrap();
    tally.wait().unwrap();
}

/// The message of a tally that finds its keys in use.
fn refusal(args: &[&str]) -> String {
    let (text, succeeded) = timeout::printed(&timeout::end_of(start(args)));
    assert!(!succeeded && text.contains("exists already"), "{text}");
    text
}

/// Runs the command in the last line of a refusal. Returns its output.
fn follow_advice(shell: &str, refusal: &str, input: &str) -> String {
    let command = refusal.lines().last().filter(|line| line.contains("ha-cli")).expect(refusal);
    let mut child = timeout::spawn(Command::new(shell).args(["-c", command]));
    child.stdin.as_mut().unwrap().write_all(input.as_bytes()).unwrap();
    let (text, succeeded) = timeout::printed(&timeout::end_of(child));
    assert!(succeeded, "{shell} -c {command}: {text}");
    text
}

#[test]
fn one_command_deletes_the_leftover_lists_of_a_whole_cluster() {
    let cluster = Cluster::masters(&[Kind::Ours; 3], &[]);
    let size = || cluster.servers.iter().map(Server::size).sum::<i64>();
    let args = ["-c", "-p", &cluster.servers[1].port_text()];
    abandon(&args, size);
    follow_advice("sh", &refusal(&args), "");
    assert_eq!(size(), 0);
}

#[test]
fn the_suggested_command_finds_the_master_and_the_database() {
    let server = Server::start(Kind::Ours, &[]);
    let sentinel = Sentinel::start(Kind::Ours, server.port(), 1);
    server.ok("SET tally:0 in-another-database");
    let args = ["-p", &sentinel.port().to_string(), "--sentinel", WATCHED, "-n", "3"];
    abandon(&args, || if server.text("INFO keyspace").contains("db3:keys=16,") { 16 } else { 0 });
    follow_advice("sh", &refusal(&args), "");
    assert!(!server.text("INFO keyspace").contains("db3:") && server.size() == 1);
}

#[test]
fn the_suggested_command_logs_in_from_any_shell_and_shows_no_password() {
    let server = Server::start(Kind::Ours, &[]);
    let user = r#"o'hara\\$HOME*""#;
    server.client().call(&["ACL", "SETUSER", user, "on", ">sesame", "~*", "+@all"]);
    let args = ["-p", &server.port_text(), "--user", user, "-a", "sesame"];
    for shell in ["sh", "bash", "zsh", "fish"].into_iter().filter(|name| system::redis_tool(name).is_some()) {
        abandon(&args, || server.size());
        let text = refusal(&args);
        assert!(!text.contains("sesame"), "{text}");
        follow_advice(shell, &text, "sesame\n");
        assert_eq!(server.size(), 0, "{shell}");
    }
}

#[test]
fn a_key_that_no_tally_wrote_is_named_and_never_deleted() {
    const DELETE: &str = "--delete";
    let server = Server::start(Kind::Ours, &[]);
    let args = ["-p", &server.port_text()];
    abandon(&args, || server.size());
    server.ok("SET tally:0 mine");
    server.run("RPUSH tally:1 mine");
    server.run("RPUSH tally:votes 0");
    let advice = refusal(&args);
    assert!(advice.contains(DELETE), "{advice}");
    let text = follow_advice("sh", &advice, "");
    assert_eq!(server.size(), 3, "{text}");
    let text = refusal(&args);
    assert!(text.contains("tally:0") && text.contains("tally:1") && !text.contains(DELETE), "{text}");
}

/// A tally loses writes when its master is demoted, so the next one often meets a replica.
#[test]
fn the_command_suggested_on_a_replica_deletes_on_its_master() {
    let master = Server::start(Kind::Ours, &["--repl-diskless-sync-delay", "0"]);
    abandon(&["-p", &master.port_text()], || master.size());
    let replica = Server::start_replica(Kind::Ours, &master, &[]);
    wait::until("the lists to be copied", || replica.run("DBSIZE") == master.run("DBSIZE"));
    follow_advice("sh", &refusal(&["-p", &replica.port_text()]), "");
    wait::until("the lists to be deleted", || replica.size() == 0);
}

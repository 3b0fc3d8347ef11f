//! A sentinel inside a node: votes are durable before they are sent, and data files are never touched.

use std::collections::BTreeSet;

use core_types::ArgsBuf;
use node::config::Config;
use node::{ConnId, FileEffect};

use crate::harness::{Disk, Operation, Process};

const MONITOR: &str = "sentinel monitor watched 127.0.0.1 7000 2\n";

const FIRST: &str = "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa";
const SECOND: &str = "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb";

fn sentinel(file: &str) -> Process {
    let config = Config::for_server(&["sentinel.conf", "--sentinel"], &mut |_| Ok(file.into()));
    Process::start(config.expect("a sound file"), Disk::default())
}

/// Requests a vote, and returns the reply that the sentinel sends before any disk operation has finished.
fn ask_for_vote(process: &mut Process, client: ConnId, epoch: u64, candidate: &str) -> String {
    process.call_before_disk(
        client,
        &format!("SENTINEL is-master-down-by-addr 127.0.0.1 7000 {epoch} {candidate}"),
    )
}

/// The ports of three masters.
const MASTERS: [u16; 3] = [7000, 7001, 7002];

/// A sentinel of all [`MASTERS`]. None of them replies, so it stands for each after a second.
fn sentinel_of_several_masters() -> Process {
    let group = |port| {
        format!(
            "sentinel monitor m{port} 127.0.0.1 {port} 1\nsentinel down-after-milliseconds m{port} 1000\n"
        )
    };
    sentinel(&MASTERS.map(group).concat())
}

/// What a candidate for all [`MASTERS`] sends in one tick: a request for each, in its own epoch, and `PING`s.
fn pipelined_requests() -> String {
    let request =
        |(port, epoch)| format!("SENTINEL is-master-down-by-addr 127.0.0.1 {port} {epoch} {FIRST}\r\nPING");
    MASTERS.into_iter().zip(1..).map(request).collect::<Vec<_>>().join("\r\n")
}

fn name_in(effect: &FileEffect) -> Option<&str> {
    match effect {
        FileEffect::Read { name, .. }
        | FileEffect::Create { name, .. }
        | FileEffect::Open { name, .. }
        | FileEffect::Overwrite { name, .. }
        | FileEffect::SyncNamed { name, .. }
        | FileEffect::Truncate { name, .. }
        | FileEffect::Remove { name } => Some(name),
        FileEffect::Commit { to, .. } => to.as_deref(),
        FileEffect::Append { .. }
        | FileEffect::Record { .. }
        | FileEffect::Sync { .. }
        | FileEffect::Discard { .. } => None,
    }
}

/// A file with every directive. A data node would save constantly, evict, join a cluster and replicate.
fn file_of_a_busy_node() -> String {
    const BUSY: [(&str, &str); 11] = [
        ("appendonly", "yes"),
        ("appendfsync", "always"),
        ("auto-aof-rewrite-min-size", "1"),
        ("auto-aof-rewrite-percentage", "1"),
        ("cluster-enabled", "yes"),
        ("maxmemory", "1"),
        ("maxmemory-policy", "allkeys-random"),
        ("replicaof", "127.0.0.1 7001"),
        ("save", "1 0"),
        ("shutdown-on-sigint", "save force"),
        ("shutdown-on-sigterm", "save"),
    ];
    let all = Config::default().get_matching(ArgsBuf::from_parts(["*"]).as_args());
    let usual = all.iter().map(|(name, value)| (name.as_str(), value.as_str()));
    let usual = usual.filter(|(name, value)| !value.is_empty() && BUSY.iter().all(|(busy, _)| busy != name));
    usual.chain(BUSY).map(|(name, value)| format!("{name} \"{value}\"\n")).collect()
}

/// The names of all commands and subcommands of a data node.
fn commands_of_a_node() -> Vec<String> {
    let reply = Process::with("").call_on_new_conn("COMMAND LIST");
    let names = reply.split("\r\n").filter(|line| !line.is_empty() && !line.starts_with(['*', '$']));
    names.map(|name| name.replace('|', " ")).collect()
}

#[test]
fn a_sentinel_ignores_persistence_and_replication_directives() {
    let file = file_of_a_busy_node() + MONITOR;
    let commands = commands_of_a_node();
    assert!(commands.len() > 200 && commands.contains(&"debug".into()), "{commands:?}");
    for end in ["SHUTDOWN", "SHUTDOWN SAVE", "SHUTDOWN SAVE FORCE NOW", "SIGTERM", "SIGINT"] {
        let mut process = sentinel(&file);
        for command in commands.iter().filter(|command| *command != "shutdown") {
            for arguments in ["", " a", " a 1", " a 1 2"] {
                process.call_on_new_conn(&format!("{command}{arguments}"));
            }
        }
        process.pass(60_000);
        assert_eq!(process.exit, None, "it is at work");
        match end.strip_prefix("SIG") {
            Some(_) => process.node.terminate(process.now, end),
            None => drop(process.call_on_new_conn(end)),
        }
        process.pass(20_000);
        assert_eq!(process.exit, Some(0), "{end}");
        // The configuration file, and the temporary file that replaces it.
        let files: BTreeSet<&str> = process.disk.history.iter().filter_map(name_in).collect();
        assert_eq!(files.len(), 2, "{end}: {files:?}");
        assert!(files.iter().all(|name| name.contains("sentinel.conf")), "{end}: {files:?}");
        let ports: BTreeSet<u16> = process.opened.iter().map(|(_, to)| to.port).collect();
        assert_eq!(ports, [7000].into(), "{end}");
    }
}

/// A data node would not start from a file with `sentinel` lines.
#[test]
fn a_sentinel_leaves_the_file_of_a_data_node_unchanged() {
    let mut process = sentinel(&file_of_a_busy_node());
    process.pass(60_000);
    process.call_on_new_conn("SHUTDOWN");
    assert_eq!((process.exit, process.disk.history), (Some(0), Vec::new()));
}

/// An operator edits the sentinels' files one by one, so the others still announce the old address.
#[test]
fn another_address_in_the_same_config_epoch_is_ignored() {
    for announced in [6999, 7001] {
        let mut process = sentinel(&format!("{MONITOR}sentinel config-epoch watched 1\n"));
        process.call_on_new_conn(&format!(
            "PUBLISH __sentinel__:hello 127.0.0.1,26380,{FIRST},1,watched,127.0.0.1,{announced},1"
        ));
        let address = process.call_on_new_conn("SENTINEL GET-MASTER-ADDR-BY-NAME watched");
        assert!(address.ends_with("7000\r\n"), "{address}");
    }
}

#[test]
fn a_vote_is_sent_only_once_it_is_durable() {
    let mut process = sentinel(MONITOR);
    let (one, other) = (process.client(), process.client());
    assert_eq!(ask_for_vote(&mut process, one, 1, FIRST), "");
    // The vote is cast, but no reply reveals it before it is durable.
    assert_eq!(ask_for_vote(&mut process, other, 1, SECOND), "");
    assert_eq!(process.take(one), "");
    process.work();
    assert!(process.take(one).contains(FIRST));
    assert!(process.take(other).contains(FIRST), "the vote was given already");
}

#[test]
fn a_vote_cast_during_a_save_waits_for_the_next_save() {
    let mut process = sentinel(MONITOR);
    let (one, other) = (process.client(), process.client());
    ask_for_vote(&mut process, one, 1, FIRST);
    assert_eq!(ask_for_vote(&mut process, other, 2, SECOND), "");
    // The first write does not contain the second vote.
    while process.take(one).is_empty() {
        assert!(process.step());
    }
    assert_eq!(process.take(other), "", "its vote is not in the file yet");
    process.work();
    assert!(process.take(other).contains(SECOND));
}

#[test]
fn a_vote_is_withheld_until_a_save_succeeds() {
    let mut process = sentinel(MONITOR);
    let (one, other) = (process.client(), process.client());
    process.disk.refuses = Some((Operation::Commit, "".into()));
    ask_for_vote(&mut process, one, 1, FIRST);
    process.work();
    assert!(process.take(one).starts_with("-ERR Failed to save config file."));
    process.disk.refuses = None;
    assert_eq!(ask_for_vote(&mut process, other, 1, FIRST), "", "it is in memory, and nowhere else");
    process.work();
    assert!(process.take(other).contains(FIRST));
}

/// Redis runs all the requests that it has read before its next timer. A sentinel that stood for a master
/// with a request still waiting would do so in a newer epoch, and compete with the candidate.
#[test]
fn a_voter_with_a_slow_disk_does_not_stand_against_requests_that_it_has_received() {
    let mut process = sentinel_of_several_masters();
    let candidate = process.client();
    process.stop_disk();
    process.send(candidate, &pipelined_requests());
    process.pass(1500);
    assert_eq!(process.take(candidate), "");

    process.resume_disk();
    let count = |event: &str| process.log.iter().filter(|line| line.starts_with(event)).count();
    assert_eq!((count("+odown"), count("+try-failover")), (3, 0), "{:#?}", process.log);
    let vote = |epoch| format!("*3\r\n:0\r\n$40\r\n{FIRST}\r\n:{epoch}\r\n+PONG\r\n");
    assert_eq!(process.take(candidate), [1, 2, 3].map(vote).concat());
}

/// Each request or hello raises the epoch, and a sentinel gives no vote in an older one.
#[test]
fn another_connection_does_not_overtake_pipelined_requests() {
    let mut process = sentinel_of_several_masters();
    let (candidate, rival) = (process.client(), process.client());
    process.send(candidate, &pipelined_requests());
    ask_for_vote(&mut process, rival, 4, SECOND);
    process.work();
    assert_eq!(process.take(candidate).matches(FIRST).count(), MASTERS.len());
}

#[test]
fn a_failed_save_replaces_each_pipelined_vote_and_no_other_reply() {
    let mut process = sentinel_of_several_masters();
    let candidate = process.client();
    process.disk.refuses = Some((Operation::Commit, "".into()));
    process.send(candidate, &format!("PING\r\n{}", pipelined_requests()));
    assert_eq!(process.take(candidate), "+PONG\r\n");
    process.work();
    let refusals = "-ERR Failed to save config file. Check server logs.\r\n+PONG\r\n".repeat(MASTERS.len());
    assert_eq!(process.take(candidate), refusals);
}

/// This happens with a file that is bind-mounted into a container, or in a directory of another user.
#[test]
fn a_vote_is_saved_in_place_if_creating_a_temporary_file_fails() {
    let mut process = sentinel(MONITOR);
    process.disk.refuses = Some((Operation::Create, "".into()));
    let client = process.client();
    assert_eq!(ask_for_vote(&mut process, client, 1, FIRST), "");
    while !process.disk.after_crash().text("sentinel.conf").contains("sentinel leader-epoch watched 1\n") {
        assert_eq!(process.take(client), "", "it is not on the disk yet");
        assert!(process.step());
    }
    assert!(process.take(client).contains(FIRST));
}

/// The driver may deliver more events before the process ends.
#[test]
fn nothing_leaves_a_sentinel_after_a_simulated_crash() {
    let mut process = sentinel("sentinel monitor watched 127.0.0.1 7000 1\n");
    assert_eq!(process.call_on_new_conn("SENTINEL SIMULATE-FAILURE crash-after-election"), "+OK\r\n");
    // The master never replies, so the sentinel elects itself.
    process.pass(60_000);
    assert_eq!(process.exit, Some(99));
    assert_eq!(process.log.last().unwrap(), "Sentinel CRASH because of SENTINEL simulate-failure");
    assert_eq!(process.call_on_new_conn("PING"), "");
}

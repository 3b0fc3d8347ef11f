//! The sentinels of `cluster up --shape sentinel`: their files, and what they report.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use colored::Colorize;

use super::node_status::{self, Answer, NodeStatus};
use super::shape::Node;
use super::status_table::StatusTable;
use super::{READY_TRIES, client, replication_tree, wait_until};

/// The master's name in the sentinels' configuration.
pub(super) const WATCHED: &str = "mymaster";

/// The number of sentinels that must agree that the master is down.
const QUORUM: usize = 2;

/// `down-after-milliseconds`: short, so that users can watch a failover happen.
const DOWN_AFTER: u32 = 3000;

/// How long a failover may take, in milliseconds.
const FAILOVER_TIMEOUT: u32 = 20_000;

/// A sentinel's configuration, in its directory.
pub(super) const FILE: &str = "sentinel.conf";

/// Writes the sentinel's configuration, unless it exists: a restarted sentinel keeps its state.
pub(super) fn prepare(directory: &Path, node: &Node, master: u16) -> io::Result<PathBuf> {
    let file = directory.join(FILE);
    if !file.exists() {
        let ours = if node.is_redis { "" } else { "enable-test-partition yes\n" };
        let text = format!(
            "port {}\nbind 127.0.0.1\n{ours}sentinel monitor {WATCHED} 127.0.0.1 {master} {QUORUM}\n\
             sentinel down-after-milliseconds {WATCHED} {DOWN_AFTER}\n\
             sentinel failover-timeout {WATCHED} {FAILOVER_TIMEOUT}\n",
            node.port
        );
        fs::write(&file, text)?;
    }
    Ok(file)
}

/// The commands that give a running sentinel the same settings as [`prepare`].
pub(super) fn monitor_commands(master: u16) -> [String; 3] {
    [
        format!("SENTINEL MONITOR {WATCHED} 127.0.0.1 {master} {QUORUM}"),
        format!("SENTINEL SET {WATCHED} down-after-milliseconds {DOWN_AFTER}"),
        format!("SENTINEL SET {WATCHED} failover-timeout {FAILOVER_TIMEOUT}"),
    ]
}

/// Waits, up to a timeout, until each sentinel knows the others and the replicas. Discovery takes a few
/// seconds.
pub(super) fn wait_until_met(sentinels: &[Node], replicas: usize) {
    let knows_all = |node: &Node| {
        let fields = match client::ask_list(node.port, &format!("SENTINEL MASTER {WATCHED}")) {
            Ok(fields) => fields,
            Err(error) => return client::is_error_reply(&error),
        };
        let count = |name: &str| client::value(&fields, name).and_then(|value| value.parse::<usize>().ok());
        count("num-other-sentinels") >= Some(sentinels.len() - 1) && count("num-slaves") >= Some(replicas)
    };
    wait_until(READY_TRIES, || sentinels.iter().all(knows_all));
}

/// One row for each sentinel: the master that it monitors, and that master's state.
pub(super) fn probe(
    sentinels: &[Node],
    data: &[Node],
    running: impl Fn(&Node) -> Option<u32>,
) -> StatusTable {
    let mut table = StatusTable::default();
    for node in sentinels {
        let pid = running(node);
        let answer = node_status::ask(pid, || {
            let info = client::ask(node.port, "INFO sentinel")?;
            let name = first_master(&info).map_or(WATCHED, |(name, _)| name);
            client::ask_list(node.port, &format!("SENTINEL MASTER {name}"))
        });
        let phrases = match &answer {
            Ok(fields) => describe(fields, epoch(node), data),
            Err(reason) => vec![reason.label().red().to_string()],
        };
        table.rows.push(replication_tree::row("", node, pid, phrases));
        table.observations.push(NodeStatus { node: node.clone(), answer: answer.map(Answer::Sentinel) });
    }
    table
}

/// The name and port of the first master in a sentinel's `INFO`.
pub(super) fn first_master(info: &str) -> Option<(&str, u16)> {
    let value = |name| client::subfield(client::field(info, "master0")?, name);
    Some((value("name")?, value("address")?.rsplit(':').next()?.parse().ok()?))
}

/// The sentinel's current epoch, which is only available from its configuration file.
fn epoch(node: &Node) -> Option<String> {
    let info = client::ask(node.port, "INFO server").ok()?;
    let text = fs::read_to_string(client::field(&info, "config_file")?).ok()?;
    let line = text.lines().find_map(|line| line.strip_prefix("sentinel current-epoch "))?;
    Some(line.trim().to_string())
}

/// Describes a reply to `SENTINEL MASTER`, as phrases.
fn describe(fields: &[String], epoch: Option<String>, data: &[Node]) -> Vec<String> {
    let value = |name: &str| client::value(fields, name).unwrap_or("?");
    let port = value("port");
    let known = data.iter().find(|node| node.port.to_string() == port);
    let master = known.map_or_else(|| format!("{}:{port}", value("ip")), |node| node.name.clone());
    let has = |flag: &str| value("flags").split(',').any(|other| other == flag);
    let health = match (has("o_down"), has("s_down")) {
        (true, _) => "objectively down".red(),
        (false, true) => "subjectively down".yellow(),
        (false, false) => "up".green(),
    };
    let state = client::value(fields, "failover-state").filter(|_| has("failover_in_progress"));
    let failover = state.map_or(String::new(), |state| format!(", failover: {state}"));
    let mut phrases = vec![format!("watches {master} ({health}{failover})")];
    phrases.extend(epoch.iter().map(|epoch| format!("epoch {epoch}")));
    phrases.extend([
        format!("configuration of epoch {}", value("config-epoch")),
        format!("{} replicas", value("num-slaves")),
        format!("{} other sentinels", value("num-other-sentinels")),
        format!("quorum {}", value("quorum")),
    ]);
    phrases
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sentinel_row_shows_the_monitored_masters_state() {
        colored::control::set_override(false);
        let reply = "port 7001 ip 127.0.0.1 flags s_down,o_down,master,failover_in_progress failover-state wait_start \
                     config-epoch 3 num-slaves 2 num-other-sentinels 2 quorum 2";
        let fields: Vec<String> = reply.split(' ').map(String::from).collect();
        assert_eq!(
            describe(&fields, Some("4".into()), &[]).join(", "),
            "watches 127.0.0.1:7001 (objectively down, failover: wait_start), epoch 4, configuration of epoch 3, 2 replicas, \
             2 other sentinels, quorum 2"
        );
    }
}

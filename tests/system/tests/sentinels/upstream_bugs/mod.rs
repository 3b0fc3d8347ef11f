//! Failover bugs of released servers, replayed with real processes.
//!
//! Each scenario returns true if the server has the bug. The results are the table in
//! `book/src/differences.md`. A cell such as `**before 8.12**` expects the bug only in older releases, and is
//! written by hand. This command checks the table, or rewrites its wrong cells with `HA_RECORD=1`:
//!
//! ```console
//! $ export HA_NEW_REDIS_SERVER=/path/of/redis-server HA_VALKEY_SERVER=/path/of/valkey-server
//! $ cargo test -p system --test sentinels -- --ignored table
//! ```

mod cluster;
mod sentinel;

use std::time::Duration;

use core_types::Frame;
use supervisor::release::Release;
use system::topology::together;
use system::{Kind, Server, ask, has_redis, newer_or_skip, wait};

/// A description of the bug, its upstream issues, and the scenario.
type Bug = (&'static str, &'static str, fn(Kind) -> bool);

#[rustfmt::skip]
const BUGS: [Bug; 18] = [
    ("A replica that was just moved from another master wins the election", "Valkey 885; Redis 15680", cluster::moved_replica_wins),
    ("A node of a drained shard wins the election in the shard that took its slots", "Valkey 885, 944; Redis 15680", cluster::drained_shard_wins),
    ("A migrated replica takes over before it has synchronised", "Redis 15680", cluster::migrated_replica_wins),
    ("A master that returns with a new node ID is never replaced", "Valkey 1191", cluster::new_id_is_never_replaced),
    ("A late packet undoes a promotion, and the shard has no candidate", "Valkey 1777, 2811; Redis 13055", cluster::late_packet_undoes_promotion),
    ("A replica that missed its master's last epoch is never elected", "Valkey 2178", cluster::old_epoch_is_never_elected),
    ("The loser of a shared election epoch waits four node timeouts", "Valkey 1009, 1018", cluster::loser_of_epoch_waits),
    ("The third manual failover in a row gets no votes", "Valkey 1305, 1356", cluster::third_switchover_fails),
    ("After a manual failover, a replica stays with the old master, as a replica of a replica", "Redis 15472, 15530", cluster::sibling_stays_with_old_master),
    ("A failover forgets an open slot migration, and a key ends up on two masters", "Valkey 445", cluster::migration_is_forgotten),
    ("A cluster master restarts empty before it is flagged as failed, and its replicas copy it", "", cluster::emptied_master_is_copied),
    ("A manual failover is won as it times out, and the old master acknowledges writes that are then lost", "", cluster::switchover_is_won_too_late),
    ("Sentinel promotes a replica that was just moved from another master", "", |kind| sentinel::promotes_moved_replica(kind, kind)),
    ("Sentinel promotes a replica that has restarted empty", "", |kind| sentinel::promotes_empty_replica(kind, kind)),
    ("Sentinel keeps a master that has restarted empty, and the replicas copy it", "Redis 1297", |kind| sentinel::keeps_emptied_master(kind, kind)),
    ("Sentinel keeps a master that has restarted from an older snapshot, and the replicas copy it", "", sentinel::keeps_outdated_master),
    ("Sentinel never ends a failover whose new master has died", "", sentinel::waits_for_dead_master),
    ("Sentinel cannot replace a healthy master without losing writes", "Valkey 1292", |kind| sentinel::switchover_loses_writes(kind, kind)),
];

/// Whether `holds` becomes true within this many seconds.
fn within(seconds: u64, mut holds: impl FnMut() -> bool) -> bool {
    wait::find_within(Duration::from_secs(seconds), || holds().then_some(())).is_some()
}

/// Whether `INFO replication` has this line. Sentinels disconnect clients, so there may be no reply.
fn reports(server: &Server, line: &str) -> bool {
    let info = ask(server.port(), "INFO replication");
    info.is_some_and(|info| system::reply::text_of(&info).lines().any(|own| own == line))
}

fn is_master(server: &Server) -> bool {
    reports(server, "role:master")
}

/// Waits until one of the candidates is a master, and returns whether it lacks this key.
fn winner_lacks(candidates: &[&Server], key: &str) -> bool {
    let winner = wait::find("a promotion", || candidates.iter().find(|server| is_master(server)));
    let answer =
        || ask(winner.port(), &format!("GET {key}")).filter(|reply| !matches!(reply, Frame::Error(_)));
    wait::find("the new master to serve", answer).as_bytes().is_none()
}

/// Waits until a replica is promoted or has only `left` keys, and returns true in the second case.
fn loses_keys(replica: &Server, left: i64) -> bool {
    let has_lost = || ask(replica.port(), "DBSIZE") == Some(Frame::Integer(left));
    wait::until("a promotion or a copy", || is_master(replica) || has_lost());
    has_lost()
}

/// Advances a master's offset far beyond that of any other master.
fn inflate_offset(master: &Server, key: &str) {
    master.client().set(key, &[b'x'; 20_000]);
}

/// Delays this master's snapshots, so that no full synchronisation finishes during the scenario.
fn delay_snapshots(master: &Server) {
    master.ok("CONFIG SET repl-diskless-sync-delay 100");
}

/// The cell for a scenario's result. A recorded cell that names the release with the fix stays, if it is true
/// of the server's version.
fn cell<'a>(recorded: &'a str, version: &[u32], has_bug: bool) -> &'a str {
    if let Some(fix) = recorded.trim_matches('*').strip_prefix("before ") {
        let fix: Vec<u32> = fix.split('.').map(|number| number.parse().expect("a version")).collect();
        let is_older = version < fix.as_slice();
        if has_bug == is_older {
            return recorded;
        }
    }
    if has_bug { "**yes**" } else { "no" }
}

/// Runs a scenario on each kind of server, and returns the row that the `recorded` table should have.
fn row(kinds: &[Kind], (title, upstream, scenario): &Bug, recorded: &str) -> String {
    let start = format!("| {title} | ");
    let recorded_row = recorded.lines().find_map(|line| line.strip_prefix(&start)).unwrap_or_default();
    let recorded_cells: Vec<&str> = recorded_row.split(" | ").collect();
    let cells = together(kinds.iter().enumerate(), |(column, kind)| {
        let release = Release::of(&kind.program()).expect("a server has a version");
        let recorded_cell = recorded_cells.get(*column).copied().unwrap_or_default();
        cell(recorded_cell, &release.version, scenario(**kind))
    });
    let row = format!("| {title} | {} | {upstream} |", cells.join(" | "));
    println!("{row}");
    row
}

#[test]
fn a_cell_that_names_a_fix_stays_only_if_the_version_agrees() {
    let recorded = "**before 8.12**";
    assert_eq!(cell(recorded, &[8, 8, 0], true), recorded);
    assert_eq!(cell(recorded, &[8, 12, 0], false), recorded);
    assert_eq!(cell(recorded, &[8, 8, 0], false), "no");
    assert_eq!(cell(recorded, &[8, 12, 0], true), "**yes**");
}

#[test]
#[ignore = "runs about 250 servers, for minutes"]
fn the_table_of_known_bugs_is_correct_for_our_server_and_newer_servers() {
    let kinds = [vec![Kind::Ours, Kind::Redis], newer_or_skip()].concat();
    if !has_redis() || kinds.len() < 4 {
        return;
    }
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../book/src/differences.md");
    let page = std::fs::read_to_string(path).expect("the page of differences");
    let (head, rest) = page.split_once("|---|:-:|:-:|:-:|:-:|---|\n").expect("the table's head");
    let (recorded, tail) = rest.split_once("\n\n").expect("the table's end");
    let lanes = together(BUGS.chunks(5), |lane| {
        lane.iter().map(|bug| row(&kinds, bug, recorded)).collect::<Vec<_>>()
    });
    let rows = lanes.concat().join("\n");
    if std::env::var_os("HA_RECORD").is_some() {
        return std::fs::write(path, format!("{head}|---|:-:|:-:|:-:|:-:|---|\n{rows}\n\n{tail}"))
            .expect(path);
    }
    assert!(recorded == rows, "the page has:\n{recorded}\nbut the servers do this:\n{rows}");
}

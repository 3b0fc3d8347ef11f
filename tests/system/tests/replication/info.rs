//! `INFO replication`, `ROLE` and `CLIENT LIST`, field by field as Redis shows them in the same situation.
//!
//! Each scenario runs with every combination of our server and Redis. Values that differ between runs (IDs,
//! ports, seconds) are masked. Names, order and all other values must be the same.

use core_types::Frame;
use system::compare::assert_alike;
use system::fake_master::FakeMaster;
use system::topology::{QUIET, cut_off, follow, follow_by_cable, settle, together};
use system::{Kind, Server, has_redis, wait};

/// The masked observations of one run.
#[derive(Default)]
struct Transcript {
    seen: Vec<String>,
    /// Placeholders for ports and replication IDs, in order of first appearance.
    names: Vec<(String, String)>,
}

/// Fields whose values are times.
const TIMES: [&str; 4] = [
    "lag",
    "master_last_io_seconds_ago",
    "master_link_down_since_seconds",
    "master_sync_last_io_seconds_ago",
];

impl Transcript {
    fn call(&mut self, port: u16, name: &str) {
        self.names.push((port.to_string(), format!("<{name}>")));
    }

    /// Records a server's `INFO replication` and `ROLE`.
    fn note(&mut self, situation: &str, server: &Server) {
        let mut client = server.client();
        let mut info = client.text("INFO replication");
        if server.kind() == Kind::Ours && info.contains("master_link_status:down") {
            // A deliberate difference: until its first sync, our replica reports the worst priority.
            info = info.replace("slave_priority:2147483647", "slave_priority:100");
        }
        for line in info.lines().filter(|line| line.contains(':')) {
            let line = self.compared(line);
            self.seen.push(format!("{situation}: {line}"));
        }
        let mut role = show(&client.run("ROLE"));
        if situation.contains("without its master") {
            // The replica keeps retrying, so its exact state depends on timing.
            for state in ["connecting", "handshake"] {
                role = role.replace(state, "connect");
            }
        }
        let role = self.compared(&role);
        self.seen.push(format!("{situation}: ROLE {role}"));
    }

    fn compared(&mut self, line: &str) -> String {
        let mut parts: Vec<String> = line.split([',', ' ']).map(|part| self.compared_part(part)).collect();
        if parts.len() == 1 { parts.remove(0) } else { parts.join(" ") }
    }

    fn compared_part(&mut self, part: &str) -> String {
        let Some((name, value)) = part.split_once([':', '=']) else { return self.compared_value(part) };
        if let Some(("ip", rest)) = value.split_once('=').filter(|_| name.starts_with("slave")) {
            return format!("{name}:ip={rest}");
        }
        if TIMES.contains(&name) && value != "-1" {
            return format!("{name}=<time>");
        }
        format!("{name}={}", self.compared_value(value))
    }

    fn compared_value(&mut self, value: &str) -> String {
        if let Some((_, name)) = self.names.iter().find(|(known, _)| known == value) {
            return name.clone();
        }
        let is_history = value.len() == 40 && value.bytes().any(|byte| byte != b'0');
        if !is_history {
            return value.to_owned();
        }
        let name = format!("<history {}>", self.names.len());
        self.names.push((value.to_owned(), name.clone()));
        name
    }
}

fn show(frame: &Frame) -> String {
    match frame {
        Frame::Bulk(text) => String::from_utf8_lossy(text).into_owned(),
        Frame::Integer(number) => number.to_string(),
        Frame::Array(parts) => parts.iter().map(show).collect::<Vec<_>>().join(" "),
        other => format!("{other:?}"),
    }
}

/// Waits until the master's first replica has acknowledged the whole stream.
fn wait_for_ack(master: &Server) {
    let mut client = master.client();
    wait::until("the replica's acknowledgement", || {
        let offset = format!("offset={},", client.info("master_repl_offset"));
        client.info("slave0").contains(&offset)
    });
}

fn replication(&(master, replica): &(Kind, Kind)) -> Vec<String> {
    let (master, replica) = (Server::start(master, &QUIET), Server::start(replica, &QUIET));
    let leaf = Server::start(replica.kind(), &QUIET);
    let mut transcript = Transcript::default();
    for (server, name) in [(&master, "master"), (&replica, "replica"), (&leaf, "leaf")] {
        transcript.call(server.port(), name);
    }
    transcript.note("a master alone", &master);
    master.run("SET k v");
    transcript.note("a master that has written", &master);

    let link_proxy = follow_by_cable(&replica, &master);
    transcript.call(link_proxy.port(), "cable");
    settle(&[&master, &replica]);
    wait_for_ack(&master);
    transcript.note("a master with a replica", &master);
    transcript.note("a replica", &replica);
    master.run("SET k w");
    master.run("INCR n");
    settle(&[&master, &replica]);
    wait_for_ack(&master);
    transcript.note("a master with a replica, written", &master);
    transcript.note("a replica, written", &replica);

    follow(&leaf, replica.port());
    settle(&[&master, &replica, &leaf]);
    wait_for_ack(&replica);
    master.run("SET k x");
    settle(&[&master, &replica, &leaf]);
    wait_for_ack(&replica);
    transcript.note("a replica with a replica", &replica);
    transcript.note("a leaf", &leaf);

    master.run("CONFIG SET min-replicas-to-write 1");
    master.wait_for_info("min_slaves_good_slaves", "1");
    wait_for_ack(&master);
    transcript.note("a master that wants replicas", &master);
    master.run("CONFIG SET min-replicas-to-write 0");

    cut_off(&replica, &link_proxy);
    master.wait_for_info("connected_slaves", "0");
    transcript.note("a master whose replica is gone", &master);
    replica.run("CONFIG SET replica-priority 7");
    replica.run("CONFIG SET replica-announced no");
    transcript.note("a replica without its master", &replica);
    transcript.note("a leaf whose master is without its own", &leaf);
    link_proxy.repair();
    settle(&[&master, &replica, &leaf]);
    wait_for_ack(&master);
    transcript.note("a master whose replica is back", &master);
    transcript.note("a replica that is back", &replica);

    replica.run("REPLICAOF NO ONE");
    replica.run("SET k y");
    settle(&[&replica, &leaf]);
    wait_for_ack(&replica);
    transcript.note("a replica that was promoted", &replica);
    transcript.note("a leaf of a replica that was promoted", &leaf);
    master.run("CONFIG SET repl-backlog-size 2mb");
    follow(&master, replica.port());
    settle(&[&master, &replica, &leaf]);
    transcript.note("a master that was demoted", &master);
    transcript.seen
}

/// Runs a scenario with Redis alone and with every combination, and compares the transcripts.
fn compare_transcripts(transcript: impl Fn(&(Kind, Kind)) -> Vec<String> + Sync) {
    if !has_redis() {
        return;
    }
    use Kind::{Ours, Redis};
    let cases = [(Redis, Redis), (Ours, Ours), (Ours, Redis), (Redis, Ours)];
    let transcripts = together(cases, transcript);
    for (case, transcript) in cases.iter().zip(&transcripts).skip(1) {
        assert_alike(&format!("{case:?}"), transcript, &transcripts[0]);
    }
}

#[test]
fn info_and_role_match_redis() {
    compare_transcripts(replication);
}

/// Records the state during a sync and during a failover.
fn half_way(&(master, replica): &(Kind, Kind)) -> Vec<String> {
    let mut transcript = Transcript::default();
    let delayed = ["--repl-diskless-sync-delay", "3600"];
    let waited_for = Server::start(master, &[&QUIET[..], &delayed].concat());
    let waiting = Server::start(replica, &QUIET);
    transcript.call(waited_for.port(), "master");
    transcript.call(waiting.port(), "replica");
    follow(&waiting, waited_for.port());
    wait::until("the replica to wait", || waited_for.info("slave0").contains("state=wait_bgsave"));
    transcript.note("a master whose replica waits for a snapshot", &waited_for);
    // The replica has sent `PSYNC`. The reply comes only with the snapshot.
    transcript.note("a replica that waits for a snapshot", &waiting);

    // This master stops in the middle of the snapshot.
    let begun = format!("+FULLRESYNC {} 17\r\n$1000\r\nREDIS0010", "a".repeat(40));
    let scripted = FakeMaster::start(move |command| FakeMaster::handshake(command, begun.as_bytes()));
    let loading = Server::start(replica, &QUIET);
    transcript.call(scripted.port(), "scripted");
    follow(&loading, scripted.port());
    loading.wait_for_info("master_sync_read_bytes", "9");
    transcript.note("a replica that has nine bytes of a thousand", &loading);

    let nobody = Server::start(replica, &QUIET);
    follow(&nobody, 1);
    nobody.wait_for_log("Connection refused");
    transcript.note("a replica without its master, which it has never met", &nobody);

    let (old, new) = (Server::start(master, &QUIET), Server::start(replica, &QUIET));
    let link_proxy = follow_by_cable(&new, &old);
    transcript.call(new.port(), "new");
    transcript.call(link_proxy.port(), "cable");
    settle(&[&old, &new]);
    wait_for_ack(&old);
    link_proxy.pinch();
    old.run("SET k v");
    old.run("FAILOVER");
    transcript.note("a master that waits for its successor", &old);
    old.run("FAILOVER ABORT");
    transcript.seen
}

#[test]
fn info_and_role_match_redis_during_a_sync_or_failover() {
    compare_transcripts(half_way);
}

/// The connection between a master and its replica, as `CLIENT LIST` shows it on both sides.
fn connections(&(master, replica): &(Kind, Kind)) -> Vec<String> {
    let (master, replica) = (Server::start(master, &QUIET), Server::start(replica, &QUIET));
    let announced = ["replica-announce-ip localhost", "replica-announce-port 7777"];
    for parameter in announced {
        replica.run(&format!("CONFIG SET {parameter}"));
    }
    follow(&replica, master.port());
    settle(&[&master, &replica]);
    wait_for_ack(&master);
    let mut seen = Vec::new();
    let mut list = |server: &Server, of: &str| {
        let text = server.text(&format!("CLIENT LIST TYPE {of}"));
        for pair in text.split(' ') {
            let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
            // The other fields are IDs, addresses, times and sizes.
            let compared =
                ["flags", "cmd", "db", "name", "sub", "psub", "ssub", "multi", "user", "redir", "resp"];
            let value = if compared.contains(&name) { value } else { "…" };
            seen.push(format!("{of}: {name}={value}"));
        }
    };
    list(&master, "replica");
    list(&master, "slave");
    list(&replica, "master");
    let row = master.info("slave0");
    seen.push(row.split(",state").next().unwrap_or_default().to_owned());
    seen.push(show(&master.run("ROLE")));
    seen
}

#[test]
fn client_list_shows_replicas_and_masters_as_redis_does() {
    compare_transcripts(connections);
}

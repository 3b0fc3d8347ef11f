//! Masters that violate the protocol: the replica keeps running, logs the error, and keeps its data.

use core_types::Frame;
use system::reply::bulk;
use system::scripted::ScriptedMaster;
use system::topology::follow;
use system::{Kind, Server, snapshot_of, wait};

/// The prefix of the loader's error messages.
const NOT_LOADED: &str = "Failed trying to load the MASTER synchronization DB from socket";

/// Points a replica with one key at `master`. The replica must log `message`, retry, and keep its key.
fn keeps_its_data(master: &ScriptedMaster, message: &str) {
    let mut replica = Server::start(Kind::Ours, &[]);
    replica.run("SET precious data");
    follow(&replica, master.port());
    replica.wait_for_log(message);
    wait::until("a second attempt", || master.attempts() >= 2);
    assert!(replica.is_alive());
    assert_eq!(replica.run("GET precious"), bulk("data"));
    assert_eq!(replica.info("master_link_status"), "down");
    // The replica can still be promoted.
    replica.ok("REPLICAOF NO ONE");
    replica.ok("SET new data");
}

/// A master that completes the handshake, and replies to `PSYNC` with these bytes.
fn answers_psync(bytes: Vec<u8>) -> ScriptedMaster {
    ScriptedMaster::start(move |command| ScriptedMaster::handshake(command, &bytes))
}

fn full_resync(payload: &[u8]) -> Vec<u8> {
    [format!("+FULLRESYNC {} 0\r\n", "a".repeat(40)).as_bytes(), payload].concat()
}

/// The snapshot of a real data set, as our own master sends it.
fn a_good_payload() -> Vec<u8> {
    let master = Server::start(Kind::Ours, &["--repl-diskless-sync", "no"]);
    for number in 0..50 {
        master.run(&format!("SET key:{number} value"));
    }
    snapshot_of(&master)
}

#[test]
fn a_replica_survives_an_unexpected_reply_to_ping() {
    let master = ScriptedMaster::start(|_| Some(b"+HELLO WORLD\r\n".to_vec()));
    keeps_its_data(&master, "Unexpected reply to PSYNC from master: +HELLO WORLD");
}

#[test]
fn a_replica_survives_an_error_reply_to_ping() {
    let master = ScriptedMaster::start(|_| Some(b"-ERR go away\r\n".to_vec()));
    keeps_its_data(&master, "Error reply to PING from master: '-ERR go away'");
}

#[test]
fn a_replica_survives_an_http_reply() {
    let master = ScriptedMaster::start(|_| Some(b"HTTP/1.1 400 Bad Request\r\n\r\n".to_vec()));
    keeps_its_data(&master, "Error reply to PING from master: 'HTTP/1.1 400 Bad Request'");
}

#[test]
fn a_replica_survives_an_unterminated_line() {
    let master = ScriptedMaster::start(|_| Some(b"x".repeat(1 << 20)));
    keeps_its_data(&master, "Reply to PING from master has no line end");
}

#[test]
fn a_replica_survives_a_disconnect_at_psync() {
    let master = ScriptedMaster::start(|command| {
        if command.starts_with("PSYNC") { None } else { ScriptedMaster::handshake(command, b"") }
    });
    keeps_its_data(&master, "Master did not reply to PSYNC, will try later");
}

#[test]
fn a_replica_survives_a_malformed_fullresync() {
    let message = "Unexpected reply to PSYNC from master: +WHATEVER you like";
    keeps_its_data(&answers_psync(b"+WHATEVER you like\r\n".to_vec()), message);
    let not_a_number = format!("+FULLRESYNC {} x\r\n", "a".repeat(40));
    for line in ["+FULLRESYNC\r\n", "+FULLRESYNC short 7\r\n", &not_a_number] {
        keeps_its_data(&answers_psync(line.into()), "Master replied with wrong +FULLRESYNC syntax.");
    }
}

#[test]
fn a_bad_snapshot_header_is_rejected() {
    for (header, message) in [
        ("+OK\r\n", "Bad protocol from MASTER, the first byte is not '$' (we received '+OK')"),
        ("$x\r\n", "Bad protocol from MASTER"),
        ("$-5\r\n", "Bad protocol from MASTER"),
        ("$99999999999999999999\r\n", "Bad protocol from MASTER"),
        ("$EOF:short\r\n", "Bad protocol from MASTER"),
        ("-ERR no\r\n", "MASTER aborted replication with an error: ERR no"),
    ] {
        keeps_its_data(&answers_psync(full_resync(header.as_bytes())), message);
    }
}

#[test]
fn a_payload_that_is_not_an_rdb_file_is_rejected() {
    keeps_its_data(&answers_psync(full_resync(b"$9\r\nNOTREDIS!")), NOT_LOADED);
    let mark = "m".repeat(40);
    let payload = format!("$EOF:{mark}\r\nREDIS0010\0\x09cut off{mark}");
    keeps_its_data(&answers_psync(full_resync(payload.as_bytes())), NOT_LOADED);
}

#[test]
fn a_snapshot_with_one_wrong_byte_is_rejected() {
    let good = a_good_payload();
    for at in [good.len() / 2, good.len() - 1] {
        let mut bad = good.clone();
        bad[at] ^= 0x55;
        let bytes = [format!("${}\r\n", bad.len()).as_bytes(), &bad].concat();
        keeps_its_data(&answers_psync(full_resync(&bytes)), NOT_LOADED);
    }
}

#[test]
fn a_truncated_snapshot_is_rejected() {
    let good = a_good_payload();
    let half = [format!("${}\r\n", good.len()).as_bytes(), &good[..good.len() / 2]].concat();
    let bytes = full_resync(&half);
    let master =
        ScriptedMaster::start_and_hang_up(move |command| ScriptedMaster::handshake(command, &bytes), "PSYNC");
    keeps_its_data(&master, "I/O error trying to sync with MASTER: connection lost");
}

#[test]
fn a_valid_snapshot_is_loaded() {
    let good = a_good_payload();
    let bytes = full_resync(&[format!("${}\r\n", good.len()).as_bytes(), &good].concat());
    let master = answers_psync(bytes);
    let replica = Server::start(Kind::Ours, &[]);
    replica.run("SET old data");
    follow(&replica, master.port());
    replica.wait_for_link();
    assert_eq!(replica.run("DBSIZE"), Frame::Integer(50));
    assert_eq!(replica.run("EXISTS old"), Frame::Integer(0));
}

#[test]
fn a_protocol_error_in_the_stream_causes_a_reconnect() {
    let good = a_good_payload();
    let stream = b"*1\r\n$-7\r\nnonsense\r\n";
    let bytes = full_resync(&[format!("${}\r\n", good.len()).as_bytes(), &good, stream].concat());
    let master = answers_psync(bytes);
    let mut replica = Server::start(Kind::Ours, &[]);
    follow(&replica, master.port());
    wait::until("a second attempt", || master.attempts() >= 2);
    assert!(replica.is_alive());
    assert_eq!(replica.run("DBSIZE"), Frame::Integer(50));
}

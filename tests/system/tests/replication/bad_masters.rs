//! Masters that violate the protocol: the replica keeps running, logs the error, and keeps its data.

use core_types::Frame;
use system::fake_master::FakeMaster;
use system::reply::bulk;
use system::topology::follow;
use system::{Kind, Server, snapshot_of, wait};

/// The prefix of the loader's error messages.
const NOT_LOADED: &str = "Failed trying to load the MASTER synchronization DB from socket";

/// Points a replica with one key at `master`. The replica must log `message`, retry, and keep its key.
fn keeps_its_data(master: &FakeMaster, message: &str) {
    let mut replica = Server::start(Kind::Ours, &[]);
    replica.run("SET precious data");
    follow(&replica, master.port());
    replica.wait_for_log(message);
    wait::until("a second attempt", || master.received("PING").len() >= 2);
    assert!(replica.is_alive());
    assert_eq!(replica.run("GET precious"), bulk("data"));
    assert_eq!(replica.info("master_link_status"), "down");
    // The replica can still be promoted.
    replica.ok("REPLICAOF NO ONE");
    replica.ok("SET new data");
}

/// A master that completes the handshake, and replies to `PSYNC` with these bytes.
fn answers_psync(bytes: Vec<u8>) -> FakeMaster {
    FakeMaster::start(move |command| FakeMaster::handshake(command, &bytes))
}

fn full_resync(payload: &[u8]) -> Vec<u8> {
    [format!("+FULLRESYNC {} 0\r\n", "a".repeat(40)).as_bytes(), payload].concat()
}

/// A full resync with the snapshot of a real data set, as our own master sends it.
fn good_full_resync() -> Vec<u8> {
    let master = Server::start(Kind::Ours, &["--repl-diskless-sync", "no"]);
    for number in 0..50 {
        master.run(&format!("SET key:{number} value"));
    }
    let snapshot = snapshot_of(&master);
    full_resync(&[format!("${}\r\n", snapshot.len()).as_bytes(), &snapshot].concat())
}

#[test]
fn a_replica_survives_a_bad_reply_to_ping() {
    for (reply, message) in [
        ("+HELLO WORLD\r\n".into(), "Unexpected reply to PSYNC from master: +HELLO WORLD"),
        ("-ERR go away\r\n".into(), "Error reply to PING from master: '-ERR go away'"),
        (
            "HTTP/1.1 400 Bad Request\r\n\r\n".into(),
            "Error reply to PING from master: 'HTTP/1.1 400 Bad Request'",
        ),
        ("x".repeat(1 << 20), "Reply to PING from master has no line end"),
    ] {
        keeps_its_data(&FakeMaster::start(move |_| Some(reply.clone().into_bytes())), message);
    }
}

#[test]
fn a_replica_survives_a_disconnect_at_psync() {
    let master = FakeMaster::start(|command| {
        if command.starts_with("PSYNC") { None } else { FakeMaster::handshake(command, b"") }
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
    let good = good_full_resync();
    for at in [good.len() / 2, good.len() - 1] {
        let mut bad = good.clone();
        bad[at] ^= 0x55;
        keeps_its_data(&answers_psync(bad), NOT_LOADED);
    }
}

#[test]
fn a_truncated_snapshot_is_rejected() {
    let mut bytes = good_full_resync();
    bytes.truncate(bytes.len() / 2);
    let master =
        FakeMaster::start_and_hang_up(move |command| FakeMaster::handshake(command, &bytes), "PSYNC");
    keeps_its_data(&master, "I/O error trying to sync with MASTER: connection lost");
}

#[test]
fn a_snapshot_with_the_data_of_a_module_halts_the_replica() {
    let snapshot = b"REDIS0010\xf7\x01\x02\x02\x05\x04data\x00\xff\0\0\0\0\0\0\0\0";
    let master =
        answers_psync(full_resync(&[format!("${}\r\n", snapshot.len()).as_bytes(), snapshot].concat()));
    let replica = Server::start(Kind::Ours, &[]);
    replica.run("SET precious data");
    follow(&replica, master.port());
    replica.wait_for_log("the data of a module");
    replica.wait_for_info("slave_priority", "0");
    assert_eq!(replica.run("GET precious"), bulk("data"));
}

#[test]
fn a_valid_snapshot_is_loaded() {
    let master = answers_psync(good_full_resync());
    let replica = Server::start(Kind::Ours, &[]);
    replica.run("SET old data");
    follow(&replica, master.port());
    replica.wait_for_link();
    assert_eq!(replica.run("DBSIZE"), Frame::Integer(50));
    assert_eq!(replica.run("EXISTS old"), Frame::Integer(0));
}

#[test]
fn a_protocol_error_in_the_stream_causes_a_reconnect() {
    let master = answers_psync([&good_full_resync()[..], b"*1\r\n$-7\r\nnonsense\r\n"].concat());
    let mut replica = Server::start(Kind::Ours, &[]);
    follow(&replica, master.port());
    wait::until("a second attempt", || master.received("PING").len() >= 2);
    assert!(replica.is_alive());
    assert_eq!(replica.run("DBSIZE"), Frame::Integer(50));
}

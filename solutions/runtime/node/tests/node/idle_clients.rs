//! `timeout` closes the clients that have neither sent nor received a byte, unless they wait for the node.

use core_types::Millis;
use node::ConnId;

use crate::harness::{Network, Process};

const CONFIG: &str = "timeout 3";

/// Longer than the timeout, and than the second in which the node notices it.
const LONG: u64 = 5_000;

/// The `idle` field in the first line of `CLIENT LIST` that contains `text`.
fn idle_seconds(process: &mut Process, text: &str) -> u64 {
    let list = process.call_on_new_conn("CLIENT LIST");
    let line = list.lines().find(|line| line.contains(text)).expect("such a client");
    let seconds = line.split(' ').find_map(|field| field.strip_prefix("idle="));
    seconds.expect("the field").parse().expect("a number")
}

/// Checks that the client gets the whole timeout from now on, and is closed after it.
#[track_caller]
fn assert_timeout_starts_now(process: &mut Process, client: ConnId) {
    process.pass(3_000);
    assert!(!process.closed(client), "closed too early");
    process.pass(1_100);
    assert!(process.closed(client), "still open");
}

#[test]
fn monitors_subscribers_and_replicas_may_be_silent() {
    for command in ["MONITOR", "SUBSCRIBE news", "PSUBSCRIBE n*", "SSUBSCRIBE news", "PSYNC ? -1"] {
        let (mut process, client) = Process::with_client(CONFIG);
        process.call(client, command);
        process.pass(LONG);
        assert!(!process.closed(client), "{command}");
    }
}

#[test]
fn a_monitor_times_out_after_reset() {
    let (mut process, client) = Process::with_client(CONFIG);
    process.call(client, "MONITOR");
    process.call(client, "RESET");
    assert_timeout_starts_now(&mut process, client);
}

#[test]
fn the_timeout_starts_again_when_a_blocked_client_is_answered() {
    for (command, cause, reply) in [
        ("BLPOP jobs 0", "RPUSH jobs one", "*2\r\n$4\r\njobs\r\n$3\r\none\r\n"),
        ("BLPOP jobs 0", "CLIENT UNBLOCK 1", "*-1\r\n"),
        ("BLPOP jobs 5", "PING", "*-1\r\n"),
        ("WAIT 1 5000", "PING", ":0\r\n"),
    ] {
        let (mut process, worker) = Process::with_client(CONFIG);
        assert_eq!(process.call(worker, command), "");
        process.pass(LONG);
        process.call_on_new_conn(cause);

        // The timer may run before the driver has written the reply.
        process.pass(1_000);
        assert_eq!(process.take(worker), reply, "{command}");
        assert_timeout_starts_now(&mut process, worker);
    }
}

#[test]
fn a_paused_client_is_not_idle() {
    let (mut process, client) = Process::with_client(CONFIG);
    process.call_on_new_conn(&format!("CLIENT PAUSE {LONG} WRITE"));
    assert_eq!(process.call(client, "SET key value"), "");
    process.pass(LONG);
    assert_eq!(process.take(client), "+OK\r\n");
    assert_timeout_starts_now(&mut process, client);
}

#[test]
fn a_client_whose_reply_waits_for_the_disk_is_not_idle() {
    let (mut process, client) =
        Process::with_client(&format!("{CONFIG}\nappendonly yes\nappendfsync always"));
    process.stop_disk();
    assert_eq!(process.call(client, "SET key value"), "");
    process.pass(LONG);
    process.resume_disk();
    assert_eq!(process.take(client), "+OK\r\n");
    assert_timeout_starts_now(&mut process, client);
}

#[test]
fn a_client_that_reads_slowly_is_idle_only_when_it_stops() {
    let (mut process, reader) = Process::with_client(CONFIG);
    process.send(reader, "ECHO a-reply-of-many-bytes");
    for _ in 0..4 {
        process.pass(2_000);
        process.node.sent(process.now, reader, 1);
    }
    assert_timeout_starts_now(&mut process, reader);
}

#[test]
fn an_idle_client_loses_the_replies_that_it_has_not_read() {
    let (mut process, client) = Process::with_client(CONFIG);
    process.send(client, "PING");

    // Without the harness, which would complete the close at once.
    process.node.tick(process.now + Millis(LONG));
    assert_eq!(process.node.pending(client), b"");
    assert!(process.closed(client));
}

#[test]
fn a_sentinel_reads_the_commands_that_arrived_during_a_stall() {
    let mut net = Network::default();
    net.start_sentinel(26379, CONFIG);
    let process = net.process(26379);
    let client = process.client();
    process.now += Millis(LONG);
    process.node.tick(process.now);
    assert_eq!(process.call(client, "PING"), "+PONG\r\n");
    assert_timeout_starts_now(process, client);
}

#[test]
fn the_end_of_a_blocking_command_does_not_overtake_the_input_of_a_stall() {
    let (mut process, client) = Process::with_client(CONFIG);
    process.stop_disk();
    let operator = process.client();
    process.call(operator, "SAVE");
    process.now += Millis(LONG);
    while process.node.is_blocked() {
        process.run_disk_op(0);
    }
    assert_eq!(process.call(client, "PING"), "+PONG\r\n");
    assert_timeout_starts_now(&mut process, client);
}

#[test]
fn the_idle_field_counts_from_the_last_byte_in_either_direction() {
    let (mut process, subscriber) = Process::with_client("");
    process.call(subscriber, "SUBSCRIBE news");
    process.pass(LONG);

    // The harness reports a write of no bytes here.
    assert_eq!(process.take(subscriber), "");
    process.call_on_new_conn("PUBLISH news text");
    assert_eq!(idle_seconds(&mut process, "flags=P"), 5, "the message has not been written yet");

    process.take(subscriber);
    process.pass(2_000);
    assert_eq!(idle_seconds(&mut process, "flags=P"), 2);
}

#[test]
fn writes_to_our_master_do_not_hide_its_silence() {
    let mut process = Process::with(&format!("{CONFIG}\nreplicaof 127.0.0.1 1"));
    process.pass(1_000);
    let (link, _) = process.opened[0];
    process.pass(LONG);
    assert!(process.take(link).contains("PING"));
    assert!(idle_seconds(&mut process, "flags=M") >= 5);
}

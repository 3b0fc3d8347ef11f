//! A [`Link`] against masters that misbehave. The log lines were compared with those of redis-server
//! 7.0.15, which was sent the same bytes by a scripted master.

use std::assert_matches;

use bytes::Bytes;
use core_types::{Endpoint, LogLevel, Machine, Millis};
use solution_1::link::clean_reply;
use solution_1::{Link, LinkConfig, LinkInput, LinkOutput, LinkState, Step};

const HELLO: &str = "+PONG\r\n+OK\r\n+OK\r\n";
const FULL: &str = "+FULLRESYNC aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa 100\r\n";

/// A connected link, and all its outputs so far.
struct Run {
    link: Link,
    out: Vec<LinkOutput>,
    now: Millis,
}

impl Run {
    fn connected(config: LinkConfig) -> Run {
        let link = Link::new(Endpoint::new("127.0.0.1", 7000), config);
        let mut run = Run { link, out: Vec::new(), now: Millis(1000) };
        run.feed(LinkInput::Tick);
        run.feed(LinkInput::Connected);
        run
    }

    fn feed(&mut self, input: LinkInput) {
        self.link.step(self.now, input, &mut self.out);
        self.link.check_invariants().unwrap();
    }

    fn receive(&mut self, text: &str) {
        self.feed(LinkInput::Received(Bytes::copy_from_slice(text.as_bytes())));
    }

    /// The last warning in the log, or the last line if there is no warning.
    fn last_warning(&self) -> &str {
        let lines = || {
            self.out.iter().rev().filter_map(|output| match output {
                LinkOutput::Log(level, text) => Some((*level, text.as_str())),
                _ => None,
            })
        };
        let warning = lines().find(|(level, _)| *level == LogLevel::Warning);
        warning.or_else(|| lines().next()).map_or("", |(_, text)| text)
    }

    fn gave_up(&self) -> bool {
        self.out.last() == Some(&LinkOutput::Disconnect)
            && self.link.state() == LinkState::Waiting(self.now + Millis::from_secs(1))
    }
}

#[test]
fn invalid_handshake_replies_are_logged_as_in_redis() {
    let reply_to_psync = |line: &str| format!("{HELLO}{line}\r\n");
    let in_place_of_a_snapshot = |line: &str| format!("{HELLO}{FULL}{line}\r\n");
    for (input, last_warning) in [
        ("-ERR foo\r\n".to_string(), "Error reply to PING from master: '-ERR foo'"),
        (reply_to_psync("+OK"), "Unexpected reply to PSYNC from master: +OK"),
        (
            reply_to_psync("-NOAUTH Authentication required."),
            "Unexpected reply to PSYNC from master: -NOAUTH Authentication required.",
        ),
        (
            reply_to_psync("-ERR unknown command"),
            "Master does not support PSYNC or is in error state (reply: -ERR unknown command)",
        ),
        (
            reply_to_psync("-LOADING x"),
            "Master is currently unable to PSYNC but should be in the future: -LOADING x",
        ),
        (reply_to_psync("+FULLRESYNC abc"), "Master replied with wrong +FULLRESYNC syntax."),
        (reply_to_psync("+CONTINUE"), "Master wants to continue a stream of which this replica has nothing"),
        (in_place_of_a_snapshot("-ERR oops"), "MASTER aborted replication with an error: ERR oops"),
        (
            in_place_of_a_snapshot("hello"),
            "Bad protocol from MASTER, the first byte is not '$' (we received 'hello'), \
             are you sure the host and port are right?",
        ),
        (
            in_place_of_a_snapshot("$abc"),
            "Bad protocol from MASTER, no length and no EOF delimiter in '$abc'",
        ),
    ] {
        let mut run = Run::connected(LinkConfig::default());
        run.receive(&input);
        assert_eq!(run.last_warning(), last_warning);
        assert!(run.gave_up(), "after {input:?}");
    }
}

#[test]
fn on_reply_gets_only_a_status_or_an_error() {
    for line in [&b""[..], b"$4", b"HTTP/1.1 400 Bad Request", b"\xff\xfd\x18"] {
        assert_eq!(clean_reply(Step::Ping, line), "-ERR not a Redis server");
        assert_eq!(clean_reply(Step::Auth, line), "+OK");
    }
    assert_eq!(clean_reply(Step::Ping, b"-NOPERM caf\xe9"), "-NOPERM caf\u{fffd}");

    let mut run = Run::connected(LinkConfig::default());
    run.receive("HTTP/1.1 400 Bad Request\r\n");
    assert_eq!(run.last_warning(), "Error reply to PING from master: 'HTTP/1.1 400 Bad Request'");
    assert!(run.gave_up());
}

#[test]
fn wrong_password_is_logged_and_retried() {
    let config = LinkConfig { password: Some("wrong".into()), ..LinkConfig::default() };
    let mut run = Run::connected(config);
    run.receive("-NOAUTH Authentication required.\r\n");
    run.receive("-WRONGPASS invalid username-password pair or user is disabled.\r\n");
    assert_eq!(
        run.last_warning(),
        "Unable to AUTH to MASTER: -WRONGPASS invalid username-password pair or user is disabled."
    );
    assert!(run.gave_up());
    run.now += Millis(999);
    run.feed(LinkInput::Tick);
    assert_matches!(run.link.state(), LinkState::Waiting(_), "not before a second has passed");
    run.now += Millis(1);
    run.feed(LinkInput::Tick);
    assert_eq!(run.link.state(), LinkState::Connecting);
}

#[test]
fn overlong_line_aborts_the_sync() {
    let mut run = Run::connected(LinkConfig::default());
    for _ in 0..10_000 {
        run.receive(&"x".repeat(100));
    }
    assert_eq!(run.last_warning(), "Reply to PING from master has no line end within 1024 bytes");
    let mut run = Run::connected(LinkConfig::default());
    run.receive(&format!("{HELLO}{FULL}"));
    run.receive(&"x".repeat(1024));
    assert_eq!(run.last_warning(), "Bad protocol from MASTER, no line end within 1024 bytes");
    assert!(run.gave_up());
}

#[test]
fn incomplete_reply_times_out() {
    for (input, last_warning) in [
        ("+PO".to_string(), "Timeout connecting to the MASTER..."),
        (format!("{HELLO}{FULL}$10"), "Timeout receiving bulk data from MASTER..."),
        (format!("{HELLO}{FULL}$10\r\nabc"), "Timeout receiving bulk data from MASTER..."),
    ] {
        let mut run = Run::connected(LinkConfig::default());
        run.receive(&input);
        run.now += Millis::from_secs(60);
        run.feed(LinkInput::Tick);
        assert!(!matches!(run.link.state(), LinkState::Waiting(_)), "60 seconds of silence are allowed");
        run.now = run.link.next_deadline().unwrap();
        run.feed(LinkInput::Tick);
        assert!(run.last_warning().starts_with(last_warning), "{}", run.last_warning());
        assert!(run.gave_up());
    }
}

#[test]
fn keepalives_prevent_a_timeout() {
    let mut run = Run::connected(LinkConfig::default());
    run.receive(HELLO);
    for _ in 0..100 {
        run.now += Millis::from_secs(50);
        run.feed(LinkInput::Tick);
        run.receive("\n");
    }
    run.receive(FULL);
    for _ in 0..100 {
        run.now += Millis::from_secs(50);
        run.feed(LinkInput::Tick);
        run.receive("\n");
    }
    assert_eq!(run.link.state(), LinkState::Transfer);
}

#[test]
fn stream_is_buffered_until_the_snapshot_is_loaded() {
    let mut run = Run::connected(LinkConfig::default());
    run.receive(&format!("{HELLO}{FULL}$3\r\nabcstream"));
    assert_eq!(run.link.state(), LinkState::Loading);
    run.receive(" goes on");
    assert!(!run.out.iter().any(|output| matches!(output, LinkOutput::Stream(_))));
    let mut out = Vec::new();
    run.link.loaded(run.now, Ok(()), &mut out);
    assert_eq!(run.link.state(), LinkState::Online);
    assert_eq!(out.last(), Some(&LinkOutput::Stream(Bytes::from_static(b"stream goes on"))));
}

#[test]
fn transfer_is_not_called_after_the_end_of_the_snapshot() {
    let mut run = Run::connected(LinkConfig::default());
    // Another call would read this as the header of a second snapshot.
    let header = "$1\r\n";
    run.receive(&format!("{HELLO}{FULL}$3\r\nabc{header}"));
    run.receive(header);
    assert_eq!(run.out.last(), Some(&LinkOutput::Load));
    assert_eq!(run.link.buffered(), 2 * header.len());
}

#[test]
fn link_reconnects_if_the_snapshot_cannot_be_loaded() {
    let mut run = Run::connected(LinkConfig::default());
    run.receive(&format!("{HELLO}{FULL}$3\r\nabc"));
    let mut out = Vec::new();
    run.link.loaded(run.now, Err("Wrong signature".into()), &mut out);
    run.out = out;
    assert_eq!(
        run.last_warning(),
        "Failed trying to load the MASTER synchronization DB from socket: Wrong signature"
    );
    assert!(run.gave_up());
}

#[test]
fn reconnect_is_delayed_only_after_a_failed_attempt() {
    let mut run = Run::connected(LinkConfig::default());
    run.receive(&format!("{HELLO}{FULL}$0\r\n"));
    let mut out = Vec::new();
    run.link.loaded(run.now, Ok(()), &mut out);
    run.feed(LinkInput::Closed);
    assert_eq!(run.last_warning(), "Connection with master lost.");
    assert_eq!(run.link.state(), LinkState::Connecting);
    run.feed(LinkInput::ConnectFailed("Connection refused".into()));
    assert_eq!(run.last_warning(), "Error condition on socket for SYNC: Connection refused");
    assert_eq!(run.link.state(), LinkState::Waiting(run.now + Millis::from_secs(1)));
}

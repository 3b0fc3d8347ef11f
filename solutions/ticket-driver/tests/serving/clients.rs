//! What clients see.

use std::io::{ErrorKind, Read, Write};
use std::net::Shutdown;
use std::path::Path;
use std::process::Command;

use supervisor::wait::wait_until;
use system::wait::TIMEOUT;

use crate::launcher;

#[test]
fn a_redirection_names_the_slot_and_the_owner() {
    let group = launcher();
    let members = [0, 1, 2].map(|member| group.start(member, "starter"));
    // 6252 is what Redis answers to `CLUSTER KEYSLOT tickets`.
    let expected = format!("(error) MOVED 6252 127.0.0.1:{}", group.port(0));
    assert!(wait_until(TIMEOUT, || members[2].ask("INCR tickets") == expected));
}

#[test]
fn command_line_clients_follow_redirections() {
    let group = launcher();
    let _members = [0, 1, 2].map(|member| group.start(member, "reference"));
    // `cargo test` at the root builds `ha-cli` into the same folder.
    let ha_cli = Path::new(env!("CARGO_BIN_EXE_ticket-test-server")).with_file_name("ha-cli");

    let ha_cli = Some(ha_cli).filter(|path| path.is_file());
    if ha_cli.is_none() {
        system::skipped("ha-cli");
    }

    for client in [ha_cli, system::redis_tool_or_skip("redis-cli")].iter().flatten() {
        // Only one of the three members owns the slot.
        for member in 0..3 {
            let mut command = Command::new(client);
            command.args(["-c", "-p", &group.port(member).to_string(), "INCR", "tickets"]);
            // A reader may have exported a password, which the client would send first.
            command.env_remove("REDISCLI_AUTH");
            let is_ticket = |output: &[u8]| String::from_utf8_lossy(output).trim().parse::<u64>().is_ok();
            assert!(wait_until(TIMEOUT, || is_ticket(&command.output().unwrap().stdout)), "{command:?}");
        }
    }
}

#[test]
fn any_other_command_is_told_what_is_supported() {
    let group = launcher();
    let member = group.start(0, "plain");
    let mut client = member.connect();
    let commands = ["GET tickets", "INCR", "INCR Tickets", "INCR tickets 2", "HELLO 3", "COMMAND DOCS"];
    let partitions =
        ["PARTITION", "PARTITION CUT", "PARTITION CUT 1 x", "PARTITION CUT 0", "PARTITION HEAL 1"];
    for command in commands.into_iter().chain(partitions) {
        let reply = client.ask(command).unwrap().to_string();
        assert!(reply.starts_with("(error) ERR this server supports only INCR tickets, PING"), "{command}");
    }
    assert_eq!(client.ask("partition list").unwrap().to_string(), "");
    assert_eq!(client.ask("incr tickets").unwrap().to_string(), "1");
}

#[test]
fn pipelined_commands_are_answered_in_order_in_any_pieces() {
    let pipeline = b"*2\r\n$4\r\nINCR\r\n$7\r\ntickets\r\n\r\nPING\r\n*0\r\nINCR tickets\r\n";
    for piece_length in [pipeline.len(), 1] {
        let group = launcher();
        let member = group.start(0, "plain");
        let mut socket = member.connect().socket;
        for piece in pipeline.chunks(piece_length) {
            socket.get_mut().write_all(piece).unwrap();
            // The server runs meanwhile, so it reads the pieces separately.
            assert_eq!(member.ask("PING"), "PONG");
        }
        socket.get_ref().shutdown(Shutdown::Write).unwrap();

        let mut replies = String::new();
        socket.read_to_string(&mut replies).unwrap();
        assert_eq!(replies, ":1\r\n+PONG\r\n:2\r\n");
    }
}

#[test]
fn malformed_or_oversized_input_closes_only_its_connection() {
    let group = launcher();
    let member = group.start(0, "plain");
    let mut bystander = member.connect();
    let endless_line = "x".repeat(5000);
    for (input, error) in [
        ("*x\r\n", "invalid multibulk length"),
        ("*1000000\r\n", "invalid multibulk length"),
        ("*1\r\n$1000000\r\n", "invalid bulk length"),
        ("*1\r\n:1\r\n", "expected '$', got ':'"),
        ("INCR \"tickets\r\n", "unbalanced quotes in request"),
        (&endless_line, "too big inline request"),
    ] {
        let mut client = member.connect();
        client.socket.get_mut().write_all(input.as_bytes()).unwrap();
        assert_eq!(client.reply().unwrap().to_string(), format!("(error) ERR Protocol error: {error}"));
        // Closing a socket that has unread input resets the connection.
        let end = client.socket.read(&mut [0]).map_err(|error| error.kind());
        assert!(matches!(end, Ok(0) | Err(ErrorKind::ConnectionReset)), "{end:?}");
    }
    assert_eq!(bystander.ask("INCR tickets").unwrap().to_string(), "1");
}

#[test]
fn an_unanswered_request_times_out_and_its_late_answer_is_dropped() {
    let group = launcher();
    let member = group.start(0, "late");
    let mut client = member.connect();
    let reply = client.ask("INCR tickets").unwrap().to_string();
    assert_eq!(reply, "(error) ERR the design did not answer in time; the outcome is unknown");

    // The design now sells ticket 1 to the first request, and ticket 2 to this one.
    assert_eq!(client.ask("INCR tickets").unwrap().to_string(), "2");
    assert_eq!(client.ask("PING").unwrap().to_string(), "PONG");
}

#[test]
#[cfg(target_os = "linux")]
fn clients_that_disconnect_leave_no_socket_open() {
    let group = launcher();
    // Without a majority, the reference answers no request.
    let member = group.start(0, "reference");
    let open_files = || std::fs::read_dir(format!("/proc/{}/fd", member.pid())).unwrap().count();
    let before = open_files();

    for input in ["", "*2\r\n$4\r\nIN", "INCR tickets\r\n"].repeat(5) {
        member.connect().socket.get_mut().write_all(input.as_bytes()).unwrap();
    }
    // Connections are accepted in order, so the server has now accepted them all.
    assert_eq!(member.ask("PING"), "PONG");
    assert!(wait_until(TIMEOUT, || open_files() == before));
}

#[test]
fn an_answer_from_another_member_reaches_the_client() {
    let group = launcher();
    let members = [0, 1, 2].map(|member| group.start(member, "forwards"));
    assert_eq!(members.each_ref().map(|member| member.ask("INCR tickets")), ["1", "2", "3"]);
}

/// Linux lets two sockets share a port only if their addresses differ, and neither is the wildcard.
#[test]
#[cfg(target_os = "linux")]
fn a_member_listens_only_on_loopback() {
    let group = launcher();
    let _member = group.start(0, "plain");
    let other_address = ("127.0.0.2", group.port(0));
    std::net::TcpListener::bind(other_address).unwrap();
    std::net::UdpSocket::bind(other_address).unwrap();
}

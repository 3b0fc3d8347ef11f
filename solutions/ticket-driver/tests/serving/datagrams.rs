//! Member 0 is a real process, and the test plays the other two by sending its datagrams back.
//!
//! Member 0 prints each message that reaches its design. Loopback keeps datagrams in order, so if the next
//! line is about a later datagram, the earlier ones were dropped.

use std::net::{Ipv4Addr, UdpSocket};

use system::tickets::Launcher;
use system::wait::TIMEOUT;

use crate::launcher;

/// A socket on `port` that exchanges datagrams with member 0.
fn peer(group: &Launcher, port: u16) -> UdpSocket {
    let socket = UdpSocket::bind((Ipv4Addr::LOCALHOST, port)).unwrap();
    socket.connect((Ipv4Addr::LOCALHOST, group.port(0))).unwrap();
    socket.set_read_timeout(Some(TIMEOUT)).unwrap();
    socket
}

fn receive(socket: &UdpSocket) -> Vec<u8> {
    let mut buffer = [0; 100];
    let length = socket.recv(&mut buffer).unwrap();
    buffer[..length].to_vec()
}

#[test]
fn stray_datagrams_are_dropped() {
    let group = launcher();
    let member_1 = peer(&group, group.port(1));

    let mut member = group.start(0, "plain");
    let [first, second] = [(); 2].map(|()| {
        member.ask("INCR tickets");
        receive(&member_1)
    });
    let mut corrupt = first.clone();
    // The ticket is followed by the length of the padding, and by the checksum.
    corrupt[first.len() - 10] = 7;

    peer(&group, 0).send(&first).unwrap();
    for stray in [&b""[..], b"hello", &[0; 16], &first[..first.len() - 1], &corrupt] {
        member_1.send(stray).unwrap();
    }
    member_1.send(&second).unwrap();
    assert_eq!(member.next_line(), "ticket 2 from member 1");
    // Damage is no evidence that the sender has another type of message.
    assert_eq!(member.kill(), [""; 0]);
}

#[test]
fn a_cut_drops_datagrams_in_both_directions_until_it_heals() {
    let group = launcher();
    let member = group.start(0, "plain");
    let [member_1, member_2] = [1, 2].map(|member| peer(&group, group.port(member)));

    assert_eq!(member.ask(&format!("PARTITION CUT {}", group.port(2))), "OK");
    // As in `ha-server`, a cut replaces the previous one.
    assert_eq!(member.ask(&format!("PARTITION CUT {}", group.port(1))), "OK");
    assert_eq!(member.ask("PARTITION LIST"), group.port(1).to_string());
    member.ask("INCR tickets");
    let first = receive(&member_2);
    member_1.send(&first).unwrap();
    member_2.send(&first).unwrap();
    assert_eq!(member.next_line(), "ticket 1 from member 2");

    assert_eq!(member.ask("PARTITION HEAL"), "OK");
    assert_eq!(member.ask("PARTITION LIST"), "");
    member.ask("INCR tickets");
    let second = receive(&member_2);
    assert_eq!(receive(&member_1), second);
    member_1.send(&second).unwrap();
    assert_eq!(member.next_line(), "ticket 2 from member 1");
}

#[test]
fn a_large_message_arrives_but_an_oversized_one_ends_the_sender() {
    let group = launcher();
    let [sender, receiver] = [0, 1].map(|member| group.start(member, "grows"));
    assert_eq!(sender.ask("INCR tickets"), "1");
    assert_eq!(receiver.next_line(), "ticket 1 from member 0");

    _ = sender.connect().ask("INCR tickets");
    sender.assert_fails_with("a message needs 130024 bytes, but a datagram holds 65507");
}

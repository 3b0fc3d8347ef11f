//! What ends a member, and what then remains of its file.

use std::fs;
use std::net::{Ipv4Addr, TcpListener, UdpSocket};

use system::tickets::{Launcher, Member};

use crate::launcher;

const FILE: &str = "tickets-0.dat";

/// A group whose member 0 has sold one ticket, and was killed. Also returns the contents of its file.
fn after_one_sale() -> (Launcher, Vec<u8>) {
    let group = launcher();
    assert_eq!(group.start(0, "plain").ask("INCR tickets"), "1");
    let saved = fs::read(group.path(FILE)).unwrap();
    (group, saved)
}

#[test]
fn a_restart_continues_from_the_last_complete_save() {
    let (group, _) = after_one_sale();
    fs::write(group.path("tickets-0.tmp"), "what a crash in the middle of a save has left").unwrap();
    assert_eq!(group.start(0, "plain").ask("INCR tickets"), "2");

    let member = group.start(0, "plain --no-fsync --pidfile 0.pid");
    assert_eq!(fs::read_to_string(group.path("0.pid")).unwrap(), format!("{}\n", member.pid()));
    assert_eq!(member.ask("INCR tickets"), "3");
    drop(member);
    assert_eq!(group.start(0, "plain").ask("INCR tickets"), "4");
}

#[test]
fn a_damaged_file_is_refused_and_left_unchanged() {
    let (group, saved) = after_one_sale();
    let truncated = (0..saved.len()).map(|length| saved[..length].to_vec());
    let corrupt = (0..saved.len()).map(|index| {
        let mut bytes = saved.clone();
        bytes[index] ^= 1;
        bytes
    });
    // A power failure can leave zeros in a file that was not synced.
    for damaged in truncated.chain(corrupt).chain([vec![0; saved.len()]]) {
        fs::write(group.path(FILE), &damaged).unwrap();
        group.spawn(0, "plain").assert_fails_with("cannot load tickets-0.dat: it is truncated or corrupt");
        assert_eq!(fs::read(group.path(FILE)).unwrap(), damaged);
    }
}

#[test]
fn an_unreadable_file_is_not_taken_for_a_missing_one() {
    let group = launcher();
    fs::create_dir(group.path(FILE)).unwrap();
    group.spawn(0, "plain").assert_fails_with("cannot load tickets-0.dat: ");
}

#[test]
fn a_second_process_cannot_use_the_file_even_on_other_ports() {
    let group = launcher();
    let other_ports = launcher();
    let first = group.start(0, "plain");
    assert_eq!(first.ask("INCR tickets"), "1");

    let mut command = other_ports.command(0, "plain");
    command.current_dir(group.path("."));
    Member::spawn(command, other_ports.port(0)).assert_fails_with("another process is using tickets-0.dat");
    assert_eq!(first.ask("INCR tickets"), "2");
}

#[test]
fn a_port_in_use_is_named() {
    let group = launcher();
    let _tcp = TcpListener::bind((Ipv4Addr::LOCALHOST, group.port(0))).unwrap();
    let _udp = UdpSocket::bind((Ipv4Addr::LOCALHOST, group.port(1))).unwrap();
    for member in [0, 1] {
        let expected = format!("cannot listen on 127.0.0.1:{}", group.port(member));
        group.spawn(member, "plain").assert_fails_with(&expected);
    }
}

#[test]
fn a_failed_save_ends_the_member_before_it_replies() {
    let (group, saved) = after_one_sale();
    let member = group.start(0, "plain");
    // Unlike a read-only folder, this also stops root.
    fs::create_dir(group.path("tickets-0.tmp")).unwrap();

    assert!(member.connect().ask("INCR tickets").is_err());
    member.assert_fails_with("cannot save tickets-0.dat: ");
    assert_eq!(fs::read(group.path(FILE)).unwrap(), saved);
}

#[test]
fn a_panic_ends_the_member_and_names_the_line_of_the_design() {
    let group = launcher();
    let member = group.start(0, "panics");
    assert_eq!(member.ask("INCR tickets"), "1");
    assert!(member.connect().ask("INCR tickets").is_err());

    let stderr = member.wait_for_failure();
    let line = stderr.lines().find_map(|line| line.strip_prefix("the panic of line ")).expect(&stderr);
    assert!(stderr.contains(&format!("probe.rs:{line}:")), "{stderr}");
}

#[test]
fn a_redirection_to_an_unknown_member_is_an_error() {
    let group = launcher();
    let member = group.start(0, "misdirects");
    assert!(member.connect().ask("INCR tickets").is_err());
    member.assert_fails_with("the design redirected to member 3, which does not exist");
}

#[test]
fn a_member_outside_the_group_is_refused() {
    let stderr = launcher().spawn(3, "plain").wait_for_failure();
    assert!(stderr.contains("3 is not in 0..=2"), "{stderr}");
}

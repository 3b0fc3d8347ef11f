//! A member is restarted with another version of its design, or after an update of the workbook.

use std::fs;
use std::time::Duration;

use system::tickets::Buyer;
use system::wait;

use crate::launcher;

/// Member 1 of the reference design has saved this in epoch 1, after ticket 300. The file has no type, and
/// begins with the checksum of the `task.rs` of its time.
const UNTYPED_FILE: &[u8] = include_bytes!("../../../../tests/releases/af8fdc57/stored/tickets-1.dat");

#[test]
fn an_edit_that_keeps_the_saved_type_keeps_the_tickets() {
    let group = launcher();
    assert_eq!(group.start(0, "plain").ask("INCR tickets"), "1");
    group.start(0, "other-message");
    assert_eq!(group.start(0, "forwards").ask("INCR tickets"), "2");
}

#[test]
fn a_file_of_another_type_is_refused_and_left_unchanged() {
    let group = launcher();
    assert_eq!(group.start(0, "plain").ask("INCR tickets"), "1");
    let saved = fs::read(group.path("tickets-0.dat")).unwrap();

    let error = group.spawn(0, "other-disk").wait_for_failure();
    assert!(error.starts_with("error: cannot load tickets-0.dat: the type `Disk` has changed"), "{error}");
    assert!(error.contains("saved: u64\n") && error.contains("now:   i64\n"), "{error}");
    assert_eq!(fs::read(group.path("tickets-0.dat")).unwrap(), saved);

    // The error's advice is to undo the change.
    assert_eq!(group.start(0, "plain").ask("INCR tickets"), "2");
}

#[test]
fn sales_continue_from_the_file_of_an_earlier_release() {
    let group = launcher();
    fs::write(group.path("tickets-1.dat"), UNTYPED_FILE).unwrap();
    let members = [0, 1].map(|member| group.start(member, "reference --no-fsync"));
    assert!(members[1].next_warning().contains("did not record its type"));

    let mut buyer = Buyer::new(Duration::from_millis(500));
    let sale = wait::find("a ticket", || buyer.buy(group.port(1)).ok());
    // A request that fails may still use up a number.
    assert!(sale.ticket > 300, "{sale:?}");
}

#[test]
fn a_file_without_a_type_is_refused_unless_all_of_it_decodes() {
    let group = launcher();
    fs::write(group.path("tickets-1.dat"), UNTYPED_FILE).unwrap();

    // This design saves one number, so it would take the epoch for its counter.
    let error = group.spawn(1, "plain").wait_for_failure();
    assert!(error.contains("does not decode as the type `Disk`"), "{error}");
    assert_eq!(fs::read(group.path("tickets-1.dat")).unwrap(), UNTYPED_FILE);
}

#[test]
fn different_designs_exchange_messages_of_the_same_type() {
    let group = launcher();
    let sender = group.start(0, "plain");
    let mut receiver = group.start(1, "other-disk");
    sender.ask("INCR tickets");
    assert_eq!(receiver.next_line(), "ticket 1 from member 0");
    assert_eq!(receiver.kill(), [""; 0]);
}

#[test]
fn each_member_says_once_whose_datagrams_it_drops() {
    let group = launcher();
    let [mut first, second] = [0, 1].map(|member| group.start(member, "plain"));
    let mut edited = group.start(2, "other-message");
    let warning = |receiver, sender| {
        let port = group.port(sender);
        format!(
            "warning: member {receiver} drops the datagrams of member {sender} (127.0.0.1:{port}), because"
        )
    };

    // A member sends before it replies here, and loopback keeps datagrams in order. So when member 0 prints
    // the ticket of member 1, it has dropped all three datagrams of member 2.
    for _ in 0..3 {
        edited.ask("INCR tickets");
    }
    second.ask("INCR tickets");
    assert_eq!(first.next_line(), "ticket 1 from member 1");
    assert!(second.next_warning().starts_with(&warning(1, 2)));
    assert!(edited.next_warning().starts_with(&warning(2, 1)));
    first.ask("INCR tickets");
    assert_eq!(second.next_line(), "ticket 1 from member 0");
    assert!(edited.next_warning().starts_with(&warning(2, 0)));

    // Once the edit is undone, the members work together again without a restart of the others.
    edited.kill();
    group.start(2, "other-disk").ask("INCR tickets");
    assert_eq!(first.next_line(), "ticket 1 from member 2");

    let warnings = first.kill();
    assert_eq!(warnings.len(), 1, "{warnings:?}");
    assert!(warnings[0].starts_with(&warning(0, 2)) && warnings[0].contains("`Message`"), "{warnings:?}");
}

//! The real `ticket-server` runs the design that its flags select. `ticket-driver` has the tests of faults.

use std::time::Duration;

use system::tickets::{Buyer, Group, TicketServers};
use system::wait;

/// A design may ignore a request during an election, so the buyer soon asks again.
const REPLY_TIMEOUT: Duration = Duration::from_millis(500);

fn start(flags: &str) -> TicketServers {
    TicketServers::start(env!("CARGO_BIN_EXE_ticket-server"), &format!("{flags} --no-fsync"))
}

fn buy(group: &TicketServers) -> i64 {
    let mut buyer = Buyer::new(REPLY_TIMEOUT);
    let ports = group.ports();
    wait::find("a ticket", || ports.iter().find_map(|port| buyer.buy(*port).ok())).ticket
}

fn restart_all(group: &mut TicketServers) {
    let ports = group.ports();
    ports.iter().for_each(|port| group.kill(*port));
    ports.iter().for_each(|port| group.restart(*port));
}

#[test]
fn the_reference_continues_after_a_restart() {
    let mut group = start("--reference");
    let before = buy(&group);
    restart_all(&mut group);
    assert!(buy(&group) > before);
}

#[test]
fn the_starter_sells_a_ticket_again_after_a_restart() {
    let mut group = start("--starter");
    // The first number after the restart is 1, unless a request times out and so uses it up.
    wait::until("a ticket to be sold again", || {
        let before = buy(&group);
        restart_all(&mut group);
        buy(&group) <= before
    });
}

/// The lab may have any design, so this expects only what the starter does too.
#[test]
fn the_design_in_the_lab_sells_a_ticket() {
    assert!(buy(&start("")) >= 1);
}

//! Designs of exercise 9.11 as real processes, under kills, partitions and restarts, while three clients buy.

use std::time::Duration;

use core_types::Rng;
use system::tickets::{Buyer, Fault, Group, Sales, TicketServers, duplicates, sell};
use system::{ask, setting, wait};

/// A killed process loses nothing that it has written, so `fsync` would only make the buyers time out.
fn start(design: &str) -> TicketServers {
    TicketServers::start(env!("CARGO_BIN_EXE_ticket-test-server"), &format!("{design} --no-fsync"))
}

/// Injects a fault, which also checks that sales resume, and then looks for duplicates.
fn survives(sales: &mut Sales<'_>, fault: Fault) {
    println!("{fault:?}");
    sales.inject(fault);
    assert_eq!(sales.duplicates(), [], "sold twice after {fault:?}");
}

fn survives_each_fault(design: &str) {
    let sold = sell(&mut start(design), |sales| {
        survives(sales, Fault::Kill(sales.owner()));
        survives(sales, Fault::CutOff(sales.owner()));
        survives(sales, Fault::RestartAll);
    });
    assert_eq!(duplicates(&sold), []);
}

/// The competition of the page "Run your design": the owner is cut off and replaced, and gets a request as
/// soon as it returns. Returns whether it sells a ticket that its successor has sold.
fn old_owner_sells_twice(design: &str) -> bool {
    let group = start(design);
    let ports = group.ports();
    let mut buyer = Buyer::new(Duration::from_millis(500));
    let owner = wait::find("an owner", || buyer.buy(ports[0]).ok()).seller;

    let others: Vec<u16> = ports.into_iter().filter(|port| *port != owner).collect();
    ask(owner, &format!("PARTITION CUT {} {}", others[0], others[1])).unwrap();
    let sold: Vec<i64> = (0..3)
        .map(|_| {
            wait::find("a successor", || buyer.buy(others[0]).ok().filter(|sale| sale.seller != owner)).ticket
        })
        .collect();

    ask(owner, "PARTITION HEAL").unwrap();
    buyer.buy(owner).is_ok_and(|sale| sold.contains(&sale.ticket))
}

/// The seed decides the order of the faults, but not their timing, so a failure may take several runs to
/// recur.
fn survives_50_faults(design: &str) {
    let seed = setting("HA_SEED", 1);
    println!("{design}, HA_SEED={seed}");
    let mut rng = Rng::new(seed);
    let mut group = start(design);
    let ports = group.ports();
    let sold = sell(&mut group, |sales| {
        for _ in 0..50 {
            // Most faults hit the owner, because only its loss forces a failover.
            let any_member = *rng.pick(&ports).unwrap();
            let victim = if rng.chance(75) { sales.owner() } else { any_member };
            let fault = match rng.below(5) {
                0 | 1 => Fault::Kill(victim),
                2 | 3 => Fault::CutOff(victim),
                _ => Fault::RestartAll,
            };
            survives(sales, fault);
        }
    });
    assert_eq!(duplicates(&sold), []);
    println!("{} tickets sold", sold.len());
}

#[test]
fn the_reference_sells_no_ticket_twice() {
    survives_each_fault("reference");
}

#[test]
#[cfg(has_other_designs)]
fn a_design_with_elections_sells_no_ticket_twice() {
    survives_each_fault("votes");
}

#[test]
#[cfg(has_other_designs)]
fn a_design_with_a_vote_per_ticket_sells_no_ticket_twice() {
    survives_each_fault("vote-per-ticket");
}

#[test]
fn the_reference_fences_an_old_owner_that_returns() {
    assert!(!old_owner_sells_twice("reference"));
}

#[test]
#[cfg(has_other_designs)]
fn the_worked_design_without_epochs_lets_an_old_owner_sell_twice() {
    // A heartbeat can reach the old owner before the request does.
    wait::until("a ticket to be sold twice", || old_owner_sells_twice("without-epochs"));
}

#[test]
fn the_starter_sells_a_ticket_twice_under_each_fault() {
    sell(&mut start("starter"), |sales| {
        // The restarted owner sells from zero until a heartbeat brings it the counter.
        sales.inject_until_duplicate(Fault::Kill);
        // Each side of the partition has an owner.
        sales.inject_until_duplicate(Fault::CutOff);
        // No member has saved the counter.
        sales.inject_until_duplicate(|_| Fault::RestartAll);
    });
}

#[test]
#[ignore = "takes about a minute; `bash .ci/run nightly-drills` runs it"]
fn long_the_reference_sells_no_ticket_twice() {
    survives_50_faults("reference");
}

#[test]
#[cfg(has_other_designs)]
#[ignore = "takes about a minute; `bash .ci/run nightly-drills` runs it"]
fn long_a_design_with_elections_sells_no_ticket_twice() {
    survives_50_faults("votes");
}

#[test]
#[cfg(has_other_designs)]
#[ignore = "takes about a minute; `bash .ci/run nightly-drills` runs it"]
fn long_a_design_with_a_vote_per_ticket_sells_no_ticket_twice() {
    survives_50_faults("vote-per-ticket");
}

//! Three clients that keep buying while faults are injected.

use std::collections::BTreeSet;
use std::sync::Mutex;
use std::time::Duration;

use super::{Buyer, Group, Sale};
use crate::reply::ok;
use crate::writers::{Outcome, Writers};
use crate::{ask, wait};

const BUYERS: usize = 3;

/// How many tickets each buyer must get after a fault. The first may have been sold before the fault.
const RESUMED_SALES: usize = 2;

/// An owner that is cut off may never reply, so a buyer gives up after this time and asks the next node.
const REPLY_TIMEOUT: Duration = Duration::from_millis(500);

/// What goes wrong, and at which port.
#[derive(Clone, Copy, Debug)]
pub enum Fault {
    /// The node is killed, and restarted once the others sell tickets.
    Kill(u16),
    /// The node loses its links to the other nodes until those sell tickets. Clients can still reach it.
    CutOff(u16),
    /// All nodes are killed, and then restarted.
    RestartAll,
}

/// Runs `test` while three clients buy tickets from the group. Returns the sales of all of them.
pub fn sell(group: &mut dyn Group, test: impl FnOnce(&mut Sales<'_>)) -> Vec<Sale> {
    let ports = &group.ports();
    let ledger = Ledger::default();
    let clients = ledger.0.iter().map(|sales| {
        let mut buyer = Buyer::new(REPLY_TIMEOUT);
        // Each purchase begins at the next node, so that both sides of a partition have buyers.
        let mut first_ports = ports.iter().cycle();
        move |_, _| match buyer.buy(*first_ports.next().expect("a group has nodes")) {
            Ok(sale) => {
                sales.lock().expect("no client panics").push(sale);
                Outcome::Done
            }
            Err(error) => Outcome::Unanswered(error.to_string()),
        }
    });
    Writers::during(clients.collect(), |_| test(&mut Sales { group, ledger: &ledger }));
    ledger.all()
}

/// The sales that repeat the ticket of an earlier one in the list.
pub fn duplicates(sales: &[Sale]) -> Vec<Sale> {
    let mut sold = BTreeSet::new();
    sales.iter().copied().filter(|sale| !sold.insert(sale.ticket)).collect()
}

/// The sales of each buyer, in order.
#[derive(Default)]
struct Ledger([Mutex<Vec<Sale>>; BUYERS]);

impl Ledger {
    fn of(&self, buyer: usize) -> Vec<Sale> {
        self.0[buyer].lock().expect("no client panics").clone()
    }

    fn all(&self) -> Vec<Sale> {
        (0..BUYERS).flat_map(|buyer| self.of(buyer)).collect()
    }
}

/// A group whose clients are buying.
#[expect(missing_debug_implementations, reason = "a group need not be `Debug`")]
pub struct Sales<'a> {
    group: &'a mut dyn Group,
    ledger: &'a Ledger,
}

impl Sales<'_> {
    /// The port of the node that has sold the first buyer's latest ticket.
    pub fn owner(&self) -> u16 {
        self.ledger.of(0).last().expect("the test begins after the first sales").seller
    }

    /// The [`duplicates`] among the sales so far.
    pub fn duplicates(&self) -> Vec<Sale> {
        duplicates(&self.ledger.all())
    }

    /// Injects a fault, and then repairs it.
    ///
    /// # Panics
    /// Unless each buyer gets tickets while one node is dead or cut off, and again after the repair.
    pub fn inject(&mut self, fault: Fault) {
        let ports = self.group.ports();
        match fault {
            Fault::Kill(victim) => {
                self.group.kill(victim);
                self.wait_for_sales_without(victim);
                self.group.restart(victim);
            }
            Fault::CutOff(victim) => {
                let others: Vec<u16> = ports.iter().copied().filter(|port| *port != victim).collect();
                let peers: Vec<String> = others.iter().map(u16::to_string).collect();
                partition(victim, &format!("CUT {}", peers.join(" ")));
                others.iter().for_each(|port| partition(*port, &format!("CUT {victim}")));
                self.wait_for_sales_without(victim);
                ports.iter().for_each(|port| partition(*port, "HEAL"));
            }
            Fault::RestartAll => {
                ports.iter().for_each(|port| self.group.kill(*port));
                ports.iter().for_each(|port| self.group.restart(*port));
            }
        }
        self.group.wait_until_recovered();
        self.wait_for_sales(&format!("sales after {fault:?}"), |_| true);
    }

    /// Repeats the fault that `choose` makes of the owner's port, until it causes a duplicate. Once is
    /// usually enough, but on a busy machine the buyers can miss the moment in which the counter is wrong.
    ///
    /// # Panics
    /// If there is no new duplicate within [`wait::TIMEOUT`].
    pub fn inject_until_duplicate(&mut self, choose: impl Fn(u16) -> Fault) {
        let before = self.duplicates().len();
        wait::until("a ticket to be sold twice", || {
            self.inject(choose(self.owner()));
            self.duplicates().len() > before
        });
    }

    fn wait_for_sales_without(&self, victim: u16) {
        self.wait_for_sales(&format!("sales without the node on port {victim}"), |sale| {
            sale.seller != victim
        });
    }

    /// Waits until each buyer has [`RESUMED_SALES`] new sales that `is_wanted` accepts.
    fn wait_for_sales(&self, what: &str, is_wanted: impl Fn(&Sale) -> bool) {
        let counts: Vec<usize> = (0..BUYERS).map(|buyer| self.ledger.of(buyer).len()).collect();
        for (buyer, count) in counts.into_iter().enumerate() {
            wait::until(what, || {
                self.ledger.of(buyer).into_iter().skip(count).filter(&is_wanted).count() >= RESUMED_SALES
            });
        }
    }
}

fn partition(port: u16, arguments: &str) {
    assert_eq!(ask(port, &format!("PARTITION {arguments}")), Some(ok()), "at port {port}");
}

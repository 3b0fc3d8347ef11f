//! `check` and `info`: report the state of the cluster.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::Result;
use core_types::Slot;

use super::console;
use super::keys::databases;
use super::links::Links;
use super::member::{Member, list, show_ranges};
use super::orphaned_keys::Count;
use super::view::View;

pub(super) struct Health {
    pub(super) agreed: bool,
    /// Slots whose migration is in progress or was interrupted.
    pub(super) open: BTreeSet<Slot>,
    pub(super) uncovered: Vec<Slot>,
}

impl Health {
    pub(super) fn is_good(&self) -> bool {
        self.agreed && self.open.is_empty() && self.uncovered.is_empty()
    }
}

/// Prints one line for each master, and the totals. Returns false if a master's keys cannot be counted.
pub(super) fn info(links: &mut Links, view: &View) -> bool {
    let masters: Vec<&Member> = view.masters().collect();
    let (mut keys, mut is_complete) = (0, true);
    for master in &masters {
        let own: u64 = match databases(links, &master.at) {
            Ok(databases) => databases.values().sum(),
            Err(why) => {
                console::error(why);
                is_complete = false;
                continue;
            }
        };
        keys += own;
        outln!(
            "{} ({}...) -> {own} keys | {} slots | {} slaves.",
            master.at,
            master.id.short(),
            master.slots.len(),
            view.replicas_of(master.id)
        );
    }
    if is_complete {
        console::ok(format!("{keys} keys in {} masters.", masters.len()));
        outln!("{:.2} keys per slot on average.", keys as f64 / f64::from(Slot::COUNT));
    }
    is_complete
}

/// Runs all checks and prints the results. `quiet` omits the list of nodes.
pub(super) fn check(links: &mut Links, view: &View, quiet: bool) -> Health {
    console::step(format!("Performing Cluster Check (using node {})", view.entry));
    if !quiet {
        show(view);
    }
    let agreed = view.agrees(links);
    if agreed {
        console::ok("All nodes agree about slots configuration.");
    } else {
        console::error("Nodes don't agree about configuration!");
    }
    Health { agreed, open: open_slots(view), uncovered: coverage(view) }
}

pub(super) fn show(view: &View) {
    for member in &view.members {
        show_member(view, member, "");
    }
}

pub(super) fn show_member(view: &View, member: &Member, margin: &str) {
    let role = if member.is_replica() { 'S' } else { 'M' };
    outln!("{margin}{role}: {} {}", member.id, member.at);
    outln!(
        "{margin}   slots:{} ({} slots) {}",
        show_ranges(&member.slots),
        member.slots.len(),
        member.role()
    );
    if let Some(master) = member.master {
        outln!("{margin}   replicates {master}");
    }
    let replicas = view.replicas_of(member.id);
    if replicas > 0 {
        outln!("{margin}   {replicas} additional replica(s)");
    }
}

/// Reports and returns the slots that are migrating or importing on any node.
pub(super) fn open_slots(view: &View) -> BTreeSet<Slot> {
    console::step("Check for open slots...");
    let mut open = BTreeSet::new();
    for member in &view.members {
        for (state, slots) in [("migrating", &member.migrating), ("importing", &member.importing)] {
            if slots.is_empty() {
                continue;
            }
            let slots: Vec<Slot> = slots.iter().map(|(slot, _)| *slot).collect();
            open.extend(&slots);
            console::warning(format!("Node {} has slots in {state} state {}.", member.at, list(slots)));
        }
    }
    if !open.is_empty() {
        console::warning(format!("The following slots are open: {}.", list(open.iter().copied())));
    }
    open
}

/// Reports and returns the slots that no node claims.
pub(super) fn coverage(view: &View) -> Vec<Slot> {
    console::step("Check slots coverage...");
    let covered = view.covered();
    let uncovered: Vec<Slot> = Slot::all().filter(|slot| !covered.contains(*slot)).collect();
    if uncovered.is_empty() {
        console::ok(format!("All {} slots covered.", Slot::COUNT));
    } else {
        console::error(format!("Not all {} slots are covered by nodes.", Slot::COUNT));
        outln!(
            "Uncovered ({}): {}",
            console::count(uncovered.len(), "slot"),
            list(uncovered.iter().copied())
        );
    }
    uncovered
}

/// Reports and returns the slots with several owners. As in `redis-cli`, a master that only holds keys of a
/// slot counts as an owner, because no other check finds keys that an abandoned migration has stranded.
pub(super) fn several_owners(links: &mut Links, view: &View, count: Count) -> Result<Vec<Slot>> {
    console::step("Check for multiple slot owners...");
    let mut found: BTreeMap<Slot, Vec<&Member>> = BTreeMap::new();
    for master in view.masters() {
        let others: Vec<Slot> = Slot::all().filter(|slot| !master.slots.contains(*slot)).collect();
        let counts = count(links, master, &others)?;
        let stranded = others.into_iter().zip(counts).filter(|(_, keys)| *keys > 0).map(|(slot, _)| slot);
        for slot in master.slots.iter().chain(stranded) {
            found.entry(slot).or_default().push(master);
        }
    }
    found.retain(|_, owners| owners.len() > 1);
    for (slot, owners) in &found {
        console::warning(format!("Slot {slot} has {} owners:", owners.len()));
        for owner in owners {
            outln!("    {}", owner.at);
        }
    }
    if found.is_empty() {
        console::ok("No multiple owners found.");
    }
    Ok(found.into_keys().collect())
}

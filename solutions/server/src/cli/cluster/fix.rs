//! `fix`: closes open slots and assigns uncovered ones.
//!
//! This module finds the slots that need a repair, and collects each master's state of them. [`repair`] plans
//! and executes the steps.

use std::collections::BTreeMap;

use clap::Args;
use core_types::{Endpoint, NodeId, Slot};
use node::layers::redirection::{Finding, Repair};

use super::args::{Entry, Moving};
use super::check;
use super::console::{self, Failure};
use super::hidden;
use super::links::Links;
use super::member::list;
use super::ready;
use super::repair;
use super::stop;
use super::view::View;

/// The options of `fix`.
#[derive(Args, Clone, Debug)]
pub(super) struct Options {
    #[command(flatten)]
    pub(super) entry: Entry,
    /// Also fix slots that several masters claim or hold keys of
    #[arg(long = "cluster-search-multiple-owners")]
    several_owners: bool,
    /// Reassign the slots of unreachable masters (their keys are lost)
    #[arg(long = "cluster-fix-with-unreachable-masters", alias = "cluster-fix-with-unreachable-primaries")]
    without_unreachable: bool,
    #[command(flatten)]
    pub(super) moving: Moving,
}

pub(super) fn run(links: &mut Links, options: &Options) -> Result<(), Failure> {
    let view = &ready::load(links, &options.entry.endpoint()?)?;
    check::info(links, view);
    let health = check::check(links, view, false);
    if !health.open.is_empty() {
        require_reachable(view, options, "open slots")?;
    }
    // Coverage comes first, because a cluster that is down refuses `MIGRATE`.
    let mut is_covered = true;
    if !health.uncovered.is_empty() {
        require_reachable(view, options, "slots coverage")?;
        console::step("Fixing slots coverage...");
        is_covered = fix_coverage(links, view, &health.uncovered)?;
    }
    for &slot in health.open.iter().filter(|slot| !health.uncovered.contains(slot)) {
        console::step(format!("Fixing open slot {slot}"));
        fix_slot(links, &view.entry, slot)?;
    }
    if !is_covered {
        return Err("These slots stay uncovered.".into());
    }
    if options.several_owners {
        let view = View::load(links, &view.entry)?;
        for slot in check::several_owners(links, &view, hidden::count_all)? {
            console::step(format!("Fixing multiple owners for slot {slot}..."));
            fix_slot(links, &view.entry, slot)?;
        }
    }
    let view = View::load(links, &view.entry)?;
    view.wait_for_agreement(links, ready::TIMEOUT);
    let view = View::load(links, &view.entry)?;
    outln!("");
    if check::check(links, &view, true).is_good()
        && (!options.several_owners || check::several_owners(links, &view, hidden::count_all)?.is_empty())
    {
        Ok(())
    } else {
        Err("The cluster still has the problems listed above. Run `check` again, or another `fix`.".into())
    }
}

/// Refuses to continue while masters are unreachable, because their slots and keys are unknown.
fn require_reachable(view: &View, options: &Options, what: &str) -> Result<(), Failure> {
    if view.unreachable.is_empty() || options.without_unreachable {
        return Ok(());
    }
    let addresses: Vec<String> = view.unreachable.iter().map(|member| member.at.to_string()).collect();
    console::remark(format!(
        "Fixing {what} while {} cannot be reached is dangerous: their slots would be given to others, and the keys \
         that they hold would be lost. Bring them back first. If they will never come back, use \
         --cluster-fix-with-unreachable-masters.",
        addresses.join(", ")
    ));
    Err(Failure::Reported)
}

/// Collects the state of these slots on every master.
fn inspect(
    links: &mut Links,
    view: &View,
    slots: &[Slot],
) -> Result<BTreeMap<Slot, Vec<Finding<NodeId>>>, Failure> {
    let mut found: BTreeMap<Slot, Vec<Finding<NodeId>>> = BTreeMap::new();
    for master in view.masters() {
        for (slot, keys) in slots.iter().zip(hidden::count_all(links, master, slots)?) {
            let mark =
                |marks: &[(Slot, NodeId)]| marks.iter().find(|(own, _)| own == slot).map(|(_, node)| *node);
            found.entry(*slot).or_default().push(Finding {
                node: master.id,
                owns: master.slots.contains(*slot),
                migrating: mark(&master.migrating),
                importing: mark(&master.importing),
                keys,
            });
        }
    }
    Ok(found)
}

/// Repairs a slot that is open, or has several owners.
fn fix_slot(links: &mut Links, entry: &Endpoint, slot: Slot) -> Result<(), Failure> {
    // Reload the view: repairing other slots may have changed this slot's state.
    let view = View::load(links, entry)?;
    let findings = inspect(links, &view, &[slot])?.remove(&slot).unwrap_or_default();
    let which = |holds: &dyn Fn(&Finding<NodeId>) -> bool| {
        let addresses = findings
            .iter()
            .filter(|finding| holds(finding))
            .map(|finding| view.address(finding.node).to_string());
        addresses.collect::<Vec<_>>().join(",")
    };
    for (state, addresses) in [
        ("migrating", which(&|finding| finding.migrating.is_some())),
        ("importing", which(&|finding| finding.importing.is_some())),
    ] {
        if !addresses.is_empty() {
            outln!("Set as {state} in: {addresses}");
        }
    }
    for finding in findings.iter().filter(|finding| finding.keys > 0 && !finding.owns) {
        let keys = console::count(finding.keys, "key");
        console::remark(format!(
            "{} holds {keys} of slot {slot} without owning it!",
            view.address(finding.node)
        ));
    }
    let owner = findings.iter().find(|finding| finding.owns);
    let owner = owner.ok_or_else(|| format!("Slot {slot} has just lost its owner. Run `fix` again."))?;
    stop::defer(|| repair::execute(links, &view, slot, &repair::plan(&findings, owner.node)))
}

/// Assigns uncovered slots. Asks first, because their owner may be down only temporarily, and returns false
/// if the user declines.
fn fix_coverage(links: &mut Links, view: &View, uncovered: &[Slot]) -> Result<bool, Failure> {
    let findings = inspect(links, view, uncovered)?;
    let spare = view.masters().min_by_key(|master| master.slots.len()).ok_or("There is no master.")?.id;
    let holders = |slot: &Slot| findings[slot].iter().filter(|finding| finding.keys > 0).count();
    // An open slot with keys lost its owner in a migration, so it needs no confirmation.
    let (mut accepted, uncovered): (Vec<Slot>, Vec<Slot>) =
        uncovered.iter().partition(|slot| holders(slot) > 0 && findings[*slot].iter().any(repair::is_open));
    for slot in &accepted {
        console::step(format!("Fixing open slot {slot}"));
    }
    for (min, max, what, question) in [
        (
            0,
            0,
            "The following uncovered slots have no keys across the cluster:",
            "Fix these slots by covering with the master that has the fewest?",
        ),
        (
            1,
            1,
            "The following uncovered slots have keys in just one node:",
            "Fix these slots by covering with those nodes?",
        ),
        (
            2,
            usize::MAX,
            "The following uncovered slots have keys in multiple nodes:",
            "Fix these slots by moving keys into a single node?",
        ),
    ] {
        let slots: Vec<Slot> =
            uncovered.iter().copied().filter(|slot| (min..=max).contains(&holders(slot))).collect();
        if slots.is_empty() {
            continue;
        }
        outln!("{what}\n{}", list(slots.iter().copied()));
        if console::confirm(false, question) {
            accepted.extend(slots);
        }
    }
    let plans = accepted.iter().map(|slot| (*slot, repair::plan(&findings[slot], spare)));
    if !accepted.is_empty() {
        stop::defer(|| assign(links, view, plans))?;
    }
    Ok(accepted.len() == findings.len())
}

/// Executes the plans of uncovered slots. Keys can move only when the nodes know an owner for every slot, so
/// each plan first runs up to its first `MoveKeys`.
fn assign(
    links: &mut Links,
    view: &View,
    plans: impl Iterator<Item = (Slot, Vec<Repair<NodeId>>)>,
) -> Result<(), Failure> {
    let mut postponed = Vec::new();
    for (slot, mut steps) in plans {
        if let Some(index) = steps.iter().position(|step| matches!(step, Repair::MoveKeys { .. })) {
            postponed.push((slot, steps.split_off(index)));
        }
        repair::execute(links, view, slot, &steps)?;
    }
    ready::wait_until_serving(links, view);
    postponed.iter().try_for_each(|(slot, steps)| repair::execute(links, view, *slot, steps))
}

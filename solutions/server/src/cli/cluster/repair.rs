//! Plans and executes the repair of one slot, while clients may be writing to it.
//!
//! Like `redis-cli`, chapter 8's [`close`] and [`cover`] assign a slot first and collect its keys afterwards.
//! In between, the new owner answers for keys that it lacks, so an `INCR` would start again at 1. When a slot
//! is split over several masters, we therefore take only their choice of owner, and order the steps here.

use core_types::{Frame, NodeId, Slot};
use node::layers::redirection::{Finding, Move, Repair, close, cover};

use super::console::Failure;
use super::keys::{self, KeyMove};
use super::links::Links;
use super::mover::execute_plan;
use super::ready;
use super::view::View;

/// Whether this master has flagged the slot as migrating or importing.
pub(super) fn is_open(finding: &Finding<NodeId>) -> bool {
    finding.migrating.is_some() || finding.importing.is_some()
}

/// Whether this master claims the slot or holds keys of it.
fn is_holder(finding: &Finding<NodeId>) -> bool {
    finding.owns || finding.keys > 0
}

/// Returns the steps that leave a slot closed, with one owner that has all its keys. `spare` gets the slot
/// if it needs a new owner and has no keys.
pub(super) fn plan(findings: &[Finding<NodeId>], spare: NodeId) -> Vec<Repair<NodeId>> {
    let closing = findings.iter().any(is_open).then(|| close(findings).ok()).flatten();
    let owners: Vec<_> = findings.iter().filter(|finding| finding.owns).collect();
    let is_split = findings.iter().filter(|finding| is_holder(finding)).count() > 1;
    let mut steps = match closing {
        Some(steps) => steps,
        // Only a replica still shows the slot as open, or it has been closed meanwhile.
        None if owners.len() == 1 && !is_split => return Vec::new(),
        None => cover(findings, spare),
    };
    let chosen = steps.iter().find_map(|step| if let Repair::Own { at } = step { Some(*at) } else { None });
    if is_split && let Some(chosen) = chosen {
        steps = match owners[..] {
            [owner] => merge_online(findings, owner, chosen),
            _ => merge_offline(findings, chosen),
        };
    }
    for finding in findings.iter().filter(|finding| is_open(finding)) {
        let at = finding.node;
        let is_cleared = steps.iter().any(|step| match *step {
            Repair::Transfer { from, to } => at == from || at == to,
            _ => *step == Repair::Stable { at },
        });
        if !is_cleared {
            steps.push(Repair::Stable { at });
        }
    }
    steps
}

/// Merges a slot that has one owner. It changes owner only by a migration, during which `ASK` leads clients
/// to every key. A migration that has begun is never undone, because `ASK` works in only one direction.
fn merge_online(
    findings: &[Finding<NodeId>],
    owner: &Finding<NodeId>,
    chosen: NodeId,
) -> Vec<Repair<NodeId>> {
    let others = || findings.iter().filter(|finding| !finding.owns);
    let target = match owner.migrating {
        Some(flagged) => others()
            .find(|other| other.node == flagged && (other.importing.is_some() || other.keys > 0))
            // The target has failed over, so another master has its keys.
            .or_else(|| others().max_by_key(|other| other.keys)),
        None => others().find(|other| other.node == chosen),
    };
    let to = target.unwrap_or(owner).node;
    let mut steps = Vec::new();
    if let Some(target) = target {
        // A stale `MIGRATING` flag would take effect when the target becomes the owner.
        steps.extend(target.migrating.map(|_| Repair::Stable { at: to }));
        steps.push(Repair::Transfer { from: owner.node, to });
    }
    for at in others().filter(|other| other.keys > 0 && other.node != to).map(|other| other.node) {
        steps.extend([Repair::Yield { at, to }, Repair::MoveKeys { from: at, to }, Repair::Stable { at }]);
    }
    steps
}

/// Merges a slot that has no owner, or several. All masters redirect clients until `to` has every key. That
/// also protects the other claimants, which would delete their keys if the new claim reached them first.
fn merge_offline(findings: &[Finding<NodeId>], to: NodeId) -> Vec<Repair<NodeId>> {
    let (holders, rest): (Vec<&Finding<NodeId>>, Vec<_>) =
        findings.iter().filter(|finding| finding.node != to).partition(|finding| is_holder(finding));
    let sources = || holders.iter().map(|holder| holder.node);
    let mut steps: Vec<_> = sources().map(|at| Repair::Yield { at, to }).collect();
    // A node refuses keys of an unassigned slot, so `to` must take another node for the owner.
    steps.extend(sources().next().map(|source| Repair::Yield { at: to, to: source }));
    steps.extend(rest.iter().map(|other| Repair::Tell { at: other.node, owner: to }));
    steps.extend(sources().map(|from| Repair::MoveKeys { from, to }));
    steps.extend([Repair::Stable { at: to }, Repair::Own { at: to }]);
    steps.extend(sources().map(|at| Repair::Stable { at }));
    steps
}

/// Executes the steps in order, and stops at the first failure.
pub(super) fn execute(
    links: &mut Links,
    view: &View,
    slot: Slot,
    steps: &[Repair<NodeId>],
) -> Result<(), Failure> {
    // A Valkey node takes a slot as soon as the node that it imports from does not claim it. In
    // `merge_offline`, several would do so, and all but one would then delete their keys.
    let is_offline = view.masters().filter(|master| master.slots.contains(slot)).count() != 1;
    for step in steps {
        if is_offline
            && let Repair::Yield { at, .. } = step
            && links.text(view.address(*at), "INFO server")?.contains("valkey_version:")
        {
            return Err(format!(
                "Slot {slot} has no single owner, and Valkey cannot collect its keys without one. Stop all \
                 writes, back up the masters, and run `valkey-cli --cluster fix`."
            )
            .into());
        }
    }
    steps.iter().try_for_each(|step| execute_step(links, view, slot, step))
}

fn execute_step(links: &mut Links, view: &View, slot: Slot, step: &Repair<NodeId>) -> Result<(), Failure> {
    match *step {
        Repair::Stable { at } => {
            let at = view.address(at);
            outln!("Setting {slot} as STABLE in {at}");
            links.must(at, format!("CLUSTER SETSLOT {slot} STABLE"))?;
        }
        Repair::Own { at } => {
            let at = view.address(at);
            outln!("Configuring {at} as the slot owner of {slot}");
            // Without a transaction, a heartbeat of the old owner could take the slot back halfway.
            links.must(at, "MULTI")?;
            links.must(at, format!("CLUSTER DELSLOTS {slot}"))?;
            links.must(at, format!("CLUSTER ADDSLOTS {slot}"))?;
            links.must(at, "CLUSTER BUMPEPOCH")?;
            // `DELSLOTS` may fail: the slot need not have an owner.
            if let Frame::Array(replies) = links.must(at, "EXEC")?
                && let [_, Frame::Error(why), _] | [_, _, Frame::Error(why)] = &replies[..]
            {
                return Err(format!("{at} refuses to take slot {slot}: {why}").into());
            }
        }
        Repair::Yield { at, to } => {
            let address = view.address(at);
            if view.find(at).is_some_and(|member| member.slots.contains(slot)) {
                outln!("{address} gives up its claim on {slot}");
                links.call(address, format!("CLUSTER DELSLOTS {slot}"))?;
            }
            links.must(address, format!("CLUSTER SETSLOT {slot} NODE {to}"))?;
            links.must(address, format!("CLUSTER SETSLOT {slot} IMPORTING {to}"))?;
        }
        Repair::Transfer { from, to } => {
            outln!("Moving slot {slot} from {} to {}", view.address(from), view.address(to));
            ready::wait_for_epoch(links, view.address(from), view.address(to))?;
            execute_plan(links, view, &[Move { slot, from, to }])?;
        }
        Repair::MoveKeys { from, to } => {
            let (from, to) = (view.address(from), view.address(to));
            outln!("Moving all the {slot} slot keys from {from} to its owner {to}");
            for db in keys::databases(links, from)?.into_keys() {
                KeyMove { slot, db, from, to }.run(links, from)?;
            }
        }
        Repair::Tell { at, owner } => {
            links.must(view.address(at), format!("CLUSTER SETSLOT {slot} NODE {owner}"))?;
        }
    }
    Ok(())
}

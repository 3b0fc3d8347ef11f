//! 9.7: conflicting slot claims.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::RangeInclusive;

use core_types::{Broken, Epoch, Rng, Slot};
use trace::Trace;

use super::lab::claims::{Loss, behind, follows, won};
use super::support::{
    counter_base, id, list, one_of, random_ranges, short_id, show_range, show_slots, slot_set,
};

/// Slot owners, as (slots, owner, the owner's configuration epoch).
type Owners<'a> = &'a [(RangeInclusive<u16>, char, u64)];

fn show_claim(trace: &mut Trace, owners: Owners<'_>, by: char, epoch: u64, claimed: &[u16], moving: &[u16]) {
    // A node records the claimant's epoch before it looks at the claim.
    let table: Vec<_> = owners
        .iter()
        .map(|&(ref range, name, held)| {
            (range, id(name), Epoch(if name == by { held.max(epoch) } else { held }))
        })
        .collect();
    let set = slot_set(claimed.iter().copied());
    let importing = |slot: Slot| moving.contains(&slot.number());
    let owner = |slot: Slot| {
        table.iter().find(|(range, ..)| range.contains(&slot.number())).map(|&(_, id, held)| (id, held))
    };
    let shown =
        table.iter().map(|(range, id, held)| format!("{}:{}@{held}", show_range(range), short_id(id)));
    let text = format!(
        "owners {}; {by} claims {} in epoch {epoch}",
        list(shown),
        show_slots(claimed.iter().copied())
    );
    let moves = if moving.is_empty() { String::new() } else { format!(" (we import {})", list(moving)) };
    let mut taken = score::with_input(format_args!("`won` with {text}{moves}"), || {
        won(&set, id(by), Epoch(epoch), owner, importing)
    });
    taken.sort_unstable();
    trace.call(format!("{text}{moves}"), format!("wins {}", show_slots(taken.into_iter().map(Slot::number))));
    let newer = owners.iter().filter(|(range, owner, held)| {
        *owner != by && *held > epoch && claimed.iter().any(|slot| range.contains(slot))
    });
    let newer: BTreeSet<char> = newer.map(|&(_, owner, _)| owner).collect();
    let update =
        score::with_input(format_args!("`behind` with {text}"), || behind(&set, id(by), Epoch(epoch), owner));
    let update = match update.as_ref().map(short_id) {
        None => "no update".into(),
        // All correct answers produce the same trace line.
        Some(owner) if newer.contains(&owner) => format!("UPDATE about {}", list(newer).replace(' ', " or ")),
        Some(owner) => format!("UPDATE about {owner}"),
    };
    trace.call(text, update);
}

fn show_loss(trace: &mut Trace, loss: Loss, may_migrate: bool) {
    let text = format!(
        "lost {} of our slots, {} left; the new owner claims {} in all{}",
        loss.lost,
        loss.left,
        loss.claimed,
        if may_migrate { "" } else { "; replica migration is off" }
    );
    trace.call(text, if follows(&loss, may_migrate) { "follow it" } else { "stay" });
}

pub(super) fn claims(trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("claims");
    let owners: Owners<'_> = &[(1..=1, 'a', 4), (2..=2, 'b', 9), (3..=3, 'c', 1)];
    for (by, epoch, claimed, moving) in [
        ('c', 3, vec![1, 2], vec![]),
        ('c', 4, vec![1], vec![]),
        ('c', 5, vec![0, 1, 2, 3], vec![]),
        ('c', 10, vec![1, 2], vec![]),
        ('c', 10, vec![1, 2], vec![2]),
        ('c', 5, vec![0], vec![0]),
        ('a', 2, vec![1], vec![]),
        ('a', 3, vec![1, 2], vec![]),
        ('d', 0, vec![0, 1, 2, 3], vec![]),
        ('c', 5, vec![], vec![]),
    ] {
        show_claim(trace, owners, by, epoch, &claimed, &moving);
    }
    // A single migrated slot can be anywhere among thousands.
    let shard: Owners<'_> =
        &[(10_923..=16_000, 'a', 4), (16_001..=16_001, 'b', 9), (16_002..=16_383, 'a', 4)];
    show_claim(trace, shard, 'c', 5, &Vec::from_iter(10_923..=16_383), &[]);
    let lost = Loss { lost: 10, left: 0, claimed: 10 };
    for (loss, may_migrate) in [
        (lost, true),
        (lost, false),
        (Loss { claimed: 30, ..lost }, true),
        (Loss { claimed: 30, ..lost }, false),
        (Loss { left: 1, ..lost }, true),
        (Loss { lost: 0, left: 0, claimed: 5 }, true),
        (Loss { lost: 0, left: 0, claimed: 0 }, false),
    ] {
        show_loss(trace, loss, may_migrate);
    }
    Ok(())
}

/// Tests random claims, and then checks that the order of claims does not affect the final owners.
pub(super) fn claim_from_seed(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("claims");
    let mut rng = Rng::new(seed);
    for _ in 0..3 {
        random_claim(trace, &mut rng, counter_base(seed));
    }
    // The claim includes every slot that it has taken.
    let [lost, extra] = [(); 2].map(|()| one_of(&mut rng, &[0, 0, 1, 2, 256, 5461]));
    let left = one_of(&mut rng, &[0, 0, 0, 1, 256, 5461]);
    for may_migrate in [true, false] {
        show_loss(trace, Loss { lost, left, claimed: lost + extra }, may_migrate);
    }
    check_order_independence(&mut rng)
}

fn random_claim(trace: &mut Trace, rng: &mut Rng, base: u64) {
    let masters = ['a', 'b', 'c'].map(|name| (name, base + rng.below(6)));
    let (mut owners, mut claimed, mut moving) = (Vec::new(), Vec::new(), Vec::new());
    // With long epochs, fewer ranges fit into a row.
    for range in random_ranges(rng, if base == 0 { 4 } else { 2 }) {
        if rng.chance(70) {
            claimed.extend(range.clone());
        }
        if rng.chance(20) {
            moving.push(rng.between((*range.start()).into(), (*range.end()).into()) as u16);
        }
        if rng.chance(80) {
            let (name, epoch) = one_of(rng, &masters);
            owners.push((range, name, epoch));
        }
    }
    let by = one_of(rng, &['a', 'b', 'c', 'd']);
    show_claim(trace, &owners, by, base + rng.below(8), &claimed, &moving);
}

fn check_order_independence(rng: &mut Rng) -> Result<(), Broken> {
    // Each epoch belongs to one node, and has one set of slots.
    let news: Vec<(char, u64, Vec<u16>)> = (1..=4)
        .map(|epoch| {
            let name = ['a', 'b', 'c', 'd'][epoch as usize - 1];
            (name, epoch, (1..=6).filter(|_| rng.chance(50)).collect())
        })
        .collect();
    let mut ends: BTreeSet<Vec<(u16, char, u64)>> = BTreeSet::new();
    for _ in 0..3 {
        let mut owners: BTreeMap<u16, (char, u64)> = BTreeMap::new();
        let mut left = news.clone();
        while !left.is_empty() {
            let (by, epoch, claimed) = left.remove(rng.below(left.len() as u64) as usize);
            let owner =
                |slot: Slot| owners.get(&slot.number()).map(|&(name, epoch)| (id(name), Epoch(epoch)));
            let taken = score::with_input(
                format_args!("`won` with owners {owners:?}; {by} claims {claimed:?} in epoch {epoch}"),
                || won(&slot_set(claimed.iter().copied()), id(by), Epoch(epoch), owner, |_| false),
            );
            for slot in taken {
                owners.insert(slot.number(), (by, epoch));
            }
        }
        ends.insert(owners.into_iter().map(|(slot, (name, epoch))| (slot, name, epoch)).collect());
    }
    if ends.len() > 1 {
        let detail = "the same claims in another order gave a slot another owner";
        return Err(Broken::new(
            "The claim with the greatest epoch gets the slot, in whatever order the claims arrive.",
            detail,
        ));
    }
    Ok(())
}

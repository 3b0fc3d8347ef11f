// 9.7: conflicting slot claims.

/// Slot owners, as (slot, owner, the owner's configuration epoch).
type Owners<'a> = &'a [(u16, char, u64)];

fn owner_of(owners: Owners<'_>, slot: Slot) -> Option<(NodeId, Epoch)> {
    owners
        .iter()
        .find(|(number, ..)| *number == slot.number())
        .map(|&(_, owner, epoch)| (id(owner), Epoch(epoch)))
}

fn show_owners(owners: Owners<'_>) -> String {
    list(owners.iter().map(|(number, owner, epoch)| format!("{number}:{owner}@{epoch}")))
}

fn show_claim(trace: &mut Trace, owners: Owners<'_>, by: char, epoch: u64, claimed: &[u16], moving: &[u16]) {
    let set = slot_set(claimed.iter().copied());
    let importing = |slot: Slot| moving.contains(&slot.number());
    let owner = |slot| owner_of(owners, slot);
    let text = format!("owners {}; {by} claims {} in epoch {epoch}", show_owners(owners), list(claimed));
    let moves = if moving.is_empty() { String::new() } else { format!(" (we import {})", list(moving)) };
    let mut taken = score::with_input(format_args!("`won` with {text}{moves}"), || {
        won(&set, id(by), Epoch(epoch), owner, importing)
    });
    taken.sort_unstable();
    trace.call(format!("{text}{moves}"), format!("wins {}", list(taken)));
    let newer = owners
        .iter()
        .filter(|(number, owner, held)| claimed.contains(number) && *owner != by && *held > epoch);
    let newer: BTreeSet<char> = newer.map(|&(_, owner, _)| owner).collect();
    let update =
        score::with_input(format_args!("`behind` with {text}"), || behind(&set, id(by), Epoch(epoch), owner));
    let update = match update.as_ref().map(initial) {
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

fn claims(trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("claims");
    let owners: Owners<'_> = &[(1, 'a', 4), (2, 'b', 9), (3, 'c', 1)];
    for (by, epoch, claimed, moving) in [
        ('c', 5, vec![0, 1, 2, 3], vec![]),
        ('c', 4, vec![1], vec![]),
        ('c', 3, vec![1, 2], vec![]),
        ('c', 10, vec![1, 2], vec![]),
        ('c', 10, vec![1, 2], vec![2]),
        ('c', 5, vec![0], vec![0]),
        ('a', 2, vec![1], vec![]),
        ('a', 3, vec![1, 2], vec![]),
        ('d', 0, vec![0, 1, 2, 3], vec![]),
    ] {
        show_claim(trace, owners, by, epoch, &claimed, &moving);
    }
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
fn claim_from_seed(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("claims");
    let mut rng = Rng::new(seed);
    let mut owners: Vec<(u16, char, u64)> = Vec::new();
    let epochs: BTreeMap<char, u64> = ['a', 'b', 'c', 'd'].map(|name| (name, rng.below(6))).into();
    for number in 1..=6 {
        if rng.chance(80) {
            let name = ['a', 'b', 'c'][rng.below(3) as usize];
            owners.push((number, name, epochs[&name]));
        }
    }
    let by = ['a', 'b', 'c', 'd'][rng.below(4) as usize];
    let claimed: Vec<u16> = (1..=6).filter(|_| rng.chance(60)).collect();
    let moving: Vec<u16> = (1..=6).filter(|_| rng.chance(10)).collect();
    show_claim(trace, &owners, by, rng.below(8), &claimed, &moving);
    let loss =
        Loss { lost: rng.below(3) as usize, left: rng.below(2) as usize, claimed: rng.below(4) as usize };
    show_loss(trace, loss, rng.chance(50));
    check_order_independence(&mut rng)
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

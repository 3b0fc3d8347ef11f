//! Who owns a slot when two masters say that it is theirs.
//!
//! Each heartbeat of a master lists its slots and its configuration epoch: its claim. The greater epoch wins, slot by
//! slot, and no other authority exists. A master that was away during a failover comes back with an old epoch, so it
//! cannot take its slots back. A node that knows better sends it an `UPDATE`.

use core_types::{Epoch, NodeId, Slot, SlotSet};

/// Which of the claimed slots change their owner, as this node sees it: each once, in any order. `by` is the
/// claimant and `epoch` its configuration epoch. The chapter has the rules for this file, under "Whose slot
/// it is".
///
/// `owner` tells a slot's owner with its configuration epoch; that may be the claimant itself. `None` means
/// that the slot has no owner, or that its owner no longer lists it.
///
/// No claim wins a slot that this node is `importing`: its keys are just arriving here, and `CLUSTER SETSLOT`
/// will settle who owns it.
pub fn won(
    claimed: &SlotSet,
    by: NodeId,
    epoch: Epoch,
    owner: impl Fn(Slot) -> Option<(NodeId, Epoch)>,
    importing: impl Fn(Slot) -> bool,
) -> Vec<Slot> {
    // <exercise 9.7 won>
    claimed
        .iter()
        .filter(|&slot| match owner(slot) {
            _ if importing(slot) => false,
            None => true,
            Some((owner, _)) if owner == by => false,
            Some((_, held)) => held < epoch,
        })
        .collect()
    // </exercise>
}

/// If the claim is out of date: the node about which the claimant should get an `UPDATE`, which is never the
/// claimant itself. The arguments are those of [`won`].
///
/// If there are several such nodes, return any one. An update lists all slots of that owner, and the next
/// heartbeat shows what else is out of date.
pub fn behind(
    claimed: &SlotSet,
    by: NodeId,
    epoch: Epoch,
    owner: impl Fn(Slot) -> Option<(NodeId, Epoch)>,
) -> Option<NodeId> {
    // <exercise 9.7 behind>
    claimed.iter().filter_map(owner).find(|&(id, held)| id != by && held > epoch).map(|(id, _)| id)
    // </exercise>
}

// ANCHOR: loss
/// What a claim has taken from this node. If this node is a replica, its master's slots count as its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Loss {
    /// How many slots the claimant has taken.
    pub lost: usize,
    /// How many slots are left.
    pub left: usize,
    /// How many slots the claimant claims in all.
    pub claimed: usize,
}
// ANCHOR_END: loss

/// Does this node become a replica of the claimant? `may_migrate` is `cluster-allow-replica-migration`.
///
/// The node asks this after any claim, including one that has taken nothing from it, and even if it has no
/// slots.
pub fn follows(loss: &Loss, may_migrate: bool) -> bool {
    // <exercise 9.7 follows>
    loss.lost > 0 && loss.left == 0 && (may_migrate || loss.claimed == loss.lost)
    // </exercise>
}

#[cfg(test)]
mod tests {
    use core_types::Rng;

    use super::*;

    fn slot(number: u16) -> Slot {
        Slot::new(number).unwrap()
    }

    #[test]
    fn the_greater_epoch_wins_slot_by_slot() {
        let mut rng = Rng::new(3);
        let [a, b, c] = std::array::from_fn(|_| NodeId::random(&mut rng));
        // Slot 0 is nobody's, 1 is a's in epoch 4, 2 is b's in epoch 9, 3 is c's already, 4 is on its way to us.
        let owner = |slot: Slot| match slot.number() {
            1 | 4 => Some((a, Epoch(4))),
            2 => Some((b, Epoch(9))),
            3 => Some((c, Epoch(1))),
            _ => None,
        };
        let claimed: SlotSet = (0..5).map(slot).collect();
        let moving = |at: Slot| at == slot(4);
        let won = |epoch| won(&claimed, c, Epoch(epoch), owner, moving);
        assert_eq!(won(4), [slot(0)], "an equal epoch takes nothing");
        assert_eq!(won(5), [slot(0), slot(1)]);
        assert_eq!(won(10), [slot(0), slot(1), slot(2)]);
        assert_eq!(behind(&claimed, c, Epoch(3), owner), Some(a));
        assert_eq!(behind(&claimed, c, Epoch(8), owner), Some(b));
        assert_eq!(behind(&claimed, c, Epoch(9), owner), None);
    }

    #[test]
    fn who_lost_everything_follows_the_winner() {
        let loss = Loss { lost: 10, left: 0, claimed: 10 };
        assert!(follows(&loss, true) && follows(&loss, false));
        let merged = Loss { claimed: 30, ..loss };
        assert!(follows(&merged, true) && !follows(&merged, false));
        assert!(!follows(&Loss { left: 1, ..loss }, true));
        assert!(!follows(&Loss { lost: 0, ..loss }, true));
    }
}

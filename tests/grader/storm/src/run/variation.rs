//! Repeats a run with a small change, to find out what its failure depends on.
//!
//! The random numbers of a message follow from its number on its link, and those of a call from its number at
//! its member. One extra message would thus change the fate of all later ones, and the failure would vanish
//! by chance. So whatever happens at the same time as in the original run gets the number that it had there.

use core_types::Millis;
use design::Id;

use crate::cost::Ledger;

/// The numbers of the messages and calls that the original run does not have begin here.
const FIRST_NEW: u64 = 1 << 32;

/// How a run differs from the ordinary run of its schedule.
#[derive(Clone, Copy, Default)]
pub(crate) struct Variation<'a> {
    /// The run is stopped after this time.
    pub(crate) end: Option<Millis>,
    /// The run is stopped before the call with this number, because a change can make a design flood.
    pub(crate) until: Option<u64>,
    /// The run whose random numbers are used again.
    pub(crate) original: Option<&'a Original>,
    /// The sorted IDs of messages in the original's trace. Each arrives on time or, if it is a copy, is not
    /// made.
    pub(crate) spared: &'a [u64],
}

/// The times of a traced run's calls and messages.
pub(crate) struct Original {
    members: usize,
    /// For each member its calls, and then for each link its messages, with their IDs in the trace.
    sequences: Vec<Vec<(Millis, u64)>>,
}

impl Original {
    pub(crate) fn new(ledger: &Ledger, members: usize) -> Original {
        let mut original = Original { members, sequences: vec![Vec::new(); members + members * members] };
        for step in &ledger.steps {
            original.sequences[step.member].push((step.at, 0));
        }
        for message in &ledger.messages {
            let link = original.link(message.from, message.to);
            original.sequences[link].push((message.at, message.id as u64));
        }
        original
    }

    /// The index of a link in `sequences`.
    fn link(&self, from: Id, to: Id) -> usize {
        self.members + from * self.members + to
    }
}

/// What a variation decides about a message.
pub(super) struct Fate {
    /// The message's number on its link.
    pub(super) number: u64,
    /// Whether the original run has this message too. No other one is lost at random.
    pub(super) is_known: bool,
    pub(super) is_spared: bool,
    pub(super) is_copy_spared: bool,
}

/// Matches the calls and messages of a variation with those of the original run.
pub(super) struct Matcher<'a> {
    original: &'a Original,
    spared: &'a [u64],
    /// For each of the original's sequences, how many of its entries have been matched or passed.
    positions: Vec<usize>,
    last_new: u64,
}

impl<'a> Matcher<'a> {
    pub(super) fn new(variation: Variation<'a>) -> Option<Matcher<'a>> {
        let original = variation.original?;
        let positions = vec![0; original.sequences.len()];
        Some(Matcher { original, spared: variation.spared, positions, last_new: FIRST_NEW })
    }

    /// The number of the call that this member gets now.
    pub(super) fn call(&mut self, member: Id, now: Millis) -> u64 {
        self.next(member, now).0
    }

    /// The fate of the message that is sent now.
    pub(super) fn message(&mut self, from: Id, to: Id, now: Millis) -> Fate {
        let (number, id) = self.next(self.original.link(from, to), now);
        let is_spared = |id: u64| self.spared.binary_search(&id).is_ok();
        // A copy has the ID after that of its message. If there was none, that ID may be the next message's,
        // which does no harm: the same faults would not copy the message in this run either.
        Fate {
            number,
            is_known: id.is_some(),
            is_spared: id.is_some_and(is_spared),
            is_copy_spared: id.is_some_and(|id| is_spared(id + 1)),
        }
    }

    /// The number of the next entry in a sequence and, if the original has it too, its ID.
    fn next(&mut self, sequence: usize, now: Millis) -> (u64, Option<u64>) {
        let position = &mut self.positions[sequence];
        while let Some(&(at, id)) = self.original.sequences[sequence].get(*position)
            && at <= now
        {
            *position += 1;
            if at == now {
                return (*position as u64, Some(id));
            }
        }
        self.last_new += 1;
        (self.last_new, None)
    }
}

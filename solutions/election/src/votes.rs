//! The vote: when a master votes, and in which order it acts.
//!
//! A vote is a promise: "in this epoch I have voted for nobody else". If two candidates each had a majority of the same
//! masters, at least one voter would have broken that promise. So the promise must survive a crash of the voter; see
//! [`steps`].
//!
//! # Differences from Redis
//!
//! A master does not vote in the epoch in which it won its own slots; see [`last_used`]. In Redis it may. A replica
//! that has just won can then vote for a rival in the same epoch, and its old master may have voted for that rival too.
//! So one epoch can have two winners.

use std::fmt;

use core_types::{Epoch, Millis, Slot, SlotSet};

// ANCHOR: request
/// What a replica sends to ask for a vote (`FAILOVER_AUTH_REQUEST`): a packet's header, without a body.
#[derive(Clone, Copy, Debug)]
pub struct Request<'a> {
    /// The epoch in which the replica wants to be elected.
    pub epoch: Epoch,
    /// Its master's configuration epoch, as the replica knows it.
    pub config_epoch: Epoch,
    /// Its master's slots, as the replica knows them.
    pub slots: &'a SlotSet,
    /// An operator has asked for this failover (the flag FORCEACK), so the master need not have failed.
    pub forced: bool,
}

/// The sender of a request, as the voter knows it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Asker {
    /// A master. It has no master to replace.
    Master,
    /// A replica of a master that the voter does not know.
    OfUnknown,
    /// A replica of a known master.
    Replica {
        /// A majority has agreed that its master has failed (`FAIL`; `PFAIL` is not enough).
        master_failed: bool,
        /// When the voter last voted for a replica of that master. `None`: not since it started.
        voted_at: Option<Millis>,
    },
}

/// The voter itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Voter {
    /// The voter is a master that owns slots. Only such masters vote.
    pub has_voice: bool,
    /// The greatest epoch that it has heard of, including the request's.
    pub current_epoch: Epoch,
    /// The last epoch in which it has voted, or won its own slots; see [`last_used`].
    pub last_vote_epoch: Epoch,
    /// `cluster-node-timeout`
    pub node_timeout: Millis,
}
// ANCHOR_END: request

/// The last epoch in which a voter has used up its vote: it has voted in it, or won its own slots in it.
pub fn last_used(voted: Epoch, won: Epoch) -> Epoch {
    voted.max(won)
}

// ANCHOR: answer
/// The voter's decision.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Answer {
    /// It votes, in this epoch (`FAILOVER_AUTH_ACK`).
    Grant(Epoch),
    /// It does not answer, and writes the reason to its own log.
    Refuse(Refusal),
}

/// Why a voter does not vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Refusal {
    /// The voter is not a master with slots. This one is not logged.
    NoVoice,
    /// The epoch of that election is over.
    OldEpoch {
        /// The request's epoch.
        asked: Epoch,
        /// The voter's current epoch.
        current: Epoch,
    },
    /// The voter has used up its vote. The epoch is its `last_vote_epoch`.
    AlreadyVoted(Epoch),
    /// The asker is a master.
    IsMaster,
    /// The voter does not know the asker's master.
    MasterUnknown,
    /// The asker's master has not failed, and the request is not forced.
    MasterIsUp,
    /// The voter has just voted for a replica of the same master, which needs time to take over.
    TooSoon {
        /// How much longer the voter will refuse.
        wait: Millis,
    },
    /// The voter knows a newer owner of one of the slots.
    OldSlots {
        /// Any such slot.
        slot: Slot,
        /// Its owner's configuration epoch.
        held: Epoch,
        /// The request's `config_epoch`.
        asked: Epoch,
    },
}
// ANCHOR_END: answer

/// As in Redis's log, after "Failover auth denied to <id>: ".
impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Refusal::NoVoice => f.write_str("I'm not a master with slots"),
            Refusal::OldEpoch { asked, current } => write!(f, "reqEpoch ({asked}) < curEpoch({current})"),
            Refusal::AlreadyVoted(epoch) => write!(f, "already voted for epoch {epoch}"),
            Refusal::IsMaster => f.write_str("it is a master node"),
            Refusal::MasterUnknown => f.write_str("I don't know its master"),
            Refusal::MasterIsUp => f.write_str("its master is up"),
            Refusal::TooSoon { wait } => {
                write!(f, "can't vote about this master before {} milliseconds", wait.0)
            }
            Refusal::OldSlots { slot, held, asked } => {
                write!(f, "slot {slot} epoch ({held}) > reqEpoch ({asked})")
            }
        }
    }
}

/// Does the voter vote for the asker? The chapter has its reasons to refuse, under "The vote". If several of
/// them apply, return any one.
///
/// `owner_epoch` tells the configuration epoch of a slot's owner, as the voter knows it; `None` if the slot
/// has no owner. (`clusterSendFailoverAuthIfNeeded` in Redis's `cluster.c`)
pub fn answer(
    now: Millis,
    voter: &Voter,
    asker: Asker,
    request: &Request<'_>,
    owner_epoch: impl Fn(Slot) -> Option<Epoch>,
) -> Answer {
    // <exercise 9.3>
    if !voter.has_voice {
        return Answer::Refuse(Refusal::NoVoice);
    }
    if request.epoch < voter.current_epoch {
        let current = voter.current_epoch;
        return Answer::Refuse(Refusal::OldEpoch { asked: request.epoch, current });
    }
    if voter.last_vote_epoch >= voter.current_epoch {
        return Answer::Refuse(Refusal::AlreadyVoted(voter.last_vote_epoch));
    }
    let voted_at = match asker {
        Asker::Master => return Answer::Refuse(Refusal::IsMaster),
        Asker::OfUnknown => return Answer::Refuse(Refusal::MasterUnknown),
        Asker::Replica { master_failed: false, .. } if !request.forced => {
            return Answer::Refuse(Refusal::MasterIsUp);
        }
        Asker::Replica { voted_at, .. } => voted_at,
    };
    let pause = voter.node_timeout + voter.node_timeout;
    if let Some(at) = voted_at
        && now.since(at) < pause
    {
        return Answer::Refuse(Refusal::TooSoon { wait: pause - now.since(at) });
    }
    let asked = request.config_epoch;
    let newer = |slot: Slot| owner_epoch(slot).filter(|&held| held > asked).map(|held| (slot, held));
    match request.slots.iter().find_map(newer) {
        Some((slot, held)) => Answer::Refuse(Refusal::OldSlots { slot, held, asked }),
        None => Answer::Grant(voter.current_epoch),
    }
    // </exercise>
}

// ANCHOR: steps
/// One thing that a voter does about a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    /// This becomes its current epoch.
    Raise(Epoch),
    /// It notes in memory that it has voted in this epoch (`lastVoteEpoch`), and when it did for that master.
    Note(Epoch),
    /// It writes what it has noted to disk, and waits until it is there.
    Save,
    /// It sends the vote.
    Send(Epoch),
}
// ANCHOR_END: steps

/// What a voter does, in order, when a request of epoch `heard` arrives. `current` is its current epoch before that,
/// and `answer` is what it has decided.
///
/// A greater epoch becomes the current one, whatever the answer is. That alone need not be saved, because any node's
/// next packet repeats it. A vote must be on disk before it is sent.
pub fn steps(current: Epoch, heard: Epoch, answer: Answer) -> Vec<Step> {
    // <exercise 9.4>
    let mut steps = Vec::new();
    if heard > current {
        steps.push(Step::Raise(heard));
    }
    if let Answer::Grant(epoch) = answer {
        steps.extend([Step::Note(epoch), Step::Save, Step::Send(epoch)]);
    }
    steps
    // </exercise>
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn refusals_are_logged_in_the_words_of_redis() {
        let slot = Slot::new(7).unwrap();
        for (refusal, words) in [
            (Refusal::OldEpoch { asked: Epoch(7), current: Epoch(8) }, "reqEpoch (7) < curEpoch(8)"),
            (Refusal::AlreadyVoted(Epoch(8)), "already voted for epoch 8"),
            (Refusal::IsMaster, "it is a master node"),
            (Refusal::MasterUnknown, "I don't know its master"),
            (Refusal::MasterIsUp, "its master is up"),
            (Refusal::TooSoon { wait: Millis(12) }, "can't vote about this master before 12 milliseconds"),
            (Refusal::OldSlots { slot, held: Epoch(9), asked: Epoch(3) }, "slot 7 epoch (9) > reqEpoch (3)"),
        ] {
            assert_eq!(refusal.to_string(), words);
        }
    }
}

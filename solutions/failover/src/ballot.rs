//! The vote: one per epoch, and on disk before the answer leaves.

use core_types::{Epoch, RunId};

// ANCHOR: ballot
/// What a sentinel must remember about one master, even after a crash.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Ballot {
    /// The greatest epoch that this sentinel has heard of. All its masters share this number (`current-epoch` in its
    /// file).
    pub current: Epoch,
    /// The candidate that got this sentinel's last vote.
    pub leader: Option<RunId>,
    /// The epoch of that vote (`leader-epoch`).
    pub leader_epoch: Epoch,
}

/// A candidate's request for a vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Vote {
    /// The epoch of the candidate's attempt.
    pub epoch: Epoch,
    /// The candidate: the sentinel that asks.
    pub candidate: RunId,
}

/// The answer to a request, and what the request has changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct VoteAnswer {
    /// The candidate that has this sentinel's last vote. It need not be the one that asks.
    pub leader: Option<RunId>,
    /// The epoch of that vote.
    pub leader_epoch: Epoch,
    /// The request's epoch was greater than any before (`+new-epoch`).
    pub new_epoch: bool,
    /// This request got the vote (`+vote-for-leader`).
    pub voted: bool,
}
// ANCHOR_END: ballot

impl VoteAnswer {
    /// Tells whether the ballot has changed, and must be on disk before the answer is sent. A sentinel that crashed and
    /// forgot its vote would vote again in the same epoch, and two leaders could win it.
    pub fn must_be_saved(&self) -> bool {
        self.new_epoch || self.voted
    }
}

impl Ballot {
    /// Answers a request for a vote, and updates the ballot. The chapter has the rule, under "One vote an
    /// epoch".
    ///
    /// The request may be for any epoch: an old one, the current one or a new one. It may also be a
    /// repetition, and then `voted` is false, because nothing has changed.
    pub fn request(&mut self, vote: Vote) -> VoteAnswer {
        // <exercise 5.1>
        let new_epoch = vote.epoch > self.current;
        self.current = self.current.max(vote.epoch);
        let voted = self.leader_epoch < vote.epoch && self.current <= vote.epoch;
        if voted {
            self.leader = Some(vote.candidate);
            self.leader_epoch = self.current;
        }
        VoteAnswer { leader: self.leader, leader_epoch: self.leader_epoch, new_epoch, voted }
        // </exercise>
    }
}

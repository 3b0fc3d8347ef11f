//! A replica stands for election: it waits, asks once, counts the votes, and tries again later if there are too few.
//!
//! ```text
//!            schedule                 ask (a new epoch)            a majority
//!   nothing ──────────▶ waiting ─────────────────────▶ asking ─────────────────▶ won
//!      ▲                   │ more siblings are ahead:     │
//!      │                   └─ wait longer                 │ auth timeout: votes no longer count
//!      └──────────────────────────────────────────────────┘ retry time: schedule anew
//! ```
//!
//! This state machine sends nothing and saves nothing. It says what is to be done, and the node does it. The node calls
//! [`Candidate::step`] ten times a second, and whenever something has changed. (`clusterHandleSlaveFailover` in Redis's
//! `cluster.c`)

use std::collections::BTreeSet;

use core_types::{Epoch, Millis, NodeId};

use crate::rank::RANK_DELAY;

// ANCHOR: view
/// How far a manual failover is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ByHand {
    /// There is none.
    #[default]
    No,
    /// One has begun, and the replica is still catching up with its master.
    Begun,
    /// The replica may stand for election, although its master is alive.
    Ready,
}

/// What a replica knows at each step of its election.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct View {
    /// It knows its master, and the master owns slots, so there is something to take over.
    pub has_cause: bool,
    /// A majority has agreed that this master has failed.
    pub master_failed: bool,
    /// `cluster-replica-no-failover`: it does not stand, unless `by_hand` is `Ready`.
    pub abstains: bool,
    /// Its data is too old for it to stand, unless `by_hand` is `Ready`.
    pub too_old: bool,
    /// How far a manual failover is.
    pub by_hand: ByHand,
    /// How many siblings have more of the master's data now.
    pub rank: usize,
    /// How long a replica of this rank waits, if it schedules its election now.
    pub delay: Millis,
    /// The greatest epoch that it has heard of.
    pub current_epoch: Epoch,
    /// How many masters own slots, dead or alive. All of them count as voters.
    pub voters: usize,
    /// `cluster-node-timeout`
    pub node_timeout: Millis,
}
// ANCHOR_END: view

// ANCHOR: act
/// What the node has to do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Act {
    /// An election is scheduled. The node sends its siblings a PONG with its offset, so that they can work out their
    /// ranks.
    Schedule {
        /// When the replica will ask for votes.
        at: Millis,
        /// Its rank now.
        rank: usize,
    },
    /// More siblings are ahead than before, so the replica will ask later.
    Postpone {
        /// How much later.
        by: Millis,
        /// Its new rank.
        rank: usize,
    },
    /// This becomes the current epoch and is saved; then the node asks every other node for its vote.
    Ask {
        /// The epoch of the election.
        epoch: Epoch,
        /// The request has the flag FORCEACK: voters accept that the master is alive.
        forced: bool,
    },
    /// A majority has voted for this replica. It takes over, with this epoch.
    Win(Epoch),
    /// Nothing can be done yet.
    Wait(Reason),
}

/// Why a replica whose master has failed does not take over yet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reason {
    /// Its data is too old.
    DataAge,
    /// Its delay is not over.
    Delay,
    /// This attempt is over, and it is too early for the next one.
    Expired,
    /// It does not have enough votes yet.
    Votes,
}
// ANCHOR_END: act

/// As in Redis's log, after "Currently unable to failover: ".
impl std::fmt::Display for Reason {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(match self {
            Reason::DataAge => {
                "Disconnected from master for longer than allowed. \
                 Please check the 'cluster-replica-validity-factor' configuration option."
            }
            Reason::Delay => "Waiting the delay before I can start a new failover.",
            Reason::Expired => "Failover attempt expired.",
            Reason::Votes => "Waiting for votes, but majority still not reached.",
        })
    }
}

/// How long votes count, from the moment at which the replica was due to ask: two node timeouts, and at least two
/// seconds.
pub fn auth_timeout(node_timeout: Millis) -> Millis {
    (node_timeout + node_timeout).max(Millis(2000))
}

/// When a replica may schedule another election, from the moment at which it was due to ask in the last one: twice
/// [`auth_timeout`]. By then a master that voted for a sibling may vote again.
pub fn retry_time(node_timeout: Millis) -> Millis {
    auth_timeout(node_timeout) + auth_timeout(node_timeout)
}

// ANCHOR: candidate
/// A replica's election.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Candidate {
    /// When it is due to ask for votes, or was. `None`: no election has been scheduled.
    pub at: Option<Millis>,
    /// Its rank when `at` was last set.
    pub rank: usize,
    /// The epoch in which it has asked.
    pub asked: Option<Epoch>,
    /// The masters that have voted for it in that epoch.
    pub votes: BTreeSet<NodeId>,
}
// ANCHOR_END: candidate

impl Candidate {
    /// One step of the election: returns the one thing that is to be done now, and updates the candidate. The
    /// chapter has the course of an attempt, under "The candidate: counting a majority".
    ///
    /// - A replica that does not stand for election keeps its state as it is. The result is `None`, or
    ///   [`Reason::DataAge`] if nothing but the age of its data prevents it.
    /// - A call that schedules or postpones an election does not also ask, even if the time has come. An attempt
    ///   that has expired before the replica could ask can still be postponed.
    /// - The replica may ask at exactly `at`. An attempt is past [`auth_timeout`] or [`retry_time`] only when
    ///   *more* than that time has gone by. `now.since(at)` is zero while `at` is in the future.
    /// - After [`Act::Win`], nothing of the election is left in the candidate.
    ///
    /// A manual failover is an operator's order. While there is one, in either state of [`ByHand`], a new
    /// attempt has no delay and rank 0, no attempt is postponed, and the request is forced. Once it is
    /// [`Ready`](ByHand::Ready), the replica stands for election whenever there is something to take over.
    pub fn step(&mut self, now: Millis, view: &View) -> Option<Act> {
        // <exercise 9.5 step>
        todo!("lab 9.5: Waiting, asking, counting")
        // </exercise>
    }

    /// A vote has arrived (`FAILOVER_AUTH_ACK`). Notes it if it counts for the election in which the replica
    /// has asked, and returns whether it does. Only [`step`](Candidate::step) looks at the time.
    ///
    /// `has_voice`: the voter is a master with slots. `epoch` is the voter's current epoch, which may have
    /// grown since it voted. A vote may arrive at any moment, and more than once. A repeated vote returns
    /// `false`.
    pub fn hear_vote(&mut self, voter: NodeId, has_voice: bool, epoch: Epoch) -> bool {
        // <exercise 9.5 hear_vote>
        todo!("lab 9.5: Waiting, asking, counting")
        // </exercise>
    }
}

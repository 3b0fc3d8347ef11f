//! The failover, step by step.
//!
//! ```text
//!                 elected              chosen              sent                  it says "master"
//! WaitElection ─────────▶ ChooseReplica ─────▶ SendNoOne ─────▶ WaitPromotion ──────────────────▶ Rewire ─────▶ SwitchOver
//!      │ not in time          │ none             │ timeout          │ timeout                        all told, or timeout
//!      ▼                      ▼                  ▼                  ▼
//!    abort                  abort              abort              abort
//! ```
//!
//! Until the end of `WaitPromotion` a failover can be given up. Once the replica says that it is a master, clients
//! may write to it, and the failover has to be finished. From then on, a time limit only ends the waiting.

use core_types::{Epoch, Millis};

use crate::attempt::Timing;

// ANCHOR: stage
/// The stages of a failover.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Stage {
    /// This sentinel stands for election.
    WaitElection,
    /// It is the leader, and has to choose a replica.
    ChooseReplica,
    /// It has to send `REPLICAOF NO ONE` to the chosen replica.
    SendNoOne,
    /// It has sent the command, and waits until the replica's `INFO` says "master".
    WaitPromotion,
    /// It tells the other replicas to follow the new master.
    Rewire,
    /// The configuration has to be replaced.
    SwitchOver,
}

/// What the next step depends on.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Facts {
    /// This sentinel is the leader of the attempt's epoch. A forced failover does not need this.
    pub elected: bool,
    /// The time for the election is over.
    pub election_over: bool,
    /// The replica that would be chosen now.
    pub choice: Option<usize>,
    /// This sentinel is connected to the replica that it promotes.
    pub promoted_connected: bool,
    /// That replica's last `INFO` says that it is a master.
    pub promoted_is_master: bool,
    /// That replica is subjectively down.
    pub promoted_down: bool,
    /// All other replicas that are up follow the promoted one.
    pub rewired: bool,
}

/// What the sentinel has to do after a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Act {
    /// The election was won (`+elected-leader`).
    Elected,
    /// This replica will be the next master (`+selected-slave`).
    Chosen(usize),
    /// Send `REPLICAOF NO ONE` to the chosen replica.
    SendNoOne,
    /// The replica is a master now: adopt the attempt's epoch as the configuration epoch, and send hellos with it at
    /// once (`+promoted-slave`).
    Promoted,
    /// Tell the next replicas to follow the new master, up to `parallel-syncs` at a time.
    RewireNext,
    /// Time is up: tell all remaining replicas at once (`+failover-end-for-timeout`).
    RewireAll,
    /// The failover is over (`+failover-end`): replace the configuration (`+switch-master`).
    SwitchOver,
    /// Give up: this sentinel was not elected (`-failover-abort-not-elected`).
    NotElected,
    /// Give up: there is no replica to promote (`-failover-abort-no-good-slave`).
    NoReplica,
    /// Give up: the replica did not become a master in time (`-failover-abort-slave-timeout`).
    ReplicaTimeout,
}
// ANCHOR_END: stage

// ANCHOR: failover
/// One failover of one master that this sentinel leads, or wants to lead.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Failover {
    /// The epoch of this attempt. The new configuration will carry it.
    pub epoch: Epoch,
    /// The current stage.
    pub stage: Stage,
    /// When that stage began.
    pub since: Millis,
    /// An operator has asked for it (`SENTINEL FAILOVER`): it needs no quorum and no election.
    pub forced: bool,
}
// ANCHOR_END: failover

impl Failover {
    /// Begins a failover in an epoch of its own.
    pub fn new(now: Millis, epoch: Epoch, forced: bool) -> Failover {
        Failover { epoch, stage: Stage::WaitElection, since: now, forced }
    }

    /// Moves the failover on by at most one stage, and returns what to do, or `None` to wait. The chapter has
    /// the stages and their time limits, under "The failover state machine".
    ///
    /// - Keep `stage` and `since` up to date. Both [`Act::SwitchOver`] and [`Act::RewireAll`] lead to
    ///   [`Stage::SwitchOver`]. An act that gives up leaves the stage as it is.
    /// - A stage has timed out after *more* than `timing.failover_timeout`. If what it waits for has
    ///   happened, it succeeds, even if its time is up.
    /// - `facts` may have any combination of values, including those that concern other stages.
    /// - After an act that gives up, or [`Act::SwitchOver`], the failover is over, and `step` is not called
    ///   again.
    pub fn step(&mut self, now: Millis, facts: &Facts, timing: &Timing) -> Option<Act> {
        // <exercise 5.5>
        todo!("lab 5.5: The failover, step by step")
        // </exercise>
    }
}

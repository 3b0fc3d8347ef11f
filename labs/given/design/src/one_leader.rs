//! Types for the design task of chapter 5: leader election.

use std::convert::Infallible;

use crate::{Id, Task};

/// Five sentinels agree on which of them leads.
#[derive(Debug)]
pub enum OneLeader {}

/// The leader of an epoch, as far as the reporting member knows. A member may name itself. A crash erases
/// the report, so a member that restarts must report the leader again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Leader {
    /// The epoch. The leader of the greatest epoch is the current leader.
    pub epoch: u64,
    /// The member that leads this epoch.
    pub id: Id,
}

impl Task for OneLeader {
    /// In this task, members get no requests.
    type Request = Infallible;
    type Report = Leader;
}

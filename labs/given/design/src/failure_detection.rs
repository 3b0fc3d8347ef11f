//! Types for the design task of chapter 4: failure detection.

use std::convert::Infallible;

use crate::{Id, Task};

/// Five sentinels watch one master.
#[derive(Debug)]
pub enum FailureDetection {}

/// This member is the master. All others are sentinels.
pub const MASTER: Id = 0;

/// A sentinel's current view of the master. It is `Up` before the first report. A crash resets it to `Up`,
/// so a sentinel that restarts must report `Down` again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Master {
    /// The master is alive, even if slow.
    Up,
    /// The master is dead.
    Down,
}

impl Task for FailureDetection {
    /// This task has no requests.
    type Request = Infallible;
    type Report = Master;
}

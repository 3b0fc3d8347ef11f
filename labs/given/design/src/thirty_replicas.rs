//! Types for the design task of chapter 3: replicating to thirty replicas.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::{Id, Task};

/// One master and thirty replicas.
#[derive(Debug)]
pub enum ThirtyReplicas {}

/// The member that clients write to. All others are replicas.
pub const MASTER: Id = 0;

/// A client's write. No two are equal.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Write(u32);

impl Write {
    /// The write with this number. Only clients create writes.
    pub const fn new(number: u32) -> Write {
        Write(number)
    }
}

impl fmt::Debug for Write {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "w{}", self.0)
    }
}

impl Task for ThirtyReplicas {
    /// A client's write, which only the master receives.
    type Request = Write;
    /// This member adds the write to its copy. A crash empties the copy, so it then reports each write again.
    type Report = Write;
}

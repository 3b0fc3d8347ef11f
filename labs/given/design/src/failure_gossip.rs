//! Types for the design task of chapter 7: spreading a failure by gossip.

use crate::{Id, Task};

/// A hundred nodes learn which of them have died.
#[derive(Debug)]
pub enum FailureGossip {}

/// The given node has died permanently. This is both the request to the node that notices the death, and the
/// report of every node that learns of it. A crash erases a node's reports, so it must report each death
/// again after a restart.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Dead(pub Id);

impl Task for FailureGossip {
    type Request = Dead;
    type Report = Dead;
}

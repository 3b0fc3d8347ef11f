//! A process that has hung or panicked. Unlike a timeout, a busy machine cannot explain either.

use std::fmt;

/// A node has hung or panicked, or a client that runs the learner's code has.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct NodeFailure {
    /// The name of the node, or a phrase such as "The client".
    pub(super) name: String,
    pub(super) cause: Cause,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Cause {
    /// The process keeps computing, but no longer answers.
    Hang,
    /// The location and the message of the panic, on one line.
    Panic(String),
}

impl NodeFailure {
    pub(super) fn is_hang(&self) -> bool {
        self.cause == Cause::Hang
    }
}

/// Whole sentences, on one line.
impl fmt::Display for NodeFailure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let name = &self.name;
        match &self.cause {
            Cause::Hang => {
                write!(f, "{name} stopped answering but kept using the CPU, as in an endless loop.")
            }
            Cause::Panic(panic) => write!(f, "{name} panicked at {}.", panic.trim_end_matches('.')),
        }
    }
}

//! Types for the design task of chapter 9: failover in a cluster.

use std::fmt;

use crate::{Id, Task};

/// Three nodes replicate one slot, which holds one key: a ticket counter.
#[derive(Debug)]
pub enum LosslessFailover {}

/// The ID of a client.
pub type Client = u64;

/// This client sends `INCR tickets` to buy a ticket.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Incr(pub Client);

/// A node's reply to a client.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Answer {
    /// The client's ticket: the counter's new value.
    Ticket(Client, u64),
    /// A `MOVED` redirection: the given node owns the slot, so the client retries there.
    Moved(Client, Id),
}

impl Task for LosslessFailover {
    type Request = Incr;
    type Report = Answer;
}

impl fmt::Debug for Incr {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "a ticket for client {}", self.0)
    }
}

impl fmt::Debug for Answer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Answer::Ticket(client, number) => write!(f, "client {client} has ticket {number}"),
            Answer::Moved(client, to) => write!(f, "client {client} should ask node {to}"),
        }
    }
}

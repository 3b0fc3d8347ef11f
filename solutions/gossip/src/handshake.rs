//! How nodes become members.
//!
//! An operator gives one node the *address* of another (`CLUSTER MEET`), but members are identified by *ID*.
//! So the node starts a *handshake*: it lists the other node under a temporary ID and sends it a `MEET`, a
//! ping that requests membership. The reply contains the real ID. The other node starts a handshake too.
//!
//! All other members learn the new node's ID through gossip, and need no handshake.

use core_types::{Millis, NodeId};

/// The handshake timeout: one node timeout, and at least one second.
pub fn patience(timeout: Millis) -> Millis {
    timeout.max(Millis::from_secs(1))
}

/// The three kinds of heartbeat.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Greeting {
    /// A ping that requests membership. It is sent after `CLUSTER MEET`.
    Meet,
    /// A ping.
    Ping,
    /// The answer to a ping.
    Pong,
}

/// What a node does with a heartbeat.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub struct Welcome {
    /// Reply with a pong.
    pub answer: bool,
    /// Begin a handshake with the heartbeat's sender.
    pub handshake: bool,
    /// Process the heartbeat's gossip entries.
    pub listen: bool,
}

/// Decides what to do with a heartbeat. `known` is true if its sender is a member.
///
/// `PING` and `MEET` are answered for any sender, as in Redis.
/// Only a `MEET` starts a handshake with an unknown node. Gossip entries are read if they come from a member
/// or in a `MEET`.
pub fn welcome(greeting: Greeting, known: bool) -> Welcome {
    // <exercise 7.1 welcome>
    let is_meet = greeting == Greeting::Meet;
    Welcome {
        // If a pong were answered too, two nodes would exchange pongs forever.
        answer: greeting != Greeting::Pong,
        // An unknown sender may belong to another cluster. Only a `MEET` shows that an operator wants it
        // here, so a stray ping cannot merge two clusters.
        handshake: is_meet && !known,
        listen: is_meet || known,
    }
    // </exercise>
}

/// The node that is expected at the other end of an outgoing connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Expected<N = NodeId> {
    /// A node in a handshake, whose ID is not known yet.
    Anybody,
    /// The member with this ID.
    Member(N),
}

/// What the sender ID in a pong means.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Introduction {
    /// The sender is the expected member.
    AsExpected,
    /// The handshake is complete: the node becomes a member, with this ID.
    Named,
    /// The handshake is complete, but the node is already a member, or is this node.
    AlreadyKnown,
    /// Another node now has the expected member's address, so the member's address is unknown.
    SomebodyElse,
}

/// Classifies a pong from the node with ID `speaker`, on a connection to `expected`. `known` is true if
/// `speaker` is already a member, or is this node.
pub fn introduced<N: Eq>(expected: Expected<N>, speaker: N, known: bool) -> Introduction {
    // <exercise 7.1 introduced>
    match expected {
        // An operator may `MEET` a member again, or this node itself. A second entry would count it twice.
        Expected::Anybody if known => Introduction::AlreadyKnown,
        Expected::Anybody => Introduction::Named,

        // Addresses are reused, and another node's pong must not make a dead member look alive.
        Expected::Member(id) if id == speaker => Introduction::AsExpected,
        Expected::Member(_) => Introduction::SomebodyElse,
    }
    // </exercise>
}

/// Whether a node that is known only from a gossip entry becomes a member.
///
/// The entry must contain an address and come from a member (an unknown sender may be in another cluster). A
/// node is not added if it is `forgotten`: removed with `CLUSTER FORGET` within the last minute.
pub fn worth_meeting(teller_is_known: bool, no_address: bool, forgotten: bool) -> bool {
    // <exercise 7.1 worth_meeting>
    // `CLUSTER FORGET` reaches the nodes one by one. Without the ban, gossip from the others would add the
    // forgotten node again.
    teller_is_known && !no_address && !forgotten
    // </exercise>
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_handshake_timeout_is_at_least_one_second() {
        assert_eq!(patience(Millis(100)), Millis(1000));
        assert_eq!(patience(Millis(15_000)), Millis(15_000));
    }
}

//! Gossip entries: which members a heartbeat reports on, and what its receiver does with an entry.
//!
//! A heartbeat has an entry for a tenth of the members, drawn at random, and for every member that its sender suspects.
//! An entry can save a ping, correct an address, or add a failure report. It never changes who owns a slot: a master
//! says that itself, in the header of its own heartbeats.

use core_types::{Millis, Rng};

/// The least number of members that are drawn, if there are that many.
const LEAST: usize = 3;

/// How far ahead of this node's clock a time in an entry may be, since clocks differ (`clusterProcessGossipSection` in
/// Redis's `cluster.c`).
const AHEAD: Millis = Millis(500);

/// How many members are drawn for one heartbeat: a tenth of `known`, rounded down, and at least three. But never more
/// than `known` minus two, since the sender and the receiver need no entry.
pub fn wanted(known: usize) -> usize {
    // <exercise 7.4 wanted>
    todo!("lab 7.4: Of whom a heartbeat tells")
    // </exercise>
}

/// Draws `wanted` of the `eligible` members, each at most once. The result depends on their order.
pub fn draw<T: Copy>(rng: &mut Rng, mut eligible: Vec<T>, wanted: usize) -> Vec<T> {
    let wanted = wanted.min(eligible.len());
    for place in 0..wanted {
        let other = rng.between(place as u64, eligible.len() as u64 - 1) as usize;
        eligible.swap(place, other);
    }
    eligible.truncate(wanted);
    eligible
}

// ANCHOR: candidate
/// What the sender knows about a member that may get an entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub struct Candidate {
    /// It is the sender itself, which the header describes.
    pub myself: bool,
    /// The handshake with it is not over: it has a made-up id.
    pub handshake: bool,
    /// The sender does not know its address.
    pub no_address: bool,
    /// The sender suspects it (`PFAIL`).
    pub suspected: bool,
    /// The sender has a connection to it, or is opening one.
    pub linked: bool,
    /// It owns slots.
    pub owns_slots: bool,
}
// ANCHOR_END: candidate

/// Which members get an entry, in the order of the entries. `members` is the sender's whole table, itself included.
///
/// 1. [`wanted`] members, counted from the whole table, are [drawn](draw) from those that are not suspected. A member
///    without slots to which there is no connection is not drawn.
/// 2. After them come all suspected members, in the order of the table.
///
/// The sender, a member in a handshake and one without an address never get an entry.
pub fn choose<N: Copy>(rng: &mut Rng, members: impl IntoIterator<Item = (N, Candidate)>) -> Vec<N> {
    // <exercise 7.4 choose>
    todo!("lab 7.4: Of whom a heartbeat tells")
    // </exercise>
}

// ANCHOR: rumour
/// What the sender of a heartbeat says about one member.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct GossipEntry {
    /// The sender has flagged it `PFAIL` or `FAIL`.
    pub failing: bool,
    /// The sender does not know its address.
    pub no_address: bool,
    /// The sender has the same address for it as this node.
    pub same_address: bool,
    /// When it last answered a ping of the sender.
    pub pong_received: Millis,
}

/// What this node, the receiver, knows about the same member.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Known {
    /// It is this node.
    pub myself: bool,
    /// This node has flagged it `PFAIL` or `FAIL`.
    pub failing: bool,
    /// This node has pinged it and waits for the answer.
    pub waiting: bool,
    /// A master reports it as failing, and that report has not expired.
    pub reported: bool,
    /// When it last answered a ping, as far as this node knows.
    pub pong_received: Millis,
}

/// What this node accepts from an entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub struct Belief {
    /// `Some(true)`: note that the sender reports the member as failing.
    /// `Some(false)`: drop the sender's earlier report.
    pub report: Option<bool>,
    /// A later answer than this node knows of, which postpones its next ping.
    pub heard: Option<Millis>,
    /// Use the sender's address for this member from now on.
    pub take_address: bool,
}
// ANCHOR_END: rumour

/// Another name for [`GossipEntry`].
pub type Rumour = GossipEntry;

/// What this node, at `now`, accepts from the entry `rumour`. `teller_votes`: the sender is a member, a
/// master, and owns slots. The chapter has the rules, under "What gossip may change".
///
/// The three results do not depend on each other. A time more than `AHEAD` in the future comes from a wrong
/// clock, and is not accepted.
pub fn merge(now: Millis, rumour: &GossipEntry, known: &Known, teller_votes: bool) -> Belief {
    // <exercise 7.5>
    todo!("lab 7.5: What to make of a rumour")
    // </exercise>
}

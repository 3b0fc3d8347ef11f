//! Which members a node pings, and when it suspects one of them.
//!
//! Ten times a second, at each *cron tick*, a node checks each of the other members ([`due`]). Once a second it also
//! pings one member that need not be pinged yet ([`extra_ping`]), so that gossip travels faster.
//!
//! All times here are [`Millis`]: `now.since(earlier)` is how long ago `earlier` was, and `.0` is the number of
//! milliseconds.

use core_types::{Millis, Rng};

/// The time from one cron tick to the next (`clusterCron` in Redis's `cluster.c`).
pub const LOOK_AROUND: Millis = Millis(100);

/// At every tenth cron tick, once a second, one more member is pinged.
pub const LOOKS_PER_EXTRA_PING: u64 = 10;

/// How many members are drawn at random for the extra ping.
pub const DRAWN: usize = 5;

// ANCHOR: contact
/// What a node knows about its contact with one other member.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Contact {
    /// When this node opened its connection to the member. `None`: there is none.
    pub linked: Option<Millis>,
    /// When the unanswered ping was sent. [`Millis::ZERO`]: no ping is unanswered.
    pub ping_sent: Millis,
    /// When the member last answered a ping.
    pub pong_received: Millis,
    /// When the last complete packet of any kind arrived from the member.
    pub data_received: Millis,
}

/// What to do about one other member now.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub struct Due {
    /// Replace the connection, and send the unanswered ping again on the new one.
    pub reconnect: bool,
    /// Send a ping.
    pub ping: bool,
    /// Set its `PFAIL` flag.
    pub suspect: bool,
}
// ANCHOR_END: contact

/// What to do about a member at this cron tick. `timeout` is the node timeout. The chapter has the rules,
/// under "Silence".
///
/// More than one thing can be due at once. A limit is passed only when *more* than that time has gone by, and
/// half of an odd timeout is rounded down. When a connection is replaced, `ping_sent` keeps the time of the
/// first ping.
pub fn due(now: Millis, contact: &Contact, timeout: Millis) -> Due {
    // <exercise 7.2>
    todo!("lab 7.2: Silence")
    // </exercise>
}

/// Which member gets the extra ping: its place in the table, which has `known` members.
///
/// Draws [`DRAWN`] places, each with one `rng.below(known)`; the same place may be drawn twice. `candidate(place)` is
/// the time of that member's last answer, or `None` if it cannot be pinged now. The member with the oldest answer is
/// chosen; if two are equally old, the one that was drawn first. The result is `None` if none of the five can be
/// pinged, or if `known` is 0.
pub fn extra_ping(
    rng: &mut Rng,
    known: usize,
    mut candidate: impl FnMut(usize) -> Option<Millis>,
) -> Option<usize> {
    // <exercise 7.3>
    todo!("lab 7.3: The extra ping")
    // </exercise>
}

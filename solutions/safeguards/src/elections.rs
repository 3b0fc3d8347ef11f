//! Elections that stall although a healthy replica and a majority of the masters can reach each other.

use core_types::{Epoch, Millis};

/// A replica's first attempt has this long to collect its votes.
pub const FIRST_ATTEMPT: Millis = Millis(500);

/// A vote needs about this long to reach its candidate and take effect.
pub const TAKEOVER_TIME: Millis = Millis(250);

/// Does a voter send an `UPDATE` to a replica that asked with the configuration epoch `asked`, for a slot
/// that is held in epoch `held`? The replica's master has failed, so it cannot tell the replica its last
/// epoch.
pub fn sends_update(asked: Epoch, held: Epoch) -> bool {
    // <exercise 11.5 sends_update>
    asked < held
    // </exercise>
}

/// How long after asking for votes a replica checks whether it was refused, after `lost` lost attempts in a
/// row. `None`: it never checks, and waits for the retry time.
///
/// A refusal is not answered. So the replica pings the voters, and if a majority answers the ping although it
/// has no majority of votes, it schedules a new election. The time doubles with each attempt, up to `limit`.
pub fn check_after(lost: u32, limit: Millis) -> Option<Millis> {
    // <exercise 11.5 check_after>
    Some(Millis(FIRST_ATTEMPT.0 << lost.min(16)).min(limit))
    // </exercise>
}

/// A voter's last vote for a replica of some master.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LastVote {
    /// When it voted.
    pub at: Millis,
    /// When the replica's last packet arrived. `None` if it is flagged as failing, or was removed.
    pub candidate_heard: Option<Millis>,
}

/// Does this vote still keep the voter from voting for a replica of the same master?
///
/// The delay lets the winner announce itself before a sibling is elected too. It is pointless once the
/// candidate has failed, or has sent a packet after it had time to take over. A manual failover (`forced`) is
/// never delayed, because writes are paused meanwhile.
pub fn vote_delays_next(vote: LastVote, forced: bool) -> bool {
    // <exercise 11.5 vote_delays_next>
    !forced && vote.candidate_heard.is_some_and(|heard| heard < vote.at + TAKEOVER_TIME)
    // </exercise>
}

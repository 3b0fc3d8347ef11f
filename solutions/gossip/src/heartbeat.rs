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
    let half = Millis(timeout.0 / 2);
    let waiting = contact.ping_sent != Millis::ZERO;
    let (asked, silent) = (now.since(contact.ping_sent), now.since(contact.data_received));
    // A ping on a new connection needs time for its answer.
    let old = contact.linked.is_some_and(|since| now.since(since) > timeout);
    let reconnect = old && waiting && asked > half && silent > half;
    let linked = contact.linked.is_some() && !reconnect;
    Due {
        reconnect,
        ping: linked && !waiting && now.since(contact.pong_received) > half,
        // Any packet shows that the member is alive: its answer may be queued after a large message.
        suspect: waiting && asked.min(silent) > timeout,
    }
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
    let mut oldest: Option<(Millis, usize)> = None;
    for _ in 0..DRAWN {
        let place = rng.below(known.max(1) as u64) as usize;
        if let Some(heard) = candidate(place)
            && oldest.is_none_or(|(least, _)| heard < least)
        {
            oldest = Some((heard, place));
        }
    }
    oldest.map(|(_, place)| place)
    // </exercise>
}

#[cfg(test)]
mod tests {
    use super::*;

    const TIMEOUT: Millis = Millis(1000);

    fn contact() -> Contact {
        let heard = Millis(10_000);
        Contact {
            linked: Some(Millis(1)),
            ping_sent: Millis::ZERO,
            pong_received: heard,
            data_received: heard,
        }
    }

    #[test]
    fn half_a_timeout_of_silence_is_a_ping_and_only_with_a_connection() {
        assert_eq!(due(Millis(10_500), &contact(), TIMEOUT), Due::default());
        let ping = Due { ping: true, ..Due::default() };
        assert_eq!(due(Millis(10_501), &contact(), TIMEOUT), ping);
        let waiting = Contact { ping_sent: Millis(10_400), ..contact() };
        assert_eq!(due(Millis(10_501), &waiting, TIMEOUT), Due::default());
        assert_eq!(due(Millis(10_501), &Contact { linked: None, ..contact() }, TIMEOUT), Due::default());
    }

    #[test]
    fn a_connection_without_an_answer_is_made_anew_once_and_then_the_node_is_suspected() {
        let asked = Contact { ping_sent: Millis(10_100), ..contact() };
        assert!(!due(Millis(10_600), &asked, TIMEOUT).reconnect);
        let due_then = due(Millis(10_601), &asked, TIMEOUT);
        assert!(due_then.reconnect && !due_then.suspect);
        // The new connection is not given up again, and the ping keeps its time.
        let fresh = Contact { linked: Some(Millis(10_601)), ..asked };
        assert!(!due(Millis(11_100), &fresh, TIMEOUT).reconnect);
        assert!(!due(Millis(11_100), &fresh, TIMEOUT).suspect);
        assert!(due(Millis(11_101), &fresh, TIMEOUT).suspect);
        // Without any connection at all, too.
        assert!(due(Millis(11_101), &Contact { linked: None, ..asked }, TIMEOUT).suspect);
        // A packet in between shows that it is alive.
        let alive = Contact { data_received: Millis(10_900), ..fresh };
        assert!(!due(Millis(11_101), &alive, TIMEOUT).suspect);
    }

    #[test]
    fn the_extra_ping_goes_to_the_one_heard_least_recently_of_those_drawn() {
        let mut rng = Rng::new(4);
        let mut counts = [0; 20];
        for _ in 0..2000 {
            let chosen = extra_ping(&mut rng, 20, |place| (place != 3).then_some(Millis(place as u64)));
            counts[chosen.expect("one of them can be pinged")] += 1;
        }
        assert_eq!(counts[3], 0, "place 3 cannot be pinged");
        assert!(counts[0] > 300 && counts[19] < 20, "{counts:?}");
        assert_eq!(extra_ping(&mut rng, 0, |_| None), None);
    }
}

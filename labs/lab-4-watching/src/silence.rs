//! Silence: when it means *down*, and when the connection is the cause.

use core_types::{Millis, Periods};

use crate::contact::Contact;
use crate::schedule::Kind;

/// One sentinel's opinion: is this instance subjectively down? The chapter has the rules, under "Subjectively
/// down".
///
/// `claims_replica_since` is when the instance began to report the role of a replica; `None` if it does not.
/// It may be set for an instance of any kind. An instance that has exactly reached a time limit is not down
/// yet.
pub fn subjectively_down(
    now: Millis,
    kind: Kind,
    contact: &Contact,
    claims_replica_since: Option<Millis>,
    down_after: Millis,
    periods: &Periods,
) -> bool {
    // <exercise 4.5>
    todo!("lab 4.5: Subjectively down")
    // </exercise>
}

/// Should the sentinel close the connection for commands and open a new one?
///
/// Yes, if all three hold. Each limit is exclusive, and half of `down_after` is rounded down.
///
/// - The connection exists and is older than [`Periods::link_min_age`].
/// - A `PING` has waited for a valid reply for longer than half of `down_after`.
/// - No reply of any kind has come for longer than half of `down_after`.
pub fn command_link_is_dead(now: Millis, contact: &Contact, down_after: Millis, periods: &Periods) -> bool {
    // <exercise 4.6 commands>
    todo!("lab 4.6: Is the connection to blame?")
    // </exercise>
}

/// Should the sentinel replace the connection on which it receives hellos?
///
/// Yes, if the connection is older than [`Periods::link_min_age`] and nothing has come for longer than three
/// [`Periods::hello`].
pub fn hello_link_is_dead(now: Millis, connected_at: Millis, heard_at: Millis, periods: &Periods) -> bool {
    // <exercise 4.6 hellos>
    todo!("lab 4.6: Is the connection to blame?")
    // </exercise>
}

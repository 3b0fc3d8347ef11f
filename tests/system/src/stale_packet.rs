//! A bug of Redis before 8.12 that a test can hit by chance, in a failover of a mixed cluster.
//!
//! Nodes share two links, so a promoted replica's last `PONG` as a replica can arrive after its announcement.
//! Redis logs that it ignores this packet, but takes the sender's master from it. The old and the new master
//! are then each other's replica. The next packet from a replica of that shard that sends no shard ID makes
//! `clusterNodeGetMaster` follow this cycle forever. Redis 7.0 never sends one, and our replica only if its
//! master does.

use std::cell::Cell;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};

use crate::Client;
use crate::process::Process;

/// What Redis logs about such a packet.
pub const LOG_LINE: &str = "Ignore stale message";

thread_local! {
    /// This thread's scenario has failed, and one of its servers hangs in this way.
    static HAS_HIT_BUG: Cell<bool> = const { Cell::new(false) };
}

/// Whether the server accepts a connection, but does not answer for five seconds.
pub fn hangs(port: u16) -> bool {
    Client::connect(port)
        .is_ok_and(|mut client| client.send(b"PING\r\n").is_ok() && (0..25).all(|_| client.is_silent()))
}

/// Examines a server of a scenario that has failed.
pub(crate) fn diagnose(process: &Process) {
    if process.log().contains(LOG_LINE) && hangs(process.port) {
        HAS_HIT_BUG.set(true);
    }
}

/// Runs a scenario, and once more if it has failed with this bug. Any other failure counts.
pub(crate) fn repeat_after_hang(scenario: impl Fn()) {
    if let Err(panic) = catch_unwind(AssertUnwindSafe(&scenario)) {
        if !HAS_HIT_BUG.take() {
            resume_unwind(panic);
        }
        eprintln!("Redis hangs after a stale packet, which is a bug of Redis. The scenario is repeated.");
        scenario();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_other_failure_is_not_repeated() {
        let attempts = Cell::new(0);
        let scenario = || assert!(attempts.replace(attempts.get() + 1) > 0);
        assert!(catch_unwind(AssertUnwindSafe(|| repeat_after_hang(scenario))).is_err());
    }
}

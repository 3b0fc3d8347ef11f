//! Design task: minimal key movement.
//!
//! A thousand keys are spread over servers of different sizes, and servers join and leave. Two clients send
//! requests for the keys. From time to time a client receives the list of servers, and reports the server
//! that it will use for each key: `io.report(placement)`.
//!
//! **The promise.** Once the faults have stopped, all clients send a key to the same server, each server's
//! share of the keys matches its size, and each change has moved few keys. The test checks this a second
//! after each change.
//!
//! - *Safe*: no client overloads a server, by sending it more than twice its share of the keys.
//! - *Live*: the clients catch up with the change. They send each key to the same server, that server
//!   exists, and every server gets between a quarter of its share and twice its share.
//!
//! The list of servers is complete, but in no particular order. Clients learn of a change at different times,
//! and may miss it if the next change comes soon. Clients may send each other messages, but do not have to.
//! A crash erases a client's report, so it must report again after a restart, at the latest when it receives
//! the next list. That list may be the same as the last one.
//!
//! A process uses [`Io`]: `io.send(to, message)`, `io.alarm(after)` (replaces any earlier alarm),
//! `io.save(&disk)` and `io.report(…)`. After a crash, `start` gets the last save. An `Id` is a number.
//!
//! **Read next**, in `labs/given/design/src`: `lib.rs` lists the possible faults, `io.rs` documents `io`, and
//! `minimal_movement.rs` defines this task's types.

use design::minimal_movement::{KEYS, MinimalMovement, Server, hash};
use design::{Id, Io, Member};

// <exercise 6.10>
/// A key's server depends only on the key and the set of servers, so clients agree without any messages.
pub struct Process;

impl Member for Process {
    type Task = MinimalMovement;
    type Message = ();
    type Disk = ();

    fn start(_disk: Option<()>, _io: &mut Io<Self>) -> Self {
        Process
    }

    fn request(&mut self, servers: Vec<Server>, io: &mut Io<Self>) {
        io.report((0..KEYS).map(|key| owner(key, &servers)).collect());
    }

    fn message(&mut self, _from: Id, _message: (), _io: &mut Io<Self>) {}

    fn alarm(&mut self, _io: &mut Io<Self>) {}
}

/// Rendezvous hashing: each server gets a pseudo-random score for the key, and the lowest score wins. A
/// server of twice the size wins twice as often.
///
/// Adding or removing a server does not change the other servers' scores, so only that server's keys move.
fn owner(key: u64, servers: &[Server]) -> u64 {
    let key = hash(key);
    let score = |server: &&Server| {
        // The score depends on the server's ID, because its position in the list differs between clients.
        let random = hash(key ^ server.id) as f64 / u64::MAX as f64;

        // With the logarithm, the scores are exponentially distributed, so each server wins in exact
        // proportion to its size.
        let score = -random.ln() / server.size as f64;

        // `min_by_key` needs `Ord`, which `f64` lacks. The factor preserves the digits after the point.
        (score * 1e15) as u64
    };
    servers.iter().min_by_key(score).map_or(0, |server| server.id)
}
// </exercise>

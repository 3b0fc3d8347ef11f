//! Design task: replicating to thirty replicas.
//!
//! Clients write to the master ([`MASTER`], node 0), and the thirty other nodes are replicas. Each node has a
//! copy of the data, and reports each write that it adds: `io.report(write)`. A crash empties the copy, so a
//! node that restarts must report every write again, from the first, even if it has saved them.
//!
//! **The promise.** Every replica soon has all that the master has, in the same order, even when a node in
//! the middle dies.
//!
//! - *Safe*: no replica skips a write or adds one twice, and the master adds only what clients wrote.
//! - *Live*: every write reaches every running replica, after the storm and again after a replica has died.
//!
//! **Bandwidth.** A node can feed only a few others. It sends 5 bytes per millisecond, and each message has
//! 40 bytes of overhead. So sending one write to one node takes 9 ms, and the next message has to wait.
//! Clients write every 100 ms.
//!
//! **The storm.** For one second, replicas crash and restart, or pause. Links are cut and lose their
//! messages. Other messages arrive late or twice. Then everything works again, until one replica dies
//! permanently. The master itself never fails, but its links do.
//!
//! A node uses [`Io`]: `io.send(to, message)`, `io.alarm(after)` (which replaces any earlier alarm),
//! `io.save(&disk)` and `io.report(…)`. After a crash, `start` gets the last save. An `Id` is a number.
//!
//! **Read next**, in `labs/given/design/src`: `lib.rs` for the possible faults, `io.rs` for the methods of
//! `io`, and `thirty_replicas.rs` for this task's types.

use core_types::Millis;
use design::thirty_replicas::{MASTER, ThirtyReplicas, Write};
use design::{Id, Io, Member};
use serde::{Deserialize, Serialize};

// <exercise 3.9>
/// Each node forwards new writes to three children. A node whose parent is silent fetches them from another.
pub struct Process {
    /// This node's copy of the master's writes.
    log: Vec<Write>,
    /// When each node last sent a `Fetch` to this one.
    last_fetch: Vec<Option<Millis>>,
}

#[derive(Debug, Serialize, Deserialize)]
pub enum Message {
    /// The writes that follow the first `offset`.
    Append { offset: usize, writes: Vec<Write> },
    /// The sender has `offset` writes, and requests the rest.
    Fetch { offset: usize },
}

/// The number of children of a node.
const FANOUT: usize = 3;
/// A node fetches writes elsewhere when its parent has been silent for this long.
const PARENT_TIMEOUT: Millis = Millis(250);
/// How long a node receives new writes after a `Fetch`. It sends another if it needs more.
const LEASE: Millis = Millis(500);

impl Member for Process {
    type Task = ThirtyReplicas;
    type Message = Message;
    type Disk = ();

    fn start(_disk: Option<()>, io: &mut Io<Self>) -> Self {
        io.alarm(PARENT_TIMEOUT);
        Process { log: Vec::new(), last_fetch: vec![None; io.members()] }
    }

    fn request(&mut self, write: Write, io: &mut Io<Self>) {
        self.append(&[write], io);
    }

    fn message(&mut self, from: Id, message: Message, io: &mut Io<Self>) {
        match message {
            Message::Fetch { offset } => {
                // The request also starts a lease, so that the sender need not ask for each new write.
                self.last_fetch[from] = Some(io.now());
                let writes = self.log.get(offset..).unwrap_or_default().to_vec();
                io.send(from, Message::Append { offset, writes });
            }
            Message::Append { offset, writes } => {
                // Only the parent resets the timer. Another node stops sending when its lease expires, so
                // this node has to keep asking.
                if from == parent(io.me()) {
                    io.alarm(PARENT_TIMEOUT);
                }

                match self.log.len().checked_sub(offset) {
                    // Two nodes may send to this one, so skip the writes that it already has.
                    Some(duplicates) => self.append(writes.get(duplicates..).unwrap_or_default(), io),
                    // Earlier writes are missing, and adding these would leave a gap in the log.
                    None => io.send(from, Message::Fetch { offset: self.log.len() }),
                }
            }
        }
    }

    /// Fetches writes from a random node with a smaller ID. With greater IDs, two nodes could wait for each
    /// other. A fixed node could die, and the master lacks the bandwidth to serve all nodes.
    fn alarm(&mut self, io: &mut Io<Self>) {
        if io.me() != MASTER {
            let source = io.random(0..io.me() as u64) as Id;
            io.send(source, Message::Fetch { offset: self.log.len() });
            io.alarm(PARENT_TIMEOUT);
        }
    }
}

impl Process {
    /// Adds new writes to the log, and forwards them to the children and to the nodes with a lease.
    fn append(&mut self, writes: &[Write], io: &mut Io<Self>) {
        if writes.is_empty() {
            return;
        }

        let offset = self.log.len();
        self.log.extend(writes);
        writes.iter().for_each(|write| io.report(*write));

        // A node forwards only to nodes with greater IDs, so a write never travels in a cycle.
        for (node, last_fetch) in self.last_fetch.iter().enumerate().skip(io.me() + 1) {
            let has_lease = last_fetch.is_some_and(|time| io.now().since(time) < LEASE);
            if parent(node) == io.me() || has_lease {
                io.send(node, Message::Append { offset, writes: writes.to_vec() });
            }
        }
    }
}

/// The parent of nodes 1 to 3 is the master, that of nodes 4 to 6 is node 1, and so on.
fn parent(node: Id) -> Id {
    node.saturating_sub(1) / FANOUT
}
// </exercise>

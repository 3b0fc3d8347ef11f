use core_types::Millis;
use design::thirty_replicas::{MASTER, ThirtyReplicas, Write};
use design::{Id, Io, Member};
use serde::{Deserialize, Serialize};

// <exercise 3.9>
/// Each node forwards new writes to three children. A node whose parent is silent fetches them from another.
pub struct Process {
    /// This node's copy of the master's writes.
    log: Vec<Write>,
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

impl Member for Process {
    type Task = ThirtyReplicas;
    type Message = Message;
    type Disk = ();

    fn start(_disk: Option<()>, io: &mut Io<Self>) -> Self {
        io.alarm(PARENT_TIMEOUT);
        Process { log: Vec::new() }
    }

    fn request(&mut self, write: Write, io: &mut Io<Self>) {
        self.append(&[write], io);
    }

    fn message(&mut self, from: Id, message: Message, io: &mut Io<Self>) {
        match message {
            Message::Fetch { offset } => {
                let writes = self.log.get(offset..).unwrap_or_default().to_vec();
                io.send(from, Message::Append { offset, writes });
            }
            Message::Append { offset, writes } => {
                // Only the parent resets the timer. Another node sends one reply, so this node has to keep
                // asking.
                if from == parent(io.me()) {
                    io.alarm(PARENT_TIMEOUT);
                }

                // If earlier writes are missing, adding these would leave a gap in the log. Drop them: the
                // next `Fetch` gets them again.
                let Some(duplicates) = self.log.len().checked_sub(offset) else { return };
                // Two nodes may send to this one, so skip the writes that it already has.
                self.append(writes.get(duplicates..).unwrap_or_default(), io);
            }
        }
    }

    /// Fetches writes from a random node. A fixed node could die, and the master lacks the bandwidth to serve
    /// all nodes.
    fn alarm(&mut self, io: &mut Io<Self>) {
        if io.me() != MASTER {
            let source = io.random(0..io.members() as u64) as Id;
            io.send(source, Message::Fetch { offset: self.log.len() });
            io.alarm(PARENT_TIMEOUT);
        }
    }
}

impl Process {
    /// Adds new writes to the log, and forwards them to the children.
    fn append(&mut self, writes: &[Write], io: &mut Io<Self>) {
        if writes.is_empty() {
            return;
        }

        let offset = self.log.len();
        self.log.extend(writes);
        writes.iter().for_each(|write| io.report(*write));

        for node in io.me() + 1..io.members() {
            if parent(node) == io.me() {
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

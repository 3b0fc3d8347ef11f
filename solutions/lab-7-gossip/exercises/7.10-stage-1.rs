use design::failure_gossip::{Dead, FailureGossip};
use design::{Id, Io, Member};
use serde::{Deserialize, Serialize};

// <exercise 7.10>
/// A node that learns of a death notifies a few others at once, and so does each of those.
pub struct Process {
    dead: Vec<Id>,
}

/// Announces that a node has died.
#[derive(Debug, Serialize, Deserialize)]
pub struct Fail {
    node: Id,
}

/// How many nodes are notified of a new death. Nothing is sent again, so this must be enough to reach all.
const FANOUT: usize = 12;

impl Member for Process {
    type Task = FailureGossip;
    type Message = Fail;
    type Disk = ();

    fn start(_disk: Option<()>, _io: &mut Io<Self>) -> Self {
        Process { dead: Vec::new() }
    }

    fn request(&mut self, Dead(node): Dead, io: &mut Io<Self>) {
        self.learn(node, io);
    }

    fn message(&mut self, _from: Id, Fail { node }: Fail, io: &mut Io<Self>) {
        self.learn(node, io);
    }

    fn alarm(&mut self, _io: &mut Io<Self>) {}
}

impl Process {
    /// Reports and forwards a death, if this node did not know of it.
    fn learn(&mut self, node: Id, io: &mut Io<Self>) {
        // Only news is forwarded. Otherwise every message would cause several more, without end.
        if self.dead.contains(&node) {
            return;
        }

        self.dead.push(node);
        io.report(Dead(node));
        for _ in 0..FANOUT {
            // The offset starts at 1, so that no message is wasted on this node itself.
            let offset = io.random(1..io.members() as u64) as usize;
            let peer = (io.me() + offset) % io.members();
            io.send(peer, Fail { node });
        }
    }
}
// </exercise>

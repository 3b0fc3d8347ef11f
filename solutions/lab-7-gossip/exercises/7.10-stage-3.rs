use core_types::Millis;
use design::failure_gossip::{Dead, FailureGossip};
use design::{Id, Io, Member};
use serde::{Deserialize, Serialize};

// <exercise 7.10>
/// A node that learns of a death notifies a few others at once. Each node also periodically sends its list
/// to one random node (anti-entropy).
pub struct Process {
    dead: Vec<Id>,
}

/// All deaths that the sender knows of. The list only grows, so late or duplicate messages are harmless.
#[derive(Debug, Serialize, Deserialize)]
pub struct Gossip {
    dead: Vec<Id>,
}

/// How many nodes are notified immediately of a new death. This is enough to reach most nodes quickly.
const FANOUT: usize = 4;
/// The interval between periodic messages, which inform the nodes that missed a notification.
const SYNC_INTERVAL: Millis = Millis(500);

impl Member for Process {
    type Task = FailureGossip;
    type Message = Gossip;
    type Disk = Vec<Id>;

    fn start(disk: Option<Vec<Id>>, io: &mut Io<Self>) -> Self {
        // A crash has erased this node's reports, so it repeats them.
        let dead = disk.unwrap_or_default();
        dead.iter().for_each(|node| io.report(Dead(*node)));
        io.alarm(SYNC_INTERVAL);
        Process { dead }
    }

    fn request(&mut self, Dead(node): Dead, io: &mut Io<Self>) {
        self.learn(vec![node], io);
    }

    fn message(&mut self, _from: Id, gossip: Gossip, io: &mut Io<Self>) {
        self.learn(gossip.dead, io);
    }

    fn alarm(&mut self, io: &mut Io<Self>) {
        self.gossip(1, io);
        io.alarm(SYNC_INTERVAL);
    }
}

impl Process {
    /// Saves, reports and forwards the deaths that this node did not know of.
    fn learn(&mut self, mut news: Vec<Id>, io: &mut Io<Self>) {
        // Only news is forwarded. Otherwise every message would cause several more, without end.
        news.retain(|node| !self.dead.contains(node));
        if news.is_empty() {
            return;
        }

        // Save first, because no other node may know of this death yet.
        self.dead.extend(&news);
        io.save(&self.dead);
        news.into_iter().for_each(|node| io.report(Dead(node)));
        self.gossip(FANOUT, io);
    }

    /// Sends the whole list to this many random nodes.
    fn gossip(&self, peers: usize, io: &mut Io<Self>) {
        for _ in 0..peers {
            // The offset starts at 1, so that no message is wasted on this node itself.
            let offset = io.random(1..io.members() as u64) as usize;
            let peer = (io.me() + offset) % io.members();
            io.send(peer, Gossip { dead: self.dead.clone() });
        }
    }
}
// </exercise>

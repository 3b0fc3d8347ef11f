//! An answer with reliable broadcast: the node that notices a death notifies each other node repeatedly,
//! until that node acknowledges. Receivers do not forward the notification.

use core_types::Millis;
use design::failure_gossip::{Dead, FailureGossip};
use design::{Id, Io, Member};
use serde::{Deserialize, Serialize};

/// A limit on the unacknowledged notifications for one receiver is a mistake: a full queue is flushed.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Process<const QUEUE_LIMIT: usize = { usize::MAX }> {
    dead: Vec<Id>,
    /// Unacknowledged notifications, as (receiver, dead node).
    tell: Vec<(Id, Id)>,
}

#[derive(Debug, Serialize, Deserialize)]
pub enum Message {
    Died(Id),
    Heard(Id),
}

impl<const QUEUE_LIMIT: usize> Member for Process<QUEUE_LIMIT> {
    type Task = FailureGossip;
    type Message = Message;
    type Disk = Self;

    fn start(disk: Option<Self>, io: &mut Io<Self>) -> Self {
        let process = disk.unwrap_or_default();
        process.dead.iter().for_each(|node| io.report(Dead(*node)));
        io.alarm(Millis(1));
        process
    }

    fn request(&mut self, Dead(node): Dead, io: &mut Io<Self>) {
        for other in io.others() {
            let queued = self.tell.iter().filter(|(receiver, _)| *receiver == other).count();
            if queued >= QUEUE_LIMIT {
                self.tell.retain(|(receiver, _)| *receiver != other);
            }
            self.tell.push((other, node));
        }
        self.learn(node, io);
        io.alarm(Millis(1));
    }

    fn message(&mut self, from: Id, message: Message, io: &mut Io<Self>) {
        match message {
            Message::Died(node) => {
                self.learn(node, io);
                io.send(from, Message::Heard(node));
            }
            Message::Heard(node) => self.tell.retain(|entry| *entry != (from, node)),
        }
    }

    fn alarm(&mut self, io: &mut Io<Self>) {
        self.tell.iter().for_each(|(other, node)| io.send(*other, Message::Died(*node)));
        io.alarm(Millis(300));
    }
}

impl<const QUEUE_LIMIT: usize> Process<QUEUE_LIMIT> {
    fn learn(&mut self, node: Id, io: &mut Io<Self>) {
        if !self.dead.contains(&node) {
            self.dead.push(node);
        }
        io.save(self);
        io.report(Dead(node));
    }
}

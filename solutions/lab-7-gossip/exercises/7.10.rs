use core_types::Millis;
use design::failure_gossip::{Dead, FailureGossip};
use design::{Id, Io, Member};
use serde::{Deserialize, Serialize};

// <exercise 7.10>
/// The node that notices a death broadcasts it. It does so three times, because messages get lost.
#[derive(Default)]
pub struct Process {
    /// The broadcasts that are still to be sent. A dead node appears once for each of them.
    pending: Vec<Id>,
}

/// Announces that a node has died.
#[derive(Debug, Serialize, Deserialize)]
pub struct Fail {
    node: Id,
}

impl Member for Process {
    type Task = FailureGossip;
    type Message = Fail;
    type Disk = ();

    fn start(_disk: Option<()>, _io: &mut Io<Self>) -> Self {
        Process::default()
    }

    fn request(&mut self, Dead(node): Dead, io: &mut Io<Self>) {
        io.report(Dead(node));
        self.pending.extend([node; 3]);
        self.alarm(io);
    }

    fn message(&mut self, _from: Id, Fail { node }: Fail, io: &mut Io<Self>) {
        io.report(Dead(node));
    }

    fn alarm(&mut self, io: &mut Io<Self>) {
        if let Some(node) = self.pending.pop() {
            io.others().for_each(|other| io.send(other, Fail { node }));
            io.alarm(Millis(100));
        }
    }
}
// </exercise>

use design::thirty_replicas::{ThirtyReplicas, Write};
use design::{Id, Io, Member};
use serde::{Deserialize, Serialize};

// <exercise 3.9>
/// A tree: the master sends each write to three nodes, and each node forwards it to three others.
pub struct Process;

/// A write for the receiver to add to its copy.
#[derive(Debug, Serialize, Deserialize)]
pub struct Append {
    write: Write,
}

impl Member for Process {
    type Task = ThirtyReplicas;
    type Message = Append;
    type Disk = ();

    fn start(_disk: Option<()>, _io: &mut Io<Self>) -> Self {
        Process
    }

    fn request(&mut self, write: Write, io: &mut Io<Self>) {
        self.add(write, io);
    }

    fn message(&mut self, _from: Id, message: Append, io: &mut Io<Self>) {
        self.add(message.write, io);
    }

    fn alarm(&mut self, _io: &mut Io<Self>) {}
}

impl Process {
    fn add(&mut self, write: Write, io: &mut Io<Self>) {
        io.report(write);
        let first_child = 3 * io.me() + 1;
        for child in first_child..(first_child + 3).min(io.members()) {
            io.send(child, Append { write });
        }
    }
}
// </exercise>

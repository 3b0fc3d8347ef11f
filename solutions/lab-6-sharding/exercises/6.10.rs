use design::minimal_movement::{KEYS, MinimalMovement, Server, hash};
use design::{Id, Io, Member};

// <exercise 6.10>
/// Modulo hashing: the key's hash, modulo the number of servers, is an index into the list.
pub struct Process;

impl Member for Process {
    type Task = MinimalMovement;
    type Message = ();
    type Disk = ();

    fn start(_disk: Option<()>, _io: &mut Io<Self>) -> Self {
        Process
    }

    fn request(&mut self, servers: Vec<Server>, io: &mut Io<Self>) {
        let owner = |key| servers[hash(key) as usize % servers.len()].id;
        io.report((0..KEYS).map(owner).collect());
    }

    fn message(&mut self, _from: Id, _message: (), _io: &mut Io<Self>) {}

    fn alarm(&mut self, _io: &mut Io<Self>) {}
}
// </exercise>

use design::minimal_movement::{KEYS, MinimalMovement, Server, hash};
use design::{Id, Io, Member};

// <exercise 6.10>
/// Modulo hashing: the key's hash, modulo the number of servers, is an index into the sorted list.
pub struct Process;

impl Member for Process {
    type Task = MinimalMovement;
    type Message = ();
    type Disk = ();

    fn start(_disk: Option<()>, _io: &mut Io<Self>) -> Self {
        Process
    }

    fn request(&mut self, mut servers: Vec<Server>, io: &mut Io<Self>) {
        // The order of the list differs between clients, but the IDs do not.
        servers.sort_by_key(|server| server.id);
        io.report((0..KEYS).map(|key| owner(key, &servers)).collect());
    }

    fn message(&mut self, _from: Id, _message: (), _io: &mut Io<Self>) {}

    fn alarm(&mut self, _io: &mut Io<Self>) {}
}

fn owner(key: u64, servers: &[Server]) -> u64 {
    servers[hash(key) as usize % servers.len()].id
}
// </exercise>

use design::minimal_movement::{KEYS, MinimalMovement, Server, hash};
use design::{Id, Io, Member};

// <exercise 6.10>
/// Weighted modulo hashing: the key's hash selects one gigabyte of all servers' memory.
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

/// Each server gets a range of numbers that is as long as its size, so a server of twice the size is selected
/// twice as often.
fn owner(key: u64, servers: &[Server]) -> u64 {
    let total_size: u64 = servers.iter().map(|server| server.size).sum();
    let gigabyte = hash(key) % total_size;

    let mut range_end = 0;
    for server in servers {
        range_end += server.size;
        if gigabyte < range_end {
            return server.id;
        }
    }
    unreachable!("the last range ends at the total size")
}
// </exercise>

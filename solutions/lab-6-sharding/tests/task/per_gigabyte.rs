//! Rendezvous hashing as the book describes it: a server has one score for each gigabyte.

use design::minimal_movement::{KEYS, MinimalMovement, Server, hash};
use design::{Id, Io, Member};

pub struct Process;

impl Member for Process {
    type Task = MinimalMovement;
    type Message = ();
    type Disk = ();

    fn start(_disk: Option<()>, _io: &mut Io<Self>) -> Self {
        Process
    }

    fn request(&mut self, servers: Vec<Server>, io: &mut Io<Self>) {
        let owner = |key| servers.iter().min_by_key(|server| lowest_score(key, server));
        io.report((0..KEYS).filter_map(owner).map(|server| server.id).collect());
    }

    fn message(&mut self, _from: Id, _message: (), _io: &mut Io<Self>) {}

    fn alarm(&mut self, _io: &mut Io<Self>) {}
}

fn lowest_score(key: u64, server: &Server) -> Option<u64> {
    let score = hash(hash(key) ^ server.id);
    (0..server.size).map(|gigabyte| hash(score ^ gigabyte)).min()
}

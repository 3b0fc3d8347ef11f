use core_types::Millis;
use design::one_leader::{Leader, OneLeader};
use design::{Id, Io, Member};
use serde::{Deserialize, Serialize};

// <exercise 5.9>
/// Each member sends heartbeats, and the live member with the lowest ID leads.
pub struct Process {
    /// When each member's last heartbeat arrived.
    last_heartbeat: Vec<Millis>,
    /// What this member has last passed to `io.report`.
    leader: Option<Leader>,
}

#[derive(Debug, Serialize, Deserialize)]
pub struct Heartbeat;

const HEARTBEAT_INTERVAL: Millis = Millis(100);
/// A member that has been silent for this long is considered dead.
const TIMEOUT: Millis = Millis(500);

impl Member for Process {
    type Task = OneLeader;
    type Message = Heartbeat;
    type Disk = ();

    fn start(_disk: Option<()>, io: &mut Io<Self>) -> Self {
        io.alarm(HEARTBEAT_INTERVAL);
        Process { last_heartbeat: vec![io.now(); io.members()], leader: None }
    }

    fn message(&mut self, from: Id, _heartbeat: Heartbeat, io: &mut Io<Self>) {
        self.last_heartbeat[from] = io.now();
    }

    fn alarm(&mut self, io: &mut Io<Self>) {
        io.others().for_each(|other| io.send(other, Heartbeat));
        io.alarm(HEARTBEAT_INTERVAL);

        let me = io.me();
        let is_alive = |id: &Id| *id == me || io.now().since(self.last_heartbeat[*id]) < TIMEOUT;
        let first_alive = (0..io.members()).find(is_alive).unwrap_or(me);
        if self.leader.is_none_or(|leader| leader.id != first_alive) {
            let epoch = self.leader.map_or(1, |leader| leader.epoch + 1);
            let leader = Leader { epoch, id: first_alive };
            self.leader = Some(leader);
            io.report(leader);
        }
    }
}
// </exercise>

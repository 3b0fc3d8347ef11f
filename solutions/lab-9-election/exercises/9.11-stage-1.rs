use core_types::Millis;
use design::lossless_failover::{Answer, Incr, LosslessFailover};
use design::{Id, Io, Member};
use serde::{Deserialize, Serialize};

// <exercise 9.11>
/// Each node sends heartbeats, and the first live one owns the slot. It replies to a client at once, and then
/// replicates the counter to the others. The counter is durable.
pub struct Process {
    /// The counter: the greatest ticket that this node knows of.
    tickets: u64,
    /// When the last heartbeat of each node arrived.
    last_seen: Vec<Millis>,
}

/// A heartbeat with the ticket count.
#[derive(Debug, Serialize, Deserialize)]
pub struct Heartbeat {
    tickets: u64,
}

impl Member for Process {
    type Task = LosslessFailover;
    type Message = Heartbeat;
    type Disk = u64;

    fn start(disk: Option<u64>, io: &mut Io<Self>) -> Self {
        io.alarm(Millis(100));
        Process { tickets: disk.unwrap_or(0), last_seen: vec![io.now(); io.members()] }
    }

    fn request(&mut self, Incr(client): Incr, io: &mut Io<Self>) {
        let is_alive = |node: &Id| *node == io.me() || io.now().since(self.last_seen[*node]) < Millis(500);
        let owner = (0..io.members()).find(is_alive).unwrap_or(io.me());
        if owner == io.me() {
            // Save first. Otherwise we could crash after the reply, and sell the same ticket again.
            self.save_counter(self.tickets + 1, io);
            io.report(Answer::Ticket(client, self.tickets));
            io.others().for_each(|other| io.send(other, Heartbeat { tickets: self.tickets }));
        } else {
            io.report(Answer::Moved(client, owner));
        }
    }

    fn message(&mut self, from: Id, heartbeat: Heartbeat, io: &mut Io<Self>) {
        self.last_seen[from] = io.now();
        self.save_counter(heartbeat.tickets, io);
    }

    fn alarm(&mut self, io: &mut Io<Self>) {
        io.others().for_each(|other| io.send(other, Heartbeat { tickets: self.tickets }));
        io.alarm(Millis(100));
    }
}

impl Process {
    /// Raises the counter to `tickets`, and saves it. Call this before the counter is sent to anybody.
    fn save_counter(&mut self, tickets: u64, io: &mut Io<Self>) {
        if tickets > self.tickets {
            self.tickets = tickets;
            io.save(&self.tickets);
        }
    }
}
// </exercise>

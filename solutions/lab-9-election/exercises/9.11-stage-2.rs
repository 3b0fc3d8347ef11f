use core_types::Millis;
use design::lossless_failover::{Answer, Client, Incr, LosslessFailover};
use design::{Id, Io, Member};
use serde::{Deserialize, Serialize};

// <exercise 9.11>
/// Each node sends heartbeats, and the first live one owns the slot. A ticket is sold once a majority has
/// saved it, so it survives the death of any one node.
pub struct Process {
    /// The counter: the greatest ticket that this node knows of.
    tickets: u64,
    /// When the last heartbeat of each node arrived.
    last_seen: Vec<Millis>,
    /// The last ticket that each node has saved. Only the owner uses this.
    acked: Vec<u64>,
    /// Tickets that a majority has not saved yet, with their clients.
    pending: Vec<(u64, Client)>,
}

#[derive(Debug, Serialize, Deserialize)]
pub enum Message {
    /// A heartbeat with the ticket count.
    Heartbeat { tickets: u64 },
    /// The reply: the sender has saved this counter.
    Ack { tickets: u64 },
}

impl Member for Process {
    type Task = LosslessFailover;
    type Message = Message;
    type Disk = u64;

    fn start(disk: Option<u64>, io: &mut Io<Self>) -> Self {
        io.alarm(Millis(100));
        Process {
            tickets: disk.unwrap_or(0),
            last_seen: vec![io.now(); io.members()],
            acked: vec![0; io.members()],
            pending: Vec::new(),
        }
    }

    fn request(&mut self, Incr(client): Incr, io: &mut Io<Self>) {
        let is_alive = |node: &Id| *node == io.me() || io.now().since(self.last_seen[*node]) < Millis(500);
        let owner = (0..io.members()).find(is_alive).unwrap_or(io.me());
        if owner == io.me() {
            // The reply waits for a majority. Otherwise we could crash with the only record of the ticket,
            // and the next owner would sell it again.
            self.save_counter(self.tickets + 1, io);
            self.pending.push((self.tickets, client));
            self.send_heartbeat(io);
        } else {
            io.report(Answer::Moved(client, owner));
        }
    }

    fn message(&mut self, from: Id, message: Message, io: &mut Io<Self>) {
        self.last_seen[from] = io.now();
        let (Message::Heartbeat { tickets } | Message::Ack { tickets }) = message;
        self.save_counter(tickets, io);

        match message {
            Message::Heartbeat { .. } => io.send(from, Message::Ack { tickets: self.tickets }),
            Message::Ack { .. } => {
                // Replies can arrive out of order, and a late one must not lower the count.
                self.acked[from] = self.acked[from].max(tickets);
                self.reply_to_clients(io);
            }
        }
    }

    fn alarm(&mut self, io: &mut Io<Self>) {
        self.send_heartbeat(io);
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

    /// Sends a heartbeat. It carries the whole counter, so the next one makes up for a lost one.
    fn send_heartbeat(&mut self, io: &mut Io<Self>) {
        io.others().for_each(|other| io.send(other, Message::Heartbeat { tickets: self.tickets }));
        io.alarm(Millis(100));
    }

    /// The greatest ticket that a majority has saved.
    fn committed(&self, io: &Io<Self>) -> u64 {
        let mut acked = self.acked.clone();
        acked[io.me()] = self.tickets;

        // The nodes from this index to the end are the smallest majority.
        acked.sort_unstable();
        acked[(io.members() - 1) / 2]
    }

    /// Replies to the clients whose tickets a majority has saved.
    fn reply_to_clients(&mut self, io: &mut Io<Self>) {
        let committed = self.committed(io);
        self.pending.retain(|(ticket, client)| {
            let is_sold = *ticket <= committed;
            if is_sold {
                io.report(Answer::Ticket(*client, *ticket));
            }
            !is_sold
        });
    }
}
// </exercise>

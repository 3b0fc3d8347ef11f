use core_types::Millis;
use design::lossless_failover::{Answer, Client, Incr, LosslessFailover};
use design::{Id, Io, Member};
use serde::{Deserialize, Serialize};

// <exercise 9.11>
/// Epochs rotate: epoch 7 belongs to node 7 mod 3, so an epoch has one owner without a vote. A ticket is sold
/// once a majority has saved it in that epoch.
pub struct Process {
    state: State,
    /// The last ticket that each node has saved in this epoch. Only the owner uses this.
    acked: Vec<u64>,
    /// Tickets that a majority has not saved yet, with their clients.
    pending: Vec<(u64, Client)>,
}

/// What a node tells the others. Only the counter is saved.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct State {
    /// The greatest epoch that the node has seen.
    epoch: u64,
    /// The counter: the greatest ticket that the node knows of.
    tickets: u64,
}

#[derive(Debug, Serialize, Deserialize)]
pub enum Message {
    /// The owner's heartbeat, with its epoch and its counter.
    Heartbeat { epoch: u64, tickets: u64 },
    /// The reply: the sender has entered this epoch, and has saved this counter.
    Ack { epoch: u64, tickets: u64 },
}

/// The interval between the owner's heartbeats.
const HEARTBEAT_INTERVAL: Millis = Millis(200);

impl Member for Process {
    type Task = LosslessFailover;
    type Message = Message;
    type Disk = u64;

    fn start(disk: Option<u64>, io: &mut Io<Self>) -> Self {
        let state = State { epoch: 0, tickets: disk.unwrap_or(0) };
        let mut process = Process { state, acked: vec![0; io.members()], pending: Vec::new() };

        match process.owner(io) == io.me() {
            true => process.send_heartbeat(io),
            false => process.reset_election_timeout(io),
        }
        process
    }

    fn request(&mut self, Incr(client): Incr, io: &mut Io<Self>) {
        let owner = self.owner(io);
        if owner != io.me() {
            io.report(Answer::Moved(client, owner));
        } else {
            // The reply waits for a majority. Otherwise we could crash with the only record of the ticket,
            // and the next owner would sell it again.
            self.save_state(State { tickets: self.state.tickets + 1, ..self.state }, io);
            self.pending.push((self.state.tickets, client));
            self.send_heartbeat(io);
        }
    }

    fn message(&mut self, from: Id, message: Message, io: &mut Io<Self>) {
        // This check fences a replaced owner: once a majority ignores it, it can sell no more tickets.
        let (Message::Heartbeat { epoch, tickets } | Message::Ack { epoch, tickets }) = message;
        if epoch < self.state.epoch {
            return;
        }

        // A new owner may have missed sales, so the greater counter wins, whichever node has it.
        self.save_state(State { epoch, tickets: tickets.max(self.state.tickets) }, io);

        match message {
            Message::Heartbeat { .. } => {
                io.send(from, Message::Ack { epoch, tickets: self.state.tickets });
                self.reset_election_timeout(io);
            }
            Message::Ack { .. } => {
                // Replies can arrive out of order, and a late one must not lower the count.
                self.acked[from] = self.acked[from].max(tickets);
                self.reply_to_clients(io);
            }
        }
    }

    fn alarm(&mut self, io: &mut Io<Self>) {
        // To replace a silent owner we need no vote, because no other node can claim our next epoch.
        if self.owner(io) != io.me() {
            let mut epoch = self.state.epoch + 1;
            while epoch as usize % io.members() != io.me() {
                epoch += 1;
            }
            self.save_state(State { epoch, ..self.state }, io);
        }
        self.send_heartbeat(io);
    }
}

impl Process {
    fn owner(&self, io: &Io<Self>) -> Id {
        self.state.epoch as usize % io.members()
    }

    /// Updates the state, and saves the counter. Call this before the state is sent to any node.
    fn save_state(&mut self, state: State, io: &mut Io<Self>) {
        // Replies from an earlier epoch prove nothing now, because another owner may have sold tickets since.
        if state.epoch > self.state.epoch {
            self.acked.fill(0);
            self.pending.clear();
        }

        if state != self.state {
            self.state = state;
            io.save(&self.state.tickets);
        }
    }

    /// Sends the owner's heartbeat. It carries the whole counter, so the next one makes up for a lost one.
    fn send_heartbeat(&mut self, io: &mut Io<Self>) {
        let State { epoch, tickets } = self.state;
        io.others().for_each(|other| io.send(other, Message::Heartbeat { epoch, tickets }));
        io.alarm(HEARTBEAT_INTERVAL);
    }

    /// Restarts the election timeout: three heartbeats, plus jitter so that nodes rarely compete.
    fn reset_election_timeout(&mut self, io: &mut Io<Self>) {
        let jitter = io.random(0..2 * HEARTBEAT_INTERVAL.0);
        io.alarm(Millis(3 * HEARTBEAT_INTERVAL.0 + jitter));
    }

    /// The greatest ticket that a majority has saved.
    fn committed(&self, io: &Io<Self>) -> u64 {
        let mut acked = self.acked.clone();
        acked[io.me()] = self.state.tickets;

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

use core_types::Millis;
use design::failure_detection::{FailureDetection, MASTER, Master};
use design::{Id, Io, Member};
use serde::{Deserialize, Serialize};

// <exercise 4.10>
/// The master sends heartbeats, and a sentinel that stops receiving them declares it dead. Unlike a ping and
/// its reply, a heartbeat is only one message, so it costs half as much and is lost less often.
pub struct Process {
    /// What this sentinel has last passed to `io.report`.
    reported: Master,
}

#[derive(Debug, Serialize, Deserialize)]
pub enum Message {
    /// From the master: it is alive.
    Heartbeat,
}

/// One message in ten is lost, so many heartbeats must fit into the timeout.
const HEARTBEAT_INTERVAL: Millis = Millis(500);
/// A longer timeout mistakes fewer pauses for a crash, but a death must be reported within five seconds.
const TIMEOUT: Millis = Millis(4300);

impl Member for Process {
    type Task = FailureDetection;
    type Message = Message;
    type Disk = ();

    fn start(_disk: Option<()>, io: &mut Io<Self>) -> Self {
        io.alarm(if io.me() == MASTER { HEARTBEAT_INTERVAL } else { TIMEOUT });
        Process { reported: Master::Up }
    }

    fn message(&mut self, _from: Id, message: Message, io: &mut Io<Self>) {
        match message {
            Message::Heartbeat => {
                self.report(Master::Up, io);
                io.alarm(TIMEOUT);
            }
        }
    }

    /// On the master, a heartbeat is due. On a sentinel, the master has timed out.
    fn alarm(&mut self, io: &mut Io<Self>) {
        if io.me() == MASTER {
            io.others().for_each(|sentinel| io.send(sentinel, Message::Heartbeat));
            return io.alarm(HEARTBEAT_INTERVAL);
        }

        self.report(Master::Down, io);
    }
}

impl Process {
    /// Reports the master's state if it has changed.
    fn report(&mut self, master: Master, io: &mut Io<Self>) {
        if self.reported != master {
            self.reported = master;
            io.report(master);
        }
    }
}
// </exercise>

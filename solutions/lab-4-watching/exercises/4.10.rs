use core_types::Millis;
use design::failure_detection::{FailureDetection, MASTER, Master};
use design::{Id, Io, Member};
use serde::{Deserialize, Serialize};

// <exercise 4.10>
/// Each sentinel pings the master twice a second, and reports it as dead after a second without a reply.
pub struct Process {
    /// When the master's last reply arrived.
    last_pong: Millis,
    /// What this sentinel has last passed to `io.report`.
    reported: Master,
}

#[derive(Debug, Serialize, Deserialize)]
pub enum Message {
    Ping,
    Pong,
}

const PING_INTERVAL: Millis = Millis(500);
const TIMEOUT: Millis = Millis(1000);

impl Member for Process {
    type Task = FailureDetection;
    type Message = Message;
    type Disk = ();

    fn start(_disk: Option<()>, io: &mut Io<Self>) -> Self {
        io.alarm(PING_INTERVAL);
        Process { last_pong: io.now(), reported: Master::Up }
    }

    fn message(&mut self, from: Id, message: Message, io: &mut Io<Self>) {
        match message {
            Message::Ping => io.send(from, Message::Pong),
            Message::Pong => {
                self.last_pong = io.now();
                self.report(Master::Up, io);
            }
        }
    }

    fn alarm(&mut self, io: &mut Io<Self>) {
        if io.me() == MASTER {
            return;
        }
        if io.now().since(self.last_pong) > TIMEOUT {
            self.report(Master::Down, io);
        }
        io.send(MASTER, Message::Ping);
        io.alarm(PING_INTERVAL);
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

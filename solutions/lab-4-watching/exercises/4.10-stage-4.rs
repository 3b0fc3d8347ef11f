use core_types::Millis;
use design::failure_detection::{FailureDetection, MASTER, Master};
use design::{Id, Io, Member};
use serde::{Deserialize, Serialize};

// <exercise 4.10>
use std::collections::BTreeSet;

/// The master sends heartbeats. A sentinel that stops receiving them sends failure reports to the others, and
/// declares the master dead when a quorum agrees.
pub struct Process {
    /// The other sentinels whose failure reports have arrived in the current round. `None` while this
    /// sentinel is not counting them.
    reporters: Option<BTreeSet<Id>>,
    /// What this sentinel has last passed to `io.report`.
    reported: Master,
    /// When this sentinel's alarm should fire.
    due: Millis,
}

#[derive(Debug, Serialize, Deserialize)]
pub enum Message {
    /// From the master: it is alive.
    Heartbeat,
    /// From a sentinel: the master's heartbeats have stopped.
    FailureReport,
}

/// One message in ten is lost, so many heartbeats must fit into the timeout.
const HEARTBEAT_INTERVAL: Millis = Millis(500);
/// A longer timeout mistakes fewer pauses for a crash, but must leave time to agree within five seconds.
const TIMEOUT: Millis = Millis(4300);
/// One sentinel may only have lost its own link, so it needs a second opinion.
const QUORUM: usize = 2;
/// Messages can be lost, so a sentinel repeats its failure report in rounds of this length.
const ROUND: Millis = Millis(100);
/// If an alarm is later than this, the sentinel itself has been paused.
const MAX_LATENESS: Millis = Millis(500);

impl Member for Process {
    type Task = FailureDetection;
    type Message = Message;
    type Disk = ();

    fn start(_disk: Option<()>, io: &mut Io<Self>) -> Self {
        io.alarm(if io.me() == MASTER { HEARTBEAT_INTERVAL } else { TIMEOUT });
        Process { reporters: None, reported: Master::Up, due: io.now() + TIMEOUT }
    }

    fn message(&mut self, from: Id, message: Message, io: &mut Io<Self>) {
        match message {
            Message::Heartbeat => {
                self.reporters = None;
                self.report(Master::Up, io);
                self.set_alarm(TIMEOUT, io);
            }
            // A failure report counts for one round only, because an older one may be about an earlier
            // outage.
            Message::FailureReport => {
                if let Some(reporters) = &mut self.reporters {
                    reporters.insert(from);
                }
            }
        }
    }

    /// On the master, a heartbeat is due. On a sentinel, the master has timed out, or a round is over.
    fn alarm(&mut self, io: &mut Io<Self>) {
        if io.me() == MASTER {
            io.others().for_each(|sentinel| io.send(sentinel, Message::Heartbeat));
            return io.alarm(HEARTBEAT_INTERVAL);
        }

        if io.now().since(self.due) > MAX_LATENESS {
            // Messages that were queued during the pause look new. As in TILT, wait until they are gone:
            // count neither this round nor the next.
            self.reporters = None;
        } else {
            let last_round = self.reporters.replace(BTreeSet::new());
            let has_quorum = last_round.is_some_and(|others| others.len() + 1 >= QUORUM);
            if has_quorum {
                self.report(Master::Down, io);
            }
        }

        io.others().filter(|id| *id != MASTER).for_each(|id| io.send(id, Message::FailureReport));
        self.set_alarm(ROUND, io);
    }
}

impl Process {
    /// Sets the alarm, and remembers when it is due, so that a late alarm reveals a pause.
    fn set_alarm(&mut self, after: Millis, io: &mut Io<Self>) {
        self.due = io.now() + after;
        io.alarm(after);
    }

    /// Reports the master's state if it has changed.
    fn report(&mut self, master: Master, io: &mut Io<Self>) {
        if self.reported != master {
            self.reported = master;
            io.report(master);
        }
    }
}
// </exercise>

//! On disk before it leaves.
//!
//! A promise that a crash makes the node forget is worse than no promise: a client has heard `OK`, a replica has
//! had the node's one vote of an epoch. So output that tells of a change waits until the change is safe in its file, and
//! what the connection says behind it waits with it.
//!
//! **The invariant: no byte leaves the node that tells of a change which is not safe.** One barrier keeps it for all files:
//!
//! - the code that writes a file numbers its changes, and tells the barrier up to which of them it is safe ([`Node::mark_safe`]);
//! - output that tells of a change is held until then ([`Node::hold_from`]; what tells of a write to the data set is found
//!   by the barrier itself, in [`Node::hold_output`]);
//! - an answer that becomes an error if the file cannot be written waits by itself ([`Node::answer_when_safe`]).
//!
//! The test below plays all that can happen, in every order, and looks after each step at what a crash would leave behind.

use std::collections::{BTreeSet, VecDeque};

use bytes::BytesMut;
use core_types::{Args, Reply};

use crate::effect::ConnId;
use crate::node::Node;
use crate::node::conn::Conn;

/// What is written, and what it means there to be safe.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Record {
    /// The append-only file. Its changes are counted in bytes; how safe they have to be is for `appendfsync` to say.
    AppendOnly,
    /// `nodes.conf` as the system has it: it survives the process.
    Nodes,
    /// `nodes.conf` as the disk has it: it survives the machine.
    NodesOnDisk,
    /// The configuration file of a sentinel, on the disk.
    Sentinel,
}

/// A change of a record, and with it all before it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Change(pub(crate) Record, pub(crate) u64);

/// How far each record is safe, and who waits for more.
#[derive(Default)]
pub(crate) struct Barrier {
    safe: [u64; 4],
    /// Connections with output that waits.
    held: BTreeSet<ConnId>,
    answers: Vec<Answer>,
}

/// An answer that waits outside of its connection.
struct Answer {
    conn: ConnId,
    text: BytesMut,
    change: Change,
}

impl Barrier {
    /// May be told what tells of this change?
    pub(crate) fn is_safe(&self, Change(record, number): Change) -> bool {
        number <= self.safe[record as usize]
    }

    /// Does some output of this connection wait?
    pub(crate) fn holds(&self, conn: ConnId) -> bool {
        self.held.contains(&conn)
    }
}

/// What of a connection's output waits.
#[derive(Default, Debug)]
pub(crate) struct Holds {
    /// The first byte that tells of a change, counted from the connection's beginning; in order.
    list: VecDeque<(u64, Change)>,
    /// Up to here output was looked at for writes that it tells of.
    looked_at: u64,
}

impl Holds {
    /// Output from this byte on tells of a change.
    fn add(&mut self, from: u64, change: Change) {
        let place = self.list.iter().rposition(|(before, _)| *before <= from).map_or(0, |place| place + 1);
        // Output that waits for the same change already needs no second entry.
        if place.checked_sub(1).is_none_or(|before| self.list[before].1 != change) {
            self.list.insert(place, (from, change));
        }
    }

    /// The first byte that must not leave yet.
    fn first(&self, barrier: &Barrier) -> Option<u64> {
        self.list.iter().find(|(_, change)| !barrier.is_safe(*change)).map(|(from, _)| *from)
    }

    /// Forgets what is safe by now. True if something still waits.
    fn release(&mut self, barrier: &Barrier) -> bool {
        while self.list.front().is_some_and(|(_, change)| barrier.is_safe(*change)) {
            self.list.pop_front();
        }
        !self.list.is_empty()
    }
}

impl Node {
    /// What this connection says from now on tells of a change.
    pub(crate) fn hold_from(&mut self, conn: &mut Conn, from: u64, change: Change) {
        if !self.barrier.is_safe(change) {
            conn.holds.add(from, change);
            self.barrier.held.insert(conn.id);
        }
    }

    /// Output that a connection has got since this was called last tells of all that was written to the data set until
    /// now: it is the reply to a write, or to a read that saw one.
    pub(crate) fn hold_output(&mut self, conn: &mut Conn) {
        let end = conn.queued_until();
        let from = std::mem::replace(&mut conn.holds.looked_at, end);
        if end > from
            && let Some(written) = self.persistence.aof.promised()
        {
            self.hold_from(conn, from, Change(Record::AppendOnly, written));
            // A write is as safe as the slot that it was made in.
            let taken_over = self.cluster.as_ref().map_or(0, |cluster| cluster.taken_over());
            self.hold_from(conn, from, Change(Record::NodesOnDisk, taken_over));
        }
    }

    /// How much of a connection's output may leave now.
    pub(crate) fn free_output(&self, conn: &Conn) -> usize {
        match conn.holds.first(&self.barrier) {
            _ if conn.connecting => 0,
            Some(from) => (from.saturating_sub(conn.sent) as usize).min(conn.out.len()),
            None => conn.out.len(),
        }
    }

    /// Some of a connection's output waits for a file: it is not the end of what it has to say.
    pub fn holds_back(&self, id: ConnId) -> bool {
        self.conns.get(id).is_some_and(|conn| !conn.connecting && self.free_output(conn) < conn.out.len())
    }

    /// A record is safe up to this change: lets go what has waited for that.
    pub(crate) fn mark_safe(&mut self, Change(record, number): Change) {
        let safe = &mut self.barrier.safe[record as usize];
        *safe = number.max(*safe);
        for id in std::mem::take(&mut self.barrier.held) {
            // A connection that is gone waits for nothing; one that is taken out is looked at again when it is put back.
            let Some(conn) = self.conns.get_mut(id) else { continue };
            if conn.holds.release(&self.barrier) {
                self.barrier.held.insert(id);
            }
            self.queue_writer(id);
        }
    }

    /// The client hears this when the change is safe, or an error if the file cannot be written. Until then it waits, and
    /// so does all that it sends.
    pub(crate) fn answer_when_safe(
        &mut self,
        conn: &mut Conn,
        text: BytesMut,
        change: Change,
        args: Args<'_>,
    ) {
        self.blocking.block_until_done(conn, args);
        self.barrier.answers.push(Answer { conn: conn.id, text, change });
    }

    /// Gives the answers that have waited for changes up to this one; or this error, if the file could not be written.
    pub(crate) fn give_answers(&mut self, Change(record, number): Change, error: Option<&str>) {
        let is_due = |answer: &mut Answer| answer.change.0 == record && answer.change.1 <= number;
        let due: Vec<Answer> = self.barrier.answers.extract_if(.., is_due).collect();
        for answer in due {
            let Some(mut conn) = self.conns.take(answer.conn) else { continue };
            if self.unblock(&mut conn).is_some() {
                match error {
                    None => conn.out.extend_from_slice(&answer.text),
                    Some(text) => conn.encoder().error(text),
                }
            }
            self.finish(conn);
            self.blocking.resume(answer.conn);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// What can happen to a connection and to two files of different kinds.
    #[derive(Clone, Copy, Debug)]
    enum Step {
        /// A change is made, and told behind what was said before.
        Tell(Record),
        /// The same, but the two bytes said before tell of it, too: only now are they looked at.
        TellLate(Record),
        /// Something is said that tells of nothing.
        Chat,
        /// The oldest change that is not safe becomes so.
        Save(Record),
        /// The peer takes what may leave.
        Send,
    }

    use Record::{AppendOnly, NodesOnDisk};
    use Step::{Chat, Save, Send, Tell, TellLate};

    const STEPS: [Step; 7] = [
        Tell(AppendOnly),
        Tell(NodesOnDisk),
        TellLate(AppendOnly),
        Chat,
        Save(AppendOnly),
        Save(NodesOnDisk),
        Send,
    ];

    #[derive(Clone, Default)]
    struct Play {
        /// What each byte that was ever said tells of.
        said: Vec<Vec<Change>>,
        made: [u64; 4],
        safe: [u64; 4],
        holds: Vec<(u64, Change)>,
        sent: usize,
    }

    impl Play {
        /// As much of the barrier as has no connections.
        fn barrier(&self) -> (Barrier, Holds) {
            let mut holds = Holds::default();
            self.holds.iter().for_each(|(from, change)| holds.add(*from, *change));
            (Barrier { safe: self.safe, ..Barrier::default() }, holds)
        }

        fn take(&mut self, step: Step) {
            match step {
                Tell(record) | TellLate(record) => {
                    self.made[record as usize] += 1;
                    let change = Change(record, self.made[record as usize]);
                    let back = if matches!(step, TellLate(_)) { 2 } else { 0 };
                    let from = self.said.len().saturating_sub(back).max(self.sent);
                    self.said.push(Vec::new());
                    self.said[from..].iter_mut().for_each(|byte| byte.push(change));
                    self.holds.push((from as u64, change));
                }
                Chat => self.said.push(Vec::new()),
                Save(record) => {
                    let record = record as usize;
                    self.safe[record] = self.made[record].min(self.safe[record] + 1);
                }
                Send => self.sent = self.free(),
            }
        }

        fn free(&self) -> usize {
            let (barrier, mut holds) = self.barrier();
            let before = holds.first(&barrier);
            holds.release(&barrier);
            assert_eq!(holds.first(&barrier), before, "what is safe is forgotten, and nothing else");
            before.map_or(self.said.len(), |from| from as usize)
        }

        /// A crash now forgets every change that is not safe. Has a peer heard of one? And does anything wait in vain?
        fn check(&self, path: &[Step]) {
            let free = self.free();
            assert!(free >= self.sent, "what has left is called back: {path:?}");
            let is_safe = |Change(record, number): &Change| *number <= self.safe[*record as usize];
            let mut changes = self.said[..free].iter().flatten();
            assert!(changes.all(is_safe), "a crash would belie what was said: {path:?}");
            if let Some(changes) = self.said.get(free) {
                assert!(!changes.iter().all(is_safe), "waits for nothing: {path:?}");
            }
        }
    }

    fn play_on(play: &Play, path: &mut Vec<Step>, left: u32) -> u64 {
        play.check(path);
        if left == 0 {
            return 1;
        }
        STEPS
            .iter()
            .map(|step| {
                let mut next = play.clone();
                next.take(*step);
                path.push(*step);
                let plays = play_on(&next, path, left - 1);
                path.pop();
                plays
            })
            .sum()
    }

    #[test]
    fn a_crash_at_any_moment_belies_nothing_that_was_said() {
        assert_eq!(play_on(&Play::default(), &mut Vec::new(), 6), 7u64.pow(6));
    }
}

//! The durability barrier: output is held until the change that it reveals is durable.
//!
//! A crash must not undo anything that the node has sent, such as `OK` for a write, or its only vote in an
//! epoch. So output that depends on a change waits until the change is durable, and later output on the same
//! connection waits behind it.
//!
//! **Invariant: no byte leaves the node before the changes it depends on are durable.** One barrier serves
//! all files:
//!
//! - The code that writes a file numbers its changes, and reports progress with [`Node::mark_durable`].
//! - `hold_from` holds output that depends on a change. [`Node::hold_output`] does so automatically for
//!   writes to the data set.
//! - [`Node::answer_when_durable`] is for a reply that becomes an error if the file cannot be written. Its
//!   command blocks the node. [`Node::hold_reply`] does the same for a client whose next commands may run.
//!
//! The test below tries every order of events, and checks after each step that a crash would be safe.

use std::collections::{BTreeSet, VecDeque};
use std::ops::Range;

use bytes::BytesMut;

use crate::effect::ConnId;
use crate::host::Node;
use crate::host::conn::{Conn, Replies};

/// A file, together with the level of durability that is required of it.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Record {
    /// The append-only file. Changes are counted in bytes, and `appendfsync` decides when they are durable.
    AppendOnly,
    /// `nodes.conf` after `write(2)`: it survives a process crash.
    Nodes,
    /// `nodes.conf` after `fsync`: it survives a power failure.
    NodesOnDisk,
    /// A sentinel's configuration file after `fsync`.
    Sentinel,
    /// The RDB file that `FLUSHALL` saves. Changes are numbered by their `FileId`. A failed save releases the
    /// output too, because Redis ignores that failure.
    Flushall,
}

/// A numbered change to a record. When it is durable, so are all earlier changes.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Change(pub(crate) Record, pub(crate) u64);

/// The last durable change of each record, and the output that waits for later changes.
#[derive(Default)]
pub(crate) struct Barrier {
    durable: [u64; 5],
    /// Connections with held output.
    held: BTreeSet<ConnId>,
    answers: Vec<Answer>,
    /// In the order in which they were written.
    replies: Vec<HeldReply>,
}

/// A reply that is held in its connection's buffer, and must be replaced if the file cannot be written.
struct HeldReply {
    conn: ConnId,
    positions: Range<u64>,
    change: Change,
}

/// A reply that is held outside its connection's buffer.
struct Answer {
    conn: ConnId,
    text: BytesMut,
    change: Change,
}

impl Barrier {
    /// Is this change durable?
    pub(crate) fn is_durable(&self, Change(record, number): Change) -> bool {
        number <= self.durable[record as usize]
    }

    /// Holds the connection's output from position `from` until the change is durable.
    pub(crate) fn hold_from(&mut self, conn: &mut Conn, from: u64, change: Change) {
        if !self.is_durable(change) {
            conn.holds.add(from, change);
            self.held.insert(conn.id);
        }
    }

    /// How many bytes of a connection's output may be sent now.
    pub(crate) fn free_output(&self, conn: &Conn) -> usize {
        match conn.holds.first(self) {
            _ if conn.connecting => 0,
            Some(from) => (from.saturating_sub(conn.sent) as usize).min(conn.out.len()),
            None => conn.out.len(),
        }
    }

    /// Is any output of this connection held?
    pub(crate) fn holds(&self, conn: ConnId) -> bool {
        self.held.contains(&conn)
    }
}

/// The held parts of a connection's output.
#[derive(Default, Debug)]
pub(crate) struct Holds {
    /// Each change with the position of the first byte that depends on it, ordered by position.
    list: VecDeque<(u64, Change)>,
    /// Output up to this position has been checked for dependencies on data writes.
    checked_until: u64,
}

impl Holds {
    /// Records that output from position `from` depends on a change.
    fn add(&mut self, from: u64, change: Change) {
        let index = self.list.iter().rposition(|(before, _)| *before <= from).map_or(0, |index| index + 1);
        // No new entry is needed if the preceding output already waits for the same change.
        if index.checked_sub(1).is_none_or(|before| self.list[before].1 != change) {
            self.list.insert(index, (from, change));
        }
    }

    /// The position of the first byte that must not be sent yet.
    fn first(&self, barrier: &Barrier) -> Option<u64> {
        self.list.iter().find(|(_, change)| !barrier.is_durable(*change)).map(|(from, _)| *from)
    }

    /// Drops the entries that are now durable. Returns true if any remain.
    fn release(&mut self, barrier: &Barrier) -> bool {
        while self.list.front().is_some_and(|(_, change)| barrier.is_durable(*change)) {
            self.list.pop_front();
        }
        !self.list.is_empty()
    }
}

impl Node {
    /// Holds new output until all data writes so far are durable. That output may be the reply to a write, or
    /// to a read that saw the write.
    pub(crate) fn hold_output(&mut self, conn: &mut Conn) {
        let end = conn.queued_until();
        let from = std::mem::replace(&mut conn.holds.checked_until, end);
        if end > from
            && let Some(written) = self.persistence.aof.durability_target()
        {
            self.barrier.hold_from(conn, from, Change(Record::AppendOnly, written));
            // A write is only durable if our ownership of its slot is durable too.
            let taken_over = self.cluster.as_ref().map_or(0, |cluster| cluster.taken_over());
            self.barrier.hold_from(conn, from, Change(Record::NodesOnDisk, taken_over));
        }
        if end > from
            && let Some(file) = self.persistence.pending_flushall()
        {
            self.barrier.hold_from(conn, from, Change(Record::Flushall, file.0));
        }
    }

    /// Is some of this connection's output waiting to become durable? If so, more output will follow.
    pub fn holds_back(&self, id: ConnId) -> bool {
        let waits =
            |conn: &Conn| self.barrier.free_output(conn) < conn.out.len() || self.blocked.is_blocked_by(id);
        self.conns.get(id).is_some_and(|conn| !conn.connecting && waits(conn))
    }

    /// Marks a record as durable up to this change, and releases the output that waited for it.
    pub(crate) fn mark_durable(&mut self, Change(record, number): Change) {
        let durable = &mut self.barrier.durable[record as usize];
        *durable = number.max(*durable);
        self.barrier.replies.retain(|reply| reply.change.0 != record || reply.change.1 > number);
        for id in std::mem::take(&mut self.barrier.held) {
            // Skip closed connections. A connection that `with_conn` has taken out is checked on its return.
            let Some(conn) = self.conns.get_mut(id) else { continue };
            if conn.holds.release(&self.barrier) {
                self.barrier.held.insert(id);
            }
            self.queue_writer(id);
        }
    }

    /// Replies with `text`, and holds it until the change is durable. The client's next commands run
    /// meanwhile, so one write can cover a whole pipeline.
    pub(crate) fn hold_reply(&mut self, conn: &mut Conn, text: &[u8], change: Change) {
        if conn.replies != Replies::On {
            return;
        }
        let from = conn.queued_until();
        conn.out.extend_from_slice(text);
        self.barrier.hold_from(conn, from, change);
        self.barrier.replies.push(HeldReply { conn: conn.id, positions: from..conn.queued_until(), change });
    }

    /// Replaces each reply that [`hold_reply`](Self::hold_reply) holds for this record with an error. Call
    /// this after a failed write, before the output is released.
    pub(crate) fn fail_held_replies(&mut self, record: Record, error: &str) {
        let error = format!("-{error}\r\n");
        let failed: Vec<HeldReply> =
            self.barrier.replies.extract_if(.., |reply| reply.change.0 == record).collect();

        // A replacement moves all later output, so begin with the last one.
        for HeldReply { conn, positions, .. } in failed.into_iter().rev() {
            self.with_conn(conn, |_, conn| {
                let index = |position: u64| (position - conn.sent) as usize;
                conn.out.replace(index(positions.start)..index(positions.end), error.as_bytes());
            });
        }
    }

    /// Sends `text` to the client that blocks the node when the change is durable. If the file cannot be
    /// written, the client gets an error instead.
    pub(crate) fn answer_when_durable(&mut self, conn: ConnId, text: BytesMut, change: Change) {
        self.barrier.answers.push(Answer { conn, text, change });
    }

    /// Sends the replies that waited for changes up to this one, or `error` if the write failed.
    pub(crate) fn send_held_answers(&mut self, Change(record, number): Change, error: Option<&str>) {
        let is_due = |answer: &mut Answer| answer.change.0 == record && answer.change.1 <= number;
        let due: Vec<Answer> = self.barrier.answers.extract_if(.., is_due).collect();
        for answer in due {
            let text = error.map_or(answer.text, |error| format!("-{error}\r\n").as_str().into());
            if self.blocked.is_blocked_by(answer.conn) {
                self.unblock_node_with(text);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// An event for one connection and two different files.
    #[derive(Clone, Copy, Debug)]
    enum Step {
        /// A change is made, and a byte that depends on it is appended to the output.
        Write(Record),
        /// Like `Write`, but the two preceding bytes turn out to depend on the change too.
        WriteLate(Record),
        /// A byte that depends on nothing is appended.
        Unrelated,
        /// The oldest pending change becomes durable.
        Save(Record),
        /// All bytes that are not held are sent.
        Send,
    }

    use Record::{AppendOnly, NodesOnDisk};
    use Step::{Save, Send, Unrelated, Write, WriteLate};

    const STEPS: [Step; 7] = [
        Write(AppendOnly),
        Write(NodesOnDisk),
        WriteLate(AppendOnly),
        Unrelated,
        Save(AppendOnly),
        Save(NodesOnDisk),
        Send,
    ];

    #[derive(Clone, Default)]
    struct Model {
        /// For each byte of output, the changes that it depends on.
        output: Vec<Vec<Change>>,
        made: [u64; 5],
        durable: [u64; 5],
        holds: Vec<(u64, Change)>,
        sent: usize,
    }

    impl Model {
        /// Builds the barrier and the holds for the current state.
        fn barrier(&self) -> (Barrier, Holds) {
            let mut holds = Holds::default();
            self.holds.iter().for_each(|(from, change)| holds.add(*from, *change));
            (Barrier { durable: self.durable, ..Barrier::default() }, holds)
        }

        fn take(&mut self, step: Step) {
            match step {
                Write(record) | WriteLate(record) => {
                    self.made[record as usize] += 1;
                    let change = Change(record, self.made[record as usize]);
                    let back = if matches!(step, WriteLate(_)) { 2 } else { 0 };
                    let from = self.output.len().saturating_sub(back).max(self.sent);
                    self.output.push(Vec::new());
                    self.output[from..].iter_mut().for_each(|byte| byte.push(change));
                    self.holds.push((from as u64, change));
                }
                Unrelated => self.output.push(Vec::new()),
                Save(record) => {
                    let record = record as usize;
                    self.durable[record] = self.made[record].min(self.durable[record] + 1);
                }
                Send => self.sent = self.free(),
            }
        }

        fn free(&self) -> usize {
            let (barrier, mut holds) = self.barrier();
            let before = holds.first(&barrier);
            holds.release(&barrier);
            assert_eq!(holds.first(&barrier), before, "only durable entries may be dropped");
            before.map_or(self.output.len(), |from| from as usize)
        }

        /// Checks that no released byte depends on a change that a crash would lose, and that nothing is held
        /// needlessly.
        fn check(&self, path: &[Step]) {
            let free = self.free();
            assert!(free >= self.sent, "a byte that was sent is held again: {path:?}");
            let is_durable = |Change(record, number): &Change| *number <= self.durable[*record as usize];
            let mut changes = self.output[..free].iter().flatten();
            assert!(changes.all(is_durable), "a released byte is not durable: {path:?}");
            if let Some(changes) = self.output.get(free) {
                assert!(!changes.iter().all(is_durable), "a byte is held needlessly: {path:?}");
            }
        }
    }

    fn explore(model: &Model, path: &mut Vec<Step>, left: u32) -> u64 {
        model.check(path);
        if left == 0 {
            return 1;
        }
        STEPS
            .iter()
            .map(|step| {
                let mut next = model.clone();
                next.take(*step);
                path.push(*step);
                let runs = explore(&next, path, left - 1);
                path.pop();
                runs
            })
            .sum()
    }

    #[test]
    fn no_reply_is_sent_before_it_is_durable() {
        assert_eq!(explore(&Model::default(), &mut Vec::new(), 6), 7u64.pow(6));
    }
}

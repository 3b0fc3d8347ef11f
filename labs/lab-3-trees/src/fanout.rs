//! Fan-out: one log of the stream, and many readers.
//!
//! The stream is written once, into one log. A replica is only a *cursor* in it: how much of the stream it has been
//! sent. Ten replicas at ten different places cost ten numbers. The price is that the log must keep everything that
//! the slowest of them still needs.
//!
//! Redis has done the same since 7.0 (`feedReplicationBuffer` in `replication.c`): each replica and the backlog point
//! into one list of blocks. Before that, each replica had a buffer of its own.

use std::collections::BTreeMap;

use bytes::Bytes;
use core_types::{Offset, StreamLog};

// ANCHOR: fanout
/// The cursors of all replicas. `K` names a replica, for example by the
/// number of its connection.
#[derive(Clone, Debug)]
pub struct Fanout<K> {
    /// How many bytes of the stream each replica has been sent. It still
    /// needs every byte after them.
    cursors: BTreeMap<K, Offset>,
}
// ANCHOR_END: fanout

impl<K: Ord + Copy> Fanout<K> {
    /// No replica is attached.
    pub fn new() -> Fanout<K> {
        Fanout { cursors: BTreeMap::new() }
    }

    /// `replica` needs every byte after `at`: the offset of its snapshot, or the one from which it continues. The
    /// cursor counts from now on, even if nothing can be sent before the snapshot is complete.
    pub fn attach(&mut self, replica: K, at: Offset) {
        self.cursors.insert(replica, at);
    }

    /// `replica` has disconnected.
    pub fn detach(&mut self, replica: K) {
        self.cursors.remove(&replica);
    }

    /// How many bytes of the stream `replica` has been sent. `None`: it is not attached.
    pub fn at(&self, replica: K) -> Option<Offset> {
        self.cursors.get(&replica).copied()
    }

    /// How many replicas are attached.
    pub fn len(&self) -> usize {
        self.cursors.len()
    }

    /// True if no replica is attached.
    pub fn is_empty(&self) -> bool {
        self.cursors.is_empty()
    }

    /// How many bytes `replica` has not been sent yet, of a stream that has `end` bytes. A replica that is not
    /// attached is not behind.
    pub fn behind(&self, replica: K, end: Offset) -> u64 {
        // <exercise 3.1 behind>
        todo!("lab 3.1: What the log must keep")
        // </exercise>
    }

    /// The log must keep every byte after this offset, because a replica still needs it. `None`: no replica is
    /// attached, so the log has to keep nothing for them.
    pub fn needed(&self) -> Option<Offset> {
        // <exercise 3.1 needed>
        todo!("lab 3.1: What the log must keep")
        // </exercise>
    }

    /// Sends `replica` as much of `log` as it lacks and as fits into `room` bytes, by appending it to `out`.
    /// Returns how many bytes that were. Over all calls, a replica gets each byte once, in order.
    ///
    /// - What is appended are handles to the log's own memory, never copies.
    /// - `out` may already contain pieces. They stay.
    /// - A replica that is not attached gets nothing. Neither does one that needs bytes which the log has
    ///   dropped: for these, [`StreamLog::read`] returns an empty piece.
    pub fn take(&mut self, replica: K, log: &impl StreamLog, room: usize, out: &mut Vec<Bytes>) -> usize {
        // <exercise 3.2>
        todo!("lab 3.2: Who is sent what next")
        // </exercise>
    }
}

impl<K: Ord + Copy> Default for Fanout<K> {
    fn default() -> Fanout<K> {
        Fanout::new()
    }
}

//! The shared log, and the end of a turn.
//!
//! A *turn* is one event of the host, or several in a row. During a turn, writes gather in a buffer. At its end the buffer goes
//! to the log, the replicas get what their connections can take, and the log drops what no replica needs. So the writes of a
//! hundred clients in one turn cost each replica one write to its socket.

use bytes::{Bytes, BytesMut};
use core_types::{Args, ArgsBuf, ReplId};

use super::{Context, Output, Replication};
use crate::layers::offsets::{Backlog, Holder, Life, backlog_life};
use crate::layers::trees::{Own, may_add};

/// What is to be done at the end of the turn.
#[derive(Default)]
pub(super) struct Turn {
    /// Replicas can be handed something, or the log can drop something.
    pub(super) feed: bool,
    /// The replicas should be asked how far they are.
    pub(super) ask: bool,
    /// A replica has acknowledged, or is gone: what waits for it is checked again.
    pub(super) acked: bool,
    /// A replica waits for a snapshot.
    pub(super) snapshot: bool,
    /// The part of our master's stream that a pause has held back can be applied.
    pub(super) resume: bool,
}

impl Turn {
    #[inline]
    pub(super) fn is_over(&self) -> bool {
        !(self.feed || self.ask || self.acked || self.snapshot || self.resume)
    }
}

/// So much memory may the buffer of the stream keep when it is empty, in bytes.
const KEEP: usize = 1024 * 1024;

impl Replication {
    /// A master's writes go into a stream, if a replica could ask for it. A replica's stream comes from its master.
    #[inline]
    pub fn is_feeding(&self) -> bool {
        self.log.is_some() && may_add(&self.role, Own::Write)
    }

    /// The host has run a write in this database. It goes into the stream, if this node feeds one.
    #[inline]
    pub fn append(&mut self, db: usize, command: Args<'_>) {
        if self.is_feeding() {
            self.writer.append(Some(db), command, &mut self.stream);
        }
    }

    /// Adds a command of replication's own, which needs no database.
    pub(super) fn append_own(&mut self, words: &[&str]) {
        self.writer.append(None, ArgsBuf::from_parts(words).as_args(), &mut self.stream);
    }

    /// [`Context::end_turn`] has something to do.
    #[inline]
    pub fn wants_turn(&self) -> bool {
        !self.stream.is_empty() || !self.turn.is_over()
    }

    /// A pause is over. Meanwhile replicas could not be asked, and our master's stream has waited.
    pub fn pause_ended(&mut self) {
        self.turn.ask |= !self.waiting.is_empty();
        self.turn.resume |= self.link_is_online();
    }

    /// Hands what the stream has grown by to the log.
    pub(super) fn flush_stream(&mut self) {
        if self.stream.is_empty() {
            return;
        }
        if let Some(log) = &mut self.log {
            log.append(&self.stream);
        }
        self.stream.clear();
        if self.stream.capacity() > KEEP {
            self.stream = BytesMut::new();
        }
        self.turn.feed = true;
    }

    pub(super) fn trim_log(&mut self) {
        let needed = self.fanout.needed();
        if let Some(log) = &mut self.log {
            log.trim(needed);
        }
    }
}

impl Context<'_> {
    /// Does the next thing that is due at the end of a turn. The host carries out the outputs, which may leave more to do, and
    /// calls this again while [`Replication::wants_turn`].
    pub fn end_turn(&mut self) {
        use std::mem::take;
        if take(&mut self.replication.turn.resume) {
            return self.ask(Output::Apply(Bytes::new()));
        }
        if take(&mut self.replication.turn.snapshot) {
            return self.start_due_snapshot();
        }
        if take(&mut self.replication.turn.ask) {
            self.ask_for_acks();
        }
        self.replication.flush_stream();
        if take(&mut self.replication.turn.acked) {
            self.advance_failover();
            self.answer_waits();
            self.ask(Output::AcksChanged);
        } else if take(&mut self.replication.turn.feed) {
            self.feed_replicas();
            self.replication.trim_log();
        }
    }

    /// Puts `REPLCONF GETACK` into the stream: once, however many clients wait for acknowledgements. Not while writes are
    /// paused: it would move the offset that a failover waits for.
    fn ask_for_acks(&mut self) {
        let replication = &mut *self.replication;
        let may = may_add(&replication.role, Own::GetAck) && replication.log.is_some();
        if may && !self.activity.is_paused && !replication.replicas.is_empty() {
            replication.append_own(&["REPLCONF", "GETACK", "*"]);
        }
    }

    /// `CONFIG SET` has run. The link uses new passwords, ports and timeouts from its next attempt on.
    pub fn configure(&mut self) {
        let config = self.link_config();
        if let Some(upstream) = &mut self.replication.upstream {
            upstream.link.set_config(config);
        }
        if let Some(log) = &mut self.replication.log {
            log.set_size(self.config.repl_backlog_size);
            self.replication.turn.feed = true;
        }
    }

    /// Begins, keeps or drops the backlog as the layer decides.
    pub(super) fn look_after_backlog(&mut self) {
        let replication = &mut *self.replication;
        let holder = Holder {
            backlog: replication.log.is_some(),
            follows: replication.upstream.as_ref().is_some_and(|upstream| upstream.holds_history()),
            replicas: replication.replicas.len(),
            alone_since: replication.alone_since,
        };
        if replication.is_replica() && !holder.follows {
            // Its data belong to no history yet.
            return;
        }
        let ttl = self.config.repl_backlog_ttl;
        match backlog_life(self.now, ttl, &holder, &replication.history, || ReplId::random(self.rng)) {
            Life::AsItIs => {}
            Life::Begin(history) => {
                replication.flush_stream();
                replication.log = Some(Backlog::new(self.config.repl_backlog_size, replication.offset()));
                if std::mem::replace(&mut replication.history, history) != history {
                    let (id, none) = (history.id, "0".repeat(40));
                    self.notice(format!(
                        "Replication backlog created, my new replication IDs are '{id}' and '{none}'"
                    ));
                }
            }
            Life::Forget(history) => {
                replication.flush_stream();
                replication.history = history;
                replication.log = None;
                let seconds = ttl.as_secs();
                self.notice(format!(
                    "Replication backlog freed after {seconds} seconds without connected replicas."
                ));
            }
        }
    }
}

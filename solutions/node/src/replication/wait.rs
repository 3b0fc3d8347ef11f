//! What waits for acknowledgements: `WAIT`, the write gate, and a master that is about to end.

use core_types::{Millis, Offset};

use super::{Context, Output, Replica, Replication};
use crate::config::Config;
use crate::effect::ConnId;
use crate::layers::offsets::{Moment, Wait, WaitStep, WriteGate, may_write, wait_step};

impl Replication {
    /// How many replicas have acknowledged the stream up to `offset`.
    pub fn replicas_at(&self, offset: Offset) -> usize {
        self.acks.count(offset)
    }

    /// This client's `WAIT` has ended without [`Output::AnswerWait`]: it has timed out, or the client is gone.
    pub fn stop_waiting(&mut self, client: ConnId) {
        self.waiting.retain(|(id, _)| *id != client);
    }

    /// Why clients of a master may not write for lack of replicas.
    #[inline]
    pub fn write_refusal(&self, now: Millis, config: &Config) -> Option<String> {
        if config.min_replicas_to_write == 0 || self.is_replica() {
            return None;
        }
        let gate = WriteGate { replicas: config.min_replicas_to_write, max_lag: config.min_replicas_max_lag };
        may_write(&gate, self.acks.good(now, gate.max_lag)).err().map(|refusal| refusal.to_string())
    }

    /// True if a replica that wants the stream has not acknowledged all of it.
    pub fn has_lagging_replicas(&self) -> bool {
        self.lagging().next().is_some()
    }

    fn lagging(&self) -> impl Iterator<Item = &Replica> {
        let lags = |replica: &&Replica| self.acked(replica) != self.offset();
        self.replicas.iter().filter(|replica| !replica.client.hello.rdb_only).filter(lags)
    }

    /// A replica that takes its first snapshot has acknowledged nothing: it stands at 0.
    pub(super) fn acked(&self, replica: &Replica) -> Offset {
        self.acks.acked(replica.conn()).unwrap_or_default()
    }
}

impl Context<'_> {
    /// `WAIT`: the answer, or `None` if the client has to wait for it.
    pub fn wait(&mut self, client: ConnId, wait: Wait) -> Option<usize> {
        // A transaction cannot be interrupted.
        let moment = Moment::Called { may_block: !self.activity.in_transaction };
        let step = wait_step(self.now, &wait, moment, &self.replication.acks);
        if let WaitStep::Answer(count) = step {
            return Some(count);
        }
        self.replication.turn.ask |= step == WaitStep::Ask;
        self.replication.waiting.push((client, wait));
        None
    }

    /// Something may have changed for the clients that wait.
    pub(super) fn answer_waits(&mut self) {
        let Replication { waiting, acks, turn, outputs, .. } = &mut *self.replication;
        waiting.retain(|(client, wait)| match wait_step(self.now, wait, Moment::Waiting, acks) {
            WaitStep::Answer(count) => {
                outputs.push(Output::AnswerWait(*client, count));
                false
            }
            step => {
                turn.ask |= step == WaitStep::Ask;
                true
            }
        });
    }

    /// The host is about to end: the log says which replicas have not caught up.
    pub fn report_lagging_replicas(&mut self) {
        let replication = &*self.replication;
        let line = |replica: &Replica| {
            let (name, state) = (replica.client.name(), replica.state_word());
            let behind = replication.offset().since(replication.acked(replica));
            let lag = replication.acks.lag(self.now, replica.conn()).unwrap_or(0);
            format!(
                "Lagging replica {name} reported offset {behind} behind master, lag={lag}, state={state}."
            )
        };
        let lagging: Vec<String> = replication.lagging().map(line).collect();
        let (all, in_sync) = (replication.replicas.len(), replication.replicas.len() - lagging.len());
        lagging.into_iter().for_each(|line| self.warn(line));
        self.notice(format!("{in_sync} of {all} replicas are in sync when shutting down."));
    }
}

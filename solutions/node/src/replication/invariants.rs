//! The invariants that must hold after every event.

use core_types::Broken;

use super::Replication;
use crate::layers::offsets::{BLOCK, Backlog};
use crate::layers::one_replica::Phase;

impl Replication {
    /// Checks the replication invariants. The simulator calls this.
    ///
    /// # Errors
    /// The first invariant that does not hold.
    pub fn check_invariants(&self) -> Result<(), Broken> {
        if self.is_replica() != self.upstream.is_some() {
            return Err(Broken::new(
                "a node has a link exactly if it is a replica",
                format!("role {:?}, link {}", self.role, self.upstream.is_some()),
            ));
        }
        match &self.log {
            Some(log) => self.check_log(log)?,
            None if self.fanout.is_empty() => {}
            None => {
                return Err(Broken::new(
                    "nobody reads a log that is not there",
                    format!("{:?}", self.fanout),
                ));
            }
        }
        for replica in &self.replicas {
            let (id, phase) = (replica.conn(), replica.attachment.phase());
            if (phase == Phase::WaitSnapshot) == self.fanout.at(id).is_some()
                && !replica.client.hello.rdb_only
            {
                return Err(Broken::new(
                    "a replica reads the log from its snapshot's start on",
                    format!("{id:?} is in phase {phase:?}, cursor {:?}", self.fanout.at(id)),
                ));
            }
        }
        let (cursors, online, attached) = (self.fanout.len(), self.acks.online(), self.replicas.len());
        if cursors > attached || online > attached {
            return Err(Broken::new(
                "only an attached replica has a cursor, or counts among those that acknowledge",
                format!("{cursors} cursors, {online} online, {attached} attached"),
            ));
        }
        Ok(())
    }

    fn check_log(&self, log: &Backlog) -> Result<(), Broken> {
        let (written, applied) = (log.end().plus(self.stream.len()), self.offset());
        if written != applied {
            return Err(Broken::new(
                "the log ends where this node stands",
                format!("it ends at {written}, the node stands at {applied}"),
            ));
        }
        for id in self.replicas() {
            if let Some(at) = self.fanout.at(id)
                && (at < log.start() || at > log.end())
            {
                return Err(Broken::new(
                    "every cursor is inside the log",
                    format!("{id:?} stands at {at}, the log has {} to {}", log.start(), log.end()),
                ));
            }
        }
        // Unneeded blocks are dropped only at the end of the turn.
        let spare = log.start().plus(2 * BLOCK);
        let read = self.fanout.needed().is_none_or(|needed| needed >= spare);
        if read && log.len() >= log.size() + 3 * BLOCK && self.turn.is_over() {
            return Err(Broken::new(
                "the log keeps what it was told to keep and what is still to be read",
                format!("{} bytes, told {}, needed {:?}", log.len(), log.size(), self.fanout.needed()),
            ));
        }
        Ok(())
    }
}

//! Whether `SAVE`, `BGSAVE` and `BGREWRITEAOF` start now, are scheduled, or are rejected.

use keyspace::ErrorReply;

use super::machine::Context;
use super::snapshot_job::Purpose;
use crate::effect::ConnId;

const IN_PROGRESS: &str = "ERR Background save already in progress";

/// What Redis's child process would be writing now.
#[derive(PartialEq, Eq)]
enum Child {
    /// `dump.rdb`, or a snapshot for replicas.
    Rdb,
    /// The base of the append-only file.
    Aof,
}

impl Context<'_> {
    fn child(&self) -> Option<Child> {
        // `SAVE` does not count: Redis runs it without a child process, and blocks all clients meanwhile.
        let job = self.persistence.job.as_ref().filter(|_| self.persistence.savers.is_empty())?;
        Some(if job.purpose() == Some(Purpose::Base) { Child::Aof } else { Child::Rdb })
    }

    /// `SAVE`. Unless it is rejected, the client gets its reply when the save ends.
    pub(crate) fn save(&mut self, client: ConnId) -> Result<(), ErrorReply> {
        if self.child() == Some(Child::Rdb) {
            return Err(IN_PROGRESS.into());
        }
        if self.persistence.job.is_some() {
            self.persistence.next_savers.push(client);
        } else {
            self.begin_save();
            self.persistence.savers.push(client);
        }
        Ok(())
    }

    /// `BGSAVE [SCHEDULE]`. Returns the status reply.
    pub(crate) fn bgsave(&mut self, schedule: bool) -> Result<&'static str, ErrorReply> {
        match self.child() {
            Some(Child::Rdb) => Err(IN_PROGRESS.into()),
            // A snapshot must not contain half a transaction.
            child if (child.is_some() && schedule) || self.host.in_transaction => {
                self.persistence.save_scheduled = true;
                Ok("Background saving scheduled")
            }
            Some(Child::Aof) => {
                Err("ERR Another child process is active (AOF?): can't BGSAVE right now. Use \
                BGSAVE SCHEDULE in order to schedule a BGSAVE whenever possible."
                    .into())
            }
            None => {
                match self.persistence.job {
                    Some(_) => self.persistence.save_scheduled = true,
                    None => self.begin_save(),
                }
                Ok("Background saving started")
            }
        }
    }

    /// `BGREWRITEAOF`. Returns the status reply.
    pub(crate) fn bgrewriteaof(&mut self) -> Result<&'static str, ErrorReply> {
        let child = self.child();
        if child == Some(Child::Aof) {
            return Err("ERR Background append only file rewriting already in progress".into());
        }
        let later = child.is_some() || self.host.in_transaction || !self.persistence.aof.may_rewrite();
        self.begin_rewrite();
        Ok(match later {
            true => "Background append only file rewriting scheduled",
            false => "Background append only file rewriting started",
        })
    }
}

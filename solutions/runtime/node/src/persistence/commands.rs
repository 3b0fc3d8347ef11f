//! Whether `SAVE`, `BGSAVE` and `BGREWRITEAOF` start now, are scheduled, or are rejected.

use keyspace::ErrorReply;

use super::ForegroundSave;
use super::machine::Context;
use super::snapshot_job::Purpose;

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
        let job = self.persistence.job.as_ref()?;
        Some(if job.purpose() == Some(Purpose::Base) { Child::Aof } else { Child::Rdb })
    }

    /// `SAVE`. Unless it is rejected, the node must block until the save ends.
    pub(crate) fn save(&mut self) -> Result<(), ErrorReply> {
        match self.child() {
            Some(Child::Rdb) => return Err(IN_PROGRESS.into()),
            Some(Child::Aof) => self.persistence.foreground = Some(ForegroundSave::WaitingForRewrite),
            None => self.begin_foreground_save(ForegroundSave::Save),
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
                self.begin_save();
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

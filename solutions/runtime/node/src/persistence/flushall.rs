//! The save after `FLUSHALL`.
//!
//! With save points, `FLUSHALL` replaces the RDB file at once, because otherwise a crash would bring the
//! deleted keys back. The data set is empty at that moment, so the file is encoded in one step, and holds
//! none of the writes that follow.
//!
//! Until the file is durable, the host holds all new output, such as the command's reply, a replica's ACK, or
//! the stream to its own replicas. It also blocks the node, after the rest of any transaction.

use keyspace::rdb;

use super::Persistence;
use super::machine::{Context, Output};
use super::snapshot_job::Purpose;
use crate::effect::{FileEvent, FileId};

/// An RDB file that `FLUSHALL` has written, and that is not durable yet.
pub(super) struct FlushallSave {
    file: FileId,
    /// The data set's change count at the `FLUSHALL`.
    changes: u64,
}

impl Persistence {
    /// The file of the latest `FLUSHALL`, while it is being saved. The disk works in order, so the files of
    /// earlier ones end first.
    #[inline]
    pub(crate) fn pending_flushall(&self) -> Option<FileId> {
        self.flushall_saves.last().map(|save| save.file)
    }
}

impl Context<'_> {
    /// Handles a `FLUSHALL` that has just run.
    pub(crate) fn save_emptied(&mut self) {
        // A save that is still running would overwrite our file with the old data.
        if self.persistence.writes(Purpose::Save) {
            self.abandon_job();
        }

        if self.persistence.has_files && !self.config.save.is_empty() {
            let mut bytes = Vec::new();
            rdb::save(self.keyspace, &self.aux(false), &mut bytes);
            let file = self.replace_file(self.config.dbfilename.clone(), bytes.into());
            self.persistence.flushall_saves.push(FlushallSave { file, changes: self.persistence.changes });
        }
    }

    /// Handles an event of a file that `FLUSHALL` has written. Returns false if it is for another file.
    pub(super) fn flushall_event(&mut self, file: FileId, event: &FileEvent<'_>) -> bool {
        let Some(index) = self.persistence.flushall_saves.iter().position(|save| save.file == file) else {
            return false;
        };
        match event {
            FileEvent::Committed => {
                self.persistence.saves += 1;
                self.record_save(self.persistence.flushall_saves[index].changes);
            }
            // As in Redis, the command still succeeds, because the keys are gone.
            FileEvent::Failed(why) => self.log_save_error(Purpose::Save, why),
            _ => return true,
        }
        self.persistence.flushall_saves.remove(index);
        self.emit(Output::FlushallSaveEnded(file));
        true
    }
}

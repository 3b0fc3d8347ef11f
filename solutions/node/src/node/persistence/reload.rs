//! `DEBUG RELOAD`: saves the data set to the RDB file and loads it back.
//!
//! The file is serialized in one step, so it is a consistent snapshot. Until it is loaded again, clients get
//! `-LOADING`, because their writes would be lost. If the file cannot be written or read, the data is
//! unchanged (Redis ends up empty).
//!
//! A replica cannot pause its master's stream. It writes the file, but loads the same bytes from memory.

use core_types::LogLevel;
use keyspace::rdb;

use super::loading::Loading;
use crate::effect::{ConnId, FileEvent, FileId};
use crate::node::Node;
use crate::reply::ReplyExt;

/// A reload in progress.
pub(super) struct Reload {
    client: ConnId,
    /// The file that is still being written.
    pub(super) saving: Option<FileId>,
    /// Keep the existing keys.
    merge: bool,
    /// The reload has failed with this reply. The rest of the file is ignored.
    broken: Option<String>,
}

const NOT_LOADED: &str = "ERR Error trying to load the RDB dump";

impl Node {
    /// Begins it. False if it is done already, with the reply to give.
    pub(crate) fn begin_reload(
        &mut self,
        client: ConnId,
        save: bool,
        merge: bool,
    ) -> Option<Result<(), String>> {
        // A snapshot in progress walks the old data; it could not be finished.
        self.abandon_job();
        let name = self.config.dbfilename.clone();
        let mut bytes = Vec::new();
        let mut saving = None;
        let replica = self.replication.is_replica();
        if save || replica {
            rdb::save(&self.keyspace, &self.aux(false), &mut bytes);
        }
        if save {
            let file = self.persistence.new_file();
            self.replace_file(file, &name, bytes.clone().into());
            saving = Some(file);
        }
        if replica {
            let mut loader = self.loader();
            let loaded = loader.feed(&bytes).and_then(|()| loader.finish());
            return Some(self.take_reloaded(loaded, merge));
        }
        self.begin_loading_rdb(name, Reload { client, saving, merge, broken: None });
        None
    }

    /// Handles the result of writing the file that will be reloaded.
    pub(super) fn reload_saved(&mut self, event: &FileEvent<'_>) {
        let Some(reload) = self.persistence.loading.as_mut().and_then(|loading| loading.reload.as_mut())
        else {
            return;
        };
        match event {
            FileEvent::Committed => {
                reload.saving = None;
                self.persistence.last_save = self.now;
                self.persistence.dirty_at_save = self.persistence.changes;
            }
            FileEvent::Failed(why) => {
                (reload.saving, reload.broken) = (None, Some("ERR".into()));
                self.warn(format!("Write error saving DB on disk: {why}"));
            }
            _ => {}
        }
    }

    /// Handles an event of the file that is being reloaded.
    pub(super) fn reload_event(&mut self, mut loading: Box<Loading>, event: FileEvent<'_>) {
        let Some(mut reload) = loading.reload.take() else { return };
        let ends = matches!(event, FileEvent::End | FileEvent::Missing | FileEvent::Failed(_));
        let outcome = match event {
            _ if reload.broken.is_some() => Ok(()),
            FileEvent::Piece(bytes) => self.load_piece(&mut loading, bytes),
            FileEvent::End => loading.take_loader().map_or(Ok(()), |loader| {
                let loaded = loader.finish();
                self.take_reloaded(loaded, reload.merge)
            }),
            FileEvent::Missing => Err("No such file or directory".into()),
            FileEvent::Failed(why) => Err(why),
            FileEvent::Written(_) | FileEvent::Synced | FileEvent::Committed => Ok(()),
        };
        if let Err(why) = outcome {
            self.log(LogLevel::Warning, format!("DEBUG RELOAD: {why}"));
            reload.broken = Some(NOT_LOADED.into());
        }
        if !ends {
            loading.reload = Some(reload);
            self.persistence.loading = Some(loading);
            return;
        }
        self.answer_waiting(reload.client, |reply| reply.done(reload.broken.map_or(Ok(()), Err)));
    }

    fn take_reloaded(
        &mut self,
        loaded: Result<(keyspace::Keyspace, rdb::Aux), rdb::RdbError>,
        merge: bool,
    ) -> Result<(), String> {
        let (loaded, _) = loaded.map_err(|error| error.to_string())?;
        if merge {
            self.merge(&loaded);
        } else {
            self.take_data(loaded);
        }
        self.warn("DB reloaded by DEBUG RELOAD");
        Ok(())
    }

    /// Adds these keys to the existing data.
    pub(super) fn merge(&mut self, loaded: &keyspace::Keyspace) {
        for (db, key, entry) in loaded.iter() {
            self.keyspace.db_mut(db).insert_entry(key, entry.clone());
        }
    }
}

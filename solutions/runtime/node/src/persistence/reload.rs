//! `DEBUG RELOAD`: saves the data set to the RDB file and loads it back.
//!
//! The node is blocked meanwhile. As in Redis, the old data is freed before the saved file is loaded. With
//! `NOSAVE` no file is known to hold that data, so it is kept unless the load succeeds (Redis ends up empty).

use keyspace::rdb;

use super::ForegroundSave;
use super::error::LoadError;
use super::loading::Loading;
use super::machine::{Context, Output};
use crate::effect::FileEvent;

pub(super) struct Reload {
    /// Keep the existing keys.
    merge: bool,
    /// The reload has failed, so the rest of the file is ignored.
    has_failed: bool,
}

const NOT_LOADED: &str = "ERR Error trying to load the RDB dump";

impl Context<'_> {
    /// Starts a reload. Call [`abandon_job`](Self::abandon_job) first: a snapshot of the old data could not
    /// be finished.
    pub(crate) fn begin_reload(&mut self, save: bool, merge: bool) {
        if save {
            self.begin_foreground_save(ForegroundSave::Reload { merge });
            self.step_job();
        } else {
            self.begin_loading_rdb(Reload { merge, has_failed: false });
        }
    }

    /// Loads the file that has just been saved.
    pub(super) fn reload_saved_file(&mut self, merge: bool) {
        if !merge {
            self.free_data();
        }
        self.begin_loading_rdb(Reload { merge, has_failed: false });
    }

    /// Handles an event of the file that is being reloaded.
    pub(super) fn reload_event(&mut self, mut loading: Box<Loading>, event: FileEvent<'_>) {
        let Some(mut reload) = loading.reload.take() else { return };
        let ends = matches!(event, FileEvent::End | FileEvent::Missing | FileEvent::Failed(_));
        let error = match event {
            _ if reload.has_failed => None,
            FileEvent::Piece(bytes) => {
                self.load_piece(&mut loading, bytes).err().map(|error| error.message(&loading.name))
            }
            FileEvent::End => loading.take_loader().and_then(|loader| {
                self.take_reloaded(loader.finish(), reload.merge)
                    .err()
                    .map(|error| error.message(&loading.name))
            }),
            FileEvent::Missing => Some("No such file or directory".into()),
            FileEvent::Failed(why) => Some(why),
            FileEvent::Written(_) | FileEvent::Synced | FileEvent::Committed => None,
        };
        if let Some(why) = error {
            self.warn_about(&loading.name, format!("DEBUG RELOAD: {why}"));
            reload.has_failed = true;
        }
        if !ends {
            loading.reload = Some(reload);
            self.persistence.loading = Some(loading);
            return;
        }
        self.emit(Output::Unblock(if reload.has_failed { Err(NOT_LOADED) } else { Ok(()) }));
    }

    fn take_reloaded(
        &mut self,
        loaded: Result<(keyspace::Keyspace, rdb::Aux), rdb::RdbError>,
        merge: bool,
    ) -> Result<(), LoadError> {
        let (loaded, _) = loaded?;
        self.check_databases(&loaded)?;
        if merge {
            self.merge(&loaded);
        } else {
            self.replace_data(loaded);
        }
        self.warn("DB reloaded by DEBUG RELOAD");
        Ok(())
    }

    /// Adds these keys and libraries to the existing data.
    pub(super) fn merge(&mut self, loaded: &keyspace::Keyspace) {
        self.keyspace.libraries.extend(loaded.libraries.iter().cloned());
        for (db, key, entry) in loaded.iter() {
            self.keyspace.db_mut(db).insert_entry(key, entry.clone());
        }
    }
}

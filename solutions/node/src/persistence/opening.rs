//! The steps between loading the append-only file at startup and appending to it.
//!
//! Each step waits for the result of the one before, so a crash or a full disk leaves files that the next
//! start can load.

use super::error::{LoadError, file_name};
use super::loading::{Loading, Stage};
use super::machine::Context;
use super::manifest::Part;
use crate::effect::{FileEffect, FileEvent};

/// What the node is waiting for. Steps that are not needed are skipped.
#[derive(Clone, Copy)]
pub(super) enum Step {
    /// Writing a manifest whose base is the single file of Redis 6 or older.
    ListOldStyle,
    /// Moving that file into the AOF directory. Until then, loading finds it at its old path.
    MoveOldStyle,
    /// Checking whether a file already has the name of the first increment.
    CheckName,
    /// Opening the increment, and writing the manifest if it has changed.
    OpenIncrement,
}

impl Context<'_> {
    /// Starts the first step, after the AOF was loaded or found missing.
    pub(super) fn begin_opening(&mut self, loading: &mut Loading) {
        if loading.old_style {
            self.list_old_style(loading);
        } else if loading.manifest.increments.is_empty() {
            self.check_increment_name(loading);
        } else {
            self.open_increment(loading);
        }
    }

    /// Starts the next step, if `event` completes this one.
    pub(super) fn opening_event(
        &mut self,
        loading: &mut Loading,
        step: Step,
        event: FileEvent<'_>,
    ) -> Result<(), LoadError> {
        match (step, event) {
            (Step::ListOldStyle, FileEvent::Committed) => self.move_old_style(loading),
            (Step::MoveOldStyle, FileEvent::Committed) => {
                let (name, folder) = (&self.config.appendfilename, &self.config.appenddirname);
                self.notice(format!(
                    "Successfully migrated an old-style AOF file ({name}) into the AOF directory ({folder})."
                ));
                self.check_increment_name(loading);
            }
            (Step::ListOldStyle | Step::MoveOldStyle, FileEvent::Failed(why)) => {
                return Err(LoadError::Upgrade(why));
            }
            (Step::CheckName, FileEvent::Missing) => self.open_increment(loading),
            (Step::CheckName, FileEvent::End) => self.skip_unlisted(loading),
            (Step::CheckName, FileEvent::Failed(why)) => return Err(LoadError::Read(why)),
            _ => {}
        }
        Ok(())
    }

    fn list_old_style(&mut self, loading: &mut Loading) {
        loading.stage = Stage::Opening(Step::ListOldStyle);
        loading.manifest.last_base = 1;
        loading.manifest.base = Some(Part { name: self.config.appendfilename.clone(), number: 1 });
        loading.file = self.replace_file(self.manifest_path(), loading.manifest.to_text().into());
    }

    fn move_old_style(&mut self, loading: &mut Loading) {
        loading.stage = Stage::Opening(Step::MoveOldStyle);
        loading.file = self.file_ids.allocate();
        let name = self.config.appendfilename.clone();
        let to = Some(self.aof_path(&name));
        self.file(FileEffect::Open { file: loading.file, name });
        self.file(FileEffect::Commit { file: loading.file, to });
    }

    fn check_increment_name(&mut self, loading: &mut Loading) {
        loading.stage = Stage::Opening(Step::CheckName);
        let part = loading.manifest.clone().next_increment(&self.config.appendfilename);
        self.read_next(loading, self.aof_path(&part.name));
    }

    /// Skips the number of an increment that exists, but is not in the manifest. If the manifest was lost,
    /// that file has the only copy of the data, so we must not replace it, or the base that belongs to it.
    /// We cannot append to it either, because it may be left from a first rewrite that never finished.
    fn skip_unlisted(&mut self, loading: &mut Loading) {
        let name = file_name(&loading.name);
        self.warn(format!("No AOF manifest lists the file {name}: it is not loaded, and is left as it is"));
        let manifest = &mut loading.manifest;
        manifest.last_increment += 1;
        manifest.last_base = manifest.last_base.max(manifest.last_increment);
        self.check_increment_name(loading);
    }

    fn open_increment(&mut self, loading: &mut Loading) {
        loading.stage = Stage::Opening(Step::OpenIncrement);
        let sizes = (loading.base_bytes, loading.bytes - loading.base_bytes);
        self.open_aof_after_load(std::mem::take(&mut loading.manifest), sizes);
    }
}

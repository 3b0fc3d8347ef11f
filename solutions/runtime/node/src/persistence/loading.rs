//! Loading files at startup. They are read in pieces, and clients get `-LOADING` in between.
//!
//! The AOF manifest is read first. With `appendonly yes`, the AOF's parts are read next. With
//! `appendonly no`, the RDB file is. Only the last part may end in the middle of a command: a crash causes
//! that, and the write was never acknowledged. Any other error exits the process, because an operator must
//! decide which data to give up.
//!
//! Redis 6 and older kept the AOF as a single file next to `dump.rdb`. If there is no manifest, or only one
//! from an interrupted upgrade, that file is loaded and then becomes the base: see `aof_open`.
//!
//! A master drops expired keys from an RDB file. If replicas can resume from the file's replication offset,
//! the backlog starts with a `DEL` for each dropped key. With an AOF, expired keys are kept until loading
//! ends, because a later command may extend their TTL. Replayed commands ignore the current time, so they see
//! the same keys as when they first ran.

use core_types::{ArgsBuf, Millis, Position};
use keyspace::{Keyspace, rdb};

use super::aof_manifest::Manifest;
use super::aof_open::Step;
use super::aof_replay::Commands;
use super::error::LoadError;
use super::machine::{Context, Output};
use super::reload::Reload;
use crate::config::Config;
use crate::effect::{Effect, FileEffect, FileEvent, FileId};
use crate::layers::sharding::key_slot;

pub(super) struct Loading {
    pub(super) begun: Millis,
    pub(super) file: FileId,
    pub(super) name: String,
    pub(super) stage: Stage,
    /// The append-only file is being loaded, not the RDB file.
    aof: bool,
    pub(super) manifest: Manifest,
    /// The index of the part that is being read. The base is 0.
    part: usize,
    /// The base is the single file of Redis 6 or older, at its old path.
    pub(super) old_style: bool,
    /// The bytes read so far: in total, and of the base.
    pub(super) bytes: u64,
    pub(super) base_bytes: u64,
    /// A key or a command has been read.
    pub(super) has_data: bool,
    /// Loading has failed, and the process is about to exit.
    failed: bool,
    /// Set for `DEBUG RELOAD`.
    pub(super) reload: Option<Reload>,
    /// Set for `DEBUG LOADAOF`.
    is_on_request: bool,
}

pub(super) enum Stage {
    /// Waiting until the append-only file is written up to this position.
    Written(u64),
    Manifest(Vec<u8>),
    /// At the start of a part, whose first byte determines its format.
    Part,
    Rdb(Box<rdb::Loader>),
    Commands(Box<Commands>),
    /// Everything is loaded, and the append-only file is being prepared for appending.
    Opening(Step),
}

impl Loading {
    fn new(begun: Millis, stage: Stage) -> Loading {
        Loading {
            begun,
            file: FileId(0),
            name: String::new(),
            stage,
            aof: false,
            manifest: Manifest::default(),
            part: 0,
            old_style: false,
            bytes: 0,
            base_bytes: 0,
            has_data: false,
            failed: false,
            reload: None,
            is_on_request: false,
        }
    }

    pub(super) fn file(&self) -> Option<FileId> {
        (!self.failed).then_some(self.file)
    }

    /// Takes the loader of the RDB file that is being read.
    pub(super) fn take_loader(&mut self) -> Option<Box<rdb::Loader>> {
        match std::mem::replace(&mut self.stage, Stage::Part) {
            Stage::Rdb(loader) => Some(loader),
            _ => None,
        }
    }

    /// The paths of all data files of this load.
    pub(super) fn paths(&self, config: &Config) -> Vec<String> {
        if !self.aof || self.old_style {
            return vec![self.name.clone()];
        }
        let parts = self.manifest.base.iter().chain(&self.manifest.increments);
        parts.map(|part| format!("{}/{}", config.appenddirname, part.name)).collect()
    }

    /// The number of keys read so far, if a snapshot is being read.
    pub(super) fn keys_so_far(&self) -> Option<u64> {
        if let Stage::Rdb(loader) = &self.stage { Some(loader.keys_loaded()) } else { None }
    }

    pub(super) fn is_last_part(&self) -> bool {
        self.part == self.manifest.increments.len()
    }

    /// Is loading complete, with the append-only file still being opened?
    pub(super) fn is_opening(&self) -> bool {
        matches!(self.stage, Stage::Opening(_))
    }
}

impl Context<'_> {
    /// Starts loading the files of an earlier run. Replication starts when loading is complete.
    pub(crate) fn begin_load(&mut self) {
        self.persistence.has_files = true;
        let mut loading = Box::new(Loading::new(self.now, Stage::Manifest(Vec::new())));
        loading.aof = self.config.appendonly;
        self.read_next(&mut loading, self.manifest_path());
        self.persistence.loading = Some(loading);
    }

    /// Starts loading the RDB file on a running node.
    pub(super) fn begin_loading_rdb(&mut self, reload: Reload) {
        let loader = self.loader();
        let mut loading = Box::new(Loading::new(self.now, Stage::Rdb(Box::new(loader))));
        loading.reload = Some(reload);
        self.read_next(&mut loading, self.config.dbfilename.clone());
        self.persistence.loading = Some(loading);
    }

    /// `DEBUG LOADAOF`: replaces the data with the contents of the append-only file, once that is flushed.
    /// Call [`abandon_job`](Self::abandon_job) first: a snapshot of the old data could not be finished.
    pub(crate) fn begin_loading_aof(&mut self) {
        let mut loading = Loading::new(self.now, Stage::Written(self.persistence.aof.position));
        loading.aof = true;
        loading.is_on_request = true;
        self.persistence.loading = Some(Box::new(loading));
        self.continue_loading();
    }

    /// Continues loading, if it was waiting for a write that has now finished.
    pub(crate) fn continue_loading(&mut self) {
        let aof = &self.persistence.aof;
        match self.persistence.loading.as_ref().map(|loading| &loading.stage) {
            Some(Stage::Written(position)) if !aof.is_recording() || aof.written >= *position => {
                self.load_aof_again();
            }
            Some(Stage::Opening(Step::OpenIncrement)) if !aof.is_writing_manifest() => {
                self.persistence.loading = None;
                self.end_start();
            }
            _ => {}
        }
    }

    /// Deletes the data before it is loaded again. A blocked node frees nothing in the background, so the
    /// memory is freed here, or both copies would need it at once.
    pub(super) fn free_data(&mut self) {
        self.keyspace.flush_all();
        self.keyspace.libraries.clear();
        while self.keyspace.free_some(usize::MAX) > 0 {}
        self.emit(Output::DataReplaced);
    }

    fn load_aof_again(&mut self) {
        let Some(mut loading) = self.persistence.loading.take() else { return };
        self.free_data();
        loading.stage = Stage::Manifest(Vec::new());
        self.read_next(&mut loading, self.manifest_path());
        self.persistence.loading = Some(loading);
    }

    pub(super) fn loading_event(&mut self, event: FileEvent<'_>) {
        let Some(mut loading) = self.persistence.loading.take() else { return };
        if loading.reload.is_some() {
            return self.reload_event(loading, event);
        }
        let outcome = match loading.stage {
            Stage::Opening(step) => self.opening_event(&mut loading, step, event).map(|()| true),
            _ => self.reading_event(&mut loading, event),
        };
        match outcome {
            Ok(true) => self.persistence.loading = Some(loading),
            Ok(false) => self.loaded(loading),
            Err(error) => {
                self.warn_about(&loading.name, error.message(&loading.name));
                // Keep the state, so that clients do not see a partial data set before the process exits.
                loading.failed = true;
                self.persistence.loading = Some(loading);
                self.ask(Effect::Exit { code: 1 });
            }
        }
    }

    /// Handles an event of the file that is being read. Returns `Ok(false)` after the last file.
    fn reading_event(&mut self, loading: &mut Loading, event: FileEvent<'_>) -> Result<bool, LoadError> {
        match event {
            FileEvent::Piece(bytes) => self.load_piece(loading, bytes).map(|()| true),
            FileEvent::End => self.load_end(loading),
            FileEvent::Missing => self.load_missing(loading),
            FileEvent::Failed(why) => Err(LoadError::Read(why)),
            FileEvent::Written(_) | FileEvent::Synced | FileEvent::Committed => Ok(true),
        }
    }

    pub(super) fn load_piece(&mut self, loading: &mut Loading, bytes: &[u8]) -> Result<(), LoadError> {
        loading.bytes += bytes.len() as u64;
        if let Stage::Part = loading.stage {
            // A snapshot starts with `REDIS` or `VALKEY`. Commands never start with a letter.
            let is_rdb = matches!(bytes.first(), Some(b'R' | b'V'));
            loading.stage = if is_rdb { self.rdb_stage() } else { Stage::Commands(Box::default()) };
        }
        match &mut loading.stage {
            Stage::Manifest(text) => text.extend_from_slice(bytes),
            Stage::Part | Stage::Written(_) | Stage::Opening(_) => {}
            Stage::Rdb(loader) => {
                let before = loader.keys_loaded();
                let taken = loader.feed_until_end(bytes)?;
                loading.has_data |= loader.keys_loaded() > 0;
                self.delay_loading(loader.keys_loaded() - before);
                // Bytes after the end of an RDB file are ignored. In an append-only file they are commands.
                if loading.aof && loader.is_complete() {
                    let commands = Commands::after(loader.position());
                    self.end_rdb(loading)?;
                    loading.stage = Stage::Commands(Box::new(commands));
                    return self.load_more_commands(loading, &bytes[taken..]);
                }
            }
            Stage::Commands(_) => return self.load_more_commands(loading, bytes),
        }
        Ok(())
    }

    /// Applies `key-load-delay` for `count` keys or commands.
    pub(crate) fn delay_loading(&mut self, count: u64) {
        let delay = i64::from(self.config.key_load_delay);
        let micros = match u64::try_from(delay) {
            Ok(delay) => count * delay,
            Err(_) => count / delay.unsigned_abs(),
        };
        self.persistence.delayed += micros;
        if self.persistence.delayed >= 1000 {
            self.ask(Effect::Stall { time: Millis(self.persistence.delayed / 1000) });
            self.persistence.delayed %= 1000;
        }
    }

    /// Handles the end of a file. Returns `Ok(false)` if no more files follow.
    fn load_end(&mut self, loading: &mut Loading) -> Result<bool, LoadError> {
        // Only the end of the AOF counts, because a later command may delete a key. The check precedes
        // `end_commands`, which may truncate the file.
        let is_end_of_aof = loading.aof && (loading.old_style || loading.is_last_part());
        if is_end_of_aof {
            self.check_databases(self.keyspace)?;
        }

        match std::mem::replace(&mut loading.stage, Stage::Part) {
            Stage::Manifest(text) => {
                loading.manifest = Manifest::parse(&text).map_err(LoadError::Manifest)?;
                return self.load_first(loading);
            }
            // An empty file holds no command.
            Stage::Part | Stage::Written(_) | Stage::Opening(_) => {}
            stage @ Stage::Rdb(_) => {
                loading.stage = stage;
                self.end_rdb(loading)?;
                if !loading.aof {
                    return Ok(false);
                }
            }
            Stage::Commands(commands) => self.end_commands(loading, &commands)?,
        }
        if loading.part == 0 {
            loading.base_bytes = loading.bytes;
        }
        Ok(!loading.old_style && self.load_part(loading, loading.part + 1))
    }

    fn load_missing(&mut self, loading: &mut Loading) -> Result<bool, LoadError> {
        match loading.stage {
            Stage::Manifest(_) => return self.load_first(loading),
            _ if !loading.aof => return Ok(false),
            _ => {}
        }
        let base = loading.manifest.base.as_ref();
        if loading.old_style && base.is_none() {
            // There is no append-only file of any kind.
            loading.old_style = false;
            return Ok(false);
        }
        // The manifest lists the old-style file, but the process ended before moving it.
        let announced = base.is_some_and(|base| base.name == self.config.appendfilename);
        if !loading.old_style && announced && loading.is_last_part() {
            self.load_old_style(loading);
            return Ok(true);
        }
        Err(LoadError::MissingPart)
    }

    /// Starts reading the first data file, after the manifest was read or found missing.
    fn load_first(&mut self, loading: &mut Loading) -> Result<bool, LoadError> {
        loading.bytes = 0;
        if !loading.aof {
            loading.stage = self.rdb_stage();
            self.read_next(loading, self.config.dbfilename.clone());
            return Ok(true);
        }
        let first = usize::from(loading.manifest.base.is_none());
        if !self.load_part(loading, first) {
            self.load_old_style(loading);
        }
        Ok(true)
    }

    fn load_old_style(&mut self, loading: &mut Loading) {
        (loading.old_style, loading.stage, loading.part) = (true, Stage::Part, 0);
        self.read_next(loading, self.config.appendfilename.clone());
    }

    fn load_part(&mut self, loading: &mut Loading, part: usize) -> bool {
        let found = match part {
            0 => loading.manifest.base.as_ref(),
            part => loading.manifest.increments.get(part - 1),
        };
        let Some(found) = found else { return false };
        let name = self.aof_path(&found.name);
        loading.part = part;
        loading.stage = Stage::Part;
        self.read_next(loading, name);
        true
    }

    fn read_next(&mut self, loading: &mut Loading, name: String) {
        loading.file = self.file_ids.allocate();
        loading.name.clone_from(&name);
        self.file(FileEffect::Read { file: loading.file, name });
    }

    fn rdb_stage(&mut self) -> Stage {
        Stage::Rdb(Box::new(self.loader()))
    }

    /// A loader for an RDB snapshot, set up for the current configuration.
    pub(crate) fn loader(&mut self) -> rdb::Loader {
        let options = rdb::Options {
            compact: self.config.compact,
            usage: self.config.usage(),
            now: self.now,
            ..rdb::Options::default()
        };
        let seed = self.rng.next_u64();
        let mut loader = rdb::Loader::new(self.config.databases, seed, options);
        if self.config.cluster_enabled {
            loader.index_slots(key_slot);
        }
        loader
    }

    /// Installs the data of a snapshot that has been read completely.
    fn end_rdb(&mut self, loading: &mut Loading) -> Result<(), LoadError> {
        let Some(loader) = loading.take_loader() else { return Ok(()) };
        let keys = loader.keys_loaded();
        // An unfinished slot import is an error, unless the AOF's commands or our master supply the rest.
        if loader.is_half_imported() && !loading.aof && !self.host.starts_as_replica {
            let error = rdb::RdbError { position: loader.position(), kind: rdb::RdbErrorKind::HalfImported };
            return Err(error.into());
        }
        let (empty, empty_count) = loader.empty_keys();
        let empty: Vec<String> = empty.iter().map(|key| core_types::show_bytes(key)).collect();
        let (keyspace, aux) = loader.finish()?;
        if !loading.aof {
            self.check_databases(&keyspace)?;
        }
        for key in empty {
            self.warn(format!("{}: skipping empty key: {key}", loading.name));
        }
        let expired = match loading.aof {
            // Keep expired keys for later commands, and ignore the snapshot's replication position.
            true if loading.part > 0 => {
                self.merge(&keyspace);
                0
            }
            true => {
                self.replace_data(keyspace);
                0
            }
            false => self.take_loaded(keyspace, &aux),
        };
        let keys = keys - expired;
        self.persistence.last_load = (keys, expired);
        let mut text = format!("Done loading RDB, keys loaded: {keys}, keys expired: {expired}");
        if empty_count > 0 {
            text += &format!(", empty keys skipped: {empty_count}");
        }
        self.notice(text + ".");
        Ok(())
    }

    /// Refuses data with keys that no client could reach, because a cluster has only database 0.
    pub(super) fn check_databases(&self, data: &Keyspace) -> Result<(), LoadError> {
        match (1..data.databases()).find(|db| data.len(*db) > 0) {
            Some(db) if self.config.cluster_enabled => Err(LoadError::DatabaseInCluster(db)),
            _ => Ok(()),
        }
    }

    /// Replaces the data set with one from a file or from our master. The old one is freed in the background.
    pub(crate) fn replace_data(&mut self, keyspace: Keyspace) {
        self.persistence.last_load = ((0..keyspace.databases()).map(|db| keyspace.len(db) as u64).sum(), 0);
        let old = std::mem::replace(self.keyspace, keyspace);
        self.keyspace.free_later(old);
        self.config.apply_to(self.keyspace);
        self.emit(Output::DataReplaced);
    }

    /// Installs the data of the RDB file. Returns the number of expired keys that were dropped.
    fn take_loaded(&mut self, keyspace: Keyspace, aux: &rdb::Aux) -> u64 {
        self.replace_data(keyspace);
        let as_replica = self.host.starts_as_replica;
        if let (Some(id), Some(offset), false) = (aux.repl_id, aux.repl_offset, aux.aof_base) {
            let db = aux.repl_stream_db.and_then(|db| usize::try_from(db).ok()).unwrap_or(0);
            self.emit(Output::ResumeHistory { position: Position { id, offset }, db, as_replica });
        }
        if as_replica { 0 } else { self.drop_expired() }
    }

    /// Deletes expired keys on a master. Each deletion is propagated, because a replica that resumes from the
    /// file's offset still has the key.
    fn drop_expired(&mut self) -> u64 {
        let now = self.now;
        let volatile = (0..self.keyspace.databases()).any(|db| self.keyspace.db(db).volatile_len() > 0);
        if !volatile {
            return 0;
        }
        let expired: Vec<(usize, Vec<u8>)> = self
            .keyspace
            .iter()
            .filter(|(.., entry)| entry.is_expired(now))
            .map(|(db, key, _)| (db, key.to_vec()))
            .collect();
        for (db, key) in &expired {
            self.keyspace.db_mut(*db).delete(key);
            self.emit(Output::Replicate(*db, ArgsBuf::from_parts([b"DEL".as_slice(), key])));
        }
        expired.len() as u64
    }

    fn loaded(&mut self, mut loading: Box<Loading>) {
        self.persistence.dirty_at_save = self.persistence.changes;
        if loading.is_on_request {
            if !self.persistence.aof.on {
                self.persistence.aof.manifest = loading.manifest;
            }
            self.warn("Append Only File loaded by DEBUG LOADAOF");
            return self.emit(Output::Unblock(Ok(())));
        }
        self.skip_unlisted(&mut loading.manifest);
        let seconds = self.now.since(loading.begun).0 as f64 / 1000.0;
        if loading.aof {
            if loading.bytes > 0 {
                self.notice(format!("DB loaded from append only file: {seconds:.3} seconds"));
            }
            self.begin_opening(&mut loading);
            self.persistence.loading = Some(loading);
            return self.continue_loading();
        }
        if loading.bytes > 0 {
            self.notice(format!("DB loaded from disk: {seconds:.3} seconds"));
        }
        self.persistence.aof.manifest = loading.manifest;
        self.end_start();
    }

    /// Finishes startup. Clients are served from now on.
    fn end_start(&mut self) {
        self.persistence.last_save = self.now;
        self.persistence.started_empty =
            !self.persistence.has_replayed && self.persistence.last_load == (0, 0);
        self.emit(Output::Started);
    }
}

//! Files at the start, read in pieces. Between two pieces clients are served, and hear `-LOADING`.
//!
//! First comes the manifest of the append-only file. With `appendonly yes` its parts follow, otherwise the
//! RDB file. Only the last part may end in the middle of a command: that is what a crash leaves behind, and
//! what was not written was never promised. Anything else that cannot be read ends the process: it is for a
//! human to decide which data to give up.
//!
//! Redis 6 and older kept the append-only file as one file beside `dump.rdb`. If there is no manifest, or only one that
//! such a file is to be moved by, it is read where it is and then becomes the base: see `aof`.
//!
//! Keys whose time is up are left out of an RDB file on a master, and its backlog begins with a `DEL` of each
//! if replicas may come and go on from the file's place in the history. In an append-only file they stay until all of it
//! is read: a later command may have given them more time. Commands find them as they were, too: whether a
//! key is there is decided by the commands, not by today's clock.

use core_types::{ArgsBuf, Millis, Position};
use keyspace::{Keyspace, rdb};

use super::manifest::Manifest;
use super::reload::Reload;
use super::replay::Commands;
use crate::effect::{ConnId, Effect, FileEffect, FileEvent, FileId};
use crate::layers::sharding::key_slot;
use crate::node::Node;
use crate::replication::Saved;

pub(crate) struct Loading {
    pub(super) begun: Millis,
    file: FileId,
    pub(super) name: String,
    pub(super) stage: Stage,
    /// The append-only file is read, and not the RDB file.
    aof: bool,
    manifest: Manifest,
    /// Which part of the manifest is read: the base is 0.
    part: usize,
    /// The base is the one file of Redis 6 or older, in its old place.
    old_style: bool,
    /// Bytes read so far: in all, and of the base.
    pub(super) bytes: u64,
    base_bytes: u64,
    /// Something cannot be read: the process is about to end.
    failed: bool,
    /// It was not at the start: `DEBUG RELOAD`.
    pub(super) reload: Option<Reload>,
    /// Nor was this: who waits for `DEBUG LOADAOF`.
    client: Option<ConnId>,
}

pub(super) enum Stage {
    /// Nothing is read before the append-only file is written up to this position.
    Written(u64),
    Manifest(Vec<u8>),
    /// A part that is empty so far: its first bytes tell what it is.
    Part,
    Rdb(Box<rdb::Loader>),
    Commands(Box<Commands>),
    /// All is read. What is written from now on is found once the manifest names it.
    Named,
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
            failed: false,
            reload: None,
            client: None,
        }
    }

    pub(super) fn file(&self) -> Option<FileId> {
        (!self.failed).then_some(self.file)
    }

    /// The file that is written before it can be read.
    pub(super) fn saving(&self) -> Option<FileId> {
        self.reload.as_ref()?.saving
    }

    /// The RDB file that is read.
    pub(super) fn take_loader(&mut self) -> Option<Box<rdb::Loader>> {
        match std::mem::replace(&mut self.stage, Stage::Part) {
            Stage::Rdb(loader) => Some(loader),
            _ => None,
        }
    }

    /// The name of the file that is read, without its folder: the words of Redis have it so.
    pub(super) fn short_name(&self) -> &str {
        self.name.rsplit_once('/').map_or(&self.name, |(_, name)| name)
    }

    /// Nothing follows the part that is read.
    pub(super) fn is_last_part(&self) -> bool {
        self.part == self.manifest.increments.len()
    }

    /// The files of an earlier run are read, and ours are being opened.
    pub(super) fn is_opening(&self) -> bool {
        matches!(self.stage, Stage::Named)
    }
}

impl Node {
    /// Begins to load what an earlier run has left. The node begins to follow its master when that is done.
    pub(crate) fn begin_load(&mut self) {
        let mut loading = Box::new(Loading::new(self.now, Stage::Manifest(Vec::new())));
        loading.aof = self.config.appendonly;
        self.read_next(&mut loading, self.manifest_path());
        self.persistence.loading = Some(loading);
    }

    /// Begins to load the RDB file while the node is at work.
    pub(super) fn begin_loading_again(&mut self, name: String, reload: Reload) {
        let loader = self.loader();
        let mut loading = Box::new(Loading::new(self.now, Stage::Rdb(Box::new(loader))));
        loading.reload = Some(reload);
        self.read_next(&mut loading, name);
        self.persistence.loading = Some(loading);
    }

    /// `DEBUG LOADAOF`: what is in the append-only file takes the place of the data, as soon as all of them are in it.
    pub(crate) fn begin_loading_aof(&mut self, client: ConnId) {
        self.abandon_job();
        let mut loading = Loading::new(self.now, Stage::Written(self.persistence.aof.position));
        loading.aof = true;
        loading.client = Some(client);
        self.persistence.loading = Some(Box::new(loading));
        self.go_on_loading();
    }

    /// The append-only file has been written a bit further: that may be what loading waits for.
    pub(super) fn go_on_loading(&mut self) {
        let aof = &self.persistence.aof;
        match self.persistence.loading.as_ref().map(|loading| &loading.stage) {
            Some(Stage::Written(position)) if !aof.is_recording() || aof.written >= *position => {
                self.load_aof_again();
            }
            Some(Stage::Named) if !aof.names_are_written() => {
                self.persistence.loading = None;
                self.end_start();
            }
            _ => {}
        }
    }

    fn load_aof_again(&mut self) {
        let Some(mut loading) = self.persistence.loading.take() else { return };
        self.keyspace.flush_all();
        let all: Vec<usize> = (0..self.keyspace.databases()).collect();
        self.data_replaced(&all);
        loading.stage = Stage::Manifest(Vec::new());
        self.read_next(&mut loading, self.manifest_path());
        self.persistence.loading = Some(loading);
    }

    pub(super) fn loading_event(&mut self, event: FileEvent<'_>) {
        let Some(mut loading) = self.persistence.loading.take() else { return };
        if loading.reload.is_some() {
            return self.reload_event(loading, event);
        }
        let outcome = match event {
            FileEvent::Piece(bytes) => self.load_piece(&mut loading, bytes).map(|()| true),
            FileEvent::End => self.load_end(&mut loading),
            FileEvent::Missing => self.load_missing(&mut loading),
            FileEvent::Failed(why) => Err(format!(
                "Fatal error loading the DB, check server logs. Exiting. Can't open {} for reading: {why}",
                loading.name
            )),
            FileEvent::Written(_) | FileEvent::Synced | FileEvent::Committed => Ok(true),
        };
        match outcome {
            Ok(true) => self.persistence.loading = Some(loading),
            Ok(false) => self.loaded(loading),
            Err(text) => {
                // Clients that are served until the process is gone still must not see half a data set.
                loading.failed = true;
                self.persistence.loading = Some(loading);
                self.warn(text);
                self.ask(Effect::Exit { code: 1 });
            }
        }
    }

    pub(super) fn load_piece(&mut self, loading: &mut Loading, bytes: &[u8]) -> Result<(), String> {
        loading.bytes += bytes.len() as u64;
        if let Stage::Part = loading.stage {
            // Snapshots begin with the name of the server, commands never with a letter.
            let is_rdb = matches!(bytes.first(), Some(b'R' | b'V'));
            loading.stage = if is_rdb { self.rdb_stage() } else { Stage::Commands(Box::default()) };
        }
        match &mut loading.stage {
            Stage::Manifest(text) => text.extend_from_slice(bytes),
            Stage::Part | Stage::Written(_) | Stage::Named => {}
            Stage::Rdb(loader) => {
                let before = loader.keys_loaded();
                let taken = loader.feed_until_end(bytes).map_err(|error| bad_rdb(&loading.name, &error))?;
                self.delay_loading(loader.keys_loaded() - before);
                // After the end of an RDB file nothing matters; in an append-only file commands follow.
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

    /// `key-load-delay`: so many keys or commands take a while.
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

    /// `Ok(false)`: that was the last file.
    fn load_end(&mut self, loading: &mut Loading) -> Result<bool, String> {
        match std::mem::replace(&mut loading.stage, Stage::Part) {
            Stage::Manifest(text) => {
                loading.manifest = Manifest::parse(&text)
                    .map_err(|why| format!("Error reading the AOF manifest file {}: {why}", loading.name))?;
                return self.load_first(loading);
            }
            // An empty file holds no command.
            Stage::Part | Stage::Written(_) | Stage::Named => {}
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

    fn load_missing(&mut self, loading: &mut Loading) -> Result<bool, String> {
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
        // Its move into the folder was announced, and the process ended before it.
        let announced = base.is_some_and(|base| base.name == self.config.appendfilename);
        if !loading.old_style && announced && loading.is_last_part() {
            self.load_old_style(loading);
            return Ok(true);
        }
        Err(format!(
            "Fatal error: can't open the append log file {} for reading: No such file or directory",
            loading.name
        ))
    }

    /// The manifest is known: goes on with what the configuration asks for.
    fn load_first(&mut self, loading: &mut Loading) -> Result<bool, String> {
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
        loading.file = self.persistence.new_file();
        loading.name.clone_from(&name);
        self.file(FileEffect::Read { file: loading.file, name });
    }

    fn rdb_stage(&mut self) -> Stage {
        Stage::Rdb(Box::new(self.loader()))
    }

    pub(in crate::node) fn loader(&mut self) -> rdb::Loader {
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

    /// A snapshot is at its end: its data are those of the node.
    fn end_rdb(&mut self, loading: &mut Loading) -> Result<(), String> {
        let Some(loader) = loading.take_loader() else { return Ok(()) };
        let keys = loader.keys_loaded();
        // Of an append-only file the rest follows, and a replica gets it from its master.
        if loader.is_half_imported() && !loading.aof && !self.starts_as_replica() {
            let error = rdb::RdbError { position: loader.position(), kind: rdb::RdbErrorKind::HalfImported };
            return Err(bad_rdb(&loading.name, &error));
        }
        let passed_over = loader.passed_over().to_vec();
        let (empty, empty_count) = loader.empty_keys();
        let empty: Vec<String> = empty.iter().map(|key| core_types::show_bytes(key)).collect();
        let (keyspace, aux) = loader.finish().map_err(|error| bad_rdb(&loading.name, &error))?;
        self.log_passed_over(&loading.name, &passed_over);
        for key in empty {
            self.warn(format!("{}: skipping empty key: {key}", loading.name));
        }
        let expired = match loading.aof {
            // Later commands may find all of them, and the history is that of the commands.
            true if loading.part > 0 => {
                self.merge(&keyspace);
                0
            }
            true => {
                self.take_data(keyspace);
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

    /// Names what a snapshot held that does not exist here and is no data of its keys.
    pub(crate) fn log_passed_over(&mut self, snapshot: &str, what: &[&str]) {
        if !what.is_empty() {
            let what = what.join(" and ");
            self.warn(format!(
                "{snapshot} holds {what}, which do not exist here: files that are written from now on lack them"
            ));
        }
    }

    /// Returns how many keys were left out.
    fn take_loaded(&mut self, keyspace: Keyspace, aux: &rdb::Aux) -> u64 {
        self.take_data(keyspace);
        let as_replica = self.starts_as_replica();
        if let (Some(id), Some(offset), false) = (aux.repl_id, aux.repl_offset, aux.aof_base) {
            let db = aux.repl_stream_db.and_then(|db| usize::try_from(db).ok()).unwrap_or(0);
            let saved = Saved { position: Position { id, offset }, db };
            self.in_replication(|context| context.take_over_history(saved, as_replica));
        }
        if as_replica { 0 } else { self.drop_expired() }
    }

    /// The data in its files are its master's. In a cluster `nodes.conf` says so, and not the configuration.
    fn starts_as_replica(&self) -> bool {
        match &self.cluster {
            Some(cluster) => !cluster.myself().is_master(),
            None => self.config.replicaof.is_some(),
        }
    }

    /// A master leaves out keys whose time is up. A replica that goes on from this file's place in the history
    /// has them, and is told.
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
            self.replication.append(*db, ArgsBuf::from_parts([b"DEL".as_slice(), key]).as_args());
        }
        expired.len() as u64
    }

    fn loaded(&mut self, mut loading: Box<Loading>) {
        self.persistence.dirty_at_save = self.persistence.changes;
        if let Some(client) = loading.client {
            if !self.persistence.aof.on {
                self.persistence.aof.manifest = loading.manifest;
            }
            self.warn("Append Only File loaded by DEBUG LOADAOF");
            return self.answer_waiting(client, |reply| reply.simple("OK"));
        }
        let seconds = self.now.since(loading.begun).0 as f64 / 1000.0;
        if loading.aof {
            if loading.bytes > 0 {
                self.notice(format!("DB loaded from append only file: {seconds:.3} seconds"));
            }
            let sizes = (loading.base_bytes, loading.bytes - loading.base_bytes);
            self.open_aof_after_load(std::mem::take(&mut loading.manifest), sizes, loading.old_style);
            loading.stage = Stage::Named;
            self.persistence.loading = Some(loading);
            return self.go_on_loading();
        }
        if loading.bytes > 0 {
            self.notice(format!("DB loaded from disk: {seconds:.3} seconds"));
        }
        self.persistence.aof.manifest = loading.manifest;
        self.end_start();
    }

    /// Everything is in its place: clients are served.
    fn end_start(&mut self) {
        self.persistence.last_save = self.now;
        self.in_cluster(|context| context.claim_loaded_slots());
        self.notice("Ready to accept connections");
        if let Some(master) = self.config.replicaof.clone() {
            self.in_replication(|context| context.start_as_replica(master));
        }
        self.in_cluster(|context| context.follow_master());
    }
}

fn bad_rdb(name: &str, error: &rdb::RdbError) -> String {
    let advice = match error.kind {
        rdb::RdbErrorKind::Unsupported { .. } => {
            ". Start redis-server with this file, delete the keys of that type, let it save, and start again"
        }
        rdb::RdbErrorKind::HalfImported => {
            ". Start the server that wrote this file, end or cancel the migration, and let it save again"
        }
        _ => "",
    };
    format!("Fatal error loading the DB, check server logs. Exiting. {name}: {error}{advice}")
}

//! Loads our master's snapshot into a separate data set as it arrives.

use keyspace::{Keyspace, rdb};

use super::halt::is_permanent;
use crate::node::Node;
use crate::sentinel::HELLO_CHANNEL;

/// A snapshot that is being received.
pub(super) struct Load {
    loader: rdb::Loader,
    /// The first error. The rest of the snapshot is skipped, and the error is reported at its end.
    error: Option<String>,
}

impl Node {
    pub(super) fn begin_master_load(&mut self) {
        let loader = self.in_persistence(|context| context.loader());
        self.replication_host.load = Some(Load { loader, error: None });
    }

    pub(super) fn load_from_master(&mut self, bytes: &[u8]) {
        let Some(Load { loader, error: first @ None }) = &mut self.replication_host.load else { return };
        let before = loader.keys_loaded();
        let error = loader.feed(bytes).err();
        let loaded = loader.keys_loaded() - before;
        *first = error.as_ref().map(ToString::to_string);
        if let Some(error) = error.filter(is_permanent) {
            self.in_replication(|context| context.halt(&format!("the snapshot ({error})")));
        }
        self.in_persistence(|context| context.delay_loading(loaded));
    }

    pub(super) fn finish_master_load(&mut self) {
        if let Some(load) = self.replication_host.load.take() {
            let result = self.swap_in(load);
            self.in_replication(|context| context.snapshot_loaded(result));
        }
    }

    /// Replaces the old data with a valid snapshot. This is the only point at which a replica loses its old
    /// data. Returns the database that the stream has selected.
    fn swap_in(&mut self, Load { loader, error }: Load) -> Result<usize, String> {
        error.map_or(Ok(()), Err)?;
        let passed_over = loader.passed_over().to_vec();
        let (keyspace, aux) = loader.finish().map_err(|error| error.to_string())?;
        let count = |data: &Keyspace| (0..data.databases()).map(|db| data.len(db) as u64).sum();
        let (new_keys, own_keys) = (count(&keyspace), count(&self.keyspace));
        if self.listeners.has_subscribers(HELLO_CHANNEL.as_bytes())
            && self.in_replication(|context| context.refuses_snapshot(new_keys, own_keys))
        {
            self.keyspace.free_later(keyspace);
            self.schedule_upkeep();
            return Err(format!(
                "the master has a new history and only {new_keys} keys. Keeping our {own_keys} keys for a few seconds, so \
                 that the sentinels can fail over"
            ));
        }
        self.in_persistence(|context| {
            context.log_skipped("The snapshot of our master", &passed_over);
            // Cancel any snapshot in progress, because it reads the old data.
            context.abandon_job();
        });
        self.in_persistence(|context| {
            context.replace_data(keyspace);
            context.restart_aof();
        });
        Ok(aux.repl_stream_db.and_then(|db| usize::try_from(db).ok()).unwrap_or(0))
    }

    pub(super) fn discard_master_load(&mut self) {
        if let Some(load) = self.replication_host.load.take() {
            self.keyspace.free_later(load.loader.give_up());
            self.schedule_upkeep();
        }
    }
}

//! `INFO persistence`.

use super::job::Purpose;
use crate::node::Node;

impl Node {
    /// The memory of the append-only file's buffer, in bytes.
    pub(crate) fn aof_buffer_memory(&self) -> usize {
        self.persistence.aof.buffer.capacity()
    }

    pub(crate) fn info_persistence(&self) -> Vec<(String, String)> {
        let state = &self.persistence;
        let aof = &state.aof;
        let mut list = Vec::new();
        let mut add = |name: &str, value: String| list.push((name.to_string(), value));
        let flag = |value: bool| u8::from(value).to_string();
        let status = |failed: bool| if failed { "err" } else { "ok" }.to_string();
        let seconds =
            |span: Option<core_types::Millis>| span.map_or("-1".into(), |span| span.as_secs().to_string());
        let job = state.job.as_deref();
        let saving = job.is_some_and(|job| job.purpose() != Some(Purpose::Base));
        // A rewrite ends when the manifest lists its base.
        let rewriting = (job.is_some() && !saving) || aof.is_writing_manifest();
        let (written, keys) = job.map_or((0, 0), |job| job.progress());
        let since = job.map(|job| self.now.since(job.started));
        // We always serve the old data while a master's snapshot loads. INFO still reports `loading` in the
        // cases where Redis would.
        let beside = self.is_async_loading();
        add("loading", flag(state.is_loading() || (self.replication.is_receiving() && !beside)));
        add("async_loading", flag(beside));
        add("current_save_keys_processed", written.to_string());
        add("current_save_keys_total", keys.to_string());
        add("rdb_changes_since_last_save", self.unsaved_changes().to_string());
        add("rdb_bgsave_in_progress", flag(saving));
        add("rdb_last_save_time", state.last_save.as_secs().to_string());
        add("rdb_last_bgsave_status", status(state.last_failed));
        add("rdb_last_bgsave_time_sec", seconds(state.last_duration));
        add("rdb_current_bgsave_time_sec", seconds(since.filter(|_| saving)));
        add("rdb_saves", state.saves.to_string());
        add("rdb_last_load_keys_expired", state.last_load.1.to_string());
        add("rdb_last_load_keys_loaded", state.last_load.0.to_string());
        add("aof_enabled", flag(aof.on));
        add("aof_rewrite_in_progress", flag(rewriting));
        add("aof_rewrite_scheduled", flag(aof.rewrite_scheduled));
        add("aof_current_rewrite_time_sec", seconds(since.filter(|_| rewriting)));
        add("aof_last_rewrite_time_sec", seconds(aof.last_duration));
        add("aof_rewrites", aof.rewrites.to_string());
        add("aof_last_bgrewrite_status", status(aof.failures > 0));
        add("aof_rewrites_consecutive_failures", aof.failures.to_string());
        add("aof_last_write_status", status(aof.failure.is_some()));
        if aof.on {
            add("aof_current_size", aof.size().to_string());
            add("aof_base_size", aof.size_at_rewrite.to_string());
            add("aof_pending_rewrite", flag(aof.rewrite_scheduled));
            add("aof_buffer_length", aof.buffer.len().to_string());
        }
        if let Some(loading) = &state.loading {
            add("loading_start_time", loading.begun.as_secs().to_string());
            add("loading_loaded_bytes", loading.bytes.to_string());
        }
        list
    }
}

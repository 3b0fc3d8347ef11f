//! The visit of all connections once a second (Redis's `clientsCron`).
//!
//! It closes idle clients, checks the soft output limits, and notes the largest buffers, so that `INFO` need
//! not visit the connections itself.

use std::collections::VecDeque;

use core_types::{LogLevel, Millis};

use crate::host::Node;
use crate::host::conn::{Conn, Kind};
use crate::layers::trees::SoftLimitTimer;

/// For how many seconds `INFO` reports a large buffer (`CLIENTS_PEAK_MEM_USAGE_SLOTS`).
const PEAK_SECONDS: usize = 8;

/// The sizes of an input and an output buffer, in bytes.
#[derive(Clone, Copy, Default)]
pub(super) struct BufferSizes {
    pub(super) input: usize,
    pub(super) output: usize,
}

impl BufferSizes {
    fn max(self, other: BufferSizes) -> BufferSizes {
        BufferSizes { input: self.input.max(other.input), output: self.output.max(other.output) }
    }
}

/// The largest buffers of each of the last seconds, newest first.
#[derive(Default)]
pub(super) struct BufferPeaks(VecDeque<BufferSizes>);

impl BufferPeaks {
    fn add(&mut self, sizes: BufferSizes) {
        self.0.truncate(PEAK_SECONDS - 1);
        self.0.push_front(sizes);
    }

    pub(super) fn recent(&self) -> BufferSizes {
        self.0.iter().copied().fold(BufferSizes::default(), BufferSizes::max)
    }
}

impl Node {
    pub(super) fn clients_cron(&mut self) {
        let mut idle = Vec::new();
        let mut over_soft_limit = Vec::new();
        let mut largest = BufferSizes::default();
        for conn in self.conns.iter().filter(|conn| conn.is_client()) {
            largest = largest.max(BufferSizes { input: conn.input.pending.len(), output: conn.out.len() });
            if self.has_timed_out(conn) {
                idle.push(conn.id);
            } else if conn.over_limit != SoftLimitTimer::default() {
                over_soft_limit.push(conn.id);
            }
        }
        self.buffer_peaks.add(largest);
        self.conns.forget_evictable();

        for id in idle {
            self.log(LogLevel::Verbose, "Closing idle client");
            // If output is pending, the client has stopped reading, so there is no point in waiting for it.
            self.drop_now(id);
        }

        // A soft limit depends on time, so it can trigger without new output. `with_conn` checks it.
        for id in over_soft_limit {
            self.with_conn(id, |_, _| {});
        }
    }

    /// Has this client been idle for longer than `timeout`?
    fn has_timed_out(&self, conn: &Conn) -> bool {
        if self.config.timeout == Millis::ZERO {
            return false;
        }

        // Links to other servers have their own timeouts, such as `repl-timeout`.
        if !matches!(conn.kind, Kind::Client) || conn.closing {
            return false;
        }

        // These clients are expected to be silent, because it is the node's turn to send.
        let only_listens = conn.is_monitor || !conn.subscriptions.is_empty();
        let awaits_reply = conn.waits() || self.holds_back(conn.id);
        if only_listens || awaits_reply {
            return false;
        }

        self.now.since(conn.last_interaction) > self.config.timeout
    }
}

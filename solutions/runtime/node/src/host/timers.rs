//! The node's timers and periodic work.

use core_types::Millis;

use crate::host::Node;
use crate::migrate::Ended;

/// The interval for active expiry and for starting snapshots: ten times a second, Redis's default `hz`.
const CRON: Millis = Millis(100);
const SECOND: Millis = Millis(1000);

/// A longer gap between two ticks means that the process has stalled.
const STALL: Millis = Millis(2 * CRON.0);

/// The next deadlines of the periodic timers.
pub(super) struct Timers {
    cron: Millis,
    second: Millis,
    last_tick: Millis,
}

impl Timers {
    pub(super) fn new(now: Millis) -> Timers {
        Timers { cron: now + CRON, second: now + SECOND, last_tick: now }
    }

    /// Records a tick, and returns whether it is the first one after a stall.
    pub(super) fn note_tick(&mut self, now: Millis) -> bool {
        now.since(std::mem::replace(&mut self.last_tick, now)) > STALL
    }

    /// Returns whether the [`CRON`] timer and the [`SECOND`] timer are due, and restarts those that are.
    fn take_due(&mut self, now: Millis) -> (bool, bool) {
        // If the clock jumped back, reset the timers instead of waiting for the clock to catch up.
        if now + CRON < self.cron {
            *self = Timers { cron: now, second: now, last_tick: now };
        }
        let due = (now >= self.cron, now >= self.second);
        if due.0 {
            self.cron = now + CRON;
        }
        if due.1 {
            self.second = now + SECOND;
        }
        due
    }
}

impl Node {
    /// Runs the timers that are due. Extra calls are harmless.
    pub fn tick(&mut self, now: Millis) {
        self.now = now;
        let has_stalled = self.timers.note_tick(now);
        if self.is_blocked() {
            // All other timers catch up at the first tick afterwards.
            self.advance_job();
            self.close_migrate_sockets(self.migrations.timed_out(now), Ended::TimedOut);
            return self.end_event();
        }
        if self.is_sentinel() {
            return self.tick_as_sentinel(has_stalled);
        }
        let (cron, second) = self.timers.take_due(self.now);
        if cron {
            self.look_for_work();
            self.persistence_cron();
            self.update_oom_score();
            self.cluster_cron();
            self.close_migrate_sockets(self.migrations.expired_sockets(now), Ended::Closed);
            self.stats.sample(now);
            self.resource_usage.sample_memory();
        }
        if second {
            self.in_replication(|context| context.cron());
            self.clients_cron();
        }
        self.advance_job();
        self.in_cluster(|context| context.end_election_delay());
        self.end_due_pause();
        self.advance_shutdown();
        if self.is_blocked() {
            // The final save has begun.
            return self.end_event();
        }
        self.end_waits();
        self.in_replication(|context| context.tick());
        self.bus_tick();
        self.resume_clients();
        self.end_event();
    }

    /// The tick of a sentinel. It has no data, so there is nothing to expire, save or replicate.
    fn tick_as_sentinel(&mut self, has_stalled: bool) {
        let (cron, second) = self.timers.take_due(self.now);
        if cron {
            self.update_oom_score();
            self.stats.sample(self.now);
            self.resource_usage.sample_memory();
        }
        // After a stall, a sentinel ticks before it reads, so its clients only seem to be idle.
        if second && !has_stalled {
            self.clients_cron();
        }
        self.end_due_pause();
        self.sentinel_tick();
        self.resume_clients();
        self.end_event();
    }

    /// When `tick` must be called next.
    pub fn next_deadline(&self) -> Option<Millis> {
        if self.job_is_ready() {
            return Some(self.now);
        }
        if self.is_blocked() {
            // `rdb-key-save-delay` may hold back a save, so look at it as often as usual.
            let cron = Millis((self.now.0 / CRON.0 + 1) * CRON.0);
            return Some(self.migrations.deadline().map_or(cron, |deadline| deadline.min(cron)));
        }
        let deadlines = [
            self.replication.next_deadline(&self.config),
            self.sentinel_deadline(),
            self.cluster.as_ref().map(|cluster| cluster.next_tick()),
            self.cluster.as_ref().and_then(|cluster| cluster.election_deadline()),
            self.paused.map(|pause| pause.until),
            self.process.shutdown.deadline(),
            self.blocking.deadline(),
            self.background.deadline(),
        ];
        Some(deadlines.into_iter().flatten().fold(self.timers.cron.min(self.timers.second), Millis::min))
    }
}

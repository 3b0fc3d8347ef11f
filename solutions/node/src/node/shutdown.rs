//! Shutdown: a signal or `SHUTDOWN`, then the wait for replicas, then the final save.
//!
//! Writes are paused so that the replicas can catch up. The wait ends when all of them have, or after
//! `shutdown-timeout`.

use core_types::Millis;

use super::blocked_transaction::Event;
use crate::effect::ConnId;
use crate::node::Node;

/// The state of a requested shutdown that cannot proceed yet.
#[derive(Default)]
pub(super) struct Shutdown {
    for_replicas: Option<Request>,
    /// `DEBUG PAUSE-CRON` is active, so `signal` stays pending.
    cron_paused: bool,
    signal: Option<String>,
}

struct Request {
    save: Option<bool>,
    force: bool,
    /// The clients that sent `SHUTDOWN`.
    clients: Vec<ConnId>,
    deadline: Millis,
}

impl Shutdown {
    /// When the node stops waiting for its replicas; `None` if it is not waiting.
    #[inline]
    pub(super) fn deadline(&self) -> Option<Millis> {
        self.for_replicas.as_ref().map(|request| request.deadline)
    }
}

impl Node {
    /// The process has received `signal`, which is `SIGTERM` or `SIGINT`.
    pub fn terminate(&mut self, now: Millis, signal: &str) {
        self.now = now;
        if self.has_blocked_transaction() {
            return self.postpone(Event::Terminate(signal.into()));
        }
        // A second Ctrl-C means: do not wait for replicas or for the last save.
        if signal == "SIGINT" && self.is_leaving() {
            self.warn("You insist... exiting now.");
            self.exit_unsaved();
            return self.end_event();
        }
        self.warn(format!("Received {signal} scheduling shutdown..."));
        self.shutdown.signal = Some(signal.to_owned());
        self.handle_signal();
        self.end_event();
    }

    /// Is the node shutting down, that is, waiting for replicas or writing its final files? A shutdown is
    /// refused while the first append-only file is incomplete.
    pub fn is_leaving(&self) -> bool {
        self.shutdown.for_replicas.is_some() || self.persistence.is_exiting()
    }

    /// `DEBUG PAUSE-CRON` defers signals, which Redis handles in its cron. Other periodic work continues.
    pub(super) fn pause_cron(&mut self, pause: bool) {
        self.shutdown.cron_paused = pause;
        self.handle_signal();
    }

    fn handle_signal(&mut self) {
        let Some(signal) = self.shutdown.signal.take_if(|_| !self.shutdown.cron_paused) else { return };
        let wanted = match signal.as_str() {
            "SIGINT" => self.config.shutdown_on_sigint,
            _ => self.config.shutdown_on_sigterm,
        };
        let save = if self.persistence.is_loading() { Some(false) } else { wanted.save };
        self.begin_shutdown(save, wanted.force, wanted.now, None);
    }

    /// Starts a shutdown. Unless `at_once` is set, it first waits for the replicas to catch up.
    pub(super) fn begin_shutdown(
        &mut self,
        save: Option<bool>,
        force: bool,
        at_once: bool,
        client: Option<ConnId>,
    ) {
        if let Some(request) = &mut self.shutdown.for_replicas {
            // A shutdown is already in progress, and this client joins it.
            return request.clients.extend(client);
        }
        self.warn("User requested shutdown...");
        if self.is_sentinel() {
            // A sentinel has no replicas to wait for and no data to save.
            return self.exit();
        }
        let (clients, timeout) = (client.into_iter().collect(), self.config.shutdown_timeout);
        if at_once || timeout == Millis::ZERO || !self.replication.has_lagging_replicas() {
            return self.shut_down_with(save, force, clients);
        }
        self.notice("Waiting for replicas before shutting down.");
        self.shutdown.for_replicas = Some(Request { save, force, clients, deadline: self.now + timeout });
    }

    /// Continues the shutdown if the replicas have caught up or the timeout has passed.
    pub(super) fn advance_shutdown(&mut self) {
        let is_over =
            |request: &mut Request| self.now >= request.deadline || !self.replication.has_lagging_replicas();
        if let Some(request) = self.shutdown.for_replicas.take_if(is_over) {
            self.in_replication(|context| context.report_lagging_replicas());
            self.shut_down_with(request.save, request.force, request.clients);
            // If the shutdown failed, the node keeps serving.
            self.release_postponed();
        }
    }

    /// `SHUTDOWN ABORT`. Returns false if there is nothing to abort.
    pub(super) fn abort_shutdown(&mut self) -> bool {
        let (signal, request) = (self.shutdown.signal.take(), self.shutdown.for_replicas.take());
        if signal.is_none() && request.is_none() {
            return false;
        }
        self.notice("Shutdown manually aborted.");
        let Some(request) = request else { return true };
        for client in request.clients {
            self.answer_waiting(client, |reply| reply.error("ERR Errors trying to SHUTDOWN. Check logs."));
        }
        self.release_postponed();
        true
    }
}

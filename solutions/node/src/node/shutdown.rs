//! The way to the end of the process: a signal or `SHUTDOWN`, the wait for replicas, and then the last save.
//!
//! Clients may not write while the replicas catch up, so what those lack gets less and less. The wait ends when they all have
//! everything, or when `shutdown-timeout` is over.

use core_types::Millis;

use super::blocked_transaction::Event;
use crate::effect::ConnId;
use crate::node::Node;

/// A shutdown that has been asked for, and has to wait.
#[derive(Default)]
pub(super) struct Shutdown {
    for_replicas: Option<Request>,
    /// Signals wait (`DEBUG PAUSE-CRON`), and the one that does.
    cron_paused: bool,
    signal: Option<String>,
}

struct Request {
    save: Option<bool>,
    force: bool,
    /// Who asked.
    clients: Vec<ConnId>,
    deadline: Millis,
}

impl Shutdown {
    /// When the node stops waiting for its replicas. `None`: it does not wait for them.
    #[inline]
    pub(super) fn deadline(&self) -> Option<Millis> {
        self.for_replicas.as_ref().map(|request| request.deadline)
    }
}

impl Node {
    /// The driver was told to stop (`signal` is `SIGTERM` or `SIGINT`).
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

    /// The process is about to end: it writes its last file, or waits for replicas. It may have refused to, if its first
    /// append-only file is not complete.
    pub fn is_leaving(&self) -> bool {
        self.shutdown.for_replicas.is_some() || self.persistence.is_exiting()
    }

    /// `DEBUG PAUSE-CRON`: as in Redis, where the cron looks for signals, they wait meanwhile. The rest of what is done
    /// regularly goes on.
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

    /// Ends the process, after the replicas have caught up unless `at_once`, and after a last save (see
    /// `shut_down_with`).
    pub(super) fn begin_shutdown(
        &mut self,
        save: Option<bool>,
        force: bool,
        at_once: bool,
        client: Option<ConnId>,
    ) {
        if let Some(request) = &mut self.shutdown.for_replicas {
            // It is on its way already; this one waits with the other.
            return request.clients.extend(client);
        }
        self.warn("User requested shutdown...");
        if self.is_sentinel() {
            // Without data there is nothing to wait for and nothing to save, whatever was asked for.
            return self.exit();
        }
        let (clients, patience) = (client.into_iter().collect(), self.config.shutdown_timeout);
        if at_once || patience == Millis::ZERO || !self.replication.has_lagging_replicas() {
            return self.shut_down_with(save, force, clients);
        }
        self.notice("Waiting for replicas before shutting down.");
        self.shutdown.for_replicas = Some(Request { save, force, clients, deadline: self.now + patience });
    }

    /// Time has passed, or a replica has acknowledged.
    pub(super) fn advance_shutdown(&mut self) {
        let is_over =
            |request: &mut Request| self.now >= request.deadline || !self.replication.has_lagging_replicas();
        if let Some(request) = self.shutdown.for_replicas.take_if(is_over) {
            self.in_replication(|context| context.report_lagging_replicas());
            self.shut_down_with(request.save, request.force, request.clients);
            // If that failed, the node goes on.
            self.release_postponed();
        }
    }

    /// `SHUTDOWN ABORT`. False if there is nothing to abort.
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

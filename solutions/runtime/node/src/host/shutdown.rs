//! Shutdown: a signal or `SHUTDOWN`, then the wait for replicas, then the final save.
//!
//! Writes are paused so that the replicas can catch up. The wait ends when all replicas have caught up, or
//! after `shutdown-timeout`. Until then the node still serves reads, and talks to its peers.
//!
//! The final save [blocks the node](super::blocked_node), as it does in Redis. The node answers no client and
//! no peer, so a master whose save outlasts `cluster-node-timeout` or `down-after-milliseconds` is replaced.
//! It adds nothing to its replication stream either, because a `PING` or the `DEL` of an expired key would
//! take the replicas past the file's offset, and the restart would cost a full synchronisation. If the save
//! fails, the node handles the input that has waited, and goes on.
//!
//! As in Redis, a signal only schedules the shutdown, so a command that blocks the node ends first. Further
//! signals change nothing, except that `SIGINT` then makes the process exit at once, without a save.
//! `DEBUG SLEEP` stalls the driver itself, so signals wait for its end. In Redis, a signal ends the sleep.

use core_types::{Args, Millis, Reply};

use super::blocked_node::Event;
use crate::effect::ConnId;
use crate::host::Node;
use crate::host::conn::Conn;

const NO_SHUTDOWN: &str = "ERR Errors trying to SHUTDOWN. Check logs.";

/// The state of a requested shutdown that cannot proceed yet.
#[derive(Default)]
pub(super) struct Shutdown {
    for_replicas: Option<Request>,
    /// `DEBUG PAUSE-CRON` is active, so `signal` stays pending.
    cron_paused: bool,
    /// That pause has ended, and `signal` has not been looked at since.
    cron_resumed: bool,
    /// The last signal, until its shutdown fails or is aborted.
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

        // A second Ctrl-C means: do not wait for a blocking command, for replicas or for the last save. The
        // first one after `SHUTDOWN` does not count, so it cannot cost the unsaved writes.
        if signal == "SIGINT" && self.process.shutdown.signal.is_some() {
            self.warn("You insist... exiting now.");
            self.in_persistence(|context| context.discard_snapshots());
            return self.crash(1);
        }

        self.warn(format!("Received {signal} scheduling shutdown..."));
        self.process.shutdown.signal = Some(signal.to_owned());
        self.handle_signal();
        self.end_event();
    }

    /// Is the node shutting down? True while it waits for replicas or writes its final files. A shutdown is
    /// refused while the first append-only file is incomplete.
    pub fn is_leaving(&self) -> bool {
        self.process.shutdown.for_replicas.is_some() || self.persistence.is_exiting()
    }

    /// Handles `DEBUG PAUSE-CRON`. It only defers signals, which Redis handles in its cron.
    pub(super) fn pause_cron(&mut self, pause: bool) {
        self.process.shutdown.cron_paused = pause;
        // The final save must not begin here, in the middle of the client's pipeline or transaction.
        self.process.shutdown.cron_resumed = !pause;
    }

    /// Starts the shutdown that a signal has scheduled, if it can start now.
    pub(super) fn handle_signal(&mut self) {
        // A running shutdown keeps its options, and its final save does not start again.
        if self.process.shutdown.cron_paused || self.is_leaving() {
            return;
        }
        // As at startup, a signal ends the load of `DEBUG RELOAD` or `DEBUG LOADAOF`.
        if self.is_blocked() && !self.is_loading() {
            return self.defer(Event::Signal);
        }

        let Some(signal) = &self.process.shutdown.signal else { return };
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
        if let Some(request) = &mut self.process.shutdown.for_replicas {
            // A shutdown is already in progress, so this client waits for the same one.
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
        self.process.shutdown.for_replicas =
            Some(Request { save, force, clients, deadline: self.now + timeout });
    }

    /// Continues a shutdown that has waited for the cron, for the replicas, or for its timeout.
    pub(super) fn advance_shutdown(&mut self) {
        if std::mem::take(&mut self.process.shutdown.cron_resumed) {
            self.handle_signal();
        }

        let is_over =
            |request: &mut Request| self.now >= request.deadline || !self.replication.has_lagging_replicas();
        if let Some(request) = self.process.shutdown.for_replicas.take_if(is_over) {
            self.in_replication(|context| context.report_lagging_replicas());
            self.shut_down_with(request.save, request.force, request.clients);
        }
    }

    /// Writes the final files, and then exits.
    fn shut_down_with(&mut self, save: Option<bool>, force: bool, clients: Vec<ConnId>) {
        if self.in_persistence(|context| context.prepare_exit(force, &clients)) {
            self.in_persistence(|context| context.begin_exit(save, force, clients));
        }
    }

    /// `SHUTDOWN ABORT`. Returns false if there is nothing to abort.
    pub(super) fn abort_shutdown(&mut self) -> bool {
        let (signal, request) =
            (self.process.shutdown.signal.take(), self.process.shutdown.for_replicas.take());
        if signal.is_none() && request.is_none() {
            return false;
        }
        self.notice("Shutdown manually aborted.");
        let Some(request) = request else { return true };
        self.cancel_shutdown(request.clients);
        true
    }

    /// Ends a shutdown that has failed or was aborted. `clients` have sent `SHUTDOWN`, and get an error.
    pub(super) fn cancel_shutdown(&mut self, clients: Vec<ConnId>) {
        self.process.shutdown.signal = None;
        for client in clients {
            self.answer_waiting(client, |reply| reply.error(NO_SHUTDOWN));
        }
        self.release_postponed();
    }
}

/// `SHUTDOWN [NOSAVE | SAVE] [NOW] [FORCE] [ABORT]`
pub(crate) fn shutdown(node: &mut Node, conn: &mut Conn, args: Args<'_>) {
    let (mut save, mut force, mut abort, mut at_once) = (None, false, false, false);
    for index in 1..args.len() {
        if args.is(index, "nosave") && save != Some(true) {
            save = Some(false);
        } else if args.is(index, "save") && save != Some(false) {
            save = Some(true);
        } else if args.is(index, "force") {
            force = true;
        } else if args.is(index, "abort") {
            abort = true;
        } else if args.is(index, "now") {
            at_once = true;
        } else {
            return conn.encoder().error("ERR syntax error");
        }
    }
    if abort {
        return match args.len() {
            3.. => conn.encoder().error("ERR syntax error"),
            _ if node.abort_shutdown() => conn.encoder().simple("OK"),
            _ => conn.encoder().error("ERR No shutdown in progress."),
        };
    }
    if !force && !node.in_persistence(|context| context.may_exit()) {
        return conn.encoder().error(NO_SHUTDOWN);
    }
    // Never save while loading: a partial data set must not replace a complete one.
    let save = if node.persistence.is_loading() { Some(false) } else { save };
    node.blocking.block_until_done(conn, args);
    node.begin_shutdown(save, force, at_once, Some(conn.id));
}

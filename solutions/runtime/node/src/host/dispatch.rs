//! Parsing and executing commands. The consequences of a write are in [`propagate`](super::propagate).

use core_types::{Args, ExpiredKey, LogLevel, Origin, Reply};
use keyspace::{CommandSpec, Ctx, ErrorReply, Flags, Handler};

use crate::host::Node;
use crate::host::commands::HANDLERS;
use crate::host::conn::{Conn, Input, Replies};
use crate::host::http::is_http;
use crate::host::latency_monitor::LatencyEvent;
use crate::host::pubsub::subscriber_error;
use crate::layers::one_replica::{CommandFlags, NodeState, Refusal, expired_key, may_run};
use crate::layers::wire::Limits;
use crate::output_buffer::Encoder;
use crate::table::{Call, Run};

impl Node {
    /// Executes every complete command at the front of `buffer` and returns how many bytes they took.
    pub(crate) fn execute_all(&mut self, conn: &mut Conn, input: &mut Input, buffer: &[u8]) -> usize {
        let mut used = 0;
        self.resource_usage.start();

        while used < buffer.len() && !conn.closing && !conn.waits() && !conn.out.has_overflowed() {
            // The limits are read for each command, because the previous one may have been `AUTH`.
            let limits = Limits {
                bulk: self.config.proto_max_bulk_len as i64,
                authenticated: conn.authenticated || self.acl.is_open(),
                ..Limits::DEFAULT
            };
            let rest = &buffer[used..];
            let length = match input.decoder.decode(rest, &limits) {
                Ok(Some(length)) => length,
                Ok(None) => break,
                Err(error) => {
                    // We cannot tell where the next command begins, so the connection is of no further use.
                    let text = format!("Protocol error ({error}) from client: {}", conn.addr);
                    self.log(LogLevel::Verbose, text);
                    conn.encoder().error(&format!("ERR Protocol error: {error}"));
                    self.close_taken(conn);
                    return buffer.len();
                }
            };

            // A command that must wait stays in the buffer, and is parsed again when it may run.
            let args = input.decoder.args(rest);
            if !args.is_empty() && !self.execute(conn, args) {
                break;
            }
            used += length;
        }
        used
    }

    /// Runs the same checks as Redis, in the same order, and then the command. If the command must wait,
    /// returns false and changes nothing.
    fn execute(&mut self, conn: &mut Conn, args: Args<'_>) -> bool {
        let begin = conn.out.len();
        conn.reply_begins = begin;

        // Permissions come first, so that not even a redirection reaches a client that lacks them.
        let resolved = self.config.commands.resolve(args, self.sentinel.is_some());
        let authorized = resolved.and_then(|call| self.authorize(conn, call, args).map(|()| call));
        let called = authorized.as_ref().ok().copied();

        // Routing comes before admission. Otherwise a cluster replica would answer a write with `READONLY`,
        // and the client would not learn where the master is.
        if self.cluster.is_some()
            && let Some(call) = called
            && self.redirect(conn, call, args)
        {
            withhold_reply(conn);
            return true;
        }

        let admitted = authorized.and_then(|call| {
            self.admit(conn, call)?;
            subscriber_error(conn, call.spec.name).map_or(Ok(()), Err)?;
            self.enforce_maxmemory(conn, call.spec)?;
            Ok(call)
        });
        match admitted {
            Ok(call) if self.is_paused_for(conn, call.spec) => {
                self.postpone(conn);
                return false;
            }
            Ok(call) => self.queue_or_run(conn, call, args),
            // Neither an HTTP request nor `PARTITION` is in the command table, so both arrive as errors.
            Err(_) if is_http(args) => {
                self.close_http_client(conn);
                return true;
            }
            Err(_) if self.partition_command(conn, args) => {}
            Err(text) => self.refuse(conn, args, &text),
        }

        self.end_command(conn, called, args, begin);
        true
    }

    /// Runs an admitted command, unless it belongs in the client's open transaction.
    #[inline]
    fn queue_or_run(&mut self, conn: &mut Conn, call: Call, args: Args<'_>) {
        if self.queue(conn, call, args) {
            return;
        }
        self.run(conn, call, args, true);
        if !self.is_blocked() {
            self.after_command(conn);
        }
    }

    /// Does the work that is due when a command, or a whole transaction, has ended.
    #[inline]
    pub(super) fn after_command(&mut self, conn: &mut Conn) {
        // A later `WAIT` by this client waits until the replicas have acknowledged this offset.
        conn.last_write_offset = self.replication.offset();
        self.watches.settle(conn);

        // Blocked clients are served now, or the next command could take the element that they waited for.
        self.serve_waiting();
        self.block_for_flushall(Some(conn));
    }

    /// Updates a connection after its command was run, queued or refused. `begin` is the reply's index in the
    /// output.
    #[inline]
    fn end_command(&mut self, conn: &mut Conn, called: Option<Call>, args: Args<'_>, begin: usize) {
        if self.cluster.is_some() {
            conn.update_routing_flags(called);
        }

        // Withholding truncates the output, so it must precede the notifications that this client receives.
        withhold_reply(conn);
        self.publish_events(Some(conn));

        if conn.is_replica() {
            if conn.out.len() > begin {
                self.drop_replying_replica(conn, args, begin);
            } else if !self.replication.is_attached(conn.id) {
                // The command disconnected all replicas, but missed its own connection, which is taken out.
                self.close_taken(conn);
            }
        }
    }

    /// Disconnects a replica whose command produced a reply, as Redis does. The replica would read the reply
    /// as part of the replication stream. `begin` is the reply's index in the output.
    #[cold]
    fn drop_replying_replica(&mut self, conn: &mut Conn, args: Args<'_>, begin: usize) {
        let name =
            self.config.commands.resolve(args, self.sentinel.is_some()).map_or("NULL", |call| call.spec.name);
        let text = format!(
            "Replica generated a reply to command '{name}', disconnecting it: id={} addr={}",
            conn.client_id, conn.addr
        );
        self.log(LogLevel::Warning, text);
        if let Some(error) = conn.out.error_at(begin) {
            let error = String::from_utf8_lossy(error.trim_ascii_end());
            let text = format!(
                "== CRITICAL == This master is sending an error to its replica: '{error}' after processing the command \
                 '{name}'"
            );
            self.log(LogLevel::Warning, text);
        }
        self.drop_taken(conn);
    }

    /// Rejects a command before it runs. An open transaction will then fail at `EXEC`.
    pub(super) fn refuse(&mut self, conn: &mut Conn, args: Args<'_>, text: &str) {
        let is_sentinel = self.sentinel.is_some();
        let called = self.config.commands.find(args, is_sentinel).ok();
        if let Some(call) = called {
            self.stats.command(call.index).rejected += 1;
        }
        conn.fail_transaction();
        let begin = conn.out.len();
        if called.is_some_and(|call| call.spec.name == "exec") {
            conn.transaction = None;
            self.watches.unwatch_all(conn);
            let why = text.strip_prefix("ERR ").unwrap_or(text);
            let text = format!("EXECABORT Transaction discarded because of: {why}");
            conn.encoder().error(&text);
        } else {
            conn.encoder().error(text);
        }
        conn.out.error_at(begin).into_iter().for_each(|error| self.stats.count_error(error));
    }

    /// Runs one command that has been admitted, counts it, and shows it to the monitors.
    pub(crate) fn run(&mut self, conn: &mut Conn, call: Call, args: Args<'_>, may_block: bool) {
        self.run_unmonitored(conn, call, args, may_block);
        // A command that has blocked the node is shown when it ends.
        if !self.diagnostics.monitors.is_empty() && !self.blocked.is_blocked_by(conn.id) {
            self.show_to_monitors(conn, call.spec, args);
        }
    }

    /// Runs and counts a command without showing it to the monitors, as when a blocked command is retried.
    pub(crate) fn run_unmonitored(&mut self, conn: &mut Conn, call: Call, args: Args<'_>, may_block: bool) {
        conn.last_command = call.spec.name;
        self.stats.commands_processed += 1;
        // The previous command may have changed the limits, or the client's class.
        self.limit_output(conn);

        let begin = conn.out.len();
        let started_at = self.resource_usage.begun();
        match call.command.run {
            Run::Data(handler) => {
                match self.router().and_then(|router| router.unsupported(call.spec, args)) {
                    None => self.run_data(conn, handler, args, may_block),
                    Some(text) => conn.encoder().error(text),
                }
            }
            Run::Node(index) => HANDLERS[index].1(self, conn, args),
        }
        if !self.blocked.keep_command(call, args, started_at) {
            let took = self.resource_usage.lap(started_at);
            self.record_command(conn, call, args, begin, took);
        }
    }

    /// Records a command that took `micros` in the statistics, the latency monitor and the slow log. `begin`
    /// is the reply's index in the output.
    #[inline]
    pub(super) fn record_command(
        &mut self,
        conn: &Conn,
        call: Call,
        args: Args<'_>,
        begin: usize,
        micros: u64,
    ) {
        let counters = self.stats.command(call.index);
        counters.count(micros, self.config.latency_tracking);
        // A handler returns no result, so only its reply shows whether it has failed.
        if let Some(error) = conn.out.error_at(begin) {
            counters.failed += 1;
            self.stats.count_error(error);
        }

        self.note_command_latency(call.spec, micros);
        if self.is_slow(call.spec, micros) {
            let max_len = self.config.slowlog_max_len;
            self.diagnostics.slowlog.add(self.now, micros, call.spec.name, args, conn, max_len);
        }
    }

    /// Reports a command's duration to the latency monitor.
    #[inline]
    pub(super) fn note_command_latency(&mut self, spec: &CommandSpec, micros: u64) {
        let is_fast = spec.flags.contains(Flags::FAST);
        self.note_latency(if is_fast { LatencyEvent::FastCommand } else { LatencyEvent::Command }, micros);
    }

    /// Does a command that took this long belong in the slow log?
    #[inline]
    pub(super) fn is_slow(&self, spec: &CommandSpec, micros: u64) -> bool {
        let threshold = self.config.slowlog_log_slower_than;
        micros as i64 >= threshold && threshold >= 0 && !spec.flags.contains(Flags::SKIP_SLOWLOG)
    }

    /// Runs a data command, then propagates its changes or blocks its client.
    pub(crate) fn run_data(&mut self, conn: &mut Conn, handler: Handler, args: Args<'_>, may_block: bool) {
        let expired = match expired_key(self.replication.role(), Origin::Client) {
            // The replication offset must not change during a pause, so hide expired keys for now.
            ExpiredKey::Delete if self.is_paused() => ExpiredKey::Hide,
            policy => policy,
        };

        self.propagation.effects.wanted = self.wanted_events(Origin::Client);
        let mut reply = Encoder::new(&mut conn.out, conn.protocol);
        let mut ctx = Ctx {
            keyspace: &mut self.keyspace,
            db: conn.db,
            now: self.transaction_time.unwrap_or(self.now),
            expired,
            protocol: conn.protocol,
            may_block,
            reply: &mut reply,
            effects: &mut self.propagation.effects,
        };
        handler(&mut ctx, args);

        // `after_data` clears the effects, so a request to block must be taken out of them first.
        let wait = self.propagation.effects.wait.take();
        self.after_data(conn, args);
        if let Some(wait) = wait {
            self.note_awaited_slots(&wait.keys);
            self.blocking.block(conn, wait, args);
        }
    }

    /// Checks whether the node's current state allows this client to run this command.
    pub(crate) fn admit(&self, conn: &Conn, call: Call) -> Result<(), ErrorReply> {
        let spec = call.spec;

        // `EXEC` is admitted only if each of the queued commands would be.
        let queued = conn.transaction.as_ref().filter(|_| spec.name == "exec");
        let any = |flag| spec.flags.contains(flag) || queued.is_some_and(|queued| queued.any(flag));
        let all = |flag| spec.flags.contains(flag) && queued.is_none_or(|queued| queued.all(flag));
        let write = any(Flags::WRITE);

        // A master that cannot save would acknowledge writes that a restart loses. `PING` fails as well, so
        // that monitoring notices the problem.
        let is_write_or_ping = write || spec.name == "ping";
        if is_write_or_ping
            && let Some(text) = self.persistence.write_error(&self.config)
            && !self.replication.is_replica()
        {
            return Err(text);
        }

        // `min-replicas-to-write` limits how long an isolated master accepts writes that a failover discards.
        if write && let Some(text) = self.replication.write_refusal(self.now, &self.config) {
            return Err(text.into());
        }

        // A replica's master would never learn of a client's write, and a node that is loading has only part
        // of its data.
        let loading = self.persistence.is_loading();
        if self.replication.is_replica() || loading {
            let gate = NodeState {
                is_replica: self.replication.is_replica(),
                read_only: self.config.replica_read_only,
                link_up: self.replication.link_is_online(),
                serve_stale: self.config.replica_serve_stale_data,
                loading,
            };
            let traits =
                CommandFlags { write, while_stale: all(Flags::STALE), while_loading: all(Flags::LOADING) };
            may_run(&gate, Origin::Client, traits).map_err(|refusal| refusal.to_string())?;
        }
        if any(Flags::NO_ASYNC_LOADING) && self.is_async_loading() {
            return Err(Refusal::Loading.to_string().into());
        }

        // Replicas are exempt from `CLIENT PAUSE`, so otherwise a client could pose as one to evade it.
        let uses_keyspace = || any(Flags::WRITE) || any(Flags::READONLY) || any(Flags::MAY_REPLICATE);
        if conn.is_replica() && uses_keyspace() {
            return Err("ERR Replica can't interact with the keyspace".into());
        }

        Ok(())
    }
}

/// Removes the last command's reply if the client has turned replies off. Pub/Sub messages are kept.
fn withhold_reply(conn: &mut Conn) {
    if conn.replies != Replies::On {
        conn.out.truncate(conn.reply_begins);
    }
    conn.replies = match conn.replies {
        Replies::SkipNext => Replies::Skip,
        Replies::Skip => Replies::On,
        other => other,
    };
    conn.reply_begins = usize::MAX;
}

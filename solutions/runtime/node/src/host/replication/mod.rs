//! The host of [`crate::replication`]: connects the state machine to connections, snapshots and the data set.

mod apply;
pub(super) mod commands;
mod halt;
mod load;

use core_types::{Millis, Role};

use crate::effect::ConnId;
use crate::host::Node;
use crate::host::conn::Kind;
use crate::replication::{Activity, Context, Output};

/// The node's state for replication, outside the state machine.
#[derive(Default)]
pub(super) struct ReplicationHost {
    /// The connection to our master.
    master: Option<ConnId>,
    /// The connection to our master, while the cluster is still verifying the peer's identity.
    unverified: Option<ConnId>,
    /// The snapshot that is being received from our master.
    load: Option<load::Load>,
    /// The open slot migrations in that snapshot, until it has replaced our data.
    slot_states: String,
    /// The link is about to end, so the stream is applied without stopping at a `FLUSHALL`.
    is_draining: bool,
    /// The driver decides when a turn ends.
    deferred: bool,
}

impl Node {
    /// Runs an event on the replication state machine, and carries out its outputs.
    pub(super) fn in_replication<T>(&mut self, event: impl FnOnce(&mut Context<'_>) -> T) -> T {
        self.in_replication_during(self.activity(), event)
    }

    /// Like `in_replication`, with an `Activity` that is computed once for a whole batch of commands.
    #[inline]
    fn in_replication_during<T>(
        &mut self,
        activity: Activity,
        event: impl FnOnce(&mut Context<'_>) -> T,
    ) -> T {
        let Node { replication, config, rng, .. } = self;
        let result = event(&mut Context { replication, now: self.now, config, rng, activity });
        // Most commands from our master produce no output.
        if self.replication.has_outputs() {
            self.serve_replication();
        }
        result
    }

    #[inline]
    fn activity(&self) -> Activity {
        Activity {
            started_empty: self.persistence.started_empty,
            is_saving: self.persistence.is_busy(),
            in_transaction: self.propagation.in_unit(),
            is_paused: self.is_paused(),
            is_handing_over: self.cluster.as_ref().is_some_and(|cluster| cluster.election.is_pausing()),
        }
    }

    fn serve_replication(&mut self) {
        for output in self.replication.take_outputs() {
            self.do_for_replication(output);
        }
    }

    /// Carries out one output of the state machine.
    fn do_for_replication(&mut self, output: Output) {
        match output {
            Output::Log { level, text, as_replica } => self.log_as(as_replica, level, text),

            // Our replicas.
            Output::Send(replica, bytes) => self.send_raw(replica, &bytes),
            Output::Close(replica) => self.close(replica),
            Output::Abort(replica) => self.drop_now(replica),
            Output::BeginSnapshot => self.begin_replica_snapshot(),
            Output::ReplicaContinues => self.repeat_migrations(),
            Output::EmptySnapshot { replica, with_libraries } => {
                let snapshot = self.in_persistence(|context| context.empty_snapshot(with_libraries));
                self.in_replication(|context| context.empty_snapshot(replica, snapshot.into()));
            }

            // The link to our master.
            Output::Connect(to) => self.replication_host.master = Some(self.connect(to, Kind::MasterLink)),
            Output::SendToMaster(bytes) => {
                if let Some(master) = self.replication_host.master {
                    self.send_raw(master, &bytes);
                }
            }
            Output::Disconnect => {
                if let Some(master) = self.replication_host.master.take() {
                    self.close(master);
                }
            }

            // Our master's snapshot and stream.
            Output::BeginLoad => self.begin_master_load(),
            Output::Load(bytes) => self.load_from_master(bytes),
            Output::FinishLoad => self.finish_master_load(),
            Output::DataReplaced => {
                let slot_states = std::mem::take(&mut self.replication_host.slot_states);
                self.in_cluster(|context| context.load_slot_states(&slot_states));
            }
            Output::Note(note) => _ = self.in_cluster(|context| context.apply_note(&note)),
            Output::DiscardLoad => self.discard_master_load(),
            Output::Apply(bytes) => self.apply_stream(&bytes),

            // Clients that wait for replication.
            Output::AnswerWait(client, count) => {
                self.answer_waiting(client, |reply| reply.integer(count as i64));
            }
            Output::AcksChanged => {
                self.advance_shutdown();
                self.resume_clients();
            }
            Output::UnblockClients => self.disconnect_blocked(),
            Output::ResumeWrites => self.release_postponed(),

            // `CONFIG REWRITE` must save the new role, or a restart would undo a failover.
            Output::RoleChanged => {
                self.config.replicaof = match self.replication.role() {
                    Role::Master => None,
                    Role::Replica { of } => Some(of.clone()),
                };
            }
            Output::CompletenessChanged => _ = self.in_cluster(|context| context.configure()),
        }
    }

    /// Starts a snapshot for the replicas that wait for one.
    fn begin_replica_snapshot(&mut self) {
        let is_disk_backed = self.replication.is_snapshot_disk_backed();
        self.in_persistence(|context| context.begin_replica_job(is_disk_backed));

        // Take the first step now. For a small data set, that completes the snapshot.
        self.advance_job();

        // These replicas get the stream only from here on, so they have missed the earlier migration states.
        self.repeat_migrations();
        self.replicate_migrations();
    }

    /// Handles an established connection, if it is the link to our master.
    pub(super) fn link_connected(&mut self, id: ConnId) {
        if self.replication_host.master == Some(id) {
            self.replication_host.unverified = Some(id);
            if self.in_cluster(|context| context.verify_master()) != Some(false) {
                self.master_verified();
            }
        }
    }

    /// Starts the handshake, now that the peer is known to be our master.
    pub(super) fn master_verified(&mut self) {
        let host = &mut self.replication_host;
        if host.unverified.take().is_some_and(|id| host.master == Some(id)) {
            let is_valkey = self.cluster.as_ref().is_some_and(|cluster| cluster.follows_valkey());
            self.replication.request_set_slot(is_valkey);
            self.in_replication(|context| context.link_connected());
        }
    }

    /// Applies what our master has sent, if it has closed this connection. The master may have died, so these
    /// writes may exist nowhere else.
    pub(super) fn drain_master_link(&mut self, id: ConnId) {
        if self.replication_host.master == Some(id) {
            self.apply_received_stream();
        }
    }

    /// Runs an event that may change a replica's role or master. Every such event goes through here, because
    /// the change ends the link, and the writes that it has delivered may exist nowhere else.
    pub(super) fn change_role<T>(&mut self, event: impl FnOnce(&mut Context<'_>) -> T) -> T {
        self.apply_received_stream();
        self.in_replication(event)
    }

    /// Applies the stream that waits for the snapshot's file. It must not become part of a client's
    /// transaction, so `EXEC` calls this in advance if the transaction may change the role.
    pub(super) fn apply_received_stream(&mut self) {
        if !self.propagation.in_unit() {
            self.replication_host.is_draining = true;
            self.in_replication(|context| context.start_stream());
            self.replication_host.is_draining = false;
        }
    }

    /// Handles the end of a connection, if it is the link to our master. `failed` is the connect error.
    pub(super) fn link_lost(&mut self, id: ConnId, failed: Option<&str>) {
        if self.replication_host.master.take_if(|master| *master == id).is_some() {
            self.in_replication(|context| match failed {
                Some(why) => context.link_failed(why),
                None => context.link_closed(),
            });
        }
    }

    /// From now on, replicas are fed only when the driver calls `end_turn`. By calling that after all
    /// available input and before writing, a driver gets one write per replica for the whole batch. By
    /// default replicas are fed after each event.
    pub fn defer_feeding(&mut self) {
        self.replication_host.deferred = true;
    }

    /// Does `end_turn` have work to do?
    pub fn wants_turn(&self) -> bool {
        // The end of a turn may run commands or begin a snapshot, so a blocked node must not reach it.
        self.replication.wants_turn() && !self.is_blocked()
    }

    /// Feeds the replicas, after the driver has delivered all available input.
    pub fn end_turn(&mut self, now: Millis) {
        self.now = now;
        while self.wants_turn() {
            self.in_replication(|context| context.end_turn());
        }
    }

    /// Ends the turn after each event, unless the driver has called `defer_feeding`.
    #[inline]
    pub(super) fn auto_end_turn(&mut self) {
        if self.is_blocked() {
            // Earlier writes are being acknowledged, so the replicas must not have to wait for them.
            self.in_replication(|context| context.feed_now());
        } else if !self.replication_host.deferred {
            self.end_turn(self.now);
        }
    }

    /// The memory of the output buffers of all replicas' connections.
    pub(super) fn replica_buffers(&self) -> usize {
        self.replication.replicas().filter_map(|id| self.conns.get(id)).map(|conn| conn.out.capacity()).sum()
    }
}

//! A replica's connection to its master.

use bytes::{Bytes, BytesMut};
use core_types::{ArgsBuf, Endpoint, LogLevel, Machine, Millis, Offset, Role, write_command};

use super::{Batch, Context, Output};
use crate::layers::offsets::psync_request;
use crate::layers::one_replica::{Link, LinkConfig, LinkInput, LinkOutput, LinkState};
use crate::layers::trees;

impl Context<'_> {
    /// [`Output::Connect`] has succeeded.
    pub fn link_connected(&mut self) {
        self.drive_link(LinkInput::Connected);
    }

    /// [`Output::Connect`] has failed.
    pub fn link_failed(&mut self, why: &str) {
        self.forget_connection();
        self.drive_link(LinkInput::ConnectFailed(why.to_string()));
    }

    /// The connection to the master has closed, without an [`Output::Disconnect`] from us.
    pub fn link_closed(&mut self) {
        self.forget_connection();
        self.upstream_changed(trees::UpstreamEvent::LinkLost);
        self.drive_link(LinkInput::Closed);
    }

    /// Handles bytes from the master. Stream bytes are returned as a batch, which the host applies in place.
    pub fn receive_from_master<'d>(&mut self, data: &'d [u8]) -> Option<Batch<'d>> {
        if !self.replication.link_is_online() {
            let upstream = self.replication.upstream.as_mut()?;
            upstream.pairing.is_attaching |= matches!(upstream.link.state(), LinkState::Handshake(_));
            self.drive_link(LinkInput::Received(Bytes::copy_from_slice(data)));
            return None;
        }
        if let Some(keepalive) = &mut self.replication.upstream.as_mut()?.keepalive {
            keepalive.on_receive(self.now);
        }
        self.replication.begin_batch(data)
    }

    /// Handles `REPLCONF GETACK` from a normal client. As in Redis, the ACK is sent to our master.
    pub fn acknowledge_unasked(&mut self) {
        if self.replication.link_is_online() {
            self.acknowledge(self.replication.offset());
        }
    }

    /// Stops replicating, because the host cannot apply the master's data. Only `REPLICAOF` restarts the
    /// link.
    pub fn halt(&mut self, obstacle: &str) {
        let Role::Replica { of } = self.replication.role.clone() else { return };
        let again = match self.config.cluster_enabled {
            true => "CLUSTER REPLICATE".to_string(),
            false => format!("REPLICAOF {} {}", of.host, of.port),
        };
        self.warn(format!(
            "== CRITICAL == This replica cannot apply {obstacle} from its master {of}. The link stays down, and this node \
             must not be promoted. Remove the cause, then force a full resync with {again}. Redis would skip a \
             command that it cannot apply, unless configured to panic, and exit at such a snapshot."
        ));
        self.close_link();
        let link = self.new_link(of);
        if let Some(upstream) = &mut self.replication.upstream {
            upstream.halt(link);
        }
        self.ask(Output::CompletenessChanged);
    }

    pub(super) fn new_link(&self, master: Endpoint) -> Link {
        let mut link = Link::new(master, self.link_config());
        link.delegate_timeout();
        link
    }

    pub(super) fn link_config(&self) -> LinkConfig {
        LinkConfig {
            user: self.config.masteruser.clone(),
            password: self.config.masterauth.clone(),
            listening_port: match self.config.replica_announce_port {
                0 => self.config.port,
                announced => announced,
            },
            announce_ip: self.config.replica_announce_ip.clone(),
            timeout: self.config.repl_timeout,
            retry: Millis::from_secs(1),
        }
    }

    pub(super) fn close_link(&mut self) {
        self.forget_connection();
        self.ask(Output::Disconnect);
    }

    /// Restarts the link after a protocol error, as if the master had closed it.
    pub(super) fn reconnect(&mut self) {
        self.ask(Output::Disconnect);
        self.link_closed();
    }

    /// Discards the bytes that were received but not applied.
    fn forget_connection(&mut self) {
        let Some(upstream) = &mut self.replication.upstream else { return };
        let was_loading = upstream.incoming.is_some();
        upstream.cut_short |= was_loading;
        upstream.pairing.has_failed |= std::mem::take(&mut upstream.pairing.is_attaching);
        upstream.forget_received();
        upstream.mark_down(self.now);
        if was_loading {
            self.ask(Output::DiscardLoad);
        }
    }

    pub(super) fn drive_link(&mut self, input: LinkInput) {
        self.with_link(|link, now, out| link.step(now, input, out));
    }

    /// Passes one event to chapter 1's link, and executes its outputs.
    pub(super) fn with_link(&mut self, event: impl FnOnce(&mut Link, Millis, &mut Vec<LinkOutput>)) {
        let Some(upstream) = &mut self.replication.upstream else { return };
        let mut outputs = Vec::new();
        event(&mut upstream.link, self.now, &mut outputs);
        for output in outputs {
            match output {
                LinkOutput::Connect(to) => self.open_link(to),
                LinkOutput::Send(command) => self.send_to_master(&self.with_version(command)),
                LinkOutput::Disconnect => {
                    self.close_link();
                    self.abort_refused_failover();
                }
                LinkOutput::BeginSync { id, offset } => self.begin_sync(id, offset),
                LinkOutput::Continue { id } => self.continue_stream(id),
                LinkOutput::Snapshot(bytes) => self.load_more(bytes),
                LinkOutput::Load => self.ask(Output::FinishLoad),
                LinkOutput::Stream(bytes) => self.ask(Output::Apply(bytes)),
                LinkOutput::Log(level, text) => self.log(level, text),
            }
        }
    }

    /// Announces the highest possible version to the master if the last snapshot was truncated. Valkey 9 uses
    /// the RDB format of the replica's version, by default Redis 7.2's, and aborts at any value that this
    /// format lacks. In its newest format we receive that key, so we can halt and report it instead of asking
    /// for snapshots for ever. Other masters reply with a harmless error.
    ///
    /// Valkey replicates `CLUSTER SETSLOT` only if a replica has announced version 8 or later.
    fn with_version(&self, mut command: ArgsBuf) -> ArgsBuf {
        let version = match &self.replication.upstream {
            Some(upstream) if upstream.cut_short => "255.255.255",
            Some(upstream) if upstream.wants_set_slot => "8.0.0",
            _ => return command,
        };
        if command.as_args().is(0, "REPLCONF") && command.as_args().is(1, "capa") {
            command.push(b"version");
            command.push(version.as_bytes());
        }
        command
    }

    /// Connects to the master, to request a partial or a full resynchronisation.
    fn open_link(&mut self, to: Endpoint) {
        let (history, has_handed_over) = (self.replication.history, self.replication.has_handed_over());
        let Some(upstream) = &mut self.replication.upstream else { return };
        let mut request = psync_request(upstream.held(history).as_ref());
        if has_handed_over {
            // Ask the target to promote itself before it answers the `PSYNC`.
            request.push(b"FAILOVER");
        }
        upstream.asked = false;
        upstream.link.set_psync_request(request);
        self.ask(Output::Connect(to));
        self.log_priority();
    }

    fn log_priority(&mut self) {
        let Some(upstream) = &self.replication.upstream else { return };
        let (reported, configured) =
            (upstream.priority(self.config, self.activity.started_empty), self.config.replica_priority);
        if reported != configured {
            let text = format!(
                "Reporting priority {reported} until synchronized. Redis would have reported {configured}."
            );
            self.log(LogLevel::Verbose, text);
        }
    }

    fn send_to_master(&mut self, command: &ArgsBuf) {
        let Some(upstream) = &mut self.replication.upstream else { return };
        let args = command.as_args();
        upstream.asked |= args.is(0, "PSYNC");
        upstream.pairing.has_asked |= upstream.asked;
        if let Some(keepalive) = &mut upstream.keepalive
            && args.is(1, "ACK")
        {
            keepalive.acked(self.now);
        }
        let mut bytes = BytesMut::new();
        write_command(&mut bytes, args.iter());
        self.ask(Output::SendToMaster(bytes));
        if args.is(0, "PSYNC") {
            self.log_priority();
        }
    }

    pub(super) fn acknowledge(&mut self, offset: Offset) {
        self.send_to_master(&ArgsBuf::from_parts(["REPLCONF", "ACK", &offset.to_string()]));
    }

    /// Aborts our `FAILOVER` if the link closed after `PSYNC`, which means that the target refused it.
    fn abort_refused_failover(&mut self) {
        let asked =
            self.replication.upstream.as_mut().is_some_and(|upstream| std::mem::take(&mut upstream.asked));
        if asked && self.replication.has_handed_over() {
            self.abort_failover("Failover target rejected psync request");
        }
    }
}

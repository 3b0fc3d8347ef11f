//! Runs an unmodified `node::Node` in the simulator, as `server` runs it on real sockets.
//!
//! - [`NodeHost`] is the driver. [`Client`] and [`WaitClient`] are clients; [`load`] generates commands.
//! - [`rules`] has the invariants of a master and its replicas, and [`Ledger`] those of a whole tree.
//! - [`resync`] checks when a partial resynchronisation must happen.
//! - [`sentinels`] has the invariants of Sentinel. [`SentinelClient`] is a Sentinel-aware client.
//! - [`clusters`] has the invariants of a cluster, and a cluster client.
//! - [`tamper`] makes faulty nodes, to test that the rules catch them.
//! - [`Group`] runs scripts such as the [`measurements`]. [`schedules`] play a learner's schedule.

mod client;
pub mod clusters;
mod console;
#[cfg(feature = "nodes")]
mod digest;
mod disk;
#[cfg(feature = "nodes")]
mod group;
mod link;
pub mod load;
#[cfg(feature = "nodes")]
pub mod measurements;
#[cfg(feature = "nodes")]
mod replication_audit;
pub mod resync;
pub mod rules;
pub mod schedules;
mod sentinel_client;
pub mod sentinels;
mod setup;
#[cfg(feature = "nodes")]
pub mod stories;
pub mod tamper;
mod wait_client;

use std::collections::{BTreeMap, BTreeSet};

use core_types::{Broken, LogLevel, Millis, Rng, Role};
use node::config::Config;
use node::{ConnId, Effect, Node, Peer, ProgramEnd};

use crate::world::{Boot, Conn, Host, Input, Io};

pub use client::{Client, Load};
#[cfg(feature = "nodes")]
pub use group::Group;
#[cfg(feature = "nodes")]
pub use replication_audit::Ledger;
pub use sentinel_client::SentinelClient;
pub use setup::{BUS_PORT, NODES_FILE, PORT, SENTINEL_PORT, SHOP, config, run_id};
pub use wait_client::WaitClient;

use clusters::Wiretap;
use disk::{Delay, Drive, Liar};
use resync::{Sync, SyncState};
use sentinels::SentinelTap;
use tamper::{Passing, Tampered, Way};

/// A node on a host of the simulated world.
pub struct NodeHost {
    node: Node,
    /// The lowest log level that the trace shows; `None` shows no log lines.
    log: Option<LogLevel>,
    tampered: Option<Tampered>,
    drive: Drive,
    /// The name and content of a file to write before the process starts.
    installed: Option<(String, String)>,
    /// Commands to run at each start.
    orders: Vec<String>,
    /// An operator has given this process a `FAILOVER` subcommand on its console.
    told_to_fail_over: bool,
    /// Skips the node's own invariant checks.
    unchecked: bool,
    /// The events and votes that a sentinel has sent.
    sentinel_tap: Option<SentinelTap>,
    /// The packets sent on the cluster bus, if they are recorded.
    wiretap: Option<Wiretap>,
    to_world: BTreeMap<ConnId, Conn>,
    to_node: BTreeMap<Conn, ConnId>,
    /// Connections that the node opened to its master. Excludes cluster bus links.
    links: BTreeSet<ConnId>,
    /// The `PSYNC` requests and replies that the node has sent, in order.
    syncs: Vec<Sync>,
    /// The node's state when it handled each `PSYNC`. Saved because `+FULLRESYNC` may be sent much later.
    decided: BTreeMap<Conn, SyncState>,
    /// The connection of an operator's terminal, and the reply to its last command so far.
    terminal: Option<ConnId>,
    terminal_reply: Vec<u8>,
}

impl NodeHost {
    /// Starts a node that ignores its files. The host must listen on the configured port.
    pub fn new(config: Config, boot: &Boot) -> NodeHost {
        NodeHost::around(Node::new(config, boot.seed, boot.now))
    }

    /// Like [`new`](NodeHost::new), but first loads the files that an earlier run left on the host's disk.
    pub fn with_files(config: Config, boot: &Boot) -> NodeHost {
        NodeHost::around(Node::with_files(config, boot.seed, boot.now))
    }

    /// Like [`with_files`](NodeHost::with_files), but reads the configuration from `file` on the host's disk.
    /// If the file is missing, it is created with the text `first`. `sentinel` adds `--sentinel`.
    ///
    /// # Panics
    /// If the configuration is invalid, which means that a node wrote a file that it cannot read.
    pub fn configured(boot: &Boot, file: &str, first: &str, sentinel: bool) -> NodeHost {
        let kept = boot.disk.read(file).map(|bytes| String::from_utf8_lossy(bytes).into_owned());
        let text = kept.unwrap_or_else(|| first.to_string());
        let args = if sentinel { vec![file, "--sentinel"] } else { vec![file] };
        let config = Config::from_args(&args, &mut |_| Ok(text.clone().into()));
        let config = config.unwrap_or_else(|error| panic!("{}: {error} in:\n{text}", boot.name));
        let mut host = NodeHost::with_files(config, boot);
        host.installed = Some((file.into(), text));
        host
    }

    fn around(node: Node) -> NodeHost {
        let sentinel_tap = node.sentinel_id().map(|_| SentinelTap::default());
        NodeHost {
            node,
            installed: None,
            orders: Vec::new(),
            told_to_fail_over: false,
            unchecked: false,
            sentinel_tap,
            wiretap: None,
            log: None,
            tampered: None,
            drive: Drive::default(),
            to_world: BTreeMap::new(),
            to_node: BTreeMap::new(),
            links: BTreeSet::new(),
            syncs: Vec::new(),
            decided: BTreeMap::new(),
            terminal: None,
            terminal_reply: Vec::new(),
        }
    }

    /// Shows log lines of this level and above in the trace.
    #[must_use]
    pub fn with_log(mut self, level: LogLevel) -> NodeHost {
        self.log = Some(level);
        self
    }

    /// Delays each disk request by a random time within `pace`. By default, requests complete at once, so a
    /// crash never interrupts one.
    #[must_use]
    pub fn with_slow_disk(mut self, pace: (Millis, Millis), seed: u64) -> NodeHost {
        self.drive.pace = Some(Delay { span: pace, rng: Rng::new(seed) });
        self
    }

    /// Undoes [`with_slow_disk`](NodeHost::with_slow_disk).
    #[must_use]
    pub fn with_instant_disk(mut self) -> NodeHost {
        self.drive.pace = None;
        self
    }

    /// Gives the host a faulty disk that reports a sync at once, but performs it after `delay`.
    #[must_use]
    pub fn with_lying_disk(mut self, delay: (Millis, Millis), seed: u64) -> NodeHost {
        let delay = Delay { span: delay, rng: Rng::new(seed) };
        self.drive.liar = Some(Liar { delay, unsynced: Vec::new(), count: 0 });
        self
    }

    /// Makes each `fsync` take this long, until the next restart. Plain writes still complete at once.
    pub fn slow_syncs(&mut self, each: Millis) {
        self.drive.sync = each;
    }

    /// Makes the disk full, or frees it again. Overwriting existing bytes needs no space.
    pub fn fill_disk(&mut self, full: bool) {
        self.limit_disk(full.then_some(0));
    }

    /// Limits the total size of all files, in bytes. A write that does not fit writes nothing.
    pub fn limit_disk(&mut self, capacity: Option<usize>) {
        self.drive.capacity = capacity;
    }

    /// Makes the disk read-only, or writable again.
    pub fn protect_disk(&mut self, read_only: bool) {
        self.drive.read_only = read_only;
    }

    /// Writes this file to the host's disk before the process starts, replacing any existing one.
    #[must_use]
    pub fn with_file(mut self, name: &str, text: &str) -> NodeHost {
        self.installed = Some((name.into(), text.into()));
        self
    }

    /// Skips the node's own invariant checks, which dominate the run time of a large cluster.
    #[must_use]
    pub fn without_checks(mut self) -> NodeHost {
        self.unchecked = true;
        self
    }

    /// Runs this command at each start. Useful for settings that have no configuration directive.
    #[must_use]
    pub fn with_order(mut self, command: &str) -> NodeHost {
        self.orders.push(command.into());
        self
    }

    /// Changes, drops or adds bytes that the node receives or sends. See [`tamper`].
    #[must_use]
    pub fn with_tampering(mut self, tamper: impl FnMut(Passing<'_>) + 'static) -> NodeHost {
        self.tampered = Some(Tampered { tamper: Box::new(tamper), unsent: BTreeMap::new() });
        self
    }

    /// The node.
    pub fn node(&self) -> &Node {
        &self.node
    }

    /// The connection with the node's master, if it has one.
    pub fn link(&self) -> Option<Conn> {
        self.links.first().and_then(|id| self.to_world.get(id)).copied()
    }

    /// The events and votes that this process has sent, if it is a sentinel.
    pub fn sentinel_tap(&self) -> Option<&SentinelTap> {
        self.sentinel_tap.as_ref()
    }

    /// Records the packets that the node sends on the cluster bus.
    #[must_use]
    pub fn with_wiretap(mut self) -> NodeHost {
        self.wiretap = Some(Wiretap::default());
        self
    }

    /// The `PSYNC` requests and replies that this process has sent, in order.
    pub fn syncs(&self) -> &[Sync] {
        &self.syncs
    }

    /// Performs the node's effects and sends its output, until neither is left.
    fn serve(&mut self, io: &mut Io<'_, '_>) {
        let now = io.now();
        loop {
            if let Some(effect) = self.node.poll_effect() {
                self.perform(now, effect, io);
            } else if let Some(id) = self.node.wants_write() {
                self.write(now, id, io);
            } else {
                return;
            }
        }
    }

    fn perform(&mut self, now: Millis, effect: Effect, io: &mut Io<'_, '_>) {
        match effect {
            Effect::Connect { conn, to } => {
                let ours = io.connect(&to);
                self.remember(conn, ours);
                if !self.node.is_bus(conn) {
                    self.links.insert(conn);
                }
            }
            Effect::Close { conn } => {
                self.write(now, conn, io);
                if let Some(ours) = self.to_world.get(&conn).copied() {
                    self.forget(ours);
                    io.close(ours);
                }
                self.terminal.take_if(|terminal| *terminal == conn);
                self.node.closed(now, conn);
            }
            Effect::Log { level, role, text } => {
                io.log(level, role, &text);
                if let Some(sentinel_tap) = &mut self.sentinel_tap {
                    sentinel_tap.logged(&text);
                }
                if self.log.is_some_and(|shown| level >= shown) {
                    io.note(text);
                }
            }
            // Ignored: the simulator pauses processes with `Fault::Pause` instead.
            Effect::Stall { .. } => {}
            Effect::File(effect) => self.drive.ask(&mut self.node, effect, io),
            // The simulator runs no scripts, and reports each as successful.
            Effect::Run { id, .. } => self.node.run_ended(now, id, ProgramEnd::Code(0)),
            // Ignored: no script runs, and the simulator creates partitions with `Fault::Cut` instead.
            Effect::EndRun { .. } | Effect::Partition => {}
            Effect::Exit { .. } => io.exit(),
        }
    }

    fn write(&mut self, now: Millis, id: ConnId, io: &mut Io<'_, '_>) {
        if self.terminal == Some(id) {
            let reply = self.take_reply(now, id);
            return self.terminal_reply.extend(reply);
        }
        let Some(&conn) = self.to_world.get(&id) else { return };
        if self.tampered.is_some() {
            return self.write_tampered(now, id, conn, io);
        }
        // Sending can produce more output: the replication stream follows a finished snapshot.
        loop {
            let pending = self.node.pending(id);
            let (len, taken) = (pending.len(), io.write(conn, pending));
            if taken > 0 {
                if let Some(wiretap) = self.wiretap.as_mut().filter(|_| self.node.is_bus(id)) {
                    wiretap.note_sent(conn, &pending[..taken]);
                }
                let decided = &mut self.decided;
                match &mut self.sentinel_tap {
                    Some(sentinel_tap) => sentinel_tap.note_sent(pending),
                    None => {
                        let to_master = self.links.contains(&id);
                        self.syncs.extend(Sync::parse(&self.node, decided, conn, to_master, pending));
                    }
                }
                self.node.sent(now, id, taken);
            }
            if taken < len || len == 0 {
                return;
            }
        }
    }

    /// Like `write`, but through the tampering hook. The node counts all of its output as sent.
    fn write_tampered(&mut self, now: Millis, id: ConnId, conn: Conn, io: &mut Io<'_, '_>) {
        let Some(tampered) = &mut self.tampered else { return };
        let to_master = self.links.contains(&id);
        loop {
            let mut bytes = self.node.pending(id).to_vec();
            if bytes.is_empty() {
                break;
            }
            self.node.sent(now, id, bytes.len());
            let way = Way::Out;
            (tampered.tamper)(Passing { node: &self.node, conn, to_master, way, bytes: &mut bytes });
            if let Some(sentinel_tap) = &mut self.sentinel_tap {
                sentinel_tap.note_sent(&bytes);
            }
            self.syncs.extend(Sync::parse(&self.node, &mut self.decided, conn, to_master, &bytes));
            tampered.unsent.entry(conn).or_default().extend_from_slice(&bytes);
        }
        let unsent = tampered.unsent.entry(conn).or_default();
        let taken = io.write(conn, unsent);
        let sent = unsent.split_to(taken);
        if let Some(wiretap) = self.wiretap.as_mut().filter(|_| self.node.is_bus(id)) {
            wiretap.note_sent(conn, &sent);
        }
    }

    fn remember(&mut self, id: ConnId, conn: Conn) {
        self.to_world.insert(id, conn);
        self.to_node.insert(conn, id);
    }

    fn forget(&mut self, conn: Conn) -> Option<ConnId> {
        if let Some(tampered) = &mut self.tampered {
            tampered.unsent.remove(&conn);
        }
        if let Some(wiretap) = &mut self.wiretap {
            wiretap.closed(conn);
        }
        self.decided.remove(&conn);
        let id = self.to_node.remove(&conn)?;
        self.to_world.remove(&id);
        self.links.remove(&id);
        Some(id)
    }
}

impl Host for NodeHost {
    fn handle(&mut self, input: Input<'_>, io: &mut Io<'_, '_>) {
        let now = io.now();
        let was_blocked = self.node.is_blocked();
        let last_vote = Wiretap::last_vote(&self.node);
        match input {
            Input::Start => {
                if let Some((name, text)) = self.installed.take() {
                    io.disk().write(&name, text.as_bytes());
                    io.disk().sync(&name);
                }
                for order in std::mem::take(&mut self.orders) {
                    self.order(io, &order);
                }
            }
            Input::Accepted { conn, port, peer } => {
                let peer = Peer { addr: peer.into(), local_addr: io.local_address(conn), loopback: true };
                // A cluster node has a second port, for the cluster bus.
                let id = match port == self.node.config().port {
                    true => self.node.accept(now, peer),
                    false => self.node.accept_bus(now, peer),
                };
                self.remember(id, conn);
            }
            Input::Connected { conn } => {
                if let Some(&id) = self.to_node.get(&conn) {
                    self.node.connected(now, id, &io.local_address(conn));
                }
            }
            Input::Refused { conn, why } => {
                if let Some(id) = self.forget(conn) {
                    self.node.connect_failed(now, id, why);
                }
            }
            Input::Received { conn, bytes } => {
                let Some(&id) = self.to_node.get(&conn) else { return };
                let (state, counts) = (SyncState::of(&self.node), self.node.sync_counts());
                let mut altered = None;
                if let Some(tampered) = &mut self.tampered {
                    let (node, to_master) = (&self.node, self.links.contains(&id));
                    let bytes = altered.insert(bytes.to_vec());
                    (tampered.tamper)(Passing { node, conn, to_master, way: Way::In, bytes });
                }
                let bytes = altered.as_deref().unwrap_or(bytes);
                match self.wiretap.as_mut().filter(|_| self.node.is_bus(id)) {
                    Some(wiretap) => wiretap.deliver(&mut self.node, now, id, conn, bytes),
                    None => self.node.receive(now, id, bytes),
                }
                if self.node.sync_counts() != counts {
                    self.decided.insert(conn, state);
                }
            }
            Input::Writable { conn } => {
                if let Some(&id) = self.to_node.get(&conn) {
                    self.write(now, id, io);
                }
            }
            Input::Closed { conn } => {
                if let Some(id) = self.forget(conn) {
                    self.node.closed(now, id);
                }
            }
            Input::Tick => {
                self.drive.tick(&mut self.node, io);
                self.node.tick(now);
            }
        }
        self.serve(io);

        // A blocked node defers a vote request, and decides during whichever input ends the block.
        if let Some(wiretap) = self.wiretap.as_mut().filter(|_| was_blocked) {
            wiretap.note_vote_since(&self.node, last_vote);
        }
    }

    fn next_deadline(&self) -> Option<Millis> {
        self.node.next_deadline().into_iter().chain(self.drive.next).min()
    }

    fn check_invariants(&self) -> Result<(), Broken> {
        if self.unchecked { Ok(()) } else { self.node.check_invariants() }
    }

    fn accepts_input(&self, conn: Conn) -> bool {
        self.to_node.get(&conn).is_none_or(|&id| self.node.accepts_input(id))
    }

    fn state(&self) -> Option<String> {
        Some(match (self.node.role(), self.node.link_state()) {
            _ if self.sentinel_tap.is_some() => sentinels::describe(&self.node),
            _ if self.node.is_loading() => "Loading files".into(),
            _ if self.wiretap.is_some() => clusters::describe(&self.node).unwrap_or_else(|| "Waking".into()),
            (Role::Master, _) => "Master".into(),
            (Role::Replica { .. }, Some(link)) => link.to_string(),
            (Role::Replica { .. }, None) => "Replica".into(),
        })
    }
}

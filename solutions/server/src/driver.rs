//! The state that all connections share: the node, the read buffer, and the execution of the node's effects.

use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::future::poll_fn;
use std::net::SocketAddr;
use std::rc::Rc;
use std::time::Duration;

use core_types::{Endpoint, LogLevel, Millis};
use node::config::Mode;
use node::{ConnId, Effect, Node, Peer};
use socket2::{SockRef, TcpKeepalive};
use tokio::net::TcpStream;
use tokio::sync::Notify;
use tokio::task::spawn_local;

use crate::allocator::MemoryReleaser;
use crate::connection::{Connection, open};
use crate::disk::Disk;
use crate::listeners::{Listeners, PortKind};
use crate::log::Log;
use crate::meters::used_memory;
use crate::sentinel_scripts::{self, SentinelScripts};
use crate::socket::Socket;
use crate::tasks::{ConnState, Connections, Timer, Writers, scratch};
use crate::{clock, reason};

pub(crate) struct Driver {
    pub(crate) node: RefCell<Node>,
    /// The read buffer of all tasks. A task passes its contents to the node before it yields.
    pub(crate) scratch: RefCell<Box<[u8]>>,
    log: Log,
    pub(crate) disk: Disk,
    pub(crate) programs: SentinelScripts,
    pub(crate) listeners: Rc<Listeners>,
    connections: Connections<ConnId>,
    /// Connections that the node has closed, but that stay open until their peer's partition heals.
    held: RefCell<Vec<Rc<ConnState>>>,
    /// True while a test partition is active.
    pub(crate) partitioned: Cell<bool>,
    /// The last value of [`Node::blocks_ended`]. The paused tasks must be woken when it changes.
    blocks_ended: Cell<u64>,
    /// The connections whose tasks wait for the node to accept their input.
    pub(crate) paused: RefCell<BTreeSet<ConnId>>,
    writers: Writers<ConnId>,
    timer: Timer,
    /// Notified when the append-only file has data to write.
    flush: Notify,
    exit: Cell<Option<i32>>,
    pub(crate) exited: Notify,
}

impl Driver {
    pub(crate) fn new(node: Node, log: Log, disk: Disk, listeners: Rc<Listeners>) -> Rc<Driver> {
        Rc::new(Driver {
            node: RefCell::new(node),
            scratch: scratch(),
            log,
            disk,
            programs: SentinelScripts::default(),
            listeners,
            connections: Connections::default(),
            held: RefCell::default(),
            partitioned: Cell::new(false),
            blocks_ended: Cell::new(0),
            paused: RefCell::default(),
            writers: Writers::default(),
            timer: Timer::default(),
            flush: Notify::new(),
            exit: Cell::new(None),
            exited: Notify::new(),
        })
    }

    /// Passes one event to the node, and executes the resulting effects.
    pub(crate) fn event<R>(self: &Rc<Self>, handle: impl FnOnce(&mut Node, Millis) -> R) -> R {
        let result = handle(&mut self.node.borrow_mut(), clock::now());
        self.settle();
        result
    }

    /// Executes the node's effects, and queues the connections that have pending output.
    pub(crate) fn settle(self: &Rc<Self>) {
        loop {
            let effect = self.node.borrow_mut().poll_effect();
            match effect {
                Some(effect) => self.execute(effect),
                None => break,
            }
        }
        let mut node = self.node.borrow_mut();
        while let Some(id) = node.wants_write() {
            self.writers.push(id);
        }
        if node.wants_flush() {
            self.flush.notify_one();
        }
        if node.wants_turn() {
            self.writers.wake();
        }
        if self.blocks_ended.replace(node.blocks_ended()) != node.blocks_ended() {
            for state in self.paused.take().into_iter().filter_map(|id| self.connections.get(id)) {
                state.waker.wake();
            }
            self.listeners.wake();
        }
        self.timer.want(node.next_deadline());
    }

    fn execute(self: &Rc<Self>, effect: Effect) {
        match effect {
            Effect::Log { level, role, text } => self.log.line(role, level, &text),
            Effect::Connect { conn, to } => {
                let state = self.connections.add(conn);
                state.cut.set(self.node.borrow().is_cut(conn));
                spawn_local(open(Rc::clone(self), conn, state, to));
            }
            Effect::Close { conn } => self.connections.close(conn),
            Effect::File(effect) => {
                if let Some((file, event)) = self.disk.submit(effect) {
                    self.node.borrow_mut().file_event(clock::now(), file, event);
                }
            }
            // The whole node runs on this thread, so sleeping stalls it.
            Effect::Stall { time } => clock::pause(Duration::from_millis(time.0)),
            Effect::Run { id, path, args } => {
                drop(spawn_local(sentinel_scripts::run(Rc::clone(self), id, path, args)));
            }
            Effect::EndRun { id } => self.programs.end(id),
            Effect::Partition => self.partition(),
            Effect::Exit { code } => {
                self.exit.set(Some(code));
                self.exited.notify_one();
            }
        }
    }

    /// The exit code, once the node has asked to exit.
    pub(crate) fn exit_code(&self) -> Option<i32> {
        self.exit.get()
    }

    pub(crate) fn log(&self, level: LogLevel, text: &str) {
        self.log.line(self.node.borrow().log_mark(), level, text);
    }

    /// Applies a change of the test partition to all connections.
    fn partition(&self) {
        let node = self.node.borrow();
        self.partitioned.set(node.is_partitioned());
        self.connections.each(|id, state| state.cut_or_heal(node.is_cut(id)));
        // Held connections are released only when all partitions have healed.
        if !node.is_partitioned() {
            self.held.borrow_mut().drain(..).for_each(|state| state.cut_or_heal(false));
        }
    }

    /// Rechecks the partition after input, which may have identified the peer as partitioned.
    pub(crate) fn check_partition(&self, id: ConnId, state: &ConnState) {
        if self.partitioned.get() {
            state.cut_or_heal(self.node.borrow().is_cut(id));
        }
    }

    /// Keeps a connection that the node has closed open until the partition heals.
    pub(crate) fn hold(&self, state: &Rc<ConnState>) {
        self.held.borrow_mut().push(Rc::clone(state));
    }

    /// Removes a connection that either side has closed, and notifies the node.
    pub(crate) fn forget(self: &Rc<Self>, id: ConnId) {
        self.connections.remove(id);
        self.event(|node, now| node.closed(now, id));
    }

    /// Accepts connections. Runs forever.
    pub(crate) async fn accept_all(self: Rc<Self>) {
        loop {
            let (kind, accepted) = poll_fn(|cx| {
                if self.node.borrow().accepts_connections() {
                    self.listeners.poll_accept(cx)
                } else {
                    self.listeners.pause(cx)
                }
            })
            .await;
            match accepted {
                Ok((socket, peer)) => self.accept(socket, peer, kind).wait_if_refused().await,
                Err(error) => {
                    let why = reason(&error);
                    let (level, what) = match kind {
                        PortKind::Clients => (LogLevel::Warning, "Accepting client connection: accept"),
                        PortKind::Nodes => (LogLevel::Verbose, "Error accepting cluster node: accept"),
                    };
                    self.log(level, &format!("{what}: {why}"));
                    // Probably out of file descriptors. Pause to avoid a busy loop.
                    tokio::time::sleep(Duration::from_millis(100)).await;
                }
            }
        }
    }

    fn accept(self: &Rc<Self>, socket: Socket, peer: Peer, kind: PortKind) -> Rc<ConnState> {
        match &socket {
            Socket::Tcp(stream) => self.prepare(stream),
            #[cfg(unix)]
            Socket::Unix(_) => {}
        }
        // Register the connection before executing the node's first effect for it.
        let id = match kind {
            PortKind::Clients => self.node.borrow_mut().accept(clock::now(), peer),
            PortKind::Nodes => self.node.borrow_mut().accept_bus(clock::now(), peer),
        };
        let state = self.connections.add(id);
        self.settle();
        spawn_local(Connection::new(Rc::clone(self), socket, id, Rc::clone(&state)));
        state
    }

    /// Writes the pending output of all connections. Runs forever.
    pub(crate) async fn write_all(self: Rc<Self>) {
        loop {
            self.writers.wait().await;
            // Send this turn's writes to the replicas in one batch.
            if self.node.borrow().wants_turn() {
                self.event(|node, now| node.end_turn(now));
            }
            let now = clock::now();
            self.writers.serve(&self.connections, |id, state| self.write(now, id, state)).await;
        }
    }

    fn write(self: &Rc<Self>, now: Millis, id: ConnId, state: &ConnState) {
        let mut node = self.node.borrow_mut();
        let Some(written) = state.write_at_once(node.pending(id)) else { return };
        if written > 0 {
            node.sent(now, id, written);
        }
        drop(node);
        self.settle();
    }

    /// Sets the socket options, for both incoming and outgoing connections.
    pub(crate) fn prepare(&self, stream: &TcpStream) {
        // Ignore errors: they only cost speed, or delay the detection of a dead peer.
        let _ = stream.set_nodelay(true);
        let seconds = self.node.borrow().config().tcp_keepalive.as_secs();
        if seconds > 0 {
            let time = TcpKeepalive::new().with_time(Duration::from_secs(seconds));
            // As in Redis's anet.c, send three probes within the next `tcp-keepalive` period.
            let keepalive = time.with_interval(Duration::from_secs((seconds / 3).max(1)));
            let _ = SockRef::from(stream).set_tcp_keepalive(&keepalive);
        }
    }

    /// Waits for the data files to load. Clients can connect meanwhile, but are served only afterwards.
    ///
    /// The wait ends early if reading the data is slow, and clients then get `-LOADING`. Slow file creation
    /// does not end it, because a node without data has nothing to load.
    pub(crate) async fn wait_for_load(&self) {
        const TIMEOUT: Duration = Duration::from_millis(100);
        let loaded = async {
            while self.node.borrow().is_loading() {
                tokio::task::yield_now().await;
            }
        };
        let _ = tokio::time::timeout(TIMEOUT, loaded).await;
        let is_preparing = |node: &Node| node.is_loading() && !node.is_reading_data() && !node.is_leaving();
        while self.exit_code().is_none() && is_preparing(&self.node.borrow()) {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
    }

    /// Flushes the append-only file after all readable connections have been served. Runs forever. If clients
    /// wait for the fsync, the task first yields once more, so that new writes can share the fsync.
    pub(crate) async fn flush_files(self: Rc<Self>) {
        loop {
            self.flush.notified().await;
            if self.node.borrow().flush_waits_for_disk() {
                tokio::task::yield_now().await;
            }
            self.event(|node, now| node.flush_files(now));
        }
    }

    /// Ticks the node at its deadlines. Runs forever.
    pub(crate) async fn run_timer(self: Rc<Self>) {
        let mut releaser = MemoryReleaser::default();
        loop {
            let deadline = self.node.borrow().next_deadline();
            if !self.timer.wait(deadline).await {
                continue;
            }
            // After a stall, a sentinel must enter TILT mode before it acts on the replies that have waited.
            if self.node.borrow().config().mode() != Mode::Sentinel {
                self.connections.read_after_stall(deadline).await;
            }
            self.event(|node, now| node.tick(now));
            releaser.release_unused(clock::now(), used_memory());
        }
    }
}

/// Resolves an endpoint. An IP address needs no resolver thread. IPv4 is preferred, because nodes do not
/// always listen on IPv6.
pub(crate) async fn resolve(to: &Endpoint) -> std::io::Result<SocketAddr> {
    let found: Vec<SocketAddr> = tokio::net::lookup_host((to.host.as_str(), to.port)).await?.collect();
    let found = found.iter().find(|addr| addr.is_ipv4()).or(found.first()).copied();
    found.ok_or_else(|| std::io::Error::new(std::io::ErrorKind::NotFound, "Name or service not known"))
}

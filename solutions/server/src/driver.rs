//! What all connections share: the node, the read buffer, and the carrying out of what the node asks.

use std::cell::{Cell, RefCell};
use std::future::poll_fn;
use std::net::SocketAddr;
use std::rc::Rc;
use std::time::Duration;

use core_types::{Endpoint, LogLevel, Millis};
use node::{ConnId, Effect, Node, Peer};
use socket2::{SockRef, TcpKeepalive};
use tokio::net::TcpStream;
use tokio::sync::Notify;
use tokio::task::spawn_local;

use crate::allocator::GiveBack;
use crate::connection::{Connection, open};
use crate::disk::Disk;
use crate::listeners::{Listeners, PortKind};
use crate::log::Log;
use crate::meters::used_memory;
use crate::programs::{self, Programs};
use crate::socket::Socket;
use crate::tasks::{ConnState, Connections, Timer, Writers, scratch};
use crate::{clock, reason};

pub(crate) struct Driver {
    pub(crate) node: RefCell<Node>,
    /// Every task reads into this one. Its bytes are the node's before the task gives way.
    pub(crate) scratch: RefCell<Box<[u8]>>,
    log: Log,
    pub(crate) disk: Disk,
    pub(crate) programs: Programs,
    pub(crate) listeners: Rc<Listeners>,
    connections: Connections<ConnId>,
    /// Connections that are over for the node, and that the peer, who is cut off, must not hear of yet.
    held: RefCell<Vec<Rc<ConnState>>>,
    /// Somebody is cut off.
    pub(crate) partitioned: Cell<bool>,
    /// The node reads from almost nobody: those who wait for that must be told of its end.
    stood_still: Cell<bool>,
    writers: Writers<ConnId>,
    timer: Timer,
    /// The append-only file has grown.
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
            programs: Programs::default(),
            listeners,
            connections: Connections::default(),
            held: RefCell::default(),
            partitioned: Cell::new(false),
            stood_still: Cell::new(false),
            writers: Writers::default(),
            timer: Timer::default(),
            flush: Notify::new(),
            exit: Cell::new(None),
            exited: Notify::new(),
        })
    }

    /// Tells the node of one event and does what it then asks for.
    pub(crate) fn event<R>(self: &Rc<Self>, handle: impl FnOnce(&mut Node, Millis) -> R) -> R {
        let result = handle(&mut self.node.borrow_mut(), clock::now());
        self.settle();
        result
    }

    /// Carries out the node's effects, and puts the connections that have something to write on the list.
    pub(crate) fn settle(self: &Rc<Self>) {
        loop {
            let effect = self.node.borrow_mut().poll_effect();
            match effect {
                Some(effect) => self.carry_out(effect),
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
        if self.stood_still.replace(node.has_blocked_transaction()) && !node.has_blocked_transaction() {
            self.connections.each(|_, state| {
                if state.paused.take() {
                    state.waker.wake();
                }
            });
        }
        self.timer.want(node.next_deadline());
    }

    fn carry_out(self: &Rc<Self>, effect: Effect) {
        match effect {
            Effect::Log { level, role, text } => self.log.line(role, level, &text),
            Effect::Connect { conn, to } => {
                let state = self.connections.add(conn);
                state.cut.set(self.node.borrow().is_cut(conn));
                spawn_local(open(Rc::clone(self), conn, state, to));
            }
            Effect::Close { conn } => self.connections.close(conn),
            Effect::File(effect) => {
                if let Some((file, event)) = self.disk.ask(effect) {
                    self.node.borrow_mut().file_event(clock::now(), file, event);
                }
            }
            // All of the node is in this thread.
            Effect::Stall { time } => clock::pause(Duration::from_millis(time.0)),
            Effect::Run { id, path, args } => {
                drop(spawn_local(programs::run(Rc::clone(self), id, path, args)));
            }
            Effect::EndRun { id } => self.programs.end(id),
            Effect::Partition => self.partition(),
            Effect::Exit { code } => {
                self.exit.set(Some(code));
                self.exited.notify_one();
            }
        }
    }

    /// The exit code, once the node has asked for the end.
    pub(crate) fn exit_code(&self) -> Option<i32> {
        self.exit.get()
    }

    pub(crate) fn log(&self, level: LogLevel, text: &str) {
        self.log.line(self.node.borrow().log_mark(), level, text);
    }

    /// Who is cut off has changed.
    fn partition(&self) {
        let node = self.node.borrow();
        self.partitioned.set(node.is_partitioned());
        self.connections.each(|id, state| state.cut_or_heal(node.is_cut(id)));
        // Which of those that are over were behind this cut or that does not matter any more.
        if !node.is_partitioned() {
            self.held.borrow_mut().drain(..).for_each(|state| state.cut_or_heal(false));
        }
    }

    /// What a peer has said of itself may have shown that it is cut off.
    pub(crate) fn check_partition(&self, id: ConnId, state: &ConnState) {
        if self.partitioned.get() {
            state.cut_or_heal(self.node.borrow().is_cut(id));
        }
    }

    /// Keeps a connection open that the node has closed, until the cut is healed.
    pub(crate) fn hold(&self, state: &Rc<ConnState>) {
        self.held.borrow_mut().push(Rc::clone(state));
    }

    /// The connection is over, whoever ended it.
    pub(crate) fn forget(self: &Rc<Self>, id: ConnId) {
        self.connections.remove(id);
        self.event(|node, now| node.closed(now, id));
    }

    /// Takes whoever connects, for ever.
    pub(crate) async fn accept_all(self: Rc<Self>) {
        loop {
            let (kind, accepted) = poll_fn(|cx| self.listeners.poll_accept(cx)).await;
            match accepted {
                Ok((socket, peer)) => self.accept(socket, peer, kind).wait_if_refused().await,
                Err(error) => {
                    let why = reason(&error);
                    let (level, what) = match kind {
                        PortKind::Clients => (LogLevel::Warning, "Accepting client connection: accept"),
                        PortKind::Nodes => (LogLevel::Verbose, "Error accepting cluster node: accept"),
                    };
                    self.log(level, &format!("{what}: {why}"));
                    // Most likely we are out of file descriptors: without a pause this would spin.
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
        // The line must be there before the node's first effect for it is carried out.
        let id = match kind {
            PortKind::Clients => self.node.borrow_mut().accept(clock::now(), peer),
            PortKind::Nodes => self.node.borrow_mut().accept_bus(clock::now(), peer),
        };
        let state = self.connections.add(id);
        self.settle();
        spawn_local(Connection::new(Rc::clone(self), socket, id, Rc::clone(&state)));
        state
    }

    /// Writes what the connections have to say, for ever.
    pub(crate) async fn write_all(self: Rc<Self>) {
        loop {
            self.writers.wait().await;
            // The replicas get what all of these commands wrote in one piece.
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

    /// Socket options, the same for clients and for the link to our master.
    pub(crate) fn prepare(&self, stream: &TcpStream) {
        // A failure costs speed or a late discovery of a dead peer, not correctness.
        let _ = stream.set_nodelay(true);
        let seconds = self.node.borrow().config().tcp_keepalive.as_secs();
        if seconds > 0 {
            let time = TcpKeepalive::new().with_time(Duration::from_secs(seconds));
            // Three questions within one period more, as in Redis's anet.c.
            let keepalive = time.with_interval(Duration::from_secs((seconds / 3).max(1)));
            let _ = SockRef::from(stream).set_tcp_keepalive(&keepalive);
        }
    }

    /// Waits for the files of an earlier run, but not long. Clients can connect already, and are served when
    /// this returns: only if there is much to load do they hear of it.
    pub(crate) async fn load_for_a_moment(&self) {
        const MOMENT: Duration = Duration::from_millis(100);
        let loaded = async {
            while self.node.borrow().is_loading() {
                tokio::task::yield_now().await;
            }
        };
        let _ = tokio::time::timeout(MOMENT, loaded).await;
    }

    /// Lets the node write its append-only file, for ever: whenever it has grown, and everybody whose bytes
    /// had arrived by then has had a turn. If clients wait for the disk, those who came meanwhile have theirs too.
    pub(crate) async fn flush_files(self: Rc<Self>) {
        loop {
            self.flush.notified().await;
            if self.node.borrow().flush_waits_for_disk() {
                tokio::task::yield_now().await;
            }
            self.event(|node, now| node.flush_files(now));
        }
    }

    /// Lets time pass for the node, for ever.
    pub(crate) async fn keep_time(self: Rc<Self>) {
        let mut give_back = GiveBack::default();
        loop {
            let deadline = self.node.borrow().next_deadline();
            if !self.timer.wait(deadline).await {
                continue;
            }
            self.event(|node, now| node.tick(now));
            give_back.release_unused(used_memory());
        }
    }
}

/// Where `to` is. Addresses need no resolver, and no thread for it. Of several addresses the first one of IPv4 is taken:
/// nodes listen there, and not always on both.
pub(crate) async fn resolve(to: &Endpoint) -> std::io::Result<SocketAddr> {
    let found: Vec<SocketAddr> = tokio::net::lookup_host((to.host.as_str(), to.port)).await?.collect();
    let found = found.iter().find(|addr| addr.is_ipv4()).or(found.first()).copied();
    found.ok_or_else(|| std::io::Error::new(std::io::ErrorKind::NotFound, "Name or service not known"))
}

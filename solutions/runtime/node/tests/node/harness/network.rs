//! An in-memory network that delivers bytes between nodes without delay.

use std::collections::{BTreeMap, BTreeSet};

use core_types::Millis;
use node::config::Config;
use node::{ConnId, Effect, Node, Peer};

use super::{Disk, Process, START};

/// One end of a connection: its node's port, and its connection ID on that node.
type End = (u16, ConnId);

/// Nodes by port. The port of a node's cluster bus is 10,000 higher.
#[derive(Default)]
pub(crate) struct Network {
    processes: BTreeMap<u16, Process>,
    /// The disks of killed nodes.
    pub(crate) disks: BTreeMap<u16, Disk>,
    /// Both directions of every connection.
    wires: BTreeMap<End, End>,
    /// Pairs of ports that are partitioned from each other.
    cut: BTreeSet<(u16, u16)>,
    /// For each direction, how many more bytes are delivered before the link is cut.
    budget: BTreeMap<(u16, u16), usize>,
    /// The directions in which delivery is suspended.
    held: BTreeSet<(u16, u16)>,
    /// The connections that a node has closed.
    pub(crate) closed: BTreeSet<End>,
    /// A write arrives in one piece.
    delivers_whole_writes: bool,
    elapsed: Millis,
    /// The logs of all nodes, with the port in front of each line.
    pub(crate) log: Vec<String>,
}

impl Network {
    /// Starts a node with these lines of configuration, and any files that an earlier node on this port left.
    pub(crate) fn start(&mut self, port: u16, lines: &str) {
        let usual = "repl-diskless-sync-delay 0\ncluster-node-timeout 1000\nenable-debug-command yes";
        let config = Config::from_text(&format!("port {port}\n{usual}\n{lines}")).expect(lines);
        self.start_with(port, config);
    }

    pub(crate) fn start_sentinel(&mut self, port: u16, lines: &str) {
        let file = format!("port {port}\n{lines}\n");
        let config = Config::for_server(&["sentinel.conf", "--sentinel"], &mut |_| Ok(file.clone().into()));
        self.start_with(port, config.expect(lines));
    }

    fn start_with(&mut self, port: u16, config: Config) {
        // A restarted node needs another seed, or it would draw its old run ID and replication ID again.
        let seed = u64::from(port) + if self.disks.contains_key(&port) { self.elapsed.0 << 16 } else { 0 };
        let disk = self.disks.remove(&port).unwrap_or_default();
        self.processes.insert(port, Process::new(config, disk, seed, self.now()));
        self.settle();
    }

    pub(crate) fn start_in_cluster(&mut self, port: u16) {
        self.start(port, "cluster-enabled yes");
    }

    /// Kills a node. Only its files remain.
    pub(crate) fn kill(&mut self, port: u16) {
        self.disks.insert(port, self.processes[&port].disk.after_kill());
        self.disconnect(|from, _| from.0 == port);
        self.processes.remove(&port);
        self.closed.retain(|end| end.0 != port);
    }

    pub(crate) fn process(&mut self, port: u16) -> &mut Process {
        self.processes.get_mut(&port).expect("started")
    }

    pub(crate) fn node(&mut self, port: u16) -> &mut Node {
        &mut self.process(port).node
    }

    pub(crate) fn now(&self) -> Millis {
        START + self.elapsed
    }

    /// Sends commands from a new client, without waiting for the replies.
    pub(crate) fn send_on_new_conn(&mut self, port: u16, commands: &str) -> ConnId {
        let client = self.process(port).client();
        self.send(port, client, commands);
        client
    }

    /// Sends more commands from an existing client.
    pub(crate) fn send(&mut self, port: u16, client: ConnId, commands: &str) {
        self.process(port).send(client, commands);
        self.settle();
    }

    /// Reads a client's pending replies.
    pub(crate) fn take(&mut self, port: u16, client: ConnId) -> String {
        self.process(port).take(client)
    }

    /// Runs commands on a new connection, and returns their replies.
    pub(crate) fn call_on_new_conn(&mut self, port: u16, commands: &str) -> String {
        let client = self.send_on_new_conn(port, commands);
        let reply = self.take(port, client);
        self.hang_up(port, client);
        self.settle();
        reply
    }

    pub(crate) fn hang_up(&mut self, port: u16, conn: ConnId) {
        let now = self.now();
        self.node(port).closed(now, conn);
    }

    /// The value of an `INFO` field; empty if it is missing.
    pub(crate) fn info(&mut self, port: u16, field: &str) -> String {
        let text = self.call_on_new_conn(port, "INFO everything");
        let value = text.lines().find_map(|line| line.strip_prefix(field)?.strip_prefix(':'));
        value.unwrap_or_default().to_string()
    }

    /// Whether two nodes have the same data.
    pub(crate) fn equal(&self, a: u16, b: u16) -> bool {
        self.processes[&a].node.keyspace() == self.processes[&b].node.keyspace()
    }

    pub(crate) fn pass(&mut self, millis: u64) {
        for _ in 0..millis / 100 {
            self.elapsed += Millis(100);
            let now = self.now();
            for process in self.processes.values_mut() {
                process.now = now;
                process.node.tick(now);
                process.node.flush_files(now);
            }
            self.settle();
        }
    }

    /// Partitions two nodes from each other until `join` is called.
    pub(crate) fn cut(&mut self, a: u16, b: u16) {
        self.cut.insert((a.min(b), a.max(b)));
        self.disconnect(|from, to| (from.0, to.0) == (a, b));
        self.settle();
    }

    /// Like `cut`, after this many more bytes have been delivered in one direction.
    pub(crate) fn cut_after(&mut self, from: u16, to: u16, bytes: usize) {
        self.budget.insert((from, to), bytes);
    }

    /// Heals the partition between two nodes.
    pub(crate) fn join(&mut self, a: u16, b: u16) {
        self.cut.remove(&(a.min(b), a.max(b)));
    }

    /// Delivers each write in one piece, so that a node gets several commands in one event.
    pub(crate) fn deliver_whole_writes(&mut self) {
        self.delivers_whole_writes = true;
    }

    /// Delivers the output that a node has produced while a test drove its [`Process`] directly.
    pub(crate) fn flush_connections(&mut self, port: u16) {
        for (at, _) in self.wires.clone() {
            if at.0 == port {
                self.carry(port, at.1);
            }
        }
        self.settle();
    }

    /// Suspends delivery in one direction.
    pub(crate) fn hold(&mut self, from: u16, to: u16) {
        self.held.insert((from, to));
    }

    /// Resumes delivery, starting with the bytes that were held back.
    pub(crate) fn release(&mut self, from: u16, to: u16) {
        self.held.remove(&(from, to));
        for (at, peer) in self.wires.clone() {
            if (at.0, peer.0) == (from, to) {
                self.carry(from, at.1);
            }
        }
        self.settle();
    }

    /// Executes effects and delivers bytes until all nodes are idle.
    fn settle(&mut self) {
        let ports: Vec<u16> = self.processes.keys().copied().collect();
        while ports.iter().filter(|port| self.serve(**port)).count() > 0 {}
    }

    /// Executes one node's effects. Returns false if there were none.
    fn serve(&mut self, port: u16) -> bool {
        let mut is_busy = false;
        loop {
            match self.process(port).poll() {
                Some(Effect::Connect { conn, to }) => self.connect(port, conn, to.port),
                Some(Effect::Close { conn }) => {
                    self.closed.insert((port, conn));
                    self.carry(port, conn);
                    self.hang_up(port, conn);
                    self.disconnect(|from, _| from == (port, conn));
                }
                Some(_) => {}
                None if !self.process(port).has_disk_work() => break,
                None => self.process(port).carry_out(0),
            }
            is_busy = true;
        }
        let lines = std::mem::take(&mut self.process(port).log);
        self.log.extend(lines.iter().map(|line| format!("{port}: {line}")));
        while let Some(conn) = self.node(port).wants_write() {
            is_busy |= self.carry(port, conn);
        }
        self.node(port).check_invariants().expect("an invariant of the node");
        is_busy
    }

    fn connect(&mut self, from: u16, conn: ConnId, port: u16) {
        let (now, to) = (self.now(), port % 10_000);
        if !self.processes.contains_key(&to) || self.cut.contains(&(from.min(to), from.max(to))) {
            return self.node(from).connect_failed(now, conn, "Connection refused");
        }
        let addr = format!("127.0.0.1:{}", 40_000 + from);
        let peer = Peer { addr, local_addr: "127.0.0.1:1".into(), loopback: true };
        let accept = if port == to { Node::accept } else { Node::accept_bus };
        let theirs = accept(self.node(to), now, peer);
        self.wires.extend([((from, conn), (to, theirs)), ((to, theirs), (from, conn))]);
        self.node(from).connected(now, conn, "127.0.0.1:1");
    }

    /// Closes both ends of each connection for which `breaks` holds in one direction.
    fn disconnect(&mut self, breaks: impl Fn(End, End) -> bool) {
        for (from, to) in self.wires.clone() {
            if breaks(from, to) || breaks(to, from) {
                self.wires.remove(&from);
                self.hang_up(from.0, from.1);
            }
        }
    }

    /// Delivers a connection's pending bytes. Returns false if there were none.
    fn carry(&mut self, port: u16, conn: ConnId) -> bool {
        let now = self.now();
        let Some(&(to, theirs)) = self.wires.get(&(port, conn)) else { return false };
        if self.held.contains(&(port, to)) {
            return false;
        }
        let mut bytes = self.node(port).pending(conn).to_vec();
        if let Some(left) = self.budget.get_mut(&(port, to)) {
            bytes.truncate(*left);
            *left -= bytes.len();
        }
        self.node(port).sent(now, conn, bytes.len());
        // Deliver in small pieces, because TCP does not preserve message boundaries.
        let piece_size = if self.delivers_whole_writes { usize::MAX } else { 7 };
        for piece in bytes.chunks(piece_size) {
            self.node(to).receive(now, theirs, piece);
        }
        if self.budget.get(&(port, to)) == Some(&0) {
            self.budget.remove(&(port, to));
            self.cut(port, to);
        }
        !bytes.is_empty()
    }
}

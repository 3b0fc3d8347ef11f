//! A deployment, and what its operator does to it.

use std::collections::BTreeMap;

/// Directives and their values.
pub(crate) type Settings = BTreeMap<&'static str, &'static str>;

/// What one seed plays. Any action, command or setting can be removed, and the rest is still a valid plan,
/// because an action that does not fit its situation is skipped.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Plan {
    pub(crate) shape: Shape,
    /// The nodes that hold data. At first, node 0 is the master of the others.
    pub(crate) nodes: Vec<Settings>,
    pub(crate) actions: Vec<Action>,
}

/// Who decides which node is the master. With a single replica, a failover has only one outcome.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Shape {
    /// Two or three nodes, whose roles the operator assigns.
    Replication,
    /// A master, a replica and one sentinel.
    Sentinel,
    /// A shard with a master and a replica, and two more masters that only vote.
    Cluster,
}

/// One thing that an operator does. The servers settle before the next one.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum Action {
    /// Sends commands on one connection.
    Run { node: usize, commands: Vec<String> },
    /// `FLUSHALL` between two writes. The writes keep any node from stopping right before or after it, which
    /// would show a listed difference: our file has the offset after the `FLUSHALL`, and Redis's has the one
    /// before.
    FlushAll { node: usize },
    /// `CONFIG SET`. A restart forgets the change unless it is `permanent`.
    Configure { node: usize, name: &'static str, value: &'static str, permanent: bool },
    /// `REPLICAOF`, which also holds after a restart.
    Follow { node: usize, master: Option<usize> },
    /// Saves a snapshot, and keeps a copy for [`Files::Backup`].
    Backup { node: usize },
    /// Stops a node, and leaves it down. If it is a master, Sentinel or the cluster replaces it.
    Stop { node: usize, signal: Signal },
    /// Starts a node, after stopping it if it runs. That is too quick for a failover.
    Restart { node: usize, signal: Signal, files: Files },
    /// Promotes a replica with `FAILOVER`, `SENTINEL FAILOVER` or `CLUSTER FAILOVER`.
    Failover { node: usize },
    /// Disturbs a node, sends commands to the master at the top of its chain, and ends the disturbance.
    Disturb { node: usize, disturbance: Disturbance, commands: Vec<String> },
    /// Kills all nodes and starts each as a standalone master, which shows what its files hold.
    PowerCut,
}

/// A temporary condition of one node.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Disturbance {
    /// `maxmemory` is one byte. A master refuses writes or evicts all keys, and a replica ignores the limit.
    MemoryLimit { policy: &'static str },
    /// A replica reconnects with a wrong `masterauth`, and later gets the right one.
    WrongPassword(Account),
    /// A replica gets SIGSTOP, and later SIGCONT. With `disconnect`, its master closes the link in between.
    Freeze { disconnect: bool },
}

/// The user as which a replica authenticates.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Account {
    /// The master has `requirepass`, so clients need the password too.
    Default,
    /// An ACL user who may only replicate.
    Replicator,
}

/// The right password of either [`Account`].
pub(crate) const PASSWORD: &str = "secret";

/// How a node is stopped.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Signal {
    Term,
    Kill,
}

/// The data files with which a node restarts.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) enum Files {
    Same,
    None,
    /// Only the latest backup, which may be another node's. Before the first backup, this is `Same`.
    Backup,
}

/// The roles that the actions so far should lead to. They say what to wait for, and real servers confirm
/// them in every run.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) struct Roles {
    pub(crate) shape: Shape,
    /// For each node, the master that it follows.
    pub(crate) masters: Vec<Option<usize>>,
    pub(crate) is_up: Vec<bool>,
    /// The node that requires [`PASSWORD`] from its clients.
    pub(crate) protected: Option<usize>,
    /// The replica whose password is wrong.
    pub(crate) rejected: Option<usize>,
}

impl Roles {
    /// The nodes that are up.
    pub(crate) fn running(&self) -> impl Iterator<Item = usize> {
        (0..self.is_up.len()).filter(|node| self.is_up[*node])
    }

    /// The node, its master, that master's master, and so on.
    pub(crate) fn chain(&self, node: usize) -> impl Iterator<Item = usize> {
        std::iter::successors(Some(node), |node| self.masters[*node])
    }

    /// The master at the top of the node's chain.
    pub(crate) fn root(&self, node: usize) -> usize {
        self.chain(node).last().unwrap_or(node)
    }

    /// Whether the node's whole chain is up and has the right passwords, so that it can synchronise.
    pub(crate) fn can_sync(&self, node: usize) -> bool {
        self.chain(node).all(|node| self.is_up[node] && self.rejected != Some(node))
    }
}

/// The port by which steps and reports name a node. A run replaces it with a free one.
pub(crate) fn port(node: usize) -> usize {
    7001 + node
}

/// Like [`port`], for the cluster bus.
pub(crate) fn bus_port(node: usize) -> usize {
    10_000 + port(node)
}

//! Read-only access to the node's state.

use core_types::{Broken, History, Offset, ReplId, Role};
use keyspace::Keyspace;

use crate::cluster::ClusterView;
use crate::config::Config;
use crate::effect::ConnId;
use crate::host::Node;
use crate::host::conn::Conn;
use crate::layers::one_replica::LinkState;

impl Node {
    /// Checks the invariants that must hold after every event. The simulator calls this.
    pub fn check_invariants(&self) -> Result<(), Broken> {
        self.keyspace.check_invariants()?;
        self.replication.check_invariants()?;
        if let Some(id) =
            self.replication.replicas().find(|id| !self.conns.get(*id).is_some_and(Conn::is_replica))
        {
            return Err(Broken::new(
                "an attached replica has a connection that knows it",
                format!("{id:?} has none"),
            ));
        }
        if self.is_sentinel() {
            self.check_absence_of_data()?;
        }
        self.cluster.as_ref().map_or(Ok(()), |cluster| cluster.check())
    }

    fn check_absence_of_data(&self) -> Result<(), Broken> {
        let parts = [
            ("a key", self.keyspace.iter().next().is_some()),
            ("a master", self.replication.is_replica()),
            ("a replica", self.attached_replicas() > 0),
            ("a file of data", self.persistence.is_active()),
            ("a place in a cluster", self.cluster.is_some()),
        ];
        match parts.into_iter().find(|(_, exists)| *exists) {
            Some((part, _)) => Err(Broken::new("a sentinel has no data", format!("it has {part}"))),
            None => Ok(()),
        }
    }

    /// The data set.
    pub fn keyspace(&self) -> &Keyspace {
        &self.keyspace
    }

    /// The run ID shown in `INFO`. It changes with each restart.
    pub fn run_id(&self) -> &str {
        self.process.run_id.as_str()
    }

    /// Whether the node is a master or a replica, and of which master.
    pub fn role(&self) -> &Role {
        self.replication.role()
    }

    /// The current replication ID.
    pub fn replication_id(&self) -> ReplId {
        self.replication.history().id
    }

    /// The current replication offset.
    pub fn replication_offset(&self) -> Offset {
        self.replication.offset()
    }

    /// The state of the link to the master; `None` on a master.
    pub fn link_state(&self) -> Option<LinkState> {
        self.replication.link_state()
    }

    /// The current configuration.
    pub fn config(&self) -> &Config {
        &self.config
    }

    /// The current and the secondary replication ID.
    pub fn history(&self) -> History {
        self.replication.history()
    }

    /// The start and end offsets of the replication log, as of the last event. `None` if there is no log.
    pub fn log_window(&self) -> Option<(Offset, Offset)> {
        self.replication.log().map(|log| (log.start(), log.end()))
    }

    /// The minimum number of bytes that the log retains (`repl-backlog-size`).
    pub fn log_size(&self) -> Option<usize> {
        self.replication.log().map(|log| log.size())
    }

    /// Does the replication offset advance with each write? True on a replica, and on a master with a
    /// backlog.
    pub fn offset_tells(&self) -> bool {
        self.replication.is_replica() || self.replication.log().is_some()
    }

    /// How many replicas are attached, in whatever state.
    pub fn attached_replicas(&self) -> usize {
        self.replication.replicas().len()
    }

    /// The attached replicas, in the order in which they attached.
    pub fn replicas(&self) -> Vec<ConnId> {
        self.replication.replicas().collect()
    }

    /// The offset up to which this replica has been sent the stream; `None` while it waits for a snapshot.
    pub fn replica_cursor(&self, id: ConnId) -> Option<Offset> {
        self.replication.cursor(id)
    }

    /// The numbers of full resyncs, accepted partial resyncs and refused partial resyncs since the start.
    pub fn sync_counts(&self) -> (u64, u64, u64) {
        let counts = self.replication.sync_counts();
        (counts.full, counts.partial, counts.refused)
    }

    /// How often the node has visited all of its connections.
    pub fn connection_scans(&self) -> u64 {
        self.conns.scans()
    }

    /// `master_failover_state` of `INFO`.
    pub fn failover_state(&self) -> &'static str {
        self.replication.failover_state()
    }

    /// This node's view of its cluster; `None` before `nodes.conf` is read, and outside a cluster.
    pub fn cluster_view(&self) -> Option<ClusterView<'_>> {
        self.cluster.as_deref().map(ClusterView::new)
    }
}

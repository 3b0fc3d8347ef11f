//! What can be seen of a node from outside. Nothing here changes it.

use core_types::{Broken, History, Offset, ReplId, Role};
use keyspace::Keyspace;

use crate::cluster::ClusterView;
use crate::config::Config;
use crate::effect::ConnId;
use crate::layers::one_replica::LinkState;
use crate::node::Node;
use crate::node::conn::Conn;

impl Node {
    /// What must hold after every event. Checked by the simulator.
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
        let known = self.cluster.as_ref().map_or(Ok(()), |cluster| cluster.check());
        known.map_err(|detail| Broken::new("what a node knows of its cluster agrees with itself", detail))
    }

    fn check_absence_of_data(&self) -> Result<(), Broken> {
        let parts = [
            ("a key", self.keyspace.iter().next().is_some()),
            ("a master", self.replication.is_replica()),
            ("a replica", self.attached_replicas() > 0),
            ("a file of data", self.persistence.is_at_work()),
            ("a place in a cluster", self.cluster.is_some()),
        ];
        match parts.into_iter().find(|(_, there)| *there) {
            Some((part, _)) => Err(Broken::new("a sentinel has no data", format!("it has {part}"))),
            None => Ok(()),
        }
    }

    /// The data set.
    pub fn keyspace(&self) -> &Keyspace {
        &self.keyspace
    }

    /// What this process calls itself in `INFO`; another one after each restart.
    pub fn run_id(&self) -> &str {
        self.process.run_id.as_str()
    }

    /// Master, or replica of whom.
    pub fn role(&self) -> &Role {
        self.replication.role()
    }

    /// The history this node's data belong to.
    pub fn replication_id(&self) -> ReplId {
        self.replication.history().id
    }

    /// How far in that history it is.
    pub fn replication_offset(&self) -> Offset {
        self.replication.offset()
    }

    /// How far the link to the master is; `None` on a master.
    pub fn link_state(&self) -> Option<LinkState> {
        self.replication.link_state()
    }

    /// The configuration in force.
    pub fn config(&self) -> &Config {
        &self.config
    }

    /// All names of that history.
    pub fn history(&self) -> History {
        self.replication.history()
    }

    /// What the log holds of the stream, as it was at the end of the last event: every byte behind the first
    /// offset, up to the second. `None`: there is none.
    pub fn log_window(&self) -> Option<(Offset, Offset)> {
        self.replication.log().map(|log| (log.start(), log.end()))
    }

    /// How many bytes it keeps at least (`repl-backlog-size`).
    pub fn log_size(&self) -> Option<usize> {
        self.replication.log().map(|log| log.size())
    }

    /// True if the offset tells how far the data are: on a replica, and on a master that keeps a backlog. A
    /// master without one does not count its writes.
    pub fn offset_tells(&self) -> bool {
        self.replication.is_replica() || self.replication.log().is_some()
    }

    /// How many replicas are attached, in whatever state.
    pub fn attached_replicas(&self) -> usize {
        self.replication.replicas().len()
    }

    /// The attached replicas, in the order in which they came.
    pub fn replicas(&self) -> Vec<ConnId> {
        self.replication.replicas().collect()
    }

    /// Up to where this replica has been handed the stream; `None` while it waits for a snapshot.
    pub fn replica_cursor(&self, id: ConnId) -> Option<Offset> {
        self.replication.cursor(id)
    }

    /// Full synchronisations, and partial ones that were given and refused, since the start.
    pub fn sync_counts(&self) -> (u64, u64, u64) {
        let counts = self.replication.sync_counts();
        (counts.full, counts.partial, counts.refused)
    }

    /// `master_failover_state` of `INFO`.
    pub fn failover_state(&self) -> &'static str {
        self.replication.failover_state()
    }

    /// What this node knows of its cluster; `None` before it has read its file, and outside of a cluster.
    pub fn cluster_view(&self) -> Option<ClusterView<'_>> {
        self.cluster.as_deref().map(ClusterView::new)
    }
}

//! The memory that is not data, which `INFO memory` and `MEMORY STATS` both report.

use crate::host::Node;

/// The parts of the used memory that do not hold the data set, in bytes.
pub(super) struct MemoryOverhead {
    pub(super) startup: u64,
    pub(super) backlog: u64,
    pub(super) replicas: u64,
    pub(super) clients: u64,
    pub(super) cluster_links: u64,
    pub(super) aof_buffer: u64,
}

impl MemoryOverhead {
    pub(super) fn of(node: &Node) -> MemoryOverhead {
        // As in Redis, the log counts as backlog up to `repl-backlog-size`, and the rest as replica buffers.
        let log = node.replication.log().map_or(0, |log| log.len());
        let has_replicas = node.replication.replicas().len() > 0;
        let backlog = if has_replicas { log.min(node.config.repl_backlog_size) } else { log };

        let replica_connections = node.replica_buffers();

        MemoryOverhead {
            startup: node.resource_usage.startup_memory(),
            backlog: backlog as u64,
            replicas: (replica_connections + log - backlog) as u64,
            clients: node.conns.clients_memory() as u64,
            cluster_links: node.bus_memory() as u64,
            aof_buffer: node.persistence.aof.memory() as u64,
        }
    }

    pub(super) fn total(&self) -> u64 {
        self.startup + self.backlog + self.replicas + self.clients + self.cluster_links + self.aof_buffer
    }
}

//! What a node does for its cluster, or with it. What the cluster itself decides is in [`crate::cluster`].
//!
//! - `host`: connections, and all that the state machine asks for.
//! - `storage`: when `nodes.conf` is read and written.
//! - `commands`, `steering`: `CLUSTER`, and how tests disturb it.
//! - `routing`: every command on its way in. The decision is chapter 8's.
//! - `keys`: the keys of a slot; `migrate`: keys on their way to another node, which does not stop this one,
//!   but inside a transaction.

mod commands;
mod host;
mod keys;
mod migrate;
mod routing;
mod steering;
mod storage;

pub(super) use commands::cluster;
pub(crate) use host::BusConn;
pub(crate) use migrate::{Ended, MigrateSocket, Migration, migrate};
pub(super) use routing::set_routing_flag;

/// What the node keeps for its cluster, besides the state machine.
#[derive(Default)]
pub(super) struct ClusterHost {
    /// Its connections with the other nodes.
    bus: host::BusConns,
    /// `nodes.conf`
    storage: storage::Storage,
    /// Keys on their way to other nodes. `MIGRATE` also works outside of a cluster.
    pub(super) migrations: migrate::Migrations,
}

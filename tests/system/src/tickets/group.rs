//! What a test can do to the processes that sell tickets, and a shard of a cluster as such a group.

use std::path::Path;

use solution_6::key_slot;

use crate::cluster::{as_seen_by, manage};
use crate::{Cluster, Kind, Server, wait};

/// Nodes that a test can kill and restart. A node is identified by its port.
pub trait Group {
    /// The ports of all nodes.
    fn ports(&self) -> Vec<u16>;

    /// Kills a node, as `kill -9` does.
    fn kill(&mut self, port: u16);

    /// Starts a killed node with the files that it has left, and waits until it replies.
    fn restart(&mut self, port: u16);

    /// Waits until the group can survive the next fault.
    fn wait_until_recovered(&self) {}
}

/// The shard that holds `tickets`, in a cluster with two more masters, whose votes a failover needs.
#[derive(Debug)]
pub struct Shard {
    cluster: Cluster,
}

impl Shard {
    const MASTERS: usize = 3;

    /// Forms the cluster with `cli`, which is `ha-cli` or `redis-cli`, and gives the shard its replicas.
    pub fn start(kind: Kind, cli: &Path, replicas: usize, flags: &[&str]) -> Shard {
        let mut cluster = Cluster::apart(&[kind; Self::MASTERS], flags);
        manage(cli, &format!("create {}", cluster.addresses()));

        // `create` divides the slots evenly, in order. `add_replicas` serves the first master.
        let owner = usize::from(key_slot(b"tickets").number()) * Self::MASTERS / 16_384;
        cluster.servers.swap(0, owner);
        cluster.add_replicas(1, &vec![kind; replicas], flags);
        Shard { cluster }
    }

    fn server(&mut self, port: u16) -> &mut Server {
        self.cluster.servers.iter_mut().find(|server| server.port() == port).expect("a node has this port")
    }
}

impl Group for Shard {
    fn ports(&self) -> Vec<u16> {
        self.cluster.servers.iter().map(Server::port).collect()
    }

    fn kill(&mut self, port: u16) {
        self.server(port).kill();
    }

    fn restart(&mut self, port: u16) {
        self.server(port).restart();
    }

    /// A former master must first become a replica and synchronise, or nothing could replace its successor.
    fn wait_until_recovered(&self) {
        let servers = &self.cluster.servers;
        let is_linked_replica = |server: &&Server| {
            as_seen_by(server, server).is_some_and(|node| node.is("slave"))
                && server.info("master_link_status") == "up"
        };
        wait::until("all replicas to be linked to their master", || {
            servers.iter().filter(is_linked_replica).count() == servers.len() - Self::MASTERS
        });
        self.cluster.wait_until_up();
    }
}

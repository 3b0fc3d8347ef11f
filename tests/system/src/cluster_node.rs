//! Test helpers for a server in cluster mode.

use std::collections::BTreeMap;

use crate::reply::info_field;
use crate::{Kind, Server, free_port, wait};

impl Server {
    /// Starts a cluster node that knows no other nodes. `flags` override the defaults.
    pub fn start_member(kind: Kind, flags: &[&str]) -> Server {
        // The default bus port could be in use by another test or connection.
        let bus = free_port().to_string();
        let own = ["--cluster-enabled", "yes", "--cluster-node-timeout", "5000", "--cluster-port", &bus];
        Server::start(kind, &[&own[..], flags].concat())
    }

    /// The node ID.
    pub fn member_id(&self) -> String {
        self.text("CLUSTER MYID")
    }

    /// The port of the cluster bus.
    pub fn bus_port(&self) -> u16 {
        let text = self.text("CLUSTER NODES");
        let own = text.lines().find(|line| line.contains("myself")).expect("it knows itself");
        let port = own.split('@').nth(1).and_then(|rest| rest.split([' ', ',']).next());
        port.and_then(|port| port.parse().ok()).expect("a port of the bus")
    }

    /// Sends `CLUSTER MEET` with the address of `other`.
    pub fn meet(&self, other: &Server) {
        self.ok(&format!("CLUSTER MEET 127.0.0.1 {} {}", other.port(), other.bus_port()));
    }

    /// `CLUSTER NODES` by ID, without the timestamps and the `myself` flag.
    pub fn cluster_view(&self) -> BTreeMap<String, String> {
        let text = self.text("CLUSTER NODES");
        let lines = text.lines().map(|line| {
            let fields: Vec<&str> = line.split(' ').collect();
            let flags = fields[2].replace("myself,", "");
            (fields[0].to_string(), [&[fields[1], &flags, fields[3]], &fields[6..]].concat().join(" "))
        });
        lines.collect()
    }

    /// One field of `CLUSTER INFO`; empty if there is none.
    pub fn cluster_info(&self, field: &str) -> String {
        info_field(&self.run("CLUSTER INFO"), field)
    }

    /// Waits until `cluster_state` equals `state` (`ok` or `fail`).
    pub fn wait_for_state(&self, state: &str) {
        wait::until(&format!("cluster_state:{state}"), || self.cluster_info("cluster_state") == state);
    }
}

//! What a test asks a server that is a node of a cluster.

use std::collections::BTreeMap;

use crate::reply::info_field;
use crate::{Kind, Server, free_port, wait};

impl Server {
    /// Starts a node of a cluster that knows nobody yet. `flags` win over those that it gets anyway.
    pub fn start_member(kind: Kind, flags: &[&str]) -> Server {
        // Not the usual port of the bus, which could be another test's, or some connection's.
        let bus = free_port().to_string();
        let own = ["--cluster-enabled", "yes", "--cluster-node-timeout", "5000", "--cluster-port", &bus];
        Server::start(kind, &[&own[..], flags].concat())
    }

    /// Its id in the cluster.
    pub fn member_id(&self) -> String {
        self.text("CLUSTER MYID")
    }

    /// Where other nodes connect to it.
    pub fn bus_port(&self) -> u16 {
        let text = self.text("CLUSTER NODES");
        let own = text.lines().find(|line| line.contains("myself")).expect("it knows itself");
        let port = own.split('@').nth(1).and_then(|rest| rest.split([' ', ',']).next());
        port.and_then(|port| port.parse().ok()).expect("a port of the bus")
    }

    /// Makes it meet another node.
    pub fn meet(&self, other: &Server) {
        self.ok(&format!("CLUSTER MEET 127.0.0.1 {} {}", other.port(), other.bus_port()));
    }

    /// What it says of everybody, by id: address, flags, master, epoch, link and slots, but for times and who is meant
    /// by `myself`.
    pub fn cluster_view(&self) -> BTreeMap<String, String> {
        let text = self.text("CLUSTER NODES");
        let lines = text.lines().map(|line| {
            let words: Vec<&str> = line.split(' ').collect();
            let flags = words[2].replace("myself,", "");
            (words[0].to_string(), [&[words[1], &flags, words[3]], &words[6..]].concat().join(" "))
        });
        lines.collect()
    }

    /// One field of `CLUSTER INFO`; empty if there is none.
    pub fn cluster_info(&self, field: &str) -> String {
        info_field(&self.run("CLUSTER INFO"), field)
    }

    /// Waits until its `cluster_state` is `ok`, or `fail`.
    pub fn wait_for_state(&self, state: &str) {
        wait::until(&format!("cluster_state:{state}"), || self.cluster_info("cluster_state") == state);
    }
}

//! Servers that form a cluster.

use std::collections::BTreeMap;
use std::path::Path;
use std::time::Duration;

use core_types::Frame;
use solution_6::key_slot;
use supervisor::client::cluster_nodes;
pub use supervisor::client::cluster_nodes::NodeLine;

use crate::reply::elements;
use crate::timeout::run;
use crate::{Kind, Server, ask, ha_cli, redis_tool, wait};

/// The name of a list whose slot belongs to master `index` of three.
pub fn list_of(index: usize) -> String {
    let first = [100, 5600, 11_100][index];
    let owned = |name: &String| (first..first + 5000).contains(&key_slot(name.as_bytes()).number());
    (0..).map(|number| format!("log:{number}")).find(owned).expect("a name")
}

/// Runs `program --cluster <line> --cluster-yes`. Returns its output and whether it succeeded.
pub fn try_manage(program: &Path, line: &str) -> (String, bool) {
    run(program, &format!("--cluster {line} --cluster-yes").split(' ').collect::<Vec<_>>())
}

/// Like [`try_manage`], but panics on failure.
pub fn manage(program: &Path, line: &str) -> String {
    let (text, succeeded) = try_manage(program, line);
    assert!(succeeded, "`{} --cluster {line}` fails:\n{text}", program.display());
    text
}

/// Servers that form a cluster.
#[derive(Debug)]
pub struct Cluster {
    /// The servers, masters first.
    pub servers: Vec<Server>,
}

impl Cluster {
    /// Starts a server of each kind, with `flags`. They do not know each other yet.
    pub fn apart(kinds: &[Kind], flags: &[&str]) -> Cluster {
        Cluster { servers: kinds.iter().map(|kind| Server::start_member(*kind, flags)).collect() }
    }

    /// Starts a server of each kind with `flags`, and forms a cluster of masters with equal slot shares.
    ///
    /// # Panics
    /// If the cluster does not form.
    pub fn masters(kinds: &[Kind], flags: &[&str]) -> Cluster {
        let cluster = Cluster::apart(kinds, flags);
        manage(&ha_cli(), &format!("create {}", cluster.addresses()));
        cluster.wait_until_up();
        cluster
    }

    /// Like [`Cluster::masters`], then adds a replica of each kind in `replicas`. They are assigned to the
    /// masters round-robin, and follow them in `servers`.
    ///
    /// # Panics
    /// If the cluster does not form.
    pub fn with_replicas(masters: &[Kind], replicas: &[Kind], flags: &[&str]) -> Cluster {
        let mut cluster = Cluster::masters(masters, flags);
        cluster.add_replicas(masters.len(), replicas, flags);
        cluster
    }

    /// Starts a server of each kind with `flags`, and waits until all nodes know them.
    pub fn add(&mut self, kinds: &[Kind], flags: &[&str]) {
        for kind in kinds {
            let server = Server::start_member(*kind, flags);
            self.servers[0].meet(&server);
            self.servers.push(server);
        }
        self.wait_until_up();
    }

    /// Like [`Cluster::add`], and assigns the new servers round-robin to the first `masters` servers.
    pub fn add_replicas(&mut self, masters: usize, kinds: &[Kind], flags: &[&str]) {
        let pairs = (self.servers.len()..).take(kinds.len()).zip((0..masters).cycle());
        self.add(kinds, flags);
        for (replica, master) in pairs.clone() {
            self.servers[replica].ok(&format!("CLUSTER REPLICATE {}", self.id(master)));
        }
        pairs.for_each(|(replica, master)| self.wait_until_replica(replica, master));
    }

    /// Waits until all live servers list `replica` as a replica of `master`, and its link is up.
    pub fn wait_until_replica(&self, replica: usize, master: usize) {
        let id = Some(self.id(master));
        self.wait_until_all_report(replica, |node| node.is("slave") && node.master == id);
        self.servers[replica].wait_for_link();
    }

    /// Repeats `CLUSTER FAILOVER` with the option `mode` until `replica` is a master, because voters may
    /// refuse a second vote about the same master for a while.
    ///
    /// Each attempt gets its full five seconds. A new one would discard the votes that are on their way.
    pub fn promote(&self, replica: usize, mode: &str) {
        let server = &self.servers[replica];
        wait::until(&format!("server {replica} to take over by CLUSTER FAILOVER {mode}"), || {
            server.ok(format!("CLUSTER FAILOVER {mode}").trim_end());
            // Ask `CLUSTER NODES`, because a replica that has just started says `master` in `INFO`.
            let done = || as_seen_by(server, server).filter(|node| node.is("master"));
            wait::find_within(Duration::from_secs(6), done).is_some()
        });
    }

    /// `127.0.0.1:port` of a server.
    pub fn address(&self, index: usize) -> String {
        format!("127.0.0.1:{}", self.servers[index].port())
    }

    /// The addresses of all servers, separated by spaces.
    pub fn addresses(&self) -> String {
        (0..self.servers.len()).map(|index| self.address(index)).collect::<Vec<_>>().join(" ")
    }

    /// The node id of a server.
    pub fn id(&self, index: usize) -> String {
        self.servers[index].member_id()
    }

    /// Waits until every server reports `cluster_state:ok` and knows all others.
    pub fn wait_until_up(&self) {
        let size = self.servers.len().to_string();
        let is_up = |server: &Server| {
            server.cluster_info("cluster_known_nodes") == size && server.cluster_info("cluster_state") == "ok"
        };
        wait::until("all nodes to be up", || self.servers.iter().all(is_up));
    }

    /// Waits until `holds` is true of server `about` in the view of every server that has not been killed.
    pub fn wait_until_all_report(&self, about: usize, holds: impl Fn(&NodeLine) -> bool) {
        let port = self.servers[about].port();
        wait::for_success(&format!("all to agree about server {about}"), || {
            let mut views = self.servers.iter().filter(|server| !server.was_killed()).map(nodes);
            let other = views.find(|all| !all.iter().any(|node| node.port == port && holds(node)));
            other.map_or(Ok(()), |all| Err(format!("{all:#?}")))
        });
    }

    /// Waits until all servers have the same view, which tools that query each node require.
    pub fn wait_until_agreed(&self) {
        self.agreed_view(|_| true);
    }

    /// Waits until all servers have the same view, in which `holds` is true of every node, and returns it.
    pub fn agreed_view(&self, holds: impl Fn(&NodeLine) -> bool) -> Vec<NodeLine> {
        wait::find("all servers to have the same view", || {
            let first = nodes(&self.servers[0]);
            let is_shared = self.servers[1..].iter().all(|server| nodes(server) == first);
            (is_shared && first.len() == self.servers.len() && first.iter().all(&holds)).then_some(first)
        })
    }

    /// The `--cluster` arguments that move `slots` slots from one server to another.
    pub fn reshard(&self, from: usize, to: usize, slots: u32) -> String {
        let (address, from, to) = (self.address(0), self.id(from), self.id(to));
        format!("reshard {address} --cluster-from {from} --cluster-to {to} --cluster-slots {slots}")
    }

    /// Waits until `--cluster check` passes with `ha-cli`, and with `redis-cli` if it is installed.
    pub fn check(&self) {
        for program in [Some(ha_cli()), redis_tool("redis-cli")].into_iter().flatten() {
            wait::for_success("a cluster in order", || {
                let (text, succeeded) = try_manage(&program, &format!("check {}", self.address(0)));
                let agreed = text.contains("All nodes agree") && text.contains("All 16384 slots covered");
                (succeeded && agreed && !text.contains("[WARNING]")).ok_or(text)
            });
        }
    }
}

/// Waits until `CLUSTER LINKS` on each server lists a link to and a link from every other server.
///
/// A test needs this before it publishes. If a link was opened before the receiver knew the sender, it stays
/// unlisted until its next packet, which can come seconds after `cluster_state:ok`. Messages between Valkey
/// nodes have a light header without a sender ID, so Valkey drops a message that arrives on such a link.
pub fn wait_for_bus_links(servers: &[Server]) {
    let has_all = |server: &Server| elements(&server.run("CLUSTER LINKS")).len() == 2 * (servers.len() - 1);
    wait::until("two bus links between each pair of nodes", || servers.iter().all(has_all));
}

/// The lines of `CLUSTER NODES` by ID, without the `myself` flag and pings, so that views can be compared.
pub type View = BTreeMap<String, NodeLine>;

pub(crate) fn view(text: &str) -> View {
    let entry = |mut node: NodeLine| {
        node.flags.retain(|flag| flag != "myself");
        (node.id.clone(), NodeLine { ping_pending: false, ..node })
    };
    cluster_nodes::parse(text).into_iter().map(entry).collect()
}

/// A server's [`View`] as a list, without the addresses. Empty if the server does not reply.
pub fn nodes(server: &Server) -> Vec<NodeLine> {
    let Some(Frame::Bulk(text)) = ask(server.port(), "CLUSTER NODES") else { return Vec::new() };
    let view = view(&String::from_utf8_lossy(&text));
    view.into_values().map(|node| NodeLine { address: String::new(), ..node }).collect()
}

/// A server's line about one member. `None` if the server does not reply or does not know the member.
pub fn as_seen_by(server: &Server, member: &Server) -> Option<NodeLine> {
    nodes(server).into_iter().find(|node| node.port == member.port())
}

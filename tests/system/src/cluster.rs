//! Servers that form a cluster.

use std::path::Path;

use core_types::Frame;
use solution_6::key_slot;

use crate::bounded::run;
use crate::{Kind, Server, ask, ha_cli, redis_tool, wait};

/// The name of a list in the slots of the `index`th of three masters.
pub fn list_of(index: usize) -> String {
    let first = [100, 5600, 11_100][index];
    let owned = |name: &String| (first..first + 5000).contains(&key_slot(name.as_bytes()).number());
    (0..).map(|number| format!("log:{number}")).find(owned).expect("a name")
}

/// Runs `--cluster` of `ha-cli` or its like with these words, and with yes to all questions: what it printed, and whether it succeeded.
pub fn try_manage(program: &Path, line: &str) -> (String, bool) {
    run(program, &format!("--cluster {line} --cluster-yes").split(' ').collect::<Vec<_>>())
}

/// The same where it must succeed.
pub fn manage(program: &Path, line: &str) -> String {
    let (text, well) = try_manage(program, line);
    assert!(well, "`{} --cluster {line}` fails:\n{text}", program.display());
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

    /// Starts a server of each kind, with `flags`, and makes masters of all of them, with even shares of the slots.
    ///
    /// # Panics
    /// If that does not succeed.
    pub fn masters(kinds: &[Kind], flags: &[&str]) -> Cluster {
        let cluster = Cluster::apart(kinds, flags);
        manage(&ha_cli(), &format!("create {}", cluster.places()));
        cluster.wait_until_up();
        cluster
    }

    /// The same, and then a replica of each kind in `replicas`: the first follows the first master, and so on, round
    /// and round. Servers are numbered in this order.
    ///
    /// # Panics
    /// If that does not succeed.
    pub fn with_replicas(masters: &[Kind], replicas: &[Kind], flags: &[&str]) -> Cluster {
        let mut cluster = Cluster::masters(masters, flags);
        for kind in replicas {
            let replica = Server::start_member(*kind, flags);
            cluster.servers[0].meet(&replica);
            cluster.servers.push(replica);
        }
        cluster.wait_until_up();
        for (index, replica) in cluster.servers[masters.len()..].iter().enumerate() {
            replica.ok(&format!("CLUSTER REPLICATE {}", cluster.id(index % masters.len())));
        }
        for (index, replica) in cluster.servers[masters.len()..].iter().enumerate() {
            replica.wait_for_link();
            let master = Some(cluster.id(index % masters.len()));
            cluster.wait_until_all_report(masters.len() + index, |node| node.master == master);
        }
        cluster
    }

    /// `127.0.0.1:port` of a server.
    pub fn place(&self, index: usize) -> String {
        format!("127.0.0.1:{}", self.servers[index].port())
    }

    /// The places of all servers, with spaces between them.
    pub fn places(&self) -> String {
        (0..self.servers.len()).map(|index| self.place(index)).collect::<Vec<_>>().join(" ")
    }

    /// The node id of a server.
    pub fn id(&self, index: usize) -> String {
        self.servers[index].member_id()
    }

    /// Waits until every server serves, and knows all others.
    pub fn wait_until_up(&self) {
        let size = self.servers.len().to_string();
        let is_up = |server: &Server| {
            server.cluster_info("cluster_known_nodes") == size && server.cluster_info("cluster_state") == "ok"
        };
        wait::until("all nodes to be up", || self.servers.iter().all(is_up));
    }

    /// Waits until each server that the test has not killed says of server `about` what `holds` wants.
    pub fn wait_until_all_report(&self, about: usize, holds: impl Fn(&NodeLine) -> bool) {
        let port = self.servers[about].port();
        wait::for_success(&format!("all to agree about server {about}"), || {
            let mut views = self.servers.iter().filter(|server| !server.was_killed()).map(nodes);
            let other = views.find(|all| !all.iter().any(|node| node.port == port && holds(node)));
            other.map_or(Ok(()), |all| Err(format!("{all:#?}")))
        });
    }

    /// Waits until all tell the same of all: tools that look at one node after the other demand that.
    pub fn wait_until_agreed(&self) {
        wait::until("all to tell the same", || {
            let views: Vec<_> = self.servers.iter().map(nodes).collect();
            views[0].len() == self.servers.len() && views.iter().all(|all| *all == views[0])
        });
    }

    /// The words for `--cluster` that move so many slots from one server to another.
    pub fn reshard(&self, from: usize, to: usize, slots: u32) -> String {
        let (place, from, to) = (self.place(0), self.id(from), self.id(to));
        format!("reshard {place} --cluster-from {from} --cluster-to {to} --cluster-slots {slots}")
    }

    /// Waits until `ha-cli`, and `redis-cli` where it is installed, find nothing wrong: gossip may take a moment.
    pub fn check(&self) {
        for program in [Some(ha_cli()), redis_tool("redis-cli")].into_iter().flatten() {
            wait::for_success("a cluster in order", || {
                let (text, well) = try_manage(&program, &format!("check {}", self.place(0)));
                let agreed = text.contains("All nodes agree") && text.contains("All 16384 slots covered");
                (well && agreed && !text.contains("[WARNING]")).then_some(()).ok_or(text)
            });
        }
    }
}

/// One line of `CLUSTER NODES`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeLine {
    /// Its id.
    pub id: String,
    /// Its port for clients.
    pub port: u16,
    /// `master`, `slave`, `fail` and so on, without `myself`.
    pub flags: Vec<String>,
    /// Whom it follows.
    pub master: Option<String>,
    /// Its configuration epoch, or its master's.
    pub epoch: u64,
    /// The connection to it stands.
    pub connected: bool,
    /// Ranges of slots, as they are shown.
    pub slots: Vec<String>,
}

impl NodeLine {
    /// Is it called that?
    pub fn is(&self, flag: &str) -> bool {
        self.flags.iter().any(|own| own == flag)
    }
}

/// What a server says of everybody, by id; empty if it does not answer.
pub fn nodes(server: &Server) -> Vec<NodeLine> {
    let Some(Frame::Bulk(text)) = ask(server.port(), "CLUSTER NODES") else { return Vec::new() };
    let text = String::from_utf8_lossy(&text).into_owned();
    let mut nodes: Vec<NodeLine> = text.lines().filter_map(node_line).collect();
    nodes.sort_by(|one, other| one.id.cmp(&other.id));
    nodes
}

/// What a server says of one member; `None` if it does not answer, or does not know it.
pub fn as_seen_by(server: &Server, member: &Server) -> Option<NodeLine> {
    nodes(server).into_iter().find(|node| node.port == member.port())
}

fn node_line(line: &str) -> Option<NodeLine> {
    let words: Vec<&str> = line.split(' ').collect();
    let [id, address, flags, master, _, _, epoch, link, slots @ ..] = words.as_slice() else { return None };
    let port = address.split(['@', ',']).next()?.rsplit(':').next()?;
    Some(NodeLine {
        id: (*id).to_owned(),
        port: port.parse().ok()?,
        flags: flags.split(',').filter(|flag| *flag != "myself").map(str::to_owned).collect(),
        master: Some((*master).to_owned()).filter(|master| master != "-"),
        epoch: epoch.parse().ok()?,
        connected: *link == "connected",
        slots: slots.iter().map(|range| (*range).to_owned()).collect(),
    })
}

//! The members of `cluster up --shape cluster`: how they form a cluster, and what each of them reports.

use anyhow::{Context, Result, bail};

use super::client::ErrorReply;
use super::node_status::NodeStatus;
use super::programs::Programs;
use super::shape::Node;
use super::{READY_TRIES, client, log_path, log_tail, wait_until};
use crate::repo::Repo;

/// A member's flags. The node timeout is short, so that users can watch a failover happen.
pub(super) const FLAGS: [&str; 4] = ["--cluster-enabled", "yes", "--cluster-node-timeout", "5000"];

/// Creates the cluster if the nodes are new. Then waits, up to a timeout, until each node serves and is
/// connected to all others. Restarted nodes reconnect without help.
pub(super) fn make_cluster(repo: &Repo, programs: &Programs, nodes: &[Node]) -> Result<()> {
    let is_alone = |node: &Node| {
        client::ask(node.port, "CLUSTER INFO")
            .is_ok_and(|info| client::field(&info, "cluster_known_nodes") == Some("1"))
    };
    if nodes.iter().all(is_alone) {
        let addresses = nodes.iter().map(|node| format!("127.0.0.1:{}", node.port));
        let output = programs
            .client()?
            .args(["--cluster", "create"])
            .args(addresses)
            .args(["--cluster-replicas", "1", "--cluster-yes"])
            .output()
            .context("cannot run ha-cli")?;
        if !output.status.success() {
            let output = String::from_utf8_lossy(&output.stdout) + String::from_utf8_lossy(&output.stderr);
            // A node exits as soon as it calls an unwritten exercise.
            let exited = nodes.iter().filter(|node| client::ask(node.port, "PING").is_err());
            let logs: String = exited
                .map(|node| format!("\n{} has exited.\n{}", node.name, log_tail(&log_path(repo, node))))
                .collect();
            bail!("the cluster could not be created:\n{output}{logs}");
        }
    }
    let is_ready = |node: &Node| {
        let linked = |row: &Row| row.trouble() != Some(NO_LINK);
        match View::ask(node.port) {
            Ok(view) => view.serves && view.rows.iter().all(linked),
            // A node that is loading its AOF will answer soon, but one with a password will not.
            Err(error) => error.downcast_ref().map(ErrorReply::code) == Some("NOAUTH"),
        }
    };
    wait_until(READY_TRIES, || nodes.iter().all(is_ready));
    Ok(())
}

pub(super) const SLOTS: u16 = 16384;

/// The state of a member to which there is no bus connection.
const NO_LINK: &str = "no link";

/// What one member reports about itself and the others.
#[derive(Debug)]
pub(super) struct View {
    pub(super) serves: bool,
    pub(super) current_epoch: u64,
    /// The member's `INFO replication` reply.
    pub(super) replication: String,
    pub(super) keys: u64,
    pub(super) rows: Vec<Row>,
}

/// A line of `CLUSTER NODES`.
#[derive(Debug)]
pub(super) struct Row {
    pub(super) id: String,
    pub(super) port: u16,
    flags: String,
    /// The ID of the node's master.
    pub(super) master: Option<String>,
    /// The node's configuration epoch.
    pub(super) epoch: u64,
    /// Whether the bus link to the node is connected.
    connected: bool,
    /// The slot ranges, with both ends inclusive.
    pub(super) slots: Vec<(u16, u16)>,
    /// The number of slots that are migrating or importing.
    pub(super) moving: usize,
}

impl View {
    /// Queries the member on this port. `None` if it does not answer or is not in cluster mode.
    pub(super) fn of(port: u16) -> Option<View> {
        View::ask(port).ok()
    }

    /// Like [`View::of`], but keeps the error.
    pub(super) fn ask(port: u16) -> Result<View> {
        let [info, table, replication, keys] =
            client::ask_all(port, ["CLUSTER INFO", "CLUSTER NODES", "INFO replication", "DBSIZE"])?;
        View::parse(&info, &table, replication, &keys).context("invalid reply to CLUSTER INFO")
    }

    pub(super) fn parse(info: &str, table: &str, replication: String, keys: &str) -> Option<View> {
        Some(View {
            serves: client::field(info, "cluster_state")? == "ok",
            current_epoch: client::field(info, "cluster_current_epoch")?.parse().ok()?,
            replication,
            keys: keys.parse().ok()?,
            rows: table.lines().filter_map(Row::parse).collect(),
        })
    }

    /// The members that are not among these nodes, such as those that the reader has added.
    pub(super) fn other_members(&self, nodes: &[NodeStatus]) -> Vec<&Row> {
        self.rows.iter().filter(|row| nodes.iter().all(|one| one.node.port != row.port)).collect()
    }

    /// The member's own row.
    pub(super) fn own(&self) -> Option<&Row> {
        self.rows.iter().find(|row| row.has("myself"))
    }
}

impl Row {
    fn parse(line: &str) -> Option<Row> {
        let words: Vec<&str> = line.split(' ').collect();
        let [id, endpoint, flags, master, _, _, epoch, link, slots @ ..] = &words[..] else { return None };
        let address = endpoint.split(['@', ',']).next()?;
        let range = |word: &&str| {
            let (first, last) = word.split_once('-').unwrap_or((word, word));
            Some((first.parse().ok()?, last.parse().ok()?))
        };
        Some(Row {
            id: (*id).to_owned(),
            port: address.rsplit_once(':')?.1.parse().ok()?,
            flags: (*flags).to_owned(),
            master: (*master != "-").then(|| (*master).to_owned()),
            epoch: epoch.parse().ok()?,
            connected: *link == "connected",
            slots: slots.iter().filter_map(range).collect(),
            moving: slots.iter().filter(|word| word.starts_with('[')).count(),
        })
    }

    pub(super) fn has(&self, flag: &str) -> bool {
        self.flags.split(',').any(|other| other == flag)
    }

    /// What is wrong with the node, according to the member that reports this row.
    pub(super) fn trouble(&self) -> Option<&'static str> {
        match self.has("myself") {
            true => None,
            false if self.has("fail") => Some("FAIL"),
            false if self.has("fail?") => Some("PFAIL"),
            false if self.has("handshake") => Some("handshake"),
            false if !self.connected => Some(NO_LINK),
            false => None,
        }
    }
}

/// The view with the greatest epoch, and among those the one with the most members.
pub(super) fn newest<'a>(views: impl Iterator<Item = &'a View>) -> Option<&'a View> {
    views.max_by_key(|view| (view.current_epoch, view.rows.len()))
}

pub(super) fn slots<'a>(rows: impl IntoIterator<Item = &'a Row>) -> Vec<u16> {
    rows.into_iter().flat_map(|row| &row.slots).flat_map(|&(first, last)| first..=last).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cluster_nodes_output_is_parsed() {
        let id = "0123456789".repeat(4);
        let table = format!(
            "{id} 127.0.0.1:7000@17000 myself,master - 0 0 1 connected 0-5460 7000 [5-<-{id}]\n\
             {id} 127.0.0.1:7001@17001,name master,fail? - 0 0 2 disconnected 5461-10922\n\
             {id} ::1:7004@17004 slave,fail {id} 0 0 2 connected\n\
             broken\n"
        );
        let info = "cluster_state:fail\r\ncluster_current_epoch:6\r\n";
        let view = View::parse(info, &table, String::new(), "12").expect("a view");
        assert_eq!((view.serves, view.current_epoch, view.keys, view.rows.len()), (false, 6, 12, 3));
        let own = view.own().expect("it knows itself");
        assert_eq!((own.port, own.epoch, own.moving), (7000, 1, 1));
        assert_eq!(own.slots, [(0, 5460), (7000, 7000)]);
        assert_eq!(view.rows[1].trouble(), Some("PFAIL"));
        assert_eq!((view.rows[2].trouble(), view.rows[2].port), (Some("FAIL"), 7004));
        assert_eq!(view.rows[2].master, Some(id));
        assert!(View::parse("", "", String::new(), "0").is_none());
    }
}

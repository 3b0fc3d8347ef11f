//! The hosts of a scene, each with its role.

use crate::fields::{Invalid, quoted};

/// What a host is in a scene.
#[derive(Clone, Copy, PartialEq)]
pub enum Role {
    /// A master without a cluster.
    Master,
    /// A node that follows this one.
    ReplicaOf(&'static str),
    /// A sentinel.
    Sentinel,
    /// A client of this node.
    ClientOf(&'static str),
    /// A master of a cluster, with an equal share of the slots.
    ClusterMaster,
    /// The replica of such a master.
    ClusterReplicaOf(&'static str),
    /// A client that follows the redirections of a cluster.
    ClusterClient,
    /// An operator that moves the slot of the clients' keys from the first master to the second, step by step.
    Operator,
}

/// What a host is to the page.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Kind {
    Node,
    Sentinel,
    Client,
}

impl Role {
    pub(crate) fn kind(self) -> Kind {
        match self {
            Role::Master | Role::ReplicaOf(_) | Role::ClusterMaster | Role::ClusterReplicaOf(_) => Kind::Node,
            Role::Sentinel => Kind::Sentinel,
            Role::ClientOf(_) | Role::ClusterClient | Role::Operator => Kind::Client,
        }
    }
}

/// Names and roles, in the order in which they are shown.
#[derive(Clone, PartialEq)]
pub struct Hosts(pub Vec<(&'static str, Role)>);

impl Hosts {
    /// Reads texts of the form `NAME: ROLE`. `intern` keeps a name for ever, or refuses it.
    pub fn read(texts: &[&str], intern: fn(&str) -> Result<&'static str, Invalid>) -> Result<Hosts, Invalid> {
        let host = |text: &&str| {
            let (name, role) = text.split_once(": ").unwrap_or((text, ""));
            let role = match role.split_once(" of ").unwrap_or((role, "")) {
                ("master", "") => Role::Master,
                ("replica", node) => Role::ReplicaOf(intern(node)?),
                ("sentinel", "") => Role::Sentinel,
                ("client", node) => Role::ClientOf(intern(node)?),
                ("cluster master", "") => Role::ClusterMaster,
                ("cluster replica", master) => Role::ClusterReplicaOf(intern(master)?),
                ("cluster client", "") => Role::ClusterClient,
                ("operator", "") => Role::Operator,
                _ => {
                    return Err(format!(
                        "{} is not a name and a role, such as \"b: replica of a\".",
                        quoted(text)
                    ));
                }
            };
            Ok((intern(name)?, role))
        };
        texts.iter().map(host).collect::<Result<_, _>>().map(Hosts)
    }

    pub(crate) fn kinds(&self) -> impl Iterator<Item = (&'static str, Kind)> {
        self.0.iter().map(|(name, role)| (*name, role.kind()))
    }

    /// Whether this host is a client or an operator.
    pub fn is_client(&self, name: &str) -> bool {
        self.kinds().any(|host| host == (name, Kind::Client))
    }

    /// The host of this name; the error lists all hosts.
    pub fn find(&self, name: &str) -> Result<&'static str, Invalid> {
        let names = || self.kinds().map(|(host, _)| host);
        names().find(|host| *host == name).ok_or_else(|| {
            let all = names().collect::<Vec<_>>().join(", ");
            format!("there is no host {} in this scene, only {all}.", quoted(name))
        })
    }

    /// How many hosts have this role.
    pub fn count(&self, role: Role) -> usize {
        self.0.iter().filter(|(_, other)| *other == role).count()
    }
}

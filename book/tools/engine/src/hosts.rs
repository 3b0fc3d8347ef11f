//! The hosts of a scene, each with its role.

use crate::error::{Error, invalid};
use crate::request_fields::quoted;

/// The role of a host in a scene.
#[derive(Clone, Copy, PartialEq)]
pub enum Role {
    /// A master without a cluster.
    Master,
    /// A replica of this node.
    ReplicaOf(&'static str),
    /// A sentinel.
    Sentinel,
    /// A client of this node.
    ClientOf(&'static str),
    /// A master of a cluster, with an equal share of the slots.
    ClusterMaster,
    /// A replica of this cluster master.
    ClusterReplicaOf(&'static str),
    /// A client that follows the redirections of a cluster.
    ClusterClient,
    /// An operator that migrates the clients' slot from the first master to the second, step by step.
    Operator,
}

/// How the page draws a host.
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
#[derive(Clone, Default, PartialEq)]
pub struct Hosts(pub Vec<(&'static str, Role)>);

impl Hosts {
    /// Parses texts of the form `NAME: ROLE`. `intern` makes a name `'static`, or rejects it.
    pub fn read(texts: &[&str], intern: fn(&str) -> Result<&'static str, Error>) -> Result<Hosts, Error> {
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
                    return Err(invalid!(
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

    /// Looks up a host by name. The error lists all hosts.
    pub fn find(&self, name: &str) -> Result<&'static str, Error> {
        let names = || self.kinds().map(|(host, _)| host);
        names().find(|host| *host == name).ok_or_else(|| {
            let all = names().collect::<Vec<_>>().join(", ");
            invalid!("there is no host {} in this scene, only {all}.", quoted(name))
        })
    }

    /// The number of hosts with this role.
    pub fn count(&self, role: Role) -> usize {
        self.0.iter().filter(|(_, other)| *other == role).count()
    }
}

//! The scenes: their hosts, their configuration, and the settings that the reader can choose.
//!
//! A scene is data. Nothing happens in it until the reader acts, and it has as few hosts as possible. A
//! request names a [`Preset`], or describes its own scene (`inline`). Both become a [`Setup`].

mod inline;
mod presets;
mod start;

use drill::Settings;
use sim::nodes::SHOP;
use switch::Mistakes;

use crate::clients::ClientKind;
use crate::error::{Error, invalid};
use crate::hosts::{Hosts, Role};
use crate::request_fields::quoted;
pub(crate) use inline::MAX_SERVERS;
pub(crate) use presets::{Preset, Setting, all};

/// The settings that belong to a sentinel's master.
pub(crate) const SENTINEL_SETTINGS: [&str; 4] =
    ["down-after-milliseconds", "failover-timeout", "parallel-syncs", "master-reboot-down-after-period"];

/// Everything that determines a run before the reader acts.
#[derive(Clone, Default, PartialEq)]
pub(crate) struct Setup {
    /// Empty for a scene that the request describes.
    pub(crate) name: &'static str,
    pub(crate) seed: u64,
    pub(crate) hosts: Hosts,
    /// The configuration lines of all nodes and all sentinels, and those that override them for single hosts.
    config: Settings,
    own_config: Settings,
    /// Redis's defaults apply, and a cluster client writes to every shard.
    production: bool,
    /// `None`: the usual kind, and no moments about clients.
    pub(crate) clients: Option<ClientKind>,
    /// Configuration files and redirections hold IP addresses instead of host names.
    uses_ips: bool,
    /// The bugs of Redis 7.0 that the nodes do not have.
    pub(crate) fixes: Vec<&'static str>,
    /// `None`: a majority of the sentinels.
    quorum: Option<usize>,
    /// The prefix of the clients' keys.
    pub(crate) keys: String,
    /// The size of a client's values. If it is 0, each value is the write's sequence number.
    pub(crate) value_bytes: usize,
    data_bytes: u64,
    /// The hosts with limited bandwidth, in bytes per second.
    rates: Vec<(&'static str, u64)>,
    /// The known wrong answers that are enabled, by host.
    pub(crate) mistakes: Vec<(&'static str, Mistakes)>,
    /// The run records the keys of each node, which is slow if there are many.
    pub(crate) records_keys: bool,
}

impl Setup {
    /// Applies a setting: `clients`, `addresses`, `quorum`, or a directive of the sentinels or the nodes.
    pub(crate) fn set(mut self, name: &str, value: &str) -> Result<Setup, Error> {
        let wrong = || invalid!("{name} cannot be {} in this scene.", quoted(value));
        let has = |role| self.hosts.count(role) > 0;
        match name {
            "clients" => {
                self.clients = Some(match value {
                    "fixed" if !has(Role::ClusterMaster) => ClientKind::Fixed,
                    "sentinel" if has(Role::Sentinel) => ClientKind::Sentinel,
                    "cluster" if has(Role::ClusterMaster) => ClientKind::Cluster,
                    "cluster-no-refresh" if has(Role::ClusterMaster) => ClientKind::ClusterNoRefresh,
                    _ => return Err(wrong()),
                });
            }
            "addresses" if ["names", "ips"].contains(&value) => self.uses_ips = value == "ips",
            "addresses" => return Err(wrong()),
            "quorum" => self.quorum = Some(value.parse().map_err(|_| wrong())?),
            // A `save` line adds to the earlier ones, unless it is empty.
            "save" => self.config = self.config.nodes("save \"\"").nodes(format!("save {value}")),
            _ if SENTINEL_SETTINGS.contains(&name) => {
                self.config = self.config.sentinels(format!("sentinel {name} {SHOP} {value}"));
            }
            _ => self.config = self.config.nodes(format!("{name} {value}")),
        }
        Ok(self)
    }

    /// The kind of a host with this role, if it is a client.
    pub(crate) fn client_kind(&self, role: Role) -> Option<ClientKind> {
        match role {
            Role::ClientOf(_) => self.clients.or(Some(ClientKind::Fixed)),
            Role::ClusterClient => self.clients.or(Some(ClientKind::Cluster)),
            _ => None,
        }
    }
}

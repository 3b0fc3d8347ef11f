use std::ffi::OsString;
use std::str::FromStr;
use std::time::Duration;

use anyhow::Result;
use clap::{Args, Parser, Subcommand};
use core_types::Endpoint;

use super::super::args::{Login, Wait};
use super::{fix, rebalance, reshard};

/// Manages a cluster: creates, checks, reshards and repairs it, and adds or removes nodes.
///
/// Any node of the cluster can be named; the others are found through it.
#[derive(Parser, Clone, Debug)]
#[command(name = "ha-cli --cluster", disable_help_flag = true, subcommand_required = true)]
#[command(arg_required_else_help = true, args_override_self = true)]
pub(in crate::cli) struct ClusterArgs {
    #[command(flatten)]
    pub(super) login: Login,
    #[command(flatten)]
    pub(in crate::cli) wait: Wait,
    /// Skip the confirmation prompt (or set REDISCLI_CLUSTER_YES=1)
    #[arg(long = "cluster-yes", global = true)]
    pub(super) yes: bool,
    /// Read the password from the terminal or from standard input
    #[arg(long, global = true)]
    pub(super) askpass: bool,
    /// How long a node may take to accept a connection (0: no limit)
    #[arg(short = 't', value_name = "seconds", default_value = "5", value_parser = seconds, global = true)]
    pub(super) connect_timeout: Duration,
    #[command(subcommand)]
    pub(super) task: Task,
}

fn seconds(text: &str) -> Result<Duration, &'static str> {
    let duration = text.parse().ok().and_then(|seconds| Duration::try_from_secs_f64(seconds).ok());
    duration.ok_or("expected a number of seconds")
}

#[derive(Subcommand, Clone, Debug)]
pub(super) enum Task {
    /// Create a cluster from empty nodes
    Create {
        /// The nodes, as host:port
        #[arg(required = true, value_name = "host:port")]
        nodes: Vec<Address>,
        /// How many replicas each master gets
        #[arg(long = "cluster-replicas", value_name = "count", default_value_t = 0)]
        replicas: usize,
    },
    /// Check slot coverage, open slots, and that all nodes agree
    Check {
        #[command(flatten)]
        entry: Entry,
        /// Also look for slots that several masters claim or hold keys of
        #[arg(long = "cluster-search-multiple-owners")]
        several_owners: bool,
    },
    /// List the masters with their key and slot counts
    Info {
        #[command(flatten)]
        entry: Entry,
    },
    /// Close open slots and assign uncovered ones
    Fix(fix::Options),
    /// Move slots to one master
    Reshard(reshard::Options),
    /// Distribute the slots over the masters by weight
    Rebalance(rebalance::Options),
    /// Add an empty node
    AddNode {
        /// The new node
        #[arg(value_name = "new host:port")]
        new: Address,
        /// A node of the cluster
        #[arg(value_name = "host:port")]
        entry: Address,
        /// Add it as a replica (by default, of the master with the fewest replicas)
        #[arg(long = "cluster-slave", visible_alias = "cluster-replica")]
        replica: bool,
        /// The ID of its master
        #[arg(long = "cluster-master-id", alias = "cluster-primary-id", value_name = "id")]
        master: Option<String>,
    },
    /// Remove a node that has no slots
    DelNode {
        /// A node of the cluster
        #[arg(value_name = "host:port")]
        entry: Address,
        /// The ID of the node to remove
        #[arg(value_name = "id")]
        id: String,
    },
    /// Run a command on every node
    Call {
        /// A node of the cluster
        #[arg(value_name = "host:port")]
        entry: Address,
        /// The command
        #[arg(required = true)]
        command: Vec<OsString>,
        /// Only on the masters
        #[arg(long = "cluster-only-masters", alias = "cluster-only-primaries", overrides_with = "replicas")]
        masters: bool,
        /// Only on the replicas
        #[arg(long = "cluster-only-replicas", alias = "cluster-only-slaves")]
        replicas: bool,
        /// Read the last argument from standard input
        #[arg(short = 'x', conflicts_with = "stdin_tag")]
        stdin_is_last: bool,
        /// Replace the argument equal to this word with standard input
        #[arg(short = 'X', value_name = "word")]
        stdin_tag: Option<String>,
    },
    /// Set cluster-node-timeout on every node
    SetTimeout {
        /// A node of the cluster
        #[arg(value_name = "host:port")]
        entry: Address,
        #[arg(value_name = "milliseconds")]
        milliseconds: u64,
    },
    /// (Not supported: use redis-cli)
    #[command(hide = true)]
    Import {
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        _rest: Vec<OsString>,
    },
    /// (Not supported: use redis-cli)
    #[command(hide = true)]
    Backup {
        #[arg(trailing_var_arg = true, allow_hyphen_values = true)]
        _rest: Vec<OsString>,
    },
}

/// A node of the cluster: `host:port`, or both as two words.
#[derive(Args, Clone, Debug)]
pub(super) struct Entry {
    /// Any node of the cluster: host:port, or host and port
    #[arg(num_args = 0..=2, value_names = ["host:port", "port"], id = "entry")]
    pub(super) words: Vec<String>,
}

impl Entry {
    pub(super) fn endpoint(&self) -> Result<Endpoint> {
        Ok(Address::from_str(&self.words.join(":")).map_err(anyhow::Error::msg)?.0)
    }
}

/// How keys are moved.
#[derive(Args, Clone, Copy, Debug, Default)]
pub(super) struct Moving {
    /// How long one MIGRATE may take
    #[arg(long = "cluster-timeout", value_name = "milliseconds", default_value_t = 60_000)]
    pub(super) timeout: u64,
    /// How many keys go into one MIGRATE
    #[arg(long = "cluster-pipeline", value_name = "keys", default_value_t = 10)]
    #[arg(value_parser = clap::value_parser!(u32).range(1..))]
    pub(super) keys: u32,
    /// Overwrite keys that already exist on the target
    #[arg(long = "cluster-replace")]
    pub(super) replace: bool,
}

/// `host:port`
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Address(pub(super) Endpoint);

impl FromStr for Address {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Address, &'static str> {
        let wrong = "expected host:port, as in 127.0.0.1:7000";
        // Like redis-cli, accept an `@bus-port` suffix, which users paste from CLUSTER NODES.
        let (text, _) = text.split_once('@').unwrap_or((text, ""));
        let (host, port) = text.rsplit_once(':').ok_or(wrong)?;
        let host = host.strip_circumfix('[', ']').unwrap_or(host);
        match port.parse() {
            Ok(port) if port > 0 && !host.is_empty() => Ok(Address(Endpoint::new(host, port))),
            _ => Err(wrong),
        }
    }
}

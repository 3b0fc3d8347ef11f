//! Cluster failover time as a client sees it: from `kill -9` of a master to the first successful write to one
//! of its slots. Our nodes and Redis use the same settings.
//!
//! Each round starts a new cluster of three masters with one replica each. Once it has converged and the
//! replicas are in sync, the first master is killed. The client then tries the write on each surviving node
//! and follows redirections, until it succeeds.

use anyhow::{Context, Result, bail};
use clap::Args;
use core_types::Frame;
use system::cluster::list_of;
use system::reply::ok;
use system::{Cluster, Kind, Server, ask, wait};

use crate::failovers;

#[derive(Args, Debug)]
pub(crate) struct Options {
    /// Rounds, each with a cluster of either kind.
    #[arg(long, default_value_t = 10)]
    rounds: usize,
    /// `cluster-node-timeout`, in milliseconds.
    #[arg(long, default_value_t = 2000)]
    node_timeout: u64,
}

/// Masters of a cluster, each with one replica.
const MASTERS: usize = 3;

pub(crate) fn run(options: &Options) -> Result<String> {
    let settings =
        format!("{MASTERS} masters with a replica each, cluster-node-timeout {} ms", options.node_timeout);
    failovers::compare(options.rounds, &settings, |kind| fail_over(kind, options))
}

/// Measures one failover, in milliseconds.
fn fail_over(kind: Kind, options: &Options) -> Result<f64> {
    let timeout = options.node_timeout.to_string();
    let kinds = [kind; MASTERS];
    let mut cluster = Cluster::with_replicas(&kinds, &kinds, &["--cluster-node-timeout", &timeout]);
    let key = list_of(0);
    if !matches!(set(cluster.servers[0].port(), &key), Some(Frame::Simple(_))) {
        bail!("the first master does not take {key}");
    }
    let dead = cluster.servers[0].port();
    let survivors: Vec<u16> = cluster.servers[1..].iter().map(Server::port).collect();
    let killed = wait::now();
    cluster.servers[0].kill();
    let written = wait::find_within(wait::TIMEOUT, || {
        survivors.iter().any(|port| write(*port, &key, dead)).then(|| killed.elapsed())
    });
    let written = written.with_context(|| {
        let logs: Vec<String> = cluster.servers[1..].iter().map(Server::log).collect();
        format!("nobody takes writes:\n{}", logs.join("\n----\n"))
    })?;
    Ok(written.as_secs_f64() * 1000.0)
}

/// True if the write succeeds on this node, or on the node that it redirects to.
fn write(port: u16, key: &str, dead: u16) -> bool {
    match set(port, key) {
        Some(Frame::Simple(text)) => text == "OK",
        Some(Frame::Error(text)) => {
            let named = text.strip_prefix("MOVED ").and_then(|moved| moved.rsplit_once(':')?.1.parse().ok());
            named.is_some_and(|named: u16| named != dead && set(named, key) == Some(ok()))
        }
        _ => false,
    }
}

/// Returns `None` if there is no reply.
fn set(port: u16, key: &str) -> Option<Frame> {
    ask(port, &format!("SET {key} 1"))
}

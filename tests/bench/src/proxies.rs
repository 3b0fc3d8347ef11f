//! `ha-proxy` and Twemproxy in front of the same three servers, in turn.

use anyhow::{Result, bail};
use clap::Args;
use system::{Kind, Proxy, ProxyKind, Server, redis_tool};

use crate::measure::{Traffic, in_turn, measure};
use crate::report::{self, Row};

#[derive(Args, Debug)]
pub(crate) struct Options {
    #[command(flatten)]
    traffic: Traffic,
    /// Use redis-server, not ha-server, behind the proxies.
    #[arg(long)]
    with_redis: bool,
}

/// Each test: its name, the command, the arguments for one key, and the number of keys.
const TESTS: [(&str, &str, &str, usize); 4] = [
    ("get", "GET", " key:__rand_int__", 1),
    ("set", "SET", " key:__rand_int__ xxx", 1),
    ("mget_10", "MGET", " key:__rand_int__", 10),
    ("mset_10", "MSET", " key:__rand_int__ xxx", 10),
];

/// Runs every test through both proxies and returns the table.
pub(crate) fn run(options: &Options) -> Result<String> {
    if redis_tool("nutcracker").is_none() {
        bail!("nutcracker (Twemproxy) is not installed: there is nothing to compare with.");
    }
    let kind = if options.with_redis { Kind::Redis } else { Kind::Ours };
    let servers: Vec<Server> = (0..3).map(|_| Server::start(kind, &[])).collect();
    let ports: Vec<u16> = servers.iter().map(Server::port).collect();
    let twemproxy = Proxy::start(ProxyKind::Twemproxy, &[], &ports);
    let ours = Proxy::start(ProxyKind::Ours, &[], &ports);
    let mut rows = Vec::new();
    for &pipeline in &options.traffic.pipelines {
        for (test, command, args, keys) in TESTS {
            let requests = options.traffic.requests(pipeline, 5) / if keys > 1 { 5 } else { 1 };
            let plan = options.traffic.plan(
                pipeline,
                requests,
                &format!("-r 100000 {command}{}", args.repeat(keys)),
            );
            let found = in_turn(options.traffic.rounds, [&twemproxy, &ours], |proxy| {
                measure(proxy.port(), &[proxy.pid()], &plan)
            })?;
            rows.push(Row::new(test, pipeline, found));
        }
    }
    let how = format!(
        "{} clients, three servers, medians of {} rounds",
        options.traffic.clients, options.traffic.rounds
    );
    Ok(report::table(&rows, &how, "twemp"))
}

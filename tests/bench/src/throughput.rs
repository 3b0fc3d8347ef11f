//! Requests per second and the server's CPU time per request, measured with `redis-benchmark`. If the client
//! is the bottleneck, the CPU time still distinguishes the servers.

use anyhow::{Context, Result};
use clap::Args;
use system::{Kind, Server};

use crate::measure::{Plan, Traffic, in_turn, measure};
use crate::preload::prepare;
use crate::report::{self, Row};

/// The default tests of `redis-benchmark`, in the syntax of `-t`.
const ALL: &str = "ping_inline,ping_mbulk,set,get,incr,lpush,rpush,lpop,rpop,sadd,hset,spop,\
                   zadd,zpopmin,lrange_100,lrange_300,lrange_500,lrange_600,mset";

#[derive(Args, Debug)]
pub(crate) struct Options {
    /// The tests of redis-benchmark to run; `all` selects its default tests.
    #[arg(short = 't', long, value_delimiter = ',', default_value = "ping_mbulk,set,get,incr,mset")]
    tests: Vec<String>,
    #[command(flatten)]
    traffic: Traffic,
    /// Bytes in a value.
    #[arg(short = 'd', long, default_value_t = 3)]
    size: u32,
    /// Different keys. With 0 all requests are for the same key.
    #[arg(short = 'r', long, default_value_t = 100_000)]
    keys: u64,
    /// Compare with the program that HA_VALKEY_SERVER names: Valkey, or another build of ha-server.
    #[arg(long)]
    valkey: bool,
}

pub(crate) fn run(options: &Options) -> Result<String> {
    let ours = Server::start(Kind::Ours, &[]);
    let redis = Server::start(if options.valkey { Kind::Valkey } else { Kind::Redis }, &[]);
    let mut rows = Vec::new();
    for &pipeline in &options.traffic.pipelines {
        for test in options.tests() {
            let plan = options.plan(test, pipeline);
            let found = in_turn(options.traffic.rounds, [&redis, &ours], |server| {
                prepare(server, test, plan.requests, options.keys, options.size as usize);
                measure(server.port(), &[server.pid()], &plan)
                    .with_context(|| format!("{test} -P {pipeline}"))
            })?;
            rows.push(Row::new(test, pipeline, found));
        }
    }
    Ok(report::table(&rows, &options.describe(), if options.valkey { "other" } else { "redis" }))
}

impl Options {
    fn tests(&self) -> Vec<&str> {
        self.tests.iter().flat_map(|test| if test == "all" { ALL } else { test }.split(',')).collect()
    }

    fn describe(&self) -> String {
        format!(
            "{} clients, values of {} bytes, {} keys, medians of {} rounds",
            self.traffic.clients, self.size, self.keys, self.traffic.rounds
        )
    }

    fn plan(&self, test: &str, pipeline: u32) -> Plan {
        let elements: Option<u64> = test.strip_prefix("lrange_").and_then(|count| count.parse().ok());
        let requests = self.traffic.requests(pipeline, 10);
        let requests = (requests / elements.map_or(1, |count| (count / 30).max(1))).max(1);
        let keys = if self.keys > 0 { format!("-r {}", self.keys) } else { String::new() };
        let command = match elements {
            // Avoid `-t`, which first runs one LPUSH per request and so adds to the measured CPU time.
            Some(count) => format!("LRANGE mylist 0 {}", count - 1),
            None => format!("-t {test}"),
        };
        self.traffic.plan(pipeline, requests, &format!("-d {} {keys} {command}", self.size))
    }
}

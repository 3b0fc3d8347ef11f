//! The cost of a replicated ticket counter: the reference design of exercise 9.11 in `ticket-server`, with
//! and without `fsync`, beside a shard of Redis Cluster with `appendfsync always` and `WAIT`.
//!
//! Each keeps three copies of the counter. Each round starts new processes, and measures the time per ticket
//! with one client, the throughput with three, and then the time from `kill -9` of the owner to the next
//! ticket. Redis is safe in a failover only with `WAIT 2`, which one surviving replica can never satisfy.

use std::fmt::Write;
use std::time::Duration;

use anyhow::{Context, Result};
use clap::Args;
use system::tickets::{Buyer, Group, Sale, Shard, TicketServers};
use system::{Kind, build_program, redis_tool, wait};

use crate::measure::{in_turn, median};

#[derive(Args, Debug)]
pub(crate) struct Options {
    /// Rounds. The medians are shown.
    #[arg(long, default_value_t = 3)]
    rounds: usize,
    /// How long the clients buy in each measurement, in milliseconds.
    #[arg(long, default_value_t = 1000)]
    duration: u64,
    /// Redis's `cluster-node-timeout`, in milliseconds. The reference design waits 600 to 1000 ms.
    #[arg(long, default_value_t = 1000)]
    node_timeout: u64,
}

/// The clients that buy concurrently while the throughput is measured.
const CLIENTS: usize = 3;

/// A node that is taking over may leave a request unanswered. Waiting long for it would inflate the failover
/// time.
const FAILOVER_REPLY_TIMEOUT: Duration = Duration::from_millis(100);

#[derive(Clone, Copy, Debug)]
enum Setup {
    Reference,
    ReferenceWithoutFsync,
    RedisWithOneReplica,
    RedisWithBothReplicas,
}

impl Setup {
    const ALL: [Setup; 4] = [
        Setup::Reference,
        Setup::ReferenceWithoutFsync,
        Setup::RedisWithOneReplica,
        Setup::RedisWithBothReplicas,
    ];

    fn name(self) -> &'static str {
        match self {
            Setup::Reference => "reference design",
            Setup::ReferenceWithoutFsync => "reference design, --no-fsync",
            Setup::RedisWithOneReplica => "Redis, appendfsync always, WAIT 1",
            Setup::RedisWithBothReplicas => "Redis, appendfsync always, WAIT 2",
        }
    }

    fn buyer(self, timeout: Duration) -> Buyer {
        match self {
            Setup::Reference | Setup::ReferenceWithoutFsync => Buyer::new(timeout),
            Setup::RedisWithOneReplica => Buyer::with_wait(timeout, 1),
            Setup::RedisWithBothReplicas => Buyer::with_wait(timeout, 2),
        }
    }
}

/// The results of one round.
#[derive(Debug)]
struct Figures {
    tickets_per_second: f64,
    millis_per_ticket: f64,
    /// `None` if no ticket can be sold until the dead node returns.
    failover_millis: Option<f64>,
}

pub(crate) fn run(options: &Options) -> Result<String> {
    redis_tool("redis-server").context("redis-server is not installed")?;
    let redis_cli = redis_tool("redis-cli").context("redis-cli is not installed")?;
    if cfg!(debug_assertions) {
        eprintln!("This is a debug build, of ticket-server too: use `cargo run --release -p bench`.");
    }
    eprintln!("Building ticket-server.");
    let program = build_program("ticket-server");
    let node_timeout = options.node_timeout.to_string();
    let redis_flags =
        ["--appendonly", "yes", "--appendfsync", "always", "--cluster-node-timeout", &node_timeout];

    let found = in_turn(options.rounds, Setup::ALL, |setup| {
        let mut group: Box<dyn Group> = match setup {
            Setup::Reference => Box::new(TicketServers::start(&program, "--reference")),
            Setup::ReferenceWithoutFsync => {
                Box::new(TicketServers::start(&program, "--reference --no-fsync"))
            }
            Setup::RedisWithOneReplica | Setup::RedisWithBothReplicas => {
                Box::new(Shard::start(Kind::Redis, &redis_cli, 2, &redis_flags))
            }
        };
        measure(setup, group.as_mut(), Duration::from_millis(options.duration))
            .inspect(|figures| eprintln!("{}: {figures:.2?}", setup.name()))
    })?;

    let mut text = format!(
        "tickets/s with {CLIENTS} clients, time per ticket with one; cluster-node-timeout {node_timeout} ms; \
         medians of {} rounds in turn\n\n",
        found[0].len()
    );
    text += "| server                            | tickets/s | ms per ticket | failover, ms |\n";
    text += "|-----------------------------------|----------:|--------------:|-------------:|";
    for (setup, rounds) in Setup::ALL.into_iter().zip(found) {
        let failovers: Option<Vec<f64>> = rounds.iter().map(|round| round.failover_millis).collect();
        let failover =
            failovers.map_or("no sales".into(), |times| format!("{:.0}", median(&times, |time| *time)));
        write!(
            text,
            "\n| {:<33} | {:>9.0} | {:>13.2} | {failover:>12} |",
            setup.name(),
            median(&rounds, |round| round.tickets_per_second),
            median(&rounds, |round| round.millis_per_ticket),
        )?;
    }
    Ok(text)
}

fn measure(setup: Setup, group: &mut dyn Group, duration: Duration) -> Result<Figures> {
    let ports = group.ports();
    let owner = next_sale(setup, &ports)?.seller;
    let millis_per_ticket = 1000.0 / buying_rate(setup, owner, duration)?;

    let tickets_per_second = std::thread::scope(|scope| {
        let clients = [(); CLIENTS].map(|()| scope.spawn(|| buying_rate(setup, owner, duration)));
        clients.into_iter().map(|client| client.join().expect("no client panics")).sum::<Result<f64>>()
    })?;

    if matches!(setup, Setup::RedisWithBothReplicas) {
        return Ok(Figures { tickets_per_second, millis_per_ticket, failover_millis: None });
    }

    // A stall of the machine may have caused a failover, so ask again who the owner is.
    let owner = next_sale(setup, &ports)?.seller;
    let killed = wait::now();
    group.kill(owner);
    next_sale(setup, &ports)?;
    let failover_millis = Some(killed.elapsed().as_secs_f64() * 1000.0);

    Ok(Figures { tickets_per_second, millis_per_ticket, failover_millis })
}

/// The tickets per second of one client that buys from the owner, one ticket at a time.
fn buying_rate(setup: Setup, owner: u16, duration: Duration) -> Result<f64> {
    let mut buyer = setup.buyer(wait::TIMEOUT);
    let start = wait::now();
    let mut tickets = 0.0;
    while start.elapsed() < duration {
        buyer.buy(owner).with_context(|| format!("{}: a purchase failed without a fault", setup.name()))?;
        tickets += 1.0;
    }
    Ok(tickets / start.elapsed().as_secs_f64())
}

/// Asks each node in turn, until one sells a ticket.
fn next_sale(setup: Setup, ports: &[u16]) -> Result<Sale> {
    let mut buyer = setup.buyer(FAILOVER_REPLY_TIMEOUT);
    wait::find_within(wait::TIMEOUT, || ports.iter().find_map(|port| buyer.buy(*port).ok()))
        .with_context(|| format!("{}: no node sells a ticket", setup.name()))
}

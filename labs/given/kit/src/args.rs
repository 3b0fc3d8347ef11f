//! The command lines of the three programs. Timers are arguments, so that tests can shorten them.

use std::net::{AddrParseError, SocketAddr};
use std::num::{NonZeroU32, ParseIntError};
use std::path::PathBuf;
use std::time::Duration;

use clap::Parser;

/// A read-only replica of a Redis master.
#[derive(Clone, Debug, Parser)]
pub struct ReplicaArgs {
    /// The port for clients, on 127.0.0.1
    #[arg(long)]
    pub port: u16,
    /// The master's address, such as 127.0.0.1:7000
    #[arg(long)]
    pub master: SocketAddr,
    /// Milliseconds between two acknowledgements, and between two attempts to connect
    #[arg(long, default_value = "1000", value_parser = milliseconds)]
    pub period: Duration,
}

/// A sentinel for one Redis master.
#[derive(Clone, Debug, Parser)]
pub struct SentinelArgs {
    /// The port for clients and other sentinels, on 127.0.0.1
    #[arg(long)]
    pub port: u16,
    /// This sentinel's ID: 40 hexadecimal digits
    #[arg(long)]
    pub id: String,
    /// The name under which the sentinels know the master
    #[arg(long, default_value = "shop")]
    pub name: String,
    /// The master's address in epoch 0, such as 127.0.0.1:7000
    #[arg(long)]
    pub master: SocketAddr,
    /// How many sentinels must agree that the master is down
    #[arg(long, default_value_t = 2)]
    pub quorum: usize,
    /// The file for what must survive a restart; it does not exist at first
    #[arg(long)]
    pub state: PathBuf,
    /// Milliseconds between two rounds of pings, INFO requests, hellos and questions
    #[arg(long, default_value = "1000", value_parser = milliseconds)]
    pub period: Duration,
    /// Milliseconds without a valid reply after which a node is down
    #[arg(long, default_value = "5000", value_parser = milliseconds)]
    pub down_after: Duration,
    /// Milliseconds that one attempt to fail over may take
    #[arg(long, default_value = "10000", value_parser = milliseconds)]
    pub failover_timeout: Duration,
}

/// A client for Redis Cluster. It reads commands on standard input, and prints one reply a line.
#[derive(Clone, Debug, Parser)]
pub struct ClientArgs {
    /// The address of any node of the cluster, such as 127.0.0.1:7000 (of a list with commas, the first)
    #[arg(long, value_parser = first_address)]
    pub node: SocketAddr,
    /// Milliseconds to wait for a connection or a reply
    #[arg(long, default_value = "2000", value_parser = milliseconds)]
    pub timeout: Duration,
    /// Milliseconds between two attempts to send a command
    #[arg(long, default_value = "100", value_parser = milliseconds)]
    pub period: Duration,
    /// Milliseconds after which no further attempt is made to send a command
    #[arg(long, default_value = "30000", value_parser = milliseconds)]
    pub give_up_after: Duration,
}

/// `cargo workbook drill client` passes several seed nodes, but lab 12's client uses only one.
fn first_address(text: &str) -> Result<SocketAddr, AddrParseError> {
    text.split_once(',').map_or(text, |(first, _)| first).parse()
}

fn milliseconds(text: &str) -> Result<Duration, ParseIntError> {
    text.parse().map(|count: NonZeroU32| Duration::from_millis(count.get().into()))
}

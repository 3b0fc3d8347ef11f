//! End-to-end tests with real processes and sockets, real Redis beside ours.
//!
//! This library holds what the tests in `tests/` share: programs to start ([`Server`], [`Sentinel`]), a client
//! that shows bytes and replies ([`Client`]), a master that follows a script ([`scripted`]), a replica that
//! does what a test wants ([`raw_replica()`]), data sets to write and to compare ([`data`]), scripts for both
//! kinds of server ([`mod@compare`]) and commands made up at random ([`grammar`]), loads of writes ([`load`], [`writers`]),
//! cables that can be cut ([`Cable`]), a node of a cluster that is played by a test ([`FakePeer`]), what trees of servers have in common ([`topology`]), and waiting for a
//! condition ([`wait`]) or for the end of a program ([`bounded`]).
//!
//! # Which programs are tested
//!
//! `ha-server` and `ha-cli` are taken from the target directory that the test itself was built into;
//! `cargo build -p server` brings them up to date first (a moment, if there is nothing to do). Set
//! `HA_BIN_DIR` to test programs from elsewhere instead. A directory in which `ha-server` is a link to
//! `redis-server` tests the tests: those of replication must pass with it.
//!
//! `redis-server` and its tools are taken from `PATH`. A test that needs one and does not find it prints
//! `SKIPPED <test>: redis-server not found` and passes; with `HA_REQUIRE_REDIS=1` it fails instead, so that
//! CI cannot go green without them.
//!
//! Newer servers stand beside ours in tests with `newer` in their names: a `redis-server` that `HA_NEW_REDIS_SERVER` names, and
//! the `valkey-server` that `HA_VALKEY_SERVER` names or that is on `PATH`. A test without them is skipped in the same words,
//! but never fails for that: see `tests/newer_peers/main.rs`.

pub mod bounded;
mod cable;
mod client;
pub mod cluster;
pub mod compare;
pub mod data;
pub mod grammar;
pub mod load;
mod member;
pub mod peer;
mod ports;
mod process;
mod programs;
mod proxy;
mod raw_replica;
pub mod reply;
pub mod scripted;
mod sentinel;
mod server;
pub mod topology;
pub mod wait;
pub mod writers;

pub use cable::Cable;
pub use client::{Client, ask, words};
pub use cluster::Cluster;
pub use peer::FakePeer;
pub use ports::free_port;
pub use programs::{ha_cli, newer_or_skip, redis_tool, redis_tool_or_skip, skipped};
pub use proxy::{Proxy, ProxyKind};
pub use raw_replica::{raw_replica, skip_snapshot};
pub use sentinel::{Refusal, Sentinel, WATCHED, watching};
pub use server::{Kind, Server};

/// True if `redis-server` is installed. If not, it says that the running test is skipped.
pub fn has_redis() -> bool {
    redis_tool_or_skip("redis-server").is_some()
}

/// Runs a test that needs `redis-server`, or says that it is skipped.
pub fn with_redis(test: impl FnOnce()) {
    if has_redis() {
        test();
    }
}

/// Starts a real `redis-server` with these flags, or says that the running test is skipped.
pub fn redis_or_skip(flags: &[&str]) -> Option<Server> {
    has_redis().then(|| Server::start(Kind::Redis, flags))
}

/// Ours, and a real one too where it is installed.
pub fn both() -> Vec<Kind> {
    if has_redis() { vec![Kind::Ours, Kind::Redis] } else { vec![Kind::Ours] }
}

/// The number in an environment variable by which a test is made longer, or played again.
pub fn setting(name: &str, default: u64) -> u64 {
    std::env::var(name).ok().and_then(|text| text.parse().ok()).unwrap_or(default)
}

//! End-to-end tests with real processes and sockets, with our servers next to real Redis.
//!
//! This library is the harness of the tests in `tests/`:
//!
//! - processes: [`Server`], [`Sentinel`], [`Cluster`], and replication trees ([`topology`]);
//! - peers: [`Client`], a [`fake_master`] master, a [`fake_replica()`], a cluster node ([`FakePeer`]), and a
//!   [`LinkProxy`];
//! - workloads: [`data`], [`load`], [`writers`], [`tickets`], random commands ([`grammar`]), and scripts
//!   ([`mod@compare`]);
//! - waiting for a condition ([`wait`]) or for a program to exit ([`timeout`]).
//!
//! # Which programs are tested
//!
//! `ha-server` and `ha-cli` come from the test's own target directory, and cargo updates them first. Set
//! `HA_BIN_DIR` to test other programs. To validate the tests themselves, link `ha-server` to `redis-server`
//! in that directory: the replication tests must pass with it.
//!
//! `redis-server` and its tools are taken from `PATH`. A test that needs one and does not find it prints
//! `SKIPPED <test>: redis-server not found` and passes; with `HA_REQUIRE_REDIS=1` it fails instead, so that
//! CI cannot go green without them.
//!
//! Tests with `newer` in their names also use the `redis-server` named by `HA_NEW_REDIS_SERVER`, and the
//! `valkey-server` named by `HA_VALKEY_SERVER` or found on `PATH`. Without them, such a test is always
//! skipped and never fails: see `tests/newer_peers/main.rs`.

mod client;
pub mod cluster;
mod cluster_node;
pub mod compare;
pub mod data;
pub mod fake_master;
pub mod fake_peer;
mod fake_replica;
pub mod grammar;
mod link_proxy;
pub mod load;
mod process;
mod programs;
mod proxy;
pub mod reply;
mod sentinel;
mod server;
pub mod tickets;
pub mod timeout;
pub mod topology;
pub mod wait;
pub mod writers;

pub use client::{Client, ask, words};
pub use cluster::Cluster;
pub use fake_peer::FakePeer;
pub use fake_replica::{fake_replica, snapshot_of};
pub use link_proxy::LinkProxy;
pub use process::free_port;
pub use programs::{
    build_program, ha_cli, newer_or_skip, redis_tool, redis_tool_or_skip, skipped, use_programs_beside,
};
pub use proxy::{Proxy, ProxyKind};
pub use sentinel::{Refusal, Sentinel, WATCHED, watching};
pub use server::{Kind, Server};
pub use supervisor::is_free as is_port_free;

/// True if `redis-server` is installed. Otherwise reports the running test as skipped.
pub fn has_redis() -> bool {
    redis_tool_or_skip("redis-server").is_some()
}

/// Runs a test that needs `redis-server`, or reports it as skipped.
pub fn with_redis(test: impl FnOnce()) {
    if has_redis() {
        test();
    }
}

/// Starts a real `redis-server` with these flags, or reports the running test as skipped.
pub fn redis_or_skip(flags: &[&str]) -> Option<Server> {
    has_redis().then(|| Server::start(Kind::Redis, flags))
}

/// Our kind of server, and Redis if it is installed.
pub fn both() -> Vec<Kind> {
    if has_redis() { vec![Kind::Ours, Kind::Redis] } else { vec![Kind::Ours] }
}

/// The test cases under the heading `[section]` of a file in `scripts/`, one per line. Empty lines and `#`
/// comments are skipped.
///
/// # Panics
/// If there are none, so that a misspelled heading cannot make a test pass.
pub fn cases<'a>(file: &'a str, section: &str) -> Vec<&'a str> {
    let heading = format!("[{section}]");
    let lines = file.lines().skip_while(|line| *line != heading).skip(1);
    let lines = lines.take_while(|line| !line.starts_with('['));
    let cases: Vec<&str> = lines.filter(|line| !line.is_empty() && !line.starts_with('#')).collect();
    assert!(!cases.is_empty(), "no cases under {heading}");
    cases
}

/// Like [`cases`], with each line split and unquoted like an inline command.
pub fn quoted_cases(file: &str, section: &str) -> Vec<Vec<String>> {
    let text = |word: Vec<u8>| String::from_utf8(word).expect("valid UTF-8");
    cases(file, section).into_iter().map(|line| unquote(line).into_iter().map(text).collect()).collect()
}

/// Like [`cases`], with each line unquoted to the bytes that it stands for.
pub fn binary_cases(file: &str, section: &str) -> Vec<Vec<u8>> {
    cases(file, section).into_iter().map(|line| unquote(line).concat()).collect()
}

/// Splits and unquotes a line like an inline command.
///
/// # Panics
/// If its quotes are unbalanced.
pub fn unquote(line: &str) -> Vec<Vec<u8>> {
    let words = solution_0::split_inline(line.as_bytes()).expect("balanced quotes");
    words.as_args().iter().map(<[u8]>::to_vec).collect()
}

/// Reads a number, such as a seed or a test length, from an environment variable.
pub fn setting(name: &str, default: u64) -> u64 {
    std::env::var(name).ok().and_then(|text| text.parse().ok()).unwrap_or(default)
}

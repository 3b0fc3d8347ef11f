//! The proxy on real sockets: `ha-proxy pools.toml`.
//!
//! All logic is in the crate `proxy`. The driver works like the node's (see the crate documentation): one
//! thread, one reading task for each connection with a shared buffer, and one task that writes for all of
//! them after all available input has been handled.

mod connection;
mod driver;

use std::net::TcpListener;
use std::process::ExitCode;
use std::rc::Rc;

use anyhow::{Context, Result, anyhow};
use clap::Parser;
use core_types::LogLevel;
use proxy::config::{Config, Pool};
use proxy::{MAX_CLIENTS, Proxy};
use tokio::task::{LocalSet, spawn_local};

use crate::log::Log;
use crate::{allocator, clock, files, limits, os_error, signals, unwritten};
use driver::Driver;

/// A proxy that shards keys over several Redis servers.
#[derive(Parser)]
#[command(name = "ha-proxy", version)]
struct Options {
    /// The configuration file, in TOML or in Twemproxy's YAML (nutcracker.yml)
    config: std::path::PathBuf,
    /// Check the configuration file and exit
    #[arg(short, long)]
    test_conf: bool,
}

/// Runs `ha-proxy` with the arguments of this process.
pub fn main() -> ExitCode {
    allocator::no_huge_pages();
    match run(&Options::parse()) {
        Ok(()) => ExitCode::SUCCESS,
        Err(why) => {
            eprintln!("ha-proxy: {why:#}");
            ExitCode::FAILURE
        }
    }
}

fn run(options: &Options) -> Result<()> {
    let path = options.config.display();
    let bytes = files::read_config(&options.config);
    let cannot_read = || format!("cannot read {}", files::full_path(&options.config));
    let bytes = bytes.map_err(os_error).with_context(cannot_read)?;
    let text = String::from_utf8(bytes).map_err(|_| anyhow!("{}: it is not UTF-8 text", cannot_read()))?;
    let config = Config::parse(&text).map_err(|error| anyhow!("{path}: {error}"))?;
    if options.test_conf {
        println!("{path}: the file is valid, pools: {}", config.pools.len());
        return Ok(());
    }
    let log = Log::default();
    // Each pool has a listener, and a RESP2 and a RESP3 link to each server.
    let sockets = config.pools.iter().map(|pool| 1 + 2 * pool.servers.len()).sum();
    let max_clients = limits::allowed_clients(MAX_CLIENTS, sockets, &log, 'P');
    let max_clients = max_clients.context("the limit on open files is too low")?;
    let mut listeners = Vec::new();
    for Pool { name, listen, .. } in &config.pools {
        let failed = |error| os_error(error).context(format!("pool {name}: cannot listen on {listen}"));
        listeners.push(TcpListener::bind((listen.host.as_str(), listen.port)).map_err(failed)?);
    }
    unwritten::end_process_on_panic(|| {});
    for pool in &config.pools {
        let count = pool.servers.len();
        let text = format!("pool {}: {} for {count} servers", pool.name, pool.listen);
        log.line('P', LogLevel::Notice, &text);
        for setting in &pool.without_effect {
            let text = format!("pool {}: {setting} has no effect in this proxy", pool.name);
            log.line('P', LogLevel::Notice, &text);
        }
    }
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
    let runtime = runtime.context("cannot start")?;
    let mut proxy = Proxy::new(&config, clock::now());
    proxy.set_max_clients(max_clients);
    LocalSet::new().block_on(&runtime, serve(proxy, listeners, log))
}

/// Serves until a signal arrives.
async fn serve(proxy: Proxy, listeners: Vec<TcpListener>, log: Log) -> Result<()> {
    let driver = Driver::new(proxy, log);
    for (pool, listener) in listeners.into_iter().enumerate() {
        let listener =
            listener.set_nonblocking(true).and_then(|()| tokio::net::TcpListener::from_std(listener));
        let listener = listener.context("cannot listen")?;
        spawn_local(Rc::clone(&driver).accept_all(listener, pool));
    }
    spawn_local(Rc::clone(&driver).write_all());
    spawn_local(Rc::clone(&driver).run_timer());
    signals::ignore_twemproxy_signals();
    let mut signals = signals::Signals::new();
    if crate::start::ends_with_parent() {
        tokio::select! {
            _ = signals.next() => {}
            () = crate::start::end_of_input() => {}
        }
    } else {
        signals.next().await;
    }
    Ok(())
}

//! Tools that inspect a running server: big keys (`--bigkeys`, `--memkeys`), hot keys (`--hotkeys`), activity
//! (`--stat`) and latency (`--latency`).
//!
//! They print what `redis-cli` prints, and use only commands that Redis has. To limit the load on the server,
//! keys are read in `SCAN` batches, and `-i` adds pauses. `--stat` and `--latency` reconnect when the server
//! restarts. A key scan fails instead, because its cursor means nothing to the new process.
//!
//! # Differences from Redis
//!
//! - `--hotkeys` needs an LFU policy, whose counters are approximate. `--hotkeys-for` counts every access for
//!   some seconds with `MONITOR`. That is exact, but slows the server down while it runs.
//! - `--bigkeys`, `--memkeys` and `--hotkeys` work on a cluster replica, as in `redis-cli` 8.8. Version 7.0
//!   fails with `MOVED`.
//! - If the server refuses `PING` or a command that measures a key, the tool fails. `redis-cli` times the
//!   error reply, or warns and counts a size of 0. Both tools time a temporary error such as `LOADING`.
//! - After reconnecting, `--stat` and `--latency` log in again, and the outage is not a latency sample.
//! - Value types are listed in a fixed order.
//! - `--latency` into a pipe ends after one interval, as `redis-cli --raw --latency` does.

mod bigkeys;
mod hotkeys;
mod hotkeys_monitor;
mod latency;
mod reconnect;
mod scan;
mod stat;

use anyhow::{Result, bail};
use clap::Args;
use core_types::Frame;

use super::client::Client;
use super::field;
use super::format::quote;
use super::settings::Settings;
use crate::os_error;

/// The inspection tools. At most one can be selected.
#[derive(Args, Clone, Debug, Default, PartialEq)]
#[group(multiple = false)]
pub(super) struct Diagnostics {
    /// List all keys, or those that match --pattern
    #[arg(long)]
    scan: bool,
    /// Find the biggest key of each type, by its number of elements
    #[arg(long)]
    bigkeys: bool,
    /// Find the biggest key of each type, by the memory it takes
    #[arg(long)]
    memkeys: bool,
    /// Like --memkeys, sampling this many elements of each key (0: the default, 5)
    #[arg(long, value_name = "n")]
    memkeys_samples: Option<u64>,
    /// Find hot keys by their LFU counters (needs an LFU policy)
    #[arg(long)]
    hotkeys: bool,
    /// Find hot keys by running MONITOR for this many seconds (slows the server down)
    #[arg(long, value_name = "seconds")]
    hotkeys_for: Option<f64>,
    /// Print rolling statistics: keys, memory, clients, requests
    #[arg(long)]
    stat: bool,
    /// Measure the latency of PING
    #[arg(long)]
    latency: bool,
    /// Like --latency, with a new line every 15 seconds (or -i)
    #[arg(long)]
    latency_history: bool,
    /// Write numbers until Ctrl-C, then check whether any were lost (with -c in a cluster)
    #[arg(long)]
    pub(super) tally: bool,
    /// Delete the lists that an earlier --tally has left behind, and no other key
    #[arg(long)]
    pub(super) delete_tally: bool,
}

/// Options shared by the inspection tools.
#[derive(Clone, Debug)]
pub(super) struct DiagnosticOptions {
    /// Only keys that match this pattern are scanned.
    pub(super) pattern: Option<String>,
    /// The interval (zero without `-i`), the output style, and how to reconnect.
    pub(super) settings: Settings,
}

/// Runs the selected tool. On failure, prints the error and returns false.
pub(super) fn run(mut client: Client, diagnostics: &Diagnostics, options: &DiagnosticOptions) -> bool {
    let ended = match *diagnostics {
        Diagnostics { scan: true, .. } => scan::print_keys(&mut client, options),
        Diagnostics { bigkeys: true, .. } => bigkeys::run(&mut client, bigkeys::By::Elements, options),
        Diagnostics { memkeys, memkeys_samples: samples, .. } if memkeys || samples.is_some() => {
            // As in `redis-cli`, 0 stands for the server's default, and not for all elements.
            let samples = samples.filter(|count| *count > 0);
            bigkeys::run(&mut client, bigkeys::By::Memory { samples }, options)
        }
        Diagnostics { hotkeys: true, .. } => hotkeys::run(&mut client, options),
        Diagnostics { hotkeys_for: Some(seconds), .. } => hotkeys_monitor::run(client, seconds),
        Diagnostics { stat: true, .. } => stat::run(&mut client, options),
        Diagnostics { latency_history, .. } => latency::run(&mut client, latency_history, options),
    };
    ended.inspect_err(|why| errln!("Error: {why:#}")).is_ok()
}

/// Sends one command. An error reply becomes an `Err`.
fn ask<A: AsRef<[u8]>>(client: &mut Client, command: &[A]) -> Result<Frame> {
    match client.call(command).map_err(os_error)? {
        Frame::Error(why) => bail!(why),
        reply => Ok(reply),
    }
}

/// Pipelines commands and returns all replies, including error replies.
fn ask_all(client: &mut Client, commands: &[Vec<&[u8]>]) -> Result<Vec<Frame>> {
    commands.iter().for_each(|command| client.queue(command));
    client.flush().map_err(os_error)?;
    commands.iter().map(|_| client.next_reply().map_err(os_error)).collect()
}

fn number(info: &str, name: &str) -> u64 {
    field(info, name).and_then(|text| text.trim().parse().ok()).unwrap_or(0)
}

/// Quotes and escapes a key for display.
fn shown(key: &[u8]) -> String {
    let mut out = Vec::new();
    quote(key, &mut out);
    String::from_utf8_lossy(&out).into_owned()
}

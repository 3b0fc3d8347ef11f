//! Looking at a running server as an operator does: which keys are big (`--bigkeys`, `--memkeys`), which are hot
//! (`--hotkeys`), what it does just now (`--stat`) and how fast it answers (`--latency`).
//!
//! Everything here is `redis-cli`'s, with its output, and asks the server for nothing that a real Redis does not have.
//! What costs the server something is spread: keys are walked with `SCAN`, a batch at a time, and `-i` pauses between
//! batches.
//!
//! # Differences from Redis
//!
//! - `--hotkeys` needs an LFU policy, which counts accesses in eight bits, by chance, and forgets. `--hotkeys-for` counts each
//!   access for so many seconds, by listening (`MONITOR`). That is exact, and it costs the server while it lasts.
//! - Kinds of values are listed in a fixed order.
//! - `--latency` into a pipe ends after one interval, as `redis-cli --raw --latency` does.

mod hot;
mod latency;
mod monitor;
mod sizes;
mod stat;
mod walk;

use std::io::Write;

use clap::Args;
use core_types::Frame;

use super::client::Client;
use super::field;
use super::format::quote;
use crate::reason;

/// Ways to look at a server, of which one is chosen.
#[derive(Args, Clone, Debug, Default, PartialEq)]
#[group(multiple = false)]
pub(super) struct Survey {
    /// List all keys, or those that match --pattern
    #[arg(long)]
    scan: bool,
    /// Find the biggest key of each type, by its number of elements
    #[arg(long)]
    bigkeys: bool,
    /// Find the biggest key of each type, by the memory it takes
    #[arg(long)]
    memkeys: bool,
    /// The same, looking at so many elements of each key (0: at all)
    #[arg(long, value_name = "n")]
    memkeys_samples: Option<u64>,
    /// Find the keys that are used most, as an LFU policy estimates it
    #[arg(long)]
    hotkeys: bool,
    /// Find the keys that are used most, by counting for so many seconds (MONITOR: the server will feel it)
    #[arg(long, value_name = "seconds")]
    hotkeys_for: Option<f64>,
    /// Show what the server does: keys, memory, clients, requests
    #[arg(long)]
    stat: bool,
    /// Measure how long answers take
    #[arg(long)]
    latency: bool,
    /// The same with a new line every 15 seconds (or -i)
    #[arg(long)]
    latency_history: bool,
    /// Write numbers until Ctrl-C, and account for every one of them (with -c in a cluster)
    #[arg(long)]
    pub(super) tally: bool,
}

/// How to look.
#[derive(Clone, Debug)]
pub(super) struct SurveyOptions {
    /// Keys that match.
    pub(super) pattern: Option<String>,
    /// Seconds between lines, or between a hundred batches of keys; zero if nobody said.
    pub(super) interval: f64,
    /// Standard output is a terminal: a line can be written anew.
    pub(super) on_terminal: bool,
}

/// Looks, and prints what there is. False if it did not work; the user has been told.
pub(super) fn run(mut client: Client, survey: &Survey, options: &SurveyOptions) -> bool {
    let ended = match *survey {
        Survey { scan: true, .. } => walk::print_keys(&mut client, options),
        Survey { bigkeys: true, .. } => sizes::run(&mut client, sizes::By::Elements, options),
        Survey { memkeys, memkeys_samples: samples, .. } if memkeys || samples.is_some() => {
            sizes::run(&mut client, sizes::By::Memory { samples }, options)
        }
        Survey { hotkeys: true, .. } => hot::run(&mut client, options),
        Survey { hotkeys_for: Some(seconds), .. } => monitor::run(client, seconds),
        Survey { stat: true, .. } => stat::run(&mut client, options),
        Survey { latency_history, .. } => latency::run(&mut client, latency_history, options),
    };
    ended.inspect_err(|why| eprintln!("Error: {why}")).is_ok()
}

/// One question and its answer. An error reply is an error.
fn ask<A: AsRef<[u8]>>(client: &mut Client, command: &[A]) -> Result<Frame, String> {
    match client.call(command).map_err(|error| reason(&error))? {
        Frame::Error(why) => Err(why),
        reply => Ok(reply),
    }
}

/// Many questions at once, and their answers; error replies are among them.
fn ask_all(client: &mut Client, commands: &[Vec<&[u8]>]) -> Result<Vec<Frame>, String> {
    commands.iter().for_each(|command| client.queue(command));
    client.flush().map_err(|error| reason(&error))?;
    commands.iter().map(|_| client.next_reply().map_err(|error| reason(&error))).collect()
}

/// `INFO`, or a part of it, as a text.
fn info(client: &mut Client, part: &[&str]) -> Result<String, String> {
    let command: Vec<&str> = std::iter::once("INFO").chain(part.iter().copied()).collect();
    let reply = ask(client, &command)?;
    let text = reply.as_bytes().ok_or("INFO was not answered with a text")?;
    Ok(String::from_utf8_lossy(text).into_owned())
}

fn number(info: &str, name: &str) -> u64 {
    field(info, name).and_then(|text| text.trim().parse().ok()).unwrap_or(0)
}

/// A key as it is shown: quoted, and what cannot be printed escaped.
fn shown(key: &[u8]) -> String {
    let mut out = Vec::new();
    quote(key, &mut out);
    String::from_utf8_lossy(&out).into_owned()
}

/// Prints without a line break, at once. False if nobody reads any more.
fn put(text: &str) -> bool {
    let mut out = std::io::stdout().lock();
    out.write_all(text.as_bytes()).and_then(|()| out.flush()).is_ok()
}

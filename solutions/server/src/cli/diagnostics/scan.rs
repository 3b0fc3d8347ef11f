//! Iterates over all keys without blocking the server.

use std::sync::mpsc::{self, Receiver};
use std::time::Duration;

use anyhow::{Context, Result, bail};
use bytes::Bytes;
use core_types::Frame;

use super::{DiagnosticOptions, ask};
use crate::cli::client::Client;
use crate::cli::format::{Style, quote};
use crate::cli::{interrupt, output};
use crate::clock::{pause, seconds};
use crate::os_error;

/// Batches between two pauses of a walk that ends with a summary.
const BATCHES: u64 = 100;

/// A `SCAN` iteration. Every key that exists from start to end is returned at least once.
pub(super) struct Scan<'a> {
    options: &'a DiagnosticOptions,
    cursor: Bytes,
    batches: u64,
    /// The number of keys, for reporting progress.
    total_keys: u64,
    /// Receives Ctrl-C, if the walk ends with a summary.
    interrupts: Option<Receiver<()>>,
}

impl<'a> Scan<'a> {
    fn new(options: &'a DiagnosticOptions) -> Scan<'a> {
        Scan { options, cursor: Bytes::from_static(b"0"), batches: 0, total_keys: 0, interrupts: None }
    }

    /// A walk that Ctrl-C ends early, so that the keys so far can be summarized. A second Ctrl-C exits.
    pub(super) fn for_summary(
        client: &mut Client,
        goal: &str,
        options: &'a DiagnosticOptions,
    ) -> Result<Scan<'a>> {
        outln!("\n# Scanning the entire keyspace to find {goal} as well as");
        outln!("# average sizes per key type.  You can use -i 0.1 to sleep 0.1 sec");
        outln!("# per 100 SCAN commands (not usually needed).\n");
        let Frame::Integer(size) = ask(client, &["DBSIZE"])? else {
            bail!("the reply to DBSIZE is not a number");
        };
        // Without `READONLY`, a cluster replica redirects every command that names a key. Other servers
        // refuse it, so the reply is ignored. If the refusal matters, the next command fails with `MOVED`.
        client.call(&["READONLY"]).map_err(os_error)?;
        let (sender, receiver) = mpsc::channel();
        let mut sender = Some(sender);
        interrupt::on_ctrl_c(move || match sender.take() {
            // The walk may have ended already.
            Some(sender) => _ = sender.send(()),
            None => std::process::exit(interrupt::EXIT_CODE),
        })?;
        Ok(Scan { total_keys: size.unsigned_abs(), interrupts: Some(receiver), ..Scan::new(options) })
    }

    pub(super) fn percent(&self, sampled: u64) -> f64 {
        100.0 * sampled as f64 / self.total_keys.max(1) as f64
    }

    /// Prints the start of the summary. After Ctrl-C, it says which share of the keys was sampled.
    pub(super) fn begin_summary(&self, sampled: u64) {
        let percent = self.percent(sampled);
        let share = if self.cursor == "0" { String::new() } else { format!("[{percent:05.2}%] ") };
        outln!("\n-------- summary -------\n");
        outln!("{share}Sampled {sampled} keys in the keyspace!");
    }

    /// Makes the pause that `-i` asks for between two batches. Returns false after Ctrl-C.
    fn wait(&self) -> bool {
        let interval = seconds(self.options.settings.interval);
        let Some(interrupts) = &self.interrupts else {
            pause(interval);
            return true;
        };
        let timeout = if self.batches.is_multiple_of(BATCHES) { interval } else { Duration::ZERO };
        interrupts.recv_timeout(timeout).is_err()
    }

    /// The next batch of keys, which may be empty. `None` when the scan is complete or interrupted.
    pub(super) fn next_batch(&mut self, client: &mut Client) -> Result<Option<Vec<Bytes>>> {
        if self.batches > 0 && (self.cursor == "0" || !self.wait()) {
            return Ok(None);
        }
        self.batches += 1;
        let mut command: Vec<&[u8]> = vec![b"SCAN", &self.cursor];
        if let Some(pattern) = &self.options.pattern {
            command.extend([&b"MATCH"[..], pattern.as_bytes()]);
        }
        let reply = ask(client, &command)?;
        let (cursor, keys) = read(reply).context("the reply to SCAN is not a cursor and keys")?;
        self.cursor = cursor;
        Ok(Some(keys))
    }
}

fn read(reply: Frame) -> Option<(Bytes, Vec<Bytes>)> {
    let Frame::Array(parts) = reply else { return None };
    let [Frame::Bulk(cursor), Frame::Array(keys)] = <[Frame; 2]>::try_from(parts).ok()? else { return None };
    let keys = keys.iter().map(|key| key.as_bytes().map(Bytes::copy_from_slice));
    Some((cursor, keys.collect::<Option<_>>()?))
}

/// `--scan`: prints one key per line. Raw output keeps every byte, because scripts pass the names on.
pub(super) fn print_keys(client: &mut Client, options: &DiagnosticOptions) -> Result<()> {
    let mut scan = Scan::new(options);
    while let Some(keys) = scan.next_batch(client)? {
        let mut lines = Vec::new();
        for key in keys {
            match options.settings.style {
                Style::Pretty => quote(&key, &mut lines),
                _ => lines.extend_from_slice(&key),
            }
            lines.push(b'\n');
        }
        if !output::print(&lines) {
            break;
        }
    }
    Ok(())
}

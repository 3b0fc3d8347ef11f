//! `--stat`: prints one line of server statistics per interval.

use anyhow::{Context, Result, bail};
use core_types::Frame;

use super::reconnect::poll;
use super::{DiagnosticOptions, field, number};
use crate::cli::client::Client;
use crate::cli::output;
use crate::clock::{pause, seconds};

/// The header is repeated after this many lines.
const LINES: u64 = 20;

pub(super) fn run(client: &mut Client, options: &DiagnosticOptions) -> Result<()> {
    let settings = &options.settings;
    let interval = seconds(if settings.interval > 0.0 { settings.interval } else { 1.0 });
    let mut before = None;
    for line in 0_u64.. {
        if line.is_multiple_of(LINES) {
            outln!("------- data ------ --------------------- load -------------------- - child -");
            outln!("keys       mem      clients blocked requests            connections          ");
        }
        let reply = match poll(client, settings, "INFO")? {
            (Frame::Error(why), _) => bail!(why),
            (reply, _) => reply,
        };
        let info = String::from_utf8_lossy(reply.as_bytes().context("the reply to INFO is not a string")?);
        let requests = number(&info, "total_commands_processed");
        let more = requests.saturating_sub(before.unwrap_or(requests));
        before = Some(requests);
        let text = format!(
            "{:<11}{:<9}{:<8}{:<8}{:<20}{:<12}{}\n",
            keys(&info),
            human_bytes(number(&info, "used_memory")),
            number(&info, "connected_clients"),
            number(&info, "blocked_clients"),
            format!("{requests} (+{more})"),
            number(&info, "total_connections_received"),
            child(&info),
        );
        if !output::print(&text) {
            return Ok(());
        }
        pause(interval);
    }
    Ok(())
}

/// Sums the keys of all databases, from lines such as `db0:keys=3,expires=0,…`.
fn keys(info: &str) -> u64 {
    crate::cli::parse_keyspace(info).values().sum()
}

fn human_bytes(bytes: u64) -> String {
    const UNITS: [(u64, &str); 3] = [(1 << 30, "G"), (1 << 20, "M"), (1 << 10, "K")];
    match UNITS.iter().find(|(size, _)| bytes >= *size) {
        Some((size, unit)) => format!("{:.2}{unit}", bytes as f64 / *size as f64),
        None => format!("{bytes}B"),
    }
}

/// The `child` column: which background saves are running, or whether the server is loading its data.
fn child(info: &str) -> &'static str {
    let is_set = |name: &str| field(info, name).is_some_and(|value| value.trim() == "1");
    let (save, rewrite) = (is_set("rdb_bgsave_in_progress"), is_set("aof_rewrite_in_progress"));
    match (save, rewrite) {
        (false, false) if is_set("loading") => "LOAD",
        (false, false) => "",
        (true, false) => "SAVE",
        (false, true) => "AOF",
        (true, true) => "SAVE+AOF",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_of_all_databases_are_added_up() {
        let info =
            "# Keyspace\r\ndb0:keys=3,expires=0,avg_ttl=0\r\ndb11:keys=4,expires=1\r\ndbx:keys=9,a\r\n";
        assert_eq!(keys(info), 7);
    }

    #[test]
    fn memory_is_formatted_with_a_suitable_unit() {
        assert_eq!([512, 1536, 3 << 20, 5 << 30].map(human_bytes), ["512B", "1.50K", "3.00M", "5.00G"]);
    }
}

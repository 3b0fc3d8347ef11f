//! The lists that an earlier tally has left behind, and `--delete-tally`, which deletes them.

use anyhow::{Result, bail};
use core_types::{Endpoint, Frame};

use super::router::{Outcome, Router};
use super::{LISTS, fail_with, for_each_element, list, read};
use crate::cli::settings::Settings;
use crate::cli::{field, text};

/// The longest chain of replicas that is followed. Without a limit, a replication cycle would never end.
const MAX_CHAIN: usize = 8;

/// The keys that a tally needs, and that exist already.
#[derive(Default)]
struct Existing {
    /// Lists that hold only numbers that a tally would have written to them.
    leftovers: Vec<String>,
    /// Keys with any other content, which may belong to an application.
    foreign: Vec<String>,
}

impl Existing {
    fn find(router: &mut Router) -> Result<Existing> {
        let mut existing = Existing::default();
        for part in 0..LISTS {
            let key = list(part);
            if read(router, &["EXISTS", &key])? == Frame::Integer(0) {
                continue;
            }
            let mut is_leftover = text(&read(router, &["TYPE", &key])?) == "list";
            if is_leftover {
                for_each_element(router, &key, |element| {
                    let number = text(element).parse::<u64>();
                    is_leftover &= number.is_ok_and(|number| number % u64::from(LISTS) == u64::from(part));
                })?;
            }
            if is_leftover { existing.leftovers.push(key) } else { existing.foreign.push(key) }
        }
        Ok(existing)
    }

    fn describe_foreign(&self) -> Option<String> {
        let keys = self.foreign.join(" ");
        (!keys.is_empty()).then(|| {
            format!("These keys hold data that no tally wrote, so move them or use another server: {keys}")
        })
    }
}

/// Fails if one of the lists exists, since its old elements would distort the result.
pub(super) fn require_absent(router: &mut Router, settings: &Settings, sentinel: Option<&str>) -> Result<()> {
    let existing = Existing::find(router)?;
    let Some(first) = existing.leftovers.iter().chain(&existing.foreign).next() else { return Ok(()) };
    let mut lines = vec![format!("{first} exists already, and --tally needs this key.")];
    lines.extend(existing.describe_foreign());
    if !existing.leftovers.is_empty() {
        let is_direct = sentinel.is_none() && !settings.cluster_mode;
        let settings = if is_direct { writable_server(settings.clone()) } else { settings.clone() };
        lines.push(format!("Another tally wrote these lists: {}", existing.leftovers.join(" ")));
        lines.push("If it has ended and you no longer need them, delete them with:".into());
        lines.push(format!("  {}", delete_command(&settings, sentinel)));
    }
    bail!(lines.join("\n"))
}

/// `--delete-tally`. Returns false if a list cannot be read or deleted.
pub(in crate::cli) fn delete(settings: Settings, sentinel: Option<String>) -> bool {
    let mut router = Router::new(settings, sentinel);
    let deleted = Existing::find(&mut router).and_then(|existing| {
        for key in &existing.leftovers {
            read(&mut router, &["DEL", key])?;
        }
        outln!("Lists deleted: {}", existing.leftovers.len());
        existing.describe_foreign().inspect(|notice| errln!("{notice}"));
        Ok(())
    });
    deleted.map_or_else(fail_with, |()| true)
}

/// Replaces the address of a read-only replica with that of its master. A tally often loses writes because
/// its server was demoted, and that server now refuses `DEL`.
fn writable_server(mut settings: Settings) -> Settings {
    for _ in 0..MAX_CHAIN {
        let mut router = Router::new(settings.clone(), None);
        let Outcome::Reply(info) = router.call(&["INFO", "replication"], None) else { break };
        let info = text(&info);
        let port = field(&info, "master_port").and_then(|port| port.parse().ok());
        match (field(&info, "slave_read_only"), field(&info, "master_host"), port) {
            (Some("1"), Some(host), Some(port)) => settings.start = Endpoint::new(host, port),
            _ => break,
        }
        settings.socket = None;
    }
    settings
}

/// The command line that deletes the lists. It asks for a password instead of showing it, because error
/// messages end up in logs.
fn delete_command(settings: &Settings, sentinel: Option<&str>) -> String {
    let program = std::env::args_os().next().unwrap_or_else(|| "ha-cli".into());
    let mut words = vec![quote(&program.to_string_lossy())];
    let mut option = |name: &str, value: &str| words.push(format!("{name} {}", quote(value)));
    if let Some(path) = &settings.socket {
        option("-s", path);
    } else {
        option("-h", &settings.start.host);
        option("-p", &settings.start.port.to_string());
    }
    if settings.db != 0 {
        option("-n", &settings.db.to_string());
    }
    sentinel.inspect(|name| option("--sentinel", name));
    settings.user.as_ref().inspect(|user| option("--user", user));
    if settings.password.is_some() && settings.password != std::env::var("REDISCLI_AUTH").ok() {
        words.push("--askpass".into());
    }
    if settings.cluster_mode {
        words.push("-c".into());
    }
    words.join(" ") + " --delete-tally"
}

/// Quotes a word for the user's shell, if necessary.
fn quote(word: &str) -> String {
    let is_plain = |ch: char| ch.is_alphanumeric() || "-_./:".contains(ch) || (cfg!(windows) && ch == '\\');
    if !word.is_empty() && word.chars().all(is_plain) {
        word.into()
    } else if cfg!(windows) {
        format!("\"{word}\"")
    } else {
        // Unlike bash and zsh, fish interprets a backslash within single quotes, so it goes outside of them.
        let escaped = word.split('\\').map(|part| format!("'{}'", part.replace('\'', r"'\''")));
        Vec::from_iter(escaped).join(r"\\")
    }
}

//! Files and directories that the configuration names.

use std::fs::{File, OpenOptions};
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, anyhow, bail, ensure};
use node::config::{Config, LoadError, Source};

use crate::meters::may_run;
use crate::{os_error, reason};

/// The maximum size of a configuration file. It catches a wrong path, to a snapshot, a log or a device.
const MAX_CONFIG_SIZE: usize = 64 * 1024 * 1024;

/// Reads the command line and the files it names.
pub(crate) fn load_config(args: &[String]) -> Result<Config, LoadError> {
    let load = if is_called_sentinel() { Config::for_sentinel_server } else { Config::for_server };
    let mut config = load(args, &mut read)?;
    // Make the path absolute, because the working directory is about to change.
    if let Ok(path) = std::path::absolute(&config.file)
        && !config.file.is_empty()
    {
        config.file = path.to_string_lossy().into_owned();
    }
    Ok(config)
}

/// True if the program's name selects Sentinel mode: `redis-sentinel` is a link to `redis-server`.
fn is_called_sentinel() -> bool {
    let path = std::env::args_os().next().unwrap_or_default();
    Path::new(&path).file_name().is_some_and(|name| name.to_string_lossy().contains("-sentinel"))
}

fn read(source: Source<'_>) -> Result<Vec<u8>, String> {
    let Source::File(path) = source else {
        return read_limited(io::stdin().lock(), Vec::new()).map_err(|error| reason(&error));
    };
    let is_pattern = path.contains(['*', '?', '[']);
    let read = if is_pattern { read_matching(path) } else { read_config(Path::new(path)) };
    read.map_err(|error| reason(&error) + &note_if_relative(path))
}

/// The full path, to follow a message that quotes `path` as it was given. Empty if that says enough.
fn note_if_relative(path: &str) -> String {
    if Path::new(path).is_absolute() { String::new() } else { format!(" (file {})", full_path(path)) }
}

/// The absolute path, for an error message. A relative one would not tell an operator which folder is meant.
pub(crate) fn full_path(path: impl AsRef<Path>) -> String {
    let path = path.as_ref();
    std::path::absolute(path).as_deref().unwrap_or(path).display().to_string()
}

/// Reads a configuration file of at most [`MAX_CONFIG_SIZE`] bytes.
pub(crate) fn read_config(path: &Path) -> io::Result<Vec<u8>> {
    read_limited(File::open(path)?, Vec::new())
}

/// Appends all of `source` to `bytes`.
fn read_limited(source: impl Read, mut bytes: Vec<u8>) -> io::Result<Vec<u8>> {
    source.take(MAX_CONFIG_SIZE as u64 + 1).read_to_end(&mut bytes)?;
    if bytes.len() > MAX_CONFIG_SIZE {
        return Err(io::Error::other(format!("it is larger than {} MiB", MAX_CONFIG_SIZE >> 20)));
    }
    Ok(bytes)
}

/// Concatenates all files that match a pattern, in name order.
fn read_matching(pattern: &str) -> io::Result<Vec<u8>> {
    let as_a_shell = glob::MatchOptions { require_literal_leading_dot: true, ..glob::MatchOptions::new() };
    let mut bytes = Vec::new();
    // As in Redis, an invalid pattern matches nothing.
    for path in glob::glob_with(pattern, as_a_shell).into_iter().flatten() {
        bytes = read_limited(File::open(path?)?, bytes)?;
        bytes.push(b'\n');
    }
    Ok(bytes)
}

/// Checks at startup that a sentinel's scripts are executable, before a failover needs them.
pub(crate) fn check_programs(config: &Config) -> Result<()> {
    for line in config.sentinel.iter().flatten() {
        let [option, _, path] = &line[..] else { continue };
        let which = match option.to_ascii_lowercase().as_str() {
            "notification-script" => "Notification",
            "client-reconfig-script" => "Client reconfiguration",
            _ => continue,
        };
        if !may_run(path) {
            let line = format!("sentinel {}", line.join(" "));
            let text = std::fs::read_to_string(&config.file).unwrap_or_default();
            // The error has no line number if the directive is in an included file, or contains quotes.
            let number = text.lines().position(|known| known.trim() == line);
            let location =
                number.map(|index| format!("Reading the configuration file, at line {}\n", index + 1));
            bail!(
                "{}>>> '{line}'\n{which} script seems non existing or non executable.{}",
                location.unwrap_or_default(),
                note_if_relative(path)
            );
        }
    }
    Ok(())
}

/// Checks that the log file is writable, while errors can still go to the terminal.
pub(crate) fn check_log(config: &Config) -> Result<()> {
    if config.logfile.is_empty() {
        return Ok(());
    }
    let opened = OpenOptions::new().create(true).append(true).open(&config.logfile);
    opened
        .map(drop)
        .map_err(os_error)
        .context(format!("Can't open the log file '{}'", full_path(&config.logfile)))
}

/// Checks that a sentinel can write its configuration file, where it stores its state.
pub(crate) fn check_sentinel_file(path: &str) -> Result<()> {
    ensure!(!path.is_empty(), "Sentinel needs config file on disk to save state");
    let opened = OpenOptions::new().append(true).open(path);
    opened.map(drop).map_err(os_error).context(format!("Sentinel config file {path} is not writable"))
}

/// Changes to the configured working directory, and stores its absolute path in the configuration.
pub(crate) fn enter_dir(config: &mut Config) -> Result<()> {
    if !config.dir.is_empty() {
        let entered = std::env::set_current_dir(&config.dir);
        entered.map_err(os_error).with_context(|| format!("Can't chdir to '{}'", full_path(&config.dir)))?;
    }
    if let Ok(here) = std::env::current_dir() {
        config.dir = here.to_string_lossy().into_owned();
    }
    Ok(())
}

/// The names of the files in a directory, if it can be read.
pub(crate) fn names_in(dir: &str) -> Vec<String> {
    let entries = std::fs::read_dir(dir).into_iter().flatten().flatten();
    entries.filter_map(|entry| entry.file_name().into_string().ok()).collect()
}

/// Writes the PID file, if one is configured, and returns its absolute path.
pub(crate) fn write_pid_file(config: &Config) -> Result<Option<PathBuf>> {
    if config.pidfile.is_empty() {
        return Ok(None);
    }
    let path = full_path(&config.pidfile);
    let written = std::fs::write(&path, format!("{}\n", std::process::id()));
    written.map_err(|error| anyhow!("Failed to write PID file: {} (file {path})", reason(&error)))?;
    Ok(Some(path.into()))
}

/// The absolute path of the Unix socket, if there is one.
pub(crate) fn socket_path(config: &Config) -> Option<PathBuf> {
    if config.unixsocket.is_empty() { None } else { std::path::absolute(&config.unixsocket).ok() }
}

//! `ha-cli`: a command-line client with the options and the output of `redis-cli`.
//!
//! It runs one command from its arguments, reads commands from standard input, or shows a prompt with
//! history, completion and hints. Like `redis-cli`, it formats replies on a terminal and prints them raw into
//! a pipe. `--pipe` does mass insertion; `--bigkeys`, `--stat` and `--latency` inspect a server (see
//! `diagnostics`); `--tally` detects lost writes (see `tally`); and `--cluster` manages a cluster
//! (see `cluster`).
//!
//! # Differences from Redis
//!
//! - With `-c`, it fetches the slot table after the first redirection (chapter 8) and then sends each command
//!   straight to the right node. `redis-cli` is redirected every time the node changes.
//! - Within a transaction no redirection is followed. `redis-cli` follows, and the command then runs outside
//!   of the transaction.
//! - If the server has closed the connection between two commands, the second one uses a new connection. With
//!   `-c`, a command with a key also finds the new master after a failover. A command that was sent and got
//!   no reply is never sent again: its outcome is reported as unknown.
//! - A lost connection aborts `MULTI` and `WATCH`, and commands are refused until `EXEC` or `DISCARD`. `WAIT`
//!   is refused directly after a lost connection. `redis-cli` reconnects and runs the remaining commands.
//! - A script on standard input stops with exit code 1 at the first command without a reply, and with `-e`
//!   at the first error reply. `redis-cli` continues with the next line.
//! - A closed output pipe ends `-r`, `--scan`, and what would not end by itself (`MONITOR`, a subscription,
//!   `--stat`, `--latency`, `--tally` and the prompt). `redis-cli` also finishes a script, but SIGPIPE kills
//!   it halfway through `--pipe` or `--cluster`.
//! - If the output cannot be written for another reason, such as a full disk, the exit code is 1.
//! - `--until TEXT` repeats a command until its output contains the text, even after a lost connection, so
//!   use it only with commands that are safe to repeat. `redis-cli` has no such option.
//! - The history is in `~/.ha-cli-history`. The prompt, passwords and key patterns accept only UTF-8.
//! - A mistyped option gets an explanation and a suggestion.
//! - Not supported: `--latency-dist`, `--intrinsic-latency`, `--lru-test`, `--rdb`, `--functions-rdb`,
//!   `--replica`, Lua (`--eval`, `--ldb`), TLS, `~/.redisclirc`, and options added after Redis 7.0.

// The standard macros panic if the pipe is closed.
#![warn(clippy::print_stdout, clippy::print_stderr)]

/// A `println!` that survives a closed pipe, as in `ha-cli … | head`.
macro_rules! outln {
    ($($arg:tt)*) => {{ $crate::cli::output::print(format!($($arg)*) + "\n"); }};
}

/// An `eprintln!` that survives a closed pipe, as in `ha-cli … 2>&1 | head`.
macro_rules! errln {
    ($($arg:tt)*) => { $crate::cli::output::print_error(format_args!("{}\n", format_args!($($arg)*))) };
}

mod args;
mod client;
mod cluster;
mod cluster_routing;
mod connection;
mod diagnostics;
mod docs;
mod format;
mod help;
mod hints;
mod input_line;
mod interactive;
mod interrupt;
mod output;
mod pipe;
mod reply_mode;
mod session;
mod settings;
mod socket;
mod tally;
mod until;
mod uri;

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::io::{IsTerminal, Read};
use std::process::ExitCode;

use anyhow::{Context, Result};
use core_types::Frame;

use args::{ClientArgs, Invocation};
use diagnostics::{DiagnosticOptions, Diagnostics};
use session::Session;
use settings::Settings;

/// Runs `ha-cli`. `args` excludes the program name.
pub fn main(args: &[OsString]) -> ExitCode {
    crate::title::set_for_client(args);
    #[cfg(unix)]
    until::end_attempt_with_parent();
    let succeeded = match args::parse(args) {
        Ok(invocation) => {
            match (invocation.until().filter(|_| !until::is_attempt()).map(String::from), invocation) {
                (Some(text), invocation) => until::run(&text, args, invocation.changes_cluster()),
                (None, Invocation::Client(args)) => run_client(*args),
                (None, Invocation::Cluster(args)) => cluster::run(*args),
            }
        }
        Err(error) => {
            // clap returns `--help` as an error, but it is not a failure.
            let _ = error.print();
            !error.use_stderr()
        }
    };
    if succeeded && !output::has_failed() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn run_client(mut args: ClientArgs) -> bool {
    let resolved = args.login.resolve();
    if resolved.warn {
        warn_about_password();
    }
    if args.askpass {
        args.login.password = ask_password();
    }
    let Ok(command) = read_command(&args).inspect_err(|why| errln!("{why:#}")) else { return false };
    let settings = Settings::new(&args, resolved.db);
    if args.diagnostics.tally {
        return tally::run(settings, args.sentinel);
    }
    if args.diagnostics.delete_tally {
        return tally::delete(settings, args.sentinel);
    }
    let mut session = Session::new(settings);
    if args.pipe {
        session.into_client().is_some_and(|client| pipe::run(client, args.pipe_timeout))
    } else if args.diagnostics != Diagnostics::default() {
        let pattern = args.pattern.or(args.quoted_pattern);
        let options = DiagnosticOptions { pattern, settings: session.settings.clone() };
        session.into_client().is_some_and(|client| diagnostics::run(client, &args.diagnostics, &options))
    } else if let Some(topic) = help::topic(&command) {
        input_line::print_help(&mut session, &topic)
    } else if !command.is_empty() {
        session.poll(&command)
    } else if std::io::stdin().is_terminal() {
        interactive::run(&mut session)
    } else {
        input_line::run(&mut session, std::io::stdin().lock())
    }
}

/// Returns one field of an `INFO`-style text.
fn field<'a>(text: &'a str, name: &str) -> Option<&'a str> {
    text.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(':'))
}

/// The key count of each database in the text of `INFO keyspace`.
fn parse_keyspace(info: &str) -> BTreeMap<u32, u64> {
    let parse = |line: &str| {
        let (db, rest) = line.strip_prefix("db")?.split_once(":keys=")?;
        Some((db.parse().ok()?, rest.split(',').next()?.parse().ok()?))
    };
    info.lines().filter_map(parse).collect()
}

/// The text of a string reply. It is empty for any other reply.
fn text(frame: &Frame) -> String {
    String::from_utf8_lossy(frame.as_bytes().unwrap_or_default()).into_owned()
}

fn warn_about_password() {
    errln!(
        "Warning: Using a password with '-a' or '-u' option on the command line interface may not be safe."
    );
}

/// Reads a password from the terminal without showing it, or else from the first line of standard input.
fn ask_password() -> Option<String> {
    let terminal = console::Term::stderr();
    if !(std::io::stdin().is_terminal() && terminal.is_term()) {
        return std::io::stdin().lines().next()?.ok();
    }
    output::print_error(format_args!("Please input password: "));
    terminal.read_secure_line().ok()
}

/// Builds the command from the command line. It is empty if none was given.
fn read_command(args: &ClientArgs) -> Result<Vec<Vec<u8>>> {
    if args.command.is_empty() {
        return Ok(Vec::new());
    }
    let words = args.command.iter().map(|arg| arg.as_encoded_bytes());
    let words = words.map(|word| if args.quoted_input { args::unquote(word) } else { Ok(word.to_vec()) });
    let mut command = words.collect::<Result<_>>()?;
    arg_from_stdin(args.stdin_is_last, args.stdin_tag.as_deref(), &mut command)?;
    Ok(command)
}

/// Reads standard input as the last argument (`-x`), or in place of the argument equal to `tag` (`-X`).
fn arg_from_stdin(is_last: bool, tag: Option<&str>, command: &mut Vec<Vec<u8>>) -> Result<()> {
    let read = || {
        let mut bytes = Vec::new();
        std::io::stdin().lock().read_to_end(&mut bytes).context("Can't read standard input").map(|_| bytes)
    };
    if is_last {
        command.push(read()?);
    } else if let Some(tag) = tag {
        let arg = command.iter_mut().skip(1).find(|arg| *arg == tag.as_bytes());
        let arg = arg.context("Using -X option but stdin tag not match.")?;
        *arg = read()?;
    }
    Ok(())
}

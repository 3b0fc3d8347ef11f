//! Commands that have already run on another server, or in an earlier process: those of the replication
//! stream and of the append-only file.
//!
//! [`decode`] maps a command to an [`Action`], and an unrecognized command is an [`ApplyError`]. An error
//! reply is an `ApplyError` too, because servers propagate only commands that succeeded. After an error the
//! node stops following the source, unless its own data caused the error.

mod functions;
mod newer_versions;
mod run;

use std::fmt;
use std::ops::RangeInclusive;

use core_types::{Args, ArgsBuf, show_bytes, show_command};
use keyspace::rdb::MissingType;
use keyspace::{Flags, Handler};

use crate::table::{Command, Names, Run};

pub(crate) use functions::LibraryChange;
pub(crate) use run::{delete_slots, skip_warning};

/// What a propagated command asks for.
pub(crate) enum Action {
    /// Change the data set.
    Write(Write),
    /// Delete the keys of these slots, in every database.
    DeleteSlots(Vec<RangeInclusive<u16>>),
    /// The following commands belong to this database.
    Select(usize),
    /// Deliver a message to the subscribers.
    Publish { sharded: bool },
    /// `CLUSTER SETSLOT`: the master has changed the migration state of a slot. No key changes.
    SetSlot,
    /// Change the function libraries. A function's own writes are propagated as plain commands.
    Functions(LibraryChange),
    /// The command is known to change no data.
    Nothing,
}

/// A command that changes the data set.
pub(crate) struct Write {
    pub(crate) command: &'static Command,
    handler: Handler,
    /// The command in the syntax of Redis 7.0, if it arrived in a newer one.
    translated: Option<ArgsBuf>,
}

impl Write {
    /// The arguments to run: the translation to Redis 7.0 syntax if there is one, otherwise `received`.
    pub(crate) fn args<'a>(&'a self, received: Args<'a>) -> Args<'a> {
        self.translated.as_ref().map_or(received, ArgsBuf::as_args)
    }
}

/// Why a propagated command cannot be applied. Displays as a noun phrase.
#[derive(Debug)]
pub(crate) enum ApplyError {
    /// No command has this name.
    UnknownCommand(String),
    /// The subcommand, the options or the number of arguments are not supported.
    Unsupported { command: String },
    /// The command replied with an error.
    Failed { command: String, error: String },
    /// `RESTORE` of a type that this node does not have.
    Value { command: String, key: String, missing: MissingType },
    /// A database that this node does not have.
    Database { db: usize, databases: usize },
}

impl ApplyError {
    fn unsupported(args: Args<'_>) -> ApplyError {
        ApplyError::Unsupported { command: abbreviate(args) }
    }

    pub(crate) fn failed(args: Args<'_>, error: String) -> ApplyError {
        ApplyError::Failed { command: abbreviate(args), error }
    }
}

/// Formats a command for the log: its quoted name, and the start of its arguments.
fn abbreviate(args: Args<'_>) -> String {
    const MAX_ARGS: usize = 10;
    const MAX_BYTES: usize = 48;
    let shown = show_command(args.iter().take(MAX_ARGS).map(|arg| &arg[..arg.len().min(MAX_BYTES)]));
    let is_cut = args.len() > MAX_ARGS || args.iter().any(|arg| arg.len() > MAX_BYTES);
    format!("'{}' ({shown}{})", show_bytes(args.name()), if is_cut { " ..." } else { "" })
}

impl fmt::Display for ApplyError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ApplyError::UnknownCommand(name) => write!(f, "the command '{name}' (it is not known here)"),
            ApplyError::Unsupported { command } => write!(f, "an unsupported form of the command {command}"),
            ApplyError::Failed { command, error } => {
                write!(f, "the command {command}, which fails here with '{error}',")
            }
            ApplyError::Value { command, key, missing } => {
                write!(f, "the command '{command}' for key \"{key}\" (its value is {missing})")
            }
            ApplyError::Database { db, databases } => {
                write!(f, "a write to database {db} ('databases' is {databases} here)")
            }
        }
    }
}

/// Decodes a propagated command without running it. Also returns its row in the command table, if any.
#[inline]
pub(crate) fn decode(
    names: &Names,
    args: Args<'_>,
) -> Result<(Action, Option<&'static Command>), ApplyError> {
    let Some(command) = names.lookup_propagated(args.name()) else {
        let action = newer_versions::decode(args)?;
        let command = if let Action::Write(write) = &action { Some(write.command) } else { None };
        return Ok((action, command));
    };
    let spec = command.spec;
    let action = match command.run {
        _ if !spec.accepts(args.len()) && !newer_versions::is_move_replace(spec, args) => None,
        Run::Data(handler) if spec.flags.contains(Flags::WRITE) => {
            let translated = newer_versions::without_condition(spec, args);
            Some(Action::Write(Write { command, handler, translated }))
        }
        // Skip reads. No server propagates them, and `SRANDMEMBER key -4000000000000000000` never ends.
        Run::Data(_) if spec.flags.contains(Flags::READONLY) => Some(Action::Nothing),
        Run::Data(_) | Run::Node(_) => decode_other(spec.name, args),
    };
    Ok((action.ok_or_else(|| ApplyError::unsupported(args))?, Some(command)))
}

/// Decodes a command that does not operate on keys. `None` if servers never propagate that command.
fn decode_other(name: &str, args: Args<'_>) -> Option<Action> {
    let has_subcommand = |names: &[&str]| names.iter().any(|name| args.is(1, name));
    match name {
        "select" => usize::try_from(keyspace::parse_i64(&args[1])?).ok().map(Action::Select),
        "publish" => Some(Action::Publish { sharded: false }),
        "spublish" => Some(Action::Publish { sharded: true }),
        // The caller collects the commands between `MULTI` and `EXEC`.
        "multi" | "exec" | "ping" => Some(Action::Nothing),
        // Redis 6 propagates `SCRIPT` to fill the script cache, which changes no data. Running a script
        // (`EVAL`, `EVALSHA`) is an error here.
        "script" if has_subcommand(&["load", "flush"]) => Some(Action::Nothing),
        "function" => LibraryChange::decode(args).map(Action::Functions),
        "cluster" => newer_versions::cluster_action(args),
        _ => None,
    }
}

//! Replays the commands of an append-only file.
//!
//! Each command is applied, or startup fails with a message that names the command and its position. Skipping
//! it would lose data.

use core_types::{Args, ArgsBuf, ExpiredKey};

use super::loading::{Loading, Stage};
use crate::effect::FileEffect;
use crate::layers::wire::Limits;
use crate::node::Node;
use crate::node::conn::Input;
use crate::node::propagated::{Action, ApplyError, Write};

/// Strings may have any length, because `proto-max-bulk-len` may have been higher when they were written.
const LIMITS: Limits = Limits { bulk: i64::MAX / 2, ..Limits::DEFAULT };

/// The replay state for a part that holds commands, possibly after an RDB preamble.
#[derive(Default)]
pub(super) struct Commands {
    input: Input,
    db: usize,
    /// Commands since `MULTI`; they are run at the `EXEC`.
    transaction: Option<Vec<(Action, ArgsBuf)>>,
    /// The position of the next command, and the last position that was outside a transaction.
    read: u64,
    whole: u64,
}

/// Why the replay cannot continue.
enum Stop {
    /// The file is damaged.
    Format(String),
    /// A command cannot be applied.
    Apply(ApplyError),
}

impl From<ApplyError> for Stop {
    fn from(error: ApplyError) -> Stop {
        Stop::Apply(error)
    }
}

/// The log line for a command that cannot be applied, with what the operator can do.
fn explain(error: &ApplyError, name: &str, at: u64) -> String {
    let what = match error {
        ApplyError::UnknownCommand(command) => format!("Unknown command '{command}'"),
        ApplyError::Value { command, key, kind } => {
            format!("Unknown type '{kind}' of key \"{key}\" in a command '{command}'")
        }
        ApplyError::Unsupported { .. } | ApplyError::Failed { .. } | ApplyError::Database { .. } => {
            format!("Can't apply {error}")
        }
    };
    let advice = match error {
        ApplyError::Database { .. } => "Raise 'databases', and start again",
        _ => {
            "Start the server that wrote the file on this folder, delete the keys whose type does not exist here \
             (streams, for example), let it run BGREWRITEAOF, and start again"
        }
    };
    format!("{what} reading the append only file {name}, at byte {at}: data would be lost. {advice}")
}

impl Commands {
    /// Commands that start at this byte position of their file.
    pub(super) fn after(bytes: u64) -> Commands {
        Commands { read: bytes, whole: bytes, ..Commands::default() }
    }
}

impl Node {
    /// Replays the next piece of a part that holds commands.
    pub(super) fn load_more_commands(&mut self, loading: &mut Loading, bytes: &[u8]) -> Result<(), String> {
        let Stage::Commands(commands) = &mut loading.stage else { return Ok(()) };
        commands.input.pending.extend_from_slice(bytes);
        let outcome = self.load_commands(commands);
        let at = commands.read;
        let name = loading.short_name();
        outcome.map_err(|stop| match stop {
            Stop::Format(why) => format!(
                "Bad file format reading the append only file {name}: make a backup of your AOF file, then use \
                 ./redis-check-aof --fix <filename.manifest> ({why}, at byte {at})"
            ),
            Stop::Apply(error) => explain(&error, name, at),
        })
    }

    /// Runs every complete command.
    fn load_commands(&mut self, commands: &mut Commands) -> Result<(), Stop> {
        let Commands { input, db, transaction, read, whole } = commands;
        let pending = std::mem::take(&mut input.pending);
        let (mut used, mut count) = (0, 0);
        while let Some(first) = pending.get(used) {
            let rest = &pending[used..];
            let length = match first {
                // An annotation, such as a timestamp.
                b'#' => match rest.iter().position(|byte| *byte == b'\n') {
                    Some(end) => end + 1,
                    None => break,
                },
                b'*' => match input.decoder.decode(rest, &LIMITS) {
                    Ok(Some(length)) => {
                        self.load_command(input.decoder.args(rest).to_buf(), db, transaction)?;
                        count += 1;
                        length
                    }
                    Ok(None) => break,
                    Err(error) => return Err(Stop::Format(error.to_string())),
                },
                _ => return Err(Stop::Format("a command does not begin with '*'".into())),
            };
            used += length;
            *read += length as u64;
            if transaction.is_none() {
                *whole = *read;
            }
        }
        input.pending = pending;
        let _ = input.pending.split_to(used);
        self.delay_loading(count);
        Ok(())
    }

    fn load_command(
        &mut self,
        command: ArgsBuf,
        db: &mut usize,
        transaction: &mut Option<Vec<(Action, ArgsBuf)>>,
    ) -> Result<(), Stop> {
        let args = command.as_args();
        if args.is_empty() {
            return Err(Stop::Format("a command without a name".into()));
        }
        // Validate each command as it is read, even in a transaction that turns out to be truncated.
        let (action, _) = self.decode(args)?;
        if args.is(0, "multi") {
            // As in Redis, a nested `MULTI` keeps what is queued.
            transaction.get_or_insert_default();
        } else if args.is(0, "exec") {
            for (action, command) in transaction.take().into_iter().flatten() {
                self.run_loaded(&action, command.as_args(), db)?;
            }
        } else if let Some(commands) = transaction {
            commands.push((action, command));
        } else {
            self.run_loaded(&action, args, db)?;
        }
        Ok(())
    }

    fn run_loaded(&mut self, action: &Action, args: Args<'_>, db: &mut usize) -> Result<(), ApplyError> {
        match action {
            Action::Write(write) => self.run_loaded_write(*db, write, args)?,
            Action::DeleteSlots(ranges) => drop(self.delete_slots(ranges)),
            Action::Select(selected) => {
                let databases = self.keyspace.databases();
                if *selected >= databases {
                    return Err(ApplyError::Database { db: *selected, databases });
                }
                *db = *selected;
            }
            Action::Functions => self.notice("Skipped libraries of functions in the append only file"),
            // Messages are not delivered again, and slot states are stored in `nodes.conf`.
            Action::Publish(_) | Action::SetSlot | Action::Nothing => {}
        }
        Ok(())
    }

    fn run_loaded_write(&mut self, db: usize, write: &Write, args: Args<'_>) -> Result<(), ApplyError> {
        if self.run_write(db, ExpiredKey::Keep, write, args).is_err() {
            // A writable replica removes an expired key before a client's write, and records no `DEL` for it.
            // Then the write succeeds only without that key.
            let own = write.args(args);
            for key in write.command.spec.key_places(own).map(|index| &own[index]) {
                if self.keyspace.db(db).get(key).is_some_and(|entry| entry.is_expired(self.now)) {
                    self.keyspace.db_mut(db).delete(key);
                }
            }
            self.run_write(db, ExpiredKey::Keep, write, args)?;
        }
        self.propagation.effects.clear();
        Ok(())
    }

    /// Handles the end of a part. An incomplete command or transaction in the last part is truncated.
    pub(super) fn end_commands(&mut self, loading: &mut Loading, commands: &Commands) -> Result<(), String> {
        let pending = &commands.input.pending;
        if pending.is_empty() && commands.transaction.is_none() {
            return Ok(());
        }
        let (path, name) = (loading.name.clone(), loading.short_name().to_owned());
        // An incomplete annotation loses no data, but must be removed or it would swallow the next command.
        let is_annotation = pending.starts_with(b"#") && commands.transaction.is_none();
        if !is_annotation {
            self.check_truncation(loading, commands, &name)?;
        }
        loading.bytes -= pending.len() as u64 + (commands.read - commands.whole);
        self.file(FileEffect::Truncate { name: path, length: commands.whole });
        Ok(())
    }

    /// Logs the truncation, or returns an error if it is not allowed.
    fn check_truncation(&mut self, loading: &Loading, commands: &Commands, name: &str) -> Result<(), String> {
        if !loading.is_last_part() {
            return Err(format!("Fatal error: the truncated file {name} is not the last file"));
        }
        if commands.transaction.is_some() {
            self.warn(format!("Revert incomplete MULTI/EXEC transaction in AOF file {name}"));
        }
        if !self.config.aof_load_truncated {
            return Err(format!(
                "Unexpected end of file reading the append only file {name}. You can: 1) Make a backup of your AOF \
                 file, then use ./redis-check-aof --fix <filename.manifest>. 2) Alternatively you can set the \
                 'aof-load-truncated' configuration option to yes and restart the server."
            ));
        }
        self.warn(format!("!!! Warning: short read while loading the AOF file {name}!!!"));
        self.warn(format!("!!! Truncating the AOF {name} at offset {} !!!", commands.whole));
        self.warn(format!("AOF {name} loaded anyway because aof-load-truncated is enabled"));
        Ok(())
    }
}

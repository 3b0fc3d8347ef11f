//! Commands of an append-only file, run again.
//!
//! Errors of commands that exist here are passed over, as in Redis: they failed when they were written, too. What does
//! not exist here is another matter. A command or a type of value that is missing would leave out data that a user had,
//! so the start ends with one line that names it and its place. Scripts and functions hold no data, and what they did
//! was written as other commands: to load them is all that is passed over.

use core_types::{ArgsBuf, ExpiredKey};
use keyspace::Flags;

use super::loading::{Loading, Stage};
use crate::effect::FileEffect;
use crate::layers::wire::Limits;
use crate::node::Node;
use crate::node::conn::Input;
use crate::table::Run;

/// Strings in our own files may have any length: `proto-max-bulk-len` may have been higher when they were written.
const LIMITS: Limits = Limits { bulk: i64::MAX / 2, ..Limits::DEFAULT };

/// A part that holds commands, or the end of one that begins as an RDB file.
#[derive(Default)]
pub(super) struct Commands {
    input: Input,
    db: usize,
    /// Commands since `MULTI`; they are run at the `EXEC`.
    transaction: Option<Vec<ArgsBuf>>,
    /// Bytes of the part up to the next command, and those of them that end outside a transaction.
    read: u64,
    whole: u64,
}

/// Why commands cannot be read any further.
enum Stop {
    /// The file is damaged.
    Format(String),
    /// Something that does not exist here: the words that name it.
    Missing(String),
}

impl Commands {
    /// Commands that begin so many bytes after the beginning of their file.
    pub(super) fn after(bytes: u64) -> Commands {
        Commands { read: bytes, whole: bytes, ..Commands::default() }
    }
}

impl Node {
    /// More of a part that holds commands has arrived.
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
            Stop::Missing(what) => format!(
                "{what} reading the append only file {name}, at byte {at}: it does not exist here, and data would be \
                 lost. Start redis-server on this folder, delete the keys whose type does not exist here (streams, \
                 for example), let it run BGREWRITEAOF, and start again"
            ),
        })
    }

    /// Runs every whole command.
    fn load_commands(&mut self, commands: &mut Commands) -> Result<(), Stop> {
        let Commands { input, db, transaction, read, whole } = commands;
        let pending = std::mem::take(&mut input.pending);
        let (mut used, mut count) = (0, 0);
        while let Some(first) = pending.get(used) {
            let rest = &pending[used..];
            let length = match first {
                // A line that tells the time, or anything else for people.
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
        transaction: &mut Option<Vec<ArgsBuf>>,
    ) -> Result<(), Stop> {
        let args = command.as_args();
        if args.is_empty() {
            return Err(Stop::Format("a command without a name".into()));
        }
        // Also in a transaction that is cut off: its commands are looked at when they are read.
        if self.config.commands.lookup_propagated(args.name()).is_none() {
            return Err(Stop::Missing(format!("Unknown command '{}'", core_types::show_bytes(args.name()))));
        }
        if args.is(0, "multi") {
            *transaction = Some(Vec::new());
        } else if args.is(0, "exec") {
            for command in transaction.take().into_iter().flatten() {
                self.run_loaded(&command, db)?;
            }
        } else if let Some(commands) = transaction {
            commands.push(command);
        } else {
            return self.run_loaded(&command, db);
        }
        Ok(())
    }

    fn run_loaded(&mut self, command: &ArgsBuf, db: &mut usize) -> Result<(), Stop> {
        let args = command.as_args();
        let name = || core_types::show_bytes(args.name());
        let Some(known) = self.config.commands.lookup_propagated(args.name()) else { return Ok(()) };
        if !known.spec.accepts(args.len()) {
            return Err(Stop::Format(format!("wrong number of arguments for '{}'", name())));
        }
        if known.spec.name == "select" {
            let wanted = keyspace::parse_i64(&args[1]).and_then(|db| usize::try_from(db).ok());
            let found = wanted.filter(|db| *db < self.keyspace.databases());
            *db = found
                .ok_or_else(|| Stop::Format("no such database: see the directive 'databases'".into()))?;
        }
        let Run::Data(handler) = known.run else { return Ok(()) };
        // No server writes commands that only read into this file. One that is there anyway would do nothing but
        // take time, and `SRANDMEMBER key -4000000000000000000` would take it for ever.
        if !known.spec.flags.contains(Flags::WRITE) {
            return Ok(());
        }
        self.run_unanswered(*db, ExpiredKey::Keep, handler, args);
        let missing = self.propagation.effects.missing.take();
        self.propagation.effects.clear();
        match missing {
            Some(what) => Err(Stop::Missing(format!("Unknown type '{what}' in a command '{}'", name()))),
            None => Ok(()),
        }
    }

    /// The part is at its end. If a command or a transaction is not, and nothing follows, it is cut off.
    pub(super) fn end_commands(&mut self, loading: &mut Loading, commands: &Commands) -> Result<(), String> {
        let pending = &commands.input.pending;
        if pending.is_empty() && commands.transaction.is_none() {
            return Ok(());
        }
        let (path, name) = (loading.name.clone(), loading.short_name().to_owned());
        // Half a line for people is no command that is lost. It must go all the same, or it would swallow the next one.
        let only_a_remark = pending.starts_with(b"#") && commands.transaction.is_none();
        if !only_a_remark {
            self.warn_of_cut(loading, commands, &name)?;
        }
        loading.bytes -= pending.len() as u64 + (commands.read - commands.whole);
        self.file(FileEffect::Truncate { name: path, length: commands.whole });
        Ok(())
    }

    /// `Err`: the file cannot be taken as it is.
    fn warn_of_cut(&mut self, loading: &Loading, commands: &Commands, name: &str) -> Result<(), String> {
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

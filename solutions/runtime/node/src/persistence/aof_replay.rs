//! Replays the commands of an append-only file.
//!
//! If the node does not understand a command, startup fails with a message that names the command and its
//! position, because skipping it would lose data. A command that fails on the data is logged and skipped, as
//! in the replication stream.

use bytes::Bytes;
use core_types::{Args, ArgsBuf, ExpiredKey};
use keyspace::Effects;

use super::aof_tail::{self, Damage};
use super::error::{LoadError, file_name};
use super::loading::{Loading, Stage};
use super::machine::{Context, Output};
use crate::command_buffer::CommandBuffer;
use crate::config::PropagationError;
use crate::effect::FileEffect;
use crate::layers::wire::{CommandDecoder, Limits};

use crate::propagated::{self, Action, ApplyError, Write, skip_warning};

/// A complete string may have any length, because `proto-max-bulk-len` may have been higher when it was
/// written. [`aof_tail`] checks the length of an incomplete one.
const LIMITS: Limits = Limits { bulk: i64::MAX / 2, ..Limits::DEFAULT };

/// The replay state for a part that holds commands, possibly after an RDB preamble.
#[derive(Default)]
pub(super) struct Commands {
    decoder: CommandDecoder,
    /// The start of a command that is incomplete so far.
    pending: CommandBuffer,
    db: usize,
    /// Commands since `MULTI`; they are run at the `EXEC`.
    transaction: Option<Vec<(Action, ArgsBuf)>>,
    /// The position of the next command, and the last position that was outside a transaction.
    read: u64,
    whole: u64,
}

impl Commands {
    /// Commands that start at this byte position of their file.
    pub(super) fn after(bytes: u64) -> Commands {
        Commands { read: bytes, whole: bytes, ..Commands::default() }
    }
}

impl Context<'_> {
    /// Replays the next piece of a part that holds commands.
    pub(super) fn load_more_commands(
        &mut self,
        loading: &mut Loading,
        bytes: &[u8],
    ) -> Result<(), LoadError> {
        let Stage::Commands(commands) = &mut loading.stage else { return Ok(()) };
        let Commands { decoder, pending, db, transaction, read, whole } = &mut **commands;
        pending.extend(bytes);
        // After a power failure, a file can end in zeros that were never written. So zeros are decoded only
        // once another byte follows them.
        let Some(zeros) = bytes.iter().rev().position(|byte| *byte != 0) else { return Ok(()) };
        let (buffer, received) = pending.take();
        let (mut used, mut count) = (0, 0);
        while let rest @ [first, ..] = &buffer[used..buffer.len() - zeros] {
            let at = *read;
            let malformed = |why: String| LoadError::Format { why, at };
            let length = match first {
                // An annotation, such as a timestamp.
                b'#' => match rest.iter().position(|byte| *byte == b'\n') {
                    Some(end) => end + 1,
                    None => break,
                },
                b'*' => match decoder.decode(rest, &LIMITS) {
                    Ok(Some(length)) if rest[length - 1] == 0 => {
                        return Err(malformed("a command ends in zeros".into()));
                    }
                    Ok(Some(length)) => {
                        let args = decoder.args(rest);
                        if args.is_empty() {
                            return Err(malformed("a command without a name".into()));
                        }
                        self.load_command(args, received.as_ref(), db, transaction)
                            .map_err(|error| LoadError::Apply { error, at })?;
                        count += 1;
                        length
                    }
                    Ok(None) => break,
                    Err(_) if aof_tail::check(rest, self.config) == Err(Damage::LineEnd) => {
                        return Err(LoadError::LineEnd { at });
                    }
                    Err(error) => return Err(malformed(error.to_string())),
                },
                _ => return Err(malformed("a command does not begin with '*'".into())),
            };
            used += length;
            *read += length as u64;
            if transaction.is_none() {
                *whole = *read;
            }
        }
        drop(received);
        pending.put_back(buffer, used, decoder.pending_span().end);
        loading.has_data |= count > 0;
        self.delay_loading(count);
        Ok(())
    }

    fn load_command(
        &mut self,
        args: Args<'_>,
        received: Option<&Bytes>,
        db: &mut usize,
        transaction: &mut Option<Vec<(Action, ArgsBuf)>>,
    ) -> Result<(), ApplyError> {
        // Validate each command as it is read, even in a transaction that turns out to be truncated.
        let (action, _) = propagated::decode(&self.config.commands, args)?;
        self.persistence.has_replayed = true;
        if args.is(0, "multi") {
            // As in Redis, a nested `MULTI` keeps the commands that are already queued.
            transaction.get_or_insert_default();
        } else if args.is(0, "exec") {
            for (action, command) in transaction.take().into_iter().flatten() {
                self.run_loaded(&action, command.as_args(), None, db)?;
            }
        } else if let Some(commands) = transaction {
            commands.push((action, args.to_buf()));
        } else {
            self.run_loaded(&action, args, received, db)?;
        }
        Ok(())
    }

    fn run_loaded(
        &mut self,
        action: &Action,
        args: Args<'_>,
        received: Option<&Bytes>,
        db: &mut usize,
    ) -> Result<(), ApplyError> {
        match action {
            Action::Write(write) => self.run_loaded_write(*db, write, args, received)?,
            Action::DeleteSlots(ranges) => {
                drop(propagated::delete_slots(self.keyspace, self.config.cluster_enabled, ranges));
            }
            Action::Select(selected) => {
                let databases = self.keyspace.databases();
                if *selected >= databases {
                    return Err(ApplyError::Database { db: *selected, databases });
                }
                *db = *selected;
            }
            Action::Functions(change) => change.apply(&mut self.keyspace.libraries),
            // Messages are not delivered again, and slot states are stored in `nodes.conf`.
            Action::Publish { .. } | Action::SetSlot | Action::Nothing => {}
        }
        Ok(())
    }

    fn run_loaded_write(
        &mut self,
        db: usize,
        write: &Write,
        args: Args<'_>,
        received: Option<&Bytes>,
    ) -> Result<(), ApplyError> {
        let mut effects = Effects { received: received.cloned(), ..Effects::default() };
        let target = (db, self.now, ExpiredKey::Keep);
        if write.run(self.keyspace, &mut effects, target, args).is_err() {
            // A file may lack the `DEL` for an expired key that a client's write replaced on a writable
            // replica. So delete the expired keys, and retry the write.
            let own = write.args(args);
            for key in write.command.spec.key_places(own).map(|index| &own[index]) {
                if self.keyspace.db(db).get(key).is_some_and(|entry| entry.is_expired(self.now)) {
                    self.keyspace.db_mut(db).delete(key);
                }
            }
            if let Err(failure) = write.run(self.keyspace, &mut effects, target, args) {
                return self.skip_or_stop(db, write, args, failure);
            }
        }
        Ok(())
    }

    /// Logs and counts a write that has failed, if loading may continue without it.
    fn skip_or_stop(
        &mut self,
        db: usize,
        write: &Write,
        args: Args<'_>,
        failure: ApplyError,
    ) -> Result<(), ApplyError> {
        let may_skip = self.config.propagation_error_behavior != PropagationError::Panic;
        let (true, ApplyError::Failed { error, .. }) = (may_skip, &failure) else { return Err(failure) };
        write.dry_run(&mut self.keyspace.empty_like(), db, self.now, args)?;
        self.warn(skip_warning("server", "AOF-loading-client", write, error));
        self.emit(Output::CommandSkipped);
        Ok(())
    }

    /// Handles the end of a part. An incomplete command or transaction in the last part is truncated, but
    /// only if an interrupted write can explain it.
    pub(super) fn end_commands(
        &mut self,
        loading: &mut Loading,
        commands: &Commands,
    ) -> Result<(), LoadError> {
        let pending = &commands.pending;
        if pending.is_empty() && commands.transaction.is_none() {
            return Ok(());
        }
        let at = commands.read;
        aof_tail::check(pending, self.config).map_err(|damage| match damage {
            Damage::LineEnd => LoadError::LineEnd { at },
            Damage::Syntax => LoadError::Format { why: "the file ends with a malformed command".into(), at },
            Damage::Count(count) => LoadError::Oversized {
                what: format!("{count} arguments"),
                limit: "client-query-buffer-limit",
                at,
            },
            Damage::Length(length) => LoadError::Oversized {
                what: format!("an argument of {length} bytes"),
                limit: "proto-max-bulk-len",
                at,
            },
        })?;

        // An incomplete annotation loses no data. Remove it, or the next appended command would become part
        // of it.
        let is_annotation = pending.starts_with(b"#") && commands.transaction.is_none();
        if !is_annotation {
            self.check_truncation(loading, commands)?;
        }
        loading.bytes -= pending.len() as u64 + (commands.read - commands.whole);
        self.file(FileEffect::Truncate { name: loading.name.clone(), length: commands.whole });
        Ok(())
    }

    /// Logs the truncation, or returns an error if it is not allowed.
    fn check_truncation(&mut self, loading: &Loading, commands: &Commands) -> Result<(), LoadError> {
        let name = file_name(&loading.name);
        if !loading.is_last_part() {
            return Err(LoadError::TruncatedInTheMiddle);
        }
        if commands.transaction.is_some() {
            self.warn(format!("Revert incomplete MULTI/EXEC transaction in AOF file {name}"));
        }
        if !self.config.aof_load_truncated {
            return Err(LoadError::Truncated);
        }
        self.warn_about(
            &loading.name,
            format!("!!! Warning: short read while loading the AOF file {name}!!!"),
        );
        self.warn(format!("!!! Truncating the AOF {name} at offset {} !!!", commands.whole));
        self.warn(format!("AOF {name} loaded anyway because aof-load-truncated is enabled"));
        Ok(())
    }
}

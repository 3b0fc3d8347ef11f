//! Running a propagated write. No client waits for its reply.

use std::ops::RangeInclusive;

use core_types::{Args, ExpiredKey, Millis, Protocol, Reply, Slot, show_bytes};
use keyspace::{Ctx, Effects, Keyspace};

use super::{ApplyError, Write};
use crate::layers::sharding::key_slot;

impl Write {
    /// Runs the write in database `db`, and records its changes in `effects`. An error changes no data.
    #[inline]
    pub(crate) fn run(
        &self,
        keyspace: &mut Keyspace,
        effects: &mut Effects,
        (db, now, expired): (usize, Millis, ExpiredKey),
        args: Args<'_>,
    ) -> Result<(), ApplyError> {
        let databases = keyspace.databases();
        if db >= databases {
            return Err(ApplyError::Database { db, databases });
        }
        let mut reply = Discard::default();
        let protocol = Protocol::Resp2;
        let mut ctx =
            Ctx { keyspace, db, now, expired, protocol, may_block: false, reply: &mut reply, effects };
        (self.handler)(&mut ctx, self.args(args));
        let Some(error) = reply.error else { return Ok(()) };
        let missing = effects.missing.take();
        effects.clear();
        Err(match missing {
            Some(missing) => {
                ApplyError::Value { command: show_bytes(args.name()), key: show_bytes(&args[1]), missing }
            }
            None => ApplyError::failed(args, error),
        })
    }

    /// Runs the write on the empty data set `scratch`. This finds errors that do not depend on the data, such
    /// as an unknown option.
    pub(crate) fn dry_run(
        &self,
        scratch: &mut Keyspace,
        db: usize,
        now: Millis,
        args: Args<'_>,
    ) -> Result<(), ApplyError> {
        // Skip these commands, which have no options. `RENAME`, `RENAMENX` and `LSET` fail on a missing key,
        // and the others may allocate 512 MB.
        if ["rename", "renamenx", "lset", "setbit", "setrange"].contains(&self.command.spec.name) {
            return Ok(());
        }
        let outcome = self.run(scratch, &mut Effects::default(), (db, now, ExpiredKey::Keep), args);
        scratch.flush_all();
        outcome
    }
}

/// Redis's log line for a command that failed and was skipped. `who` is this node, and `source` sent it.
pub(crate) fn skip_warning(who: &str, source: &str, write: &Write, error: &str) -> String {
    let command = write.command.spec.name;
    format!(
        "== CRITICAL == This {who} is sending an error to its {source}: '-{error}' after processing the \
         command '{command}'"
    )
}

/// Deletes the keys of these slots. Returns them with their databases.
pub(crate) fn delete_slots(
    keyspace: &mut Keyspace,
    in_cluster: bool,
    ranges: &[RangeInclusive<u16>],
) -> Vec<(usize, Box<[u8]>)> {
    let keys: Vec<(usize, Box<[u8]>)> = if in_cluster {
        let slots = ranges.iter().cloned().flatten().filter_map(Slot::new);
        slots.flat_map(|slot| keyspace.db(0).keys_in_slot(slot)).map(|key| (0, key.into())).collect()
    } else {
        // Outside a cluster there is no index of slots.
        let is_gone = |key: &[u8]| ranges.iter().any(|range| range.contains(&key_slot(key).number()));
        let gone = keyspace.iter().filter(|(_, key, _)| is_gone(key));
        gone.map(|(db, key, _)| (db, key.into())).collect()
    };
    for (db, key) in &keys {
        keyspace.db_mut(*db).delete(key);
    }
    keys
}

/// Discards a reply, but keeps an error.
#[derive(Debug, Default)]
struct Discard {
    error: Option<String>,
}

impl Reply for Discard {
    fn simple(&mut self, _: &str) {}
    fn error(&mut self, text: &str) {
        self.error = Some(text.to_string());
    }
    fn integer(&mut self, _: i64) {}
    fn bulk(&mut self, _: &[u8]) {}
    fn null(&mut self) {}
    fn null_array(&mut self) {}
    fn array(&mut self, _: usize) {}
    fn map(&mut self, _: usize) {}
    fn set(&mut self, _: usize) {}
    fn push(&mut self, _: usize) {}
    fn double(&mut self, _: f64) {}
    fn boolean(&mut self, _: bool) {}
    fn big_number(&mut self, _: &str) {}
    fn verbatim(&mut self, _: &str, _: &[u8]) {}
}

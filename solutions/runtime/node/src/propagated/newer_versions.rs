//! Newer command forms that servers after Redis 7.0 propagate for features that this node supports.
//!
//! - Redis 8 propagates `HINCRBYFLOAT` as `HSETEX key KEEPTTL FIELDS …`. We apply it as `HSET`.
//! - Redis 8.4 and Valkey 8.1 propagate a successful `SET` with `IFEQ`, `IFNE`, `IFDEQ` or `IFDNE`. We drop
//!   the condition.
//! - Redis 8.4 sends `TRIMSLOTS RANGES …` for slots that have moved away, and Valkey 9 propagates
//!   `CLUSTER FLUSHSLOT`. We delete the keys of those slots.
//! - Redis 8.4 and Valkey 9 send `CLUSTER SYNCSLOTS …` during an atomic slot migration. We ignore it, because
//!   the keys arrive as writes.
//! - Valkey 8 propagates `CLUSTER SETSLOT …`: see [`Action::SetSlot`].
//!
//! The data set's own commands accept the newer `BITOP` operations, `AGGREGATE COUNT` and `MOVE … REPLACE`
//! when they are propagated.

use std::ops::RangeInclusive;

use core_types::{Args, ArgsBuf, Slot, show_bytes};
use keyspace::{CommandSpec, parse_i64};

use super::{Action, ApplyError, Write};
use crate::table::{self, Run};

/// Decodes a newer command that is not in the command table.
#[cold]
pub(super) fn decode(args: Args<'_>) -> Result<Action, ApplyError> {
    let action = if args.is(0, "HSETEX") {
        hset(args).map(Action::Write)
    } else if args.is(0, "TRIMSLOTS") {
        trimmed_slots(args).map(Action::DeleteSlots)
    } else {
        return Err(ApplyError::UnknownCommand(show_bytes(args.name())));
    };
    action.ok_or_else(|| ApplyError::unsupported(args))
}

/// Translates `HSETEX key [FNX|FXX] [KEEPTTL] FIELDS count field value …` to `HSET`. The condition was true
/// on the master, and our fields have no TTL to keep. Returns `None` if an option sets a TTL.
fn hset(args: Args<'_>) -> Option<Write> {
    let fields = (2..args.len()).find(|&index| !is_any(args, index, &["FNX", "FXX", "KEEPTTL"]))?;
    let count = usize::try_from(parse_i64(args.get(fields + 1)?)?).ok().filter(|count| *count > 0)?;
    let pairs = args.iter().skip(fields + 2);
    if !args.is(fields, "FIELDS") || count.checked_mul(2) != Some(pairs.len()) {
        return None;
    }
    let command = table::lookup(b"hset")?;
    let Run::Data(handler) = command.run else { return None };
    let translated = ArgsBuf::from_parts([b"HSET".as_slice(), &args[1]].into_iter().chain(pairs));
    Some(Write { command, handler, translated: Some(translated) })
}

/// Removes the comparison from a conditional `SET`. A master propagates it only if the comparison was true.
#[inline]
pub(super) fn without_condition(spec: &CommandSpec, args: Args<'_>) -> Option<ArgsBuf> {
    if args.len() < 5 || spec.name != "set" {
        return None;
    }
    let at = (3..args.len() - 1).find(|&index| is_any(args, index, &["IFEQ", "IFNE", "IFDEQ", "IFDNE"]))?;
    Some(ArgsBuf::from_parts(args.iter().take(at).chain(args.iter().skip(at + 2))))
}

/// True for Valkey 9.2's `MOVE key db REPLACE`, which has one argument more than the command table allows.
#[cold]
pub(super) fn is_move_replace(spec: &CommandSpec, args: Args<'_>) -> bool {
    spec.name == "move" && args.len() == 4 && args.is(3, "REPLACE")
}

/// `TRIMSLOTS RANGES count first last …`
fn trimmed_slots(args: Args<'_>) -> Option<Vec<RangeInclusive<u16>>> {
    let count = usize::try_from(parse_i64(args.get(2)?)?).ok()?;
    let bounds: Vec<u16> = args.iter().skip(3).map(slot).collect::<Option<_>>()?;
    let is_valid = args.is(1, "RANGES") && count.checked_mul(2) == Some(bounds.len());
    is_valid.then(|| bounds.as_chunks().0.iter().map(|&[first, last]| first..=last).collect())
}

/// The `CLUSTER SYNCSLOTS` steps that reach replicas during an atomic slot migration. The first is from
/// Redis, and the others are from Valkey.
const MIGRATION_STEPS: [&str; 8] =
    ["CONF", "ESTABLISH", "CAPA", "ACK", "SNAPSHOT-EOF", "PAUSED", "FAILOVER-GRANTED", "FINISH"];

/// Decodes a `CLUSTER` subcommand. `None` if servers never propagate that subcommand.
pub(super) fn cluster_action(args: Args<'_>) -> Option<Action> {
    if args.is(1, "FLUSHSLOT") {
        let slot = slot(args.get(2)?)?;
        let is_valid = args.len() == 3 || (args.len() == 4 && is_any(args, 3, &["SYNC", "ASYNC"]));
        is_valid.then(|| Action::DeleteSlots(vec![RangeInclusive::new(slot, slot)]))
    } else if args.is(1, "SETSLOT") {
        slot(args.get(2)?)?;
        is_any(args, 3, &["IMPORTING", "MIGRATING", "NODE", "STABLE"]).then_some(Action::SetSlot)
    } else {
        (args.is(1, "SYNCSLOTS") && is_any(args, 2, &MIGRATION_STEPS)).then_some(Action::Nothing)
    }
}

fn slot(text: &[u8]) -> Option<u16> {
    u16::try_from(parse_i64(text)?).ok().filter(|slot| *slot < Slot::COUNT)
}

fn is_any(args: Args<'_>, index: usize, words: &[&str]) -> bool {
    words.iter().any(|word| args.is(index, word))
}

use core_types::{Args, ArgsBuf, show_bytes};

use super::time_arguments::{self, Unit};
use super::{Ctx, integer};
use crate::access_stats::AccessStats;
use crate::context::{ErrorReply, Outcome};
use crate::rdb::{self, BadDump, MissingType};
use crate::value::Digits;
use crate::{Classes, errors};

pub(crate) fn dump(ctx: &mut Ctx<'_>, args: Args<'_>) -> Outcome {
    match ctx.read(&args[1]) {
        Some(position) => ctx.reply.bulk(&rdb::dump(&ctx.keyspace.db(ctx.db).at(position).1.value)),
        None => ctx.reply.null(),
    }
    Ok(())
}

#[derive(Default)]
struct RestoreOptions {
    replace: bool,
    absolute: bool,
    stats: AccessStats,
}

impl RestoreOptions {
    fn parse(args: Args<'_>) -> Result<RestoreOptions, ErrorReply> {
        let mut options = RestoreOptions::default();
        let mut index = 4;
        while index < args.len() {
            let has_value = index + 1 < args.len();
            if args.is(index, "REPLACE") {
                options.replace = true;
            } else if args.is(index, "ABSTTL") {
                options.absolute = true;
            } else if args.is(index, "IDLETIME") && has_value && options.stats.frequency.is_none() {
                index += 1;
                let idle = u64::try_from(integer(args, index)?);
                options.stats.idle = Some(idle.map_err(|_| "ERR Invalid IDLETIME value, must be >= 0")?);
            } else if args.is(index, "FREQ") && has_value && options.stats.idle.is_none() {
                index += 1;
                let frequency = u8::try_from(integer(args, index)?);
                options.stats.frequency =
                    Some(frequency.map_err(|_| "ERR Invalid FREQ value, must be >= 0 and <= 255")?);
            } else {
                return Err(errors::SYNTAX.into());
            }
            index += 1;
        }
        Ok(options)
    }
}

/// The error for a valid payload of an unsupported type. It starts with the text of Redis's error.
fn unsupported(key: &[u8], missing: &MissingType) -> ErrorReply {
    let key = show_bytes(key);
    format!("ERR Bad data format: key \"{key}\" is {missing}").into()
}

pub(crate) fn restore(ctx: &mut Ctx<'_>, args: Args<'_>) -> Outcome {
    let key = &args[1];
    let options = RestoreOptions::parse(args)?;
    let exists = ctx.write(key).is_some();
    if exists && !options.replace {
        return Err("BUSYKEY Target key name already exists.".into());
    }
    let ttl = integer(args, 2)?;
    if ttl < 0 {
        return Err("ERR Invalid TTL value, must be >= 0".into());
    }
    let value = match rdb::restore(&args[3], ctx.keyspace) {
        Ok(value) => value,
        Err(BadDump::Footer) => return Err("ERR DUMP payload version or checksum are wrong".into()),
        Err(BadDump::Format(error)) => {
            ctx.effects.damaged = Some(error);
            return Err("ERR Bad data format".into());
        }
        Err(BadDump::Unsupported(missing)) => {
            let error = unsupported(key, &missing);
            ctx.effects.missing = Some(missing);
            return Err(error);
        }
    };

    let unit = if options.absolute { Unit::PXAT } else { Unit::PX };
    let until = (ttl > 0).then(|| unit.instant(ttl, ctx.now).unwrap_or(i64::MAX));
    if until.is_some_and(|until| time_arguments::is_past(ctx.expired, ctx.now, until)) {
        if exists {
            ctx.delete(key);
            ctx.changed();
            ctx.effects.propagate_as([b"DEL", key]);
        }
        return ctx.reply_ok();
    }
    let newer = rdb::is_newer(&args[3]).then(|| rdb::dump(&value));
    let db = ctx.keyspace.db_mut(ctx.db);
    let entry = db.entry_with_stats(value, options.stats, ctx.now);
    let position = db.insert_entry(key, entry);
    db.set_expire_at(position, until.map(time_arguments::millis));
    ctx.event(Classes::NEW, "new", key);
    ctx.event(Classes::GENERIC, "restore", key);
    ctx.announce(ctx.db, key);
    ctx.changed();
    // Propagate an absolute expiry, and a payload that a Redis 7.0 replica can read.
    let until = until.filter(|_| !options.absolute);
    if until.is_some() || newer.is_some() {
        let mut digits = Digits::default();
        let mut command = ArgsBuf::default();
        for (index, arg) in args.iter().enumerate() {
            command.push(match (index, until, &newer) {
                (2, Some(until), _) => digits.write(until),
                (3, _, Some(payload)) => payload,
                _ => arg,
            });
        }
        if until.is_some() {
            command.push(b"ABSTTL");
        }
        ctx.effects.instead = Some(vec![command]);
    }
    ctx.reply_ok()
}

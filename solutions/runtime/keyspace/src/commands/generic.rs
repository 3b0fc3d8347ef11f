use core_types::Args;

use super::{Ctx, database};
use crate::context::{ErrorReply, Outcome};
use crate::{Classes, errors};

pub(crate) fn del(ctx: &mut Ctx<'_>, args: Args<'_>) -> Outcome {
    let mut deleted = 0;
    for key in args.from(1).iter() {
        // As in Redis, an expired key is propagated as a separate `DEL` and is not counted.
        ctx.find_in(ctx.db, key);
        deleted += u64::from(ctx.delete(key));
    }
    ctx.effects.dirty += deleted;
    ctx.reply_integer(deleted as i64)
}

pub(crate) fn exists(ctx: &mut Ctx<'_>, args: Args<'_>) -> Outcome {
    let count = args.from(1).iter().filter(|key| ctx.peek(key).is_some()).count();
    ctx.reply_integer(count as i64)
}

pub(crate) fn touch(ctx: &mut Ctx<'_>, args: Args<'_>) -> Outcome {
    let count = args.from(1).iter().filter(|key| ctx.read(key).is_some()).count();
    ctx.reply_integer(count as i64)
}

pub(crate) fn type_of(ctx: &mut Ctx<'_>, args: Args<'_>) -> Outcome {
    let name = match ctx.peek(&args[1]) {
        Some(position) => ctx.keyspace.db(ctx.db).at(position).1.value.type_name(),
        None => "none",
    };
    ctx.reply.simple(name);
    Ok(())
}

pub(crate) fn rename(ctx: &mut Ctx<'_>, args: Args<'_>) -> Outcome {
    rename_key(ctx, args, true)?;
    ctx.reply_ok()
}

pub(crate) fn renamenx(ctx: &mut Ctx<'_>, args: Args<'_>) -> Outcome {
    let renamed = rename_key(ctx, args, false)?;
    ctx.reply_integer(i64::from(renamed))
}

fn rename_key(ctx: &mut Ctx<'_>, args: Args<'_>, replace: bool) -> Result<bool, ErrorReply> {
    let (from, to) = (&args[1], &args[2]);
    ctx.write(from).ok_or(errors::NO_SUCH_KEY)?;
    if from == to {
        return Ok(false);
    }
    if ctx.write(to).is_some() && !replace {
        return Ok(false);
    }
    let db = ctx.keyspace.db_mut(ctx.db);
    let entry = db.remove(from).expect("the key has just been found");
    db.insert_entry(to, entry);
    ctx.event(Classes::NEW, "new", to);
    ctx.event(Classes::GENERIC, "rename_from", from);
    ctx.event(Classes::GENERIC, "rename_to", to);
    ctx.announce(ctx.db, to);
    ctx.changed();
    Ok(true)
}

pub(crate) fn copy(ctx: &mut Ctx<'_>, args: Args<'_>) -> Outcome {
    let (from, to) = (&args[1], &args[2]);
    let mut target = ctx.db;
    let mut replace = false;
    let mut index = 3;
    while index < args.len() {
        if args.is(index, "REPLACE") {
            replace = true;
        } else if args.is(index, "DB") && index + 1 < args.len() {
            target = database(ctx, args, index + 1)?;
            index += 1;
        } else {
            return Err(errors::SYNTAX.into());
        }
        index += 1;
    }
    if target == ctx.db && from == to {
        return Err(errors::SAME_OBJECT.into());
    }
    let copied = match ctx.read(from) {
        None => false,
        Some(_) if ctx.write_in(target, to).is_some() && !replace => false,
        Some(_) => {
            // Look up the source again: deleting an expired target may have changed the source's position.
            let entry = ctx.keyspace.db(ctx.db).get(from).expect("the key has just been found").clone();
            ctx.keyspace.db_mut(target).insert_entry(to, entry);
            ctx.event_in(target, Classes::NEW, "new", to);
            ctx.event_in(target, Classes::GENERIC, "copy_to", to);
            ctx.announce(target, to);
            ctx.changed();
            true
        }
    };
    ctx.reply_integer(i64::from(copied))
}

pub(crate) fn move_key(ctx: &mut Ctx<'_>, args: Args<'_>) -> Outcome {
    let key = &args[1];
    let target = database(ctx, args, 2)?;
    if target == ctx.db {
        return Err(errors::SAME_OBJECT.into());
    }
    // Only a master or an append-only file can send this option of Valkey 9.2: clients get an arity error.
    let replace = args.is(3, "REPLACE");
    let moved = ctx.write(key).is_some() && (ctx.write_in(target, key).is_none() || replace);
    if moved {
        let entry = ctx.keyspace.db_mut(ctx.db).remove(key).expect("the key has just been found");
        ctx.keyspace.db_mut(target).insert_entry(key, entry);
        ctx.event_in(target, Classes::NEW, "new", key);
        ctx.event(Classes::GENERIC, "move_from", key);
        ctx.event_in(target, Classes::GENERIC, "move_to", key);
        ctx.announce(target, key);
        ctx.changed();
    }
    ctx.reply_integer(i64::from(moved))
}

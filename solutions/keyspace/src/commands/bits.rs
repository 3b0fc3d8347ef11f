//! Bitmap commands. Bit 0 is the most significant bit of the first byte.

use core_types::Args;

use super::strings::overwrite;
use super::{Ctx, integer, store};
use crate::context::{ErrorReply, Outcome};
use crate::value::{Digits, Str, Value};
use crate::{Classes, errors};

const NOT_AN_OFFSET: &str = "ERR bit offset is not an integer or out of range";

/// Parses argument `index` as a bit offset. Returns the byte index and the mask within that byte.
fn offset(ctx: &Ctx<'_>, args: Args<'_>, index: usize) -> Result<(usize, u8), ErrorReply> {
    let offset =
        integer(args, index).ok().and_then(|offset| usize::try_from(offset).ok()).ok_or(NOT_AN_OFFSET)?;
    ctx.grown(offset >> 3, 1).map_err(|_| NOT_AN_OFFSET)?;
    Ok((offset >> 3, 0x80 >> (offset & 7)))
}

pub(crate) fn setbit(ctx: &mut Ctx<'_>, args: Args<'_>) -> Outcome {
    const NOT_A_BIT: &str = "ERR bit is not an integer or out of range";
    let (byte, mask) = offset(ctx, args, 2)?;
    let on = match integer(args, 3).map_err(|_| NOT_A_BIT)? {
        bit @ 0..=1 => bit == 1,
        _ => return Err(NOT_A_BIT.into()),
    };
    let found = ctx.write(&args[1]);
    let length = match found {
        Some(position) => ctx.keyspace.db(ctx.db).at(position).1.value.as_string()?.len(),
        None => 0,
    };
    let before = overwrite(ctx, &args[1], found, byte..byte + 1, |bytes| {
        let before = bytes[0] & mask != 0;
        bytes[0] = if on { bytes[0] | mask } else { bytes[0] & !mask };
        before
    })?;
    if byte >= length || before != on {
        ctx.event(Classes::STRING, "setbit", &args[1]);
        ctx.changed();
    }
    ctx.reply_integer(i64::from(before))
}

pub(crate) fn getbit(ctx: &mut Ctx<'_>, args: Args<'_>) -> Outcome {
    let (byte, mask) = offset(ctx, args, 2)?;
    let mut bit = false;
    if let Some(position) = ctx.read(&args[1]) {
        let string = ctx.keyspace.db(ctx.db).at(position).1.value.as_string()?;
        bit = string.as_bytes(&mut Digits::default()).get(byte).is_some_and(|byte| byte & mask != 0);
    }
    ctx.reply_integer(i64::from(bit))
}

/// An inclusive range of bit offsets.
#[derive(Clone, Copy)]
struct BitRange {
    first: i64,
    last: i64,
}

impl BitRange {
    /// Parses the range that starts at argument `first`, for a string of `length` bytes. Negative indexes
    /// count from the end.
    fn parse(args: Args<'_>, first: usize, length: usize) -> Result<BitRange, ErrorReply> {
        let start = if args.len() > first { integer(args, first)? } else { 0 };
        let in_bits = match args.len() > first + 2 {
            true if args.is(first + 2, "BIT") => true,
            true if args.is(first + 2, "BYTE") => false,
            true => return Err(errors::SYNTAX.into()),
            false => false,
        };
        let end = if args.len() > first + 1 { integer(args, first + 1)? } else { -1 };
        let unit = if in_bits { 1 } else { 8 };
        let total = length as i64 * 8 / unit;
        let from_front = |index: i64| if index < 0 { index.saturating_add(total).max(0) } else { index };
        let (start, end) = (from_front(start), from_front(end).min(total - 1));
        if start > end {
            return Ok(BitRange { first: 0, last: -1 });
        }
        Ok(BitRange { first: start * unit, last: end * unit + unit - 1 })
    }

    /// The bytes that cover this range. Bits outside the range are set to `filled`.
    fn bytes(self, text: &[u8], filled: bool) -> impl Iterator<Item = u8> + '_ {
        let (first, last) = ((self.first >> 3) as usize, (self.last >> 3) as usize);
        let count = if self.first > self.last { 0 } else { last - first + 1 };
        let head = 0xffu8 >> (self.first & 7);
        let tail = 0xffu8 << (7 - (self.last & 7));
        let fill = if filled { 0xff } else { 0 };
        text.iter().skip(first).take(count).enumerate().map(move |(index, byte)| {
            let mask = if index == 0 { head } else { 0xff } & if index + 1 == count { tail } else { 0xff };
            byte & mask | fill & !mask
        })
    }
}

pub(crate) fn bitcount(ctx: &mut Ctx<'_>, args: Args<'_>) -> Outcome {
    let Some(position) = ctx.read(&args[1]) else { return ctx.reply_integer(0) };
    let string = ctx.keyspace.db(ctx.db).at(position).1.value.as_string()?;
    let mut digits = Digits::default();
    let text = string.as_bytes(&mut digits);
    if args.len() == 3 || args.len() > 5 {
        return Err(errors::SYNTAX.into());
    }
    if args.len() > 3 {
        let (start, end) = (integer(args, 2)?, integer(args, 3)?);
        // Redis returns 0 here before it checks the `BYTE` or `BIT` argument.
        if start < 0 && end < 0 && start > end {
            return ctx.reply_integer(0);
        }
    }
    let bits = BitRange::parse(args, 2, text.len())?;
    ctx.reply_integer(bits.bytes(text, false).map(|byte| i64::from(byte.count_ones())).sum())
}

pub(crate) fn bitpos(ctx: &mut Ctx<'_>, args: Args<'_>) -> Outcome {
    let wanted = match integer(args, 2)? {
        bit @ 0..=1 => bit == 1,
        _ => return Err("ERR The bit argument must be 1 or 0.".into()),
    };
    let Some(position) = ctx.read(&args[1]) else {
        // A missing key is treated as an infinite string of zeros.
        return ctx.reply_integer(if wanted { -1 } else { 0 });
    };
    let string = ctx.keyspace.db(ctx.db).at(position).1.value.as_string()?;
    let mut digits = Digits::default();
    let text = string.as_bytes(&mut digits);
    if args.len() > 6 {
        return Err(errors::SYNTAX.into());
    }
    let bits = BitRange::parse(args, 3, text.len())?;
    // Bits outside the range never match.
    let found = bits
        .bytes(text, !wanted)
        .map(|byte| if wanted { byte.leading_zeros() } else { byte.leading_ones() })
        .enumerate()
        .find(|(_, skipped)| *skipped < 8)
        .map(|(index, skipped)| (bits.first >> 3 << 3) + index as i64 * 8 + i64::from(skipped));
    ctx.reply.integer(match found {
        Some(bit) => bit,
        // Without an end argument, a non-empty range is treated as padded with zeros.
        None if !wanted && args.len() < 5 && bits.first <= bits.last => text.len() as i64 * 8,
        None => -1,
    });
    Ok(())
}

pub(crate) fn bitop(ctx: &mut Ctx<'_>, args: Args<'_>) -> Outcome {
    let is_newer = |name: &str| ctx.is_propagated() && args.is(1, name);
    let operation: fn(u8, u8) -> u8 = match () {
        () if args.is(1, "AND") => |a, b| a & b,
        () if args.is(1, "OR") => |a, b| a | b,
        () if args.is(1, "XOR") => |a, b| a ^ b,
        () if args.is(1, "NOT") => |a, _| !a,
        // Added in Redis 8.2. `DIFF`, `DIFF1` and `ANDOR` combine the first source with the OR of the rest.
        () if is_newer("DIFF") => |a, b| a & !b,
        () if is_newer("DIFF1") => |a, b| !a & b,
        () if is_newer("ANDOR") => |a, b| a & b,
        () if is_newer("ONE") => |a, b| a ^ b,
        () => return Err(errors::SYNTAX.into()),
    };
    if args.is(1, "NOT") && args.len() != 4 {
        return Err("ERR BITOP NOT must be called with a single source key.".into());
    }
    let mut texts = Vec::with_capacity(args.len() - 3);
    for key in args.from(3).iter() {
        texts.push(match ctx.read(key) {
            Some(position) => ctx.keyspace.db(ctx.db).at(position).1.value.as_string()?.to_vec(),
            None => Vec::new(),
        });
    }
    // Shorter strings are padded with zeros.
    let length = texts.iter().map(Vec::len).max().unwrap_or(0);
    let mut result = texts.remove(0);
    result.resize(length, 0);
    if args.is(1, "NOT") {
        result.iter_mut().for_each(|byte| *byte = operation(*byte, 0));
    } else if ["AND", "OR", "XOR"].iter().any(|name| args.is(1, name)) {
        texts.iter().for_each(|text| combine(&mut result, text, operation));
    } else {
        // `any` has the bits that are set in at least one of the other sources, `several` in at least two.
        let (mut any, mut several) = (vec![0; length], vec![0; length]);
        for text in &texts {
            for ((any, several), byte) in any.iter_mut().zip(&mut several).zip(text) {
                *several |= *any & byte;
                *any |= byte;
            }
        }
        combine(&mut result, &any, operation);
        if args.is(1, "ONE") {
            combine(&mut result, &several, |a, b| a & !b);
        }
    }
    let result = (length > 0).then_some(Value::String(Str::Bytes(result)));
    if store(ctx, &args[2], result, (Classes::STRING, "set")) {
        if let Some(position) = ctx.keyspace.db(ctx.db).find(&args[2]) {
            ctx.keyspace.db_mut(ctx.db).at_mut(position).edited = true;
        }
        ctx.changed();
    }
    ctx.reply_integer(length as i64)
}

/// Combines each byte of `result` with the same byte of `other`, which is padded with zeros.
fn combine(result: &mut [u8], other: &[u8], operation: fn(u8, u8) -> u8) {
    let other = other.iter().copied().chain(std::iter::repeat(0));
    result.iter_mut().zip(other).for_each(|(byte, other)| *byte = operation(*byte, other));
}

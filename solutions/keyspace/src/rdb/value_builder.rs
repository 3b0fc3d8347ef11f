use super::input::Input;
use super::{RdbErrorKind, VERSION, kind, listpack, ziplist};
use crate::list::End;
use crate::packed::Item;
use crate::score::parse_score;
use crate::value::Digits;
use crate::{Compact, Hash, Keyspace, List, Set, Str, Value, Zset};

/// Builds a value incrementally, as its bytes arrive.
///
/// A plain encoding is a count followed by strings, and each string is added as soon as it is complete. In a
/// compact encoding, one string holds a whole value or a list node.
pub(super) struct Builder {
    kind: u8,
    options: BuildOptions,
    /// The number of strings or nodes left to read. `None` until the count has been read.
    left: Option<u64>,
    value: Value,
    /// A field or member whose value or score has not been read yet.
    first: Option<Str>,
    /// In a quicklist: whether the next node is a plain element instead of a listpack.
    plain: Option<bool>,
    /// For a hash: whether one of its fields expires.
    expiring: bool,
}

/// The settings for new values.
#[derive(Clone, Copy)]
struct BuildOptions {
    compact: Compact,
    seed: u64,
}

/// The quicklist node types (`QUICKLIST_NODE_CONTAINER_PLAIN` and `_PACKED`).
const PLAIN: u64 = 1;
const PACKED: u64 = 2;

impl Builder {
    /// Starts a value of the given type. Returns `None` for an unsupported type.
    pub(super) fn new(kind: u8, keyspace: &Keyspace) -> Option<Builder> {
        let options = BuildOptions { compact: keyspace.compact, seed: keyspace.hash_seed };
        let value = match kind {
            kind::STRING => Value::String(Str::Int(0)),
            kind::LIST | kind::LIST_ZIPLIST | kind::QUICKLIST | kind::QUICKLIST2 => {
                Value::List(Box::new(List::new(options.compact.list_node)))
            }
            kind::HASH
            | kind::HASH_ZIPMAP
            | kind::HASH_ZIPLIST
            | kind::HASH_LISTPACK
            | kind::HASH_LISTPACK_EX => Value::Hash(Hash::new()),
            kind::SET | kind::SET_INTSET | kind::SET_LISTPACK => Value::Set(Set::new()),
            kind::ZSET | kind::ZSET_2 => Value::Zset(Zset::new_large(options.seed)),
            kind::ZSET_ZIPLIST | kind::ZSET_LISTPACK => Value::Zset(Zset::new()),
            _ => return None,
        };
        Some(Builder { kind, options, left: None, value, first: None, plain: None, expiring: false })
    }

    /// The unsupported feature that the completed value uses, if any.
    pub(super) fn unsupported(&self) -> Option<&'static str> {
        self.expiring.then_some(kind::EXPIRING_HASH)
    }

    /// Consumes the available input, and returns the value once it is complete. The caller must check for an
    /// empty collection.
    pub(super) fn step(&mut self, input: &mut Input) -> Result<Option<Value>, RdbErrorKind> {
        match self.kind {
            kind::STRING => return Ok(input.string()?.map(Value::String)),
            kind::LIST
            | kind::SET
            | kind::ZSET
            | kind::HASH
            | kind::ZSET_2
            | kind::QUICKLIST
            | kind::QUICKLIST2 => {
                if self.left.is_none() {
                    let Some(left) = input.length()? else { return Ok(None) };
                    self.left = Some(left);
                }
            }
            // Skip the stored minimum of the field expiries. It may be stale if an expiry was removed.
            kind::HASH_LISTPACK_EX if self.left.is_none() => match input.bytes::<8>() {
                Some(_) => self.left = Some(1),
                None => return Ok(None),
            },
            // The whole value is one string.
            _ => self.left = Some(self.left.unwrap_or(1)),
        }
        while self.left != Some(0) {
            if self.kind == kind::QUICKLIST2 && self.plain.is_none() {
                match input.length()? {
                    Some(container @ (PLAIN | PACKED)) => self.plain = Some(container == PLAIN),
                    Some(_) => return Err(self.invalid("a node that is neither plain nor packed")),
                    None => return Ok(None),
                }
            }
            // A sorted set member has been read, so its score comes next.
            if matches!(self.kind, kind::ZSET | kind::ZSET_2) && self.first.is_some() {
                let score = match self.kind {
                    kind::ZSET => input.text_double()?,
                    _ => input.bytes().map(f64::from_le_bytes),
                };
                let Some(score) = score else { return Ok(None) };
                self.score(score)?;
                continue;
            }
            let Some(string) = input.string()? else { return Ok(None) };
            self.take(string)?;
        }
        let value = std::mem::replace(&mut self.value, Value::String(Str::Int(0)));
        Ok(Some(match value {
            Value::Zset(zset) => Value::Zset(zset.shrink(&self.options.compact)),
            value => value,
        }))
    }

    fn invalid(&self, reason: &'static str) -> RdbErrorKind {
        RdbErrorKind::Value(kind::name(self.kind, VERSION).unwrap_or("value"), reason)
    }

    /// Adds the pending member with this score.
    fn score(&mut self, score: f64) -> Result<(), RdbErrorKind> {
        let member = self.first.take().unwrap_or(Str::Int(0));
        self.left = self.left.map(|left| left - 1);
        let Value::Zset(zset) = &mut self.value else { unreachable!("only sorted sets have scores") };
        add_scored(zset, member.as_bytes(&mut Digits::default()), score, &self.options)
            .map_err(|reason| self.invalid(reason))
    }

    fn take(&mut self, string: Str) -> Result<(), RdbErrorKind> {
        // Keep a hash field or sorted set member until its value or score arrives.
        if matches!(self.kind, kind::HASH | kind::ZSET | kind::ZSET_2) && self.first.is_none() {
            self.first = Some(string);
            return Ok(());
        }
        self.left = self.left.map(|left| left - 1);
        let mut digits = Digits::default();
        let bytes = string.as_bytes(&mut digits);
        if bytes.is_empty() && matches!(self.kind, kind::QUICKLIST | kind::QUICKLIST2) {
            return Err(self.invalid("a node without content"));
        }
        let options = &self.options;
        let taken = match &mut self.value {
            Value::List(list) => match (self.kind, self.plain.take()) {
                (kind::LIST, _) | (kind::QUICKLIST2, Some(true)) => {
                    list.push(End::Back, bytes);
                    Ok(())
                }
                (kind::QUICKLIST2, _) => listpack::elements(bytes).and_then(|items| extend(list, items)),
                _ => ziplist::elements(bytes).and_then(|items| extend(list, items)),
            },
            Value::Hash(hash) => match self.kind {
                kind::HASH => {
                    let field = self.first.take().unwrap_or(Str::Int(0)).to_vec();
                    put(hash, &field, bytes, options)
                }
                kind::HASH_ZIPMAP => ziplist::zipmap(bytes).and_then(|pairs| {
                    pairs.iter().try_for_each(|(field, value)| put(hash, field, value, options))
                }),
                kind::HASH_ZIPLIST => {
                    ziplist::elements(bytes).and_then(|items| put_all(hash, items, options))
                }
                kind::HASH_LISTPACK_EX => listpack::elements(bytes)
                    .and_then(|items| put_all_persistent(hash, items, options))
                    .map(|all| self.expiring = !all),
                _ => listpack::elements(bytes).and_then(|items| put_all(hash, items, options)),
            },
            Value::String(_) => unreachable!("a string is a single piece"),
            Value::Set(set) => match self.kind {
                kind::SET => add(set, bytes, options),
                kind::SET_INTSET => add_numbers(set, bytes, options),
                _ => listpack::elements(bytes).and_then(|mut items| {
                    items.try_for_each(|item| add(set, item?.as_bytes(&mut Digits::default()), options))
                }),
            },
            Value::Zset(zset) => match self.kind {
                kind::ZSET_ZIPLIST => {
                    ziplist::elements(bytes).and_then(|items| add_all_scored(zset, items, options))
                }
                _ => listpack::elements(bytes).and_then(|items| add_all_scored(zset, items, options)),
            },
        };
        taken.map_err(|reason| self.invalid(reason))
    }
}

fn extend<'a>(
    list: &mut List,
    items: impl Iterator<Item = Result<Item<'a>, &'static str>>,
) -> Result<(), &'static str> {
    for item in items {
        list.push(End::Back, item?.as_bytes(&mut Digits::default()));
    }
    Ok(())
}

fn put(hash: &mut Hash, field: &[u8], value: &[u8], options: &BuildOptions) -> Result<(), &'static str> {
    hash.set(field, value, &options.compact, options.seed).then_some(()).ok_or("a field that is there twice")
}

fn put_all<'a>(
    hash: &mut Hash,
    mut items: impl Iterator<Item = Result<Item<'a>, &'static str>>,
    options: &BuildOptions,
) -> Result<(), &'static str> {
    while let Some(field) = items.next() {
        let value = items.next().unwrap_or(Err("a field without a value"))?;
        let (mut one, mut two) = (Digits::default(), Digits::default());
        put(hash, field?.as_bytes(&mut one), value.as_bytes(&mut two), options)?;
    }
    Ok(())
}

/// Like [`put_all`], for triples of field, value and expiry (0 for none). Returns false if a field has an
/// expiry.
fn put_all_persistent<'a>(
    hash: &mut Hash,
    mut items: impl Iterator<Item = Result<Item<'a>, &'static str>>,
    options: &BuildOptions,
) -> Result<bool, &'static str> {
    while let Some(field) = items.next() {
        let value = items.next().unwrap_or(Err("a field without a value"))?;
        match items.next().unwrap_or(Err("a field without an expiry"))? {
            Item::Int(0) => {}
            Item::Int(_) => return Ok(false),
            Item::Bytes(_) => return Err("an expiry that is not a number"),
        }
        let (mut one, mut two) = (Digits::default(), Digits::default());
        put(hash, field?.as_bytes(&mut one), value.as_bytes(&mut two), options)?;
    }
    Ok(true)
}

fn add(set: &mut Set, member: &[u8], options: &BuildOptions) -> Result<(), &'static str> {
    set.add(member, &options.compact, options.seed).then_some(()).ok_or("a member that is there twice")
}

/// Reads an intset: the integer width and the count, four bytes each, then the integers.
fn add_numbers(set: &mut Set, blob: &[u8], options: &BuildOptions) -> Result<(), &'static str> {
    let (width, rest) = blob.split_first_chunk::<4>().ok_or("an intset that is too short")?;
    let (count, numbers) = rest.split_first_chunk::<4>().ok_or("an intset that is too short")?;
    let (width, count) = (u32::from_le_bytes(*width) as usize, u32::from_le_bytes(*count) as usize);
    if !matches!(width, 2 | 4 | 8) {
        return Err("an intset of numbers that are not 2, 4 or 8 bytes wide");
    }
    if numbers.len() % width != 0 || numbers.len() / width != count {
        return Err("an intset of another size than it says");
    }
    let mut digits = Digits::default();
    numbers
        .chunks_exact(width)
        .try_for_each(|bytes| add(set, digits.write(listpack::little_endian(bytes)), options))
}

fn add_scored(
    zset: &mut Zset,
    member: &[u8],
    score: f64,
    options: &BuildOptions,
) -> Result<(), &'static str> {
    if score.is_nan() {
        return Err("a score that is not a number");
    }
    match zset.set(member, score, &options.compact, options.seed) {
        None => Ok(()),
        Some(_) => Err("a member that is there twice"),
    }
}

fn add_all_scored<'a>(
    zset: &mut Zset,
    mut items: impl Iterator<Item = Result<Item<'a>, &'static str>>,
    options: &BuildOptions,
) -> Result<(), &'static str> {
    while let Some(member) = items.next() {
        let score = match items.next().unwrap_or(Err("a member without a score"))? {
            Item::Int(number) => number as f64,
            Item::Bytes(text) => parse_score(text).ok_or("a score that is not a number")?,
        };
        add_scored(zset, member?.as_bytes(&mut Digits::default()), score, options)?;
    }
    Ok(())
}

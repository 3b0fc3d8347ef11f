use super::collection::Collection;
use super::input::Input;
use super::{MissingType, RdbErrorKind, VERSION, kind, listpack, ziplist};
use crate::packed::Item;
use crate::score::parse_score;
use crate::value::Digits;
use crate::{Hash, Keyspace, List, Set, Value, Zset};

/// Decodes a value incrementally, as its bytes arrive.
///
/// A plain encoding is a count followed by strings, and each string is added as soon as it is complete. In a
/// compact encoding, one string holds a whole value or a list node.
pub(super) struct Builder {
    kind: u8,
    /// `None` for a string.
    collection: Option<Collection>,
    /// The number of elements or nodes left to read. `None` until the count has been read.
    left: Option<u64>,
    /// A field or member has been read, and its value or score comes next.
    is_half_read: bool,
    /// In a quicklist: whether the next node is a plain element instead of a listpack.
    plain: Option<bool>,
    /// For a hash or a set: whether one of its elements expires.
    expiring: bool,
}

/// The quicklist node types (`QUICKLIST_NODE_CONTAINER_PLAIN` and `_PACKED`).
const PLAIN: u64 = 1;
const PACKED: u64 = 2;

impl Builder {
    /// Starts a value of the given type. Returns `None` for an unsupported type.
    pub(super) fn new(kind: u8, keyspace: &Keyspace) -> Option<Builder> {
        let empty = match kind {
            kind::STRING => None,
            kind::LIST | kind::LIST_ZIPLIST | kind::QUICKLIST | kind::QUICKLIST2 => {
                Some(Value::List(Box::new(List::new(keyspace.compact.list_node))))
            }
            kind::HASH
            | kind::HASH_ZIPMAP
            | kind::HASH_ZIPLIST
            | kind::HASH_LISTPACK
            | kind::HASH_LISTPACK_EX => Some(Value::Hash(Hash::new())),
            kind::SET | kind::SET_INTSET | kind::SET_LISTPACK | kind::SET_LISTPACK_EX => {
                Some(Value::Set(Set::new()))
            }
            kind::ZSET | kind::ZSET_2 | kind::ZSET_ZIPLIST | kind::ZSET_LISTPACK => {
                Some(Value::Zset(Zset::new()))
            }
            _ => return None,
        };
        let collection = empty.map(|empty| Collection::new(empty, keyspace.compact, keyspace.hash_seed));
        Some(Builder { kind, collection, left: None, is_half_read: false, plain: None, expiring: false })
    }

    /// The unsupported feature that the completed value uses, if any.
    pub(super) fn unsupported(&self, version: u32) -> Option<MissingType> {
        if self.expiring { MissingType::of_code(self.kind, version) } else { None }
    }

    /// Consumes the available input, and returns the value once it is complete. The caller must check for an
    /// empty collection.
    pub(super) fn step(&mut self, input: &mut Input) -> Result<Option<Value>, RdbErrorKind> {
        let Some(collection) = &mut self.collection else { return Ok(input.string()?.map(Value::String)) };
        let kind = self.kind;
        let invalid = |reason| RdbErrorKind::Value(kind::name(kind, VERSION).unwrap_or("value"), reason);
        if self.left.is_none() {
            self.left = match kind {
                kind::LIST
                | kind::SET
                | kind::ZSET
                | kind::HASH
                | kind::ZSET_2
                | kind::QUICKLIST
                | kind::QUICKLIST2 => input.length()?,
                // Skip the stored minimum of the expiries. It may be stale if an expiry was removed.
                kind::HASH_LISTPACK_EX | kind::SET_LISTPACK_EX => input.bytes::<8>().map(|_| 1),
                // The whole value is one string.
                _ => Some(1),
            };
        }
        let Some(left) = &mut self.left else { return Ok(None) };
        while *left > 0 {
            if kind == kind::QUICKLIST2 && self.plain.is_none() {
                match input.length()? {
                    Some(container @ (PLAIN | PACKED)) => self.plain = Some(container == PLAIN),
                    Some(_) => return Err(invalid("a node that is neither plain nor packed")),
                    None => return Ok(None),
                }
            }
            let added = match kind {
                kind::ZSET if self.is_half_read => {
                    input.text_double()?.map(|score| collection.push_score(score))
                }
                kind::ZSET_2 if self.is_half_read => {
                    input.bytes().map(|bytes| collection.push_score(f64::from_le_bytes(bytes)))
                }
                kind::LIST | kind::SET | kind::HASH | kind::ZSET | kind::ZSET_2 => {
                    input.with_item(|item| collection.push(item))?.map(Ok)
                }
                _ => input
                    .with_item(|item| add_blob(collection, kind, self.plain.take(), item))?
                    .map(|added| added.map(|is_persistent| self.expiring = !is_persistent)),
            };
            let Some(added) = added else { return Ok(None) };
            added.map_err(invalid)?;
            self.is_half_read = matches!(kind, kind::HASH | kind::ZSET | kind::ZSET_2) && !self.is_half_read;
            if !self.is_half_read {
                collection.end_element().map_err(invalid)?;
                *left -= 1;
            }
        }
        self.collection.take().map(Collection::finish).transpose().map_err(invalid)
    }
}

/// Adds the elements of a string that holds a list node or a whole value. Returns false if one of them
/// has an expiry.
fn add_blob(
    to: &mut Collection,
    kind: u8,
    plain: Option<bool>,
    blob: Item<'_>,
) -> Result<bool, &'static str> {
    let mut digits = Digits::default();
    let bytes = blob.as_bytes(&mut digits);
    match kind {
        kind::QUICKLIST | kind::QUICKLIST2 if bytes.is_empty() => Err("a node without content"),
        kind::QUICKLIST2 if plain == Some(true) => add_all(to, kind, [Ok(blob)].into_iter()),
        kind::SET_INTSET => add_all(to, kind, intset(bytes)?.map(Ok)),
        kind::HASH_ZIPMAP => {
            let pairs = ziplist::zipmap(bytes)?;
            add_all(
                to,
                kind,
                pairs.iter().flat_map(|(field, value)| [Ok(Item::new(field)), Ok(Item::new(value))]),
            )
        }
        kind::LIST_ZIPLIST | kind::QUICKLIST | kind::HASH_ZIPLIST | kind::ZSET_ZIPLIST => {
            add_all(to, kind, ziplist::elements(bytes)?)
        }
        _ => add_all(to, kind, listpack::elements(bytes)?),
    }
}

/// Adds `items`, in which a field is followed by its value, and a sorted set's member by its score. With
/// `HASH_LISTPACK_EX` and `SET_LISTPACK_EX`, each element ends with an expiry. Returns false if that is
/// not 0.
fn add_all<'a>(
    to: &mut Collection,
    kind: u8,
    mut items: impl Iterator<Item = Result<Item<'a>, &'static str>>,
) -> Result<bool, &'static str> {
    while let Some(first) = items.next() {
        let mut next = |missing| items.next().unwrap_or(Err(missing));
        to.push(first?.canonical());
        match kind {
            kind::HASH_ZIPMAP | kind::HASH_ZIPLIST | kind::HASH_LISTPACK | kind::HASH_LISTPACK_EX => {
                to.push(next("a field without a value")?.canonical());
            }
            kind::ZSET_ZIPLIST | kind::ZSET_LISTPACK => {
                to.push_score(match next("a member without a score")? {
                    Item::Int(number) => number as f64,
                    Item::Bytes(text) => parse_score(text).unwrap_or(f64::NAN),
                })?;
            }
            _ => {}
        }
        to.end_element()?;
        if matches!(kind, kind::HASH_LISTPACK_EX | kind::SET_LISTPACK_EX) {
            match next("an element without an expiry")? {
                Item::Int(0) => {}
                Item::Int(_) => return Ok(false),
                Item::Bytes(_) => return Err("an expiry that is not a number"),
            }
        }
    }
    Ok(true)
}

/// Reads an intset: the integer width and the count, four bytes each, then the integers.
fn intset(blob: &[u8]) -> Result<impl Iterator<Item = Item<'_>>, &'static str> {
    let (width, rest) = blob.split_first_chunk::<4>().ok_or("an intset that is too short")?;
    let (count, numbers) = rest.split_first_chunk::<4>().ok_or("an intset that is too short")?;
    let (width, count) = (u32::from_le_bytes(*width) as usize, u32::from_le_bytes(*count) as usize);
    if !matches!(width, 2 | 4 | 8) {
        return Err("an intset of numbers that are not 2, 4 or 8 bytes wide");
    }
    if numbers.len() % width != 0 || numbers.len() / width != count {
        return Err("an intset of another size than it says");
    }
    Ok(numbers.chunks_exact(width).map(|bytes| Item::Int(listpack::little_endian(bytes))))
}

//! The type codes of values, and the types that this node cannot keep.

use std::fmt;

use super::{NEWER_SERVER, VALKEY_VERSION, VERSION};

pub(super) const STRING: u8 = 0;
pub(super) const LIST: u8 = 1;
pub(super) const SET: u8 = 2;
pub(super) const ZSET: u8 = 3;
pub(super) const HASH: u8 = 4;
pub(super) const ZSET_2: u8 = 5;
pub(super) const HASH_ZIPMAP: u8 = 9;
pub(super) const LIST_ZIPLIST: u8 = 10;
pub(super) const SET_INTSET: u8 = 11;
pub(super) const ZSET_ZIPLIST: u8 = 12;
pub(super) const HASH_ZIPLIST: u8 = 13;
pub(super) const QUICKLIST: u8 = 14;
pub(super) const HASH_LISTPACK: u8 = 16;
pub(super) const ZSET_LISTPACK: u8 = 17;
pub(super) const QUICKLIST2: u8 = 18;
pub(super) const SET_LISTPACK: u8 = 20;
/// A hash with field expiries. Redis keeps using this type after the last expiry has been removed.
pub(super) const HASH_LISTPACK_EX: u8 = 25;
/// A set with member expiries. Redis keeps using this type after the last expiry has been removed, too.
pub(super) const SET_LISTPACK_EX: u8 = 34;

/// Types grow upward from 0 and opcodes downward from 255, so an unknown code below this one is a type.
pub(super) const LIMIT: u8 = 128;

/// The name used in errors for a hash in which at least one field has an expiry.
const EXPIRING_HASH: &str = "hash with fields that expire";

/// The name used in errors for a value that does not parse, in a format newer than all that we know.
pub(super) const UNKNOWN_ENCODING: &str = "value in an unknown encoding";

/// True for a type that can be loaded from a file of this version.
pub(super) fn is_known(code: u8, version: u32) -> bool {
    if matches!(code, HASH_LISTPACK_EX | SET_LISTPACK_EX) {
        return version < VALKEY_VERSION;
    }
    matches!(
        code,
        STRING
            | LIST
            | HASH
            | HASH_ZIPMAP
            | LIST_ZIPLIST
            | HASH_ZIPLIST
            | QUICKLIST
            | HASH_LISTPACK
            | QUICKLIST2
            | SET
            | SET_INTSET
            | SET_LISTPACK
            | ZSET
            | ZSET_2
            | ZSET_ZIPLIST
            | ZSET_LISTPACK
    )
}

/// The name of a type, for error messages. It depends on the file's version. `None` for an unknown code.
pub(super) fn name(code: u8, version: u32) -> Option<&'static str> {
    let is_valkey = version >= VALKEY_VERSION;
    Some(match code {
        STRING => "string",
        LIST => "list",
        SET => "set",
        ZSET => "sorted set",
        HASH => "hash",
        ZSET_2 => "sorted set with binary scores",
        6 | 7 => "module value",
        HASH_ZIPMAP => "zipmap",
        LIST_ZIPLIST => "list ziplist",
        SET_INTSET => "intset",
        ZSET_ZIPLIST => "zset ziplist",
        HASH_ZIPLIST => "hash ziplist",
        QUICKLIST => "quicklist",
        15 | 19 | 21 => "stream",
        HASH_LISTPACK => "hash listpack",
        ZSET_LISTPACK => "zset listpack",
        QUICKLIST2 => "quicklist of listpacks",
        SET_LISTPACK => "set listpack",
        22 if is_valkey => EXPIRING_HASH,
        23 if is_valkey => "path hash",
        _ if is_valkey => return None,
        22..=24 | HASH_LISTPACK_EX => EXPIRING_HASH,
        26 | 27 => "stream",
        28 => "sparse array",
        29..=32 => "hash with a template",
        33 => "compressed bitmap",
        SET_LISTPACK_EX | 35 => "set with members that expire",
        _ => return None,
    })
}

/// The type of a value that this node cannot keep. Displays as a noun phrase.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MissingType {
    /// The name of the type, such as `stream`.
    pub name: String,
    /// True if the file or payload has a newer format than the one that this node writes.
    pub is_newer: bool,
}

impl MissingType {
    pub(super) fn new(name: &str, version: u32) -> MissingType {
        MissingType { name: name.to_string(), is_newer: version > VERSION }
    }

    /// The type with this code. `None` if no server can have written that code in this version.
    pub(super) fn of_code(code: u8, version: u32) -> Option<MissingType> {
        match name(code, version) {
            Some(name) => Some(MissingType::new(name, version)),
            None if version > VERSION => {
                Some(MissingType::new(&format!("value of RDB type {code}"), version))
            }
            None => None,
        }
    }
}

impl fmt::Display for MissingType {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "a {}, a type that does not exist here", self.name)?;
        if self.is_newer {
            write!(f, " ({NEWER_SERVER})")?;
        }
        Ok(())
    }
}

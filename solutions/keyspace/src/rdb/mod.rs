//! RDB files: a data set at one moment, as bytes.
//!
//! The same format is Redis's file on disk (`dump.rdb`) and the payload of a full resynchronisation.
//! It begins with `REDIS` and four digits, then come opcodes: auxiliary fields, and for each database
//! its number, its size and its keys, each with its expiry (if any) in front of it; at the end a
//! checksum of everything before.
//!
//! [`save`] writes the forms that every version of Redis reads. [`Loader`] takes bytes as they arrive,
//! in pieces of any size, and never believes a length before the bytes are there: a file that claims
//! ten gigabytes takes no more memory than what was really received. So strings may be of any length, as in Redis.
//!
//! A value of a type that does not exist here (a stream, say) is an error that names its key. Libraries of functions
//! and the data of modules are passed over: [`Loader::passed_over`] names them, for the operator to be told.
//!
//! # Versions
//!
//! | format | written by | new in it |
//! |---|---|---|
//! | 10 | Redis 7.0 | listpacks in place of ziplists; libraries of functions |
//! | 11 | Redis 7.2, Valkey 7.2 and 8 | sets as listpacks |
//! | 12 | Redis 7.4 to 8.4 | hashes with fields that expire; the sizes of slots |
//! | 13, 14 | Redis 8.6, 8.8 | metadata of modules for a key; sparse arrays; more in streams |
//! | 80 | Valkey 9 | a signature of its own; its own hashes with fields that expire; slots in the middle of an import |
//!
//! No version is refused for its number: a file can be read if every value in it can. Types from 22 on mean one thing in
//! files of Redis and another in those of Valkey.
//!
//! # Differences from Redis
//! - Redis refuses every file and every `DUMP` payload of a version newer than its own.
//! - Strings are not compressed when they are written (Redis: those above 20 bytes, with LZF).

mod build;
mod crc64;
mod dump;
mod input;
mod listpack;
mod load;
mod lzf;
mod parts;
mod write;
mod ziplist;

use std::error::Error;
use std::fmt;

use core_types::{Offset, ReplId};

pub use crc64::{Crc64, crc64};
pub use dump::{BadDump, dump, is_newer, restore, seal, unseal};
pub use load::{Loader, Options, load};
pub use lzf::{BadLzf, decompress};
pub use write::save;
pub(crate) use write::{
    moment, write_element, write_end, write_entry, write_header, write_prefix, write_select,
};

/// The format that is written. Redis 5 to 7.0 write and read 9 or 10, later ones read all before.
const VERSION: u32 = 10;

/// From this one on the format is Valkey's, which goes its own way since version 9.
const VALKEYS: u32 = 80;

/// From this one on a checksum follows the end (Redis 2.6).
const WITH_CHECKSUM: u32 = 5;

/// What a file says about itself beside the data.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Aux {
    /// The version of the server that wrote it, such as `7.0.15`. Not written if empty.
    pub redis_ver: String,
    /// When it was written, in seconds since 1970.
    pub ctime: Option<u64>,
    /// The memory the server used at that moment, in bytes.
    pub used_mem: Option<u64>,
    /// The database the replication stream had selected, -1 if none yet. A replica that continues the
    /// stream from here must begin in it.
    pub repl_stream_db: Option<i64>,
    /// The replication id of the data set.
    pub repl_id: Option<ReplId>,
    /// The replication offset of the data set.
    pub repl_offset: Option<Offset>,
    /// It is the first part of an append-only file, and more parts follow it.
    pub aof_base: bool,
}

/// Opcodes: a byte that stands where a value's type could stand.
mod opcode {
    /// Data that a module keeps beside the key that follows (Redis since 8.6).
    pub(super) const KEY_META: u8 = 243;
    /// The same number in a file of Valkey: slots that were being imported when it was written.
    pub(super) const SLOT_IMPORT: u8 = 243;
    pub(super) const SLOT_INFO: u8 = 244;
    pub(super) const FUNCTION2: u8 = 245;
    pub(super) const FUNCTION_PRE_GA: u8 = 246;
    pub(super) const MODULE_AUX: u8 = 247;
    pub(super) const IDLE: u8 = 248;
    pub(super) const FREQ: u8 = 249;
    pub(super) const AUX: u8 = 250;
    pub(super) const RESIZE_DB: u8 = 251;
    pub(super) const EXPIRE_MILLIS: u8 = 252;
    pub(super) const EXPIRE_SECONDS: u8 = 253;
    pub(super) const SELECT_DB: u8 = 254;
    pub(super) const END: u8 = 255;
}

/// What a key is called beside which a module keeps data that must not be lost.
const WITH_META: &str = "value with metadata of a module";

/// Types of values.
mod kind {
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
    /// Redis also writes a hash like this after the last of its fields that would have expired is one that stays.
    pub(super) const HASH_LISTPACK_EX: u8 = 25;

    /// What a hash is called that has at least one field with an expiry.
    pub(super) const EXPIRING_HASH: &str = "hash with fields that expire";

    /// True for a type that can be loaded from a file of this version.
    pub(super) fn is_known(code: u8, version: u32) -> bool {
        if code == HASH_LISTPACK_EX {
            return version < super::VALKEYS;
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

    /// What a type is called in an error, by the version of its file; `None` for a byte that is no type at all.
    pub(super) fn name(code: u8, version: u32) -> Option<&'static str> {
        if version >= super::VALKEYS && code > 21 {
            return (code == 22).then_some(EXPIRING_HASH);
        }
        Some(match code {
            0 => "string",
            1 => "list",
            2 => "set",
            3 => "sorted set",
            4 => "hash",
            5 => "sorted set with binary scores",
            6 | 7 => "module value",
            9 => "zipmap",
            10 => "list ziplist",
            11 => "intset",
            12 => "zset ziplist",
            13 => "hash ziplist",
            14 => "quicklist",
            15 | 19 | 21 | 26 | 27 => "stream",
            16 => "hash listpack",
            17 => "zset listpack",
            18 => "quicklist of listpacks",
            20 => "set listpack",
            22..=25 => EXPIRING_HASH,
            28 => "sparse array",
            _ => return None,
        })
    }
}

/// Why a file cannot be loaded, and where.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RdbError {
    /// How many bytes lie before the piece that is wrong.
    pub position: u64,
    /// What is wrong with it.
    pub kind: RdbErrorKind,
}

/// What is wrong with a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RdbErrorKind {
    /// It does not begin with `REDIS` and four digits.
    Magic,
    /// A version that there never was.
    Version(u32),
    /// A byte that is neither an opcode nor a type.
    UnknownOpcode(u8),
    /// A key of a type that does not exist here.
    Unsupported {
        /// What it is.
        name: &'static str,
        /// The number of its database.
        db: usize,
        /// Its name.
        key: Vec<u8>,
    },
    /// Slots that were being imported when the file was written: some of their keys are still missing.
    HalfImported,
    /// A length where a string encoding was found, or an encoding that does not exist: its first byte.
    Length(u8),
    /// A string longer than is allowed: what was claimed and the limit, in bytes.
    TooLong(u64, u64),
    /// A compressed string that does not decompress.
    Compression(BadLzf),
    /// A value that does not hold together: of which type, and what is wrong.
    Value(&'static str, &'static str),
    /// A database beyond those the server has: its number, and how many there are.
    Database(u64, usize),
    /// A key that the same database holds already.
    DuplicateKey,
    /// An item of a module's data that does not exist.
    ModuleItem(u64),
    /// The checksum in the file, and that of its bytes.
    Checksum(u64, u64),
    /// It ends too early.
    Truncated,
    /// It goes on after its end.
    Trailing,
}

impl fmt::Display for RdbError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}, at byte {}", self.kind, self.position)
    }
}

impl fmt::Display for RdbErrorKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        use RdbErrorKind::*;
        match self {
            Magic => f.write_str("wrong signature, not an RDB file"),
            Version(version) => write!(f, "can't handle RDB format version {version}"),
            UnknownOpcode(code) => write!(f, "unknown RDB opcode or value type {code}"),
            Unsupported { name, db, key } => {
                let key = core_types::show_bytes(key);
                write!(f, "key \"{key}\" in database {db} is a {name}, a type that does not exist here")
            }
            HalfImported => f.write_str("slots whose migration was not complete when this was written"),
            Length(byte) => write!(f, "invalid length or string encoding 0x{byte:02x}"),
            TooLong(claimed, limit) => write!(f, "a string claims {claimed} bytes, the limit is {limit}"),
            Compression(why) => write!(f, "invalid compressed string: {why}"),
            // The words that Redis has in its log, where operators look for them.
            Value(name, why) => {
                let (first, rest) = name.split_at(1);
                write!(f, "{}{rest} integrity check failed: {why}", first.to_ascii_uppercase())
            }
            Database(db, databases) => write!(f, "database {db} of a server with {databases} databases"),
            DuplicateKey => f.write_str("duplicate key"),
            ModuleItem(code) => write!(f, "unknown item {code} in module data"),
            Checksum(stored, computed) => {
                write!(f, "RDB CRC error: expected {stored:016x}, found {computed:016x}")
            }
            Truncated => f.write_str("unexpected end of the RDB file"),
            Trailing => f.write_str("bytes after the end of the RDB file"),
        }
    }
}

impl Error for RdbError {}

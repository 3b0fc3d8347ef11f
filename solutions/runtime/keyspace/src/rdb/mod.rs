//! RDB files: point-in-time snapshots of a data set.
//!
//! Redis uses this format on disk (`dump.rdb`) and in a full resynchronisation. A file starts with `REDIS`
//! and four digits, followed by auxiliary fields. Each database then has its number, its size and its keys.
//! An expiry precedes its key. The file ends with a checksum.
//!
//! [`save`] writes only the plain encodings, which every Redis version supports. [`Loader`] accepts input in
//! pieces of any size, and allocates only for bytes that have arrived, not for declared lengths. So strings
//! may have any length, as in Redis.
//!
//! A value of an unsupported type, such as a stream, causes an error that names its key. Function libraries
//! are kept. The data of a module cause an error too, because the next save would replace the file without
//! them.
//!
//! # Versions
//!
//! | format | written by | new in it |
//! |---|---|---|
//! | 10 | Redis 7.0 | listpacks in place of ziplists; libraries of functions |
//! | 11 | Redis 7.2, Valkey 7.2 and 8 | sets as listpacks |
//! | 12 | Redis 7.4 to 8.4 | hashes with fields that expire; the sizes of slots |
//! | 13, 14 | Redis 8.6, 8.8 | metadata of modules for a key; sparse arrays; more in streams |
//! | 15 to 17 | Redis 8.10, 8.12 | hashes with templates; compressed bitmaps; set member expiries; `BLESS` |
//! | 80 | Valkey 9.0 | its own signature and hash field expiries; unfinished slot imports |
//! | 81 | Valkey 9.2 | path hashes; whole files in LZ4 or Zstd |
//!
//! A file of any version loads if all its values are supported. Type codes from 22 up have different meanings
//! in Redis and Valkey.
//!
//! In a format newer than ours, an unknown type or opcode is reported as "written by a newer server", so that
//! nobody discards a good file as corrupt. In a format newer than all in this table, so is an unknown
//! encoding.
//!
//! # Differences from Redis
//! - A master that has just started without data adds the auxiliary field `ha-started-empty` once it has
//!   refused a partial resynchronisation. Redis ignores the field.
//! - Redis refuses every file and every `DUMP` payload of a version newer than its own.
//! - Strings are not compressed when they are written (Redis: those above 20 bytes, with LZF).
//! - Function libraries are loaded without being compiled.
//! - A file is refused if it has a function library in the format of Redis 7.0's release candidates, which
//!   Redis 7.0 converts, or a module's optional metadata for a key, which Redis 8.6 drops.

mod collection;
mod crc64;
mod dump;
mod input;
mod kind;
mod listpack;
mod load;
mod lzf;
mod value_builder;
mod write;
mod ziplist;

use std::error::Error;
use std::fmt;

use core_types::{Offset, ReplId};

pub use crc64::{Crc64, crc64};
pub use dump::{BadDump, dump, dump_libraries, is_newer, restore, restore_libraries, seal};
pub use kind::MissingType;
pub use load::{Loader, Options, load};
pub use lzf::{BadLzf, decompress};
pub use write::save;
pub(crate) use write::{
    creation_time, write_element, write_end, write_entry, write_header, write_prefix, write_select,
};

/// The RDB version that we write. Redis 5 to 7.0 write version 9 or 10. Later releases read all older
/// versions.
const VERSION: u32 = 10;

/// The first version of Valkey's own format, which diverged from Redis's in Valkey 9.
const VALKEY_VERSION: u32 = 80;

/// The newest versions that Redis and Valkey are known to write.
const NEWEST_REDIS_VERSION: u32 = 17;
const NEWEST_VALKEY_VERSION: u32 = 81;

/// Marks an error that is due to the file's format, and not to damage.
const NEWER_SERVER: &str = "written by a newer server";

/// True for a version that may encode even the supported types in a way that we do not know.
fn is_unknown_version(version: u32) -> bool {
    let newest = if version < VALKEY_VERSION { NEWEST_REDIS_VERSION } else { NEWEST_VALKEY_VERSION };
    version > newest
}

/// The first version that ends with a checksum (Redis 2.6).
const FIRST_CHECKSUM_VERSION: u32 = 5;

/// The auxiliary fields of an RDB file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Aux {
    /// The version of the server that wrote the file, such as `7.0.15`. Omitted if empty.
    pub redis_ver: String,
    /// When the file was written, in Unix seconds.
    pub ctime: Option<u64>,
    /// The server's memory usage when the file was written, in bytes.
    pub used_mem: Option<u64>,
    /// The database that the replication stream had selected, or -1 for none. A replica that continues the
    /// stream must start in this database.
    pub repl_stream_db: Option<i64>,
    /// The replication ID of the data set.
    pub repl_id: Option<ReplId>,
    /// The replication offset of the data set.
    pub repl_offset: Option<Offset>,
    /// True if a master wrote the file soon after it had started without loading any data.
    pub started_empty: bool,
    /// True if the file is the base of an append-only file.
    pub aof_base: bool,
}

/// Opcodes appear in the same byte of the file as value types.
mod opcode {
    /// `BLESS` has protected the next key from eviction (Redis only).
    pub(super) const NO_EVICT: u8 = 241;
    /// Field names that several hashes share (Redis only).
    pub(super) const HASH_TEMPLATE: u8 = 242;
    /// Module metadata for the next key (since Redis 8.6).
    pub(super) const KEY_META: u8 = 243;
    /// Valkey uses the code of `KEY_META` for slots that were being imported when the file was written.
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

/// Why a file cannot be loaded, and where.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RdbError {
    /// The file offset of the invalid item.
    pub position: u64,
    /// The kind of error.
    pub kind: RdbErrorKind,
}

/// What is wrong with a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RdbErrorKind {
    /// The file does not begin with `REDIS` and four digits.
    Magic,
    /// An invalid version number.
    Version(u32),
    /// A byte that is neither an opcode nor a type, in a version of which we know every code.
    UnknownOpcode(u8),
    /// A key of an unsupported type.
    Unsupported {
        /// The type.
        missing: MissingType,
        /// The key's database.
        db: usize,
        /// The key.
        key: Vec<u8>,
    },
    /// Something other than a key that cannot be kept, and its description.
    UnsupportedPart(&'static str),
    /// A record of a newer format that cannot be kept and whose key is unknown, and its description.
    NewerPart(String),
    /// The whole file is compressed, with the codec that is named here.
    CompressedFile(&'static str),
    /// Slots that were being imported when the file was written: some of their keys are still missing.
    HalfImported,
    /// An invalid length or string encoding, with its first byte.
    Length(u8),
    /// A string exceeds the limit: its declared length and the limit, in bytes.
    TooLong(u64, u64),
    /// A compressed string that does not decompress.
    Compression(BadLzf),
    /// A corrupt value: its type, and the reason.
    Value(&'static str, &'static str),
    /// A database number is out of range: the number, and how many databases the server has.
    Database(u64, usize),
    /// A key appears twice in one database.
    DuplicateKey,
    /// A checksum mismatch: the stored and the computed value.
    Checksum(u64, u64),
    /// The file ends too early.
    Truncated,
    /// There are bytes after the end of the file.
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
            Unsupported { missing, db, key } => {
                let key = core_types::show_bytes(key);
                write!(f, "key \"{key}\" in database {db} is {missing}")
            }
            UnsupportedPart(what) => write!(f, "the snapshot holds {what}, which cannot be kept here"),
            NewerPart(what) => {
                write!(f, "the snapshot holds {what}, which cannot be kept here ({NEWER_SERVER})")
            }
            CompressedFile(codec) => {
                write!(
                    f,
                    "the snapshot is compressed with {codec}, which cannot be read here ({NEWER_SERVER})"
                )
            }
            HalfImported => f.write_str("slots whose migration was not complete when this was written"),
            Length(byte) => write!(f, "invalid length or string encoding 0x{byte:02x}"),
            TooLong(claimed, limit) => write!(f, "a string claims {claimed} bytes, the limit is {limit}"),
            Compression(reason) => write!(f, "invalid compressed string: {reason}"),
            // Use the wording of Redis's log, which operators search for.
            Value(name, reason) => {
                let (first, rest) = name.split_at(1);
                write!(f, "{}{rest} integrity check failed: {reason}", first.to_ascii_uppercase())
            }
            Database(db, databases) => write!(f, "database {db} of a server with {databases} databases"),
            DuplicateKey => f.write_str("duplicate key"),
            Checksum(stored, computed) => {
                write!(f, "RDB CRC error: expected {stored:016x}, found {computed:016x}")
            }
            Truncated => f.write_str("unexpected end of the RDB file"),
            Trailing => f.write_str("bytes after the end of the RDB file"),
        }
    }
}

impl Error for RdbError {}

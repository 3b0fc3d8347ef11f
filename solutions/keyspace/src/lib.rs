//! The data set of a node: keys, values, expiry and databases, the commands on them, and RDB files.
//!
//! Nothing here does any input or output or reads a clock. A command gets its arguments, the moment at
//! which it runs and a place for its reply in a [`Ctx`], and leaves in [`Effects`] what must be
//! propagated to replicas. [`COMMANDS`] is the list of them.
//!
//! Whoever runs commands also says what becomes of a key whose time is up
//! ([`ExpiredKey`](core_types::ExpiredKey)): a master deletes it and propagates a `DEL`, a
//! replica hides it from clients and leaves it to its master.
//!
//! # Differences from Redis
//! - The order of keys (`KEYS`, `SCAN`) follows from the commands alone: see [`Db`].
//! - The memory of large values is freed in small steps, whichever command deletes them: see [`Keyspace::free_some`]. There is
//!   no background thread.
//! - Patterns never take exponential time: see [`matches()`].
//! - A large sorted set is ordered by a treap, not by a skip list; `OBJECT ENCODING` says `skiplist` all
//!   the same.
//! - `SORT` leaves the sorted set it reads in its small form, and never refuses numbers because an earlier
//!   command met one that was out of range (Redis 7.0 does, by a stale `errno`).
//! - Ranges by member of a sorted set whose scores differ have no meaning, and another one here.

mod aof;
mod commands;
mod context;
mod db;
mod dense;
mod element;
mod errors;
mod events;
mod evict;
mod expiry;
mod extended;
mod glob;
mod hash;
mod intset;
mod keyspace;
mod leftovers;
mod list;
mod number;
/// Small sequences in one piece of memory.
pub mod packed;
pub mod rdb;
mod score;
mod set;
mod shared_bytes;
mod slots;
mod snapshot;
mod spec;
mod table;
mod undo;
mod usage;
mod value;
mod zset;

pub use context::{Ctx, Effects, TimeoutReply, Wait};
pub use db::Db;
pub use events::{Classes, Event};
pub use evict::Evict;
pub use expiry::Deleted;
pub use glob::matches;
pub use hash::{Fields, Hash};
pub use intset::IntSet;
pub use keyspace::{Compact, Keyspace};
pub use list::{End, List};
pub use number::parse_i64;
pub use packed::{Item, Packed};
pub use set::{Members, Set};
pub use shared_bytes::SharedBytes;
pub use slots::SlotOf;
pub use snapshot::Snapshot;
pub use spec::{CommandSpec, Flags, Keys, tips};
pub use table::{COMMANDS, Handler};
pub use undo::Undo;
pub use usage::Usage;
pub use value::{Digits, Entry, Str, Value, WrongType};
pub use zset::{Range, Tree, Zset};

//! Chapter 6: Distributing data.
//!
//! **The problem.** One master is limited to the memory of one machine, and executes commands on one core. A
//! larger data set needs several masters, and every client must find the master of each key, even after a
//! master has joined.
//!
//! **The idea.** A key's server is *computed*. The method decides how many keys move when the number of
//! servers changes: nearly all (modulo), about one server's share (consistent hashing), or exactly those that
//! an operator chooses (hash slots: each key maps to one of 16384 slots, and a table maps slots to servers).
//!
//! | exercise | kind               | file           | subject                          |
//! | -------- | ------------------ | -------------- | -------------------------------- |
//! | 6.3      | core               | `ring.rs`      | Ring lookup: the owner of a hash |
//! | 6.5      | core               | `hash_slot.rs` | Hash tags and the slot of a key  |
//! | 6.7      | core               | `client.rs`    | Pipelining across nodes          |
//! | 6.10     | design task        | `task.rs`      | Minimal key movement             |
//! | 6.2      | extra, recommended | `ring.rs`      | Consistent hashing: the ring     |
//! | 6.1      | extra              | `modulo.rs`    | Modulo distribution              |
//! | 6.4      | extra              | `hash_slot.rs` | CRC16 by hand                    |
//! | 6.6      | extra              | `bitmap.rs`    | The slot bitmap                  |
//! | 6.8      | extra              | `proxy.rs`     | Splitting multi-key commands     |
//! | 6.9      | extra              | `health.rs`    | Ejecting a failing server        |
//!
//! The other modules are given: [`commands`] (key positions), [`hash`] (hash functions), [`pool`] (a proxy's
//! server pool) and [`compare`] (the chapter's comparison table).
//!
//! # Differences from Twemproxy
//!
//! Keys are placed exactly as Twemproxy places them: `nutcracker` 0.5 with the same servers, hash and
//! distribution sends each key to the same server. What differs:
//!
//! - A command whose keys must share a server (`SUNIONSTORE`, `EVAL` with keys) is refused if they do not.
//!   Twemproxy sends it to the first key's server, which lacks the other keys.
//! - `MSETNX`, `RENAME`, `SORT` and others are forwarded if their keys share a server. Twemproxy supports
//!   fewer commands, and disconnects a client that sends any other. Here the client gets a [`Refusal`].
//! - Failures of an ejected server do not count ([`health`]). In Twemproxy they extend the ejection.
//! - A server's whole name is hashed. Twemproxy truncates the names of points to 272 characters.
//! - `-OOM`, `-LOADING` and `-BUSY` count as failures of a server, as in Twemproxy. `ha-proxy` forwards such
//!   a reply; Twemproxy closes its connection to the server.
//! - `ha-proxy` enforces `client_connections`, and accepts at most 10,000 clients in total. It disconnects a
//!   client whose incomplete command or unread replies exceed 1 GiB (the pool settings
//!   `client_query_buffer_limit` and `client_output_buffer_limit`, in bytes).
//! - `ha-proxy` stops reading from a client while 4,096 of its commands, or 4 MiB of them, wait for servers.
//!   Twemproxy reads on, so its memory grows, and a long pipeline can exceed the pool's `timeout`.
//! - `ha-proxy` refuses a file in which a pool or a server has a Unix socket as its address.
//! - `ha-proxy` has no statistics port and no counters. `INFO` on a pool's port lists the pool's servers, and
//!   shows which are ejected.
//! - If a server lacks the database of `redis_db`, `ha-proxy` fails its commands. Twemproxy silently uses
//!   database 0, as it also does on a server that requires a password. Check where your keys are before you
//!   replace it.

pub mod bitmap;
pub mod client;
pub mod commands;
pub mod compare;
pub mod hash;
pub mod hash_slot;
pub mod health;
pub mod modulo;
pub mod pool;
pub mod proxy;
pub mod ring;
#[allow(missing_docs, reason = "types of a design are its author's own")]
pub mod task;

pub use bitmap::{BITMAP_LEN, from_bitmap, ranges, to_bitmap};
pub use client::{Batch, batches, reorder_replies};
pub use commands::{CommandKeys, Join, Refusal, command_keys};
pub use hash::Hash;
pub use hash_slot::{BRACES, crc16_by_hand, hash_tag, key_slot};
pub use health::{Health, HealthSettings};
pub use modulo::modulo;
pub use pool::{Distribution, Pool};
pub use proxy::{Part, Route, join, route, split};
pub use ring::{POINTS_PER_SERVER, Point, Ring, Server};

//! Chapter 6: Distributing data.
//!
//! **The problem.** One master has the memory of one machine, and executes commands on one core. A larger data set
//! needs several masters. Then every client must know which of them has a key, also after another one has joined.
//!
//! **The idea.** The place of a key is *computed*. How it is computed decides what moves when the number of servers
//! changes: nearly everything (modulo), about a fair share (a ring), or exactly what an operator chooses (slots: the
//! key gives one of 16384 parts, and a small table says which server has each part).
//!
//! | file | what is decided there | exercise |
//! |---|---|---|
//! | [`modulo`] | a key's server by the remainder of its hash | 6.1 |
//! | [`ring`] | points on a circle, and who owns a hash | 6.2, 6.3 |
//! | [`hash_slot`] | a key's slot: CRC16 by hand, and which part of the key is hashed | 6.4, 6.5 |
//! | [`bitmap`] | a set of slots as 2048 bytes, and as ranges | 6.6 |
//! | [`client`] | a pipeline for several nodes, and its replies in order | 6.7 |
//! | [`proxy`] | one command for several servers, several replies for one client | 6.8 |
//! | [`health`] | when a proxy gives a server up, and when it tries that server again | 6.9 |
//!
//! Given are [`commands`] (where a command's keys are), [`hash`] (the hash functions that proxies offer), [`pool`]
//! (servers, distribution and health together: what a proxy asks for each key) and [`compare`] (the table of the
//! chapter).
//!
//! # Differences from Twemproxy
//!
//! Keys are placed exactly as Twemproxy places them: `nutcracker` 0.5 with the same servers, hash and distribution
//! sends each key to the same server. What differs:
//!
//! - A command that needs several keys together (`SUNIONSTORE`, `EVAL` with keys) is refused when they live on
//!   different servers. Twemproxy sends it to the first key's server, which then knows nothing of the others.
//! - `MSETNX`, `RENAME`, `SORT` and others are sent on if their keys share a server. Twemproxy knows fewer commands,
//!   and closes the connection of a client that sends another one. Here the client gets an error with the reason
//!   ([`Refusal`]).
//! - A command whose keys all live on one server is sent on whole, so that an `MSET` there stays atomic. Twemproxy
//!   divides every `MGET` and `MSET`.
//! - Failures of a server that is already ejected do not count ([`health`]). In Twemproxy they keep it out longer.
//! - All of a server's name is hashed. Twemproxy cuts the names of points at 272 characters.
//! - `-OOM`, `-LOADING` and `-BUSY` count as failures of a server, as in Twemproxy. `ha-proxy` passes such a
//!   reply on; Twemproxy closes its connection to the server.
//! - `ha-proxy` enforces `client_connections`, and takes at most 10,000 clients in all. It closes a client with
//!   more than 1 GiB of unfinished command or of unread replies (the pool settings `client_query_buffer_limit`
//!   and `client_output_buffer_limit`, in bytes).

// Bodies between `// <exercise N.M>` and `// </exercise>` are yours; the rest is given. This crate starts from
// generated code: `cargo workbook reset N.M` puts a body back.
//
// The last two lines of `Cargo.toml` turn off a few warnings, such as those about unused variables.
// While bodies are missing, what they will use looks unused or odd. Delete these two lines when you are done.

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

pub use bitmap::{WIRE_LEN, from_wire, ranges, to_wire};
pub use client::{Batch, batches, restore};
pub use commands::{Asks, Join, Refusal, asks};
pub use hash::Hash;
pub use hash_slot::{BRACES, crc16_by_hand, hash_tag, key_slot};
pub use health::{Health, HealthSettings};
pub use modulo::modulo;
pub use pool::{Distribution, Pool};
pub use proxy::{Part, Route, join, route, split};
pub use ring::{POINTS_PER_SERVER, Point, Ring, Server};

//! Tests of the keyspace through its public interface.
//!
//! Replies are compared with transcripts of a real Redis: see [`transcript`] and [`replay`]. The other
//! modules test what a transcript cannot show.

mod blocking;
mod collections;
mod dump;
mod events;
mod expiry;
mod function_libraries;
mod lists_and_hashes;
mod memory;
mod model;
mod packed;
mod propagation;
mod random_commands;
mod rdb;
mod rdb_newer;
mod rdb_sets;
mod replay;
mod slots;
mod snapshot;
mod support;
mod table;
mod transcript;
mod unordered_replies;

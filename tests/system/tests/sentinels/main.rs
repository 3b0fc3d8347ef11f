//! Sentinels of ours, beside those of Redis and in one quorum with them.

mod quorums;
mod sentinel_bad_input;
mod sentinel_client;
mod sentinel_commands;
mod sentinel_files;
mod sentinel_names;

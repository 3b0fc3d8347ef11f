//! The node as its driver sees it: bytes, time and files go in, effects come out. [`harness`] is that driver.

mod bus;
mod clients;
mod cluster;
mod data_age;
mod directions;
mod harness;
mod log_lines;
mod persistence;
mod replication;
mod resync;
mod role_changes;
mod sentinel;
mod sentinel_data;
mod sessions;
mod stored;
mod transcripts;
mod upkeep;
mod web_server;

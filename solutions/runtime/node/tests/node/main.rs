//! The node as its driver sees it: bytes, time and files go in, effects come out. [`harness`] is that driver.

mod background;
mod blocked_permissions;
mod bus;
mod clients;
mod cluster;
mod data_age;
mod dependencies;
mod harness;
mod http_peer;
mod idle_clients;
mod lints;
mod log_lines;
mod many_clients;
mod newer_configs;
mod newer_masters;
mod persistence;
mod released_files;
mod replication;
mod resync;
mod role_changes;
mod sentinel;
mod sentinel_data;
mod transactions_and_memory;
mod transcripts;

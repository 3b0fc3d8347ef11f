//! Replication, with our server and Redis on either side.

mod acknowledgements;
mod all_types;
mod bad_masters;
mod bad_replicas;
mod diagnostics;
mod divergence;
mod failover;
mod functions;
mod info;
mod many_replicas;
mod maxmemory;
mod partial_sync;
mod partition;
mod real_redis;
mod roles;
mod sentinel_fields;
mod stream;
mod sync_files;
mod trees;

//! A cluster node: its view of the other nodes, and the slots that it serves.
//!
//! The cluster is a state machine: [`Cluster`] is its state, and [`machine`] defines its inputs and outputs.
//! `node::cluster` executes the outputs.
//!
//! # Differences from Redis
//!
//! - `nodes.conf` is padded with spaces to whole disk blocks. A file of one block is overwritten in place, as
//!   Redis 7.0 does at any size; a larger one is written to a new file and renamed. It is synced whenever
//!   Redis syncs it, but in the background; see `node::cluster::nodes_conf`.
//! - An unknown flag in `nodes.conf` ends the process with an exit code; Redis aborts.

mod arguments;
mod bitmaps;
mod bus;
mod candidate;
mod election_retry;
mod health;
mod introspection;
mod machine;
pub(crate) mod manual_failover;
mod master_check;
mod member;
pub(crate) mod membership;
pub(crate) mod nodes_conf;
mod open_migrations;
mod replica_migration;
mod replicated_migrations;
mod slot_owners;
pub(crate) mod slots;
mod state;
mod view;
mod voter;

pub(crate) use arguments::{integer_at, known_at, text_at};
pub(crate) use introspection::preferred_name;
pub(crate) use machine::{Context, Data, LinkId, Output};
pub(crate) use member::{Flag, Flags, Link, Member};
pub(crate) use state::Cluster;
pub use view::{ClusterView, MemberView};

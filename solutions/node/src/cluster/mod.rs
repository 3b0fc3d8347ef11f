//! A node of a cluster: what it knows of the others, and which slots it serves.
//!
//! The cluster is a state machine: [`Cluster`] is its state, [`machine`] what goes in and out. The node around it carries out
//! what it asks for; see `node::cluster`.
//!
//! - `state`, `member`, `owners`: what is known. Nothing is decided there. `nodes_file`: the same as the text of `nodes.conf`.
//! - `bus`: what nodes say to one another.
//! - `health`: whether the cluster serves, in the eyes of this node. The decision is chapter 7's.
//! - `candidate`, `voter`, `manual`, `replica_migration`: which replica takes a master's place. The decisions are chapter 9's.
//! - `upstream`, `retry`, `open_migrations`: a replica's link and data, lost elections, and failovers during a slot
//!   migration. The decisions are the [safeguards](crate::layers::safeguards).
//! - `membership`, `slots`: what an operator changes; `show`: what an operator sees; `arguments`: how either is asked for; `view`: what
//!   the simulator sees.
//!
//! # Differences from Redis
//!
//! - `nodes.conf` is filled up with blanks to whole blocks of the disk. One block is written over in place, as Redis 7.0
//!   does with a file of any size; several are written beside the old file and take its name. It is forced to the disk
//!   when Redis does so, but while the node goes on; see `node::cluster::storage`.
//! - A `nodes.conf` with a flag that does not exist ends the process with an exit code; Redis aborts.

mod arguments;
mod bus;
mod candidate;
mod health;
mod machine;
pub(crate) mod manual;
mod member;
pub(crate) mod membership;
pub(crate) mod nodes_file;
mod open_migrations;
mod owners;
mod replica_migration;
mod retry;
mod show;
pub(crate) mod slots;
mod state;
mod upstream;
mod view;
mod voter;

pub(crate) use arguments::{Refusal, integer_at, known_at, text_at};
pub(crate) use machine::{Context, Data, LinkId, Output};
pub(crate) use member::{Flag, Flags, Link, Member};
pub(crate) use show::preferred_name;
pub(crate) use state::Cluster;
pub use view::{ClusterView, MemberView};

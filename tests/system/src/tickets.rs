//! Ticket sales under faults, for `ticket-server` and for a shard of a cluster.
//!
//! A [`Buyer`] sends `INCR tickets` to a [`Group`] of processes. [`sell`] keeps three of them buying while a
//! test injects one [`Fault`] after another, and records the tickets that they get.

mod buyer;
mod group;
mod sales;
mod servers;

pub use buyer::{Buyer, Sale};
pub use group::{Group, Shard};
pub use sales::{Fault, Sales, duplicates, sell};
pub use servers::{Launcher, Member, TicketServers};

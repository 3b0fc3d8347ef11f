//! The second stage: puts the lines of all logs in one order, and joins those that report the same thing.
//!
//! | module | job |
//! |---|---|
//! | `sources`, `clocks`, `order` | tell the logs apart, and merge their lines into one list of `steps` |
//! | `lives`, `context`, `requests`, `responses` | follow each process by itself |
//! | `identity` | find the log behind an ID or an address |
//! | `syncs`, `failovers`, `outages` | join the lines that report one of these |

mod clocks;
mod context;
mod failovers;
mod identity;
mod index;
mod lives;
mod order;
mod outages;
mod psync;
mod requests;
mod responses;
mod sources;
mod steps;
mod syncs;
mod timeline;

pub(crate) use failovers::Failover;
pub use identity::Node;
pub(crate) use index::around;
pub(crate) use order::TOGETHER;
pub(crate) use outages::{End, Outage, Subject};
pub(crate) use psync::Origin;
pub use steps::{LastRole, LogId, StepId};
pub(crate) use steps::{LifeId, MOMENT, RoleChange, Step};
pub(crate) use syncs::Sync;
pub(crate) use timeline::{Timeline, timeline};

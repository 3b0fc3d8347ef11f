//! Drills: chapter 10's schedules and settings, played with whole nodes.
//!
//! A [`Deployment`] says who is there and what stands in the files. [`Drill::set`] builds it and waits until everybody knows everybody;
//! [`Drill::play`] lets a [`Schedule`](::drill::Schedule) happen; [`Drill::calm_down`] repairs everything and waits until all agree
//! again. What became of it is asked afterwards: who is the master, what was typed and answered, which keys are still there. Times
//! count from the moment at which the drill begins.
//!
//! [`summary`] shortens a recorded run to what a person needs to see why it went as it went.

mod client;
pub mod cluster;
mod deployment;
mod drill;
pub mod stale;
mod timeline;

pub use client::{Exchange, ScriptedClient};
pub use deployment::{Deployment, Part};
pub use drill::{Drill, Write};
pub use timeline::summary;

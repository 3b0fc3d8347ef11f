//! Ports, child processes and a [`client`], for the drills, checks and tests that run real servers.
//!
//! Any number of these may run at once, because they all reserve their [`Ports`] in the same way. None leaves
//! a [`Process`] behind, even if it is killed.

pub mod client;
mod deadline;
pub mod open_files;
mod ports;
mod process;
pub mod release;
mod start_failure;
pub mod wait;

pub use deadline::Deadline;
pub use ports::{BUS_OFFSET, Ports, is_free};
pub use process::{Process, signal};
pub use start_failure::{why_not_started, why_script_did_not_run};

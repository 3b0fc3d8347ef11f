//! Ports and child processes for the system tests, lab 12's stages, Redis's suite and the book's sessions.
//!
//! Any number of these may run at once, because they all reserve their [`Ports`] in the same way. None leaves
//! a [`Process`] behind, even if it is killed.

mod deadline;
mod ports;
mod process;

pub use deadline::Deadline;
pub use ports::{BUS_OFFSET, Ports, is_free};
pub use process::{Process, signal};

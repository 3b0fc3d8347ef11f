//! Runs the terminal sessions of the pages.

pub(crate) mod compare;
mod guard;
mod identity;
mod ids;
mod links;
mod namespaces;
mod ports;
mod process;
mod programs;
mod run;
mod tally;

pub use programs::{Programs, on_path, real_servers};
pub(crate) use programs::{installed_releases, uses_library};
pub use run::{Edit, Outcome, Runner};
pub(crate) use tally::Cost;

//! A driver without sockets, files and a clock. A [`Process`] is one node on a [`Disk`], and a [`Network`] connects several.

mod disk;
mod network;
mod process;

pub(crate) use disk::{Disk, Operation};
pub(crate) use network::{Network, follow};
pub(crate) use process::{Process, START};

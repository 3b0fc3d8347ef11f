//! The framework for design tasks.
//!
//! A task has a group of *members*, which all run the code that you write. A member handles four events: it
//! starts, a message arrives, its alarm fires, or it gets a request from a client or an operator. Through
//! [`Io`] it can send a message, set its alarm, write to its disk, and report a decision. You define the
//! types of its state and its messages.
//!
//! ```
//! use core_types::Millis;
//! use design::{Id, Io, Member, one_leader::OneLeader};
//! use serde::{Deserialize, Serialize};
//!
//! struct Process {
//!     greeted: usize,
//! }
//!
//! #[derive(Debug, Serialize, Deserialize)]
//! struct Hello;
//!
//! impl Member for Process {
//!     type Task = OneLeader;
//!     type Message = Hello;
//!     type Disk = ();
//!
//!     fn start(_disk: Option<()>, io: &mut Io<Self>) -> Self {
//!         io.alarm(Millis(100));
//!         Process { greeted: 0 }
//!     }
//!
//!     fn message(&mut self, _from: Id, _hello: Hello, _io: &mut Io<Self>) {
//!         self.greeted += 1;
//!     }
//!
//!     fn alarm(&mut self, io: &mut Io<Self>) {
//!         io.others().for_each(|other| io.send(other, Hello));
//!     }
//! }
//! ```
//!
//! The usual faults of a data centre can occur. Messages may be delayed, lost, duplicated or reordered. A
//! member may pause, or crash, even in the middle of a call: then only the first few of its [`Io`] effects
//! happen. After a restart it has only what it wrote to its disk. Clocks differ.

mod actor;
mod io;
mod padding;

pub mod catch_up;
pub mod failure_detection;
pub mod failure_gossip;
pub mod live_migration;
pub mod lossless_failover;
pub mod minimal_movement;
pub mod one_leader;
#[doc(hidden)]
pub mod prints;
pub mod replica_sync;
pub mod thirty_replicas;

use std::fmt::Debug;

use serde::Serialize;
use serde::de::DeserializeOwned;

pub use actor::{Actor, Call, Effect, Launch, Place, launch};
pub use io::Io;

/// The number of a member of the group, counted from 0.
pub type Id = usize;

/// The request and report types of a task.
pub trait Task: 'static {
    /// What clients and operators ask of a member: a write, or a command.
    type Request: Debug + Clone;
    /// What a member reports. The task's promise is about these reports.
    type Report: Debug + Clone;
}

/// A member of the group, as you write it. All members run the same code.
pub trait Member: Sized + 'static {
    /// Which task this is for.
    type Task: Task;
    /// What members send to each other. The type needs `#[derive(Debug, Serialize, Deserialize)]`, and
    /// nothing else.
    type Message: Debug + Serialize + DeserializeOwned;
    /// What a member writes to its disk.
    type Disk: Debug + Serialize + DeserializeOwned;

    /// The member starts. `disk` is what it saved last before it crashed, or `None` if it has never saved
    /// anything.
    fn start(disk: Option<Self::Disk>, io: &mut Io<Self>) -> Self;

    /// A message arrives.
    fn message(&mut self, from: Id, message: Self::Message, io: &mut Io<Self>);

    /// The alarm set with [`Io::alarm`] fires.
    fn alarm(&mut self, io: &mut Io<Self>);

    /// A client or an operator asks for something. Only some tasks have requests.
    fn request(&mut self, request: <Self::Task as Task>::Request, io: &mut Io<Self>) {
        let _ = (request, io);
    }
}

//! The types of chapter 10: a [`Schedule`] lists timed faults, and [`Settings`] are configuration lines.
//!
//! They are plain data. The simulator runs a schedule against complete nodes, and checks the outcome.
//!
//! ```
//! use core_types::Millis;
//! use drill::{REST, Schedule, Settings, cut, mend_all, say};
//!
//! let schedule = Schedule::new()
//!     .at(Millis(1_000), cut(&["replica-2"], &[REST]))
//!     .at(Millis(2_000), say("client", "SET order:1 lamp"))
//!     .at(Millis(40_000), mend_all());
//! assert_eq!(schedule.len(), 3);
//!
//! let files = Settings::new().nodes("min-replicas-to-write 1").of("replica-2", "replica-priority 0");
//! assert_eq!(files.lines_of("replica-2").count(), 2);
//! ```

mod event;
mod limits;
mod map;
mod racks;
mod schedule;
mod settings;
mod survey;
mod ward;

pub use event::{
    Event, REST, Sort, cut, cut_one_way, fast, jump, kill, load, mend, mend_all, pause, restart, resume, say,
    slow,
};
pub use limits::Limits;
pub use map::{Map, Shard};
pub use racks::{Site, Spot};
pub use schedule::{Moment, Schedule};
pub use settings::{ConfigTarget, Settings};
pub use survey::{Move, Probe, Survey};
pub use ward::{NODE_TIMEOUT, StuckCluster, ward};

// Earlier names, kept for existing answers.
#[doc(hidden)]
pub use self::{ConfigTarget as Whose, StuckCluster as Sick};

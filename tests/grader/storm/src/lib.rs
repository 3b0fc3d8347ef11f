//! Judges design tasks in *storms*: simulated runs with random faults.
//!
//! A task is a [`World`], which defines the members, their requests, the faults and the promise. [`judge()`]
//! runs a design with hundreds of seeds, then in a few [targeted](FIRST_TARGETED) storms, and then in many
//! small ones whose faults are [aimed](AIMED) at the design's own calls. It awards three stars: *safe*
//! (nothing happened that must never happen), *live* (what must eventually happen did so by its deadline) and
//! *lean* (costs are low). Each requires the earlier ones. For the first missing star, it looks for the
//! failing run with the shortest verdict, or explains the cost. While *safe* or *live* is missing, that run
//! comes from the first [`Stage`] that the design fails.
//!
//! A learner can also write a storm, and run it as a [`test()`].
//!
//! This crate does not depend on a design's types, so a changed design compiles quickly; see `design::Actor`.

pub mod answers;
mod cost;
mod disruption;
mod host;
mod judge;
mod member_call;
mod needed;
mod partial_score;
mod prints;
mod queue;
mod random_faults;
mod rounds;
mod run;
mod runner;
mod script;
mod search;
mod shortest_failure;
mod shrink;
mod stages;
mod summary;
mod targeted;
pub mod tasks;
mod world;

pub use cost::{Evidence, Measured, Span};
pub use disruption::{Act, Disruption, Members, Timed};
pub use judge::{Figure, Judgement, Request, Shown, judge};
pub use member_call::is_member_running;
pub use partial_score::Progress;
pub use random_faults::DisruptionMix;
pub use rounds::DEFAULT_SEEDS;
pub use run::{End, Meter, Run, run};
pub use script::{Fault, Judged, Script, ScriptFor, report, test};
pub use search::{AIMED, Limits, Small};
pub use stages::{ALL_FAULTS, RedStage, Scenario, Stage};
pub use targeted::{FIRST_TARGETED, LONG};
pub use world::{Context, Line, Lost, Star, World};

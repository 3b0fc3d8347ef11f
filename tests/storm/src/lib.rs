//! The storm: what a design task is judged in.
//!
//! A task is a [`World`]: it says how many members there are, what they are asked, what may go wrong, and which promise
//! they must keep. [`judge`] runs a design with hundreds of seeds and gives three stars: *safe* (the promise never breaks), *live*
//! (after the storm all is well in time) and *lean* (it costs little). For the first star that is missing it looks for the shortest
//! story that shows why: fewer faults, shorter ones. After the random storms come a few [targeted](FIRST_TARGETED) ones.
//!
//! Nothing here knows the types of a design, so that a change of it compiles in a moment; see `design::Actor`.

pub mod answers;
mod disruption;
mod judge;
mod mix;
mod run;
mod shrink;
mod summary;
mod targeted;
pub mod tasks;
mod waste;
mod world;

pub use disruption::{Act, Disruption, Members, Timed};
pub use judge::{Figure, Judgement, Request, Shown, judge};
pub use mix::DisruptionMix;
pub use run::{End, Meter, Run, run};
pub use targeted::FIRST_TARGETED;
pub use world::{Context, Line, Lost, Star, World};

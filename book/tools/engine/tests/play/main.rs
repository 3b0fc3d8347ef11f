//! The engine as the page uses it: by requests and answers.
//!
//! - `stories`: what each scene is for, played, and the moments that must be told.
//! - `chaos`: readers who press everything. `PLAY_RUNS=200` plays so many of them in each scene.
//! - `experiments`: what needs no cluster.
//! - `memory`: a run that goes on is the run that was played at once.
//! - `wrong`: requests that cannot be played get one sentence.
//! - `page`: the engine that is checked in plays the same runs as this crate. It needs Node.js, and so it is ignored here:
//!   `cargo test --package play -- --ignored`.

mod ask;
mod chaos;
mod experiments;
mod memory;
mod page;
mod stories;
mod wrong;

//! Tests the engine through requests and answers, as the page uses it.
//!
//! - `stories`: each scene produces the moments that its chapter relies on.
//! - `chaos`: random actions in each scene, with more seeds if `HA_BOOK_ALL` is set.
//! - `demos`: the interactive questions that need no cluster.
//! - `cache`: a run that is played in parts equals one that is played at once.
//! - `offsets`: no replica is shown ahead of its master.
//! - `paste`: configuration files and command output become a deployment.
//! - `transfers`: the gauges of a full synchronisation agree with the master and with the wire.
//! - `bad_requests`: an invalid request gets a one-sentence error.
//! - `wasm`: the committed `engine.wasm` plays the same runs as this crate. It needs Node.js, so it runs only
//!   with `cargo test --package book-engine -- --ignored`.

mod bad_requests;
mod cache;
mod chaos;
mod demos;
mod offsets;
mod paste;
mod requests;
mod stories;
mod transfers;
mod wasm;

//! Tests the engine through requests and answers, as the page uses it.

mod bad_requests;
mod cache;
mod chaos;
mod demos;
mod offsets;
mod paste;
mod requests;
mod stories;
mod transfers;
mod typed_writes;
mod wasm;

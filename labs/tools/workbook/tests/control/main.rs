//! `scratch`, `start`, `cluster`, `drill` and the choice of ports, with real shells and processes.
//!
//! These tests use the book's own ports, so they take turns, and run only when asked. Build the programs with
//! `cargo build -p server`, or name their folder in `HA_BIN_DIR`. Then:
//! `cargo test --test control -- --ignored`.
#![cfg(target_os = "linux")]

mod advice;
mod build_ahead;
mod cluster;
mod copies;
mod deletion;
mod discovery;
mod drill;
mod installed_server;
mod log;
mod ports;
mod repairs;
mod restarts;
mod scratch;
mod sections;
mod seeded_advice;
mod start;
mod workbook;

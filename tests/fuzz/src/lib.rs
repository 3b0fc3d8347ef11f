//! Fuzz targets: any input must lead to a result or an error, never to a panic.
//!
//! Each module is one target, with a function `check` that takes any bytes and panics if a property is
//! violated:
//!
//! | target | input | additional property |
//! |---|---|---|
//! | [`commands`] | RESP from a client | a command survives a round trip |
//! | [`replies`] | RESP from a server | |
//! | [`rdb`] | a snapshot, at startup or from a master | loaded data survives saving and loading |
//! | [`aof`] | manifest, base and increments | a torn tail is truncated only once |
//! | [`mod@bus`] | packets of the cluster bus | a packet survives a round trip |
//! | [`mod@dump`] | a `RESTORE` payload | commands work on the value, and it survives a round trip |
//! | [`paste`] | text pasted into the sandbox | |
//! | [`mod@log`] | logs for `cluster log` | no control character is printed |
//! | [`kit_frame`] | RESP in lab 12 | a frame does not depend on the bytes after it |
//! | [`kit_snapshot`] | a snapshot in lab 12 | a truncated snapshot is refused |
//!
//! In all but `paste` and `log`, the result must not depend on how the input is split into chunks, and memory
//! must stay proportional to the bytes received, whatever lengths they declare ([`bounded`]). The fuzzer
//! detects hangs.
//!
//! # How to run them
//!
//! `cargo test -p fuzz` runs each file in `seeds/`, and mutations of it, through its target. It needs no
//! other tool. For coverage-guided fuzzing:
//!
//! ```console
//! $ cargo install cargo-fuzz
//! $ cd tests/fuzz
//! $ mkdir -p corpus/rdb
//! $ export FUZZ_TARGET=rdb
//! $ cargo fuzz run --fuzz-dir . -s none check corpus/rdb seeds/rdb -- -timeout=5 -max_total_time=600
//! ```
//!
//! `-s none` (no sanitizer) works on stable Rust, and the parsers have no unsafe code. Findings are written
//! to `artifacts/`, and `FUZZ_TARGET=rdb cargo run -p fuzz -- FILE` replays one. Add it to `seeds/` as a
//! regression test.
//!
//! `cargo run -p fuzz --example seeds` regenerates the seeds with a real `redis-server`. The seeds of `bus`
//! are packets captured by the tests of the crate `bus`, and those of `paste` are samples from the reader's
//! tests. Those of `kit_snapshot` are fixtures of the crate `kit`. Those of `log` are excerpts from real
//! servers' logs, some with added prefixes or actions of the reader. The rest are handwritten: unusual RESP,
//! and RDB encodings that Redis 7.0 does not write (`older-*`, `newer-*`, `opcodes.rdb`).
//!
//! A seed must be valid, with two exceptions. One named `refused-*` holds data that the node cannot keep, and
//! must be refused as such, not as corrupt. One named `finding-*` may be anything.

pub mod aof;
pub mod bus;
mod chunking;
pub mod commands;
pub mod dump;
pub mod kit_frame;
pub mod kit_snapshot;
pub mod log;
mod memory;
mod mutate;
pub mod paste;
pub mod rdb;
pub mod replies;

pub use chunking::{Chunking, in_all_chunkings};
pub use memory::bounded;
pub use mutate::mutate;

/// A target: its name, which is also that of its folder in `seeds/`, and its function.
pub type Target = (&'static str, fn(&[u8]));

/// Every target.
pub const TARGETS: [Target; 10] = [
    ("commands", commands::check),
    ("replies", replies::check),
    ("rdb", rdb::check),
    ("aof", aof::check),
    ("dump", dump::check),
    ("bus", bus::check),
    ("paste", paste::check),
    ("log", log::check),
    ("kit_frame", kit_frame::check),
    ("kit_snapshot", kit_snapshot::check),
];

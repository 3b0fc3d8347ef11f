//! Chapter 12: three whole programs, written from scratch. They are independent, so begin with any of them.
//!
//! **Your route.** One program is enough to pass the lab.
//! `cargo test -p lab-12` runs the tests, which are in `tests/lab-12/` at the root of the repository.
//!
//! | exercise | kind    | file          | subject          |
//! | -------- | ------- | ------------- | ---------------- |
//! | 12.1     | program | `replica.rs`  | A replica        |
//! | 12.2     | program | `sentinel.rs` | A sentinel       |
//! | 12.3     | program | `client.rs`   | A cluster client |
//!
//! The crate `kit` (`labs/given/kit`) has their arguments, a RESP connection and a reader for snapshots.

// Bodies between `// <exercise N.M>` and `// </exercise>` are yours; the rest is given. This crate starts
// from generated code: `cargo workbook reset N.M` puts a body back.
//
// The last two lines of `Cargo.toml` turn off a few warnings, such as those about unused variables.
// While bodies are missing, what they will use looks unused or odd. Delete these two lines when you are done.

// The client may use this crate. Naming it here keeps cargo from warning that it is unused.
use crc16 as _;

// Code that several programs share can go here. They import it from `lab_12`.

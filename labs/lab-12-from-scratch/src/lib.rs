//! Chapter 12: three whole programs, written from scratch. They are independent, so begin with any of them.
//!
//! | exercise | file | program |
//! |---|---|---|
//! | 12.1 | `replica.rs` | a read-only replica |
//! | 12.2 | `sentinel.rs` | a sentinel |
//! | 12.3 | `client.rs` | a client for Redis Cluster |
//!
//! The crate `kit` (`labs/given/kit`) has their arguments, a RESP connection and a reader for snapshots.

// Bodies between `// <exercise N.M>` and `// </exercise>` are yours; the rest is given. This crate starts
// from generated code: `cargo workbook reset N.M` puts a body back.
//
// The last two lines of `Cargo.toml` turn off a few warnings, such as those about unused variables.
// While bodies are missing, what they will use looks unused or odd. Delete these two lines when you are done.

// Code that several programs share can go here. They import it from `lab_12`.

//! Chapter 12: three whole programs, written from scratch. They are independent, so begin with any of them.
//!
//! | exercise | kind    | file          | subject          |
//! | -------- | ------- | ------------- | ---------------- |
//! | 12.1     | program | `replica.rs`  | A replica        |
//! | 12.2     | program | `sentinel.rs` | A sentinel       |
//! | 12.3     | program | `client.rs`   | A cluster client |
//!
//! The crate `kit` (`labs/given/kit`) has their arguments, a RESP connection and a reader for snapshots.

// The client may use this crate. Naming it here keeps cargo from warning that it is unused.
use crc16 as _;

// Code that several programs share can go here. They import it from `solution_12`.

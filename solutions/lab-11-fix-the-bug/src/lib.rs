//! Chapter 11: four bugs of Redis 7.0.
//!
//! This lab has no `todo!`. Each body starts as working code that decides as Redis 7.0 does. Read the bug
//! report in the book, and the failing run: `cargo test -p solution-11 -- 11.1`. Then find the cause, and fix
//! it. Any code that keeps the promises at the top of its file passes.
//!
//! Afterwards, `cargo workbook riddle 9` starts running nodes with a bug, and gives you no report.
//!
//! | exercise | kind  | file           | subject                         |
//! | -------- | ----- | -------------- | ------------------------------- |
//! | 11.1     | core  | `candidate.rs` | Keys lost in a failover         |
//! | 11.2     | core  | `voter.rs`     | Three manual failovers in a row |
//! | 11.3     | core  | `address.rs`   | A master with an empty disk     |
//! | 11.4     | extra | `role.rs`      | A master listed as a replica    |

pub mod address;
pub mod candidate;
pub mod role;
pub mod voter;

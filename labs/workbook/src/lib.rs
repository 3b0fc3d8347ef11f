//! The part of `cargo workbook` that reads other people's files. It is a library, so that it can be fuzzed.

pub mod log;

//! The JSON that the score harness, `cargo workbook` and the book exchange, with one type for each file.
//!
//! Every lab's test depends on this crate, so it needs nothing that a lab does not build anyway.

pub mod catalog;
pub mod report;
pub mod run;

/// A released file has its keys in alphabetical order, as a `Value` keeps them.
fn sorted(file: &impl serde::Serialize) -> serde_json::Value {
    serde_json::to_value(file).expect("strings and numbers always become JSON")
}

//! The last stage: turns steps and conclusions into text. Nothing here decides what is true.
//!
//! Each step gets one of the `phrases`, which become `rows` and then a `table`. Each conclusion gets one of
//! the `sentences`, and the `report` puts them under one of the `titles`.

mod phrases;
mod report;
mod rows;
mod sentences;
mod table;
mod text;
mod titles;

pub use report::Layout;
pub(crate) use report::{original_lines, report};
pub(crate) use rows::changes;
pub use rows::{Change, Seen};
#[cfg(test)]
pub(crate) use titles::ENTRIES;

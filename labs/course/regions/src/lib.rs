//! The marked regions of a lab's sources, and copies of the sources in which other bodies stand in them.
//!
//! `cargo workbook` and the build script of `switch` share this crate.

pub mod code;
pub mod copy;
pub mod files;
pub mod mistakes;
pub mod region;
pub mod seals;

//! `cargo book`: builds and serves the book.
//!
//! [`pages`] runs mdBook with our preprocessor, and [`serve`] serves the pages and rebuilds them on changes.
//! The checks are in `book/tools/check`, and other languages are in `book/tools/translation`.

pub mod cli;
pub mod logs;
pub mod offline;
pub mod pages;
pub mod preprocessor;
mod replace_pages;
pub mod serve;

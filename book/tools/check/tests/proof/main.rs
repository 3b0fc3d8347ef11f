//! The checks of the book, and its pages in a browser. Without Chromium the tests that need it say so and pass, unless it is demanded.
//!
//! - On a `small_book` with one mistake: `check`, `sessions` and `look` find it.
//! - On the real book, in a `reader`'s browser: `scenes`, `answers`, `promises`, `quiz`, `recorded` and `translated`.
//!   Of what is the same code for all pages they try examples; with `HA_BOOK_ALL=1` they try everything.
//! - `shells`: each command of the book arrives in each shell.

mod answers;
mod check;
mod look;
mod promises;
mod quiz;
mod reader;
mod recorded;
mod scenes;
mod sessions;
#[cfg(unix)]
mod shells;
mod small_book;
mod translated;

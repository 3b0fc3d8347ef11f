//! The book's mdBook preprocessor. It has few dependencies and contains no node, because `mdbook serve book`
//! has to build it before the first page.
//!
//! - [`expand`] expands the directives of a chapter, and [`preprocess`](mod@preprocess) is mdBook's entry
//!   point.
//! - [`markdown`] splits a chapter into prose and fenced blocks.
//! - [`mistakes`] lists the common mistakes, [`defaults`] the default configuration, and [`differences`] the
//!   differences from Redis.
//! - [`symptoms`] renders the troubleshooting page, and the symptom tables of the chapters.
//! - [`outline`] is an outline of all pages, from which [`syllabus`] makes its links and [`time_estimates`]
//!   computes reading times. [`catalog`] lists the exercises.
//! - [`figure`], [`transcript`], [`plot`] and [`mod@table`] render the recordings in [`data`].
//! - [`scene`] renders `play` blocks. The player itself is in `book/src/play`.
//! - `contract` lists an exercise's signatures and doc comments, and `comments` translates Rust comments.
//! - `promises` renders a chapter's table of promises and its riddle.
//! - `names` renders the glossary's other names, which the search also reads.
//! - `quiz` inserts the questions into the chapters, and renders their overview.
//! - [`language`] translates the text of all these modules.
//! - `terminal` renders the terminal blocks that [`session`] parses.

pub mod catalog;
mod comments;
mod contract;
pub mod data;
pub mod defaults;
pub mod demo;
pub mod differences;
pub mod expand;
pub mod failed_run;
pub mod figure;
mod include;
mod interactive;
pub mod language;
pub mod mistakes;
mod names;
pub mod outline;
pub mod plot;
mod preprocess;
mod preview;
pub mod problem;
mod promises;
mod quiz;
pub mod scene;
pub mod syllabus;
pub mod symptoms;
pub mod table;
mod terminal;
pub mod time_estimates;
pub mod transcript;
pub mod workspace;

pub use preprocess::{Document, NAME, preprocess};
pub use sessions::{self as session, markdown};

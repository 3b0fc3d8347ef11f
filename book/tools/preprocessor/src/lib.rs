//! Chapters as written, made into what mdBook renders. It depends on no node and on little else: this is the program that
//! `mdbook serve book` has to build before the first page.
//!
//! - [`expand`] carries out the directives of a chapter; [`preprocess`](mod@preprocess) is what mdBook calls.
//! - [`markdown`] takes a chapter apart into prose and fenced blocks.
//! - [`mistakes`] lists what the chapters correct, [`defaults`] what a parameter is without being set, [`differences`] collects
//!   what the modules say they do in another way than Redis.
//! - [`contents`] knows what there is on each page; by it [`syllabus`] leads to where a promise is kept, and [`times`] tells
//!   how long a chapter takes. [`catalog`] are the exercises.
//! - [`figure`], [`plot`] and [`mod@table`] draw what was recorded as [`data`].
//! - [`scene`] puts what the reader can play into a chapter; the player itself is in `book/src/play`.
//! - `promises` makes the table of a chapter's promises, and its riddle.
//! - `quiz` puts the questions into the chapters, and makes their overview.
//! - [`language`] is what all of them ask for their words.
//! - [`session`] reads the terminal sessions; `proof` runs them.

pub mod catalog;
pub mod contents;
pub mod data;
pub mod defaults;
pub mod differences;
pub mod expand;
pub mod experiment;
pub mod figure;
mod include;
pub mod language;
pub mod markdown;
pub mod mistakes;
mod playable;
pub mod plot;
mod preprocess;
pub mod problem;
mod promises;
mod quiz;
pub mod scene;
pub mod session;
pub mod syllabus;
pub mod table;
pub mod times;
pub mod workspace;

pub use preprocess::{NAME, Workbook, preprocess};

//! The book press: builds the book and serves it.
//!
//! [`pages`] runs mdBook around the preprocessor of `chapters`, [`serve`] shows the book while it is written. What shows that
//! the book is true is in `proof`, and its other languages are in `translation`.

pub mod cli;
pub mod logs;
pub mod offline;
pub mod pages;
mod replace;
pub mod serve;

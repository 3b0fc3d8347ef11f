//! Shows that the book is true: every listing, figure, transcript, number and terminal session comes from a run of today.
//!
//! - [`recordings`] are the runs behind figures and transcripts, and [`defaults`] what the node says of its parameters.
//! - [`session`] runs the terminal sessions of the pages.
//! - [`check`] finds what is wrong, also what mdBook lets pass; [`look`] opens every page in a real browser.

pub mod check;
pub mod defaults;
pub mod look;
pub mod only;
pub mod recordings;
pub mod session;

use std::path::{Path, PathBuf};

/// The files below `folder` that match a pattern such as `*/exercises/*.toml`, in order.
pub fn files(folder: &Path, pattern: &str) -> Vec<PathBuf> {
    let folder = glob::Pattern::escape(&folder.to_string_lossy());
    glob::glob(&format!("{folder}/{pattern}")).expect("a valid pattern").flatten().collect()
}

/// Whether `HA_BOOK_ALL` is set. Without it, a browser gets only examples of what is the same code for all pages.
pub fn is_all_wanted() -> bool {
    std::env::var_os("HA_BOOK_ALL").is_some()
}

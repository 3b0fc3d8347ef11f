//! Tests the book's checks, and its pages in a browser. Without Chromium the browser tests are skipped,
//! unless `HA_REQUIRE_CHROMIUM` is set.
//!
//! `check`, `sessions` and `look` test that a deliberate error in a `small_book` is found. Tests in a browser
//! use a few sample pages of the real book, or every page with `HA_BOOK_ALL=1`.

mod browser;
mod check;
mod controls;
mod deployment;
mod evening;
mod experiments;
mod failed_run;
mod fixes;
#[cfg(unix)]
mod follow;
mod logs;
mod look;
mod position;
mod preview;
mod promises;
mod quiz;
mod scene_answers;
mod scene_causes;
mod scene_keys;
mod scene_results;
mod scene_traffic;
mod scenes;
mod sessions;
#[cfg(unix)]
mod shells;
mod small_book;
mod theme;
mod translated;

//! Tests the book's checks, and its pages in a browser. Without Chromium the browser tests are skipped,
//! unless `HA_REQUIRE_CHROMIUM` is set.
//!
//! - `check`, `sessions` and `look` test that a deliberate error in a `small_book` is found.
//! - `scenes`, `scene_answers`, `deployment`, `theme`, `preview`, `promises`, `quiz`, `failed_run` and
//!   `translated` use the real book in a browser (`browser`). Shared code is tested on a few sample pages, or
//!   on every page with `HA_BOOK_ALL=1`.
//! - `scene_keys`: the squares in a scene's nodes are the keys that those nodes have.
//! - `scene_traffic`: a dot reaches only a host that has received its message.
//! - `scene_causes`: scenes draw the backlog, the output buffer and the holders of a lock.
//! - `follow`: the Copy buttons give the text that `cargo book follow` pastes, and that check can fail.
//! - `logs`: the log lines in pages and recordings are Redis's.
//! - `shells`: bash, zsh and fish parse each command of the book alike.

mod browser;
mod check;
mod deployment;
mod failed_run;
mod fixes;
#[cfg(unix)]
mod follow;
mod logs;
mod look;
mod preview;
mod promises;
mod quiz;
mod scene_answers;
mod scene_causes;
mod scene_keys;
mod scene_traffic;
mod scenes;
mod sessions;
#[cfg(unix)]
mod shells;
mod small_book;
mod theme;
mod translated;

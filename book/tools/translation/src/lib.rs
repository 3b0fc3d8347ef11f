//! Translates the book with gettext. Each language has one file, such as `book/po/zh-CN.po`.
//!
//! A *message* is an English text that a reader sees: a paragraph, a caption, a button. The text is its own
//! key, so a changed text is shown in English until it is translated again.
//!
//! - `translator` implements the preprocessor's `Language`. It also records each lookup, so `messages` finds
//!   all messages by expanding the book once.
//! - `markdown` finds the messages of a page, `recordings` those of figures, `experiments` those of the
//!   promises' experiments, and `scripts` those of the page's scripts. `template` recognises sentences that
//!   contain values.
//! - [`build`] writes the pages of all languages, [`update`] updates a `.po` file, and [`check()`] checks its
//!   translations.

mod catalog;
mod check;
mod experiments;
mod markdown;
mod messages;
mod recordings;
mod scripts;
mod site;
mod template;
mod translator;

pub use catalog::update;
pub use check::{Checked, check};
pub use scripts::Elsewhere;
pub use site::build;

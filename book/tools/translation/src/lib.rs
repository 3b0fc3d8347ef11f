//! The book in other languages, by gettext: one file for each, `book/po/zh-CN.po`.
//!
//! A *message* is an English text that a reader meets: a paragraph, a caption, a button. It is its own key, so a text that
//! changes loses its translation, and is shown in English until somebody translates it again.
//!
//! - `translator` is the language that the preprocessor asks for its words. It also notes the questions, and so `messages` finds
//!   all that there is to translate by making the book once.
//! - `markdown` finds the messages of a page, `recordings` those of figures, `forks` those of the promises' experiments, and
//!   `scripts` those that a page needs while it runs. `template` recognises sentences that have values in them.
//! - [`build`] writes the pages of all languages, [`update`] brings a file up to date, and [`check`] reads its translations.

mod catalog;
mod check;
mod forks;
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

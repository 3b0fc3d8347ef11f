//! The runs behind the book's transcripts and figures, and the numbers behind its plots and tables.
//!
//! Most runs are scripts in `book/runs`. A recording that measures something, or calls a
//! chapter's code directly, is a function in the chapter's module. `cargo book record` writes each one to
//! `book/src/traces/NAME.json`, for `{{#transcript}}`, `{{#figure}}`, `{{#plot}}` or `{{#table}}`.
//! `cargo book check` records them again, and fails if a page would change.
//!
//! A run takes its time and its seed from the simulator, so that it is the same on every machine.

mod ch00;
mod ch02;
mod ch03;
mod ch04;
mod ch05;
mod ch06;
mod ch07;
mod ch08;
mod ch09;
mod ch10;
mod play_blocks;
mod script;

use anyhow::Result;

use book_preprocessor::data::Recording;

use crate::selection::Selection;
use script::Scripts;

type Recorded = Vec<(&'static str, Recording)>;

type Record = fn(&Scripts) -> Result<Recorded>;

/// Each chapter's function for unscripted recordings. Their names start with the chapter's prefix.
const CHAPTERS: [(&str, Record); 12] = [
    ("ch00", |_| Ok(ch00::all().into_iter().map(|(name, trace)| (name, trace.into())).collect())),
    ("ch01", |_| Ok(Vec::new())),
    ("ch02", |_| Ok(ch02::all())),
    ("ch03", |_| Ok(ch03::all())),
    ("ch04", ch04::all),
    ("ch05", |_| ch05::all()),
    ("ch06", |_| Ok(ch06::all())),
    ("ch07", ch07::all),
    ("ch08", |_| Ok(ch08::all())),
    ("ch09", ch09::all),
    ("ch10", ch10::all),
    ("application", |_| Ok(Vec::new())),
];

/// Makes the selected recordings. Our extra safeguards are off, so that the nodes behave like Redis.
pub fn all(only: &Selection) -> Recorded {
    let _as_redis = switch::as_redis().enter();
    let mut all = Vec::new();
    for (chapter, record) in CHAPTERS.into_iter().filter(|(chapter, _)| only.may_match_in(chapter)) {
        let recorded = Scripts::of(chapter)
            .and_then(|scripts| Ok([scripts.record(only)?, scripts.with_views(record(&scripts)?)?]));
        all.extend(recorded.unwrap_or_else(|error| panic!("{chapter}: {error:#}")).into_iter().flatten());
    }
    all.retain(|(name, _)| only.matches(name));
    all.extend(play_blocks::all(only));
    all
}

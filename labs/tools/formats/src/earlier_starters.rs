//! The design starters of earlier releases, which still count as untouched.
//!
//! `cargo workbook update` replaces a region only if not a byte of it has changed. So a learner who has added
//! a comment to a starter, or has formatted it, keeps the earlier code. When the code of a design starter
//! changes, add its previous region here.

use crate::scanner::normalised;

/// The code between the markers of each starter.
pub const ALL: &[&str] = &[
    include_str!("earlier_starters/1.10.txt"),
    include_str!("earlier_starters/2.10.txt"),
    include_str!("earlier_starters/3.9.txt"),
    include_str!("earlier_starters/4.10.txt"),
    include_str!("earlier_starters/5.9.txt"),
    include_str!("earlier_starters/6.10.txt"),
    include_str!("earlier_starters/7.10.txt"),
    include_str!("earlier_starters/8.11.txt"),
    include_str!("earlier_starters/9.11.txt"),
];

/// Whether the [`normalised`] code of a region is that of an earlier starter.
pub fn contains(code: &str) -> bool {
    ALL.iter().any(|starter| normalised(starter) == code)
}

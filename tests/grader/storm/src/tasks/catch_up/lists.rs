//! Describes lists of writes for a verdict.

use design::catch_up::Write;

/// A longer list is described by its length.
const MAX_SHOWN: usize = 8;

/// The writes of a short list, or the length of a long one.
pub(super) fn show_writes(list: &[Write]) -> String {
    match list.len() {
        0 => "nothing".into(),
        1..=MAX_SHOWN => list.iter().map(|write| format!("{write:?}")).collect::<Vec<_>>().join(" "),
        length => format!("{length} writes"),
    }
}

/// Describes `list`. Unless both lists are short enough to be shown, it adds how `list` differs from `other`,
/// which the verdict calls `name`.
pub(super) fn compare(list: &[Write], other: &[Write], name: &str) -> String {
    let shown = show_writes(list);
    if list.is_empty() || list.len().max(other.len()) <= MAX_SHOWN {
        return shown;
    }

    let common = list.iter().zip(other).take_while(|(ours, theirs)| ours == theirs).count();
    let difference = match (list.get(common), other.get(common)) {
        (Some(ours), Some(theirs)) => format!("write {} is {ours:?}, but {theirs:?} in {name}", common + 1),
        (Some(_), None) => format!("{name} and {} more", list.len() - common),
        (None, Some(_)) => format!("{name} without the last {}", other.len() - common),
        (None, None) => format!("the same as {name}"),
    };
    format!("{shown} ({difference})")
}

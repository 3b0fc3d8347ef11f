//! A family proves something only if it catches nodes that are wrong.

use core_types::Broken;
use sim::{Trace, family};
use switch::Mistakes;

/// Searches for a seed with which hosts that make these `mistakes` break one of `rules`, and plays that seed once more.
/// `play` returns its number of steps.
pub(crate) fn caught(
    mistakes: &[&str],
    seeds: u64,
    rules: &[&str],
    play: impl Fn(u64, Option<&mut Trace>) -> Result<u64, Broken> + Sync,
) {
    let set = Mistakes::named(mistakes).expect("known wrong answers");
    let run = |seed: u64, trace: Option<&mut Trace>| set.during(|| play(seed, trace));
    let failure = family::search("known-bad nodes", 0, seeds, run).expect_err("such a node must be caught");
    println!("{mistakes:?}: seed {}, {}", failure.seed, failure.broken);
    assert!(rules.contains(&failure.broken.rule.as_str()), "{failure}");
    assert_eq!(run(failure.seed, None), Err(failure.broken.clone()), "the seed plays the same run again");
    let text = failure.to_string();
    assert!(text.starts_with(&format!("seed {} breaks a rule", failure.seed)), "{text}");
    assert!(failure.trace.lines().len() > 10, "{text}");
}

//! Chooses the combinations of traits with which a session runs.
//!
//! A procedure has thousands of combinations, but most faults need only two traits to meet. A few dozen runs
//! are enough to cover every pair.

use std::collections::BTreeSet;

use super::session_library::{Session, SessionLibrary};
use book_preprocessor::problem::Problem;
use book_preprocessor::session::Action;

/// Combinations of one trait from each list, in which every two traits of different lists meet. The first
/// combination has the first trait of each list.
pub(super) fn pairwise<'a>(lists: &[&'a [String]]) -> Vec<Vec<&'a str>> {
    let traits =
        || lists.iter().enumerate().flat_map(|(list, names)| (0..names.len()).map(move |at| (list, at)));
    // Each trait is also paired with itself, so that a single list is covered too.
    let pairs = traits().flat_map(|a| traits().filter(move |b| a.0 < b.0 || a == *b).map(move |b| [a, b]));
    let mut missing: BTreeSet<[(usize, usize); 2]> = pairs.collect();
    let (mut combinations, mut chosen) = (Vec::new(), vec![0; lists.len()]);
    loop {
        missing.retain(|pair| pair.iter().any(|&(list, at)| chosen[list] != at));
        combinations.push(lists.iter().zip(&chosen).map(|(names, &at)| names[at].as_str()).collect());
        // Begin with a pair from the longest lists, because these decide the number of combinations.
        let hardest = missing.iter().max_by_key(|[a, b]| lists[a.0].len() * lists[b.0].len());
        let Some(&pair) = hardest else { return combinations };
        let mut picked = BTreeSet::from(pair);
        for list in (0..lists.len()).filter(|&list| list != pair[0].0 && list != pair[1].0) {
            let new_pairs = |new: &(usize, usize)| {
                picked.iter().filter(|&old| missing.contains(&[*old.min(new), *old.max(new)])).count()
            };
            // Rotating the order varies the choice among equally good traits.
            let count = lists[list].len();
            let best = (0..count).map(|at| (list, (at + combinations.len()) % count)).max_by_key(new_pairs);
            picked.extend(best);
        }
        chosen = picked.into_iter().map(|(_, at)| at).collect();
    }
}

/// Reports each condition on a trait that no run has, because a misspelt name would skip a step in silence.
pub(super) fn check(library: &SessionLibrary) -> Vec<Problem> {
    let known: BTreeSet<&String> = library.sessions().flat_map(Session::trait_lists).flatten().collect();
    let mut problems = Vec::new();
    for session in library.sessions() {
        for step in session.blocks.iter().flat_map(|block| &block.steps) {
            let mut action = &step.action;
            while let Action::If { traits, then, .. } = action {
                let problem =
                    |name| Problem::new(&session.file, step.line, format!("no run has the trait `{name}`"));
                problems.extend(traits.iter().filter(|name| !known.contains(name)).map(problem));
                action = then;
            }
        }
    }
    problems
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn few_combinations_cover_every_pair() {
        for (sizes, limit) in
            [(&[][..], 1), (&[3], 3), (&[1, 1], 1), (&[2; 8], 10), (&[2, 7, 2, 1, 4, 2, 3], 32)]
        {
            let names = |(list, &size)| (0..size).map(|at| format!("{list}.{at}")).collect();
            let lists: Vec<Vec<String>> = sizes.iter().enumerate().map(names).collect();
            let combinations = pairwise(&lists.iter().map(Vec::as_slice).collect::<Vec<_>>());
            assert!((1..=limit).contains(&combinations.len()), "{sizes:?}: {}", combinations.len());
            assert!(combinations[0].iter().all(|name| name.ends_with(".0")));
            let all = lists.concat();
            for (a, b) in all.iter().flat_map(|a| all.iter().map(move |b| (a.as_str(), b.as_str()))) {
                let meet = combinations.iter().any(|one| one.contains(&a) && one.contains(&b));
                assert_eq!(meet, a == b || a[..1] != b[..1], "{a} and {b}");
            }
        }
    }
}

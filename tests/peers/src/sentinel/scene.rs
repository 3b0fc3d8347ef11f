//! Plays the scenes of a stage, and repeats them if a slow machine may have decided the result.
//!
//! A scene starts its own program and peers, and tests one situation. Some rules depend on timers: a program
//! that was stalled is right to consider the best replica down, and to promote another. A stall can also hide
//! a mistake. So a scene reports such a doubt, and its result then counts only if it recurs.

use std::sync::atomic::{AtomicBool, Ordering};

use crate::{Part, Result, Run};

/// How often a doubtful result must occur. Blaming a correct program is the worse error.
const PASSES: usize = 2;
const FAILURES: usize = 3;
const MAX_TRIES: usize = 8;
const MAX_STRETCH: u32 = 3;

pub(super) struct Scene<'a> {
    pub run: &'a Run,
    /// The factor for a timer that must exceed a few rounds of messages. It grows when the stage is
    /// repeated, because each round takes longer on a slow machine.
    pub stretch: u32,
    is_in_doubt: &'a AtomicBool,
}

impl Scene<'_> {
    pub(super) fn doubt(&self) {
        self.is_in_doubt.store(true, Ordering::SeqCst);
    }
}

/// The verdict is that of the first scene in the list that fails.
pub(super) fn play_all(run: &Run, scenes: &[fn(&Scene) -> Result]) -> Result {
    let mut results = Vec::new();
    loop {
        let is_in_doubt = &AtomicBool::new(false);
        let stretch = (results.len() as u32 + 1).min(MAX_STRETCH);
        let parts = Vec::from_iter(
            scenes.iter().map(|play| move |run: &Run| play(&Scene { run, stretch, is_in_doubt })),
        );
        let result = run.play_parts(&Vec::from_iter(parts.iter().map(|part| part as Part)));
        results.push(result.clone());
        let occurrences = results.iter().filter(|earlier| **earlier == result).count();
        let needed = if result.is_ok() { PASSES } else { FAILURES };
        if !is_in_doubt.load(Ordering::SeqCst) || occurrences == needed || results.len() == MAX_TRIES {
            return result;
        }
    }
}

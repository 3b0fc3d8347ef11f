//! Tests the stages of a task: correct designs pass all of them, and each worked design one more than the
//! last.

use design::Launch;

use super::{replayed, verdict};
use crate::judge::with_runner;
use crate::{ALL_FAULTS, DEFAULT_SEEDS, End, Request, World, judge};

/// How many sets of seeds a design must pass, so that it does not pass the score's by luck.
const SETS: u64 = 20;
/// The same for a worked design, which must also fail its next stage with each.
const WORKED_SETS: u64 = 3;

/// Asserts that each of these correct designs passes every stage, with many sets of seeds.
///
/// # Panics
/// If a stage is red. The message has the seed that replays its failure.
pub fn pass_every_stage<W: World>(designs: &[(&str, Launch<W::Task>)]) {
    for (name, launch) in designs {
        (0..SETS).for_each(|set| assert_first_red_stage::<W>(name, *launch, set, ALL_FAULTS));
    }
}

/// Asserts that the first of the `designs`, which is the starter, fails the first stage. Each further one is
/// the worked design of a stage: it must pass the stages up to that one, and fail the next. With
/// `--nocapture`, the test prints the verdicts.
///
/// # Panics
/// If a design gets another score, or if a stage has no worked design.
pub fn each_passes_one_more<W: World>(designs: &[Launch<W::Task>]) {
    let stages: Vec<&str> = W::STAGES.iter().map(|stage| stage.name).chain([ALL_FAULTS]).collect();
    assert_eq!(designs.len(), stages.len(), "the starter, and a worked design for each named stage");

    for (number, (launch, stage)) in designs.iter().zip(stages).enumerate() {
        let name = if number == 0 { "the starter".into() } else { format!("the design of stage {number}") };
        (0..WORKED_SETS).for_each(|set| assert_first_red_stage::<W>(&name, *launch, set, stage));

        // Stages run only while a star is missing, so the other storms must find the mistake too.
        let request = Request { seeds: DEFAULT_SEEDS, only: None, until: None };
        let judgement = judge::<W>(*launch, request, &mut |_| ());
        println!("{name} fails \"{stage}\"\n{}\n", verdict(&judgement));
        assert_eq!(judgement.stage.map(|red| red.name), Some(stage), "the score of {name}");

        let seed = judgement.shown.as_ref().expect("a red stage has a verdict").seed;
        assert_eq!(replayed::<W>(*launch, seed).shown, judgement.shown, "the replay of {name}");
    }
}

pub(super) fn assert_first_red_stage<W: World>(
    name: &str,
    launch: Launch<W::Task>,
    set: u64,
    expected: &str,
) {
    let (red, failures) = with_runner::<W, _>(launch, |runner| runner.first_red_stage(set, &mut |_| ()));
    let failure = failures.last().map_or(String::new(), |(storm, run)| match &run.end {
        End::Lost(lost) => format!("seed {}: {}", storm.seed, lost.broken),
        _ => format!("seed {}: it panicked", storm.seed),
    });
    assert_eq!(red.name, expected, "the first red stage of {name}, with the set {set} of seeds\n{failure}");
}

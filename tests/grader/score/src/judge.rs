//! Runs the scenarios of one exercise in the child process, and gives the verdict.

use std::path::Path;

use core_types::Broken;
use trace::Trace;

use crate::captured_output::Case;
use crate::compare::{self, Gutter, Timeline, Window};
use crate::panic::{self, Panic};
use crate::reasons::Reasons;
use crate::verdict::{Outcome, Verdict};
use crate::{Check, difference, fingerprint, runs, snapshot, source, time_underflow, watchdog};

/// The seed of a random scenario, or `None` for the fixed scenario.
pub(crate) type Seed = Option<u64>;

/// What to run.
pub(crate) struct Plan<'a> {
    pub(crate) subject: &'a Check,
    pub(crate) reference: &'a Check,
    /// The other exercises that the reference calls, if known.
    pub(crate) needs: Option<&'a [String]>,
    pub(crate) snapshots: &'a Path,
    /// Whether a fixed case without a reason is an error. Only authors can correct that.
    pub(crate) requires_reasons: bool,
    /// If set, run only the scenario with this seed.
    pub(crate) only: Seed,
}

impl Plan<'_> {
    /// Whether the reference may call exercise `id` in these scenarios. True if unknown.
    fn may_call(&self, id: &str) -> bool {
        id == self.subject.id || self.needs.is_none_or(|needs| needs.iter().any(|needed| needed == id))
    }
}

/// How a run ended. The trace is complete only after `Ended(Ok)`.
enum End {
    Ended(Result<(), Broken>),
    Panicked(Panic),
}

/// Judges one exercise. `starting` is called before each run of the answer.
pub(crate) fn judge(plan: &Plan<'_>, mut starting: impl FnMut(Seed)) -> Outcome {
    let family = plan.reference.family.as_ref();
    let Some(seed) = plan.only else {
        let mut seeds = 0..family.map_or(0, |family| family.seeds);
        return judge_fixed(plan, &mut starting)
            .or_else(|| seeds.find_map(|seed| judge_seed(plan, seed, &mut starting).1))
            .unwrap_or(Outcome::Passed { timeline: Timeline::new() });
    };
    if family.is_none() {
        return Outcome::Failed(Box::new(Verdict {
            rule: "There is nothing to replay.".into(),
            happened: "This exercise has one fixed scenario and no seeds. Leave out --seed.".into(),
            ..Verdict::default()
        }));
    }
    let (trace, outcome) = judge_seed(plan, seed, &mut starting);
    outcome.unwrap_or_else(|| {
        runs::keep(
            plan.subject.id,
            &Verdict { seed: Some(seed), ..Verdict::default() },
            &trace,
            None,
            &[],
            &[],
        );
        Outcome::Passed { timeline: compare::whole_timeline(&trace, Window::FULL) }
    })
}

fn judge_fixed(plan: &Plan<'_>, starting: &mut impl FnMut(Seed)) -> Option<Outcome> {
    let (expected, end) = run(plan.reference.scenario);
    let their_reasons = Reasons::take();
    if let Some(outcome) = failure_of_reference(end, None) {
        return Some(outcome);
    }
    if let Err(error) = snapshot::check(plan.snapshots, plan.reference.id, &expected.to_text()) {
        let advice = "Authors write it by: INSTA_UPDATE=always cargo test -p solution-N".to_string();
        return Some(Outcome::Failed(Box::new(Verdict::workbook(error.to_string(), vec![advice]))));
    }
    if let Some(gap) = their_reasons.first_gap(&expected).filter(|_| plan.requires_reasons) {
        let advice = "Authors give reasons with `score::why`: see solutions/EXERCISES.md".to_string();
        return Some(Outcome::Failed(Box::new(Verdict::workbook(gap, vec![advice]))));
    }

    starting(None);
    let (yours, end) = run(plan.subject.scenario);
    let reasons = Reasons::take();
    // If the rules allow several answers, only the suite's own checks count, even in the fixed scenario.
    let agree = plan.reference.family.as_ref().is_none_or(|family| family.agree);
    let common = common_events(&yours, &expected);
    let is_complete = matches!(end, End::Ended(Ok(())));
    let has_diverged = agree && (is_complete || common < yours.events.len());
    let why = match end {
        _ if has_diverged => reasons.at_divergence(&their_reasons, common),
        End::Ended(_) => reasons.last(),
        // A reason explains the case's result, but a panic may come from any line that the case reaches.
        End::Panicked(_) => None,
    };

    let mut outcome = compare_runs(plan, None, &yours, end, Some(&expected), agree)?;
    if let Outcome::Failed(verdict) = &mut outcome {
        verdict.why = why.unwrap_or_default().to_string();
    }
    Some(outcome)
}

/// How many events two runs have in common before they diverge.
fn common_events(yours: &Trace, expected: &Trace) -> usize {
    yours.events.iter().zip(&expected.events).take_while(|(yours, theirs)| yours == theirs).count()
}

fn judge_seed(plan: &Plan<'_>, seed: u64, starting: &mut impl FnMut(Seed)) -> (Trace, Option<Outcome>) {
    let (Some(theirs), Some(ours)) = (&plan.reference.family, &plan.subject.family) else {
        return (Trace::default(), None);
    };
    let mut expected = None;
    if theirs.agree {
        let (trace, end) = run(|trace| (theirs.run)(seed, trace));
        if let Some(outcome) = failure_of_reference(end, Some(seed)) {
            return (trace, Some(outcome));
        }
        expected = Some(trace);
    }
    starting(Some(seed));
    let (yours, end) = run(|trace| (ours.run)(seed, trace));
    let outcome = compare_runs(plan, Some(seed), &yours, end, expected.as_ref(), theirs.agree);
    (yours, outcome)
}

/// The verdict on one run, or `None` if it is correct.
fn compare_runs(
    plan: &Plan<'_>,
    seed: Seed,
    yours: &Trace,
    end: End,
    expected: Option<&Trace>,
    agree: bool,
) -> Option<Outcome> {
    let divergence = expected.filter(|_| agree).and_then(|expected| {
        let divergence = compare::first_divergence(&yours.lines(), &expected.lines())?;
        let ended = match end {
            End::Panicked(_) => "(panicked here)",
            End::Ended(Err(_)) => "(the rule was broken here)",
            End::Ended(_) => "(nothing more)",
        };
        let timeline = compare::diverged_timeline(yours, expected, divergence.index, ended, Window::SHORT);
        Some((divergence, timeline))
    });
    // A run that is not compared with the reference gets a larger window.
    let last = if agree { Window::SHORT } else { Window::SHORT.without_reference() };
    let case = failing_case(yours, expected.filter(|_| agree), &end);
    let run = agree.then(|| fingerprint::of_run(yours));
    let mut verdict = Verdict { seed, case, run, ..Verdict::default() };
    // A divergence before the run ended. Whatever follows may be only its consequence.
    let wrong = divergence.as_ref().map(|(divergence, _)| divergence).filter(|found| found.yours.is_some());
    match end {
        End::Panicked(caught) => {
            match unwritten(&caught.message) {
                Some(reached) if plan.may_call(reached) => {
                    let missing = source::missing(reached, &caught.location);
                    // Report a divergence before the `todo!`, because the code written so far must be
                    // correct.
                    let (Some(function), Some(divergence)) = (&missing, wrong) else {
                        return Some(Outcome::NotStarted { reached: reached.to_string(), missing });
                    };
                    verdict.happened = format!(
                        "`{function}` is not written yet. Before your run comes to it, the two runs diverge:"
                    );
                    verdict.fingerprint = fingerprint::of_divergence(divergence);
                    // An unfinished run equals no known mistake's run, so the fingerprint alone must do.
                    verdict.run = None;
                }
                // The reference never calls this unwritten exercise, so the call itself is the learner's bug.
                Some(reached) => {
                    verdict.happened =
                        format!("Your code calls exercise {reached}, and the reference does not:");
                    verdict.details = vec![format!(
                        "{reached} is not written yet, and not needed here. What your code did before went wrong."
                    )];
                }
                None => {
                    caught.explain(&mut verdict, "code");
                    let input =
                        caught.input.or_else(|| panic::next_input(yours, expected.filter(|_| agree)?));
                    let case = fingerprint::case(yours, wrong, input.as_deref()).filter(|_| agree);
                    verdict.fingerprint = fingerprint::of_panic(&caught.message, case);
                    verdict.is_clock_overflow =
                        time_underflow::explains(&caught.message, yours, input.as_deref());
                    // The timeline shows the divergence instead of the end, so the last event is named here.
                    let last_event =
                        || Some(format!("Last event: {}", wrong.and(yours.lines().pop())?.trim()));
                    verdict.details.extend(input.map(|input| format!("Input: {input}")).or_else(last_event));
                    verdict.diverged_earlier = wrong.is_some();
                }
            }
        }
        End::Ended(Err(broken)) => {
            verdict.happened = "What happened:".to_string();
            verdict.details = broken.detail.lines().map(str::to_string).collect();
            let case = fingerprint::case(yours, wrong, None).filter(|_| agree);
            verdict.fingerprint = fingerprint::of_broken(&broken, case);
            verdict.diverged_earlier = wrong.is_some_and(|wrong| wrong.index + 1 < yours.lines().len());
            verdict.rule = broken.rule;
        }
        End::Ended(Ok(())) => {
            let (divergence, _) = divergence.as_ref()?;
            verdict.happened = "Your run and the reference's run diverge here:".to_string();
            verdict.fingerprint = fingerprint::of_divergence(divergence);
        }
    }
    if let Some(((divergence, _), expected)) = divergence.as_ref().zip(expected)
        && verdict.details.is_empty()
    {
        let rest = |run: &Trace| run.text_lines().split_off(divergence.index);
        verdict.difference = difference::describe(&rest(yours), &rest(expected));
    }
    verdict.timeline =
        divergence.map_or_else(|| compare::broken_timeline(yours, last), |(_, timeline)| timeline);
    // The title says what the run is about, and often gives the unit of its numbers.
    if !yours.title.is_empty() && !verdict.timeline.is_empty() {
        verdict.timeline.insert(0, (Gutter::Situation, format!("# {}", yours.title)));
    }
    runs::keep(plan.subject.id, &verdict, yours, expected.filter(|_| agree), &[], &[]);
    Some(Outcome::Failed(Box::new(verdict)))
}

/// Locates the failure in the run that has just ended.
fn failing_case(yours: &Trace, expected: Option<&Trace>, end: &End) -> Case {
    let (counted, length) = (watchdog::events(), yours.events.len());
    // The event counter may include events of a trace that the suite has since replaced.
    let discarded = counted.saturating_sub(length);
    let differs = expected.and_then(|expected| {
        let same = common_events(yours, expected);
        (same < length).then_some(discarded + same)
    });
    match (yours.timeless, end, differs) {
        (false, End::Ended(_), Some(event)) => Case::UpTo(event),
        (false, ..) => Case::Run,
        (true, End::Panicked(_), _) => Case::Row(vec![counted]),
        // The discarded events may have come before the row or after it, so its count is unknown.
        (true, ..) if discarded > 0 => Case::Run,
        (true, _, Some(row)) => Case::Row(vec![row]),
        // Try two rows, because a suite may check a rule before or after writing its row.
        (true, _, None) => Case::Row(vec![counted, counted.saturating_sub(1)]),
    }
}

/// Reports a failed reference run as a bug in the workbook, not in the learner's code.
fn failure_of_reference(end: End, seed: Seed) -> Option<Outcome> {
    let during = seed.map_or("the fixed scenario".to_string(), |seed| format!("seed {seed}"));
    let details = match end {
        End::Ended(Ok(())) => return None,
        End::Ended(Err(broken)) => vec![broken.to_string()],
        End::Panicked(Panic { message, location, .. }) => vec![format!("panicked at {location}: {message}")],
    };
    let happened = format!("The reference answer itself fails in {during}:");
    Some(Outcome::Failed(Box::new(Verdict::workbook(happened, details))))
}

fn run(scenario: impl FnOnce(&mut Trace) -> Result<(), Broken>) -> (Trace, End) {
    let mut trace = Trace::default();
    // A random scenario may share code that gives reasons.
    Reasons::take();
    let end = panic::catch(|| scenario(&mut trace)).map_or_else(End::Panicked, End::Ended);
    (trace, end)
}

/// The exercise ID in the panic message of an unwritten body: `todo!("lab 1.3")`. Anything after a colon is
/// ignored.
pub(crate) fn unwritten(message: &str) -> Option<&str> {
    let (_, rest) = message.split_once("not yet implemented: lab ")?;
    let id = &rest[..rest.find(':').unwrap_or(rest.len())];
    formats::region::is_id(id).then_some(id)
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    #[test]
    fn runs_judged_by_outcome_are_not_compared_with_the_reference_solution() {
        fn yours(trace: &mut Trace) -> Result<(), Broken> {
            trace.call("my way", "done");
            Ok(())
        }
        fn theirs(trace: &mut Trace) -> Result<(), Broken> {
            trace.call("their way", "done");
            Ok(())
        }
        fn late(trace: &mut Trace) -> Result<(), Broken> {
            (0..40).for_each(|row| trace.call(format!("row {row}"), "done"));
            Err(Broken::new("it is done early", "it was done late"))
        }
        let check = |scenario: fn(&mut Trace) -> Result<(), Broken>, agree| Check {
            id: "9.1",
            scenario,
            family: Some(crate::Family { seeds: 0, run: |_, _| Ok(()), agree }),
            program: None,
        };
        let outcome = |scenario, agree| {
            let (subject, reference) = (check(scenario, agree), check(theirs, agree));
            let (yours, end) = run(subject.scenario);
            let (expected, _) = run(reference.scenario);
            let snapshots = Path::new("");
            let plan = Plan {
                subject: &subject,
                reference: &reference,
                needs: None,
                snapshots,
                requires_reasons: false,
                only: None,
            };
            compare_runs(&plan, None, &yours, end, Some(&expected), agree)
        };
        assert_eq!(outcome(yours, false), None);
        assert_matches!(outcome(yours, true), Some(Outcome::Failed(_)));
        let Some(Outcome::Failed(verdict)) = outcome(late, false) else { panic!("it is late") };
        assert_eq!(verdict.details, ["it was done late"]);
        let last = verdict.timeline.last().map(|(_, line)| line.as_str());
        assert!(last.is_some_and(|line| line.ends_with("row 39 ⇒ done")), "{last:?}");
        assert!(verdict.timeline.len() > 10, "the story is shown: {:?}", verdict.timeline);
    }

    #[test]
    fn the_exercise_id_is_parsed_from_a_todo_message() {
        assert_eq!(unwritten("not yet implemented: lab 1.3: Six steps"), Some("1.3"));
        assert_eq!(unwritten("not yet implemented: lab 10.12"), Some("10.12"));
        assert_eq!(unwritten("not yet implemented"), None);
        assert_eq!(unwritten("not yet implemented: lab report"), None);
        assert_eq!(unwritten("index out of bounds"), None);
    }
}

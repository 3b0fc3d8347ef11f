//! Runs the scenarios of one exercise in the child process, and gives the verdict.

use std::any::Any;
use std::backtrace::Backtrace;
use std::cell::RefCell;
use std::panic::{AssertUnwindSafe, PanicHookInfo, catch_unwind};
use std::path::Path;

use core_types::Broken;
use trace::Trace;

use crate::compare::{self, Gutter, Timeline, Window};
use crate::printed::Case;
use crate::verdict::{Outcome, Verdict};
use crate::{Check, child, difference, fingerprint, runs, snapshot, source};

/// The seed of a random scenario, or `None` for the fixed scenario.
pub(crate) type Seed = Option<u64>;

/// What to run.
pub(crate) struct Plan<'a> {
    pub(crate) subject: &'a Check,
    pub(crate) reference: &'a Check,
    /// The other exercises that the reference calls, if known.
    pub(crate) needs: Option<&'a [String]>,
    pub(crate) snapshots: &'a Path,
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
    Panicked { message: String, location: String },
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
    outcome.unwrap_or_else(|| Outcome::Passed { timeline: compare::whole_timeline(&trace, Window::FULL) })
}

fn judge_fixed(plan: &Plan<'_>, starting: &mut impl FnMut(Seed)) -> Option<Outcome> {
    let (expected, end) = run(plan.reference.scenario);
    if let Some(outcome) = failure_of_reference(end, None) {
        return Some(outcome);
    }
    if let Err(error) = snapshot::check(plan.snapshots, plan.reference.id, &expected.to_text()) {
        let advice = "Authors write it by: INSTA_UPDATE=always cargo test -p solution-N".to_string();
        return Some(Outcome::Failed(Box::new(Verdict::workbook(error.to_string(), vec![advice]))));
    }
    starting(None);
    let (yours, end) = run(plan.subject.scenario);
    // If the rules allow several answers, only the suite's own checks count, even in the fixed scenario.
    let agree = plan.reference.family.as_ref().is_none_or(|family| family.agree);
    compare_runs(plan, None, &yours, end, Some(&expected), agree)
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
            End::Panicked { .. } => "(panicked here)",
            End::Ended(_) => "(nothing more)",
        };
        let timeline = compare::diverged_timeline(yours, expected, divergence.index, ended, Window::SHORT);
        Some((divergence, timeline))
    });
    // A run that is not compared with the reference gets a larger window.
    let last = if agree { Window::SHORT } else { Window::SHORT.without_reference() };
    let case = failing_case(yours, expected.filter(|_| agree), &end);
    let mut verdict = Verdict { seed, case, ..Verdict::default() };
    match end {
        End::Panicked { message, location } => {
            match unwritten(&message) {
                Some(reached) if plan.may_call(reached) => {
                    let missing = source::missing(reached, &location);
                    // Report a divergence before the `todo!`, because the code written so far must be
                    // correct.
                    let wrong = divergence.as_ref().filter(|(divergence, _)| divergence.yours.is_some());
                    let (Some(function), Some((divergence, _))) = (&missing, wrong) else {
                        return Some(Outcome::NotStarted { reached: reached.to_string(), missing });
                    };
                    verdict.happened = format!(
                        "`{function}` is not written yet. Before your run comes to it, the two runs diverge:"
                    );
                    verdict.fingerprint = fingerprint::of_divergence(divergence);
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
                    explain_panic(&mut verdict, "code", &message, &location);
                    verdict.fingerprint = fingerprint::of_panic(&message);
                }
            }
        }
        End::Ended(Err(broken)) => {
            verdict.happened = "What happened:".to_string();
            verdict.details = broken.detail.lines().map(str::to_string).collect();
            verdict.fingerprint = fingerprint::of_broken(&broken);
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
    runs::keep(plan.subject.id, &verdict, yours, expected.filter(|_| agree));
    Some(Outcome::Failed(Box::new(verdict)))
}

/// Locates the failure in the run that has just ended.
fn failing_case(yours: &Trace, expected: Option<&Trace>, end: &End) -> Case {
    let (counted, length) = (child::events(), yours.events.len());
    // The event counter may include events of a trace that the suite has since replaced.
    let discarded = counted.saturating_sub(length);
    let differs = expected.and_then(|expected| {
        let same = yours.events.iter().zip(&expected.events).take_while(|(a, b)| a == b).count();
        (same < length).then_some(discarded + same)
    });
    match (yours.timeless, end, differs) {
        (false, End::Ended(_), Some(event)) => Case::UpTo(event),
        (false, ..) => Case::Run,
        (true, End::Panicked { .. }, _) => Case::Row(vec![counted]),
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
        End::Panicked { message, location } => vec![format!("panicked at {location}: {message}")],
    };
    let happened = format!("The reference answer itself fails in {during}:");
    Some(Outcome::Failed(Box::new(Verdict::workbook(happened, details))))
}

fn run(scenario: impl FnOnce(&mut Trace) -> Result<(), Broken>) -> (Trace, End) {
    let mut trace = Trace::default();
    let end = match catch_unwind(AssertUnwindSafe(|| scenario(&mut trace))) {
        Ok(result) => End::Ended(result),
        Err(payload) => {
            let (message, location) = last_panic().unwrap_or_else(|| {
                // The hook did not run: this is `resume_unwind`, or a panic passed on from another thread.
                (text_of(payload.as_ref()), "an unknown place".into())
            });
            End::Panicked { message, location }
        }
    };
    (trace, end)
}

thread_local! {
    static LAST_PANIC: RefCell<Option<(String, String)>> = const { RefCell::new(None) };
}

/// Takes the message and location of this thread's last panic.
pub(crate) fn last_panic() -> Option<(String, String)> {
    LAST_PANIC.take()
}

/// A panic hook that prints nothing, and stores the message and the location.
pub(crate) fn remember_panic(info: &PanicHookInfo<'_>) {
    let message = text_of(info.payload());
    let location = info.location().map_or("an unknown place".into(), |at| at.to_string().replace('\\', "/"));
    // For a panic inside a library, report the code that called it. `{:#}` prints absolute paths.
    let caller = || caller_in(&allocator::without_cap(|| format!("{:#}", Backtrace::force_capture())));
    LAST_PANIC.set(Some((message, in_repository(&location).or_else(caller).unwrap_or(location))));
}

fn text_of(payload: &(dyn Any + Send)) -> String {
    let literal = payload.downcast_ref::<&str>().map(|text| (*text).to_string());
    let text = literal.or_else(|| payload.downcast_ref::<String>().cloned());
    text.unwrap_or_else(|| "a panic without a message".to_string())
}

/// The exercise ID in the panic message of an unwritten body: `todo!("lab 1.3: Six steps")`.
fn unwritten(message: &str) -> Option<&str> {
    let (_, rest) = message.split_once("not yet implemented: lab ")?;
    let id = &rest[..rest.find(':').unwrap_or(rest.len())];
    regions::region::is_id(id).then_some(id)
}

/// Describes a panic in a verdict. `subject` is what the learner wrote: "code" or "design".
///
/// A lab never calls into `solutions/`. So a panic there, in the simulator or the node, is the workbook's
/// bug.
pub(crate) fn explain_panic(verdict: &mut Verdict, subject: &str, message: &str, location: &str) {
    verdict.details = message.lines().map(str::to_string).collect();
    if location.starts_with(SOLUTIONS) {
        verdict.rule = Verdict::WORKBOOK.into();
        verdict.happened = format!("The workbook's code panicked at {location}:");
    } else {
        verdict.happened = format!("Your {subject} panicked at {location}:");
    }
}

const SOLUTIONS: &str = "solutions/";

/// The location relative to the repository root, if it is in a lab, in a known mistake or in `solutions/`.
fn in_repository(location: &str) -> Option<String> {
    let location = location.trim().replace('\\', "/");
    // Try `solutions/` last, because the repository itself may be in a folder of that name.
    let start = ["labs/lab-", "mistakes/", SOLUTIONS].iter().find_map(|folder| location.rfind(folder))?;
    Some(location[start..].to_string())
}

/// The first frame of a printed backtrace that is [`in_repository`].
fn caller_in(backtrace: &str) -> Option<String> {
    backtrace.lines().filter_map(|line| line.trim().strip_prefix("at ")).find_map(in_repository)
}

#[cfg(test)]
mod tests {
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
            let plan = Plan { subject: &subject, reference: &reference, needs: None, snapshots, only: None };
            compare_runs(&plan, None, &yours, end, Some(&expected), agree)
        };
        assert_eq!(outcome(yours, false), None);
        assert!(matches!(outcome(yours, true), Some(Outcome::Failed(_))));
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

    #[test]
    fn a_panic_in_the_simulator_or_the_node_is_not_blamed_on_the_answer() {
        for (location, blames_workbook) in [
            ("solutions/sim/src/world.rs:3:4", true),
            ("/home/x/repo/solutions/node/src/lib.rs:3:4", true),
            ("/home/x/solutions/repo/labs/lab-0-wire/src/a.rs:3:4", false),
        ] {
            let mut verdict = Verdict::default();
            explain_panic(&mut verdict, "code", "message", &in_repository(location).unwrap());
            assert_eq!(verdict.blames_workbook(), blames_workbook, "{location}");
            assert_eq!(verdict.happened.starts_with("Your code"), !blames_workbook, "{location}");
        }
    }

    #[test]
    fn panic_locations_are_relative_to_the_repository() {
        assert_eq!(
            in_repository(r"C:\x\labs\lab-0-wire\src\a.rs:3:4").unwrap(),
            "labs/lab-0-wire/src/a.rs:3:4"
        );
        assert_eq!(in_repository("/elsewhere/bytes/src/b.rs:1:2"), None);
        let backtrace = "   0: bytes::panic\n             at /x/bytes/src/b.rs:1:2\n   1: lab_0::f\n             \
            at ./labs/lab-0-wire/src/a.rs:9:5\n   2: lab_0::g\n             at ./labs/lab-0-wire/src/g.rs:1:1\n";
        assert_eq!(caller_in(backtrace).as_deref(), Some("labs/lab-0-wire/src/a.rs:9:5"));
    }
}

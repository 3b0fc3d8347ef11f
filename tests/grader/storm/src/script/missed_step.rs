//! What a learner's test says about its steps that had no effect.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::io::{self, Write as _};
use std::panic::Location;

use crate::run::fault_log::{Ending, Miss};
use crate::{Disruption, Shown};

/// The calls of a corrected design differ from those for which a verdict has printed its storm.
const ADVICE: &str = "\
  Your design broke no promise in this run, but the run did not test what the storm describes.
  Find the member's calls in the timeline, and change the step's time or numbers, or remove the step.
  If the storm was written or printed for another design, such as yours before a correction, the call
  that it should interrupt may no longer exist. The score aims its own crashes anew, so run it, too.
";

/// A step of a script that adds a fault.
pub(super) struct Step {
    /// The name of its method.
    pub(super) name: &'static str,
    pub(super) location: &'static Location<'static>,
}

/// Why a run that has broken no promise fails its test nevertheless: a crash has never happened.
pub(super) fn failure(shown: &Shown, steps: &BTreeMap<usize, Step>) -> Option<String> {
    let mut text = String::new();
    for miss in shown.misses.iter().filter(|miss| fails_test(shown, miss)) {
        let _ = writeln!(text, "\n  {}", describe(shown, miss, &steps[&miss.index]));
    }
    (!text.is_empty()).then(|| format!("{text}\n  {ADVICE}"))
}

/// Prints a warning for each other step that had no effect.
pub(super) fn warn(shown: &Shown, steps: &BTreeMap<usize, Step>) {
    for miss in shown.misses.iter().filter(|miss| !fails_test(shown, miss)) {
        // A broken promise ends the run, and with it the faults that might still have struck.
        if shown.violation.is_empty() || miss.end.1 != Ending::RunEnded {
            let warning = format!("\nwarning: {}\n", describe(shown, miss, &steps[&miss.index]));
            // The test harness hides what a passing test prints with `eprintln!`, but not a direct write.
            let _ = io::stderr().write_all(warning.as_bytes());
        }
    }
}

/// A broken promise matters more than a missed crash, so that a verdict's storm fails as in the verdict.
fn fails_test(shown: &Shown, miss: &Miss) -> bool {
    miss.fault.is_crash() && shown.violation.is_empty()
}

/// Names the step and its line, and says what the run did instead.
fn describe(shown: &Shown, miss: &Miss, Step { name, location }: &Step) -> String {
    let step = format!("`{name}` at {}:{}", location.file(), location.line());
    let Miss { fault, start, end: (end, ending), calls, most_effects, .. } = *miss;
    let (Disruption::Crash { member, .. }
    | Disruption::CrashInCall { member, .. }
    | Disruption::CrashRepeatedly { member, .. }) = fault
    else {
        return format!("{step} met no message: none was sent on its links from {start} until {end}.");
    };
    let member = &shown.story.hosts[member];
    let heading = format!("A crash never happened: {step}");
    if ending == Ending::MemberDown {
        return format!("{heading}\n      {member} was already down at {start}.");
    }

    let calls = if calls == 1 { "1 call".to_string() } else { format!("{calls} calls") };
    let seen = match fault {
        Disruption::Crash { steps, .. } => format!(
            "The step needs a call with more effects than {steps}. From {start} until {end},\n      \
             {member} had {calls}, and the largest number of effects was {most_effects}."
        ),
        Disruption::CrashInCall { skip, .. } => format!(
            "The step strikes in call number {}. From {start} until {end},\n      \
             {member} had {calls} with effects in which it could crash.",
            skip + 1
        ),
        _ => format!(
            "The step strikes in about every fourth call. From {start} until {end},\n      \
             {member} had {calls} with effects in which it could crash."
        ),
    };
    let cancellation = match ending {
        Ending::OtherCrash => "\n      Then the member crashed for another reason, which cancels this step.",
        Ending::Replaced => "\n      Then another crash step for this member replaced this one.",
        Ending::RunEnded => "\n      Then the run was over.",
        Ending::Expired | Ending::MemberDown => "",
    };
    format!("{heading}\n      {seen}{cancellation}")
}

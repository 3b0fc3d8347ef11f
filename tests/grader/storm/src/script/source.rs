//! Writes a storm as the Rust source of a [test](super::test) that gives the same run.

use std::fmt::Write;

use core_types::Millis;

use super::EVERYBODY;
use crate::disruption::sort_by_time;
use crate::runner::{Runner, Storm};
use crate::{AIMED, Act, Disruption, Members};

const AIMED_COMMENT: &str = "\
// This storm was aimed at the calls that your design makes now. If you change them, its steps may
// miss, and the test may pass although the mistake is still there. So run the score, too.
";

const COUNTING_COMMENT: &str = "\
// A crash in this storm counts your design's uses of `io`. If you change them, it may strike
// elsewhere, and the test may pass although the mistake is still there. So run the score, too.
";

/// The test for a storm. It needs no imports but the learner's `Process`.
pub(crate) fn source(runner: &Runner<'_>, storm: &Storm) -> String {
    let mut schedule = storm.schedule.clone();
    sort_by_time(&mut schedule);
    let (mut steps, mut now, mut counts_effects) = (String::new(), Millis::ZERO, false);
    for timed in &schedule {
        let step = match &timed.act {
            Act::Request(to, request) => {
                Some(format!("request({:?}, {})", runner.names[*to], (runner.request_source)(request)))
            }
            Act::Disruption(disruption) => {
                counts_effects |= disruption.counts_effects();
                fault(*disruption, &runner.names)
            }
            // The run failed before it stopped. Once it passes, it should face the checks after the storm.
            Act::Stop => None,
        };
        let Some(step) = step else { continue };
        if timed.at > now {
            let _ = writeln!(steps, "        storm.wait({}); // until {}", timed.at.since(now).0, timed.at);
            now = timed.at;
        }
        let _ = writeln!(steps, "        storm.{step};");
    }
    let comment = match () {
        () if AIMED.contains(&storm.seed) => AIMED_COMMENT,
        () if counts_effects => COUNTING_COMMENT,
        () => "",
    };
    let mut text = format!("{comment}#[test]\nfn storm_{}() {{\n", storm.seed);
    let (module, types) = runner.request_types;
    match &Vec::from_iter(types.iter().copied().filter(|name| steps.contains(name)))[..] {
        [] => {}
        [name] => _ = writeln!(text, "    use design::{module}::{name};"),
        names => _ = writeln!(text, "    use design::{module}::{{{}}};", names.join(", ")),
    }
    if steps.is_empty() {
        steps += "        // Your design fails without any fault or request of this storm.\n";
    }
    let seed = storm.run_seed;
    format!(
        "{text}    score::storm::test::<Process>(|storm| {{\n        storm.seed({seed});\n{steps}    }});\n}}\n"
    )
}

/// The step for a fault. `None` if one side of its links has no member, so that it has no effect.
fn fault(mut disruption: Disruption, names: &[String]) -> Option<String> {
    let side = |members: Members| {
        let among: Vec<&str> = members.among(names.len()).map(|member| &*names[member]).collect();
        match among.len() {
            0 => None,
            count if count == names.len() => Some(format!("{EVERYBODY:?}")),
            _ => Some(format!("{:?}", among.join(", "))),
        }
    };
    let step = match disruption {
        Disruption::Crash { member, steps: 0, .. } => format!("crash({:?})", names[member]),
        Disruption::Crash { member, steps, .. } => {
            format!("crash_after_effects({:?}, {steps})", names[member])
        }
        Disruption::CrashInCall { member, skip, steps, .. } => {
            format!("crash_in_call({:?}, {skip}, {steps})", names[member])
        }
        Disruption::CrashRepeatedly { member, .. } => format!("crash_repeatedly({:?})", names[member]),
        Disruption::Pause { member, .. } => format!("pause({:?})", names[member]),
        Disruption::Cut { from, to, both: true, .. }
            if side(to)? == side(from.others()).unwrap_or_default() =>
        {
            format!("isolate({})", side(from)?)
        }
        Disruption::Cut { from, to, both: true, .. } => format!("cut({}, {})", side(from)?, side(to)?),
        Disruption::Cut { from, to, .. } => format!("cut_one_way({}, {})", side(from)?, side(to)?),
        Disruption::Slow { from, to, by, .. } => format!("delay({}, {}, {})", side(from)?, side(to)?, by.0),
        Disruption::Double { from, to, .. } => format!("duplicate({}, {})", side(from)?, side(to)?),
        Disruption::Hold { from, to, until, .. } => {
            format!("hold_copies({}, {}, {})", side(from)?, side(to)?, until.0)
        }
    };
    Some(format!("{step}.lasting({})", disruption.duration().0))
}

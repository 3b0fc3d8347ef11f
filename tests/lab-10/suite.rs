// The scored suite of chapter 10. Each `tests/score.rs` includes it twice: with the answers under test as
// `lab`, and with the reference answers.
//
// An answer runs on complete nodes and is judged only by its outcome (`by_outcome`), not compared with the
// reference. A judge returns the broken rule, in a text without numbers, and leaves the run in the trace. The
// fixed scenario records only the verdict, which is the same for every correct answer.
//
// That text alone identifies a known mistake. So a mistake's `why` must be true of every answer that gets the
// same text.

use core_types::{Broken, Frame, Millis, Rng, Slot};
use drill::{
    ConfigTarget, Limits, Map, Move, Probe, Schedule, Settings, Site, Sort, Spot, StuckCluster, Survey,
};
use score::{Check, with_input};
use sim::Fault;
use sim::nodes::drills::cluster::racks::Weakness;
use sim::nodes::drills::cluster::survey::{Asker, SkewedCluster, Truth};
use sim::nodes::drills::cluster::{fixes, racks, stop, survey};
use sim::nodes::drills::{Deployment, Drill, Exchange, Write, stale, summary};
use sim::trace::Trace;

include!("loss.rs");
include!("bound.rs");
include!("confirmed.rs");
include!("full_loop.rs");
include!("sizes.rs");
include!("stale.rs");
include!("stop.rs");
include!("racks.rs");
include!("cures.rs");
include!("skew.rs");

pub(crate) fn suite() -> Vec<Check> {
    vec![
        Check::seeded("10.1", lost, lost_from_seed, 8).by_outcome(),
        Check::seeded("10.2", bounded, bounded_from_seed, 8).by_outcome(),
        Check::seeded("10.3", lost_though_confirmed, lost_though_confirmed_from_seed, 8).by_outcome(),
        Check::seeded("10.4", looped, looped_from_seed, 3).by_outcome(),
        Check::seeded("10.5", sized, sized_from_seed, 6).by_outcome(),
        Check::seeded("10.6", stale_reads, stale_reads_from_seed, 6).by_outcome(),
        Check::seeded("10.7", stops, stops_from_seed, 6).by_outcome(),
        Check::seeded("10.8", placements, placements_from_seed, 300).by_outcome(),
        Check::seeded("10.9", fixes, fixes_from_seed, 12).by_outcome(),
        Check::seeded("10.10", surveys, surveys_from_seed, 8).by_outcome(),
    ]
}

/// The maximum message latency for a seed, in milliseconds.
fn latency(seed: u64) -> Millis {
    Millis(Rng::new(seed).between(2, 25))
}

/// Judges settings. On failure, appends their lines to the trace, where a wrong unit is easy to see.
fn showing_settings(
    settings: &Settings,
    trace: &mut Trace,
    judge: impl FnOnce(&mut Trace) -> Result<(), Broken>,
) -> Result<(), Broken> {
    judge(trace).inspect_err(|_| {
        let end = trace.events.last().map_or(Millis::ZERO, |event| event.at);
        if settings.lines().is_empty() {
            trace.note(end, None, "you returned no settings");
        }
        for (whose, line) in settings.lines() {
            let files = match whose {
                ConfigTarget::Nodes => "every node",
                ConfigTarget::Sentinels => "every sentinel",
                ConfigTarget::Of(name) => name,
            };
            trace.note(end, None, format!("you returned, for {files}: {line}"));
        }
    })
}

/// Begins the detail with the part of the exercise that has failed, because the hints follow that part.
fn in_part(prefix: &str, broken: Broken) -> Broken {
    Broken::new(broken.rule, format!("{prefix} {}", broken.detail))
}

/// Replaces the trace with only the verdict, because times and names differ between correct answers.
fn judged(trace: &mut Trace, rows: &[(&str, &str)]) {
    *trace = Trace::table(trace.title.clone());
    for (what, outcome) in rows {
        trace.call(*what, *outcome);
    }
}

//! 4.9: when a sentinel must not trust its own clock.

use core_types::{Broken, Millis, Periods, Rng};
use trace::Trace;

use super::lab::{Tilt, TiltStep};
use super::support::{NOW, note_clock, one_of, random_period};

fn tick(trace: &mut Trace, tilt: &mut Tilt, now: u64, periods: &Periods) {
    let step =
        score::with_input(format_args!("the timer runs at {now} ms"), || tilt.tick(Millis(now), periods));
    let step = match step {
        TiltStep::Same => "no change",
        TiltStep::Enter => "TILT begins",
        TiltStep::Leave => "TILT ends",
    };
    let state = if tilt.is_on() { "in TILT" } else { "judging" };
    trace.call(format!("the timer runs at {now} ms"), format!("{step}, {state}"));
}

pub(super) fn tilts(trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("is the timer regular?");
    let periods = Periods::default();
    let mut tilt = Tilt::new(Millis(10_000));
    for now in [
        10_100, 10_200, 12_200, 14_201, 14_301, 15_000, 20_000, 21_900, 23_800, 25_700, 27_600, 29_500,
        31_400, 33_300, 35_200, 37_100, 39_000, 40_900, 42_800, 44_700, 46_600, 48_500, 49_999, 50_000,
        50_100,
    ] {
        tick(trace, &mut tilt, now, &periods);
    }
    note_clock(trace);
    for now in [50_050, 50_150] {
        tick(trace, &mut tilt, now, &periods);
    }
    Ok(())
}

pub(super) fn tilt_from_seed(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    let mut rng = Rng::new(seed);
    let periods = Periods {
        tilt_trigger: random_period(&mut rng),
        tilt: random_period(&mut rng),
        ..Periods::default()
    };
    let mut now = one_of(&mut rng, &[0, 50_000, NOW.0]);
    let Periods { tilt_trigger, tilt, .. } = periods;
    *trace = Trace::table(format!("a timer from {now} ms (tilt_trigger {tilt_trigger}, tilt {tilt})"));
    let mut tilt = Tilt::new(Millis(now));
    for _ in 0..rng.between(3, 25) {
        now = match rng.below(10) {
            0 => now.saturating_sub(random_period(&mut rng).0),
            1 => now + periods.tilt_trigger.0 + rng.below(3) - 1,
            2 => now + periods.tilt_trigger.0 * 3,
            3 => tilt.since().map_or(now + 1, |since| (since.0 + periods.tilt.0).max(now)),
            4 => (now + rng.below(3)).saturating_sub(1),
            _ => now + rng.below(periods.tilt_trigger.0),
        };
        tick(trace, &mut tilt, now, &periods);
        // `INFO` reports this time.
        if let Some(since) = tilt.since() {
            trace.call("in TILT since", format!("{} ms", since.0));
        }
    }
    Ok(())
}

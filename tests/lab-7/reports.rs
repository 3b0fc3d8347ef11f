//! 7.6: failure reports, and when they expire.

use std::collections::BTreeMap;

use core_types::{Broken, Millis, Rng};
use trace::Trace;

use super::lab::Reports;
use super::support::{NOW, name, node_timeout, one_of};

fn add(trace: &mut Trace, reports: &mut Reports<char>, at: u64, master: char) {
    let news = reports.add(master, Millis(at));
    trace.call(format!("{at}: {master} reports it"), if news { "new" } else { "repeated" });
}

fn withdraw(trace: &mut Trace, reports: &mut Reports<char>, at: u64, master: char) {
    let had = reports.remove(&master);
    trace.call(format!("{at}: {master} says it is well"), if had { "withdrawn" } else { "no report" });
}

fn tally(trace: &mut Trace, reports: &mut Reports<char>, at: u64, timeout: u64) {
    let count = reports.count(Millis(at), Millis(timeout));
    trace.call(format!("{at}: how many reports?"), count.to_string());
}

pub(super) fn reporting(trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("reports (milliseconds; the node timeout is 1000)");
    let all = &mut Reports::new();
    // Test `add` and `remove` first, because their mistakes would also make a count wrong.
    for (at, master) in [(9000, 'A'), (9100, 'A'), (9200, 'B')] {
        add(trace, all, at, master);
    }
    for (at, master) in [(9300, 'A'), (9400, 'A'), (9500, 'B')] {
        withdraw(trace, all, at, master);
    }
    tally(trace, all, 10_000, 1000);
    add(trace, all, 10_000, 'A');
    add(trace, all, 10_100, 'B');
    tally(trace, all, 10_100, 1000);
    add(trace, all, 10_200, 'A');
    tally(trace, all, 10_200, 1000);
    withdraw(trace, all, 10_300, 'C');
    withdraw(trace, all, 10_300, 'A');
    withdraw(trace, all, 10_400, 'A');
    tally(trace, all, 10_400, 1000);
    tally(trace, all, 11_600, 1000);
    tally(trace, all, 12_100, 1000);
    tally(trace, all, 12_101, 1000);
    add(trace, all, 12_200, 'B');
    add(trace, all, 12_300, 'C');
    add(trace, all, 14_100, 'B');
    tally(trace, all, 14_201, 1000);
    tally(trace, all, 14_301, 1000);
    withdraw(trace, all, 14_400, 'C');
    trace.note(Millis::ZERO, None, "the clock is set back to before B's report of 14100");
    tally(trace, all, 14_000, 1000);
    trace.note(Millis::ZERO, None, "B does not repeat its report of 14100");
    tally(trace, all, 16_100, 1000);
    tally(trace, all, 16_101, 1000);
    add(trace, all, 16_200, 'B');
    trace.note(
        Millis::ZERO,
        None,
        "a slow member: four masters suspect it for a moment, one after the other",
    );
    suspicions(trace, 2500, 1000);
    trace.note(Millis::ZERO, None, "a dead member: they begin to suspect it one after the other, and go on");
    suspicions(trace, 400, 60_000);
    let mut many = Reports::new();
    let input = "500 masters report it at once: how many reports?";
    for master in 0..500 {
        score::with_input(input, || many.add(master, NOW));
    }
    trace.call(input, many.count(NOW, Millis(1000)).to_string());
    Ok(())
}

/// Four masters suspect a fifth. They start `apart` ms after each other, and each repeats its failure report
/// every half second for `last` ms.
fn suspicions(trace: &mut Trace, apart: u64, last: u64) {
    let mut reports = Reports::new();
    for step in 0..=90 {
        let at = step * 100;
        for (index, master) in ['A', 'B', 'C', 'D'].into_iter().enumerate() {
            let begins = 100 + apart * index as u64;
            if at >= begins && at <= begins + last && (at - begins).is_multiple_of(500) {
                score::with_input(format_args!("{at}: {master} reports it"), || {
                    reports.add(master, Millis(at))
                });
            }
        }
        if at % 1000 == 0 {
            tally(trace, &mut reports, at, 1000);
        }
    }
}

pub(super) fn reports_from_seed(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    let mut rng = Rng::new(seed);
    let mut timeout = node_timeout(&mut rng);
    *trace = Trace::table(format!("reports (the node timeout is {timeout})"));
    let mut reports = Reports::new();
    let mut last = BTreeMap::new();
    let mut at = one_of(&mut rng, &[10_000, 10_000, NOW.0]);
    for _ in 0..rng.between(5, 30) {
        at += rng.below(timeout);
        // Sometimes jump to exactly the time at which a report expires.
        if let Some(reported_at) = last.values().copied().min().filter(|_| rng.chance(30)) {
            at = at.max(reported_at + 2 * timeout + rng.below(2));
        }
        if rng.chance(5) {
            timeout = node_timeout(&mut rng);
            trace.note(Millis::ZERO, None, format!("the node timeout is set to {timeout}"));
        } else if rng.chance(5) {
            at -= rng.below(4 * timeout).min(at / 2);
            trace.note(Millis::ZERO, None, format!("the clock is set back; the node timeout is {timeout}"));
        }
        let master = name(rng.below(5) as usize);
        match rng.below(10) {
            0..5 => {
                // Call `count` first: only it drops expired reports, and that decides whether `add` sees a
                // new one.
                tally(trace, &mut reports, at, timeout);
                last.insert(master, at);
                add(trace, &mut reports, at, master);
            }
            5..7 => {
                tally(trace, &mut reports, at, timeout);
                last.remove(&master);
                withdraw(trace, &mut reports, at, master);
            }
            _ => tally(trace, &mut reports, at, timeout),
        }
    }
    Ok(())
}

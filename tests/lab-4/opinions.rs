//! 4.7 and 4.8: objectively down, and asking other sentinels.

use core_types::{Broken, Millis, Periods, Rng};
use trace::Trace;

use super::lab::{self, Kind, Opinions, Question};
use super::support::{
    FUTURE, KINDS, NOW, ago, id, near, note_clock, one_of, random_now, random_period, show_sdown, when,
};

fn agree(trace: &mut Trace, now: u64, opinions: &Opinions, periods: &Periods) {
    let others = score::with_input(format_args!("`down` at {now}ms"), || opinions.down(Millis(now), periods));
    trace.note(Millis(now), None, format!("others that say down: {others} (ask period {})", periods.ask));
}

const PEERS: [char; 6] = ['a', 'b', 'c', 'd', 'e', 'f'];

/// Records an opinion and counts. Also checks what is stored, which decides when each peer is asked again.
fn hear(
    trace: &mut Trace,
    now: u64,
    opinions: &mut Opinions,
    (who, down): (char, bool),
    periods: &Periods,
) -> Result<(), Broken> {
    let before = opinions.clone();
    let text = format!("{who} says {}", if down { "down" } else { "up" });
    trace.note(Millis(now), None, &text);
    score::with_input(format_args!("`heard` at {now}ms: {text}"), || {
        opinions.heard(Millis(now), id(who), down);
    });
    agree(trace, now, opinions, periods);
    for peer in PEERS {
        let peer_id = id(peer);
        let entry = |all: &Opinions| all.heard_at(&peer_id).map(|at| (at, all.says_down(&peer_id)));
        let expected = if peer == who { Some((Millis(now), down)) } else { entry(&before) };
        if entry(opinions) != expected {
            let stored = entry(opinions)
                .map_or("no opinion".into(), |(at, down)| format!("\"{}\" at {at}", show_sdown(down)));
            let detail = format!("{text} at {now}ms, but `heard` leaves {stored} for {peer}");
            return Err(Broken::new(
                "A sentinel stores each other sentinel's latest opinion and its time.",
                detail,
            ));
        }
    }
    Ok(())
}

pub(super) fn agreement(trace: &mut Trace) -> Result<(), Broken> {
    trace.title = "how many others say down?".into();
    let periods = Periods::default();
    let mut opinions = Opinions::new();
    agree(trace, 0, &opinions, &periods);
    let steps = [
        (0, 'a', true),
        (200, 'b', false),
        (1000, 'a', true),
        (1200, 'b', true),
        (2200, 'b', false),
        (2300, 'b', true),
        (2400, 'b', true),
    ];
    for (at, who, down) in steps {
        hear(trace, at, &mut opinions, (who, down), &periods)?;
    }
    for at in [6000, 6001, 7400, 7401] {
        agree(trace, at, &opinions, &periods);
    }
    trace.note(Millis(2000), None, "the clock has been set back");
    agree(trace, 2000, &opinions, &periods);
    trace.note(Millis(8000), None, "objectively down?");
    for (kind, own, others, quorum) in [
        (Kind::Master, true, 1, 2),
        (Kind::Master, true, 0, 2),
        (Kind::Master, true, 0, 1),
        (Kind::Master, false, 4, 2),
        (Kind::Master, true, 4, 5),
        (Kind::Master, true, 3, 5),
        (Kind::Replica, true, 4, 2),
        (Kind::Sentinel, true, 4, 2),
        (Kind::Master, true, 4, 2),
    ] {
        check_odown(trace, kind, own, others, quorum);
    }
    Ok(())
}

fn check_odown(trace: &mut Trace, kind: Kind, own: bool, others: usize, quorum: usize) {
    let ours = if own { "down" } else { "up" };
    let text = format!(
        "a {}, own opinion: {ours}, others that say down: {others}, quorum {quorum}",
        format!("{kind:?}").to_lowercase()
    );
    let down = score::with_input(&text, || lab::objectively_down(kind, own, others, quorum));
    let at = trace.now() + Millis(1);
    trace.note(at, None, format!("{text}: {}", if down { "yes" } else { "no" }));
}

pub(super) fn agreement_from_seed(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    trace.title = "how many others say down?".into();
    let rng = &mut Rng::new(seed);
    let periods = Periods { ask: random_period(rng), ..Periods::default() };
    let mut opinions = Opinions::new();
    let mut now = one_of(rng, &[0, 0, NOW.0]);
    for _ in 0..rng.between(1, 15) {
        now = match rng.below(10) {
            0 | 1 => now + near(rng, periods.ask * 5),
            2 | 3 => now,
            4 if now > 0 => {
                let earlier = Millis(now) - random_period(rng);
                trace.note(earlier, None, "the clock has been set back");
                earlier.0
            }
            _ => now + rng.below(periods.ask.0),
        };
        if rng.chance(70) {
            hear(trace, now, &mut opinions, (one_of(rng, &PEERS), rng.chance(70)), &periods)?;
        } else {
            agree(trace, now, &opinions, &periods);
        }
    }
    for kind in [Kind::Master, one_of(rng, &KINDS)] {
        check_odown(trace, kind, rng.chance(70), rng.below(8) as usize, rng.between(1, 8) as usize);
    }
    Ok(())
}

/// Traces the state of the other sentinels for the following rows.
fn note_others(trace: &mut Trace, now: Millis, others: &[Question]) {
    let show =
        |other: &Question| when(now, other.answered_at) + if other.connected { "" } else { " (no link)" };
    let shown = Vec::from_iter(others.iter().map(show)).join(", ");
    trace.note(Millis::ZERO, None, format!("last answers: [{shown}]"));
}

fn show_asked(mut asked: Vec<usize>) -> String {
    asked.sort_unstable();
    if asked.is_empty() { "ask nobody".into() } else { format!("ask {asked:?}") }
}

fn ask(trace: &mut Trace, now: Millis, own: bool, at_once: bool, others: &[Question], periods: &Periods) {
    let asked = lab::whom_to_ask(now, own, at_once, others, periods);
    let text = format!("the master is {}{}", show_sdown(own), if at_once { ", ask at once" } else { "" });
    trace.call(text, show_asked(asked));
}

pub(super) fn questions(trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("whom to ask, and what to answer");
    let periods = Periods::default();
    let others = [(true, None), (true, Some(999)), (true, Some(1000)), (false, Some(5000))]
        .map(|(connected, age)| Question { connected, answered_at: age.map(ago) });
    note_others(trace, NOW, &others);
    ask(trace, NOW, true, false, &others, &periods);
    ask(trace, NOW, true, true, &others, &periods);
    ask(trace, NOW, false, false, &others, &periods);
    ask(trace, NOW, false, true, &others, &periods);
    note_others(trace, NOW, &[]);
    ask(trace, NOW, true, false, &[], &periods);
    for (text, kind, own, tilt) in [
        ("asked about a master that is down here", Some(Kind::Master), true, false),
        ("asked about a master that is up here", Some(Kind::Master), false, false),
        ("asked about a master that is down here, in TILT", Some(Kind::Master), true, true),
        ("asked about a replica that is down here", Some(Kind::Replica), true, false),
        ("asked about an address that is not watched here", None, false, false),
    ] {
        trace.call(text, if lab::answer(kind, own, tilt) { "1, down" } else { "0, not down" });
    }
    note_clock(trace);
    let others = [Question { connected: true, answered_at: Some(FUTURE) }];
    let asked = lab::whom_to_ask(NOW, true, false, &others, &periods);
    trace.call("the master is down, and the last answer is in the future", show_asked(asked));
    Ok(())
}

pub(super) fn questions_from_seed(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    let mut rng = Rng::new(seed);
    let periods = Periods { ask: random_period(&mut rng), ..Periods::default() };
    *trace = Trace::table(format!("whom to ask, and what to answer (ask period {})", periods.ask));
    let mut others = Vec::new();
    for _ in 0..rng.below(6) {
        let answered_at = rng.chance(80).then(|| ago(near(&mut rng, periods.ask)));
        others.push(Question { connected: rng.chance(80), answered_at });
    }
    let now = random_now(&mut rng);
    note_others(trace, now, &others);
    for at_once in [false, true] {
        ask(trace, now, rng.chance(80), at_once, &others, &periods);
    }
    let kind = one_of(&mut rng, &[None, Some(Kind::Master), Some(Kind::Replica)]);
    let (own, tilt) = (kind.is_some() && rng.chance(70), rng.chance(30));
    trace.call(
        format!("asked about {kind:?}, down here: {own}, TILT: {tilt}"),
        lab::answer(kind, own, tilt).to_string(),
    );
    Ok(())
}

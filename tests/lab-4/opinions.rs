// 4.7 and 4.8: objectively down, and asking other sentinels.

fn agree(trace: &mut Trace, now: u64, opinions: &Opinions, periods: &Periods) {
    let others = score::with_input(format_args!("`down` at {now}ms"), || opinions.down(Millis(now), periods));
    trace.note(Millis(now), None, format!("others that say down: {others} (ask period {})", periods.ask));
}

fn hear(trace: &mut Trace, now: u64, opinions: &mut Opinions, who: char, down: bool) {
    let text = format!("{who} says {}", if down { "down" } else { "up" });
    trace.note(Millis(now), None, &text);
    score::with_input(format_args!("`heard` at {now}ms: {text}"), || {
        opinions.heard(Millis(now), id(who), down);
    });
}

fn agreement(trace: &mut Trace) -> Result<(), Broken> {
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
        let before = opinions.clone();
        hear(trace, at, &mut opinions, who, down);
        // Otherwise this mistake would first show in a count, and look like a mistake in `down`.
        if down && opinions == before {
            let detail = format!("{who} said down at {at}ms, but `heard` changed nothing");
            return Err(Broken::new(
                "A sentinel stores each other sentinel's latest opinion and its time.",
                detail,
            ));
        }
        agree(trace, at, &opinions, &periods);
    }
    for at in [6000, 6001, 7400, 7401] {
        agree(trace, at, &opinions, &periods);
    }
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

fn agreement_from_seed(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    trace.title = "how many others say down?".into();
    let mut rng = Rng::new(seed);
    let periods = Periods { ask: Millis(rng.between(100, 2000)), ..Periods::default() };
    let mut opinions = Opinions::new();
    let mut now = 0;
    let quorum = rng.between(1, 5) as usize;
    for _ in 0..rng.between(1, 15) {
        now +=
            if rng.chance(20) { periods.ask.0 * 5 + rng.below(3) - 1 } else { rng.below(periods.ask.0 * 2) };
        let who = ['a', 'b', 'c', 'd'][rng.below(4) as usize];
        if rng.chance(70) {
            hear(trace, now, &mut opinions, who, rng.chance(70));
        }
        agree(trace, now, &opinions, &periods);
    }
    let kind = [Kind::Master, Kind::Master, Kind::Replica, Kind::Sentinel][rng.below(4) as usize];
    check_odown(trace, kind, rng.chance(70), rng.below(5) as usize, quorum);
    Ok(())
}

/// Traces the state of the other sentinels for the following rows.
fn note_others(trace: &mut Trace, others: &[(bool, Option<u64>)]) {
    let shown: Vec<String> = others
        .iter()
        .map(|(connected, answered)| {
            let link = if *connected { "connected" } else { "not connected" };
            answered.map_or(format!("{link}, never answered"), |at| format!("{link}, answered {at} ms ago"))
        })
        .collect();
    let shown = if shown.is_empty() { "none".to_string() } else { shown.join("; ") };
    trace.note(Millis::ZERO, None, format!("the others: {shown}"));
}

fn ask(trace: &mut Trace, own: bool, at_once: bool, others: &[(bool, Option<u64>)], periods: &Periods) {
    let list: Vec<Question> = others
        .iter()
        .map(|(connected, answered)| Question { connected: *connected, answered_at: answered.map(ago) })
        .collect();
    let mut asked = lab::whom_to_ask(NOW, own, at_once, &list, periods);
    asked.sort_unstable();
    let text = format!(
        "the master is {}{}",
        if own { "down" } else { "up" },
        if at_once { ", ask at once" } else { "" },
    );
    trace.call(text, if asked.is_empty() { "ask nobody".into() } else { format!("ask {asked:?}") });
}

fn questions(trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("whom to ask, and what to answer");
    let periods = Periods::default();
    let others = [(true, None), (true, Some(999)), (true, Some(1000)), (false, Some(5000))];
    note_others(trace, &others);
    ask(trace, true, false, &others, &periods);
    ask(trace, true, true, &others, &periods);
    ask(trace, false, false, &others, &periods);
    ask(trace, false, true, &others, &periods);
    note_others(trace, &[]);
    ask(trace, true, false, &[], &periods);
    for (text, kind, own, tilt) in [
        ("asked about a master that is down here", Some(Kind::Master), true, false),
        ("asked about a master that is up here", Some(Kind::Master), false, false),
        ("asked about a master that is down here, in TILT", Some(Kind::Master), true, true),
        ("asked about a replica that is down here", Some(Kind::Replica), true, false),
        ("asked about an address that is not watched here", None, false, false),
    ] {
        trace.call(text, if lab::answer(kind, own, tilt) { "1, down" } else { "0, not down" });
    }
    Ok(())
}

fn questions_from_seed(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    let mut rng = Rng::new(seed);
    let periods = Periods { ask: Millis(rng.between(100, 2000)), ..Periods::default() };
    *trace = Trace::table(format!("whom to ask, and what to answer (ask period {})", periods.ask));
    let mut others = Vec::new();
    for _ in 0..rng.below(6) {
        let answered = rng.chance(80).then(|| near(&mut rng, periods.ask.0));
        others.push((rng.chance(80), answered));
    }
    note_others(trace, &others);
    ask(trace, rng.chance(80), rng.chance(30), &others, &periods);
    let kind = [None, Some(Kind::Master), Some(Kind::Replica), Some(Kind::Sentinel)][rng.below(4) as usize];
    let (own, tilt) = (kind.is_some() && rng.chance(70), rng.chance(30));
    trace.call(
        format!("asked about {kind:?}, down here: {own}, TILT: {tilt}"),
        lab::answer(kind, own, tilt).to_string(),
    );
    Ok(())
}

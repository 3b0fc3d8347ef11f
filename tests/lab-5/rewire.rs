// 5.6: reconfiguring the other replicas, a few at a time.

fn show_reconfiguration(state: Reconfiguration) -> String {
    match state {
        Reconfiguration::Waiting => "waiting".into(),
        Reconfiguration::Sent(at) => format!("sent {} ago", NOW.since(at)),
        Reconfiguration::InProgress => "in progress".into(),
        Reconfiguration::Done => "done".into(),
    }
}

fn on_info(trace: &mut Trace, state: Reconfiguration, follows_new: bool, link_up: bool) {
    let after = lab::rewired(state, ReconfigurationStep { follows_new, link_up });
    let text = format!(
        "{}; INFO: {} the new master, link {}",
        show_reconfiguration(state),
        if follows_new { "follows" } else { "does not follow" },
        if link_up { "up" } else { "down" }
    );
    trace.call(text, show_reconfiguration(after));
}

fn reconfigure(trace: &mut Trace, parallel: usize, replicas: &[(Reconfiguration, bool)], periods: &Periods) {
    let next = lab::next_to_rewire(NOW, parallel, replicas, periods);
    let shown: Vec<String> = replicas
        .iter()
        .map(|(state, connected)| {
            format!("{}{}", show_reconfiguration(*state), if *connected { "" } else { " (not connected)" })
        })
        .collect();
    trace.call(format!("parallel-syncs {parallel}: {}", shown.join("; ")), format!("tell {next:?}"));
}

fn finished(trace: &mut Trace, replicas: &[(Reconfiguration, bool)]) {
    let over = lab::rewire_is_over(replicas);
    let shown: Vec<String> = replicas
        .iter()
        .map(|(state, down)| {
            format!("{}{}", show_reconfiguration(*state), if *down { " (down)" } else { "" })
        })
        .collect();
    trace.call(format!("over? {}", shown.join("; ")), if over { "yes" } else { "no" });
}

fn reconfigurations(trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("the other replicas");
    let periods = Periods::default();
    let sent = |millis: u64| Reconfiguration::Sent(ago(millis));
    for (state, follows_new, link_up) in [
        (sent(100), false, true),
        (sent(100), true, false),
        (sent(100), true, true),
        (Reconfiguration::InProgress, true, false),
        (Reconfiguration::InProgress, true, true),
        (Reconfiguration::InProgress, false, true),
        (Reconfiguration::Waiting, true, true),
        (Reconfiguration::Done, false, false),
    ] {
        on_info(trace, state, follows_new, link_up);
    }
    let waiting = (Reconfiguration::Waiting, true);
    for (parallel, replicas) in [
        (1, vec![waiting, waiting, waiting]),
        (2, vec![waiting, waiting, waiting]),
        (1, vec![(Reconfiguration::Done, true), waiting, waiting]),
        (1, vec![(sent(100), true), waiting]),
        (2, vec![(Reconfiguration::InProgress, true), waiting, waiting]),
        (1, vec![(sent(10_000), true), waiting]),
        (1, vec![(sent(10_001), true), waiting]),
        (2, vec![(Reconfiguration::Waiting, false), waiting, waiting]),
        (1, vec![(Reconfiguration::InProgress, true), (Reconfiguration::InProgress, true), waiting]),
        (1, vec![(Reconfiguration::Done, true)]),
    ] {
        reconfigure(trace, parallel, &replicas, &periods);
    }
    for replicas in [
        vec![],
        vec![(Reconfiguration::Done, false), (Reconfiguration::Done, false)],
        vec![(Reconfiguration::Done, false), (Reconfiguration::InProgress, false)],
        vec![(Reconfiguration::Done, false), (Reconfiguration::Waiting, true)],
        vec![(Reconfiguration::Waiting, false)],
    ] {
        finished(trace, &replicas);
    }
    Ok(())
}

fn reconfiguration_from_seed(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("the other replicas");
    let mut rng = Rng::new(seed);
    let periods = Periods { reconf_timeout: Millis(rng.between(100, 20_000)), ..Periods::default() };
    let state = |rng: &mut Rng| match rng.below(5) {
        0 | 1 => Reconfiguration::Waiting,
        2 => Reconfiguration::Sent(ago(near(rng, periods.reconf_timeout.0))),
        3 => Reconfiguration::InProgress,
        _ => Reconfiguration::Done,
    };
    let first = state(&mut rng);
    on_info(trace, first, rng.chance(60), rng.chance(60));
    let replicas: Vec<(Reconfiguration, bool)> =
        (0..rng.below(6)).map(|_| (state(&mut rng), rng.chance(80))).collect();
    trace.note(Millis::ZERO, None, format!("told again after {}", periods.reconf_timeout));
    reconfigure(trace, rng.between(1, 3) as usize, &replicas, &periods);
    let downs: Vec<(Reconfiguration, bool)> =
        replicas.iter().map(|(state, connected)| (*state, !connected)).collect();
    finished(trace, &downs);
    Ok(())
}

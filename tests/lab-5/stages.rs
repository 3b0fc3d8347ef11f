// 5.5: the failover state machine.

fn show_act(act: Act) -> String {
    match act {
        Act::Elected => "+elected-leader".into(),
        Act::Chosen(index) => format!("+selected-slave number {index}"),
        Act::SendNoOne => "REPLICAOF NO ONE".into(),
        Act::Promoted => "+promoted-slave".into(),
        Act::RewireNext => "tell the next replicas".into(),
        Act::RewireAll => "+failover-end-for-timeout, tell all the rest".into(),
        Act::SwitchOver => "+switch-master".into(),
        Act::NotElected => "-failover-abort-not-elected".into(),
        Act::NoReplica => "-failover-abort-no-good-slave".into(),
        Act::ReplicaTimeout => "-failover-abort-slave-timeout".into(),
    }
}

/// Lists the inputs that are set, by the names of their fields.
fn show_facts(facts: &Facts, forced: bool) -> String {
    let choice = format!("choice {}", facts.choice.unwrap_or_default());
    let inputs = [
        (forced, "forced"),
        (facts.elected, "elected"),
        (facts.election_over, "election_over"),
        (facts.choice.is_some(), choice.as_str()),
        (facts.promoted_connected, "promoted_connected"),
        (facts.promoted_is_master, "promoted_is_master"),
        (facts.promoted_down, "promoted_down"),
        (facts.rewired, "rewired"),
    ];
    let set: Vec<&str> = inputs.into_iter().filter_map(|(is_set, name)| is_set.then_some(name)).collect();
    if set.is_empty() { "no facts".into() } else { set.join(", ") }
}

/// A failover under test. The trace takes its inputs from here, because the answer can change `failover`.
struct FailoverRun {
    failover: Failover,
    stage_began: u64,
    forced: bool,
}

/// Runs one step. Returns false if the failover is over.
fn step(trace: &mut Trace, run: &mut FailoverRun, now: u64, facts: Facts, timing: &Timing) -> bool {
    let before = run.failover.stage;
    let mut elapsed = Millis(now - run.stage_began).to_string();
    if matches!(before, Stage::SendNoOne | Stage::WaitPromotion | Stage::Rewire) {
        elapsed += &format!(" of {}", timing.failover_timeout);
    }
    let input = format!("{}; {elapsed} in {before:?}", show_facts(&facts, run.forced));
    let act = score::with_input(format_args!("{now}ms # {input}"), || {
        run.failover.step(Millis(now), &facts, timing)
    });
    let mut text = act.map_or("nothing".to_string(), show_act);
    if run.failover.stage != before {
        run.stage_began = now;
        text += &format!(" ⇨ {:?}", run.failover.stage);
    }
    trace.note(Millis(now), None, format!("{input}: {text}"));
    !matches!(act, Some(Act::NotElected | Act::NoReplica | Act::ReplicaTimeout | Act::SwitchOver))
}

fn begin(trace: &mut Trace, title: &str, at: u64, forced: bool) -> FailoverRun {
    trace.note(Millis(at), None, title.to_string());
    FailoverRun { failover: Failover::new(Millis(at), Epoch(7), forced), stage_began: at, forced }
}

fn failovers(trace: &mut Trace) -> Result<(), Broken> {
    let timing = timing(5000);
    trace.title = format!("a failover, step by step (failover_timeout is {})", timing.failover_timeout);
    let none = Facts::default();
    let elected = Facts { elected: true, ..none };
    let chosen = Facts { choice: Some(1), ..none };
    let connected = Facts { promoted_connected: true, ..none };
    let master = Facts { promoted_connected: true, promoted_is_master: true, ..none };

    let mut f = begin(trace, "1. all goes well", 0, false);
    for (at, facts) in [
        (100, none),
        (200, elected),
        (300, Facts { elected: true, ..chosen }),
        (400, none),
        (500, connected),
        (600, connected),
        (700, master),
        (800, master),
        (900, Facts { rewired: true, ..master }),
    ] {
        step(trace, &mut f, at, facts, &timing);
    }
    let mut f = begin(trace, "2. nobody is elected", 10_000, false);
    step(trace, &mut f, 12_300, none, &timing);
    step(trace, &mut f, 12_301, Facts { election_over: true, ..none }, &timing);
    let mut f = begin(trace, "3. there is no replica", 20_000, false);
    step(trace, &mut f, 20_100, elected, &timing);
    step(trace, &mut f, 20_200, elected, &timing);
    let mut f = begin(trace, "4. the chosen replica cannot be reached", 30_000, false);
    step(trace, &mut f, 30_100, elected, &timing);
    step(trace, &mut f, 30_200, chosen, &timing);
    for at in [35_200, 35_201] {
        step(trace, &mut f, at, none, &timing);
    }
    let mut f = begin(trace, "5. the chosen replica does not become a master", 40_000, false);
    for (at, facts) in [
        (40_100, elected),
        (40_200, chosen),
        (44_000, connected),
        (47_000, connected),
        (49_000, connected),
        (49_001, connected),
    ] {
        step(trace, &mut f, at, facts, &timing);
    }
    let mut f = begin(trace, "6. the other replicas take too long", 50_000, false);
    for (at, facts) in [
        (50_100, elected),
        (50_200, chosen),
        (50_300, connected),
        (50_400, master),
        (55_400, master),
        (55_401, Facts { promoted_down: true, ..master }),
        (56_000, master),
        (56_100, master),
    ] {
        step(trace, &mut f, at, facts, &timing);
    }
    let mut f = begin(trace, "7. an operator forces the failover", 60_000, true);
    for (at, facts) in [(60_100, none), (60_200, chosen)] {
        step(trace, &mut f, at, facts, &timing);
    }
    let mut f = begin(trace, "8. the election lasts longer than failover_timeout", 70_000, false);
    step(trace, &mut f, 75_001, none, &timing);
    step(trace, &mut f, 75_400, elected, &timing);
    Ok(())
}

fn failover_from_seed(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    let mut rng = Rng::new(seed);
    let timing = timing(rng.between(500, 5000));
    trace.title = format!("a failover, step by step (failover_timeout is {})", timing.failover_timeout);
    let mut run = begin(trace, "a failover", 0, rng.chance(15));
    let mut now = 0;
    for _ in 0..60 {
        now += if rng.chance(10) { rng.below(timing.failover_timeout.0 * 2) } else { 100 };
        let facts = Facts {
            elected: rng.chance(30),
            election_over: rng.chance(5),
            choice: rng.chance(80).then(|| rng.below(3) as usize),
            promoted_connected: rng.chance(60),
            promoted_is_master: rng.chance(30),
            promoted_down: rng.chance(20),
            rewired: rng.chance(15),
        };
        if !step(trace, &mut run, now, facts, &timing) {
            break;
        }
    }
    Ok(())
}

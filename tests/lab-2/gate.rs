// 2.8: when a master refuses to write.

const REPLICAS: [&str; 4] = ["alpha", "bravo", "charlie", "delta"];

/// Traces whether the master may write, given the time of each replica's last ACK.
fn try_write(trace: &mut Trace, now: Millis, heard: &[Millis], gate: &WriteGate) {
    let clock = |time: Millis| format!("{}.{:03}", time.as_secs(), time.0 % 1000);
    let list = |items: Vec<String>| if items.is_empty() { "none".into() } else { items.join(", ") };
    let mut acks = Acks::new();
    for (replica, &time) in REPLICAS.into_iter().zip(heard) {
        acks.attach(time, replica);
    }
    // Each function gets its own row before the next one uses its result.
    let mut lags = Vec::new();
    for (replica, &time) in REPLICAS.into_iter().zip(heard) {
        let lag = acks.lag(now, replica).map_or("none".to_string(), |seconds| seconds.to_string());
        trace.call(format!("lag of {replica} at {}, heard {}", clock(now), clock(time)), &lag);
        lags.push(lag);
    }
    let max_lag = gate.max_lag.as_secs();
    let input = format!("good replicas, with max-lag {max_lag} s");
    let good = score::with_input(&input, || acks.good(now, gate.max_lag));
    let mut state = format!("lag {}", list(lags));
    // With a max-lag of 0 the gate is off, so the count has no effect.
    if max_lag > 0 {
        trace.call(input, good.to_string());
        state += &format!("; {good} good");
    }
    let answer = lab::may_write(gate, good).map_or("NOREPLICAS", |()| "writes");
    let times = list(heard.iter().copied().map(clock).collect());
    trace.call(
        format!("{}: heard {times}; {} within {max_lag} s", clock(now), gate.replicas),
        format!("{state}: {answer}"),
    );
}

fn gate(trace: &mut Trace) -> Result<(), Broken> {
    trace.title = "the write gate".into();
    trace.timeless = true;
    let mut acks = Acks::new();
    acks.attach(Millis::ZERO, "bravo");
    trace.call("lag of a replica that is not online", format!("{:?}", acks.lag(secs(1), "alpha")));
    let ten = secs(10);
    for (now, heard, replicas, max_lag) in [
        (20_000, [19_000, 19_500], 1, ten),
        (20_000, [19_000, 19_500], 2, ten),
        (20_000, [19_000, 19_500], 3, ten),
        (20_000, [10_000, 9_999], 2, ten),
        (20_000, [10_000, 9_999], 1, ten),
        (20_999, [10_000, 9_999], 1, ten),
        (21_000, [10_000, 9_999], 1, ten),
        (20_001, [8_999, 9_000], 1, secs(11)),
        (90_000, [10_000, 10_000], 0, ten),
        (90_000, [10_000, 10_000], 2, secs(0)),
        (90_000, [90_000, 90_000], 3, secs(0)),
        (20_000, [25_000, 5_000], 1, ten),
    ] {
        let gate = WriteGate { replicas, max_lag };
        try_write(trace, Millis(now), &heard.map(Millis), &gate);
    }
    Ok(())
}

fn gate_from_seed(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    let mut rng = Rng::new(seed);
    trace.timeless = true;
    let now = any_time(&mut rng);
    let max_lag = secs(any_of(&mut rng, &[0, 1, 2, 10, 300]));
    let gate = WriteGate { replicas: rng.below(5) as usize, max_lag };
    let heard: Vec<_> = (0..rng.below(5)).map(|_| recorded_time(&mut rng, now, max_lag)).collect();
    try_write(trace, now, &heard, &gate);
    Ok(())
}

// 4.5 and 4.6: subjectively down, and dead connections.

fn judge(
    trace: &mut Trace,
    text: String,
    kind: Kind,
    contact: &Contact,
    claims: Option<u64>,
    down_after: u64,
    periods: &Periods,
) {
    let down = lab::subjectively_down(NOW, kind, contact, claims.map(ago), Millis(down_after), periods);
    trace.call(text, if down { "down" } else { "up" });
}

fn silences(trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("subjectively down? (down-after is 5000 ms)");
    let periods = Periods::default();
    let unanswered = |millis: u64, alive: u64| Contact {
        unanswered_since: Some(ago(millis)),
        alive_at: ago(alive),
        ..good()
    };
    let cut_off =
        |alive: u64| Contact { connected_at: None, heard_at: ago(alive), alive_at: ago(alive), ..good() };
    for (text, kind, contact, claims) in [
        ("a master that has answered everything", Kind::Master, good(), None),
        (
            "nothing unanswered, last valid reply 9000 ms ago",
            Kind::Master,
            Contact { alive_at: ago(9000), ..good() },
            None,
        ),
        ("a PING unanswered for 5000 ms", Kind::Master, unanswered(5000, 6000), None),
        ("a PING unanswered for 5001 ms", Kind::Master, unanswered(5001, 6000), None),
        ("the same, for a replica", Kind::Replica, unanswered(5001, 6000), None),
        ("the same, for a sentinel", Kind::Sentinel, unanswered(5001, 6000), None),
        (
            "a PING unanswered for 900 ms, last valid reply 9000 ms ago",
            Kind::Master,
            unanswered(900, 9000),
            None,
        ),
        (
            "not connected, nothing unanswered, last valid reply 5000 ms ago",
            Kind::Master,
            cut_off(5000),
            None,
        ),
        (
            "not connected, nothing unanswered, last valid reply 5001 ms ago",
            Kind::Master,
            cut_off(5001),
            None,
        ),
        (
            "not connected, a PING unanswered for 900 ms, last valid reply 9000 ms ago",
            Kind::Master,
            Contact { connected_at: None, ..unanswered(900, 9000) },
            None,
        ),
        ("a master that has reported the role of a replica for 25000 ms", Kind::Master, good(), Some(25_000)),
        ("the same for 25001 ms", Kind::Master, good(), Some(25_001)),
        ("a replica that reports the role of a replica", Kind::Replica, good(), Some(900_000)),
        (
            "a master in the role of a replica for 100 ms, a PING unanswered for 5001 ms",
            Kind::Master,
            unanswered(5001, 6000),
            Some(100),
        ),
        ("a master that has reported the role of a replica for 24999 ms", Kind::Master, good(), Some(24_999)),
        (
            "not connected, nothing unanswered, last valid reply 9000 ms ago, an invalid one 100 ms ago",
            Kind::Master,
            Contact { heard_at: ago(100), ..cut_off(9000) },
            None,
        ),
    ] {
        judge(trace, text.into(), kind, &contact, claims, 5000, &periods);
    }
    Ok(())
}

fn near(rng: &mut Rng, bound: u64) -> u64 {
    if rng.chance(60) { (bound + rng.between(0, 4)).saturating_sub(2) } else { rng.below(60_000) }
}

fn silence_from_seed(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("subjectively down?");
    let mut rng = Rng::new(seed);
    let down_after = rng.between(100, 30_000);
    let periods = Periods { info: Millis(rng.between(100, 10_000)), ..Periods::default() };
    let unanswered = rng.chance(60).then(|| near(&mut rng, down_after));
    let alive = near(&mut rng, down_after);
    let connected = rng.chance(50);
    let claims = rng.chance(40).then(|| near(&mut rng, down_after + 2 * periods.info.0));
    let contact = Contact {
        connected_at: connected.then_some(ago(100_000)),
        unanswered_since: unanswered.map(ago),
        alive_at: ago(alive),
        ..good()
    };
    let kind = [Kind::Master, Kind::Replica, Kind::Sentinel][rng.below(3) as usize];
    let text = format!(
        "{kind:?}, down-after {down_after}, INFO every {}: connected {connected}, unanswered for {unanswered:?}, \
         last valid reply {alive} ago, in the role of a replica for {claims:?}",
        periods.info
    );
    judge(trace, text, kind, &contact, claims, down_after, &periods);
    Ok(())
}

fn inspect(trace: &mut Trace, text: String, contact: &Contact, down_after: u64, periods: &Periods) {
    let dead = lab::command_link_is_dead(NOW, contact, Millis(down_after), periods);
    trace.call(text, if dead { "replace it" } else { "keep it" });
}

fn listen(trace: &mut Trace, age: u64, silent: u64, periods: &Periods) {
    let dead = lab::hello_link_is_dead(NOW, ago(age), ago(silent), periods);
    let text = format!("for hellos: {age} ms old, silent for {silent} ms");
    trace.call(text, if dead { "replace it" } else { "keep it" });
}

fn dead_links(trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("is the connection the cause? (down-after is 10000 ms)");
    let periods = Periods::default();
    for (age, unanswered, heard) in [
        (Some(60_000), Some(5001), 5001),
        (Some(60_000), Some(5000), 5001),
        (Some(60_000), Some(5001), 5000),
        (Some(15_000), Some(9000), 9000),
        (Some(15_001), Some(9000), 9000),
        (Some(60_000), Some(9000), 100),
        (Some(60_000), None, 9000),
        (None, Some(9000), 9000),
        (Some(60_000), Some(30_000), 30_000),
    ] {
        let contact = Contact {
            connected_at: age.map(ago),
            unanswered_since: unanswered.map(ago),
            heard_at: ago(heard),
            ..good()
        };
        let age = age.map_or("no connection".to_string(), |age| format!("{age} ms old"));
        let unanswered = unanswered
            .map_or("nothing unanswered".into(), |since| format!("a PING unanswered for {since} ms"));
        inspect(trace, format!("{age}, {unanswered}, last reply {heard} ms ago"), &contact, 10_000, &periods);
    }
    for (age, silent) in [(60_000, 6000), (60_000, 6001), (15_000, 9000), (15_001, 9000)] {
        listen(trace, age, silent, &periods);
    }
    Ok(())
}

fn dead_link_from_seed(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    let mut rng = Rng::new(seed);
    let periods = Periods {
        link_min_age: Millis(rng.between(100, 20_000)),
        hello: Millis(rng.between(100, 5000)),
        ..Periods::default()
    };
    *trace = Trace::table(format!("is the connection the cause? (hello period {})", periods.hello));
    let down_after = rng.between(100, 30_000);
    let half = down_after / 2;
    let age = rng.chance(90).then(|| near(&mut rng, periods.link_min_age.0));
    let unanswered = rng.chance(90).then(|| near(&mut rng, half));
    let heard = near(&mut rng, half);
    let contact = Contact {
        connected_at: age.map(ago),
        unanswered_since: unanswered.map(ago),
        heard_at: ago(heard),
        ..good()
    };
    let text = format!(
        "down-after {down_after}, least age {}: age {age:?}, unanswered for {unanswered:?}, last reply {heard} ago",
        periods.link_min_age
    );
    inspect(trace, text, &contact, down_after, &periods);
    let (age, silent) = (near(&mut rng, periods.link_min_age.0), near(&mut rng, periods.hello.0 * 3));
    listen(trace, age, silent, &periods);
    Ok(())
}

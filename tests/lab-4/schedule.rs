// 4.1: when INFO, PING and hello are due.

fn ask_due(
    trace: &mut Trace,
    text: String,
    kind: Kind,
    contact: &Contact,
    in_trouble: bool,
    down_after: u64,
    periods: &Periods,
) {
    let mut probes = lab::due(NOW, kind, contact, in_trouble, Millis(down_after), periods);
    // The order in which the probes are sent does not matter.
    probes.sort_unstable();
    let words: Vec<&str> = probes
        .iter()
        .map(|probe| match probe {
            Probe::Info => "INFO",
            Probe::Ping => "PING",
            Probe::Hello => "hello",
        })
        .collect();
    trace.call(text, if words.is_empty() { "nothing".into() } else { words.join(", ") });
}

/// Sets the last valid reply to `heard` ms ago, and the last `PING` to `pinged` ms ago.
fn pinged_ago(contact: &mut Contact, heard: u64, pinged: u64) {
    (contact.heard_at, contact.alive_at, contact.pinged_at) = (ago(heard), ago(heard), ago(pinged));
}

fn probes(trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("what is due");
    let periods = Periods::default();
    let with = |change: fn(&mut Contact)| {
        let mut contact = good();
        change(&mut contact);
        contact
    };
    let new = with(|contact| contact.info_at = None);
    let rows: [(&str, Kind, Contact, bool, u64); 20] = [
        ("a master, nothing is old", Kind::Master, good(), false, 30_000),
        ("a master, just found", Kind::Master, new.clone(), false, 30_000),
        ("a sentinel, just found", Kind::Sentinel, new, false, 30_000),
        (
            "a master, last INFO reply 10000 ms ago",
            Kind::Master,
            with(|c| c.info_at = Some(ago(10_000))),
            false,
            30_000,
        ),
        (
            "a master, last INFO reply 10001 ms ago",
            Kind::Master,
            with(|c| c.info_at = Some(ago(10_001))),
            false,
            30_000,
        ),
        (
            "a replica, last INFO reply 1001 ms ago",
            Kind::Replica,
            with(|c| c.info_at = Some(ago(1001))),
            false,
            30_000,
        ),
        ("the same, in trouble", Kind::Replica, with(|c| c.info_at = Some(ago(1001))), true, 30_000),
        (
            "a replica in trouble, last INFO reply 1000 ms ago",
            Kind::Replica,
            with(|c| c.info_at = Some(ago(1000))),
            true,
            30_000,
        ),
        (
            "a master in trouble, last INFO reply 1001 ms ago",
            Kind::Master,
            with(|c| c.info_at = Some(ago(1001))),
            true,
            30_000,
        ),
        (
            "a sentinel in trouble, no INFO reply ever",
            Kind::Sentinel,
            with(|c| c.info_at = None),
            true,
            30_000,
        ),
        (
            "last reply and last PING 1000 ms ago",
            Kind::Replica,
            with(|c| pinged_ago(c, 1000, 1000)),
            false,
            30_000,
        ),
        (
            "last reply and last PING 1001 ms ago",
            Kind::Replica,
            with(|c| pinged_ago(c, 1001, 1001)),
            false,
            30_000,
        ),
        (
            "a reply just now, a valid one a minute ago; last PING 501 ms ago",
            Kind::Master,
            with(|c| (c.alive_at, c.pinged_at) = (ago(60_000), ago(501))),
            false,
            30_000,
        ),
        (
            "last reply a minute ago, last PING 500 ms ago",
            Kind::Master,
            with(|c| pinged_ago(c, 60_000, 500)),
            false,
            30_000,
        ),
        (
            "last reply a minute ago, last PING 501 ms ago",
            Kind::Master,
            with(|c| pinged_ago(c, 60_000, 501)),
            false,
            30_000,
        ),
        (
            "a sentinel, last reply and last PING 1001 ms ago",
            Kind::Sentinel,
            with(|c| pinged_ago(c, 1001, 1001)),
            false,
            30_000,
        ),
        (
            "down-after 300 ms, last reply and last PING 301 ms ago",
            Kind::Master,
            with(|c| pinged_ago(c, 301, 301)),
            false,
            300,
        ),
        ("last hello delivered 2000 ms ago", Kind::Master, with(|c| c.hello_at = ago(2000)), false, 30_000),
        (
            "a sentinel, last hello delivered 2001 ms ago",
            Kind::Sentinel,
            with(|c| c.hello_at = ago(2001)),
            false,
            30_000,
        ),
        (
            "a master, everything a minute ago",
            Kind::Master,
            Contact {
                info_at: Some(ago(60_000)),
                heard_at: ago(60_000),
                alive_at: ago(60_000),
                pinged_at: ago(60_000),
                hello_at: ago(60_000),
                ..good()
            },
            false,
            30_000,
        ),
    ];
    for (text, kind, contact, in_trouble, down_after) in rows {
        ask_due(trace, text.into(), kind, &contact, in_trouble, down_after, &periods);
    }
    Ok(())
}

/// A random time, usually about `period` ago.
fn around(rng: &mut Rng, period: Millis) -> Millis {
    let near = rng.between(0, 4) + period.0.saturating_sub(2);
    ago(if rng.chance(70) { near } else { rng.below(40_000) })
}

fn probes_from_seed(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("what is due");
    let mut rng = Rng::new(seed);
    let periods = Periods {
        ping: Millis(rng.between(100, 2000)),
        info: Millis(rng.between(2000, 20_000)),
        hello: Millis(rng.between(100, 3000)),
        ..Periods::default()
    };
    let down_after = if rng.chance(50) { 30_000 } else { rng.between(50, 1500) };
    let ping = periods.ping.min(Millis(down_after));
    let info = if rng.chance(50) { periods.info } else { Millis(1000) };
    let contact = Contact {
        info_at: rng.chance(90).then(|| around(&mut rng, info)),
        heard_at: around(&mut rng, ping),
        pinged_at: around(&mut rng, Millis(ping.0 / 2)),
        hello_at: around(&mut rng, periods.hello),
        ..good()
    };
    let kind = [Kind::Master, Kind::Replica, Kind::Sentinel][rng.below(3) as usize];
    let in_trouble = rng.chance(50);
    let text = format!(
        "{kind:?}, in trouble: {in_trouble}, down-after {down_after}, periods ping {} info {} hello {}; {} ago: {}",
        periods.ping,
        periods.info,
        periods.hello,
        "INFO reply, last reply, last PING, hello",
        [contact.info_at.unwrap_or_default(), contact.heard_at, contact.pinged_at, contact.hello_at]
            .map(|at| NOW.since(at).to_string())
            .join(", "),
    );
    ask_due(trace, text, kind, &contact, in_trouble, down_after, &periods);
    Ok(())
}

// 5.7 and 5.8: configuration epochs, and reconfiguring instances with the wrong role or master.

fn claims(trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("is theirs newer?");
    let config =
        |name: &str, epoch: u64| AdvertisedConfig { master: Endpoint::new(name, 6379), epoch: Epoch(epoch) };
    for (ours, theirs) in [
        (config("old", 3), config("new", 4)),
        (config("old", 3), config("new", 3)),
        (config("old", 3), config("new", 2)),
        (config("old", 3), config("old", 4)),
        (config("old", 0), config("new", 0)),
        (config("old", 9), config("new", 10)),
    ] {
        let answer = lab::newer(&ours, &theirs);
        trace.call(
            format!(
                "ours: {} in epoch {}; theirs: {} in epoch {}",
                ours.master, ours.epoch, theirs.master, theirs.epoch
            ),
            if answer { "take theirs" } else { "keep ours" },
        );
    }
    Ok(())
}

fn standing() -> Standing {
    Standing {
        master: Endpoint::new("master", 6379),
        master_is_sane: true,
        promoted: false,
        went_down_at: None,
        failover_timeout: Millis(20_000),
        hello_period: Millis(2000),
    }
}

fn judge(trace: &mut Trace, reported: &Reported, standing: &Standing) {
    let mut text = match reported {
        Reported::Master { since } => format!("\"I am a master\" for {}", NOW.since(*since)),
        Reported::ReplicaOf { master, since } => format!("\"I follow {master}\" for {}", NOW.since(*since)),
    };
    if !standing.master_is_sane {
        text += ", our master is not healthy";
    }
    if standing.promoted {
        text += ", we are promoting it";
    }
    if let Some(at) = standing.went_down_at {
        text += &format!(", went down {} ago", NOW.since(at));
    }
    let answer = match lab::correction(NOW, reported, standing) {
        Correction::Leave => "leave it",
        Correction::Convert => "make it a replica",
        Correction::Fix => "make it follow ours",
    };
    trace.call(text, answer);
}

fn corrections(trace: &mut Trace) -> Result<(), Broken> {
    *trace =
        Trace::table("which instances need a correction? (hello every 2000 ms, failover-timeout 20000 ms)");
    let usual = standing();
    let master = |millis: u64| Reported::Master { since: ago(millis) };
    let follows = |host: &str, millis: u64| Reported::ReplicaOf {
        master: Endpoint::new(host, 6379),
        since: ago(millis),
    };
    let went_down = |millis: u64| Standing { went_down_at: Some(ago(millis)), ..standing() };
    for (reported, standing) in [
        (master(8000), usual.clone()),
        (master(8001), usual.clone()),
        (master(60_000), Standing { master_is_sane: false, ..standing() }),
        (master(60_000), Standing { promoted: true, ..standing() }),
        (master(60_000), went_down(8000)),
        (master(60_000), went_down(8001)),
        (follows("master", 60_000), usual.clone()),
        (follows("other", 20_000), usual.clone()),
        (follows("other", 20_001), usual.clone()),
        (follows("other", 8001), usual),
        (follows("other", 60_000), went_down(20_000)),
        (follows("other", 60_000), Standing { master_is_sane: false, ..standing() }),
    ] {
        judge(trace, &reported, &standing);
    }
    Ok(())
}

fn correction_from_seed(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("which instances need a correction?");
    let mut rng = Rng::new(seed);
    let mut standing = Standing {
        master_is_sane: rng.chance(85),
        promoted: rng.chance(15),
        failover_timeout: Millis(rng.between(100, 30_000)),
        hello_period: Millis(rng.between(100, 3000)),
        ..standing()
    };
    let claims_master = rng.chance(50);
    let bound = if claims_master { standing.hello_period.0 * 4 } else { standing.failover_timeout.0 };
    standing.went_down_at = rng.chance(40).then(|| ago(near(&mut rng, bound)));
    let since = ago(near(&mut rng, bound));
    let reported = if claims_master {
        Reported::Master { since }
    } else {
        let host = if rng.chance(30) { "master" } else { "other" };
        Reported::ReplicaOf { master: Endpoint::new(host, 6379), since }
    };
    trace.note(
        Millis::ZERO,
        None,
        format!("hello every {}, failover-timeout {}", standing.hello_period, standing.failover_timeout),
    );
    judge(trace, &reported, &standing);
    Ok(())
}

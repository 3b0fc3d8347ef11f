// 7.3: which member gets the extra ping.

const FIVE: &str = "Exactly five places are drawn from all members.";
const OLDEST: &str = "Of the members drawn that can be pinged, ping the one whose last answer is the oldest.";

/// Checks one extra ping, and returns the randomly drawn indexes. `pong_ages` holds the age of each member's
/// last pong, or `None` if the member cannot be pinged now.
fn draw_one(trace: &mut Trace, rng: &mut Rng, pong_ages: &[Option<u64>]) -> Result<BTreeSet<usize>, Broken> {
    let mut drawn = BTreeSet::new();
    let shown: Vec<String> = pong_ages.iter().map(|&age| show_age(age)).collect();
    let input = format!("last answers [{}] ago", shown.join(" "));
    let candidate = |index: usize| {
        drawn.insert(index);
        pong_ages.get(index).copied().flatten().map(ago)
    };
    let chosen = score::with_input(&input, || lab::extra_ping(rng, pong_ages.len(), candidate));
    trace.call(
        format!("{input}, drawn {}", show_indexes(&drawn)),
        chosen.map_or("none".to_string(), |index| format!("place {index}")),
    );
    if drawn.len() > 5 {
        return Err(Broken::new(FIVE, "more than five places were looked at"));
    }
    if drawn.last().is_some_and(|&index| index >= pong_ages.len()) {
        return Err(Broken::new(FIVE, "an index beyond the end of the table was drawn"));
    }
    let answer = |index: usize| pong_ages.get(index).copied().flatten();
    let answers: BTreeSet<u64> = drawn.iter().filter_map(|index| answer(*index)).collect();
    let pinged = chosen.filter(|index| drawn.contains(index)).and_then(answer);
    match (pinged, answers.last()) {
        (None, None) if chosen.is_none() => Ok(drawn),
        (Some(pinged), Some(oldest)) if pinged == *oldest => Ok(drawn),
        (Some(pinged), _) if Some(&pinged) == answers.first() => {
            Err(Broken::new(OLDEST, "the member with the newest answer was pinged"))
        }
        (Some(_), _) => Err(Broken::new(OLDEST, "a member with a newer answer was pinged")),
        (None, _) if chosen.is_some() => {
            Err(Broken::new(OLDEST, "a member was pinged that was not drawn, or cannot be pinged"))
        }
        (None, _) => Err(Broken::new(OLDEST, "no member was pinged, although one could be")),
    }
}

/// The age of the last pong of a member that has never answered, whose time is zero.
const NEVER: u64 = NOW.0;

fn show_age(age: Option<u64>) -> String {
    match age {
        None => "-".into(),
        Some(NEVER) => "never".into(),
        Some(age) => age.to_string(),
    }
}

/// Checks that the draws reach every part of a large table.
fn check_large_table(trace: &mut Trace, rng: &mut Rng) -> Result<(), Broken> {
    let input = "100 times among 1000 members";
    let mut times = [0; 10];
    for _ in 0..100 {
        let mut drawn = BTreeSet::new();
        let candidate = |index: usize| {
            drawn.insert(index);
            Some(ago(70))
        };
        score::with_input(input, || lab::extra_ping(rng, 1000, candidate));
        drawn.range(..1000).for_each(|index| times[index / 100] += 1);
    }
    trace.call(input, format!("draws in each tenth of the table: {times:?}"));
    if times.contains(&0) {
        return Err(Broken::new(FIVE, "a part of a large table is never drawn"));
    }
    Ok(())
}

fn show_indexes(drawn: &BTreeSet<usize>) -> String {
    let shown: Vec<String> = drawn.iter().map(usize::to_string).collect();
    if shown.is_empty() { "none".into() } else { shown.join(" ") }
}

/// Checks that the draws are uniform, and that five draws of twenty members give at least four distinct ones.
fn check_randomness(trace: &mut Trace, rng: &mut Rng) -> Result<(), Broken> {
    const ROUNDS: usize = 1000;
    let mut times = [0; 20];
    for _ in 0..ROUNDS {
        // Discard the trace of each draw, which would fill many pages.
        for index in draw_one(&mut Trace::default(), rng, &[Some(100); 20])? {
            times[index] += 1;
        }
    }
    let all: usize = times.iter().sum();
    trace.call(format!("{ROUNDS} times among 20 members"), format!("{all} places, each {times:?} times"));
    if all * 10 < ROUNDS * 42 {
        return Err(Broken::new(FIVE, "fewer than five places are drawn"));
    }
    if times.iter().any(|&times| times * 40 < all || times * 10 > all) {
        return Err(Broken::new(FIVE, "some members are drawn far more often than others"));
    }
    Ok(())
}

fn extra_pings(trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("the extra ping: five draws, the oldest answer");
    let six = [None, Some(300), Some(900), Some(100), Some(700), Some(500)];
    for seed in [6, 3, 5, 1, 2, 4] {
        draw_one(trace, &mut Rng::new(seed), &six)?;
    }
    draw_one(trace, &mut Rng::new(1), &[None])?;
    draw_one(trace, &mut Rng::new(1), &[None, Some(40)])?;
    draw_one(trace, &mut Rng::new(2), &[Some(70); 4])?;
    let many: Vec<Option<u64>> = (0..20).map(|index| (index % 7 != 0).then_some(1000 - index * 10)).collect();
    for seed in 1..=4 {
        draw_one(trace, &mut Rng::new(seed), &many)?;
    }
    draw_one(trace, &mut Rng::new(1), &[None; 40])?;
    check_randomness(trace, &mut Rng::new(5))?;
    check_large_table(trace, &mut Rng::new(5))
}

fn extra_ping_from_seed(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("the extra ping");
    let mut rng = Rng::new(seed);
    let members = rng.between(1, 14);
    let reachable = rng.between(5, 100);
    let unit = one_of(&mut rng, &[1, 100, 9000]);
    let age = |rng: &mut Rng| if rng.chance(10) { NEVER } else { rng.below(12) * unit };
    let mut pong_ages: Vec<Option<u64>> =
        (0..members).map(|_| rng.chance(reachable).then(|| age(&mut rng))).collect();
    // The table includes this node, at any index.
    pong_ages[rng.below(members) as usize] = None;
    let drawn = draw_one(trace, &mut rng, &pong_ages)?;
    if drawn.is_empty() && members > 1 {
        return Err(Broken::new(FIVE, "no member was drawn"));
    }
    Ok(())
}

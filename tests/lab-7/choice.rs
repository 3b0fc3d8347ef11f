// 7.4: which members a heartbeat reports on.

/// A typical member: it is connected, and owns slots.
fn usual() -> Candidate {
    Candidate { linked: true, owns_slots: true, ..Candidate::default() }
}

fn show_candidate(index: usize, member: &Candidate) -> String {
    let mut text = name(index).to_string();
    for (flag, mark) in [
        (member.myself, "(me)"),
        (member.handshake, "(handshake)"),
        (member.no_address, "(no address)"),
        (member.suspected, "(suspected)"),
        (!member.linked && !member.myself, "(no link)"),
        (!member.owns_slots, "(no slots)"),
    ] {
        if flag {
            text += mark;
        }
    }
    text
}

/// Records the entries of a heartbeat. For the randomly drawn members only the count is recorded, and the
/// order of the entries is ignored.
fn fill(trace: &mut Trace, seed: u64, members: &[Candidate]) {
    let all = members.iter().enumerate();
    let chosen = lab::choose(&mut Rng::new(seed), all.clone().map(|(index, member)| (index, *member)));
    let is_drawn = |index: &usize| {
        let member = &members[*index];
        let never = member.myself || member.handshake || member.no_address || member.suspected;
        !never && (member.linked || member.owns_slots)
    };
    let (drawn, mut others): (Vec<usize>, Vec<usize>) = chosen.into_iter().partition(is_drawn);
    others.sort_unstable();
    let drawn = BTreeSet::from_iter(drawn).len();
    let marked: Vec<String> = all.map(|(index, member)| show_candidate(index, member)).collect();
    trace.call(
        format!("{}; seed {seed}", marked.join(" ")),
        format!("{drawn} drawn; besides: {}", names(others.into_iter().map(name))),
    );
}

fn choices(trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("which members a heartbeat reports on");
    for known in [0, 1, 2, 3, 4, 5, 6, 29, 39, 40, 49, 200, 1000] {
        trace.call(format!("{known} known"), format!("draws {}", lab::wanted(known)));
    }
    let me = Candidate { myself: true, linked: false, ..usual() };
    let six = [me, usual(), usual(), usual(), usual(), usual()];
    let with = |index: usize, other: Candidate| {
        let mut members = six;
        members[index] = other;
        members
    };
    fill(trace, 1, &six);
    fill(trace, 2, &six);
    fill(trace, 1, &[me]);
    fill(trace, 1, &[me, usual(), usual()]);
    fill(trace, 3, &with(3, Candidate { suspected: true, ..usual() }));
    fill(trace, 2, &with(3, Candidate { suspected: true, ..usual() }));
    fill(trace, 3, &with(3, Candidate { suspected: true, linked: false, owns_slots: false, ..usual() }));
    let mostly = [true, true, true, true, false].map(|suspected| Candidate { suspected, ..usual() });
    fill(trace, 4, &[&[me], &mostly[..]].concat());
    let shaking = Candidate { handshake: true, owns_slots: false, ..usual() };
    let lost = Candidate { no_address: true, ..usual() };
    fill(trace, 5, &[me, shaking, lost, usual(), usual(), usual()]);
    fill(
        trace,
        6,
        &[me, Candidate { suspected: true, ..shaking }, Candidate { suspected: true, ..lost }, usual()],
    );
    let unlinked = Candidate { linked: false, ..usual() };
    let replica = Candidate { owns_slots: false, ..usual() };
    fill(trace, 7, &[me, unlinked, replica, Candidate { linked: false, ..replica }, usual(), usual()]);
    fill(
        trace,
        8,
        &[me, Candidate { linked: false, ..replica }, usual(), unlinked, unlinked, unlinked, unlinked],
    );
    for suspected in [false, true] {
        spread(trace, 60, suspected);
    }
    Ok(())
}

/// Simulates how news about the last member spreads from one node. In each round, every informed node sends a
/// heartbeat to a random node. Ordinary news needs about a hundred rounds, and a `PFAIL` (`bad_news`) about a
/// dozen.
fn spread(trace: &mut Trace, nodes: usize, bad_news: bool) {
    let (what, rounds) = if bad_news { ("bad news", 60) } else { ("good news", 600) };
    let mut rng = Rng::new(11);
    let about = nodes - 1;
    let mut informed = BTreeSet::from([0]);
    for _ in 0..rounds {
        let before = informed.clone();
        for &sender in before.iter().filter(|_| before.len() < about) {
            let chosen = lab::choose(
                &mut rng,
                (0..nodes).map(|index| {
                    let suspected = bad_news && index == about;
                    (index, Candidate { myself: index == sender, suspected, ..usual() })
                }),
            );
            let to = rng.below(about as u64) as usize;
            if chosen.contains(&about) {
                informed.insert(to);
            }
        }
    }
    trace.call(
        format!("{what} about one member of {nodes}, after {rounds} rounds"),
        format!("{} of {about} others know it", informed.len()),
    );
}

fn choice_from_seed(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("which members a heartbeat reports on");
    let mut rng = Rng::new(seed);
    let members = rng.between(1, 26);
    let me = rng.below(members);
    let odd = rng.below(30);
    let members: Vec<Candidate> = (0..members)
        .map(|index| Candidate {
            myself: index == me,
            handshake: rng.chance(odd),
            no_address: rng.chance(odd),
            suspected: index != me && rng.chance(odd),
            linked: index != me && !rng.chance(odd),
            owns_slots: rng.chance(70),
        })
        .collect();
    trace.call(format!("{} known", members.len()), format!("draws {}", lab::wanted(members.len())));
    fill(trace, rng.next_u64() % 1000, &members);
    Ok(())
}

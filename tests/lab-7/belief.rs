// 7.5: which updates a node accepts from a gossip entry.

fn show_entry(entry: &GossipEntry) -> String {
    let mut text = if entry.failing { "failing".to_string() } else { "well".to_string() };
    text += match NOW.0.checked_sub(entry.pong_received.0) {
        Some(ago) => format!(", answered {ago} ago"),
        None => format!(", answered {} ahead", entry.pong_received.0 - NOW.0),
    }
    .as_str();
    text += match (entry.no_address, entry.same_address) {
        (true, _) => ", no address",
        (false, true) => "",
        (false, false) => ", another address",
    };
    text
}

fn show_known(known: &Known) -> String {
    let mut text = format!("answered {} ago", NOW.since(known.pong_received).0);
    for (flag, word) in [
        (known.myself, ", is this node"),
        (known.failing, ", flagged"),
        (known.waiting, ", ping unanswered"),
        (known.reported, ", reported"),
    ] {
        if flag {
            text += word;
        }
    }
    text
}

/// Records the updates that have an effect. An answer may return the others or omit them.
fn merge_entry(trace: &mut Trace, entry: &GossipEntry, known: &Known, votes: bool) {
    let belief = lab::merge(NOW, entry, known, votes);
    let mut parts = Vec::new();
    match belief.report {
        Some(true) => parts.push("report: failing".to_string()),
        Some(false) if known.reported => parts.push("report: well".to_string()),
        Some(false) | None => {}
    }
    if let Some(heard) = belief.heard.filter(|heard| *heard != known.pong_received) {
        parts.push(match NOW.0.checked_sub(heard.0) {
            Some(ago) => format!("answered {ago} ago"),
            None => format!("answered {} ahead", heard.0 - NOW.0),
        });
    }
    if belief.take_address {
        parts.push("take the address".to_string());
    }
    let sender = if votes { "a voter" } else { "a replica" };
    trace.call(
        format!("{sender}: {}; here: {}", show_entry(entry), show_known(known)),
        if parts.is_empty() { "nothing".to_string() } else { parts.join(", ") },
    );
}

fn beliefs(trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("what to take over from a gossip entry");
    let healthy =
        GossipEntry { failing: false, no_address: false, same_address: true, pong_received: ago(1000) };
    let unhealthy = GossipEntry { failing: true, ..healthy };
    let fine =
        Known { myself: false, failing: false, waiting: false, reported: false, pong_received: ago(3000) };
    let at = |pong_received| GossipEntry { pong_received, ..healthy };
    let moved = GossipEntry { same_address: false, ..healthy };
    let lost = Known { failing: true, waiting: true, ..fine };
    for (entry, known, votes) in [
        (healthy, fine, false),
        (healthy, fine, true),
        (unhealthy, fine, true),
        (unhealthy, fine, false),
        (unhealthy, Known { myself: true, ..fine }, true),
        (unhealthy, Known { failing: true, waiting: true, ..fine }, true),
        (at(ago(3000)), fine, false),
        (at(ago(3001)), fine, false),
        (at(ago(2999)), fine, false),
        (at(NOW), fine, false),
        (at(NOW + Millis(500)), fine, false),
        (at(NOW + Millis(501)), fine, false),
        (healthy, Known { waiting: true, ..fine }, true),
        (healthy, Known { reported: true, ..fine }, true),
        (healthy, Known { reported: true, ..fine }, false),
        (healthy, Known { myself: true, reported: true, ..fine }, true),
        (moved, fine, false),
        (moved, lost, false),
        (moved, lost, true),
        (GossipEntry { failing: true, ..moved }, lost, true),
        (GossipEntry { no_address: true, ..moved }, lost, false),
        (healthy, lost, false),
        (moved, Known { waiting: false, ..lost }, false),
    ] {
        merge_entry(trace, &entry, &known, votes);
    }
    Ok(())
}

fn belief_from_seed(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("what to take over from a gossip entry");
    let mut rng = Rng::new(seed);
    let known = Known {
        myself: rng.chance(10),
        failing: rng.chance(40),
        waiting: rng.chance(25),
        reported: rng.chance(25),
        pong_received: ago(rng.between(1, 3000)),
    };
    let around = if rng.chance(50) { known.pong_received } else { NOW + Millis(500) };
    let entry = GossipEntry {
        failing: rng.chance(30),
        no_address: rng.chance(20),
        same_address: rng.chance(50),
        pong_received: Millis(around.0 + rng.below(5) - 2),
    };
    merge_entry(trace, &entry, &known, rng.chance(50));
    Ok(())
}

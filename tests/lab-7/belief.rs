// 7.5: which updates a node accepts from a gossip entry.

fn show_entry(entry: &GossipEntry) -> String {
    let mut text = if entry.failing { "failing".to_string() } else { "well".to_string() };
    text += &format!(", answered {}", show_time(entry.pong_received));
    text += match (entry.no_address, entry.same_address) {
        (true, false) => ", no address",
        (true, true) => ", same but no address",
        (false, true) => "",
        (false, false) => ", another address",
    };
    text
}

fn show_known(known: &Known) -> String {
    let mut text = format!("answered {}", show_time(known.pong_received));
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
    // An entry carries whole seconds, so all times are shifted until its timestamp is one.
    let shift = Millis(entry.pong_received.0 % 1000);
    let sent = GossipEntry { pong_received: entry.pong_received - shift, ..*entry };
    let here = Known { pong_received: known.pong_received - shift, ..*known };
    let belief = lab::merge(NOW - shift, &sent, &here, votes);
    let mut parts = Vec::new();
    match belief.report {
        Some(true) => parts.push("report: failing".to_string()),
        Some(false) if known.reported => parts.push("report: well".to_string()),
        Some(false) | None => {}
    }
    if let Some(heard) = belief.heard.filter(|heard| *heard != here.pong_received) {
        parts.push(format!("answered {}", show_time(heard + shift)));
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
        (moved, fine, false),
        (moved, lost, false),
        (moved, lost, true),
        (GossipEntry { failing: true, ..moved }, lost, true),
        (GossipEntry { no_address: true, ..moved }, lost, false),
        (healthy, lost, false),
        (moved, Known { waiting: false, ..lost }, false),
        (healthy, Known { myself: true, ..fine }, true),
    ] {
        merge_entry(trace, &entry, &known, votes);
    }
    Ok(())
}

/// One seed for each combination of the eight flags.
const BELIEF_CASES: u64 = 1 << 8;

fn belief_from_seed(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("what to take over from a gossip entry");
    let mut rng = Rng::new(seed);
    let [votes, failing, no_address, same_address, flagged, waiting, reported, myself] =
        std::array::from_fn(|bit| (seed >> bit) & 1 == 1);
    let recent = ago(rng.between(1, 3000));
    let old = ago(rng.between(100_000, 9_000_000));
    let limit = NOW + Millis(500);
    // A last pong in the future comes from an earlier entry.
    for pong_received in [recent, old, Millis::ZERO, NOW + Millis(rng.between(1, 500))] {
        // A node never flags, pings or records reports about itself.
        let [flagged, waiting, reported] = [flagged, waiting, reported].map(|flag| flag && !myself);
        let known = Known { myself, failing: flagged, waiting, reported, pong_received };
        let mut around = |at: Millis| Millis(at.0 + rng.below(5) - 2);
        let next_day = NOW + Millis::from_secs(86_400);
        for heard in [NOW, around(pong_received.max(old)), around(limit), Millis::ZERO, next_day] {
            let entry = GossipEntry { failing, no_address, same_address, pong_received: heard };
            merge_entry(trace, &entry, &known, votes);
        }
    }
    Ok(())
}

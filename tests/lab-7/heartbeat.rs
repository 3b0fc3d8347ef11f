// 7.2: when a node pings a member, and when it suspects the member.

fn show_due(due: Due) -> String {
    let parts = [(due.reconnect, "reconnect"), (due.ping, "ping"), (due.suspect, "suspect")];
    let parts: Vec<&str> = parts.into_iter().filter(|(flag, _)| *flag).map(|(_, word)| word).collect();
    if parts.is_empty() { "nothing".into() } else { parts.join(", ") }
}

fn judge(trace: &mut Trace, contact: &Contact, timeout: u64) {
    let link = contact.linked.map_or("no connection".into(), |at| format!("connected {}", show_time(at)));
    let asked = match contact.ping_sent {
        Millis::ZERO => "no unanswered ping".into(),
        at if at > NOW => format!("ping sent {}", show_time(at)),
        at => format!("ping unanswered for {}", NOW.since(at).0),
    };
    trace.call(
        format!(
            "{link}, {asked}, last answer {}, last packet {}",
            show_time(contact.pong_received),
            show_time(contact.data_received)
        ),
        show_due(lab::due(NOW, contact, Millis(timeout))),
    );
}

/// A long-established connection, with the given ages of the last pong and of the pending ping, if any.
fn contact(answered: u64, asked: Option<u64>) -> Contact {
    Contact {
        linked: Some(ago(90_000)),
        ping_sent: asked.map_or(Millis::ZERO, ago),
        pong_received: ago(answered),
        data_received: ago(answered),
    }
}

fn dues(trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("what is due (milliseconds; the node timeout is 1000)");
    let linked = |contact: Contact, since: Option<u64>| Contact { linked: since.map(ago), ..contact };
    let packet = |contact: Contact, since: u64| Contact { data_received: ago(since), ..contact };
    for contact in [
        contact(500, None),
        contact(501, None),
        contact(501, Some(100)),
        linked(contact(501, None), None),
        linked(contact(501, None), Some(20)),
        packet(contact(501, None), 10),
        contact(900, Some(500)),
        contact(900, Some(501)),
        packet(contact(900, Some(501)), 500),
        packet(contact(900, Some(501)), 501),
        linked(contact(900, Some(501)), Some(1000)),
        linked(contact(900, Some(501)), Some(1001)),
        linked(contact(900, Some(501)), None),
        linked(contact(1400, Some(1000)), Some(400)),
        linked(contact(1400, Some(1001)), Some(400)),
        linked(contact(1400, Some(1001)), None),
        packet(linked(contact(1400, Some(1001)), Some(400)), 1000),
        packet(linked(contact(1400, Some(1001)), Some(400)), 1001),
        contact(2000, Some(1001)),
        contact(9000, None),
    ] {
        judge(trace, &contact, 1000);
    }
    trace.note(Millis::ZERO, None, "gossip from a node whose clock is ahead has set the last answer");
    judge(trace, &Contact { pong_received: NOW + Millis(300), ..contact(900, None) }, 1000);
    trace.note(Millis::ZERO, None, "a member that has never answered");
    for asked in [None, Some(100), Some(1001)] {
        let new = Contact { pong_received: Millis::ZERO, data_received: Millis::ZERO, ..contact(0, asked) };
        judge(trace, &linked(new, Some(100)), 1000);
    }
    trace.note(Millis::ZERO, None, "a node timeout of 999: half of it is 499");
    judge(trace, &contact(499, None), 999);
    judge(trace, &contact(500, None), 999);
    trace.note(Millis::ZERO, None, "a member that answers in 20 ms, and dies 6,300 ms after the start");
    lifetime(trace, 1000, Some(6300), None);
    trace.note(
        Millis::ZERO,
        None,
        "a connection that loses everything from 3,050 ms on, to a member that is alive",
    );
    lifetime(trace, 1000, None, Some(3050));
    Ok(())
}

/// Simulates the cron ticks of a node whose peer dies, or whose connection silently drops packets. Records
/// only the ticks at which an action is due.
fn lifetime(trace: &mut Trace, timeout: u64, dies: Option<u64>, drops_from: Option<u64>) {
    let start = NOW;
    let mut contact =
        Contact { linked: Some(start), ping_sent: Millis::ZERO, pong_received: start, data_received: start };
    // When the last ping was written to the current connection.
    let mut written = start;
    for step in 1..=90 {
        let now = start + Millis(step * 100);
        let alive = dies.is_none_or(|at| written.since(start).0 < at);
        let passes = contact.linked != Some(start) || drops_from.is_none_or(|at| written.since(start).0 < at);
        if contact.ping_sent != Millis::ZERO && alive && passes {
            let answered = written + Millis(20);
            (contact.pong_received, contact.data_received) = (answered, answered);
            contact.ping_sent = Millis::ZERO;
        }
        let due = score::with_input(format_args!("at {now}: {contact:?}"), || {
            lab::due(now, &contact, Millis(timeout))
        });
        if due != Due::default() {
            trace.call(format!("{} ms after the start", step * 100), show_due(due));
        }
        if due.suspect {
            return;
        }
        if due.reconnect {
            // The ping is resent on the new connection, and keeps its original time.
            (contact.linked, written) = (Some(now), now);
        }
        if due.ping {
            (contact.ping_sent, written) = (now, now);
        }
    }
}

fn due_from_seed(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    let mut rng = Rng::new(seed);
    let timeout = node_timeout(&mut rng);
    *trace = Trace::table(format!("what is due (the node timeout is {timeout})"));
    let clock_set_back = rng.chance(15);
    let time = |rng: &mut Rng| {
        let edge = one_of(rng, &[timeout / 2, timeout / 2, timeout, timeout, 20 * timeout]);
        let distance = near(rng, edge);
        if clock_set_back && rng.chance(40) { NOW + Millis(distance) } else { ago(distance) }
    };
    for _ in 0..8 {
        let contact = Contact {
            linked: rng.chance(75).then(|| time(&mut rng)),
            ping_sent: if rng.chance(60) { time(&mut rng) } else { Millis::ZERO },
            pong_received: match rng.below(10) {
                0 => Millis::ZERO,
                1 => NOW + Millis(rng.between(1, 500)),
                _ => time(&mut rng),
            },
            data_received: if rng.chance(10) { Millis::ZERO } else { time(&mut rng) },
        };
        judge(trace, &contact, timeout);
    }
    Ok(())
}

//! The sequence diagram of a learner's failing run, for the page of `cargo workbook show`.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use core_types::Millis;
use trace::{Kind, MARK, Trace};

use crate::figure::figure;
use crate::language::English;

/// More lanes would not fit on a phone. In a larger group, the least involved members share the last one.
const MAX_LANES: usize = 6;
const SHARED_LANE: &str = "others";

/// An arrow is drawn when its message is sent, so a message that takes this long also gets a row on arrival.
const DELAY: Millis = Millis(20);

/// Renders the events of a verdict. Those whose indexes are in `violation` are marked.
pub fn diagram(verdict: &Trace, violation: &[usize]) -> String {
    figure("run", &annotate(verdict, violation), "The events of the verdict. Time runs downwards.", &English)
}

fn annotate(verdict: &Trace, violation: &[usize]) -> Trace {
    let lanes = lanes(verdict, violation);
    let mut drawn = Trace { hosts: lanes.clone(), ..Trace::new(&verdict.title) };
    let lane = |host: &String| if lanes.contains(host) { host.clone() } else { SHARED_LANE.into() };
    let note = |host: &String, text: &str| {
        let label = if lanes.contains(host) { text.into() } else { format!("{host} {text}") };
        Kind::Note { host: Some(lane(host)), label }
    };
    let mut sent = BTreeMap::new();
    for (index, event) in verdict.events.iter().enumerate() {
        let has_lanes = hosts(&event.kind).iter().all(|host| lanes.contains(host));
        let kind = match &event.kind {
            kind if has_lanes => kind.clone(),
            Kind::Send { id, from, to, label } => Kind::Send {
                id: *id,
                from: lane(from),
                to: lane(to),
                label: format!("{from} → {to}: {label}"),
            },
            Kind::State { host, label } | Kind::Note { host: Some(host), label } => note(host, label),
            Kind::Down { host } => note(host, "crashes"),
            Kind::Up { host } => note(host, "starts again"),
            kind => kind.clone(),
        };
        drawn.push(event.at, kind);
        let is_marked = violation.contains(&index);
        if let Kind::Send { id, from, to, label } = &event.kind {
            sent.insert(id, (event.at, from, to, label));
        } else if let Kind::Receive { id } = &event.kind
            && let Some((at, from, to, label)) = sent.remove(id)
            && (is_marked || event.at.since(at) >= DELAY)
        {
            drawn.push(event.at, note(to, &format!("receives from {from}: {label}")));
        }
        if is_marked {
            let is_last = violation.iter().all(|other| *other <= index);
            let text = if is_last { "The rule is broken here" } else { "Part of the violation" };
            drawn.note(event.at, None, format!("{MARK}{text}"));
        }
    }
    drawn
}

/// The hosts that take part in an event.
fn hosts(kind: &Kind) -> Vec<&String> {
    match kind {
        Kind::Send { from, to, .. } => vec![from, to],
        Kind::State { host, .. } | Kind::Down { host } | Kind::Up { host } => vec![host],
        Kind::Note { host, .. } => Vec::from_iter(host),
        Kind::Receive { .. } | Kind::Drop { .. } | Kind::Call { .. } | Kind::Fault { .. } => Vec::new(),
    }
}

/// The names of the lanes. The hosts of the violation have priority, and then those with the most events.
fn lanes(verdict: &Trace, violation: &[usize]) -> Vec<String> {
    let mut involvement: BTreeMap<&String, (bool, usize)> = BTreeMap::new();
    for (index, event) in verdict.events.iter().enumerate() {
        for host in hosts(&event.kind) {
            let (is_in_violation, events) = involvement.entry(host).or_default();
            *is_in_violation |= violation.contains(&index);
            *events += 1;
        }
    }
    let mut ranked = Vec::from_iter(involvement.keys().copied());
    ranked.sort_by_key(|host| Reverse(involvement[host]));
    let is_crowded = ranked.len() > MAX_LANES;
    let chosen = BTreeSet::from_iter(ranked.into_iter().take(MAX_LANES - usize::from(is_crowded)));
    let own = verdict.hosts.iter().filter(|host| chosen.contains(host)).cloned();
    own.chain(is_crowded.then(|| SHARED_LANE.into())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_delayed_message_is_shown_on_arrival_and_the_violation_is_marked() {
        let mut run = Trace::default();
        run.host("idle");
        let vote = run.send(Millis(1), "a", "b", "Vote");
        run.state(Millis(5), "a", "reports Leader");
        run.receive(Millis(900), vote);
        run.state(Millis(900), "b", "reports Leader");
        let drawn = annotate(&run, &[1, 3]);
        assert_eq!(drawn.hosts, ["a", "b"]);
        assert_eq!(
            drawn.lines(),
            [
                "5ms  a   reports Leader",
                "5ms  # ▲ Part of the violation",
                "900ms  a → b   Vote",
                "900ms  b   # receives from a: Vote",
                "900ms  b   reports Leader",
                "900ms  # ▲ The rule is broken here",
            ]
        );
    }

    #[test]
    fn a_large_group_shares_a_lane_but_keeps_its_names() {
        let mut run = Trace::default();
        for member in 10..99 {
            run.message(Millis(1), &format!("n{member}"), "n0", "Ping");
        }
        run.state(Millis(2), "n99", "reports Dead");
        let drawn = annotate(&run, &[run.events.len() - 1]);
        assert_eq!(drawn.hosts, ["n10", "n0", "n11", "n12", "n99", "others"]);
        assert!(drawn.lines().contains(&"1ms  others → n0   n50 → n0: Ping".into()));
    }
}

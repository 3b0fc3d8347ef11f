// Exercise 11.4: R, a replica of A (epoch 3), wins the election of epoch 7. B receives R's heartbeats.

use lab::role::{Epochs, Known, applies};

const NO_STEP_BACK: &str =
    "Never step back: a receiver does not return to a role that the sender has given up.";
const APPLIES_THE_LATEST: &str = "Accept real changes: the latest heartbeat is applied, after at most a node timeout if its configuration epoch is smaller.";

/// The heartbeats that R can send, oldest first: its role, its current epoch and its configuration epoch.
const HEARTBEATS: [(&str, u64, u64); 5] = [
    ("replica of A", 6, 3),
    ("replica of A", 7, 3),
    ("master", 7, 7),
    ("replica of A", 8, 8),
    ("replica of C", 8, 2),
];
const BEFORE: usize = 0;
const CANDIDATE: usize = 1;
const PROMOTED: usize = 2;
const DEMOTED: usize = 3;
const MOVED: usize = 4;

/// The time at which a heartbeat arrives, its connection, and its index in [`HEARTBEATS`].
type Arrival = (u64, usize, usize);

fn heartbeats(trace: &mut Trace) -> Result<(), Broken> {
    let moved = [(3000, 1, DEMOTED), (5000, 3, MOVED), (13_000, 3, MOVED), (21_000, 3, MOVED)];
    play_cases(
        trace,
        &[
            ("the bug report", &|trace| receive(trace, &[(40, 2, BEFORE)])),
            ("ordinary heartbeats; then A wins epoch 8", &|trace| {
                receive(trace, &[(1000, 2, PROMOTED), (3000, 2, DEMOTED)])
            }),
            ("a ping from R's time as a candidate", &|trace| receive(trace, &[(60, 2, CANDIDATE)])),
            ("A wins epoch 8; then R moves to C, and reconnects", &|trace| receive(trace, &moved)),
            ("a connection stalls for 20 seconds", &|trace| receive(trace, &[(20_000, 2, BEFORE)])),
        ],
    )
}

fn heartbeats_from_seed(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    let mut rng = Rng::new(seed);
    let mut at = rng.below(NODE_TIMEOUT.0);
    let mut arrivals = vec![(at, 2, if rng.chance(50) { BEFORE } else { CANDIDATE })];
    for heartbeat in [PROMOTED, DEMOTED, MOVED, MOVED, MOVED] {
        at += rng.between(1, 10_000);
        arrivals.push((at, rng.between(1, 3) as usize, heartbeat));
    }
    receive(trace, &arrivals)
}

/// R's promotion arrives at time 0 on connection 1, followed by the other heartbeats.
fn receive(trace: &mut Trace, others: &[Arrival]) -> Result<(), Broken> {
    let (mut applied, mut since, mut on_link) =
        (BEFORE, Millis::ZERO, [Epoch(0), Epoch(3), Epoch(3), Epoch(0)]);
    trace.state(Millis::ZERO, "R", "was a replica of A, and has won the election of epoch 7");
    for &(at, link, index) in [(0, 1, PROMOTED)].iter().chain(others) {
        let (at, (role, current, config)) = (Millis(at), HEARTBEATS[index]);
        let packet = Epochs { current: Epoch(current), config: Epoch(config) };
        let known =
            Known { epoch: Epoch(HEARTBEATS[applied].2), age: at.since(since), on_this_link: on_link[link] };
        on_link[link] = on_link[link].max(packet.config);
        trace.message(
            at,
            "R",
            "B",
            format!("connection {link}: {role}, current epoch {current}, config epoch {config}"),
        );
        if with_input(format_args!("{packet:?}, {known:?}"), || applies(packet, known, NODE_TIMEOUT)) {
            trace.state(at, "B", format!("lists R as {role}"));
            if index < applied {
                let detail = format!("B went back to \"{role}\". R's slots have no owner");
                return broken(trace, NO_STEP_BACK, detail);
            }
            since = if index == applied { since } else { at };
            applied = index;
        } else {
            trace.state(at, "B", "ignores it");
            let first = others.iter().find(|other| other.2 == index).map_or(at, |other| Millis(other.0));
            if index >= applied && (packet.config >= known.epoch || at.since(first) > NODE_TIMEOUT) {
                return broken(trace, APPLIES_THE_LATEST, format!("B ignored R's latest heartbeat: {role}"));
            }
        }
    }
    Ok(())
}

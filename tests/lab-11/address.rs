//! 11.3: the master A restarts. R is its replica, and B is the master of another shard.

use core_types::{Broken, Millis, NodeId, Rng};
use score::with_input;
use trace::Trace;

use super::lab::address::{Entry, Event, is_watched, starts_sync};
use super::support::{Case, NODE_TIMEOUT, broken, play_cases};

const ONLY_ITS_MASTER: &str = "Keep the data: a replica copies no node other than its master.";
const RESUMES: &str = "Resume replication: a replica synchronises with its master when that is back.";
const FLAGS_THE_SILENT: &str =
    "Know the members: every member that stays silent is flagged PFAIL, and nothing else is.";

pub(super) fn restarts(trace: &mut Trace) -> Result<(), Broken> {
    play_cases(
        trace,
        &[
            Case {
                title: "the bug report",
                why: "R has the last copy of the shard, so it must keep that copy and replace A.",
                play: &|trace| restart(trace, &mut Rng::new(1), true, 1),
            },
            Case {
                title: "A restarts with its files",
                why: "A is still R's master, so R must catch up, or a later failover would lose every write \
                      since the restart.",
                play: &|trace| restart(trace, &mut Rng::new(1), false, 1),
            },
            Case {
                title: "three silent entries",
                why: "Failovers and operators rely on the flags, so every silent member needs one, whatever \
                      its role; a node that never joined cannot fail.",
                play: &silent_entries,
            },
            Case {
                title: "a replica crashes",
                why: "A dead replica that is listed as healthy hides that its master has no copy left to \
                      fail over to.",
                play: &crashed_replica,
            },
        ],
    )
}

pub(super) fn restart_from_seed(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    let mut rng = Rng::new(seed);
    let (is_wiped, other_packets) = (rng.chance(50), rng.below(4));
    restart(trace, &mut rng, is_wiped, other_packets)
}

fn restart(trace: &mut Trace, rng: &mut Rng, is_wiped: bool, other_packets: u64) -> Result<(), Broken> {
    let [a, b, n] = [(); 3].map(|()| NodeId::random(rng));
    trace.state(Millis::ZERO, "R", "replica of A, with 1000 of A's 1020 keys");
    trace.down(Millis::ZERO, "A");
    let (name, id, keys) = if is_wiped { ("N", n, 0) } else { ("A", a, 1020) };
    let files = if is_wiped { "an empty disk, and so with a new ID" } else { "its files" };
    trace.state(Millis(1000), name, format!("starts at A's address, with {files}"));
    let mut events = vec![("", Event::Connected)];
    events.extend((0..other_packets).map(|_| ("B", Event::Packet(b))));
    events.push((name, Event::Packet(id)));
    let has_synced = events.into_iter().zip((2000..).step_by(10)).any(|((sender, event), at)| {
        match event {
            Event::Connected => trace.state(Millis(at), "R", "connects its replication link to A's address"),
            Event::Packet(_) => trace.message(Millis(at), sender, "R", "PONG"),
        }
        starts_sync(a, event)
    });
    if has_synced {
        trace.message(trace.now(), "R", name, "PSYNC");
        trace.state(trace.now(), "R", format!("has {keys} keys"));
    }
    match (is_wiped, has_synced) {
        (false, true) => return Ok(()),
        (false, false) => {
            trace.state(Millis(60_000), "R", "has 1000 keys");
            return broken(trace, RESUMES, "R had not sent PSYNC. A had been back since 1000 ms");
        }
        (true, true) => {
            return broken(trace, ONLY_ITS_MASTER, "R replaced the last copy of the shard with N's 0 keys");
        }
        (true, false) => {
            trace.state(Millis(3000), "B", "pings A's address, and N answers: A is master,noaddr");
        }
    }
    if !watches(Entry { is_master: true, in_handshake: false, no_address: true }) {
        trace.state(Millis(60_000), "B", "cluster_state:ok, and a GET for A's slot gets MOVED 3300 :0");
        return broken(trace, FLAGS_THE_SILENT, "A was silent but not flagged, so R could not replace it");
    }
    trace.state(NODE_TIMEOUT, "B", "flags A PFAIL, and the other masters agree");
    trace.state(NODE_TIMEOUT + Millis(500), "R", "wins the election, with 1000 keys");
    Ok(())
}

fn watches(entry: Entry) -> bool {
    with_input(format_args!("{entry:?}"), || is_watched(entry))
}

fn silent_entries(trace: &mut Trace) -> Result<(), Broken> {
    let entries = [
        ("C", "a master that has crashed", [true, false, false]),
        ("D", "a replica whose address has a new ID", [false, false, true]),
        ("E", "a handshake after a CLUSTER MEET with a wrong port", [false, true, false]),
    ];
    let mut flagged = Vec::new();
    for (name, what, [is_master, in_handshake, no_address]) in entries {
        trace.state(Millis::ZERO, "B", format!("lists {name}, {what}"));
        flagged.extend(watches(Entry { is_master, in_handshake, no_address }).then_some(name));
    }
    let flagged = format!("[{}]", flagged.join(", "));
    trace.state(NODE_TIMEOUT, "B", format!("flags {flagged}"));
    if flagged == "[C, D]" {
        return Ok(());
    }
    broken(trace, FLAGS_THE_SILENT, format!("B flagged {flagged}. The silent members are C and D"))
}

fn crashed_replica(trace: &mut Trace) -> Result<(), Broken> {
    trace.state(Millis::ZERO, "B", "lists R, a replica that has crashed and still has its address");
    if !watches(Entry { is_master: false, in_handshake: false, no_address: false }) {
        trace.state(Millis(60_000), "B", "lists R as healthy");
        return broken(trace, FLAGS_THE_SILENT, "B had not flagged the silent replica R");
    }
    trace.state(NODE_TIMEOUT, "B", "flags R PFAIL");
    Ok(())
}

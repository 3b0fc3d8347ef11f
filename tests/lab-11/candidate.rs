// Exercise 11.1: A, the master of shard 1, fails. The first of its replicas to ask for votes wins.

use lab::candidate::{Replica, election_offset, may_stand};

const KEEP_THE_DATA: &str =
    "Keep the data: no election replaces a shard's data with an older, empty or foreign copy.";
const BEST_TAKES_OVER: &str =
    "Fail over promptly: if a replica can safely take over, the best one does, without extra delay.";
const NO_FAILOVER: &str = "Obey the operator: a replica with cluster-replica-no-failover never stands.";

/// A replica of A, and the time at which it learns that A has failed.
type Sibling = (Replica, u64);

fn sibling(synced_in: u64, offset: u64) -> Sibling {
    let (synced_in, offset) = (Some(synced_in), Offset(offset));
    (Replica { shard: 1, synced_in, offset, link_is_up: false, no_failover: false, validity_factor: 10 }, 0)
}

fn elections(trace: &mut Trace) -> Result<(), Broken> {
    let (moved, good) = (sibling(2, 9000), sibling(1, 900));
    let (late, barred) = ((good.0, 2000), (Replica { no_failover: true, ..good.0 }, 0));
    play_cases(
        trace,
        &[
            ("the bug report", &|trace| election(trace, 10, &[moved, sibling(1, 700), good])),
            ("the moved replica is the only one", &|trace| election(trace, 10, &[moved])),
            ("shard 1 has had no writes", &|trace| {
                election(trace, 10, &[moved, sibling(1, 0), sibling(1, 0)])
            }),
            ("a replica must not fail over", &|trace| election(trace, 10, &[barred, sibling(1, 700)])),
            ("a cache with validity factor 0", &|trace| election(trace, 0, &[moved])),
            ("validity factor 0, and a late replica", &|trace| election(trace, 0, &[moved, late])),
        ],
    )
}

fn election_from_seed(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    let mut rng = Rng::new(seed);
    let (factor, count) = (10 * rng.below(2), rng.between(1, 4));
    let draw = |_| {
        let (mut replica, _) = sibling(rng.between(1, 2), 100 * rng.between(1, 99));
        replica.no_failover = rng.chance(15);
        // Exercise 9.2 bars a replica that has never synchronised, unless the factor is 0.
        if factor == 0 && rng.chance(20) {
            (replica.synced_in, replica.offset) = (None, Offset(0));
        }
        (replica, 0)
    };
    trace.note(Millis::ZERO, None, format!("The validity factor is {factor}"));
    election(trace, factor, &Vec::from_iter((0..count).map(draw)))
}

fn election(trace: &mut Trace, validity_factor: u64, siblings: &[Sibling]) -> Result<(), Broken> {
    let replicas =
        Vec::from_iter(siblings.iter().map(|(replica, _)| Replica { validity_factor, ..*replica }));
    let (all, name) = (0..replicas.len(), |index: usize| format!("R{}", index + 1));
    let has_data = |index: &usize| replicas[*index].synced_in == Some(1);
    let is_allowed = |index: &usize| !replicas[*index].no_failover;
    for (index, Replica { synced_in, offset, no_failover, .. }) in replicas.iter().enumerate() {
        let past = match synced_in {
            Some(1) => format!("in sync with A, at offset {offset}"),
            Some(_) => format!("just moved from shard 2, at offset {offset}; waits for A's snapshot"),
            None => "new; waits for A's snapshot".into(),
        };
        let setting = if *no_failover { "; cluster-replica-no-failover" } else { "" };
        let lag = if siblings[index].1 > 0 { "; will hear of a failure late" } else { "" };
        trace.state(Millis::ZERO, &name(index), past + setting + lag);
    }
    trace.fault(Millis::ZERO, "A, the master of shard 1, crashes and is flagged FAIL");
    let mut offsets = Vec::new();
    for index in all.clone() {
        let replica = &replicas[index];
        offsets.push(with_input(format_args!("{replica:?}"), || election_offset(replica)));
        trace.state(Millis::ZERO, &name(index), format!("announces offset {}", offsets[index]));
    }
    let (mut by_notice, mut requests) = (Vec::from_iter(all.clone()), Vec::new());
    by_notice.sort_by_key(|index| siblings[*index].1);
    for index in by_notice {
        let rank = all.clone().filter(is_allowed).filter(|other| offsets[*other] > offsets[index]).count();
        let asks_at = siblings[index].1 + 500 + 1000 * rank as u64;
        let replica = &replicas[index];
        let peer_has_data = all.clone().filter(has_data).any(|other| other != index);
        let stands =
            with_input(format_args!("{replica:?}, {peer_has_data}"), || may_stand(replica, peer_has_data));
        let plan =
            if stands { format!("rank {rank}: will ask at {asks_at} ms") } else { "does not stand".into() };
        trace.state(Millis::ZERO, &name(index), plan);
        requests.extend(stands.then_some((asks_at, index)));
    }
    let best = all.clone().filter(has_data).filter(is_allowed).max_by_key(|index| replicas[*index].offset);
    let any_will_do = validity_factor == 0 && !all.clone().any(|index| has_data(&index));
    let Some((at, winner)) = requests.into_iter().min() else {
        trace.note(Millis(60_000), None, "shard 1 still has no master");
        let Some(fit) = best.or(all.clone().find(is_allowed).filter(|_| any_will_do)) else { return Ok(()) };
        let reason = match best {
            Some(_) => format!("it has the data, at offset {}", replicas[fit].offset),
            None => "the operator accepts any copy".into(),
        };
        let detail = format!("no election had begun. {} could take over: {reason}", name(fit));
        return broken(trace, BEST_TAKES_OVER, detail);
    };
    let (name, offset) = (name(winner), replicas[winner].offset);
    trace.state(Millis(at), &name, "wins the election; the other nodes of shard 1 will copy it");
    match best.map(|best| (replicas[best].offset, siblings[best].1 + 500)) {
        _ if !is_allowed(&winner) => broken(trace, NO_FAILOVER, format!("{name} became master")),
        _ if !has_data(&winner) && !any_will_do => {
            let detail =
                format!("{name} won with offset {}, but without a single key of shard 1", offsets[winner]);
            broken(trace, KEEP_THE_DATA, detail)
        }
        Some((best, _)) if offset < best => {
            broken(trace, KEEP_THE_DATA, format!("{name} won at offset {offset}. A sibling had {best}"))
        }
        Some((_, due)) if at > due => {
            broken(trace, BEST_TAKES_OVER, format!("{name} won. It could have asked at {due} ms"))
        }
        _ => Ok(()),
    }
}

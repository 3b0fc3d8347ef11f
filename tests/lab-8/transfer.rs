//! 8.7: migrating one slot.

use std::mem::discriminant;

use bytes::Bytes;
use core_types::{Broken, Millis};
use trace::Trace;

use super::lab::{NodeCommand, NodeReply, Progress, Stage, Transfer};
use super::support::slot;
use super::world::World;

fn names(keys: &[Bytes]) -> String {
    let show = |key: &Bytes| if key.is_empty() { "\"\"".into() } else { key.escape_ascii().to_string() };
    let mut names: Vec<String> = keys.iter().map(show).collect();
    // The order within one `MIGRATE` does not matter.
    names.sort_unstable();
    names.join(" ")
}

fn show_command(command: Option<&NodeCommand<char>>) -> String {
    match command {
        None => "nothing".into(),
        Some(NodeCommand::Importing { at, from }) => format!("{at}: SETSLOT IMPORTING {from}"),
        Some(NodeCommand::Migrating { at, to }) => format!("{at}: SETSLOT MIGRATING {to}"),
        Some(NodeCommand::GetKeys { at }) => format!("{at}: GETKEYSINSLOT"),
        Some(NodeCommand::MigrateKeys { at, to, keys, replace }) => {
            format!("{at}: MIGRATE to {to}{} {}", if *replace { " REPLACE" } else { "" }, names(keys))
        }
        Some(NodeCommand::Node { at, owner }) => format!("{at}: SETSLOT NODE {owner}"),
    }
}

fn show_reply(reply: &NodeReply) -> String {
    match reply {
        NodeReply::Ok => "OK".into(),
        NodeReply::Keys(keys) if keys.is_empty() => "no keys".into(),
        NodeReply::Keys(keys) => names(keys),
        NodeReply::AlreadyTheOwner => "I'm already the owner".into(),
        NodeReply::BusyKey => "BUSYKEY".into(),
        NodeReply::NotAMaster => "only with masters".into(),
        NodeReply::Error => "an error".into(),
        NodeReply::NoReply => "no answer".into(),
    }
}

/// Feeds one reply to the transfer, and records the command, the reply and the result.
fn advance(trace: &mut Trace, transfer: &mut Transfer<char>, reply: NodeReply) -> Progress {
    let command = transfer.next_command();
    let input = format!("{} → {}", show_command(command.as_ref()), show_reply(&reply));
    let stage = discriminant(&transfer.stage);
    let moved_before = transfer.moved;
    let progress = score::with_input(&input, || transfer.answered(reply));
    // A row shows all that its step has changed, so that a wrong step does not fail in a later row.
    let mut next = match progress {
        Progress::Continue => format!("go on: {}", show_command(transfer.next_command().as_ref())),
        Progress::Again => format!("again: {}", show_command(transfer.next_command().as_ref())),
        Progress::Done if transfer.next_command().is_some() => {
            format!("done, but the stage is {:?}", transfer.stage)
        }
        Progress::Done => format!("done, {} keys moved", transfer.moved),
        Progress::Stuck if discriminant(&transfer.stage) != stage => {
            format!("stuck, but the stage has changed to {:?}", transfer.stage)
        }
        Progress::Stuck => "stuck".to_string(),
    };
    if transfer.moved != moved_before && progress != Progress::Done {
        next += &format!("; keys moved: {}", transfer.moved);
    }
    trace.call(input, next);
    progress
}

fn keys(names: &[&str]) -> NodeReply {
    NodeReply::Keys(names.iter().map(|name| Bytes::copy_from_slice(name.as_bytes())).collect())
}

/// Why the reference goes from `stage` to its next stage after `reply`.
fn reason(stage: &Stage, reply: &NodeReply) -> &'static str {
    match (stage, reply) {
        (Stage::Announce(_) | Stage::Done, _) => {
            "Gossip also spreads the new owner, so after any reply to `Announce`, or none, the next master \
             follows; after the last, stage and result are both `Done`."
        }
        (Stage::MigrateKeys { .. }, NodeReply::NoReply) => {
            "The keys may have arrived although the reply was lost, so the same `MigrateKeys` is repeated \
             with `replace`, or it would fail with BUSYKEY."
        }
        (Stage::MigrateKeys { .. }, NodeReply::BusyKey) => {
            "Clients use the source's copy until it has moved, so this tool lets that copy win, and \
             repeats the same `MigrateKeys` with `replace`."
        }
        (_, NodeReply::NoReply) => {
            "Without a reply, the command may not have been executed; it is safe to repeat, so the stage \
             stays and the result is `Again`."
        }
        (Stage::Importing, NodeReply::Ok) => {
            "The target now expects the slot, so `Migrating` follows, which makes the source redirect \
             clients there."
        }
        (Stage::Importing, NodeReply::AlreadyTheOwner) => {
            "An earlier attempt has completed the handover, so `Release` follows; otherwise the source \
             might keep its claim and its flag."
        }
        (Stage::Migrating, NodeReply::Ok) => {
            "The source now creates no more keys in the slot, so `GetKeys` follows, to find those that must \
             move."
        }
        (Stage::GetKeys, NodeReply::Keys(keys)) if keys.is_empty() => {
            "The source is empty, so `HandOver` follows: the target takes the slot before the source gives \
             it up, or each would redirect to the other."
        }
        (Stage::GetKeys, NodeReply::Keys(_)) => {
            "The listed keys are sent without `replace`, which is only for a repeated `MigrateKeys`; they \
             count in `moved` only once they have arrived."
        }
        (Stage::MigrateKeys { .. }, NodeReply::Ok) => {
            "These keys have arrived, so each adds 1 to `moved`; `GetKeys` follows, because a key that is \
             left on the source at the handover would be lost."
        }
        (Stage::HandOver, NodeReply::Ok) => {
            "The target owns the slot now, so `Release` follows; otherwise the source would keep its \
             MIGRATING flag."
        }
        (Stage::Release, NodeReply::Ok) => {
            "The source has given the slot up, so `Announce(0)` follows; if there is no other master to \
             tell, stage and result are both `Done`."
        }
        (Stage::Release, NodeReply::NotAMaster) => {
            "A source that loses its last slot becomes a replica, so this reply counts as OK: `Announce(0)` \
             follows, or `Done` if there is no other master."
        }
        _ => {
            "This command was refused, so the stage stays and the result is `Stuck`; continuing could lose \
             keys, whereas an open slot still serves its clients."
        }
    }
}

pub(super) fn transfers(trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("slot 9252 from S to T");
    let ok = || NodeReply::Ok;
    let runs: Vec<(&str, &[char], Vec<NodeReply>)> = vec![
        (
            "1. all goes well",
            &['O', 'P'],
            vec![ok(), ok(), keys(&["a", "b"]), ok(), keys(&["c"]), ok(), keys(&[]), ok(), ok(), ok(), ok()],
        ),
        ("2. no keys, no other masters", &[], vec![ok(), ok(), keys(&[]), ok(), ok()]),
        (
            "3. each answer is lost once",
            &['O'],
            vec![
                NodeReply::NoReply,
                ok(),
                NodeReply::NoReply,
                ok(),
                NodeReply::NoReply,
                keys(&["a"]),
                NodeReply::NoReply,
                ok(),
                keys(&["b"]),
                ok(),
                keys(&[]),
                NodeReply::NoReply,
                ok(),
                NodeReply::NoReply,
                ok(),
                NodeReply::NoReply,
            ],
        ),
        (
            "4. the target has a key of that name",
            &['O'],
            vec![
                ok(),
                ok(),
                keys(&["a"]),
                NodeReply::BusyKey,
                ok(),
                keys(&["b"]),
                ok(),
                keys(&[]),
                ok(),
                ok(),
                ok(),
            ],
        ),
        ("5. the target already has the slot", &['O'], vec![NodeReply::AlreadyTheOwner, ok(), ok()]),
        (
            "6. it was the source's last slot",
            &['O'],
            vec![ok(), ok(), keys(&[]), ok(), NodeReply::NotAMaster, ok()],
        ),
        (
            "7. the others refuse",
            &['O', 'P'],
            vec![ok(), ok(), keys(&[]), ok(), ok(), NodeReply::Error, NodeReply::NotAMaster],
        ),
        ("8. the target refuses", &['O'], vec![NodeReply::Error]),
        ("9. the source is not the owner", &['O'], vec![ok(), NodeReply::Error]),
        ("10. the source does not list its keys", &['O'], vec![ok(), ok(), NodeReply::Error]),
        ("11. MIGRATE fails", &['O'], vec![ok(), ok(), keys(&["a"]), NodeReply::Error]),
        ("12. the target does not take the slot", &['O'], vec![ok(), ok(), keys(&[]), NodeReply::Error]),
        ("13. the source still has keys", &['O'], vec![NodeReply::AlreadyTheOwner, NodeReply::Error]),
        ("14. the target is a replica", &['O'], vec![NodeReply::NotAMaster]),
        ("15. the source is a replica", &['O'], vec![ok(), NodeReply::NotAMaster]),
        ("16. the target has become a replica", &['O'], vec![ok(), ok(), keys(&[]), NodeReply::NotAMaster]),
        (
            "17. the source's last slot, and no other masters",
            &[],
            vec![NodeReply::AlreadyTheOwner, NodeReply::NotAMaster],
        ),
        (
            "18. MIGRATE times out twice",
            &['O'],
            vec![ok(), ok(), keys(&["a"]), NodeReply::NoReply, NodeReply::NoReply],
        ),
        (
            "19. the others do not answer",
            &['O', 'P', 'Q'],
            vec![
                NodeReply::AlreadyTheOwner,
                ok(),
                NodeReply::NoReply,
                NodeReply::NoReply,
                NodeReply::NoReply,
            ],
        ),
    ];
    for (title, others, script) in runs {
        trace.note(Millis::ZERO, None, title);
        let mut transfer = Transfer::new(slot(9252), 'S', 'T', others.to_vec());
        for reply in script {
            score::why(trace, reason(&transfer.stage, &reply));
            if matches!(advance(trace, &mut transfer, reply), Progress::Done | Progress::Stuck) {
                break;
            }
        }
    }
    Ok(())
}

/// Every reply that a stage's command can get. A failover can turn any node into a replica.
fn possible_replies(stage: &Stage, batches: &[Vec<Bytes>]) -> Vec<NodeReply> {
    let mut replies = match stage {
        Stage::Importing => vec![NodeReply::Ok, NodeReply::NotAMaster, NodeReply::AlreadyTheOwner],
        Stage::GetKeys => batches.iter().cloned().chain([Vec::new()]).map(NodeReply::Keys).collect(),
        Stage::MigrateKeys { replace: false, .. } => vec![NodeReply::Ok, NodeReply::BusyKey],
        Stage::MigrateKeys { replace: true, .. } => vec![NodeReply::Ok],
        _ => vec![NodeReply::Ok, NodeReply::NotAMaster],
    };
    replies.extend([NodeReply::Error, NodeReply::NoReply]);
    replies
}

/// Tries every reply in every stage, with this number of other masters.
fn all_steps(trace: &mut Trace, others: usize) {
    *trace = Trace::table("one step of a transfer from S to T");
    let start = Transfer::new(slot(0), 'S', 'T', ('O'..).take(others).collect());
    // A key may be empty or binary, and `--cluster-pipeline` allows more than ten keys at a time.
    let batches = [
        vec![Bytes::new()],
        vec![Bytes::from_static(b"K\r\n"), Bytes::from_static(b"\xff\0")],
        (b'a'..=b'l').map(|name| Bytes::from(vec![name])).collect(),
    ];
    let mut cases = vec![(Stage::Importing, 0), (Stage::Migrating, 0)];
    for moved in [0, 1000] {
        let send = |keys: &Vec<Bytes>| {
            [false, true].map(|replace| Stage::MigrateKeys { keys: keys.clone(), replace })
        };
        let stages = [Stage::GetKeys, Stage::HandOver, Stage::Release]
            .into_iter()
            .chain(batches.iter().flat_map(send))
            .chain((0..others).map(Stage::Announce));
        cases.extend(stages.map(|stage| (stage, moved)));
    }
    for (stage, moved) in cases {
        for reply in possible_replies(&stage, &batches) {
            let heading = format!("a transfer with {moved} keys moved; other masters: {:?}", start.others);
            trace.note(Millis::ZERO, None, heading);
            let mut transfer = Transfer { stage: stage.clone(), moved, ..start.clone() };
            advance(trace, &mut transfer, reply);
        }
    }
}

/// The first seeds enumerate single steps, and the others simulate a whole transfer.
pub(super) fn transfer_from_seed(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    if let others @ 0..=4 = seed {
        all_steps(trace, others as usize);
        return Ok(());
    }
    *trace = Trace::table("slot 9252 from S to T, with a client at work");
    let mut world = World::new(seed);
    let begin = || Transfer::new(slot(9252), 'S', 'T', vec!['O']);
    let mut transfer = begin();
    for _ in 0..400 {
        for _ in 0..world.rng.below(3) {
            world.client()?;
        }
        if world.rng.chance(15) {
            let to = *world.rng.pick(&['S', 'O']).unwrap_or(&'O');
            world.gossip(to);
        }
        if world.rng.chance(4) {
            trace.note(Millis::ZERO, None, "the tool that moves the slot crashes, and another one begins");
            transfer = begin();
        }
        let Some(command) = transfer.next_command() else { break };
        // A command may be lost before it is executed, and its reply may be lost afterwards.
        let (arrives, returns) = (world.rng.chance(92), world.rng.chance(92));
        let times_out = world.rng.chance(10);
        let reply = if arrives { world.execute(&command, times_out) } else { NodeReply::NoReply };
        let progress = advance(trace, &mut transfer, if returns { reply } else { NodeReply::NoReply });
        world.one_owner()?;
        match progress {
            Progress::Done => {
                world.client()?;
                return world.all_arrived();
            }
            Progress::Stuck => {
                return Err(Broken::new(
                    "A lost answer or a crash does not stop a transfer.",
                    "the transfer is stuck",
                ));
            }
            Progress::Continue | Progress::Again => {}
        }
    }
    Err(Broken::new("A transfer ends.", "it has not ended after 400 commands"))
}

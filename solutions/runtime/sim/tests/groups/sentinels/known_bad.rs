//! Faulty sentinels and nodes that the rules for Sentinel must catch.

use core_types::{Broken, Millis, Rng, Role};
use sim::cases::{Case, case, run_despite};
use sim::family::Rule;
use sim::nodes::sentinels::{
    BEST, CAUGHT_UP, EPOCHS_GROW, HAS_DATA, KEEPS_ID, LEGAL, MAJORITY, NAME, ONE_CLAIM, ONE_HISTORY,
    ONE_LEADER, ONE_VOTE, ONLY_MASTERS, ORIGIN, QUORUM,
};
use sim::nodes::{NodeHost, PORT, rules};
use sim::{Fault, FaultPlan, HostId, World};

use super::operations::{self, RANKS_LAST, REPLACED_AGAIN, SURVIVES};
use super::parameters::Parameters;
use super::play::{AGREED, CONF, DISCOVERED, Defect, EQUAL, LOSSLESS, REPLACED, Run, STAYS, WRITABLE, play};

pub(crate) const CASES: &[Case] = &[
    case(ONE_VOTE, &["5.1/vote-not-saved"], 0..5, |seed| {
        voter_restarts_between_rivals(seed, |host, _| host.without_checks())
    }),
    case(ONE_VOTE, &[], 0..5, lying_disks),
    case(MAJORITY, &["5.2/majority-among-survivors"], 0..5, |seed| split_up(seed, &[])),
    case(ONE_LEADER, &["5.2/majority-among-survivors"], 0..5, |seed| split_up(seed, &[MAJORITY])),
    case(ONE_CLAIM, &["5.2/majority-among-survivors"], 0..5, |seed| split_up(seed, &[MAJORITY, ONE_LEADER])),
    case(QUORUM, &["4.7/own-opinion-is-enough"], 0..300, any_run),
    case(BEST, &["5.4/run-id-the-wrong-way-round"], 0..300, any_run),
    case(LEGAL, &["5.4/zero-is-best"], 0..300, any_run),
    case(ONLY_MASTERS, &[], 0..1, replica_is_logged_as_objectively_down),
    case(EPOCHS_GROW, &[], 0..1, configuration_is_forgotten),
    case(KEEPS_ID, &[], 0..1, id_is_not_saved),
    case(DISCOVERED, &[], 0..1, |seed| {
        play(seed, None, |host, _| host.with_tampering(|passing| passing.bytes.clear())).map(drop)
    }),
    case(REPLACED, &[], 0..1, quorum_is_out_of_reach),
    case(AGREED, &[], 0..1, |seed| recovers_after(seed, SENTINEL, &[&format!("SENTINEL REMOVE {NAME}")])),
    case(WRITABLE, &[], 0..5, |seed| recovers_after(seed, MASTER, &["CONFIG SET min-replicas-to-write 9"])),
    case(EQUAL, &[], 0..1, |seed| {
        recovers_after(seed, REPLICA, &["CONFIG SET replica-read-only no", "SET own 1"])
    }),
    case(STAYS, &[], 0..1, replica_dies_after_the_repair),
];

/// Each range begins at the seed that found the bug.
pub(crate) const REDIS_BUGS: &[Case] = &[
    case(HAS_DATA, &["lineage/compares-any-offsets"], 48..348, operated),
    case(ONE_HISTORY, &["lineage/compares-any-offsets"], 0..5, old_history_is_ahead),
    case(RANKS_LAST, &["lineage/priority-before-sync"], 83..383, operated),
    case(LEGAL, &["restart/trusts-old-info"], 142..442, operated),
    case(SURVIVES, &["restart/ignores-lost-data"], 0..300, operated),
    case(SURVIVES, &["restart/copies-empty-master"], 0..300, operated),
    case(AGREED, &["restart/outage-begins-late"], 0..5, master_becomes_a_replica),
    case(LOSSLESS, &["switchover/promotes-beside-master"], 1..301, operated),
    case(CAUGHT_UP, &["switchover/takes-over-from-behind"], 0..20, target_restarts_from_an_old_snapshot),
    case(REPLACED_AGAIN, &["switchover/waits-for-dead-master"], 23..323, operated),
];

#[test]
fn each_case_breaks_its_rule() {
    sim::cases::check(CASES);
}

#[test]
fn each_known_redis_bug_is_caught() {
    sim::cases::check(REDIS_BUGS);
}

#[test]
fn a_master_that_becomes_a_replica_is_replaced() {
    (0..5).try_for_each(master_becomes_a_replica).unwrap_or_else(|broken| panic!("{broken}"));
}

fn any_run(seed: u64) -> Result<(), Broken> {
    play(seed, None, |host, _| host).map(drop)
}

fn operated(seed: u64) -> Result<(), Broken> {
    operations::play(seed, None).map(drop)
}

/// Simulates a sentinel that does not wait for `fsync`, by a disk that reports each sync too early.
fn lying_disks(seed: u64) -> Result<(), Broken> {
    voter_restarts_between_rivals(seed, |host, seed| host.with_lying_disk((Millis(100), Millis(600)), seed))
}

// Hosts of the group that `started` returns.
const MASTER: HostId = HostId(0);
const REPLICA: HostId = HostId(1);
const SIBLING: HostId = HostId(2);
const SENTINEL: HostId = HostId(3);

/// A master, two replicas and three sentinels. The sentinels skip their own checks, which might fire first.
fn started(seed: u64, quorum: usize) -> Result<(World<'static>, Run), Broken> {
    let mut rng = Rng::new(seed);
    let parameters = Parameters { quorum, ..Parameters::plain(&mut rng, Millis(1000)) };
    Run::start(parameters, rng, None, |host, _| host.without_checks())
}

fn is_master(world: &World<'_>, host: HostId) -> bool {
    rules::node(world, host).is_some_and(|node| *node.role() == Role::Master)
}

/// Two candidates that cannot reach each other stand in epoch 1. The third sentinel votes for the first,
/// restarts, and is then asked by the second.
fn voter_restarts_between_rivals(seed: u64, defect: Defect) -> Result<(), Broken> {
    let mut rng = Rng::new(seed);
    let parameters = Parameters { quorum: 1, ..Parameters::plain(&mut rng, Millis(1000)) };
    let (mut world, run) = Run::start(parameters, rng, None, defect)?;
    let [first, second, voter] = run.roster.sentinels[..] else { panic!("three sentinels") };
    world.order(voter, &format!("SENTINEL SET {NAME} down-after-milliseconds 600000"))?;
    world.run_for(Millis::from_secs(1))?;

    // Without nodes, no hello gets around the partition, and no failover ends the election.
    let mut faults = Fault::between(&[second], &[first, voter], Fault::Cut);
    faults.extend([MASTER, REPLICA, SIBLING].map(Fault::Kill));
    faults.into_iter().try_for_each(|fault| world.inflict(fault))?;
    let is_candidate = |world: &World<'_>| {
        rules::node(world, first).and_then(|node| node.watched(NAME)?.failover()).is_some()
    };
    world.run_to(Millis::from_secs(5), "a failover begins", is_candidate)?;

    // The voter learns of the epoch first. Otherwise it would save its vote together with the new epoch.
    world.order(voter, &run.hello_with_epoch(0, 1))?;
    let has_voted = |_: &World<'_>| run.audit.borrow_mut().take_newest_voter() == Some(voter);
    world.run_to(Millis::from_secs(1), "the voter votes", has_voted)?;
    for fault in [Fault::Kill(voter), Fault::Kill(first), Fault::Restart(voter), Fault::Heal(second, voter)] {
        world.inflict(fault)?;
    }
    world.run_for(Millis::from_secs(9))
}

/// The master dies while no sentinel reaches another, and two of them reach one replica each.
fn split_up(seed: u64, tolerated: &[Rule]) -> Result<(), Broken> {
    let (mut world, run) = started(seed, 1)?;
    let [first, second, third] = run.roster.sentinels[..] else { panic!("three sentinels") };
    let mut faults = Fault::between(&[first, REPLICA], &[second, SIBLING], Fault::Cut);
    faults.extend([Fault::Kill(third), Fault::Kill(MASTER)]);
    faults.into_iter().try_for_each(|fault| world.inflict(fault))?;
    run_despite(&mut world, Millis::from_secs(15), tolerated)
}

/// The node never asks whether a replica is objectively down, so no wrong answer can cause this event.
fn replica_is_logged_as_objectively_down(seed: u64) -> Result<(), Broken> {
    let (mut world, _) = started(seed, 1)?;
    world.act(SENTINEL, |host: &mut NodeHost, _| host.forge_event("+odown slave 10.0.0.2:7000")).map(drop)
}

/// After a failover, a sentinel begins again with configuration epoch 0.
fn configuration_is_forgotten(seed: u64) -> Result<(), Broken> {
    let (mut world, mut run) = started(seed, 2)?;
    run.only_the_master_dies(&mut world)?;
    world.run_for(Millis::from_secs(5))?;
    world.order(SENTINEL, &format!("SENTINEL REMOVE {NAME}"))?;
    world.order(SENTINEL, &format!("SENTINEL MONITOR {NAME} {} {} 2", MASTER.ip(), PORT))?;
    // The second command waits until the sentinel has saved the first.
    world.run_for(Millis::from_secs(1))
}

fn id_is_not_saved(seed: u64) -> Result<(), Broken> {
    let (mut world, run) = started(seed, 2)?;
    world.run_for(Millis::from_secs(1))?;
    let file = run.parameters.sentinel_file(0);
    let lines: Vec<&str> = file.lines().filter(|line| !line.contains("myid")).collect();
    world.act(SENTINEL, |_: &mut NodeHost, io| {
        io.disk().write(CONF, lines.join("\n").as_bytes());
        io.disk().sync(CONF);
    })?;
    world.inflict(Fault::Kill(SENTINEL))?;
    world.inflict(Fault::Restart(SENTINEL))?;
    world.run_for(Millis::from_secs(1))
}

fn quorum_is_out_of_reach(seed: u64) -> Result<(), Broken> {
    let (mut world, mut run) = started(seed, 4)?;
    run.only_the_master_dies(&mut world)
}

fn recovers_after(seed: u64, host: HostId, commands: &[&str]) -> Result<(), Broken> {
    let (mut world, mut run) = started(seed, 2)?;
    commands.iter().try_for_each(|command| world.order(host, command).map(drop))?;
    world.run_for(Millis(500))?;
    run.settle(&mut world)
}

/// The master follows its own replica, so no node can synchronise. The sentinels flag it as down only two
/// `INFO` periods later, when the replicas' links have been down for more than ten timeouts.
fn master_becomes_a_replica(seed: u64) -> Result<(), Broken> {
    let follow = format!("REPLICAOF {} {PORT}", REPLICA.ip());
    recovers_after(seed, MASTER, &["CLIENT KILL TYPE replica", &follow])
}

fn replica_dies_after_the_repair(seed: u64) -> Result<(), Broken> {
    let (mut world, mut run) = started(seed, 2)?;
    world.plan(&FaultPlan::none().at(world.now() + Millis(1500), Fault::Kill(REPLICA)));
    run.check_recovery(&mut world)
}

/// The first master goes on taking writes while a replica takes over, and passes them on to the sibling. When
/// the new master dies, the old history has the greatest offset.
fn old_history_is_ahead(seed: u64) -> Result<(), Broken> {
    let (mut world, run) = started(seed, 2)?;
    let sentinels = &run.roster.sentinels;
    world.order(MASTER, &format!("SET {ORIGIN} 1"))?;
    world.run_for(Millis(500))?;
    for fault in Fault::between(&[MASTER], &[&sentinels[..], &[REPLICA, SIBLING]].concat(), Fault::Cut) {
        world.inflict(fault)?;
    }
    world.order(MASTER, &format!("SET unreplicated {}", "x".repeat(500_000)))?;
    let switched = |_: &World<'_>| run.audit.borrow().switches() == 3;
    world.run_to(Millis::from_secs(60), "a replica takes over", switched)?;
    world.run_for(Millis::from_secs(11))?;
    // The old master is now a replica that cannot synchronise.
    let successor = if is_master(&world, REPLICA) { REPLICA } else { SIBLING };
    world.order(MASTER, &format!("REPLICAOF {} {}", successor.ip(), PORT))?;
    world.inflict(Fault::Kill(successor))?;
    sentinels.iter().try_for_each(|sentinel| world.inflict(Fault::Heal(MASTER, *sentinel)))?;
    world.run_for(Millis::from_secs(30))
}

/// A replica has acknowledged the whole stream, and then restarts without its end. Before the master notices,
/// it gets the `FAILOVER` command that a coordinated failover sends.
fn target_restarts_from_an_old_snapshot(seed: u64) -> Result<(), Broken> {
    let (mut world, run) = started(seed, 2)?;
    world.inflict(Fault::Kill(SIBLING))?;
    world.order(REPLICA, "BGSAVE")?;
    world.run_for(Millis::from_secs(1))?;
    // Without the client and the sentinels' hellos, the stream rests and the replica acknowledges all of it.
    for host in run.roster.sentinels.iter().chain([&run.roster.client]) {
        world.inflict(Fault::Kill(*host))?;
    }
    world.run_for(Millis(1500))?;
    for fault in [Fault::CutOneWay(REPLICA, MASTER), Fault::Kill(REPLICA), Fault::Restart(REPLICA)] {
        world.inflict(fault)?;
    }
    world.run_for(Millis(100))?;
    world.order(MASTER, &format!("FAILOVER TO {} {PORT}", REPLICA.ip()))?;
    world.run_to(Millis::from_secs(1), "the master steps down", |world| !is_master(world, MASTER))?;
    world.inflict(Fault::Heal(REPLICA, MASTER))?;
    world.run_for(Millis::from_secs(3))
}

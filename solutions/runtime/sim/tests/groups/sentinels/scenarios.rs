//! Scripted reproductions of situations that random seeds have found.

use core_types::{Broken, Endpoint, Millis, Rng, Role};
use node::layers::failover::Stage;
use sim::nodes::sentinels::{self, NAME, ORIGIN};
use sim::nodes::{PORT, rules};
use sim::{Fault, HostId, World};

use super::operations::start_other_master;
use super::parameters::Parameters;
use super::play::Run;

/// A master restarts empty, so a sentinel starts a failover to save the replicas' data. They are gone before
/// it is elected. Redis would have kept this master, and replacing it now can only lose its new writes.
#[test]
fn an_emptied_master_stays_once_no_replica_has_the_old_data() -> Result<(), Broken> {
    let mut rng = Rng::new(1);
    let parameters = Parameters { quorum: 1, ..Parameters::plain(&mut rng, Millis(1000)) };
    let (mut world, run) = Run::start(parameters, rng, None, |host, _| host)?;
    let (master, sentinels) = (run.roster.nodes[0], &run.roster.sentinels);
    world.run_for(Millis::from_secs(11))?;
    world.inflict(Fault::LoseDisk(master))?;
    world.inflict(Fault::Restart(master))?;
    let is_candidate = |world: &World<'_>, host: HostId| {
        rules::node(world, host).and_then(|node| node.watched(NAME)?.failover()).is_some()
    };
    let has_begun = |world: &World<'_>| sentinels.iter().any(|host| is_candidate(world, *host));
    world.run_to(Millis::from_secs(5), "a failover begins", has_begun)?;
    let voters: Vec<HostId> = sentinels.iter().copied().filter(|host| !is_candidate(&world, *host)).collect();
    voters.iter().try_for_each(|voter| world.inflict(Fault::Pause(*voter)))?;
    for replica in &run.roster.nodes[1..] {
        for command in ["REPLICAOF NO ONE", "FLUSHALL", &format!("REPLICAOF {} {PORT}", master.ip())] {
            world.order(*replica, command)?;
        }
    }
    world.run_for(Millis(1500))?;
    world.heal_all()?;
    world.run_for(Millis::from_secs(5))?;
    assert_eq!(run.audit.borrow().elections().get("epochs with a leader"), 1);
    assert_eq!(sentinels::settled(&world, &run.roster), Some(master));
    Ok(())
}

/// A master restarts empty, and the only node with the data reports the master role. A leader's promotion
/// closes that node's connections, so for a moment the other sentinels have no proof of the master's loss.
#[test]
fn the_last_copy_is_not_made_a_replica_of_an_emptied_master_after_a_reconnect() -> Result<(), Broken> {
    let mut rng = Rng::new(1);
    let parameters = Parameters::plain(&mut rng, Millis(1000));
    let (mut world, run) = Run::start(parameters, rng, None, |host, _| host)?;
    let (master, survivor) = (run.roster.nodes[0], run.roster.nodes[1]);
    // With this quorum, no failover interferes.
    for sentinel in &run.roster.sentinels {
        world.order(*sentinel, &format!("SENTINEL SET {NAME} quorum 9"))?;
    }
    world.run_for(Millis::from_secs(11))?;
    world.inflict(Fault::LoseDisk(master))?;
    world.inflict(Fault::Restart(master))?;
    world.order(survivor, "REPLICAOF NO ONE")?;
    // By then, the other replicas have copied the emptied master, and have reported that.
    world.run_for(Millis::from_secs(24))?;
    let is_master = |world: &World<'_>| rules::node(world, survivor).unwrap().role() == &Role::Master;
    assert!(is_master(&world));
    world.order(survivor, "CLIENT KILL TYPE normal")?;
    world.run_for(Millis::from_secs(2))?;
    assert!(is_master(&world), "it was told to copy the emptied master");
    Ok(())
}

/// A sentinel flags an emptied master because another node has the old data. That node may lose them at any
/// time, so the sentinel must not rely on its `INFO` for ten seconds.
#[test]
fn an_emptied_master_is_up_again_soon_after_the_last_copy_is_gone() -> Result<(), Broken> {
    let mut rng = Rng::new(1);
    let parameters = Parameters::plain(&mut rng, Millis(1000));
    let (mut world, run) = Run::start(parameters, rng, None, |host, _| host)?;
    let (master, others) = (run.roster.nodes[0], &run.roster.nodes[1..]);
    // With this quorum, no failover interferes.
    for sentinel in &run.roster.sentinels {
        world.order(*sentinel, &format!("SENTINEL SET {NAME} quorum 9"))?;
    }
    world.run_for(Millis::from_secs(11))?;
    // Replicas that report a broken link would be asked every second anyway.
    for other in others {
        world.order(*other, "REPLICAOF NO ONE")?;
    }
    world.inflict(Fault::LoseDisk(master))?;
    world.inflict(Fault::Restart(master))?;
    world.run_for(Millis::from_secs(3))?;
    let is_flagged = |world: &World<'_>| {
        rules::node(world, run.roster.sentinels[0]).and_then(|node| node.watched(NAME)).unwrap().is_down()
    };
    assert!(is_flagged(&world));
    for other in others {
        world.order(*other, "FLUSHALL")?;
    }
    world.run_for(Millis(1500))?;
    assert!(!is_flagged(&world));
    Ok(())
}

/// The sentinel's clock jumps back between a `PING` and its reply, which delays the next `PING`.
/// The replica is not down and its `INFO` is fresh, but its last valid reply is too old for a promotion.
#[test]
fn a_replica_without_a_recent_pong_is_passed_over() -> Result<(), Broken> {
    let mut rng = Rng::new(1);
    let parameters = Parameters::plain(&mut rng, Millis(1000));
    let (mut world, run) = Run::start(parameters, rng, None, |host, _| host)?;
    let (sentinel, best, other) = (run.roster.sentinels[0], run.roster.nodes[1], run.roster.nodes[2]);
    world.order(best, "CONFIG SET replica-priority 10")?;
    world.set_latency(sentinel, best, (Millis(300), Millis(300)));
    world.run_for(Millis::from_secs(11))?;
    let at = Endpoint::new(best.ip(), PORT);
    let is_waiting_for_pong = |world: &World<'_>| {
        let valid_reply_at =
            rules::node(world, sentinel).and_then(|node| node.watched(NAME)?.valid_reply_at(&at));
        valid_reply_at.is_some_and(|at| world.clock(sentinel).since(at) > Millis(1300))
    };
    world.run_to(Millis::from_secs(2), "a PING is on its way", is_waiting_for_pong)?;
    world.inflict(Fault::Jump(sentinel, -10_000))?;
    world.run_for(Millis::from_secs(6))?;
    world.order(sentinel, &format!("SENTINEL FAILOVER {NAME}"))?;
    let is_promoted = |world: &World<'_>| rules::node(world, other).unwrap().role() == &Role::Master;
    world.run_to(Millis::from_secs(3), "the other replica is promoted", is_promoted).map(drop)
}

/// A leader gives up on a paused replica, whose promotion still waits in its socket. The replica becomes a
/// second master when it resumes, and the sentinels must make it a replica again.
#[test]
fn a_promotion_that_arrives_after_the_abort_is_undone() -> Result<(), Broken> {
    let mut rng = Rng::new(1);
    let parameters =
        Parameters { failover_timeout: Millis(300), ..Parameters::plain(&mut rng, Millis(1000)) };
    let (mut world, mut run) = Run::start(parameters, rng, None, |host, _| host)?;
    let (sentinel, master, replica) = (run.roster.sentinels[0], run.roster.nodes[0], run.roster.nodes[1]);
    world.order(replica, "CONFIG SET replica-priority 10")?;
    world.run_for(Millis::from_secs(11))?;
    world.order(sentinel, &format!("SENTINEL FAILOVER {NAME}"))?;
    let is_promoting = |world: &World<'_>| {
        let failover = rules::node(world, sentinel).and_then(|node| node.watched(NAME)?.failover());
        matches!(failover, Some((_, Stage::WaitPromotion)))
    };
    world.run_to(Millis::from_secs(2), "the promotion is on its way", is_promoting)?;
    world.inflict(Fault::Pause(replica))?;
    let seems_settled = |world: &World<'_>| sentinels::settled(world, &run.roster) == Some(master);
    world.run_to(Millis::from_secs(2), "the failover is aborted", seems_settled)?;
    run.settle(&mut world)?;
    assert_eq!(sentinels::masters(&world, &run.roster), [master]);
    Ok(())
}

/// A restarted master has a new replication ID. Its snapshot stores that ID, but not the ID's parent. So
/// after a second restart, as a replica, its `INFO` no longer shows that its data are the group's.
#[test]
fn an_old_master_that_restarts_twice_outranks_a_moved_replica() -> Result<(), Broken> {
    let (mut world, run) = old_master_returns(&["BGSAVE"])?;
    let (old_master, master) = (run.roster.nodes[0], run.roster.nodes[2]);
    for command in ["SET stray 1", "BGSAVE", &format!("REPLICAOF {} {PORT}", master.ip()), "CONFIG REWRITE"] {
        world.order(old_master, command)?;
        world.run_for(Millis(300))?;
    }
    world.inflict(Fault::Kill(old_master))?;
    world.inflict(Fault::Restart(old_master))?;
    move_to_another_group(&mut world, &run, run.roster.nodes[1])?;
    expect_promotion(&mut world, &run, old_master)
}

/// An AOF stores no replication ID. Once the old master is a replica, it waits for a full synchronisation
/// with an ID that no master of the group has had, just like a replica that returns from another group.
#[test]
fn an_old_master_that_has_loaded_its_aof_outranks_a_moved_replica() -> Result<(), Broken> {
    let (mut world, run) = old_master_returns(&["CONFIG SET appendonly yes", "CONFIG REWRITE"])?;
    let [old_master, moved, master] = run.roster.nodes[..] else { panic!("three nodes") };
    let follow = format!("REPLICAOF {} {PORT}", master.ip());
    world.order(old_master, &follow)?;
    move_to_another_group(&mut world, &run, moved)?;
    world.order(moved, &follow)?;
    world.run_for(Millis(300))?;
    expect_promotion(&mut world, &run, old_master)
}

/// The first node saves its data with these commands, crashes, and is replaced by the third. It then restarts
/// as a master. From then on, no full synchronisation finishes.
fn old_master_returns(commands: &[&str]) -> Result<(World<'static>, Run), Broken> {
    let mut rng = Rng::new(1);
    let parameters = Parameters::plain(&mut rng, Millis(1000));
    let (mut world, run) = Run::start(parameters, rng, None, |host, _| host)?;
    let (old_master, successor) = (run.roster.nodes[0], run.roster.nodes[2]);
    world.order(successor, "CONFIG SET replica-priority 10")?;
    world.order(old_master, &format!("SET {ORIGIN} 1"))?;
    commands.iter().try_for_each(|command| world.order(old_master, command).map(drop))?;
    world.run_for(Millis::from_secs(2))?;

    world.inflict(Fault::Kill(old_master))?;
    let all_have_switched = |_: &World<'_>| run.audit.borrow().switches() == 3;
    world.run_to(Millis::from_secs(60), "a replica takes over", all_have_switched)?;
    world.order(successor, "CONFIG SET repl-diskless-sync-delay 100")?;
    world.inflict(Fault::Restart(old_master))?;
    world.run_for(Millis::from_secs(2))?;
    Ok((world, run))
}

/// Lets a replica copy a master with more keys than the group's, until the first sentinel has seen that.
fn move_to_another_group(world: &mut World<'_>, run: &Run, replica: HostId) -> Result<(), Broken> {
    let other = start_other_master(world)?;
    let keys: String = (0..400).map(|key| format!(" more:{key} 1")).collect();
    world.order(other, &format!("MSET{keys}"))?;
    world.order(replica, &format!("REPLICAOF {} {PORT}", other.ip()))?;
    let is_seen = |world: &World<'_>| {
        let other_id = rules::node(world, other).unwrap().replication_id();
        let watched = rules::node(world, run.roster.sentinels[0]).unwrap().watched(NAME).unwrap();
        watched.replicas().any(|replica| replica.history.is_some_and(|history| history.id == other_id))
    };
    world.run_to(Millis::from_secs(15), "the sentinel sees the move", is_seen).map(drop)
}

/// Forces a failover, which must promote this node.
fn expect_promotion(world: &mut World<'_>, run: &Run, node: HostId) -> Result<(), Broken> {
    world.order(run.roster.sentinels[0], &format!("SENTINEL FAILOVER {NAME}"))?;
    let is_promoted = |world: &World<'_>| rules::node(world, node).unwrap().role() == &Role::Master;
    assert!(!is_promoted(world));
    world.run_to(Millis::from_secs(3), "the node with the data is promoted", is_promoted).map(drop)
}

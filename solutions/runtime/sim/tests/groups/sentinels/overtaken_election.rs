//! An election for another master raises the epoch while a candidate's request, or a vote, is on its way.

use core_types::{Broken, Epoch, Millis, Rng};
use sim::nodes::sentinels::NAME;
use sim::nodes::{NodeHost, PORT, rules};
use sim::{Fault, HostId, World};

use super::parameters::Parameters;
use super::play::Run;

/// The epoch of the election for the other master.
const LATER_EPOCH: u64 = 5;

/// Longer than an election, and shorter than the wait for the next attempt.
const ONE_ATTEMPT: Millis = Millis::from_secs(15);

/// Starts a group in which only the first sentinel will notice that the master is down.
fn start() -> Result<(World<'static>, Run), Broken> {
    let mut rng = Rng::new(1);
    let parameters = Parameters { quorum: 1, ..Parameters::plain(&mut rng, Millis(1000)) };
    let (mut world, run) = Run::start(parameters, rng, None, |host, _| host)?;
    for voter in &run.roster.sentinels[1..] {
        world.order(*voter, &format!("SENTINEL SET {NAME} down-after-milliseconds 600000"))?;
    }
    Ok((world, run))
}

/// Kills the master, and returns as soon as the first sentinel is a candidate.
fn begin_election(world: &mut World<'_>, run: &Run) -> Result<(), Broken> {
    let candidate = run.roster.sentinels[0];
    world.inflict(Fault::Kill(run.roster.nodes[0]))?;
    let is_candidate = |world: &World<'_>| {
        rules::node(world, candidate).and_then(|node| node.watched(NAME)?.failover()).is_some()
    };
    world.run_to(Millis::from_secs(5), "a failover begins", is_candidate).map(drop)
}

/// Tells the voters of [`LATER_EPOCH`].
fn overtake_candidate(world: &mut World<'_>, run: &Run) -> Result<(), Broken> {
    for voter in &run.roster.sentinels[1..] {
        world.order(*voter, &run.hello_with_epoch(0, LATER_EPOCH))?;
    }
    Ok(())
}

/// Tells only the candidate of [`LATER_EPOCH`], and waits until it has been sent this many votes in its own.
fn overtake_votes(world: &mut World<'_>, run: &Run, votes: usize) -> Result<(), Broken> {
    world.order(run.roster.sentinels[0], &run.hello_with_epoch(1, LATER_EPOCH))?;
    let has_voted = |world: &World<'_>, voter: HostId| {
        let tap = world.get::<NodeHost>(voter).and_then(NodeHost::sentinel_tap).expect("the sentinel is up");
        tap.votes().iter().any(|(_, epoch)| *epoch == Epoch(1))
    };
    let are_sent = |world: &World<'_>| {
        run.roster.sentinels[1..].iter().filter(|voter| has_voted(world, **voter)).count() == votes
    };
    world.run_to(Millis::from_secs(1), "the votes are sent", are_sent).map(drop)
}

/// Makes a sentinel vote for the second sentinel.
fn vote_for_rival(world: &mut World<'_>, run: &Run, voter: HostId, epoch: u64) -> Result<(), Broken> {
    let master = run.roster.nodes[0].ip();
    let rival = &run.parameters.sentinels[1];
    world.order(voter, &format!("SENTINEL is-master-down-by-addr {master} {PORT} {epoch} {rival}")).map(drop)
}

fn config_epoch(world: &World<'_>, run: &Run) -> Epoch {
    let node = rules::node(world, run.roster.sentinels[0]).expect("the sentinel is up");
    node.watched(NAME).expect("it monitors the master").config_epoch()
}

#[test]
fn an_overtaken_candidate_is_elected_in_the_later_epoch() -> Result<(), Broken> {
    let (mut world, run) = start()?;
    begin_election(&mut world, &run)?;
    overtake_candidate(&mut world, &run)?;
    let is_promoted = |world: &World<'_>| config_epoch(world, &run) > Epoch(0);
    world.run_to(ONE_ATTEMPT, "a replica is promoted", is_promoted)?;
    assert_eq!(config_epoch(&world, &run), Epoch(LATER_EPOCH));
    Ok(())
}

#[test]
fn an_overtaken_candidate_leaves_the_election_to_a_rival_in_a_newer_epoch() -> Result<(), Broken> {
    let (mut world, run) = start()?;
    begin_election(&mut world, &run)?;
    vote_for_rival(&mut world, &run, run.roster.sentinels[1], 2)?;
    overtake_candidate(&mut world, &run)?;
    world.run_for(ONE_ATTEMPT)?;
    assert_eq!(config_epoch(&world, &run), Epoch(0));
    Ok(())
}

#[test]
fn an_overtaken_candidate_does_not_compete_with_the_leader_of_an_older_epoch() -> Result<(), Broken> {
    let (mut world, run) = start()?;
    for voter in &run.roster.sentinels[1..] {
        vote_for_rival(&mut world, &run, *voter, 1)?;
    }
    // The first sentinel learns of epoch 1 from a hello, so it will stand in epoch 2.
    world.run_for(Millis::from_secs(3))?;
    begin_election(&mut world, &run)?;
    overtake_candidate(&mut world, &run)?;
    world.run_for(ONE_ATTEMPT)?;
    assert_eq!(config_epoch(&world, &run), Epoch(0));
    Ok(())
}

/// The voters go on to elect a rival. If their earlier votes still counted, the master would get two leaders.
#[test]
fn votes_of_an_overtaken_epoch_elect_no_leader() -> Result<(), Broken> {
    let (mut world, run) = start()?;
    begin_election(&mut world, &run)?;
    overtake_votes(&mut world, &run, 2)?;
    for voter in &run.roster.sentinels[1..] {
        vote_for_rival(&mut world, &run, *voter, LATER_EPOCH)?;
    }
    world.run_for(ONE_ATTEMPT)?;
    assert_eq!(run.audit.borrow().elections().get("epochs with a leader"), 0);
    Ok(())
}

/// The rival sees that majority, and leaves the election to its holder. So the holder must not wait in turn.
#[test]
fn a_candidate_with_an_overtaken_majority_stands_again_although_a_rival_has_a_newer_vote()
-> Result<(), Broken> {
    let (mut world, run) = start()?;
    begin_election(&mut world, &run)?;
    vote_for_rival(&mut world, &run, run.roster.sentinels[1], 2)?;
    overtake_votes(&mut world, &run, 1)?;
    let is_promoted = |world: &World<'_>| config_epoch(world, &run) > Epoch(0);
    world.run_to(ONE_ATTEMPT, "a replica is promoted", is_promoted)?;
    assert_eq!(config_epoch(&world, &run), Epoch(LATER_EPOCH));
    Ok(())
}

//! A sentinel that stands still, and what it makes of it afterwards.
//!
//! Redis looks at the gap between two runs of its timer: more than two seconds (`SENTINEL_TILT_TRIGGER`), and it judges
//! nobody for a while. The timer has run up to a tenth of a second before the stall began, so a stall of 2 s is nearly always
//! TILT, and one of 1.8 s never. A shorter one is longer than a `down-after-milliseconds` of 1000 all the same. It
//! does no harm, because silence counts from a `PING` that has no answer: what was asked before the stall was answered
//! during it, and those answers are read before anything is judged. Redis reads them a moment *after* its timer when it wakes from `SIGSTOP`
//! (the wait for sockets is cut short by the signal), so it can wrongly consider an instance down for one run of
//! the timer, if the stall began in the instant between a `PING` and its answer. Here the bytes that wait come first.

use core_types::{Broken, Millis, Rng};
use node::layers::failover::Stage;
use sim::nodes::sentinels::{self, NAME, Roster};
use sim::nodes::{NodeHost, rules};
use sim::{Fault, HostId, World};

use super::play::Run;
use super::setting::Setting;

/// A master, two replicas and three sentinels that know each other. Nothing is broken.
fn calm_world(seed: u64, tilt: Millis) -> Result<(World<'static>, Roster), Broken> {
    let mut rng = Rng::new(seed);
    let (world, run) = Run::start(Setting::plain(&mut rng, tilt), rng, None, |host, _| host)?;
    Ok((world, run.roster))
}

/// What a sentinel says after it has stood still for so long.
fn events_after_stall(seed: u64, stall: Millis) -> Result<Vec<String>, Broken> {
    let (mut world, roster) = calm_world(seed, Millis::from_secs(30))?;
    let mut rng = Rng::new(seed);
    world.run_for(Millis(rng.below(3000)))?;
    let sentinel = roster.sentinels[0];
    let events = |world: &World<'_>| {
        let sentinel_tap = world.get::<NodeHost>(sentinel).and_then(NodeHost::sentinel_tap);
        sentinel_tap.map_or(Vec::new(), |sentinel_tap| sentinel_tap.events().to_vec())
    };
    let before = events(&world).len();
    world.inflict(Fault::Pause(sentinel))?;
    world.run_for(stall)?;
    world.inflict(Fault::Resume(sentinel))?;
    world.run_for(Millis::from_secs(5))?;
    Ok(events(&world)[before..].to_vec())
}

#[test]
fn a_stall_of_two_seconds_is_tilt_and_a_shorter_one_is_nothing() -> Result<(), Broken> {
    for seed in 0..6 {
        let long = events_after_stall(seed, Millis(2000))?;
        assert_eq!(long, ["+tilt #tilt mode entered"], "seed {seed}");
        let short = events_after_stall(seed, Millis(1800))?;
        assert!(short.is_empty(), "seed {seed}: {short:?}");
    }
    Ok(())
}

/// The replica that was chosen says that it is a master while the leader is in TILT and makes nothing of it. When TILT
/// is over it says so again, and only then does the failover go on, with a configuration of its own epoch.
#[test]
fn a_leader_that_sleeps_through_the_promotion_finishes_it_with_a_new_epoch() -> Result<(), Broken> {
    for seed in 0..3 {
        let (mut world, roster) = calm_world(seed, Millis::from_secs(1))?;
        world.inflict(Fault::Kill(roster.nodes[0]))?;
        let leader = |world: &World<'_>| {
            let waits = |id: &&HostId| {
                let watched = rules::node(world, **id).and_then(|node| node.watched(NAME));
                watched
                    .and_then(|watched| watched.failover())
                    .is_some_and(|(_, stage)| stage == Stage::WaitPromotion)
            };
            roster.sentinels.iter().find(waits).copied()
        };
        world.run_to(Millis::from_secs(60), "somebody leads", |world| leader(world).is_some())?;
        let leader = leader(&world).expect("somebody leads");
        world.inflict(Fault::Pause(leader))?;
        world.run_for(Millis(2500))?;
        world.inflict(Fault::Resume(leader))?;
        let epoch = |world: &World<'_>| {
            let watched = rules::node(world, leader).and_then(|node| node.watched(NAME));
            watched.map_or(0, |watched| watched.config_epoch().0)
        };
        // Nobody else begins before twice failover-timeout is over.
        world.run_to(Millis::from_secs(15), "the leader goes on", |world| epoch(world) > 0)?;
        world.heal_all()?;
        let settled = |world: &World<'_>| sentinels::settled(world, &roster).is_some();
        world.run_to(Millis::from_secs(120), "all sentinels agree again", settled)?;
        let watched = rules::node(&world, leader).and_then(|node| node.watched(NAME)).expect("it watches");
        assert_ne!(watched.address().host, HostId(0).ip(), "seed {seed}");
    }
    Ok(())
}

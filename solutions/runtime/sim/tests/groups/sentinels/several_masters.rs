//! One set of sentinels that monitors two or three masters, each with its own replicas, client and faults.
//!
//! The masters share the sentinels' epochs, so their failovers interleave in the logs. The audit follows only
//! one master, so these runs have none.

use std::rc::Rc;

use core_types::{Broken, Endpoint, Millis, Rng};
use log_judge::Watch;
use sim::nodes::sentinels::{NAME, Roster};
use sim::nodes::{NodeHost, PORT, SENTINEL_PORT, SentinelClient};
use sim::{HostId, Tally, Trace, World};

use super::chaos::{self, BUSY};
use super::parameters::Parameters;
use super::play::{CONF, Defect, stage};

pub(crate) const NAMES: [&str; 3] = [NAME, "cache", "queue"];

/// Long enough for the sentinels to discover all replicas and each other, or to repair all groups.
const SETTLE: Millis = Millis::from_secs(6);

pub(crate) fn play(
    seed: u64,
    trace: Option<&mut Trace>,
    defect: Defect,
    watch: Watch<'_>,
) -> Result<Tally, Broken> {
    let mut rng = Rng::new(seed);
    let mut parameters = Parameters::draw(&mut rng);
    // The first group and the sentinels come first. Each group's nodes are followed by its client.
    let size = parameters.nodes.len() + 1;
    let masters = (1..).map(|group| HostId(parameters.sentinels.len() + group * size));
    let names = &NAMES[1..rng.between(2, 3) as usize];
    parameters.other_masters = names.iter().map(ToString::to_string).zip(masters).collect();

    let parameters = Rc::new(parameters);
    let mut world = World::new(rng.next_u64(), parameters.profile.clone(), trace);
    watch(&mut world);
    let mut rosters = vec![stage(&mut world, &parameters, defect)];
    for (&name, &(_, master)) in names.iter().zip(&parameters.other_masters) {
        rosters.push(add_group(&mut world, &parameters, (name, master), &rosters[0]));
    }
    world.start_all()?;
    world.run_for(SETTLE)?;

    for roster in &rosters {
        world.plan(&chaos::random_faults(&mut rng, world.now(), roster));
    }
    world.run_for(BUSY)?;
    world.heal_all()?;
    world.run_for(SETTLE)?;
    Ok(Tally::of(&world))
}

/// Adds a group with the same settings and sentinels as the `first`.
fn add_group(
    world: &mut World<'_>,
    parameters: &Parameters,
    (name, master): (&'static str, HostId),
    first: &Roster,
) -> Roster {
    let nodes = Vec::from_iter((0..parameters.nodes.len()).map(|index| {
        let file = parameters.node_file(index, master);
        world.add(&format!("{name}{index}"), &[PORT], move |boot| {
            NodeHost::configured(boot, CONF, &file, false)
        })
    }));
    assert_eq!(nodes[0], master, "the sentinels' files name this host");

    let sentinels = Vec::from_iter(first.sentinels.iter().map(|id| Endpoint::new(id.ip(), SENTINEL_PORT)));
    let pace = parameters.pace;
    let client = world.add(&format!("{name}-client"), &[], move |boot| {
        SentinelClient::new(sentinels.clone(), pace, boot).with_master(name)
    });
    Roster { nodes, client, ..first.clone() }
}

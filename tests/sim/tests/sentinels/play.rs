//! One run: they get to know each other, something happens, everything is repaired, and all agree.

use std::cell::RefCell;
use std::rc::Rc;

use core_types::{Broken, Endpoint, LogLevel, Millis, Rng};
use sim::nodes::sentinels::{self, Audit, NAME, Roster};
use sim::nodes::{NodeHost, PORT, SENTINEL_PORT, SentinelClient, digest, rules};
use sim::{Boot, Fault, HostId, Trace, World};

use crate::chaos;
use crate::report::Outcome;
use crate::setting::Setting;

pub(crate) const CONF: &str = "node.conf";
const DISCOVERED: &str = "with nothing broken, all sentinels find each other and all replicas";
const REPLACED: &str = "with nothing else broken, a master that died is replaced";
const AGREED: &str = "after all is repaired, all sentinels agree on one master that all others follow";
const STAYS: &str = "once all agree, it stays so";
const WRITABLE: &str = "after all is repaired, the client can write to the master";
const EQUAL: &str = "after all is repaired, all nodes hold the master's data";

/// How often a condition that is expensive is checked.
const POLL: Millis = Millis(40);

/// Changes a sentinel as it starts. It gets a seed of its own.
type Defect = fn(NodeHost, u64) -> NodeHost;

/// Plays the run of a seed.
pub(crate) fn play(seed: u64, trace: Option<&mut Trace>, defect: Defect) -> Result<Outcome, Broken> {
    let mut rng = Rng::new(seed);
    let setting = Rc::new(Setting::draw(&mut rng));
    let mut world = World::new(rng.next_u64(), setting.profile.clone(), trace);
    let roster = stage(&mut world, &setting, defect);
    let audit = Audit::watch(&mut world, roster.clone());
    let mut run = Run { setting, roster, audit, rng, voters_killed: 0 };
    world.start_all()?;
    run.discover(&mut world)?;
    if run.setting.calm {
        run.only_the_master_dies(&mut world)?;
    } else {
        run.random_faults(&mut world)?;
    }
    let begin = world.now();
    let writes = run.settle(&mut world)?;
    let audit = run.audit.borrow();
    Ok(Outcome {
        steps: world.steps(),
        calm: run.setting.calm,
        down_after: run.setting.down_after,
        takeovers: audit.takeovers().to_vec(),
        elections: audit.elections(),
        switches: audit.switches(),
        voters_killed: run.voters_killed,
        writes,
        settled_in: world.now().since(begin),
    })
}

/// Puts everybody into the world.
fn stage(world: &mut World<'_>, setting: &Rc<Setting>, defect: Defect) -> Roster {
    let nodes: Vec<HostId> = (0..setting.nodes.len())
        .map(|place| {
            let setting = Rc::clone(setting);
            let name = setting.nodes[place].name.clone();
            world.add(&name, &[PORT], move |boot| {
                let file = setting.node_file(place);
                let fresh = Boot { disk: sim::Disk::default(), ..boot.clone() };
                let boot = if setting.nodes[place].forgets { &fresh } else { boot };
                NodeHost::configured(boot, CONF, &file, false)
            })
        })
        .collect();
    let sentinels: Vec<HostId> = (0..setting.sentinels.len())
        .map(|place| {
            let setting = Rc::clone(setting);
            let name = setting.sentinels[place].name.clone();
            world.add(&name, &[SENTINEL_PORT], move |boot| {
                let host = NodeHost::configured(boot, CONF, &setting.sentinel_file(place), true)
                    .with_slow_disk((Millis(0), setting.disk), boot.seed)
                    .with_log(LogLevel::Warning)
                    .with_order(&setting.periods_order());
                defect(host, boot.seed)
            })
        })
        .collect();
    let targets: Vec<Endpoint> =
        sentinels.iter().map(|id| Endpoint::new(world.ip(*id), SENTINEL_PORT)).collect();
    let pace = setting.pace;
    let client = world.add("client", &[], move |boot| SentinelClient::new(targets.clone(), NAME, pace, boot));
    Roster {
        sentinels,
        nodes,
        priorities: setting.nodes.iter().map(|node| node.priority).collect(),
        client: Some(client),
        periods: setting.periods,
        down_after: setting.down_after,
        memory: Millis::from_secs(10),
        quorum: setting.quorum,
    }
}

struct Run {
    setting: Rc<Setting>,
    roster: Roster,
    audit: Rc<RefCell<Audit>>,
    rng: Rng,
    voters_killed: u64,
}

impl Run {
    /// Nothing is broken yet: all sentinels find all others, and have heard from every replica.
    fn discover(&mut self, world: &mut World<'_>) -> Result<(), Broken> {
        let roster = self.roster.clone();
        let knows_all = move |world: &World<'_>| {
            let knows = |id: &HostId| {
                let watched = rules::node(world, *id).and_then(|node| node.watched(NAME));
                watched.is_some_and(|watched| {
                    let replicas =
                        watched.replicas().filter(|replica| replica.info_at.is_some() && !replica.down);
                    watched.sentinels() == roster.sentinels.len()
                        && watched.silent_sentinels().next().is_none()
                        && replicas.count() + 1 == roster.nodes.len()
                })
            };
            roster.sentinels.iter().all(knows) && sentinels::settled(world, &roster).is_some()
        };
        world.poll_to(POLL, Millis::from_secs(60), DISCOVERED, knows_all)?;
        Ok(())
    }

    fn only_the_master_dies(&mut self, world: &mut World<'_>) -> Result<(), Broken> {
        let plan = chaos::only_the_master_dies(&mut self.rng, world.now(), &self.roster);
        let end = plan.faults.first().map_or(Millis::ZERO, |(time, _)| *time);
        world.plan(&plan);
        world.run_until(end)?;
        if !self.setting.has_candidate() {
            return world.run_for(Millis::from_secs(3));
        }
        let audit = Rc::clone(&self.audit);
        let replaced = |_: &World<'_>| !audit.borrow().takeovers().is_empty();
        world.run_to(Millis::from_secs(120), REPLACED, replaced)?;
        Ok(())
    }

    fn random_faults(&mut self, world: &mut World<'_>) -> Result<(), Broken> {
        let begin = world.now();
        let plan = chaos::random_faults(&mut self.rng, begin, &self.roster);
        world.plan(&plan);
        let end = begin + chaos::BUSY;
        // In some runs a sentinel that has just voted is in danger.
        let kills_voters = self.rng.chance(45);
        while world.now() < end {
            let audit = Rc::clone(&self.audit);
            let event =
                |world: &World<'_>| world.now() >= end || (kills_voters && audit.borrow().has_new_voter());
            world.run_to(Millis::from_secs(60), "time passes", event)?;
            let voter = self.audit.borrow_mut().take_newest_voter();
            if let Some(voter) = voter.filter(|_| kills_voters && world.now() < end && self.rng.chance(30)) {
                self.kill_voter(world, voter)?;
            }
        }
        Ok(())
    }

    /// A sentinel dies in the very moment in which its vote has left, and is back soon.
    fn kill_voter(&mut self, world: &mut World<'_>, voter: HostId) -> Result<(), Broken> {
        world.inflict(Fault::Kill(voter))?;
        self.voters_killed += 1;
        let back = world.now() + Millis(self.rng.between(1, 400));
        world.plan(&sim::FaultPlan::none().at(back, Fault::Restart(voter)));
        Ok(())
    }

    /// Safety first, then liveness. Returns how many writes were acknowledged, and how many of them are lost.
    fn settle(&mut self, world: &mut World<'_>) -> Result<(u64, u64), Broken> {
        world.heal_all()?;
        let roster = self.roster.clone();
        let agreed = |world: &World<'_>| sentinels::settled(world, &roster).is_some();
        world.poll_to(POLL, Millis::from_secs(300), AGREED, agreed)?;
        let client = self.roster.client.expect("there is a client");
        let written = |world: &World<'_>| {
            world.get::<SentinelClient>(client).map_or(0, |client| client.acknowledged().len())
        };
        let before = written(world);
        world.run_to(Millis::from_secs(30), WRITABLE, |world| written(world) > before)?;
        let switches = self.audit.borrow().switches();
        let calm = self.setting.periods.hello + Millis(500);
        world.run_for(calm)?;
        let master = sentinels::settled(world, &roster);
        let masters = sentinels::masters(world, &roster);
        let Some(master) = master.filter(|master| masters == [*master]) else {
            return Err(Broken::new(STAYS, format!("masters: {masters:?}")));
        };
        if self.audit.borrow().switches() != switches {
            return Err(Broken::new(STAYS, "a sentinel has switched to another master again"));
        }
        world.act(client, |client: &mut SentinelClient, _| client.stop())?;
        let nodes = roster.nodes.clone();
        let others = || nodes.iter().filter(|node| **node != master);
        let level = |world: &World<'_>| others().all(|node| rules::is_level(world, master, *node));
        world.run_to(Millis::from_secs(60), EQUAL, level)?;
        let held = |id: HostId| rules::node(world, id).map(|node| digest(node.keyspace()));
        if let Some(odd) = others().find(|node| held(**node) != held(master)) {
            return Err(Broken::new(EQUAL, format!("{} does not", world.name(*odd))));
        }
        Ok(count_writes(world, client, master))
    }
}

fn count_writes(world: &World<'_>, client: HostId, master: HostId) -> (u64, u64) {
    let (Some(client), Some(node)) = (world.get::<SentinelClient>(client), rules::node(world, master)) else {
        return (0, 0);
    };
    let lost = client
        .acknowledged()
        .iter()
        .filter(|(write, _)| node.keyspace().db(0).get(SentinelClient::key(*write).as_bytes()).is_none());
    (client.acknowledged().len() as u64, lost.count() as u64)
}

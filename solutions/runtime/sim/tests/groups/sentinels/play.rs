//! One run: discovery, faults, repair, and convergence.

use std::cell::RefCell;
use std::rc::Rc;

use core_types::{Broken, Endpoint, LogLevel, Millis, Rng};
use log_judge::Watch;
use sim::family::Rule;
use sim::nodes::sentinels::{self, Audit, NAME, Roster};
use sim::nodes::{NodeHost, PORT, SENTINEL_PORT, SentinelClient, rules};
use sim::{Boot, Fault, FaultPlan, HostId, Tally, Trace, World};

use super::chaos;
use super::parameters::Parameters;

pub(crate) const CONF: &str = "node.conf";
pub(crate) const DISCOVERED: Rule = "with nothing broken, all sentinels find each other and all replicas";
pub(crate) const REPLACED: Rule = "with nothing else broken, a master that died is replaced";
pub(crate) const AGREED: Rule =
    "after all is repaired, all sentinels agree on one master that all others follow";
pub(crate) const STAYS: Rule = "once all agree, it stays so";
pub(crate) const WRITABLE: Rule = "after all is repaired, the client can write to the master";
pub(crate) const LOSSLESS: Rule = "a coordinated failover loses no acknowledged write";
pub(crate) const EQUAL: Rule = "after all is repaired, all nodes hold the master's data";

/// How often an expensive condition is checked.
pub(crate) const POLL: Millis = Millis(40);

/// Changes a sentinel as it starts. The second argument is a random seed.
pub(crate) type Defect = fn(NodeHost, u64) -> NodeHost;

pub(crate) fn play(seed: u64, trace: Option<&mut Trace>, defect: Defect) -> Result<Tally, Broken> {
    play_watched(seed, trace, defect, &|_| ())
}

pub(crate) fn play_watched(
    seed: u64,
    trace: Option<&mut Trace>,
    defect: Defect,
    watch: Watch<'_>,
) -> Result<Tally, Broken> {
    let mut rng = Rng::new(seed);
    let (mut world, mut run) = Run::start_watched(Parameters::draw(&mut rng), rng, trace, defect, watch)?;
    let failovers = if run.parameters.calm {
        run.only_the_master_dies(&mut world)?;
        "failovers with nothing else broken"
    } else {
        run.random_faults(&mut world)?;
        "failovers amid faults"
    };
    let begin = world.now();
    run.settle(&mut world)?;
    let audit = run.audit.borrow();
    run.tally.count(failovers, audit.takeovers());
    run.tally.sample("from the repair until all are equal, ms", world.now().since(begin).0);
    Ok(Tally::of(&world).and(&run.tally).and(&audit.tally).and(&audit.elections()))
}

/// Adds all hosts to the world.
pub(crate) fn stage(world: &mut World<'_>, parameters: &Rc<Parameters>, defect: Defect) -> Roster {
    let nodes: Vec<HostId> = (0..parameters.nodes.len())
        .map(|index| {
            let parameters = Rc::clone(parameters);
            world.add(&format!("n{index}"), &[PORT], move |boot| {
                let file = parameters.node_file(index, HostId(0));
                let fresh = Boot { disk: sim::Disk::default(), ..boot.clone() };
                let boot = if parameters.nodes[index].forgets { &fresh } else { boot };
                NodeHost::configured(boot, CONF, &file, false)
            })
        })
        .collect();
    let sentinels: Vec<HostId> = (0..parameters.sentinels.len())
        .map(|index| {
            let parameters = Rc::clone(parameters);
            world.add(&format!("s{index}"), &[SENTINEL_PORT], move |boot| {
                let host = NodeHost::configured(boot, CONF, &parameters.sentinel_file(index), true)
                    .with_slow_disk((Millis(0), parameters.disk), boot.seed)
                    .with_log(LogLevel::Warning)
                    .with_order(&parameters.periods_order());
                defect(host, boot.seed)
            })
        })
        .collect();
    let targets: Vec<Endpoint> =
        sentinels.iter().map(|id| Endpoint::new(world.ip(*id), SENTINEL_PORT)).collect();
    let pace = parameters.pace;
    let client = world.add("client", &[], move |boot| SentinelClient::new(targets.clone(), pace, boot));
    Roster {
        sentinels,
        nodes,
        priorities: parameters.nodes.iter().map(|node| node.priority).collect(),
        client,
        periods: parameters.periods,
        down_after: parameters.down_after,
        quorum: parameters.quorum,
    }
}

pub(crate) struct Run {
    pub(crate) parameters: Rc<Parameters>,
    pub(crate) roster: Roster,
    pub(crate) audit: Rc<RefCell<Audit>>,
    pub(crate) rng: Rng,
    pub(crate) tally: Tally,
}

impl Run {
    /// Starts all hosts, and waits until every sentinel knows all other sentinels and all replicas.
    pub(crate) fn start(
        parameters: Parameters,
        rng: Rng,
        trace: Option<&mut Trace>,
        defect: Defect,
    ) -> Result<(World<'_>, Run), Broken> {
        Run::start_watched(parameters, rng, trace, defect, &|_| ())
    }

    pub(crate) fn start_watched<'t>(
        parameters: Parameters,
        mut rng: Rng,
        trace: Option<&'t mut Trace>,
        defect: Defect,
        watch: Watch<'_>,
    ) -> Result<(World<'t>, Run), Broken> {
        let parameters = Rc::new(parameters);
        let mut world = World::new(rng.next_u64(), parameters.profile.clone(), trace);
        watch(&mut world);
        let roster = stage(&mut world, &parameters, defect);
        let audit = Audit::watch(&mut world, roster.clone());
        world.start_all()?;
        let knows_all = |world: &World<'_>| {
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
        Ok((world, Run { parameters, roster, audit, rng, tally: Tally::default() }))
    }

    /// The command that delivers a hello with this current epoch, from the sentinel with this index.
    pub(crate) fn hello_with_epoch(&self, index: usize, epoch: u64) -> String {
        let ip = self.roster.sentinels[index].ip();
        let sender = format!("{ip},{SENTINEL_PORT},{}", self.parameters.sentinels[index]);
        let master = format!("{NAME},{},{PORT}", self.roster.nodes[0].ip());
        format!("PUBLISH __sentinel__:hello {sender},{epoch},{master},0")
    }

    /// Kills the master, which stays down until the final repair.
    pub(crate) fn only_the_master_dies(&mut self, world: &mut World<'_>) -> Result<(), Broken> {
        let end = world.now() + Millis(self.rng.between(200, 1500));
        world.plan(&FaultPlan::none().at(end, Fault::Kill(self.roster.nodes[0])));
        world.run_until(end)?;
        if !self.parameters.has_candidate() {
            return world.run_for(Millis::from_secs(3));
        }
        world.run_to(Millis::from_secs(120), REPLACED, |_| self.audit.borrow().takeovers() > 0).map(drop)
    }

    fn random_faults(&mut self, world: &mut World<'_>) -> Result<(), Broken> {
        let begin = world.now();
        let plan = chaos::random_faults(&mut self.rng, begin, &self.roster);
        world.plan(&plan);
        let end = begin + chaos::BUSY;
        // Some runs kill sentinels that have just voted.
        let kills_voters = self.rng.chance(45);
        while world.now() < end {
            let event = |world: &World<'_>| {
                world.now() >= end || (kills_voters && self.audit.borrow().has_new_voter())
            };
            world.run_to(Millis::from_secs(60), "time passes", event)?;
            let voter = self.audit.borrow_mut().take_newest_voter();
            if let Some(voter) = voter.filter(|_| kills_voters && world.now() < end && self.rng.chance(30)) {
                self.kill_voter(world, voter)?;
            }
        }
        Ok(())
    }

    /// Kills a sentinel just after it has sent its vote, and restarts it soon.
    fn kill_voter(&mut self, world: &mut World<'_>, voter: HostId) -> Result<(), Broken> {
        world.inflict(Fault::Kill(voter))?;
        self.tally.count("voters killed", 1);
        let back = world.now() + Millis(self.rng.between(1, 400));
        world.plan(&FaultPlan::none().at(back, Fault::Restart(voter)));
        Ok(())
    }

    /// Repairs all faults, and checks liveness.
    pub(crate) fn settle(&mut self, world: &mut World<'_>) -> Result<(), Broken> {
        world.heal_all()?;
        // Commands that a fault has held up arrive now. As in Redis, one may be the promotion of an aborted
        // failover, so an agreement counts only after their arrival.
        world.run_for(self.parameters.profile.latency.1)?;
        self.check_recovery(world)
    }

    /// Checks that the group converges, takes writes, and stays that way.
    pub(crate) fn check_recovery(&mut self, world: &mut World<'_>) -> Result<(), Broken> {
        let roster = self.roster.clone();
        let agreed = |world: &World<'_>| sentinels::settled(world, &roster).is_some();
        world.poll_to(POLL, Millis::from_secs(300), AGREED, agreed)?;
        let client = roster.client;
        let written = |world: &World<'_>| {
            world.get::<SentinelClient>(client).map_or(0, |client| client.acknowledged().len())
        };
        let before = written(world);
        world.run_to(Millis::from_secs(30), WRITABLE, |world| written(world) > before)?;
        let switches = self.audit.borrow().switches();
        let calm = self.parameters.periods.hello + Millis(500);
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
        let others = || roster.nodes.iter().filter(|node| **node != master);
        let level = |world: &World<'_>| others().all(|node| rules::is_level(world, master, *node));
        world.run_to(Millis::from_secs(60), EQUAL, level)?;
        if let Some(odd) = others().find(|node| !rules::in_sync(world, master, **node)) {
            return Err(Broken::new(EQUAL, format!("{} does not", world.name(*odd))));
        }
        let data = rules::node(world, master).expect("the master is up").keyspace().db(0);
        for (write, _) in world.get::<SentinelClient>(client).expect("the client is up").acknowledged() {
            let is_lost = data.get(SentinelClient::key(*write).as_bytes()).is_none();
            if is_lost && self.audit.borrow().promises_all_writes() {
                return Err(Broken::new(LOSSLESS, format!("write {write} is gone")));
            }
            self.tally.count("writes acknowledged", 1);
            self.tally.count("writes lost", u64::from(is_lost));
        }
        Ok(())
    }
}

//! One run: a cluster is formed, something happens, everything is repaired, and all agree.

use std::cell::RefCell;
use std::rc::Rc;

use core_types::{Broken, Endpoint, LogLevel, Millis, Rng};
use node::{ClusterView, MemberView};
use sim::nodes::clusters::{self, Audit, COLLISIONS_END, ClusterClient, LOST, Lineage, Roster, Shard};
use sim::nodes::{NODES_FILE, NodeHost, PORT, rules};
use sim::{Boot, HostId, Tally, Trace, World};

use crate::chaos;
use crate::hostile;
use crate::operator::Operator;
use crate::setting::{Kind, Setting};

const FORMED: &str = "with nothing broken, a cluster is formed";
const NOTHING_LOST: &str = "with nothing broken, CLUSTER FAILOVER loses nothing";
pub(crate) const AGREED: &str = "after all is repaired, all nodes agree";
const STAYS: &str = "once all agree, it stays so";
const WRITABLE: &str = "after all is repaired, clients can write";
const ANSWERS: &str = "whatever a member says, all others go on answering";
const EQUAL: &str = "after all is repaired, all replicas hold their master's data";

/// How often a condition that is expensive is checked.
const POLL: Millis = Millis(50);

/// Changes a process as it starts.
pub(crate) type Defect = fn(NodeHost, &Boot) -> NodeHost;

/// Plays the run of a seed.
pub(crate) fn play(seed: u64, trace: Option<&mut Trace>) -> Result<Tally, Broken> {
    play_changed(seed, trace, |_| (), |host, _| host)
}

/// Plays the run of a seed with another setting, or with spoiled nodes.
pub(crate) fn play_changed(
    seed: u64,
    trace: Option<&mut Trace>,
    change: fn(&mut Setting),
    defect: Defect,
) -> Result<Tally, Broken> {
    let mut rng = Rng::new(seed);
    let mut setting = Setting::draw(&mut rng);
    change(&mut setting);
    let (mut world, mut run) = Run::stage(setting, rng, trace, defect);
    world.start_all()?;
    let shards = run.form(&mut world)?;
    run.audit.borrow_mut().allow_unvoted_epochs(run.setting.kind == Kind::FaultsAndOperator);
    match run.setting.kind {
        Kind::Death => run.one_death(&mut world, &shards)?,
        Kind::Minority => run.one_is_cut_off(&mut world, &shards)?,
        Kind::ManualFailovers => run.orders(&mut world)?,
        Kind::Faults | Kind::FaultsAndOperator => run.random_faults(&mut world, &shards)?,
    }
    run.settle(&mut world)
}

/// The run of a seed in which one member lies, from when there is a cluster.
pub(crate) fn play_with_a_liar(seed: u64, trace: Option<&mut Trace>) -> Result<Tally, Broken> {
    let mut rng = Rng::new(seed);
    let mut setting = Setting::draw(&mut rng);
    (setting.kind, setting.from_files, setting.has_liar) = (Kind::FaultsAndOperator, true, true);
    let (mut world, mut run) = Run::stage(setting, rng, trace, |host, _| host);
    let plan = chaos::random_faults(&mut run.rng, Millis::from_secs(1), &run.roster, &run.joined);
    world.plan(&plan);
    world.start_all()?;
    while world.now() < Millis::from_secs(8) {
        world.run_for(Millis(run.rng.between(300, 2000)))?;
        run.give_an_order(&mut world)?;
    }
    world.heal_all()?;
    world.run_for(Millis::from_secs(3))?;
    for host in run.joined.iter().filter(|host| run.roster.liar != Some(**host)) {
        // What another client has just written may be on its way to the disk, and then all answers wait for it.
        let mut said = String::new();
        for _ in 0..20 {
            said = world.order(*host, "PING")?;
            if !said.is_empty() {
                break;
            }
            world.run_for(Millis(50))?;
        }
        if said != "+PONG\r\n" {
            return Err(Broken::new(ANSWERS, format!("{}: {said:?}", world.name(*host))));
        }
    }
    Ok(Tally::of(&world))
}

fn stage(world: &mut World<'_>, setting: &Rc<Setting>, defect: Defect, liar: Option<usize>) -> Roster {
    let nodes: Vec<HostId> = (0..setting.nodes.len())
        .map(|place| {
            let setting = Rc::clone(setting);
            world.add_node(&format!("n{place}"), setting.config(place), move |config, boot| {
                let host = NodeHost::with_files(config, boot)
                    .with_slow_disk((Millis(0), setting.disk), boot.seed)
                    .with_log(LogLevel::Notice)
                    .with_wiretap();
                let host = match boot.disk.read(NODES_FILE) {
                    None if setting.from_files && place < setting.members() => {
                        host.with_file(NODES_FILE, &setting.layout.file(place))
                    }
                    _ => host,
                };
                if liar == Some(place) { hostile::liar(host, boot.seed) } else { defect(host, boot) }
            })
        })
        .collect();
    let seeds: Vec<Endpoint> =
        nodes[..setting.members()].iter().map(|id| Endpoint::new(world.ip(*id), PORT)).collect();
    let clients = (0..setting.clients).map(|place| {
        let (seeds, pace, name) = (seeds.clone(), setting.pace, format!("c{place}"));
        let tag = setting.cut_off.as_ref().filter(|_| place == 0).map_or("", |(_, tag)| tag);
        let key = format!("{tag}{name}");
        world.add(&name, &[], move |boot| ClusterClient::new(&key, seeds.clone(), pace, boot))
    });
    let clients = clients.collect();
    Roster {
        clients,
        timeout: setting.timeout,
        // What a paused node reads when it wakes, or what was held back on a connection.
        memory: chaos::LONGEST + Millis(4000),
        liar: liar.map(|place| nodes[place]),
        nodes,
    }
}

pub(crate) struct Run {
    pub(crate) setting: Rc<Setting>,
    pub(crate) roster: Roster,
    pub(crate) audit: Rc<RefCell<Audit>>,
    pub(crate) lineage: Rc<RefCell<Lineage>>,
    pub(crate) rng: Rng,
    /// Nodes that are in the cluster, or will be.
    pub(crate) joined: Vec<HostId>,
    pub(crate) operator: Operator,
    pub(crate) tally: Tally,
}

impl Run {
    /// Puts everybody into a world, under the eyes of an audit.
    pub(crate) fn stage(
        setting: Setting,
        mut rng: Rng,
        trace: Option<&mut Trace>,
        defect: Defect,
    ) -> (World<'_>, Run) {
        let setting = Rc::new(setting);
        let mut world = World::new(rng.next_u64(), setting.profile.clone(), trace);
        let liar = setting.has_liar.then(|| rng.below(setting.members() as u64) as usize);
        let roster = stage(&mut world, &setting, defect, liar);
        // An operator who forms a cluster by hand gives all masters the same epoch, and a liar takes any.
        let audit = Audit::watch(&mut world, roster.clone(), !setting.from_files || liar.is_some());
        // A liar's packets say nothing about who holds which history.
        let lineage = Lineage::watch(&mut world, if liar.is_some() { &[] } else { &roster.nodes });
        let joined = roster.nodes[..setting.members()].to_vec();
        let operator = Operator::new(&mut world, &roster.nodes);
        (world, Run { setting, roster, audit, lineage, rng, joined, operator, tally: Tally::default() })
    }

    /// Until all nodes agree.
    pub(crate) fn converge(
        &self,
        world: &mut World<'_>,
        limit: Millis,
        rule: &str,
    ) -> Result<Vec<Shard>, Broken> {
        let nodes = &self.joined;
        let agreed = |world: &World<'_>| clusters::settled(world, nodes).is_ok();
        let waited = world.poll_to(POLL, limit, rule, agreed);
        let why = clusters::settled(world, nodes);
        match (waited, why) {
            (Ok(_), Ok(shards)) => Ok(shards),
            (Err(broken), Err(why)) if broken.rule == rule => {
                Err(Broken::new(rule, format!("{}: {why}", broken.detail)))
            }
            (Err(broken), _) => Err(broken),
            (Ok(_), Err(why)) => Err(Broken::new(rule, why)),
        }
    }

    /// Until there is a cluster.
    pub(crate) fn form(&mut self, world: &mut World<'_>) -> Result<Vec<Shard>, Broken> {
        let setting = Rc::clone(&self.setting);
        if !setting.from_files {
            // Before its files are read a node hears nothing, and a MEET is said once.
            let nodes = &self.joined;
            let awake = |world: &World<'_>| {
                nodes.iter().all(|id| rules::node(world, *id).is_some_and(|node| !node.is_loading()))
            };
            world.run_to(Millis::from_secs(10), FORMED, awake)?;
            for place in 1..setting.members() {
                world.order(self.joined[0], &format!("CLUSTER MEET {} {PORT}", HostId(place).ip()))?;
            }
            for (place, node) in setting.layout.0.iter().enumerate() {
                if let Some(slots) = &node.slots {
                    let (first, last) = (slots.start(), slots.end());
                    world.order(self.joined[place], &format!("CLUSTER ADDSLOTSRANGE {first} {last}"))?;
                }
            }
            let knows_all =
                |view: ClusterView<'_>| view.members().filter(MemberView::is_known).count() == nodes.len();
            let discovered = |world: &World<'_>| {
                nodes.iter().all(|id| rules::cluster_view(world, *id).is_some_and(knows_all))
            };
            world.poll_to(POLL, Millis::from_secs(60), FORMED, discovered)?;
            for (place, node) in setting.layout.0.iter().enumerate() {
                let Some(master) = node.master else { continue };
                let id = world.query(self.joined[master], "CLUSTER MYID")?;
                world.order(self.joined[place], &format!("CLUSTER REPLICATE {id}"))?;
            }
        }
        let shards = self.converge(world, Millis::from_secs(60), FORMED)?;
        // Clients have found their way.
        let writes = self.rng.between(5, 40) as usize;
        let clients = &self.roster.clients;
        let busy = |world: &World<'_>| clients.iter().all(|client| acknowledged(world, *client) >= writes);
        world.run_to(Millis::from_secs(60), FORMED, busy)?;
        Ok(shards)
    }

    /// Safety first, then liveness.
    pub(crate) fn settle(&mut self, world: &mut World<'_>) -> Result<Tally, Broken> {
        world.heal_all()?;
        let begin = world.now();
        self.finish(world)?;
        let limit = Millis::from_secs(200);
        let mut converged = self.converge(world, limit, AGREED);
        if matches!(&converged, Err(broken) if broken.rule == AGREED) {
            let chained = self.cut_chains(world)?;
            self.tally.count("replicas of replicas", chained);
            if chained > 0 {
                converged = self.converge(world, limit, AGREED);
            }
        }
        let shards = converged.map_err(|broken| {
            // One rule has a name of its own.
            if broken.detail.contains(" have epoch ") {
                Broken::new(COLLISIONS_END, broken.detail)
            } else {
                broken
            }
        })?;
        self.tally.sample("from the repair until all agree, ms", world.now().since(begin).0);
        let clients = self.roster.clients.clone();
        let before: Vec<usize> = clients.iter().map(|client| acknowledged(world, *client)).collect();
        let written = |world: &World<'_>| {
            clients.iter().zip(&before).all(|(client, before)| acknowledged(world, *client) > *before)
        };
        world.run_to(Millis::from_secs(30), WRITABLE, written)?;
        world.run_for(Millis(self.setting.timeout.0 * 2))?;
        for client in &self.roster.clients {
            world.act(*client, |client: &mut ClusterClient, _| client.stop())?;
        }
        // One thing may still happen where all is well: five seconds after a master has lost its last replica, a spare one of
        // another moves to it. Its role and its link are not what they were for a moment, and then they are again.
        let migrated = match clusters::settled(world, &self.joined) {
            Err(_) if self.setting.allow_migration => self.converge(world, Millis::from_secs(20), STAYS)?,
            settled => settled.map_err(|why| Broken::new(STAYS, why))?,
        };
        let owners = |shards: &[Shard]| -> Vec<_> {
            shards.iter().map(|shard| (shard.master, shard.slots.clone(), shard.epoch)).collect()
        };
        if owners(&migrated) != owners(&shards) {
            let detail = format!("from {:?} to {:?}", owners(&shards), owners(&migrated));
            return Err(Broken::new(STAYS, detail));
        }
        let level = |world: &World<'_>| clusters::unequal(world, &migrated).is_none();
        world.poll_to(POLL, Millis::from_secs(60), EQUAL, level).map_err(
            |broken| match clusters::unequal(world, &migrated).filter(|_| broken.rule == EQUAL) {
                Some((master, replica)) => {
                    let pair = format!("{} and its master {}", world.name(replica), world.name(master));
                    Broken::new(EQUAL, format!("{}: {pair} differ", broken.detail))
                }
                None => broken,
            },
        )?;
        self.outcome(world, &migrated)
    }

    fn outcome(&self, world: &World<'_>, shards: &[Shard]) -> Result<Tally, Broken> {
        let audit = self.audit.borrow();
        let losses = audit.count_losses(world, shards)?;
        if self.setting.kind == Kind::ManualFailovers && losses.get(LOST) > 0 {
            return Err(Broken::new(NOTHING_LOST, losses.to_string()));
        }
        let mut tally = Tally::of(world).and(&self.tally).and(&audit.tally).and(&losses);
        for client in self.roster.clients.iter().filter_map(|client| world.get::<ClusterClient>(*client)) {
            tally = tally.and(&client.reads);
        }
        // The one election after a death would hide that too little happens in the other runs.
        Ok(if self.setting.kind == Kind::Death { tally } else { tally.and(&audit.elections()) })
    }
}

fn acknowledged(world: &World<'_>, client: HostId) -> usize {
    world.get::<ClusterClient>(client).map_or(0, |client| client.acknowledged().len())
}

//! Up to 50 masters die together, as when a rack loses power, and the same sentinels must replace them all.
//!
//! The groups share the sentinels' current epoch, so their elections disturb each other. A failed election
//! costs six minutes with the default `failover-timeout`, which is far beyond this family's [`BOUND`].

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use core_types::{Broken, Epoch, Millis, Rng, Role};
use node::Watched;
use node::layers::failover::Stage;
use sim::nodes::sentinels::{NAME, ONE_CLAIM, ONE_LEADER};
use sim::nodes::{NodeHost, PORT, rules, run_id};
use sim::{Fault, FaultPlan, HostId, Tally, Trace, World};

use super::parameters::Parameters;
use super::play::{CONF, DISCOVERED, POLL, REPLACED, stage};

/// The time in which all masters must be replaced.
const BOUND: Millis = Millis::from_secs(30);

/// A master with one replica, and what the sentinels have done about it.
struct Group {
    name: String,
    master: HostId,
    replica: HostId,
    /// The sentinels that have stood for election in each epoch.
    candidates: BTreeMap<Epoch, BTreeSet<HostId>>,
    leaders: BTreeMap<Epoch, HostId>,
}

pub(crate) fn play(seed: u64, trace: Option<&mut Trace>) -> Result<Tally, Broken> {
    let mut rng = Rng::new(seed);
    let parameters = Rc::new(draw_parameters(&mut rng));
    let mut world = World::new(rng.next_u64(), parameters.profile.clone(), trace);
    let mut sentinels = stage(&mut world, &parameters, |host, _| host).sentinels;
    let mut groups = start_groups(&mut world, &parameters)?;

    // A sentinel learns of a replica from the master's first `INFO`, or else only ten seconds later.
    world.run_for(Millis(200))?;
    sentinels.iter().try_for_each(|sentinel| world.start(*sentinel))?;
    let knows_all = |world: &World<'_>| groups.iter().all(|group| group.is_discovered(world, &sentinels));
    world.poll_to(POLL, Millis::from_secs(60), DISCOVERED, knows_all)?;

    // The rack may hold a sentinel too.
    if rng.chance(25) {
        world.inflict(Fault::Kill(sentinels.remove(0)))?;
    }
    let begin = world.now();
    let spread = *rng.pick(&[0, 0, 300, 3000]).expect("a list of times");
    for group in &groups {
        let at = begin + Millis(rng.between(0, spread));
        world.plan(&FaultPlan::none().at(at, Fault::Kill(group.master)));
    }

    let is_done = |world: &World<'_>, group: &Group| group.is_replaced(world, &sentinels);
    while world.now() < begin + BOUND && !groups.iter().all(|group| is_done(&world, group)) {
        world.run_for(POLL)?;
        groups.iter_mut().try_for_each(|group| group.check_elections(&world, &sentinels))?;
    }

    let mut tally = Tally::of(&world);
    tally.sample("from the first crash to the last failover, ms", world.now().since(begin).0);
    for group in &groups {
        if is_done(&world, group) {
            tally.count("masters replaced", 1);
            tally.count("masters with a second leader", u64::from(group.leaders.len() > 1));
        } else if group.has_split_vote(&world, &sentinels) {
            tally.count("split votes", 1);
        } else {
            let detail = format!("{} has no master after {BOUND}: {:?}", group.name, group.candidates);
            return Err(Broken::new(REPLACED, detail));
        }
    }
    Ok(tally)
}

fn draw_parameters(rng: &mut Rng) -> Parameters {
    let groups = *rng.pick(&[5, 10, 20, 50]).expect("a list of sizes");
    let sentinels = if rng.chance(75) { 3 } else { 5 };
    let mut parameters = Parameters {
        sentinels: (0..sentinels).map(run_id).collect(),
        quorum: sentinels / 2 + 1,
        failover_timeout: Millis::from_secs(180),
        ..Parameters::plain(rng, Millis::from_secs(30))
    };
    parameters.nodes.truncate(2);

    // The other groups follow the first group's two nodes, the sentinels and the client.
    let masters = (2 + sentinels + 1..).step_by(2).map(HostId);
    let names = (1..groups).map(|index| format!("group{index}"));
    parameters.other_masters = names.zip(masters).collect();
    parameters
}

/// Adds the nodes of the other groups, and starts the nodes of all groups.
fn start_groups(world: &mut World<'_>, parameters: &Parameters) -> Result<Vec<Group>, Broken> {
    let mut groups = vec![Group::new(NAME, HostId(0), HostId(1))];
    for (name, address) in &parameters.other_masters {
        let [master, replica] = [0, 1].map(|index| {
            let file = parameters.node_file(index, *address);
            world.add(&format!("{name}-{index}"), &[PORT], move |boot| {
                NodeHost::configured(boot, CONF, &file, false)
            })
        });
        assert_eq!(master, *address, "the sentinels' files name this host");
        groups.push(Group::new(name, master, replica));
    }
    for group in &groups {
        world.start(group.master)?;
        world.start(group.replica)?;
    }
    Ok(groups)
}

impl Group {
    fn new(name: &str, master: HostId, replica: HostId) -> Group {
        Group { name: name.into(), master, replica, candidates: BTreeMap::new(), leaders: BTreeMap::new() }
    }

    fn view<'w>(&self, world: &'w World<'_>, sentinel: HostId) -> Watched<'w> {
        let node = rules::node(world, sentinel).expect("the sentinel is up");
        node.watched(&self.name).expect("each sentinel monitors all groups")
    }

    fn is_discovered(&self, world: &World<'_>, sentinels: &[HostId]) -> bool {
        sentinels.iter().map(|sentinel| self.view(world, *sentinel)).all(|view| {
            let knows_replica = view.replicas().any(|replica| replica.history.is_some());
            knows_replica && view.sentinels() == sentinels.len() && view.hears_all()
        })
    }

    fn is_replaced(&self, world: &World<'_>, sentinels: &[HostId]) -> bool {
        let is_promoted = rules::node(world, self.replica).is_some_and(|node| *node.role() == Role::Master);
        let names_it = |sentinel: &HostId| self.view(world, *sentinel).address().host == self.replica.ip();
        is_promoted && sentinels.iter().all(names_it)
    }

    /// Records candidates and leaders. An epoch has one leader, and a configuration has its leader's epoch.
    fn check_elections(&mut self, world: &World<'_>, sentinels: &[HostId]) -> Result<(), Broken> {
        for &sentinel in sentinels {
            let view = self.view(world, sentinel);
            if let Some((epoch, stage)) = view.failover() {
                self.candidates.entry(epoch).or_default().insert(sentinel);
                if stage > Stage::WaitElection && *self.leaders.entry(epoch).or_insert(sentinel) != sentinel {
                    return Err(Broken::new(ONE_LEADER, format!("{} has two in epoch {epoch}", self.name)));
                }
            }
            let epoch = view.config_epoch();
            if epoch > Epoch(0) && !self.leaders.contains_key(&epoch) {
                return Err(Broken::new(ONE_CLAIM, format!("{} has no leader in epoch {epoch}", self.name)));
            }
        }
        Ok(())
    }

    /// Whether rivals have split the vote in the newest epoch of all. No other election has disturbed that
    /// one, so the sentinels wait for twice the `failover-timeout`, as those of Redis do.
    fn has_split_vote(&self, world: &World<'_>, sentinels: &[HostId]) -> bool {
        let epochs = sentinels.iter().filter_map(|sentinel| rules::node(world, *sentinel)?.sentinel_epoch());
        let rivals = epochs.max().and_then(|newest| self.candidates.get(&newest));
        self.leaders.is_empty() && rivals.is_some_and(|rivals| rivals.len() > 1)
    }
}

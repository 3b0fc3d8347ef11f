//! Sentinels and the group's data: an operator acts during faults, and nodes lose their disks or addresses.
//!
//! The audit checks each choice of a replica. There are five kinds of run, each with an additional promise:
//!
//! | kind | promise |
//! |---|---|
//! | any faults, `REPLICAOF` and `SENTINEL FAILOVER` | all agree in the end |
//! | `SENTINEL FAILOVER` at several sentinels, and no faults | one more failover ends a tie |
//! | a few faults and coordinated failovers | [`LOSSLESS`](super::play::LOSSLESS) |
//! | the master returns at once, without its disk | [`SURVIVES`] |
//! | the master dies, and then its successor | [`REPLACED_AGAIN`] |

use std::cmp::Reverse;

use core_types::{Broken, Millis, Rng, Role};
use log_judge::Watch;
use node::Watched;
use node::layers::one_replica::{LinkState, Step};
use sim::family::Rule;
use sim::nodes::sentinels::{self, Audit, NAME, ORIGIN};
use sim::nodes::{NodeHost, PORT, rules};
use sim::{Fault, FaultPlan, HostId, Tally, Trace, World};

use super::chaos::{self, BUSY};
use super::parameters::Parameters;
use super::play::{Defect, POLL, Run};

pub(crate) const SURVIVES: Rule =
    "the data survive a master that returns without them, unless an election fails";
pub(crate) const REPLACED_AGAIN: Rule = "with a majority of sentinels and a recent replica, a dead master is replaced within 40 failover timeouts";
pub(crate) const RANKS_LAST: Rule =
    "by priority and offset, a replica that waits for the group's data ranks behind those that have them";

/// The interval at which the operator checks the group.
const STEP: Millis = Millis(50);

pub(crate) fn play(seed: u64, trace: Option<&mut Trace>) -> Result<Tally, Broken> {
    play_watched(seed, trace, |host, _| host, &|_| ())
}

pub(crate) fn play_watched(
    seed: u64,
    trace: Option<&mut Trace>,
    defect: Defect,
    watch: Watch<'_>,
) -> Result<Tally, Broken> {
    let mut rng = Rng::new(seed);
    let kind = rng.below(10);
    let mut parameters = Parameters::draw(&mut rng);
    // In this family, nodes lose their data only through `Fault::LoseDisk`.
    parameters.nodes.iter_mut().for_each(|node| node.forgets = false);
    if kind >= 8 {
        parameters.nodes.iter_mut().for_each(|node| node.priority = node.priority.max(1));
        parameters.down_after = parameters.down_after.max(Millis(1000));
    }
    let (mut world, mut run) = Run::start_watched(parameters, rng, trace, defect, watch)?;
    run.write_origin(&mut world)?;
    match kind {
        0..=3 => run.operate(&mut world, false)?,
        4 => run.force_failovers(&mut world)?,
        5..=7 => run.operate(&mut world, true)?,
        8 => run.master_returns_empty(&mut world)?,
        _ => run.two_masters_die(&mut world)?,
    }
    if run.repair(&mut world)? {
        run.settle(&mut world)?;
    }
    let audit = run.audit.borrow();
    let is_lossless = audit.promises_all_writes() && audit.switches() > 0;
    run.tally.count("runs that must keep every write", u64::from(is_lossless));
    Ok(Tally::of(&world).and(&run.tally).and(&audit.tally).and(&audit.elections()))
}

/// Starts the master of another group. Once it has a replica, its offset grows faster than our master's.
pub(crate) fn start_other_master(world: &mut World<'_>) -> Result<HostId, Broken> {
    let file = format!("port {PORT}\nsave \"\"\nrepl-diskless-sync-delay 0");
    let other =
        world.add("other", &[PORT], move |boot| NodeHost::configured(boot, "node.conf", &file, false));
    world.start(other)?;
    for key in 0..40 {
        world.order(other, &format!("SET other:{key} 1"))?;
    }
    Ok(other)
}

fn is_master(world: &World<'_>, host: HostId) -> bool {
    rules::node(world, host).is_some_and(|node| *node.role() == Role::Master)
}

impl Run {
    fn views<'w>(&self, world: &'w World<'_>) -> Vec<Watched<'w>> {
        self.roster.sentinels.iter().filter_map(|id| rules::node(world, *id)?.watched(NAME)).collect()
    }

    /// The host that the newest configuration names, if it still has that address.
    fn named_master(&self, world: &World<'_>) -> Option<HostId> {
        let at = self.views(world).iter().max_by_key(|view| view.config_epoch())?.address();
        world.host_at(&at.host).filter(|host| world.ip(*host) == at.host)
    }

    fn any(&mut self, hosts: impl Fn(&sentinels::Roster) -> &[HostId]) -> HostId {
        *self.rng.pick(hosts(&self.roster)).expect("a group has nodes and sentinels")
    }

    fn write_origin(&mut self, world: &mut World<'_>) -> Result<(), Broken> {
        let nodes = self.roster.nodes.clone();
        world.order(nodes[0], &format!("SET {ORIGIN} 1"))?;
        let copied = |world: &World<'_>| nodes.iter().all(|node| Audit::has_data(world, *node));
        world.run_to(Millis::from_secs(10), "with nothing broken, a write reaches all replicas", copied)?;
        // Otherwise a replica could restart from its first snapshot, with the group's history but no
        // `ORIGIN`.
        for replica in &nodes[1..] {
            world.order(*replica, "BGSAVE SCHEDULE")?;
        }
        let delay = self.rng.below(4);
        for node in nodes {
            world.order(node, &format!("CONFIG SET repl-diskless-sync-delay {delay}"))?;
        }
        world.run_for(Millis(self.rng.below(1500)))
    }

    /// Mixes random faults with operator commands. `gently`: fewer faults, and only coordinated failovers.
    fn operate(&mut self, world: &mut World<'_>, gently: bool) -> Result<(), Broken> {
        let other = start_other_master(world)?;
        let begin = world.now();
        let mut plan = FaultPlan::none();
        if !gently {
            plan = chaos::random_faults(&mut self.rng, begin + Millis(1500), &self.roster);
        }
        let mut unmoved = self.roster.sentinels.clone();
        for _ in 0..self.rng.below(4) {
            let at = begin + Millis(self.rng.below(BUSY.0));
            let span = (at, at + Millis(self.rng.between(20, 1500)));
            let (node, sentinel) = (self.any(|all| &all.nodes), self.any(|all| &all.sentinels));
            let (peer, lag) = (self.any(|all| &all.nodes), Millis(self.rng.between(50, 1500)));
            match self.rng.below(8) {
                0 => plan.during(span, Fault::Lag(sentinel, node, lag)),
                1 => plan.during(span, Fault::Lag(node, sentinel, lag)),
                2 if node != peer => plan.during(span, Fault::Lag(node, peer, lag)),
                // The client knows only the sentinels' first addresses, so one sentinel must stay.
                3 if unmoved != [sentinel] => {
                    unmoved.retain(|other| *other != sentinel);
                    plan.during(span, Fault::ChangeAddress(sentinel));
                }
                4 if !gently => plan.during(span, Fault::ChangeAddress(node)),
                5..=6 if !gently => plan.during(span, Fault::LoseDisk(node)),
                _ => chaos::add_fault(&mut plan, &mut self.rng, span, &self.roster),
            }
        }
        world.plan(&plan);
        let (mut last_chosen, mut last_order) = (None, Millis::ZERO);
        while world.now() < begin + BUSY + Millis(3000) {
            if let Some(successor) = self.wait_for_demotion(world)?.filter(|_| self.rng.chance(40)) {
                self.crash_soon(world, successor);
            }
            if !gently && self.rng.chance(10) {
                world.order(other, &format!("SET other:0 {}", "x".repeat(4000)))?;
            }
            // Commands come in bursts, as from a script or from two operators.
            if self.rng.chance(if world.now().since(last_order) < Millis(300) { 10 } else { 2 }) {
                last_order = world.now();
                self.give_order(world, other, gently)?;
            }
            if self.rng.chance(2) {
                let node = self.any(|all| &all.nodes);
                self.order(world, node, "BGSAVE")?;
            }
            self.check_ranks(world)?;
            let chosen = self.views(world).iter().find_map(|view| world.host_at(&view.promoted()?.host));
            if let Some(host) = chosen.filter(|_| chosen != last_chosen && self.rng.chance(30)) {
                self.crash_soon(world, host);
            }
            last_chosen = chosen;
        }
        Ok(())
    }

    /// Lets one [`STEP`] pass. Stops early if the master becomes a replica, and returns the node it follows.
    fn wait_for_demotion(&self, world: &mut World<'_>) -> Result<Option<HostId>, Broken> {
        let master = self.named_master(world).filter(|host| is_master(world, *host));
        let successor = |world: &World<'_>| match rules::node(world, master?)?.role() {
            Role::Replica { of } => world.host_at(&of.host),
            Role::Master => None,
        };
        let end = world.now() + STEP;
        world.run_to(BUSY, "time passes", |world| world.now() >= end || successor(world).is_some())?;
        Ok(successor(world))
    }

    /// Operators force failovers at random sentinels and times, so that two can take the same epoch.
    fn force_failovers(&mut self, world: &mut World<'_>) -> Result<(), Broken> {
        for _ in 0..self.rng.between(2, 6) {
            let sentinel = self.any(|all| &all.sentinels);
            world.order(sentinel, &format!("SENTINEL FAILOVER {NAME}"))?;
            world.run_for(Millis(self.rng.below(1000) >> self.rng.below(3)))?;
        }
        world.run_for(Millis::from_secs(4))
    }

    fn give_order(&mut self, world: &mut World<'_>, other: HostId, gently: bool) -> Result<(), Broken> {
        let (node, sentinel) = (self.any(|all| &all.nodes), self.any(|all| &all.sentinels));
        let master = self.named_master(world);
        let (host, order) = match self.rng.below(8) {
            kind if gently || kind == 0 => (sentinel, format!("SENTINEL FAILOVER {NAME} COORDINATED")),
            1..=2 => (sentinel, format!("SENTINEL FAILOVER {NAME}")),
            _ if master.is_none_or(|master| master == node) => return Ok(()),
            3..=5 => {
                self.audit.borrow_mut().give_up_writes();
                (node, format!("REPLICAOF {} {PORT}", world.ip(other)))
            }
            _ => (node, format!("REPLICAOF {} {PORT}", world.ip(master.unwrap_or(node)))),
        };
        self.order(world, host, &order).map(drop)
    }

    /// Runs a command. A paused process does not answer.
    fn order(&self, world: &mut World<'_>, host: HostId, command: &str) -> Result<String, Broken> {
        if world.is_paused(host) { Ok(String::new()) } else { world.order(host, command) }
    }

    /// Compares the replicas as Redis Sentinel would, without reading replication IDs.
    fn check_ranks(&self, world: &mut World<'_>) -> Result<(), Broken> {
        let Some(master) = self.named_master(world).filter(|host| Audit::has_data(world, *host)) else {
            return Ok(());
        };
        let find = |state: LinkState, has_data: bool| {
            self.roster.nodes.iter().copied().find(|host| {
                let is_in_state = rules::node(world, *host).is_some_and(|node| {
                    matches!(node.role(), Role::Replica { of } if of.host == world.ip(master))
                        && node.link_state() == Some(state)
                });
                is_in_state && Audit::has_data(world, *host) == has_data
            })
        };
        let waiting = find(LinkState::Handshake(Step::Psync), false);
        let Some((waiting, online)) = waiting.zip(find(LinkState::Online, true)) else { return Ok(()) };
        // A replica cannot know that the files which it has loaded are not the group's.
        let info = self.order(world, waiting, "INFO")?;
        if info.contains("started_empty:0") && info.contains("master_link_down_since_seconds:-1") {
            return Ok(());
        }
        let mut rank = |host| {
            let info = self.order(world, host, "INFO replication")?;
            let field = |name| info.lines().find_map(|line| line.strip_prefix(name)?.parse::<u64>().ok());
            let priority = field("slave_priority:").filter(|priority| *priority > 0);
            Ok::<_, Broken>(priority.zip(field("slave_repl_offset:").map(Reverse)))
        };
        match rank(waiting)?.zip(rank(online)?) {
            // A master that has loaded an AOF begins at offset 0, and so does a replica that has just copied
            // it. As in Redis, an empty replica reports offset 1, so it is ahead until the stream begins.
            Some(((100, Reverse(1)), (100, Reverse(0)))) => Ok(()),
            // If the online replica's priority is above 100, the operator wants it to rank lower.
            Some((first, second)) if first < second && second.0 <= 100 => Err(Broken::new(
                RANKS_LAST,
                format!("{} has {first:?}, before {second:?}", world.name(waiting)),
            )),
            _ => Ok(()),
        }
    }

    /// Crashes a replica that is about to take over, and restarts it soon. It may also lose its disk.
    fn crash_soon(&mut self, world: &mut World<'_>, host: HostId) {
        // Short times are much more likely than long ones.
        let [delay, downtime] =
            [300, 1200].map(|longest| Millis(self.rng.below(longest) >> self.rng.below(10)));
        let at = world.now() + delay;
        let fault = if self.rng.chance(50) { Fault::Kill(host) } else { Fault::LoseDisk(host) };
        let mut plan = FaultPlan::none();
        plan.during((at, at + downtime), fault);
        world.plan(&plan);
    }

    fn master_returns_empty(&mut self, world: &mut World<'_>) -> Result<(), Broken> {
        let master = self.roster.nodes[0];
        // The master must come back with fewer than half of the keys, although the client goes on writing.
        let keys: String = (0..400).map(|key| format!(" old:{key} 1")).collect();
        world.order(master, &format!("MSET{keys}"))?;
        // A sentinel can notice the loss only if it knows the master's replication ID, which changed when the
        // first replica attached.
        world.run_for(self.parameters.periods.info + Millis(500))?;
        world.inflict(Fault::LoseDisk(master))?;
        world.run_for(Millis(self.rng.below(self.parameters.down_after.0)))?;
        world.inflict(Fault::Restart(master))?;
        world.run_for(Millis::from_secs(13))?;
        let survived = self.named_master(world).is_some_and(|master| Audit::has_data(world, master));
        let elections = self.audit.borrow().elections();
        if !survived && elections.get("epochs with an election") == elections.get("epochs with a leader") {
            return Err(Broken::new(SURVIVES, "the master that the sentinels name is empty"));
        }
        self.tally.count("emptied masters replaced", u64::from(survived));
        self.tally.count("emptied masters kept after split votes", u64::from(!survived));
        Ok(())
    }

    /// Kills two masters in turn. Only the minimum of sentinels is left, so the first leader must vote again.
    fn two_masters_die(&mut self, world: &mut World<'_>) -> Result<(), Broken> {
        let needed = self.parameters.quorum.max(self.roster.sentinels.len() / 2 + 1);
        let (mut master, first_death) = (self.roster.nodes[0], world.now());
        for sentinel in &self.roster.sentinels[needed..] {
            world.inflict(Fault::Kill(*sentinel))?;
        }
        for is_second in [false, true] {
            world.inflict(Fault::Kill(master))?;
            // Stop well before the replicas become too old to promote, at ten times `down-after`.
            if world.now().since(first_death) > Millis(5 * self.parameters.down_after.0) {
                return Ok(());
            }
            let successor = |world: &World<'_>| self.named_master(world).filter(|host| world.is_up(*host));
            let bound = Millis(40 * self.parameters.failover_timeout.0);
            world.poll_to(POLL, bound, REPLACED_AGAIN, |world| successor(world).is_some())?;
            master = successor(world).unwrap_or(master);
            self.tally.count("second masters replaced", u64::from(is_second));
            world.run_for(Millis(self.rng.between(100, 1500)))?;
        }
        Ok(())
    }

    /// Ends all faults, and does the operator's part: reconfigures nodes that have a new address, and forces
    /// a failover if there is no master, or if two forced failovers have taken the same epoch. Returns false
    /// if that cannot restore a master.
    fn repair(&mut self, world: &mut World<'_>) -> Result<bool, Broken> {
        world.heal_all()?;
        let nodes = self.roster.nodes.clone();
        let moved: Vec<HostId> = nodes.iter().copied().filter(|node| world.ip(*node) != node.ip()).collect();
        for second in 1..=90 {
            world.run_for(Millis(1000))?;
            if sentinels::settled(world, &self.roster).is_some() && self.all_are_known(world) {
                return Ok(true);
            }
            match self.named_master(world).filter(|host| is_master(world, *host)) {
                _ if second % 5 == 0 && self.has_tie(world) => {
                    self.tally.count("failovers forced to end a tie", 1);
                    let sentinel = self.any(|all| &all.sentinels);
                    world.order(sentinel, &format!("SENTINEL FAILOVER {NAME}"))?;
                }
                Some(master) if second % 3 == 0 => {
                    for node in moved.iter().filter(|node| **node != master) {
                        world.order(*node, &format!("REPLICAOF {} {PORT}", world.ip(master)))?;
                    }
                }
                // All nodes are replicas, and by Redis's rules none may be promoted.
                None if second == 75 => {
                    if let Some(named) = self.named_master(world) {
                        self.tally.count("masters promoted by hand", 1);
                        world.order(named, "REPLICAOF NO ONE")?;
                    }
                }
                None if second % 30 == 0 => {
                    self.tally.count("failovers forced for lack of an eligible replica", 1);
                    world.order(self.roster.sentinels[0], &format!("SENTINEL FAILOVER {NAME}"))?;
                }
                _ => {}
            }
        }
        let is_stranded =
            !moved.is_empty() && !self.named_master(world).is_some_and(|host| is_master(world, host));
        self.tally
            .count("groups that lost their master's address and have no candidate", u64::from(is_stranded));
        Ok(!is_stranded)
    }

    /// True if two sentinels name different masters in the same epoch.
    fn has_tie(&self, world: &World<'_>) -> bool {
        let claims: Vec<_> =
            self.views(world).iter().map(|view| (view.config_epoch(), view.address())).collect();
        claims.iter().any(|one| claims.iter().any(|other| one.0 == other.0 && one.1 != other.1))
    }

    fn all_are_known(&self, world: &World<'_>) -> bool {
        let knows =
            |view: &Watched<'_>, ip: &str| view.at().host == ip || view.replicas().any(|it| it.at.host == ip);
        self.views(world).iter().all(|view| self.roster.nodes.iter().all(|node| knows(view, world.ip(*node))))
    }
}

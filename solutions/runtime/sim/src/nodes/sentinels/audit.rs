//! The rules, checked after every step.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use core_types::{Broken, Endpoint, Epoch, Millis, Periods, Role, RunId};
use node::layers::failover::Stage;
use node::layers::one_replica::LinkState;
use node::{Node, Watched};

use super::data::DataRecord;
use super::failover_time::Stopwatch;
use super::outage::Outage;
use super::{EPOCHS_GROW, KEEPS_ID, MAJORITY, NAME, ONE_CLAIM, ONE_LEADER, ONE_VOTE, ONLY_MASTERS, QUORUM};
use crate::Tally;
use crate::nodes::{NodeHost, rules};
use crate::world::{HostId, World};

/// The maximum delay of a message.
const MAX_DELAY: Millis = Millis::from_secs(10);

const SWITCHES: &str = "changes of master seen by a sentinel";

/// The participants of a run, and their settings.
#[derive(Clone, Debug)]
pub struct Roster {
    /// The sentinels.
    pub sentinels: Vec<HostId>,
    /// The monitored nodes. The first one is the initial master.
    pub nodes: Vec<HostId>,
    /// The `replica-priority` of each node.
    pub priorities: Vec<u32>,
    /// The client.
    pub client: HostId,
    /// The sentinels' timer periods.
    pub periods: Periods,
    /// `down-after-milliseconds`
    pub down_after: Millis,
    /// How many sentinels must agree.
    pub quorum: usize,
}

/// The last observed state of a sentinel.
#[derive(Debug, Default)]
struct SentinelRecord {
    host: HostId,
    id: Option<RunId>,
    starts: u32,
    events: usize,
    votes: usize,
    /// The epoch of the sentinel's newest failover attempt.
    attempt: Option<Epoch>,
    chosen: bool,
    forced: bool,
    /// An operator has ordered that attempt with `COORDINATED`, and the master has not been down since.
    coordinated: bool,
    outage: Outage,
    config_epoch: Epoch,
    current_epoch: Epoch,
    /// When the sentinel last considered each master down, by address.
    held_down: BTreeMap<String, Millis>,
}

/// The last observed state of a monitored node.
#[derive(Debug, Default)]
pub(super) struct NodeRecord {
    host: HostId,
    starts: u32,
    /// The run IDs of all processes that have run on this node.
    pub(super) run_ids: BTreeSet<String>,
    /// When the replica lost its link, if it was online before.
    pub(super) apart_since: Option<Millis>,
    was_online: bool,
}

/// The history of a run. The world checks it after every step.
#[derive(Debug)]
pub struct Audit {
    pub(super) roster: Roster,
    sentinels: Vec<SentinelRecord>,
    pub(super) nodes: Vec<NodeRecord>,
    votes: BTreeMap<(Epoch, usize), RunId>,
    candidates: BTreeMap<Epoch, BTreeSet<usize>>,
    leaders: BTreeMap<Epoch, usize>,
    claims: BTreeMap<Epoch, (Endpoint, usize)>,
    /// Epochs that a sentinel has taken without an election.
    forced: BTreeSet<Epoch>,
    pub(super) data: DataRecord,
    /// The statistics so far, except for the [`elections`](Audit::elections).
    pub tally: Tally,
    pub(super) stopwatch: Stopwatch,
    newest_voter: Option<HostId>,
}

impl Audit {
    /// Checks these hosts after every step of the world.
    pub fn watch(world: &mut World<'_>, roster: Roster) -> Rc<RefCell<Audit>> {
        let sentinels =
            roster.sentinels.iter().map(|&host| SentinelRecord { host, ..SentinelRecord::default() });
        let nodes = roster.nodes.iter().map(|&host| NodeRecord { host, ..NodeRecord::default() });
        let audit = Audit {
            sentinels: sentinels.collect(),
            nodes: nodes.collect(),
            roster,
            votes: BTreeMap::new(),
            candidates: BTreeMap::new(),
            leaders: BTreeMap::new(),
            claims: BTreeMap::new(),
            forced: BTreeSet::new(),
            data: DataRecord::default(),
            tally: Tally::default(),
            stopwatch: Stopwatch::default(),
            newest_voter: None,
        };
        world.always_with(audit, Audit::check)
    }

    /// Returns the sentinel that last sent a new vote, and clears that record.
    pub fn take_newest_voter(&mut self) -> Option<HostId> {
        self.newest_voter.take()
    }

    /// True if a sentinel has voted since the last call of `take_newest_voter`.
    pub fn has_new_voter(&self) -> bool {
        self.newest_voter.is_some()
    }

    /// The number of `+switch-master` events over all sentinels.
    pub fn switches(&self) -> u64 {
        self.tally.get(SWITCHES)
    }

    /// Statistics of the elections so far.
    pub fn elections(&self) -> Tally {
        let mut tally = Tally::default();
        for (epoch, candidates) in &self.candidates {
            let (has_rivals, is_won) = (candidates.len() > 1, self.leaders.contains_key(epoch));
            tally.count("epochs with an election", 1);
            tally.count("epochs with a leader", u64::from(is_won));
            tally.count("epochs with rivals", u64::from(has_rivals));
            tally.count("epochs with a split vote", u64::from(has_rivals && !is_won));
        }
        tally.count("votes", self.votes.len() as u64);
        tally
    }

    fn check(&mut self, world: &World<'_>) -> Result<(), Broken> {
        let id = world.last_stepped();
        if self.roster.client == id {
            self.note_writes(world, id);
        } else if let Some(index) = self.sentinels.iter().position(|record| record.host == id) {
            self.check_sentinel(world, index)?;
        } else if let Some(index) = self.nodes.iter().position(|node_record| node_record.host == id) {
            self.look_at_node(world, index);
            for record in &mut self.sentinels {
                record.outage.look_at_master(world, record.host);
            }
            self.data.look_at(world, id)?;
        }
        let newest = self.claims.last_key_value().map(|(_, (at, _))| at);
        let nodes = &self.roster.nodes;
        let master =
            newest.and_then(|at| nodes.iter().find(|id| world.ip(**id) == at.host)).or(nodes.first());
        if let Some(master) = master.copied() {
            self.watch_master(world, master);
        }
        Ok(())
    }

    fn look_at_node(&mut self, world: &World<'_>, index: usize) {
        let node_record = &mut self.nodes[index];
        let Some(node) = rules::node(world, node_record.host) else { return };
        if node_record.starts != world.starts(node_record.host) {
            node_record.starts = world.starts(node_record.host);
            node_record.run_ids.insert(node.run_id().to_string());
            (node_record.apart_since, node_record.was_online) = (None, false);
        }
        let online = *node.role() == Role::Master || node.link_state() == Some(LinkState::Online);
        node_record.was_online |= online;
        match online {
            true => node_record.apart_since = None,
            false if node_record.was_online => drop(node_record.apart_since.get_or_insert(world.now())),
            false => {}
        }
    }

    fn check_sentinel(&mut self, world: &World<'_>, index: usize) -> Result<(), Broken> {
        let Some(host) = world.get::<NodeHost>(self.sentinels[index].host) else { return Ok(()) };
        let Some(sentinel_tap) = host.sentinel_tap() else { return Ok(()) };
        let node = host.node();
        self.begin_process(world, index, node)?;
        let Some(watched) = node.watched(NAME) else { return Ok(()) };
        self.check_view(world, index, node, &watched)?;
        let record = &mut self.sentinels[index];
        let votes =
            sentinel_tap.votes()[std::mem::replace(&mut record.votes, sentinel_tap.votes().len())..].to_vec();
        for (candidate, epoch) in votes {
            self.note_vote(index, epoch, candidate)?;
        }
        let record = &mut self.sentinels[index];
        let from = std::mem::replace(&mut record.events, sentinel_tap.events().len());
        for event in &sentinel_tap.events()[from..] {
            self.check_event(world, index, event)?;
        }
        Ok(())
    }

    /// After a restart, resets the record and checks that the sentinel has kept its ID.
    fn begin_process(&mut self, world: &World<'_>, index: usize, node: &Node) -> Result<(), Broken> {
        let record = &mut self.sentinels[index];
        if record.starts == world.starts(record.host) {
            return Ok(());
        }
        (record.starts, record.events, record.votes) = (world.starts(record.host), 0, 0);
        (record.attempt, record.chosen, record.outage) = (None, false, Outage::default());
        (record.config_epoch, record.current_epoch) = (Epoch(0), Epoch(0));
        let id = node.sentinel_id();
        if record.id.is_some() && record.id != id {
            let detail = format!("it was {:?}, and is {id:?}", record.id);
            return Err(Broken::new(KEEPS_ID, detail));
        }
        record.id = id;
        Ok(())
    }

    /// Checks and records the changes in a sentinel's view.
    fn check_view(
        &mut self,
        world: &World<'_>,
        index: usize,
        node: &Node,
        watched: &Watched<'_>,
    ) -> Result<(), Broken> {
        let now = world.now();
        let current = node.sentinel_epoch().unwrap_or_default();
        let record = &mut self.sentinels[index];
        if watched.config_epoch() < record.config_epoch || current < record.current_epoch {
            let detail = format!(
                "from {}/{} to {}/{current}",
                record.config_epoch,
                record.current_epoch,
                watched.config_epoch()
            );
            return Err(Broken::new(EPOCHS_GROW, detail));
        }
        record.current_epoch = current;
        record.outage.look_at_sentinel(world, record.host, watched);
        if watched.is_down() {
            record.held_down.insert(watched.at().host.clone(), now);
        }
        if let Some((epoch, stage)) = watched.failover() {
            let is_new = record.attempt != Some(epoch);
            record.attempt = Some(epoch);
            let chosen = stage > Stage::SelectReplica;
            let just_chosen = chosen && (!record.chosen || is_new);
            record.chosen = chosen;
            record.coordinated = if is_new { watched.is_coordinated() } else { record.coordinated };
            record.coordinated &= !watched.is_objectively_down();
            self.data.may_have_lost_writes |= chosen && !record.coordinated;
            // Only an operator can waive the election, whatever the sentinel claims.
            let is_ordered = world.get::<NodeHost>(record.host).is_some_and(NodeHost::was_told_to_fail_over);
            record.forced = is_ordered && watched.is_forced();
            if record.forced {
                self.forced.insert(epoch);
            } else if is_new {
                self.candidates.entry(epoch).or_default().insert(index);
            }
            if just_chosen {
                let SentinelRecord { host, outage, .. } = self.sentinels[index];
                self.check_choice(world, host, watched, outage)?;
            }
        }
        self.data.look_at_master(world, watched);
        self.data.look_at_replicas(self.sentinels[index].host, watched);
        let record = &mut self.sentinels[index];
        if record.config_epoch != watched.config_epoch() {
            record.config_epoch = watched.config_epoch();
            let at = watched.address();
            let (before, by) =
                self.claims.entry(watched.config_epoch()).or_insert_with(|| (at.clone(), index));
            if *before != at && !self.forced.contains(&watched.config_epoch()) {
                let other = world.name(self.sentinels[*by].host);
                let detail = format!("{at} in epoch {}, {other} says {before}", watched.config_epoch());
                return Err(Broken::new(ONE_CLAIM, detail));
            }
        }
        Ok(())
    }

    fn note_vote(&mut self, index: usize, epoch: Epoch, candidate: RunId) -> Result<(), Broken> {
        if !self.votes.contains_key(&(epoch, index)) {
            self.newest_voter = Some(self.sentinels[index].host);
        }
        let before = *self.votes.entry((epoch, index)).or_insert(candidate);
        if before != candidate {
            let detail =
                format!("in epoch {epoch} for {}, and then for {}", before.short(), candidate.short());
            return Err(Broken::new(ONE_VOTE, detail));
        }
        Ok(())
    }

    /// Checks an event that a sentinel has logged.
    fn check_event(&mut self, world: &World<'_>, index: usize, event: &str) -> Result<(), Broken> {
        let fields: Vec<&str> = event.split(' ').collect();
        match fields[..] {
            ["+vote-for-leader", candidate, epoch, ..] => {
                if let (Ok(candidate), Ok(epoch)) = (RunId::parse(candidate.as_bytes()), epoch.parse()) {
                    self.note_vote(index, Epoch(epoch), candidate)?;
                }
            }
            ["+elected-leader", ..] => self.check_leader(world, index)?,
            // Read the address from the event: the sentinel may have switched masters in the same step.
            ["+sdown", "master", _, ip, ..] => {
                self.sentinels[index].held_down.insert(ip.into(), world.now());
            }
            ["+promoted-slave", ..] => {
                self.tally.count("coordinated failovers", u64::from(self.sentinels[index].coordinated));
            }
            ["+odown", "master", _, ip, ..] => self.check_agreement(world, index, ip)?,
            ["+odown", ..] => return Err(Broken::new(ONLY_MASTERS, event)),
            ["+switch-master", _, from, ..] => {
                self.tally.count(SWITCHES, 1);
                // Time only the leader's switch. The other sentinels learn of it later.
                let record = &self.sentinels[index];
                if self.leaders.get(&record.config_epoch) == Some(&index) {
                    self.note_switch(world, from);
                }
            }
            _ => {}
        }
        Ok(())
    }

    fn check_leader(&mut self, world: &World<'_>, index: usize) -> Result<(), Broken> {
        let record = &self.sentinels[index];
        let (Some(epoch), Some(id)) = (record.attempt, record.id) else { return Ok(()) };
        if record.forced {
            return Ok(());
        }
        let other = *self.leaders.entry(epoch).or_insert(index);
        if other != index {
            let other = world.name(self.sentinels[other].host);
            return Err(Broken::new(ONE_LEADER, format!("in epoch {epoch} it was elected, and {other}")));
        }
        let of_epoch = self.votes.iter().filter(|((at, _), _)| *at == epoch);
        let votes = of_epoch.filter(|(_, candidate)| **candidate == id).count();
        let needed = self.roster.quorum.max(self.roster.sentinels.len() / 2 + 1);
        if votes < needed {
            return Err(Broken::new(MAJORITY, format!("in epoch {epoch} it has {votes} of {needed}")));
        }
        Ok(())
    }

    /// Checks `+odown` for the master at `ip`: enough sentinels must have considered it down. Their reports
    /// may be old. A report about an earlier master counts if it is at most [`MAX_DELAY`] old.
    fn check_agreement(&self, world: &World<'_>, index: usize, ip: &str) -> Result<(), Broken> {
        let oldest = Millis(world.now().0.saturating_sub(MAX_DELAY.0));
        let agrees = |record: &&SentinelRecord| {
            record.held_down.contains_key(ip) || record.held_down.values().any(|at| *at >= oldest)
        };
        let others = self.sentinels.iter().enumerate().filter(|(other, _)| *other != index);
        let count = 1 + others.map(|(_, record)| record).filter(agrees).count();
        if count < self.roster.quorum || !self.sentinels[index].held_down.contains_key(ip) {
            let detail = format!("{count} of {} have considered {ip} down", self.roster.quorum);
            return Err(Broken::new(QUORUM, detail));
        }
        Ok(())
    }
}

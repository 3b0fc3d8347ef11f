//! A record of what each node has done and told, and the rules that are checked with each entry.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use core_types::{Broken, Epoch, Millis, NodeId};
use node::ClusterView;

use super::elections::Ballots;
use super::losses::Custody;
use super::node_record::NodeRecord;
use super::wiretap::{Message, SentPacket};
use super::{EPOCHS_GROW, FAIL_BY_MAJORITY, KEEPS_PROMISES, NEW_EPOCH, ONE_OWNER};
use crate::Tally;
use crate::nodes::NodeHost;
use crate::world::{HostId, World};

/// Who takes part, and what nodes were told to go by.
#[derive(Clone, Debug)]
pub struct Roster {
    /// The nodes, those included that join later.
    pub nodes: Vec<HostId>,
    /// The clients: [`ClusterClient`](super::ClusterClient)s.
    pub clients: Vec<HostId>,
    /// `cluster-node-timeout`
    pub timeout: Millis,
    /// Nothing that was said takes longer than this to arrive.
    pub memory: Millis,
    /// A node that lies: it is not held to any rule.
    pub liar: Option<HostId>,
}

/// What has been seen so far. Shared with the world, which checks it after every step.
#[derive(Debug)]
pub struct Audit {
    pub(super) roster: Roster,
    pub(super) records: Vec<NodeRecord>,
    pub(super) ballots: Ballots,
    pub(super) custody: Custody,
    /// Somebody may take an epoch without votes: an operator is at work.
    unvoted_epochs: bool,
    /// Who has claimed slots in an epoch.
    claims: BTreeMap<Epoch, BTreeSet<NodeId>>,
    /// What has happened so far.
    pub tally: Tally,
    newest_voter: Option<(HostId, Stage)>,
}

/// How far a vote has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Stage {
    /// It was decided, and may not be on the disk yet.
    Decided,
    /// It was sent.
    Sent,
}

impl Audit {
    /// Begins to look at these hosts, and makes what it sees a rule of the world. `unvoted_epochs`: epochs may be taken without
    /// votes.
    pub fn watch(world: &mut World<'_>, roster: Roster, unvoted_epochs: bool) -> Rc<RefCell<Audit>> {
        let records = roster.nodes.iter().map(|host| NodeRecord::new(*host)).collect();
        let audit = Audit {
            records,
            ballots: Ballots::default(),
            custody: Custody::new(roster.clients.len()),
            roster,
            unvoted_epochs,
            claims: BTreeMap::new(),
            tally: Tally::default(),
            newest_voter: None,
        };
        world.always_with(audit, Audit::check)
    }

    /// From now on epochs may be taken without votes, or may not.
    pub fn allow_unvoted_epochs(&mut self, unvoted_epochs: bool) {
        self.unvoted_epochs = unvoted_epochs;
    }

    /// A node that has just voted: asked for once.
    pub fn take_newest_voter(&mut self) -> Option<(HostId, Stage)> {
        self.newest_voter.take()
    }

    /// True if somebody has voted since that was last asked.
    pub fn has_new_voter(&self) -> bool {
        self.newest_voter.is_some()
    }

    /// The node of this id.
    pub fn host_of(&self, id: NodeId) -> Option<HostId> {
        self.records.iter().find(|record| record.id == Some(id)).map(|record| record.host)
    }

    fn check(&mut self, world: &World<'_>) -> Result<(), Broken> {
        let id = world.last_stepped();
        if let Some(place) = self.roster.clients.iter().position(|client| *client == id) {
            self.custody.note_writes(world, &self.roster.nodes, place, id);
            return Ok(());
        }
        let place = self.records.iter().position(|record| record.host == id);
        let Some(place) = place.filter(|_| self.roster.liar != Some(id)) else { return Ok(()) };
        let Some(node) = world.get::<NodeHost>(id) else { return Ok(()) };
        let Some(view) = node.node().cluster_view() else { return Ok(()) };
        self.begin_process(world, place, &view)?;
        self.look_into(world, place, &view)?;
        let Some(wiretap) = &node.wiretap else { return Ok(()) };
        let record = &mut self.records[place];
        record.note_ballots(world, &wiretap.ballots);
        let from = std::mem::replace(&mut record.packets_seen, wiretap.sent.len());
        for packet in &wiretap.sent[from..] {
            self.hear(world, place, &view, packet)?;
        }
        Ok(())
    }

    /// A process that was not seen before: the same node, with all that it has promised.
    fn begin_process(
        &mut self,
        world: &World<'_>,
        place: usize,
        view: &ClusterView<'_>,
    ) -> Result<(), Broken> {
        let record = &mut self.records[place];
        if record.starts == world.starts(record.host) {
            return Ok(());
        }
        if record.starts > 0 {
            let died = world.died_at(record.host).unwrap_or(world.now());
            self.custody.note_end(record.host, died);
        }
        let record = &mut self.records[place];
        if record.id.is_some_and(|id| id != view.me()) {
            let detail = format!("it was {:?}, and is {}", record.id, view.me());
            return Err(Broken::new("a node keeps its id across a restart", detail));
        }
        let promised = record.promised.max(record.voted);
        if view.current_epoch() < promised || view.last_vote_epoch() < record.voted {
            let detail = format!(
                "it has used {promised} and voted in {}, and begins with {} and {}",
                record.voted,
                view.current_epoch(),
                view.last_vote_epoch()
            );
            return Err(Broken::new(KEEPS_PROMISES, detail));
        }
        record.begin(world, view);
        Ok(())
    }

    /// What has changed in its view.
    fn look_into(&mut self, world: &World<'_>, place: usize, view: &ClusterView<'_>) -> Result<(), Broken> {
        let now = world.now();
        let myself = view.myself();
        let record = &mut self.records[place];
        if view.current_epoch() < record.current_epoch || view.last_vote_epoch() < record.last_vote {
            let detail = format!(
                "from {}/{} to {}/{}",
                record.current_epoch,
                record.last_vote,
                view.current_epoch(),
                view.last_vote_epoch()
            );
            return Err(Broken::new(EPOCHS_GROW, detail));
        }
        let stood = self.ballots.has_asked(myself.config_epoch(), view.me());
        record.note_owned(view, self.unvoted_epochs && stood)?;
        record.note_the_silent(now, view);
        record.note_rank(now, world, view);
        // Where somebody lies, epochs may rise by as much as it likes.
        if self.roster.liar.is_none() {
            record.note_stand(view.current_epoch(), now, self.roster.timeout);
        }
        record.current_epoch = view.current_epoch();
        if view.last_vote_epoch() > record.last_vote {
            record.last_vote = view.last_vote_epoch();
            self.newest_voter = Some((record.host, Stage::Decided));
        }
        let was = (record.is_master, record.master);
        (record.is_master, record.master) = (myself.is_master(), myself.master());
        match (was.0, record.is_master) {
            (false, true) if !myself.slots().is_empty() && self.roster.liar.is_none() => {
                self.check_winner(world, place, view, was.1)?;
            }
            (true, false) => self.custody.note_end(self.records[place].host, now),
            _ => {}
        }
        let record = &mut self.records[place];
        record.size = view.size();
        // Where somebody lies, nobody can tell who serves what.
        if self.roster.liar.is_some() {
            return Ok(());
        }
        let host = record.host;
        self.custody.look(world, &self.roster.clients, host, view, self.unvoted_epochs)
    }

    /// A packet has left.
    fn hear(
        &mut self,
        world: &World<'_>,
        place: usize,
        view: &ClusterView<'_>,
        packet: &SentPacket,
    ) -> Result<(), Broken> {
        let record = &mut self.records[place];
        let before = record.said.insert(packet.conn, packet.current_epoch).unwrap_or_default();
        if packet.current_epoch < before {
            let detail = format!("it told of {}, and before that of {before}", packet.current_epoch);
            return Err(Broken::new(EPOCHS_GROW, detail));
        }
        // Where somebody lies, others do what they would not do if they knew.
        let all_honest = self.roster.liar.is_none();
        match packet.what {
            Message::Ask { forced } if all_honest => self.note_candidate(world, place, packet, forced)?,
            Message::Vote => {
                let candidate = world.peer(self.records[place].host, packet.conn);
                if self.note_vote(world, place, packet.current_epoch, candidate)? {
                    self.newest_voter = Some((self.records[place].host, Stage::Sent));
                }
            }
            Message::Fail(about) if all_honest => self.check_agreement(world, place, view, about)?,
            Message::Ask { .. } | Message::Fail(_) | Message::Beat | Message::Other => {}
        }
        if all_honest { self.note_claim(place, packet) } else { Ok(()) }
    }

    /// It says whose slots are its own, and since which epoch.
    fn note_claim(&mut self, place: usize, packet: &SentPacket) -> Result<(), Broken> {
        let record = &mut self.records[place];
        if !packet.master {
            record.followed = record.followed.max(packet.config_epoch);
        }
        if !packet.master || packet.slots == 0 {
            return Ok(());
        }
        let epoch = packet.config_epoch;
        if epoch == Epoch(0) {
            return Ok(());
        }
        // A packet that has waited tells of what was so when it was made. What it has followed meanwhile was of a greater
        // epoch than what it owned before.
        let known = record.owned.max(record.followed);
        if epoch <= known && !record.has_owned(epoch) {
            let detail = format!("it claims {} slots in {epoch}, and knew of {known}", packet.slots);
            return Err(Broken::new(NEW_EPOCH, detail));
        }
        record.owned = record.owned.max(epoch);
        record.promised = record.promised.max(epoch);
        let is_new = self.claims.entry(epoch).or_default().insert(packet.sender);
        let claimants = &self.claims[&epoch];
        if !is_new || claimants.len() < 2 {
            return Ok(());
        }
        self.tally.count("epochs with two masters", u64::from(claimants.len() == 2));
        let elected = claimants.iter().filter(|id| self.ballots.has_asked(epoch, **id)).count();
        if (elected > 1 || !self.unvoted_epochs) && !self.ballots.is_miscounted(epoch) {
            let names: Vec<&str> = claimants.iter().map(|id| id.short()).collect();
            return Err(Broken::new(ONE_OWNER, format!("in epoch {epoch}: {}", names.join(", "))));
        }
        Ok(())
    }

    /// It says that somebody has failed. Have enough masters held that node for down?
    ///
    /// Redis counts what any master says, with slots or without, against a majority of those with slots; and a report is
    /// good for two node timeouts from when it arrives.
    fn check_agreement(
        &mut self,
        world: &World<'_>,
        place: usize,
        view: &ClusterView<'_>,
        about: NodeId,
    ) -> Result<(), Broken> {
        let now = world.now();
        let record = &mut self.records[place];
        if record.announced.insert(about, now).is_none_or(|before| now.since(before) > Millis(100)) {
            self.tally.count("FAIL flags announced", 1);
        }
        let oldest = Millis(now.0.saturating_sub(self.roster.timeout.0 * 2 + self.roster.memory.0));
        let holds = |record: &&NodeRecord| record.held_down.get(&about).is_some_and(|at| *at >= oldest);
        let agree = self.records.iter().filter(holds).count();
        let voters = view.members().filter(|member| member.votes()).count();
        // The count was made before this packet left.
        let record = &self.records[place];
        let needed = voters.min(record.size) / 2 + 1;
        let needed = record.needed_then(about, oldest).map_or(needed, |then| then.min(needed));
        if agree < needed {
            let name = self.host_of(about).map_or("somebody", |host| world.name(host));
            let detail =
                format!("{name} is flagged FAIL, but only {agree} of {needed} masters considered it down");
            return Err(Broken::new(FAIL_BY_MAJORITY, detail));
        }
        Ok(())
    }
}

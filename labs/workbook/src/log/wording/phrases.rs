//! What each step's row says.

use std::collections::{BTreeMap, BTreeSet};

use super::master_name;
use crate::log::context::{MOMENT, RoleChange};
use crate::log::event::{
    Abort, Action, Cause, Cluster, Event, LinkFailure, Master, Replica, Sentinel, Server, Stall,
};
use crate::log::finding::Reason;
use crate::log::identity::Node;
use crate::log::line::Role;
use crate::log::peer::{Address, Peer};
use crate::log::syncs::Sync;
use crate::log::timeline::{Step, Timeline};
use crate::log::timestamp::duration;

/// A full synchronisation that takes fewer milliseconds needs only one row.
const QUICK: i64 = 1000;

pub(super) struct Phrase {
    /// Who acts. That is the step's node, unless it reports another's action. `None` is an unnamed replica.
    pub(super) subject: Option<Node>,
    pub(super) singular: String,
    pub(super) plural: String,
    /// Whether the node can log it again without anything new having happened.
    pub(super) repeats: bool,
}

/// The endings of verbs.
#[derive(Clone, Copy)]
struct Endings {
    s: &'static str,
    es: &'static str,
}

impl Phrase {
    fn new(subject: Option<Node>, repeats: bool, text: impl Fn(Endings) -> Option<String>) -> Option<Phrase> {
        let (singular, plural) = (text(Endings { s: "s", es: "es" })?, text(Endings { s: "", es: "" })?);
        Some(Phrase { subject, singular, plural, repeats })
    }
}

/// The phrase of each step that has a row.
pub(super) fn of(timeline: &Timeline) -> Vec<Option<Phrase>> {
    let mut phrases = Vec::from_iter((0..timeline.steps.len()).map(|step| of_step(timeline, step)));
    adjust(timeline, &mut phrases);
    timeline.syncs.iter().for_each(|sync| describe_sync(timeline, sync, &mut phrases));
    phrases
}

/// What one line says by itself.
pub(super) fn of_step(timeline: &Timeline, index: usize) -> Option<Phrase> {
    let step = &timeline.steps[index];
    let subject = match step.event() {
        Event::Sentinel(Sentinel::VoteReceived { voter, .. }) => timeline.identities.of_id(voter),
        _ => timeline.identities.of_log(step.log),
    };
    let repeats = step.event().repeats() && step.context.change.is_none();
    Phrase::new(Some(subject), repeats, |endings| Line { timeline, step, index, endings }.text())
}

/// Removes and completes rows with the help of later lines in the same log.
fn adjust(timeline: &Timeline, phrases: &mut [Option<Phrase>]) {
    let Timeline { steps, identities, .. } = timeline;
    let (mut stalled, mut flagged) = (BTreeMap::new(), BTreeSet::new());
    let votes = BTreeSet::from_iter(steps.iter().filter_map(|step| match step.event() {
        Event::Sentinel(Sentinel::Vote { candidate, epoch }) => Some((candidate, epoch, step.log)),
        _ => None,
    }));
    for (index, step) in steps.iter().enumerate() {
        match step.event() {
            Event::Cluster(Cluster::Stalled(Stall::Votes)) => _ = stalled.insert(step.log, (index, false)),
            Event::Cluster(Cluster::Tally { needed, received }) => {
                if let Some((at, has_tally @ false)) = stalled.get_mut(&step.log)
                    && let Some(Phrase { singular, plural, .. }) = &mut phrases[*at]
                {
                    *has_tally = true;
                    [singular, plural]
                        .into_iter()
                        .for_each(|text| *text += &format!(" ({received} of {needed} needed)"));
                }
            }
            // Redis reports missing votes before any can have arrived.
            Event::Cluster(Cluster::Won) => {
                let early = stalled.remove(&step.log).filter(|(at, _)| step.time - steps[*at].time < MOMENT);
                early.into_iter().for_each(|(at, _)| phrases[at] = None);
            }
            // After a failover, a sentinel flags the old master again, as a replica.
            Event::Sentinel(Sentinel::Down(master)) => _ = flagged.insert((step.log, &master.address)),
            Event::Sentinel(Sentinel::Up(master)) => _ = flagged.remove(&(step.log, &master.address)),
            Event::Sentinel(Sentinel::PeerDown { peer: Peer { address: Some(address), .. }, .. }) => {
                phrases[index].take_if(|_| flagged.remove(&(step.log, address)));
            }
            // The voter's own log may have this vote, under the name of its file.
            Event::Sentinel(Sentinel::VoteReceived { voter, candidate, epoch }) => {
                let mut voters =
                    votes.range((candidate, epoch, 0)..=(candidate, epoch, usize::MAX)).take(100);
                let may_be_voter = |log| {
                    log != step.log && identities.may_be(&identities.of_id(voter), &identities.of_log(log))
                };
                phrases[index].take_if(|_| voters.any(|(.., log)| may_be_voter(*log)));
            }
            _ => {}
        }
    }
}

/// Gives the first step of a synchronisation its row, and the later ones theirs if it takes long.
fn describe_sync(timeline: &Timeline, sync: &Sync, phrases: &mut [Option<Phrase>]) {
    let master = master_name(sync.master.as_ref());
    let reason = sync.reason().map(|reason| format!(" ({})", reason_text(reason))).unwrap_or_default();
    let offset = sync.request.as_ref().and_then(|request| request.offset());
    phrases[sync.step] =
        Phrase::new(sync.replica.clone(), sync.is_full().is_none(), |Endings { s, .. }| {
            Some(match (sync.is_full(), offset) {
                (Some(false), _) => format!("continue{s} from {master} (partial resync)"),
                (Some(true), _) => format!("need{s} a full sync from {master}{reason}"),
                (None, Some(offset)) => format!("ask{s} {master} to continue at offset {offset}"),
                (None, None) => format!("ask{s} {master} for a synchronisation"),
            })
        });

    let took = |done: usize| timeline.steps[done].time - timeline.steps[sync.step].time;
    if sync.is_full() != Some(true) || sync.done().is_some_and(|done| took(done) < QUICK) {
        return;
    }
    if let Some(snapshot) = sync.response.as_ref().and_then(|response| response.snapshot) {
        phrases[snapshot] =
            Phrase::new(sync.master.clone(), false, |Endings { s, .. }| Some(format!("begin{s} a snapshot")));
    }
    if let Some(done) = sync.done() {
        let text =
            |Endings { s, .. }| Some(format!("complete{s} the full sync after {}", duration(took(done))));
        phrases[done] = Phrase::new(sync.replica.clone(), false, text);
    }
}

pub(super) fn reason_text(reason: Reason) -> String {
    match reason {
        Reason::Ahead(bytes) => format!("{bytes} bytes ahead"),
        Reason::NotInBacklog => "offset not in the backlog".into(),
        Reason::OtherHistory => "another replication ID".into(),
        Reason::NoHistory => "no position to continue from".into(),
    }
}

/// A step that is being worded.
struct Line<'t> {
    timeline: &'t Timeline,
    step: &'t Step,
    index: usize,
    endings: Endings,
}

impl Line<'_> {
    fn text(&self) -> Option<String> {
        match (&self.step.context.change, self.step.event()) {
            (Some(change), event) if !matches!(event, Event::Cluster(Cluster::Migrating { .. })) => {
                self.change(change)
            }
            (_, Event::Action(action)) => action_text(action),
            (_, Event::Server(event)) => self.server(event),
            (_, Event::Replica(event)) => self.replica(event),
            (_, Event::Master(event)) => self.master(event),
            (_, Event::Cluster(event)) => self.cluster(event),
            (_, Event::Sentinel(event)) => self.sentinel(event),
            (_, Event::Warning | Event::Routine) => Some(self.verbatim()),
        }
    }

    fn verbatim(&self) -> String {
        self.step.entry.message().to_owned()
    }

    fn peer(&self, peer: &Peer) -> String {
        master_name(self.timeline.identities.of_peer(peer, self.step).as_ref())
    }

    fn at(&self, address: &Address) -> Node {
        self.timeline.identities.of_address(address, self.step)
    }

    fn change(&self, change: &RoleChange) -> Option<String> {
        Some(match change {
            RoleChange::Promoted(Cause::Election) => "promoted to master (election won)".into(),
            RoleChange::Promoted(Cause::Takeover) => "promoted to master (TAKEOVER, without votes)".into(),
            RoleChange::Promoted(Cause::Reset) => "promoted to master (CLUSTER RESET)".into(),
            RoleChange::Promoted(_) => "promoted to master".into(),
            RoleChange::Demoted(master) => format!("demoted to replica of {}", self.peer(master)),
            // Its master may only have another address.
            RoleChange::Redirected(master)
                if self.timeline.identities.of_peer(master, self.step)
                    == self.timeline.master_at(self.index) =>
            {
                return None;
            }
            RoleChange::Redirected(master) => format!("follow{} {}", self.endings.s, self.peer(master)),
        })
    }

    fn server(&self, event: &Server) -> Option<String> {
        let (s, is_sentinel) = (self.endings.s, self.step.entry.role == Role::Sentinel);
        Some(match event {
            // A sentinel's start is the line with its ID, which all servers log.
            Server::OwnId { .. } if is_sentinel => format!("start{s}"),
            Server::Start if is_sentinel => return None,
            Server::Start if self.timeline.lives[self.step.context.life].is_empty => {
                format!("start{s} without data")
            }
            Server::Start => format!("start{s}"),
            Server::Shutdown => format!("shut{s} down"),
            Server::Fatal => self.verbatim(),
            Server::SlowDisk => format!("log{s} that the disk is too slow for the AOF"),
            _ => return None,
        })
    }

    fn replica(&self, event: &Replica) -> Option<String> {
        let (s, master) = (self.endings.s, master_name(self.timeline.master_at(self.index).as_ref()));
        Some(match event {
            Replica::ConnectFailed { error } => format!("cannot connect to {master}: {error}"),
            // A replica that is promoted closes the link itself.
            Replica::LinkLost if self.step.entry.role == Role::Master => return None,
            Replica::LinkLost => format!("lose{s} the link to {master}"),
            Replica::LinkFailed(LinkFailure::Timeout) => {
                format!("hear{s} nothing from {master} for repl-timeout")
            }
            Replica::LinkFailed(LinkFailure::SnapshotTimeout) => {
                format!("get{s} no snapshot within repl-timeout")
            }
            Replica::LinkFailed(LinkFailure::Transfer) => {
                format!("lose{s} the link during the snapshot's transfer")
            }
            Replica::LinkFailed(LinkFailure::Load) => "cannot load the snapshot".into(),
            Replica::LinkFailed(LinkFailure::Other) | Replica::Rejected { .. } => self.verbatim(),
            _ => return None,
        })
    }

    fn master(&self, event: &Master) -> Option<String> {
        let s = self.endings.s;
        let replica = |address: &Option<Address>| {
            super::replica_name(address.as_ref().map(|address| self.at(address)).as_ref())
        };
        Some(match event {
            // A demoted master closes the link to the replica that has replaced it.
            Master::LinkLost { replica: Some(address) }
                if Some(self.at(address)) == self.timeline.master_at(self.index) =>
            {
                return None;
            }
            Master::LinkLost { replica: address } => format!("lose{s} the link to {}", replica(address)),
            Master::TimedOut { replica: address } => {
                format!("disconnect{s} {} after repl-timeout", replica(address))
            }
            Master::OutputLimit { is_replica: true } => {
                format!("close{s} a connection: output buffer limit (a replica's)")
            }
            Master::OutputLimit { is_replica: false } => {
                format!("close{s} a connection: output buffer limit (a client's)")
            }
            Master::SnapshotFailed => self.verbatim(),
            Master::Handover => format!("get{s} the command FAILOVER"),
            _ => return None,
        })
    }

    fn cluster(&self, event: &Cluster) -> Option<String> {
        let s = self.endings.s;
        Some(match event {
            Cluster::Failed { node, .. } => {
                format!("flag{s} {} as FAIL (a majority agrees)", self.peer(node))
            }
            Cluster::Cleared { node } => format!("clear{s} the FAIL flag of {}", self.peer(node)),
            Cluster::Down => format!("stop{s} serving (CLUSTERDOWN)"),
            Cluster::Up => format!("serve{s} clients"),
            Cluster::Manual { is_forced: false } => format!("get{s} the command CLUSTER FAILOVER"),
            Cluster::Manual { is_forced: true } => format!("get{s} the command CLUSTER FAILOVER FORCE"),
            Cluster::Scheduled { delay, rank, offset } => {
                format!("wait{s} {delay} ms (rank {rank}, offset {offset})")
            }
            Cluster::Election { epoch } => format!("ask{s} for votes in epoch {epoch}"),
            Cluster::Vote { candidate, epoch } => {
                format!("vote{s} for {} in epoch {epoch}", self.peer(candidate))
            }
            Cluster::Denied { candidate, reason } => {
                format!("refuse{s} to vote for {}: {reason}", self.peer(candidate))
            }
            Cluster::Stalled(Stall::Votes) => format!("lack{s} a majority of votes"),
            Cluster::Stalled(Stall::Expired) => format!("give{s} up: the election has expired"),
            Cluster::Stalled(Stall::ManualTimeout) => {
                format!("give{s} up: the manual failover has timed out")
            }
            Cluster::Stalled(Stall::Other(reason)) => format!("cannot start an election: {reason}"),
            Cluster::Migrating { master } => {
                format!("migrate{s} to {}, which has no replica", self.peer(master))
            }
            _ => return None,
        })
    }

    fn sentinel(&self, event: &Sentinel) -> Option<String> {
        let (Endings { s, es }, identities) = (self.endings, &self.timeline.identities);
        // Without the master's name, the rows of several masters could not be told apart.
        let name = event
            .master()
            .filter(|_| self.timeline.has_several_masters)
            .map(|master| format!(" ({})", master.name));
        let name = name.unwrap_or_default();
        Some(match event {
            Sentinel::Down(master) => format!("flag{s} {} as down (SDOWN)", self.at(&master.address)),
            Sentinel::ObjectivelyDown { quorum, .. } => {
                format!("reach{es} the quorum of {quorum} (ODOWN){name}")
            }
            Sentinel::Up(master) => format!("see{s} {} again", self.at(&master.address)),
            Sentinel::Reset(master) => format!("forget{s} what was known about {}", master.name),
            Sentinel::Rebooted(master) => {
                format!("notice{s} that {} has restarted", self.at(&master.address))
            }
            Sentinel::PeerDown { peer, .. } => format!("flag{s} {} as down (SDOWN)", self.peer(peer)),
            Sentinel::PeerUp { peer } => format!("see{s} {} again", self.peer(peer)),
            Sentinel::Attempt(_) => match self.step.context.epoch {
                Some(epoch) => format!("ask{s} for votes in epoch {epoch}{name}"),
                None => format!("ask{s} for votes{name}"),
            },
            Sentinel::Manual => format!("get{s} the command SENTINEL FAILOVER"),
            Sentinel::Vote { candidate, epoch } | Sentinel::VoteReceived { candidate, epoch, .. } => {
                format!("vote{s} for {} in epoch {epoch}", identities.of_id(candidate))
            }
            Sentinel::Elected(_) => format!("win{s}, and lead{s} the failover{name}"),
            Sentinel::Promoting { replica, .. } => {
                format!("choose{s} {} as the new master", self.at(replica))
            }
            Sentinel::Switch { new, .. } => format!("switch{es} to {}", self.at(new)),
            Sentinel::Converting { node } => format!("tell{s} {} to become a replica", self.at(node)),
            Sentinel::Repointing { node } => format!("point{s} {} at the current master", self.at(node)),
            Sentinel::EndedEarly => format!("end{s} the failover before all replicas have followed"),
            Sentinel::Aborted { why: Abort::NotElected, .. } => format!("give{s} up: not elected{name}"),
            Sentinel::Aborted { why: Abort::NoGoodReplica, .. } => {
                format!("give{s} up: no replica is fit to be promoted{name}")
            }
            Sentinel::Aborted { why: Abort::ReplicaTimeout, .. } => {
                format!("give{s} up: the chosen replica did not become a master{name}")
            }
            Sentinel::RetryDelay { until } => format!("will not try again before {until}"),
            Sentinel::Tilt => format!("enter{s} TILT mode, and start{s} no failover"),
            Sentinel::TiltOver => format!("leave{s} TILT mode"),
            Sentinel::CannotSave => "cannot save the configuration file".into(),
            _ => return None,
        })
    }
}

fn action_text(action: &Action) -> Option<String> {
    Some(match action {
        Action::Kill { names } => format!("kill {names}"),
        Action::Partition { sides } => format!("partition: {sides}"),
        Action::Heal => "heal".into(),
        Action::Up { names } => format!("up {names}"),
        Action::Down => return None,
    })
}

//! Follows what each log says about each master: from the first sign of trouble to its end in that log.
//!
//! Sentinels share their epochs among all masters, and a cluster among all shards. So every line is assigned
//! to the master that it names, or that its node replicates, and never to whatever else happens at that time.

use std::collections::{BTreeMap, BTreeSet};

use super::context::RoleChange;
use super::event::{Abort, Cluster, Event, Monitored, Sentinel, Stall};
use super::identity::{Identities, Node};
use super::line::Role;
use super::peer::Id;
use super::timeline::Step;

/// The node that an outage is about.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Subject {
    Monitored(Monitored),
    Member(Node),
    /// The master of the cluster replica with this log, which no line names.
    MasterOf(usize),
}

/// One log's view of one outage. The numbers are indices of steps.
pub(super) struct Outage {
    pub(super) subject: Subject,
    pub(super) log: usize,
    pub(super) first: usize,
    /// The node is flagged as down, and a quorum of sentinels agrees.
    pub(super) flag: Option<usize>,
    pub(super) quorum: Option<usize>,
    pub(super) attempts: Vec<Attempt>,
    /// The logged reasons why no failover happens.
    pub(super) obstacles: Vec<usize>,
    /// The other sentinels that were flagged as down at the last flag or attempt.
    pub(super) absent: Vec<usize>,
    pub(super) end: End,
}

/// An election in which this log's node is a candidate.
pub(super) struct Attempt {
    pub(super) step: usize,
    pub(super) epoch: Option<u64>,
    /// The line that reports the defeat.
    pub(super) lost: Option<usize>,
    /// The number of votes for it, if the lines show that.
    pub(super) votes: Option<u64>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum End {
    /// The log ends first.
    Open,
    /// The node answers again.
    Recovered(usize),
    /// Another node is the master.
    Replaced(usize),
    /// The observer has restarted or was reset.
    Forgotten,
}

impl Outage {
    /// The last line of the struggle for a new master.
    pub(super) fn last_effort(&self) -> usize {
        let end = if let End::Replaced(step) = self.end { Some(step) } else { None };
        let attempt = self.attempts.last().map(|attempt| end.unwrap_or(attempt.step));
        attempt.max(self.obstacles.last().copied()).unwrap_or(self.first)
    }
}

/// How many unreachable sentinels are remembered. It keeps the work linear.
const MAX_ABSENT: usize = 100;

/// What is remembered from one line of a log to the next.
#[derive(Default)]
struct State<'a> {
    life: usize,
    open: BTreeMap<Subject, usize>,
    /// The sentinels that it flags as down, each with that line.
    absent: BTreeMap<Node, usize>,
    /// The voters for each candidate in the epoch of its latest attempt.
    votes: BTreeMap<&'a Id, BTreeSet<Option<&'a Id>>>,
    voting_epoch: Option<u64>,
}

struct Follower<'a> {
    identities: &'a Identities,
    outages: Vec<Outage>,
    /// A sentinel's lines about votes do not say for which master they are.
    has_several_masters: bool,
}

/// Returns the outages in the order of their first steps.
pub(super) fn find(steps: &[Step], identities: &Identities, has_several_masters: bool) -> Vec<Outage> {
    let mut follower = Follower { identities, outages: Vec::new(), has_several_masters };
    let mut states = BTreeMap::<_, State<'_>>::new();
    for (index, step) in steps.iter().enumerate() {
        let state = states.entry(step.log).or_default();
        if std::mem::replace(&mut state.life, step.context.life) != step.context.life {
            state.absent.clear();
            // A cluster node may have saved its flags, and may still log that it clears one.
            state.open.retain(|subject, at| {
                follower.outages[*at].end = End::Forgotten;
                matches!(subject, Subject::Member(_))
            });
        }
        match step.event() {
            Event::Sentinel(event) => follower.read_sentinel(state, event, step, index),
            Event::Cluster(event) => follower.read_cluster(state, event, step, index),
            _ => {}
        }
        // A replica stops trying when it is promoted, or follows another master.
        if matches!(step.context.change, Some(RoleChange::Promoted(_) | RoleChange::Redirected(_))) {
            let master = follower.master_of(step);
            let has_tried = |at: &usize| {
                follower.outages[*at].flag.is_none()
                    || matches!(step.context.change, Some(RoleChange::Promoted(_)))
            };
            if state.open.get(&master).is_some_and(has_tried) {
                follower.end(state, &master, End::Replaced(index));
            }
        }
    }
    follower.outages
}

impl<'a> Follower<'a> {
    fn open(&mut self, state: &mut State<'_>, subject: Subject, step: &Step, index: usize) -> &mut Outage {
        if state.open.get(&subject).is_some_and(|at| self.outages[*at].end == End::Forgotten) {
            state.open.remove(&subject);
        }
        let at = *state.open.entry(subject).or_insert_with_key(|subject| {
            let (attempts, obstacles, absent) = Default::default();
            let (subject, log, first) = (subject.clone(), step.log, index);
            self.outages.push(Outage {
                subject,
                log,
                first,
                flag: None,
                quorum: None,
                attempts,
                obstacles,
                absent,
                end: End::Open,
            });
            self.outages.len() - 1
        });
        &mut self.outages[at]
    }

    fn end(&mut self, state: &mut State<'_>, subject: &Subject, end: End) {
        state.open.remove(subject).into_iter().for_each(|at| self.outages[at].end = end);
    }

    fn master_of(&self, step: &Step) -> Subject {
        let master = step.context.master.as_ref().and_then(|master| self.identities.of_peer(master, step));
        master.map_or(Subject::MasterOf(step.log), Subject::Member)
    }

    fn read_sentinel(&mut self, state: &mut State<'a>, event: &'a Sentinel, step: &Step, index: usize) {
        self.read_peers(state, event, step, index);
        let Some(master) = event.master() else { return };
        let subject = Subject::Monitored(master.clone());
        match event {
            Sentinel::Up(_) => return self.end(state, &subject, End::Recovered(index)),
            Sentinel::Reset(_) => return self.end(state, &subject, End::Forgotten),
            // During a failover of its own, a sentinel may name the promoted replica as the old master.
            Sentinel::Switch { .. } => {
                let is_same =
                    |open: &&Subject| matches!(open, Subject::Monitored(it) if it.name == master.name);
                let open = Vec::from_iter(state.open.keys().take(MAX_ABSENT).filter(is_same).cloned());
                return open
                    .iter()
                    .chain([&subject])
                    .for_each(|open| self.end(state, open, End::Replaced(index)));
            }
            Sentinel::Rebooted(_) | Sentinel::Promoting { .. } | Sentinel::Promoted { .. } => return,
            _ => {}
        }

        let is_own = |id: &Id| self.identities.of_id(id).log() == Some(step.log);
        let votes = state.votes.iter().find(|(id, _)| is_own(id)).map(|(_, voters)| voters.len() as u64);
        let votes = votes.filter(|_| !self.has_several_masters);
        let (epoch, absent) = (state.voting_epoch, state.absent.values().copied().collect());
        let outage = self.open(state, subject, step, index);
        outage.absent = absent;
        match event {
            Sentinel::Down(_) => outage.flag = outage.flag.or(Some(index)),
            // The log may begin after the flag.
            Sentinel::ObjectivelyDown { .. } => {
                (outage.flag, outage.quorum) = (outage.flag.or(Some(index)), Some(index));
            }
            Sentinel::Attempt(_) => outage.attempts.push(Attempt {
                step: index,
                epoch: step.context.epoch,
                lost: None,
                votes: None,
            }),
            Sentinel::Aborted { why, .. } => {
                outage.obstacles.push(index);
                let attempt = outage.attempts.last_mut().filter(|attempt| attempt.lost.is_none());
                if let Some(attempt) = attempt.filter(|_| *why == Abort::NotElected) {
                    (attempt.lost, attempt.votes) = (Some(index), votes.filter(|_| attempt.epoch == epoch));
                }
            }
            _ => {}
        }
    }

    /// Reads the lines of a sentinel that name no master.
    fn read_peers(&mut self, state: &mut State<'a>, event: &'a Sentinel, step: &Step, index: usize) {
        // A sentinel counts only the votes of its current epoch.
        let is_counted =
            |epoch: &u64| Some(*epoch) == state.voting_epoch && Some(*epoch) == step.context.epoch;
        match event {
            Sentinel::Attempt(_) => (state.votes, state.voting_epoch) = (BTreeMap::new(), step.context.epoch),
            Sentinel::Vote { candidate, epoch } if is_counted(epoch) && state.votes.len() < MAX_ABSENT => {
                state.votes.entry(candidate).or_default().insert(None);
            }
            Sentinel::VoteReceived { voter, candidate, epoch }
                if is_counted(epoch) && state.votes.len() < MAX_ABSENT =>
            {
                state.votes.entry(candidate).or_default().insert(Some(voter));
            }
            Sentinel::PeerDown { peer, is_sentinel: true } if state.absent.len() < MAX_ABSENT => {
                state.absent.extend(self.identities.of_peer(peer, step).map(|node| (node, index)));
            }
            Sentinel::PeerUp { peer } | Sentinel::Met { peer } => {
                self.identities.of_peer(peer, step).map(|node| state.absent.remove(&node));
            }
            Sentinel::Reset(_) => state.absent.clear(),
            Sentinel::Tilt => {
                state.open.values().take(MAX_ABSENT).for_each(|at| self.outages[*at].obstacles.push(index));
            }
            _ => {}
        }
    }

    fn read_cluster(&mut self, state: &mut State<'_>, event: &Cluster, step: &Step, index: usize) {
        let member = |peer| self.identities.of_peer(peer, step).map(Subject::Member);
        match event {
            Cluster::Failed { node, .. } => {
                let Some(subject) = member(node) else { return };
                let outage = self.open(state, subject, step, index);
                outage.flag = outage.flag.or(Some(index));
            }
            Cluster::Cleared { node } => {
                member(node).iter().for_each(|node| self.end(state, node, End::Recovered(index)));
            }
            Cluster::Manual { .. } => _ = self.open(state, self.master_of(step), step, index),
            Cluster::Election { epoch } => {
                let attempt = Attempt { step: index, epoch: Some(*epoch), lost: None, votes: None };
                self.open(state, self.master_of(step), step, index).attempts.push(attempt);
            }
            // A master that has paused for a manual failover logs its timeout too.
            Cluster::Stalled(stall) if step.entry.role != Role::Master => {
                let outage = self.open(state, self.master_of(step), step, index);
                outage.obstacles.push(index);
                if let Some(attempt) = outage.attempts.last_mut().filter(|_| *stall == Stall::Expired) {
                    attempt.lost = attempt.lost.or(Some(index));
                }
            }
            _ => {}
        }
    }
}

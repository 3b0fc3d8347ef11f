//! Follows each log by itself, and notes for each line what the earlier ones have shown. None of this depends
//! on another log or on another clock.

use std::collections::BTreeSet;
use std::mem::{Discriminant, discriminant};

use super::event::{Cause, Cluster, Event, Master, Replica, Sentinel, Server};
use super::line::Role;
use super::peer::{Address, Id, Peer};
use super::timeline::Step;

/// A node's periodic tasks run at least once in this many milliseconds.
pub(super) const MOMENT: i64 = 1500;

/// What a log has shown up to one of its lines.
#[derive(Default)]
pub(super) struct Context {
    /// The index of the line's [`Life`].
    pub(super) life: usize,
    /// The node's master just before this line.
    pub(super) master: Option<Peer>,
    /// Whether its link to that master has failed, and has not been restored.
    pub(super) is_cut_off: bool,
    /// Whether it has been demoted, and has not synchronised since.
    pub(super) is_stepping_down: bool,
    pub(super) epoch: Option<u64>,
    pub(super) change: Option<RoleChange>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum RoleChange {
    Promoted(Cause),
    Demoted(Peer),
    /// A replica turns to another address or ID.
    Redirected(Peer),
}

/// One process, from its start to its last line. The fields are indices of steps.
#[derive(Default)]
pub(super) struct Life {
    pub(super) log: usize,
    pub(super) first: usize,
    pub(super) last: usize,
    /// `None` if the log begins later.
    pub(super) start: Option<usize>,
    /// The life before this one in the same log.
    pub(super) previous: Option<usize>,
    /// Its shutdown or its fatal error.
    pub(super) exit: Option<usize>,
    /// Whether it became ready without having loaded any data.
    pub(super) is_empty: bool,
    pub(super) is_in_cluster: bool,
    /// Its last role, if a line shows it.
    pub(super) is_master: Option<bool>,
}

/// What is remembered from one line of a process to the next.
#[derive(Default)]
struct State {
    life: usize,
    process: usize,
    preamble: Vec<Discriminant<Server>>,
    master: Option<Peer>,
    is_cut_off: bool,
    is_stepping_down: bool,
    epoch: Option<u64>,
    has_data: bool,
    /// Whether it has acted as a master. The role in a line does not show that, because a cluster replica
    /// starts with `M`.
    has_served: bool,
    /// When it became ready. A node that is started as a replica connects at once.
    ready_at: Option<i64>,
    /// Set when a running master offers its history, until it is known who has told it to.
    offer: Option<Offer>,
    /// The line that shows a promotion without its cause.
    unexplained: Option<usize>,
    /// The nodes that it flags as `FAIL`, and whether those are all.
    flagged: BTreeSet<Id>,
    knows_all_flags: bool,
    is_manual: bool,
}

/// Redis 6 logs the command after its first attempt to connect, and Redis 5 before.
#[derive(Clone, Copy)]
enum Offer {
    Made,
    Connecting(usize),
}

/// Sets the context of each step, and returns the lives.
pub(super) fn follow(steps: &mut [Step], logs: usize) -> Vec<Life> {
    let mut lives = Vec::<Life>::new();
    let mut states = Vec::from_iter((0..logs).map(|_| None::<State>));
    for index in 0..steps.len() {
        let (step, log) = (&steps[index], steps[index].log);
        let previous = states[log].as_ref().map(|state| state.life);
        let mut state = match states[log].take() {
            Some(state) if !state.ends_before(step, &steps[lives[state.life].last]) => state,
            _ => {
                let is_in_cluster = previous.is_some_and(|life| lives[life].is_in_cluster);
                lives.push(Life { log, first: index, previous, is_in_cluster, ..Life::default() });
                State { life: lives.len() - 1, process: step.entry.process, ..State::default() }
            }
        };

        let life = &mut lives[state.life];
        life.last = index;
        state.follow_process(life, step, index);
        state.follow_cluster(step);
        let (master, is_cut_off, is_stepping_down) =
            (state.master.clone(), state.is_cut_off, state.is_stepping_down);
        let change = state.follow_role(life, steps, index);
        steps[index].context =
            Context { life: state.life, master, is_cut_off, is_stepping_down, epoch: state.epoch, change };
        states[log] = Some(state);
    }
    lives
}

impl State {
    /// Whether `step` is from a new process. In a container, each has the PID 1.
    fn ends_before(&self, step: &Step, previous: &Step) -> bool {
        let Event::Server(event) = step.event() else { return false };
        let is_after_preamble = !previous.event().is_preamble() && previous.event() != &Event::Warning;
        let is_other_process = step.entry.process != self.process && step.entry.role != Role::Child;
        let starts_again = self.preamble.contains(&discriminant(event))
            || (is_after_preamble && (self.preamble.is_empty() || step.time - previous.time > MOMENT));
        step.event().is_preamble() && (starts_again || is_other_process)
    }

    fn follow_process(&mut self, life: &mut Life, step: &Step, index: usize) {
        match step.event() {
            Event::Server(event) if step.event().is_preamble() => {
                self.preamble.push(discriminant(event));
                self.knows_all_flags = life.previous.is_none();
                life.start = life.start.or(Some(index));
                life.is_in_cluster |=
                    matches!(event, Server::OwnId { .. }) && step.entry.role != Role::Sentinel;
            }
            Event::Server(Server::DataLoaded) => self.has_data = true,
            Event::Server(Server::Ready { .. }) => {
                life.is_empty = life.start.is_some() && !self.has_data;
                (self.ready_at, self.offer) = (Some(step.time), None);
                life.is_master = life.is_master.or((step.entry.role == Role::Master).then_some(true));
            }
            Event::Server(Server::Shutdown) => life.exit = Some(index),
            Event::Server(Server::Fatal) if step.entry.role != Role::Child || life.start.is_none() => {
                life.exit = life.exit.or(Some(index));
            }
            // A shutdown can fail, and a server can survive an error.
            Event::Replica(_) | Event::Cluster(_) => life.exit = None,
            _ => {}
        }
        life.is_in_cluster |= matches!(step.event(), Event::Cluster(_));
    }

    fn follow_cluster(&mut self, step: &Step) {
        match step.event() {
            Event::Sentinel(Sentinel::NewEpoch { epoch })
            | Event::Cluster(Cluster::Election { epoch } | Cluster::ConfigEpoch { epoch }) => {
                self.epoch = Some(*epoch);
            }
            Event::Cluster(Cluster::Failed { node, .. }) => self.flagged.extend(node.id.clone()),
            Event::Cluster(Cluster::Cleared { node }) => {
                self.flagged.retain(|id| node.id.as_ref() != Some(id));
            }
            // The cluster was complete until now, so no earlier line has flagged a master.
            Event::Cluster(Cluster::Down) => self.knows_all_flags = true,
            Event::Cluster(Cluster::Manual { .. }) => self.is_manual = true,
            // A replica plans an election only when its own master has failed. A manual one has no delay.
            Event::Cluster(Cluster::Scheduled { delay: 1.., .. })
                if self.knows_all_flags && self.flagged.len() == 1 && !self.is_manual =>
            {
                let master = self.master.get_or_insert(Peer { id: None, address: None });
                master.id = master.id.take().or(self.flagged.first().cloned());
            }
            _ => {}
        }
    }

    fn follow_role(&mut self, life: &mut Life, steps: &mut [Step], index: usize) -> Option<RoleChange> {
        let step = &steps[index];
        let has_master_role = step.entry.role == Role::Master;
        let change = match step.event() {
            Event::Replica(Replica::Connecting { master }) => {
                let was_alone = self.ready_at.take().is_some_and(|ready| step.time - ready > MOMENT);
                self.has_served |= was_alone && !life.is_in_cluster && step.entry.role != Role::Unknown;
                self.offer = matches!(self.offer, Some(Offer::Made)).then_some(Offer::Connecting(index));
                self.connect(master)
            }
            Event::Cluster(Cluster::Reconfigured { master } | Cluster::Migrating { master }) => {
                self.has_served |= has_master_role;
                self.turn_to(master.clone())
            }
            Event::Replica(Replica::OffersOwnHistory) => {
                self.offer = self.master.is_none().then_some(Offer::Made);
                return None;
            }
            Event::Replica(Replica::Told { .. }) => {
                match self.offer.take() {
                    Some(Offer::Made) => self.has_served = true,
                    Some(Offer::Connecting(at)) => {
                        steps[at].context.change = self.master.clone().map(RoleChange::Demoted);
                        self.is_stepping_down = true;
                    }
                    None => {}
                }
                return None;
            }
            _ => return self.follow_promotion(life, steps, index),
        };
        life.is_master = Some(false);
        change
    }

    fn connect(&mut self, address: &Address) -> Option<RoleChange> {
        match &mut self.master {
            // The line before has named this master by its ID.
            Some(Peer { address: unknown @ None, .. }) => *unknown = Some(address.clone()),
            Some(Peer { address: Some(known), .. }) if known == address => {}
            _ => return self.turn_to(Peer::at(address.clone())),
        }
        None
    }

    fn turn_to(&mut self, master: Peer) -> Option<RoleChange> {
        let had_master = self.master.replace(master.clone()).is_some();
        (self.is_cut_off, self.is_manual, self.unexplained) = (false, false, None);
        self.is_stepping_down |= self.has_served;
        match std::mem::take(&mut self.has_served) {
            true => Some(RoleChange::Demoted(master)),
            false => had_master.then_some(RoleChange::Redirected(master)),
        }
    }

    fn follow_promotion(&mut self, life: &mut Life, steps: &mut [Step], index: usize) -> Option<RoleChange> {
        let step = &steps[index];
        let has_master_role = step.entry.role == Role::Master;
        let cause = match step.event() {
            Event::Cluster(Cluster::Won) => Cause::Election,
            // The log may begin after the victory.
            Event::Cluster(Cluster::ConfigEpoch { .. }) if !self.has_served => Cause::Election,
            Event::Cluster(Cluster::Takeover) => Cause::Takeover,
            Event::Replica(Replica::MasterMode { cause, .. }) if !self.has_served => *cause,
            Event::Replica(Replica::MasterMode { cause, .. }) => {
                let (cause, earlier) = (*cause, self.unexplained.take()?);
                steps[earlier].context.change = Some(RoleChange::Promoted(cause));
                return None;
            }
            // After `CLUSTER RESET`, Redis logs nothing else. After a command, the next line names the
            // client. If the log begins here, the line before may have had the cause.
            Event::Server(Server::NewHistory { earlier: Some(_), .. })
                if !self.has_served && life.first != index =>
            {
                self.unexplained = Some(index);
                if life.is_in_cluster { Cause::Reset } else { Cause::Unknown }
            }
            event => {
                self.follow_link(event, has_master_role);
                life.is_master = if self.has_served { Some(true) } else { life.is_master };
                return None;
            }
        };
        (self.master, self.is_cut_off, self.is_manual) = (None, false, false);
        (self.has_served, life.is_master) = (true, Some(true));
        Some(RoleChange::Promoted(cause))
    }

    fn follow_link(&mut self, event: &Event, has_master_role: bool) {
        match event {
            Event::Master(Master::Asked { .. } | Master::LinkLost { .. })
            | Event::Cluster(Cluster::Vote { .. }) => {
                self.has_served |= has_master_role && self.master.is_none();
            }
            Event::Replica(Replica::FullSyncDone | Replica::PartialSyncDone) => {
                (self.is_cut_off, self.is_stepping_down) = (false, false);
            }
            // A replica that is promoted closes the link itself.
            event => self.is_cut_off |= event.is_link_failure() && !has_master_role && !self.has_served,
        }
    }
}

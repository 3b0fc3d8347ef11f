//! Who has replaced whom, from the changes in the nodes' states.

use log_reader::Cause;
use sim::{HostId, World};

use super::{State, Step, Truth, View};

/// A running replica has become a master.
#[derive(Debug)]
pub(crate) struct Promotion {
    pub(crate) step: Step,
    pub(crate) new: HostId,
    pub(crate) old: Option<HostId>,
    pub(crate) cause: Cause,
    /// Whether its link to `old` was up.
    pub(crate) was_online: bool,
}

/// A cluster's replica has taken over its master's slots, or a sentinel has announced a new master.
#[derive(Debug)]
pub(crate) struct Failover {
    pub(crate) step: Step,
    pub(crate) name: Option<&'static str>,
    pub(crate) new: HostId,
    pub(crate) old: Option<HostId>,
    pub(crate) epoch: u64,
    /// The index of the latest promotion of `new`.
    pub(crate) promotion: Option<usize>,
    /// The steps at which nodes have made it or adopted it. The first is that of the winner or the leader.
    pub(crate) witnesses: Vec<(HostId, Step)>,
}

impl Truth {
    /// Records what a change in a running process means for the roles.
    pub(super) fn record_failovers(&mut self, world: &World<'_>, before: &State, after: &State) {
        if (before.is_master, after.is_master) == (Some(false), Some(true)) {
            self.record_promotion(world, before, after);
        }
        for (before, after) in before.views.iter().zip(&after.views) {
            let config = |view: &View| (view.config_epoch, view.announced, view.monitored);
            if config(before) != config(after) {
                self.record_config(world, before, after);
            }
        }
    }

    fn record_promotion(&mut self, world: &World<'_>, before: &State, after: &State) {
        let (new, step) = (world.last_stepped(), world.steps());
        let old = before.master.or_else(|| self.host(before.master_id?.as_str()));
        let sender = world.current_conn().and_then(|conn| self.last_state(world.peer(new, conn), step));
        let cause = match sender {
            _ if after.slots_epoch.is_some() => Cause::Election,
            Some(sender) if !sender.views.is_empty() => Cause::Sentinel,
            Some(sender) if sender.is_master.is_some() => Cause::Handover,
            _ => Cause::Command,
        };
        if let Some(epoch) = after.slots_epoch {
            let (promotion, witnesses) = (Some(self.promotions.len()), vec![(new, step)]);
            self.failovers.push(Failover { step, name: None, new, old, epoch, promotion, witnesses });
        }
        self.promotions.push(Promotion { step, new, old, cause, was_online: before.is_online });
    }

    /// The first sentinel that has a configuration is the leader that has made it.
    fn record_config(&mut self, world: &World<'_>, before: &View, after: &View) {
        let (Some(new), epoch) = (after.announced, after.config_epoch) else { return };
        let (name, step) = (Some(after.name), world.steps());
        let witness = (world.last_stepped(), step);
        match self.failovers.iter_mut().find(|one| (one.name, one.epoch, one.new) == (name, epoch, new)) {
            Some(known) => known.witnesses.push(witness),
            None => {
                let promotion = self.promotions.iter().rposition(|promotion| promotion.new == new);
                let (old, witnesses) = (before.monitored, vec![witness]);
                self.failovers.push(Failover { step, name, new, old, epoch, promotion, witnesses });
            }
        }
    }
}

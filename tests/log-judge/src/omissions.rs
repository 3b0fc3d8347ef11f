//! Checks that an account of complete logs leaves out no failover, and no master that is unavailable.

use std::collections::BTreeMap;

use core_types::Broken;
use log_reader::{Finding, LastRole, Node};
use sim::{HostId, Tally};

use crate::claims::Case;
use crate::truth::{State, Step};

const FAILOVERS: &str = "with complete logs, each failover is reported";
const OUTAGES: &str = "with complete logs, each master that is unavailable at the end is reported";

impl Case<'_> {
    pub(crate) fn check_omissions(&self, tally: &mut Tally) -> Result<(), Broken> {
        let reported = self.reported_failovers().unwrap_or_default();
        for (index, failover) in
            self.truth.failovers.iter().enumerate().filter(|(_, one)| one.step <= self.end)
        {
            if !reported.contains_key(&index) {
                let others = Vec::from_iter(reported.values().copied());
                return Err(self.broken(
                    FAILOVERS,
                    &format!("it omits {}", self.describe(failover)),
                    &others,
                ));
            }
            tally.count("failovers that had to be reported", 1);
        }

        for (name, master) in self.masters() {
            let Some(is_reported) = self.is_outage_reported(name, master) else { continue };
            if !is_reported {
                let all = Vec::from_iter(self.account.conclusions());
                return Err(self.broken(OUTAGES, &format!("it omits {}", self.truth.name(master)), &all));
            }
            tally.count("unavailable masters that had to be reported", 1);
        }
        Ok(())
    }

    fn running(&self) -> impl Iterator<Item = (HostId, &State)> {
        self.truth.hosts.keys().filter_map(|host| Some((*host, self.truth.state(*host, self.end)?)))
    }

    /// The masters at the end: those of the sentinels' newest configurations, or those with slots that no
    /// failover has replaced.
    fn masters(&self) -> Vec<(Option<&'static str>, HostId)> {
        let mut newest = BTreeMap::new();
        let mut masters = Vec::new();
        for host in self.truth.hosts.keys().copied() {
            for view in self.truth.states(host, self.end).flat_map(|(_, state)| &state.views) {
                let config = (view.config_epoch, view.announced);
                newest.entry(view.name).and_modify(|known| *known = config.max(*known)).or_insert(config);
            }

            let mut failovers = self.truth.failovers.iter().filter(|one| one.step <= self.end);
            let is_replaced = failovers
                .rfind(|one| one.new == host || one.old == Some(host))
                .is_some_and(|one| one.new != host);
            let last = self.truth.states(host, self.end).find(|(_, state)| state.is_master.is_some());
            masters.extend(
                last.filter(|(_, state)| state.slots_epoch.is_some() && !is_replaced).map(|_| (None, host)),
            );
        }
        masters.extend(newest.into_iter().filter_map(|(name, (_, master))| Some((Some(name), master?))));
        masters
    }

    /// When an observer has set the flag that it has at the end. A flag from `nodes.conf` does not count,
    /// because no line shows whether it has survived the restart.
    fn flagged_at(&self, observer: HostId, name: Option<&str>, master: HostId) -> Option<Step> {
        let states = self.truth.states(observer, self.end);
        let (step, state) = states.take_while(|(_, state)| self.truth.flags(state, name, master)).last()?;
        let before = self.truth.state(observer, step - 1)?;
        (before.process == state.process && before.id.is_some()).then_some(step)
    }

    /// `None` if the master is available, or if no running node has noticed that it is not.
    fn is_outage_reported(&self, name: Option<&str>, master: HostId) -> Option<bool> {
        let is_master = |node: &Node| self.host(node) == Ok(master);
        let any = |is_report: &dyn Fn(&Finding) -> bool| {
            self.account.conclusions().any(|one| is_report(&one.finding))
        };
        let state = self.truth.state(master, self.end);

        if let Some(flagged) =
            self.running().filter_map(|(host, _)| self.flagged_at(host, name, master)).max()
        {
            return Some(self.account.conclusions().any(|conclusion| match &conclusion.finding {
                Finding::StillDown { node, role, .. } => is_master(node) && *role != LastRole::Replica,
                // The observers disagree, and the latest news is that the master has answered.
                Finding::Recovered { node, doubters, .. } => {
                    let lines = self.lines(conclusion).unwrap_or_default();
                    let has_jump = self.truth.hosts.keys().any(|host| self.files.has_wrong_clock(*host));
                    let is_latest = has_jump || lines.iter().any(|line| line.step > flagged);
                    is_master(node) && !doubters.is_empty() && is_latest
                }
                _ => false,
            }));
        }

        // Without a majority, a cluster flags nobody. A master then stops serving, or its replicas miss it.
        let Some(state) = state else {
            let has_noticed = |(host, state): (HostId, &State)| {
                let before = self
                    .truth
                    .states(host, self.end)
                    .take_while(|(_, it)| it.process == state.process && it.master == state.master);
                state.master == Some(master)
                    && !state.is_online
                    && !state.is_syncing
                    && before.into_iter().any(|(_, it)| it.is_online)
            };
            return self.running().any(has_noticed).then(|| {
                any(&|finding| matches!(finding, Finding::LinkDown { master: Some(node), .. } if is_master(node)))
            });
        };
        let mut earlier =
            self.truth.states(master, self.end).take_while(|(_, it)| it.process == state.process);
        let has_stopped = !state.serves && earlier.any(|(_, it)| it.serves);
        has_stopped.then(|| {
            any(&|finding| matches!(finding, Finding::Stopped { nodes, .. } if nodes.iter().any(is_master)))
        })
    }
}

//! Checks that each conclusion is true. The documentation of [`Finding`] says what each one claims.
//!
//! A conclusion's lines only serve to find the event that it is about: each was logged at a known step.

mod availability;
mod data;
mod roles;

use std::collections::BTreeSet;

use core_types::Broken;
use log_reader::{Account, Conclusion, Cost, Finding, Node, StepId};
use sim::{HostId, Tally};

use crate::files::Files;
use crate::truth::{Line, Step, Truth};

const TRUE: &str = "each conclusion from the logs is true";
const ONCE: &str = "no promotion is reported twice";

/// `Err` says why a claim is false.
type Verdict<T = ()> = Result<T, String>;

/// Returns a verdict with this reason unless the condition holds.
macro_rules! ensure {
    ($condition:expr, $($reason:tt)*) => {
        if !$condition {
            return Err(format!($($reason)*));
        }
    };
}
use ensure;

/// One account of one run.
pub(crate) struct Case<'a> {
    pub(crate) truth: &'a Truth,
    pub(crate) files: &'a Files<'a>,
    pub(crate) account: &'a Account,
    /// The last step that the logs have.
    pub(crate) end: Step,
}

impl<'a> Case<'a> {
    pub(crate) fn check_claims(&self, tally: &mut Tally) -> Result<(), Broken> {
        for conclusion in self.account.conclusions() {
            let kind = self.check(conclusion).map_err(|why| self.broken(TRUE, &why, &[conclusion]))?;
            tally.count(kind, 1);
        }
        self.reported_failovers().map_err(|twice| self.broken(ONCE, "these are one event", &twice))?;

        Ok(())
    }

    /// Returns the kind of a true conclusion.
    fn check(&self, conclusion: &Conclusion) -> Verdict<&'static str> {
        use Finding::*;
        let lines = &self.lines(conclusion)?;
        ensure!(!lines.is_empty(), "no line supports it");
        let (kind, verdict) = match &conclusion.finding {
            Failover { name, new, old, epoch } => {
                ("Failover", self.failover(lines, name.as_deref(), new, old, *epoch).map(drop))
            }
            Promotion { cause, new, old, has_replaced } => {
                ("Promotion", self.promotion(lines, *cause, new, old, *has_replaced).map(drop))
            }
            PromotionDelay { node, master, delay } => {
                ("PromotionDelay", self.promotion_delay(lines, node, master, *delay))
            }
            Demotion { node, master } => ("Demotion", self.demotion(lines, node, master)),

            StillDown { name, node, observers, role, may_be_replaced } => {
                ("StillDown", self.still_down(name.as_deref(), node, observers, *role, *may_be_replaced))
            }
            Recovered { node, observers, doubters } => {
                ("Recovered", self.recovered(lines, node, observers, doubters))
            }
            NoFailover { master } => ("NoFailover", self.no_failover(lines, master)),
            Obstacle { node } => ("Obstacle", self.obstacle(lines, node)),
            Stopped { nodes, is_everywhere } => ("Stopped", self.stopped(lines, nodes, *is_everywhere)),
            Interrupted { nodes } => ("Interrupted", self.interrupted(lines, nodes)),
            Resumed { nodes } => ("Resumed", self.resumed(lines, nodes)),
            Exit { node, has_restarted } => ("Exit", self.exit(lines, node, *has_restarted)),

            Diverged { replica, master, bytes, gap, is_done } => {
                ("Diverged", self.diverged(lines, replica, master, *bytes, *gap, *is_done))
            }
            Rejoined { node, master, cost } => {
                let kind = if *cost == Cost::Nothing { "Rejoined at no cost" } else { "Rejoined" };
                (kind, self.rejoined(lines, node, master, *cost))
            }
            NotRejoined { old, new } => ("NotRejoined", self.not_rejoined(lines, old, new)),
            EmptyMaster { replica, master, evidence } => {
                ("EmptyMaster", self.empty_master(lines, replica, master, *evidence))
            }
            RepeatedSyncs { replica, master, count, span } => {
                ("RepeatedSyncs", self.repeated_syncs(lines, replica, master, *count, *span))
            }
            LinkDown { replicas, master, error: _ } => ("LinkDown", self.link_down(replicas, master)),

            Unmatched { nodes } => ("Unmatched", nodes.iter().try_for_each(|node| self.host(node).map(drop))),
        };
        verdict.map(|()| kind)
    }

    /// Whether a host has still had this address or ID when its file begins, or has got it later.
    fn has_name_in_file(&self, host: HostId, node: &Node) -> bool {
        let first = self.files.beginning(host).and_then(|step| self.truth.last_state(host, step));
        let states = self.truth.states(host, self.end).map(|(_, state)| state);
        states.take_while(|state| first.is_some_and(|first| state.process >= first.process)).any(|state| {
            match node {
                Node::Log { .. } => true,
                Node::Id { id, .. } => state.id.as_deref() == Some(id.as_str()),
                Node::Address(address) => *state.ip == *address.host,
            }
        })
    }

    fn host_of_log(&self, name: &str) -> Verdict<HostId> {
        let host = self.truth.hosts.iter().find(|(_, host)| host.name == name);
        host.map(|(id, _)| *id).ok_or_else(|| format!("{name} is only a part of a node's log"))
    }

    pub(crate) fn host(&self, node: &Node) -> Verdict<HostId> {
        let find = |alias: &str| self.truth.host(alias).ok_or_else(|| format!("no node has had {alias}"));
        match node {
            Node::Log { name, .. } => self.host_of_log(name),
            Node::Address(address) => find(&address.host),
            Node::Id { id, address } => {
                let host = find(id.as_str())?;
                let at_address = address.as_ref().map_or(Ok(host), |address| find(&address.host))?;
                ensure!(at_address == host, "{} has never had the address {node}", id.as_str());
                Ok(host)
            }
        }
    }

    fn host_if_named(&self, node: &Option<Node>) -> Verdict<Option<HostId>> {
        node.as_ref().map(|node| self.host(node)).transpose()
    }

    /// The hosts of a list, which must name each one once.
    fn hosts(&self, nodes: &[Node]) -> Verdict<BTreeSet<HostId>> {
        let hosts = nodes.iter().map(|node| self.host(node)).collect::<Verdict<BTreeSet<_>>>()?;
        ensure!(hosts.len() == nodes.len(), "a node is counted twice");
        Ok(hosts)
    }

    pub(crate) fn lines(&self, conclusion: &Conclusion) -> Verdict<Vec<&'a Line>> {
        let find = |line: &StepId| {
            let (log, text) = self.account.line(*line);
            self.files
                .find(self.host_of_log(log)?, text)
                .ok_or_else(|| format!("{log} has not logged {text}"))
        };
        conclusion.lines.iter().map(find).collect()
    }

    /// A broken rule, with the conclusions that break it and their lines.
    pub(crate) fn broken(&self, rule: &str, why: &str, conclusions: &[&Conclusion]) -> Broken {
        let mut detail = why.to_owned();
        for Conclusion { finding, lines } in conclusions {
            detail += &format!("\n  claim:  {finding:?}");
            for (log, text) in lines.iter().map(|line| self.account.line(*line)) {
                detail += &format!("\n    {log}  {text}");
            }
        }
        Broken::new(rule, detail)
    }
}

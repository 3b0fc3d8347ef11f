//! Checks that each conclusion is true. The documentation of [`Finding`] says what each one claims.
//!
//! A conclusion's lines only serve to find the event that it is about: each was logged at a known step.

mod availability;
mod data;
mod roles;

use std::collections::BTreeSet;

use core_types::Broken;
use sim::{HostId, Tally};
use workbook::log::{Conclusion, Cost, Finding, Node, Timeline};

use crate::files::Files;
use crate::truth::{Line, Step, Truth};

const TRUE: &str = "each conclusion from the logs is true";
const ONCE: &str = "no promotion is reported twice";
const CLOCKS: &str = "lines are in an impossible order only if a clock is wrong";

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
    pub(crate) timeline: &'a Timeline,
    /// The last step that the logs have.
    pub(crate) end: Step,
}

impl<'a> Case<'a> {
    pub(crate) fn check_claims(&self, tally: &mut Tally) -> Result<(), Broken> {
        for conclusion in self.timeline.conclusions() {
            let kind = self.check(conclusion).map_err(|why| self.broken(TRUE, &why, &[conclusion]))?;
            tally.count(kind, 1);
        }
        self.reported_failovers().map_err(|twice| self.broken(ONCE, "these are one event", &twice))?;

        for logs in self.timeline.impossible_orders() {
            if !logs
                .iter()
                .any(|log| self.host_of_log(log).is_ok_and(|host| self.files.has_wrong_clock(host)))
            {
                return Err(Broken::new(CLOCKS, format!("{logs:?} have the right time")));
            }
            tally.count("impossible orders", 1);
        }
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
            Demotion { node, master } => ("Demotion", self.demotion(lines, node, master)),
            TwoMasters { old, new } => ("TwoMasters", self.two_masters(lines, old, new)),
            NoLeader { source } => ("NoLeader", self.no_leader(lines, source)),

            StillDown { name, node, observers, is_master, may_be_replaced } => {
                ("StillDown", self.still_down(name.as_deref(), node, observers, *is_master, *may_be_replaced))
            }
            Recovered { node, observers, doubters, is_replica } => {
                ("Recovered", self.recovered(lines, node, observers, doubters, *is_replica))
            }
            NoFailover { master } => ("NoFailover", self.no_failover(lines, master)),
            Obstacle { node } => ("Obstacle", self.obstacle(lines, node)),
            Stalled(stage) => ("Stalled", self.stalled(lines, *stage)),
            LostElections { name, attempts, votes } => {
                ("LostElections", self.lost_elections(name.as_deref(), attempts, *votes))
            }
            SentinelsDown { observer, sentinels } => {
                ("SentinelsDown", self.sentinels_down(observer, sentinels))
            }
            Stopped { nodes, is_everywhere } => ("Stopped", self.stopped(lines, nodes, *is_everywhere)),
            Resumed { nodes } => ("Resumed", self.resumed(lines, nodes)),
            Exit { node, is_final } => ("Exit", self.exit(lines, node, *is_final)),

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
            OtherHistory { replica, master } => ("OtherHistory", self.other_history(lines, replica, master)),
            RepeatedSyncs { replica, master, count, span, reasons } => {
                ("RepeatedSyncs", self.repeated_syncs(lines, replica, master, *count, *span, reasons))
            }
            LinkBreaks { replica } => ("LinkBreaks", self.link_breaks(lines, replica)),
            LinkDown { replicas, master, error: _ } => ("LinkDown", self.link_down(replicas, master)),
            Synced { replicas, result } => ("Synced", self.synced(lines, replicas, *result)),

            Unmatched { nodes, candidates } => ("Unmatched", self.unmatched(nodes, candidates)),
        };
        verdict.map(|()| kind)
    }

    /// If the log of an unmatched node has been read, it must be a candidate.
    fn unmatched(&self, nodes: &[Node], candidates: &[Node]) -> Verdict {
        let candidates = self.hosts(candidates)?;
        let mut authors = BTreeSet::new();
        for conclusion in self.timeline.conclusions() {
            authors.extend(self.lines(conclusion)?.iter().map(|line| line.host));
        }
        for node in nodes {
            let host = self.host(node)?;
            let is_read = authors.contains(&host) && self.has_name_in_file(host, node);
            ensure!(candidates.contains(&host) || !is_read, "{node} is {}", self.truth.name(host));
        }
        Ok(())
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
        let find = |line: &usize| {
            let (log, text) = self.timeline.line(*line);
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
            for (log, text) in lines.iter().map(|line| self.timeline.line(*line)) {
                detail += &format!("\n    {log}  {text}");
            }
        }
        Broken::new(rule, detail)
    }
}

//! Claims about who is down, and about why no failover has followed.

use log_reader::{LastRole, Node};
use sim::HostId;

use super::{Case, Verdict, ensure};
use crate::truth::{Line, State, Step, View};

impl<'a> Case<'a> {
    /// The states of a line's author just before and just after it.
    fn change(&self, line: &Line) -> Verdict<[&'a State; 2]> {
        let [before, after] = [line.step - 1, line.step].map(|step| self.truth.last_state(line.host, step));
        Ok([before.or(after).ok_or("its author has never run")?, after.ok_or("its author has never run")?])
    }

    /// A host's state where its log ends.
    fn final_state(&self, host: HostId) -> Verdict<&'a State> {
        Ok(self.truth.last_state(host, self.end).ok_or("the node has never run")?)
    }

    /// The last role that a host has had up to this step.
    fn was_master(&self, host: HostId, step: Step) -> Option<bool> {
        self.truth.states(host, step).find_map(|(_, state)| state.is_master)
    }

    pub(super) fn still_down(
        &self,
        name: Option<&str>,
        node: &Node,
        observers: &[Node],
        role: LastRole,
        may_be_replaced: bool,
    ) -> Verdict {
        let host = self.host(node)?;
        for observer in self.hosts(observers)? {
            let flags = self.truth.flags(self.final_state(observer)?, name, host);
            ensure!(flags, "{} does not flag it at the end", self.truth.name(observer));
        }

        // For sentinels, the master is the node that they monitor. The flags have shown that.
        let is_master = (role != LastRole::Unknown).then_some(role == LastRole::Master);
        let actual = if name.is_some() { Some(true) } else { self.was_master(host, self.end) };
        ensure!(is_master.is_none() || is_master == actual, "its last role is the other one");

        // A failover that the account reports must not be denied in its next sentence.
        let mut failovers = self.truth.failovers.iter().enumerate().filter(|(_, one)| one.step <= self.end);
        let last = failovers.rfind(|(_, one)| one.name == name && (one.new == host || one.old == Some(host)));
        if let Some((index, failover)) = last.filter(|(_, one)| one.new != host && is_master != Some(false)) {
            let is_reported = self.reported_failovers().is_ok_and(|reported| reported.contains_key(&index));
            ensure!(may_be_replaced || !is_reported, "the logs show {}", self.describe(failover));
        }
        Ok(())
    }

    pub(super) fn recovered(
        &self,
        lines: &[&Line],
        node: &Node,
        observers: &[Node],
        doubters: &[Node],
    ) -> Verdict {
        let host = self.host(node)?;
        self.hosts(&[observers, doubters].concat())?;
        for observer in self.hosts(observers)? {
            let line = lines.iter().find(|line| line.host == observer).ok_or("an observer has no line")?;
            let [before, after] = self.change(line)?;
            // A host that has lost its disk has two IDs, and the old one stays flagged.
            let flags = |state: &State| {
                let members = state.failed.iter().filter(|id| self.truth.host(id.as_str()) == Some(host));
                members.count() + usize::from(state.failed.is_empty() && self.truth.flags(state, None, host))
            };
            ensure!(flags(after) < flags(before), "{} has cleared no flag of it", self.truth.name(observer));
        }
        for doubter in self.hosts(doubters)? {
            let flags = self.truth.flags(self.final_state(doubter)?, None, host);
            ensure!(flags, "{} does not flag it at the end", self.truth.name(doubter));
        }
        Ok(())
    }

    pub(super) fn no_failover(&self, lines: &[&Line], master: &Option<Node>) -> Verdict {
        let master = self.host_if_named(master)?;
        for line in lines {
            let is_about_it = |state: &State| match master {
                Some(master) => {
                    let is_monitored = state.views.iter().any(|view| view.monitored == Some(master));
                    is_monitored || state.master == Some(master) || self.truth.flags(state, None, master)
                }
                None => state.is_master == Some(false),
            };
            ensure!(self.change(line)?.into_iter().any(is_about_it), "a line is about another master");
        }
        Ok(())
    }

    pub(super) fn obstacle(&self, lines: &[&Line], node: &Node) -> Verdict {
        ensure!(lines[0].host == self.host(node)?, "another node has logged it");
        let [before, after] = self.change(lines[0])?;
        let has_aborted =
            |(before, after): (&View, &View)| before.attempt.is_some() && after.attempt != before.attempt;
        let is_sentinel_stopped = after.is_tilted || before.views.iter().zip(&after.views).any(has_aborted);
        ensure!(is_sentinel_stopped || after.is_master.is_some(), "no failover was held up");
        Ok(())
    }

    pub(super) fn stopped(&self, lines: &[&Line], nodes: &[Node], is_everywhere: bool) -> Verdict {
        for host in self.hosts(nodes)? {
            ensure!(!self.final_state(host)?.serves, "{} serves at the end", self.truth.name(host));
        }

        // Which lines belong to an incident depends on the clocks.
        let since = lines.iter().map(|line| line.step).min().unwrap_or(0);
        let has_resumed = |host: &HostId| {
            let mut later = self.truth.states(*host, self.end).take_while(|(step, _)| *step > since);
            let has_stopped = later.any(|(step, state)| {
                !state.serves
                    && self
                        .truth
                        .state(*host, step - 1)
                        .is_some_and(|it| it.serves && it.process == state.process)
            });
            has_stopped && self.final_state(*host).is_ok_and(|state| state.serves)
        };
        let is_partial = self.files.are_complete && self.truth.hosts.keys().any(has_resumed);
        ensure!(!is_everywhere || !is_partial, "another node has stopped later, and serves again");
        Ok(())
    }

    pub(super) fn interrupted(&self, lines: &[&Line], nodes: &[Node]) -> Verdict {
        for host in self.hosts(nodes)? {
            let line = lines.iter().find(|line| line.host == host).ok_or("a node has no line")?;
            let [_, after] = self.change(line)?;
            ensure!(!after.serves, "{} has not stopped", self.truth.name(host));
        }
        Ok(())
    }

    pub(super) fn resumed(&self, lines: &[&Line], nodes: &[Node]) -> Verdict {
        for host in self.hosts(nodes)? {
            let line = lines.iter().find(|line| line.host == host).ok_or("a node has no line")?;
            let [before, after] = self.change(line)?;
            let mut later = self.truth.states(host, self.end).take_while(|(step, _)| *step > line.step);
            let stays = later.all(|(_, state)| state.serves || state.process != after.process);
            ensure!(!before.serves && after.serves && stays, "{} has not resumed", self.truth.name(host));
        }
        Ok(())
    }

    pub(super) fn exit(&self, lines: &[&Line], node: &Node, has_restarted: Option<bool>) -> Verdict {
        let (host, step) = (self.host(node)?, lines[0].step);
        ensure!(self.truth.state(host, step).is_none(), "it has kept running");
        let actual = self.truth.states(host, self.end).any(|(start, _)| start > step);
        ensure!(has_restarted == Some(actual), "whether it has started again is wrong");
        Ok(())
    }

    pub(super) fn link_down(&self, replicas: &[Node], master: &Option<Node>) -> Verdict {
        let master = self.host_if_named(master)?;
        for replica in self.hosts(replicas)? {
            let (state, name) = (self.final_state(replica)?, self.truth.name(replica));
            ensure!(state.is_master == Some(false) && !state.is_online, "{name} has no link that is down");
            ensure!(master.is_none() || master == state.master, "{name} has another master");
        }
        Ok(())
    }
}

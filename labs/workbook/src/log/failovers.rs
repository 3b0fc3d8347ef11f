//! Finds the failovers. Several nodes report each one, and it counts once.

use std::collections::BTreeMap;

use super::messages::Kind;
use super::names::Names;
use super::timeline::Step;

/// A sentinel learns of the promotion that it has ordered within this many milliseconds.
const CONFIRMATION: i64 = 15_000;

/// A node has replaced its master.
#[derive(Debug)]
pub(super) struct Failover {
    /// The first step that reports it.
    pub(super) step: usize,
    pub(super) by: By,
    pub(super) new: String,
    /// `None` if no line names the former master.
    pub(super) old: Option<String>,
    pub(super) epoch: Option<u64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum By {
    Cluster,
    Sentinel,
    /// `REPLICAOF NO ONE` or `FAILOVER`, from a client whose log is not here.
    Command,
}

pub(super) fn find(steps: &[Step], names: &Names) -> Vec<Failover> {
    let mut failovers: Vec<Failover> = Vec::new();
    // The latest failover of each promoted node, and all those of each master that sentinels monitor.
    let (mut won, mut monitored) = (BTreeMap::new(), BTreeMap::<&str, Vec<usize>>::new());
    // The nodes that each cluster node has flagged since its last promotion or start.
    let mut flagged = BTreeMap::<&str, Vec<String>>::new();
    for (index, step) in steps.iter().enumerate() {
        let node = step.subject.as_str();
        let own = |by, old| Failover { step: index, by, new: node.to_owned(), old, epoch: None };
        match step.kind() {
            Some(Kind::Failed) => flagged.entry(node).or_default().push(names.of(&step.values[0])),
            Some(Kind::Start | Kind::Manual) => drop(flagged.remove(node)),
            Some(Kind::Won) => {
                // A replica stands for election only when its own master has failed.
                let only_flagged = flagged.remove(node).filter(|all| all.iter().all(|one| *one == all[0]));
                let old = step.master.clone().or(only_flagged.and_then(|mut all| all.pop()));
                won.insert(node.to_owned(), failovers.len());
                let is_elected = step.entry.message().starts_with("Failover election");
                failovers
                    .push(Failover { epoch: step.epoch.filter(|_| is_elected), ..own(By::Cluster, old) });
            }
            Some(Kind::ConfigEpoch) => {
                won.get(node).into_iter().for_each(|at| failovers[*at].epoch = step.epoch);
            }
            Some(Kind::FormerMaster) => {
                won.get(node).into_iter().for_each(|at| failovers[*at].old = Some(names.of(&step.values[0])));
            }
            Some(Kind::MasterMode) if !step.row.is_empty() => {
                let is_known =
                    |at: &usize| failovers[*at].by == By::Sentinel && is_close(steps, &failovers[*at], step);
                if !won.get(node).is_some_and(is_known) {
                    won.insert(node.to_owned(), failovers.len());
                    failovers.push(own(By::Command, step.master.clone()));
                }
            }
            Some(kind @ (Kind::Promoted | Kind::Switch)) => {
                let (name, old, new) = match (kind, &step.values[..]) {
                    (Kind::Promoted, [new, name, old]) => (name, names.of(old), names.of(new)),
                    (_, [name, addresses @ ..]) => {
                        (name, names.of(&addresses[..2].join(" ")), names.of(&addresses[2..].join(" ")))
                    }
                    _ => continue,
                };
                let earlier = monitored.entry(name).or_default();
                // The same node cannot be promoted twice in a row, or twice in one epoch.
                let is_same = |(age, at): (usize, &usize)| {
                    failovers[*at].new == new
                        && (age == 0 || (step.epoch.is_some() && failovers[*at].epoch == step.epoch))
                };
                if let Some(at) = earlier
                    .iter()
                    .rev()
                    .enumerate()
                    .take(100)
                    .find(|found| is_same(*found))
                    .map(|(_, at)| *at)
                {
                    failovers[at].epoch = failovers[at].epoch.or(step.epoch);
                    continue;
                }
                // The promoted node has logged it first, under its own name or one that we could not match.
                let is_order =
                    |at: &usize| failovers[*at].by == By::Command && is_close(steps, &failovers[*at], step);
                let last =
                    failovers.len().checked_sub(1).filter(|at| failovers[*at].old.as_ref() == Some(&old));
                let at = won
                    .get(&new)
                    .copied()
                    .filter(is_order)
                    .or(last.filter(is_order))
                    .unwrap_or(failovers.len());
                let first = failovers.get(at).map_or(index, |order| order.step);
                let failover = Failover {
                    step: first,
                    by: By::Sentinel,
                    new: new.clone(),
                    old: Some(old),
                    epoch: step.epoch,
                };
                failovers.splice(at..failovers.len().min(at + 1), [failover]);
                won.insert(new, at);
                earlier.push(at);
            }
            _ => {}
        }
    }
    failovers
}

fn is_close(steps: &[Step], failover: &Failover, step: &Step) -> bool {
    step.time - steps[failover.step].time <= CONFIRMATION
}

impl Failover {
    /// Such as `node-3 replaced node-2`.
    pub(super) fn summary(&self) -> String {
        match &self.old {
            Some(old) => format!("{} replaced {old}", self.new),
            None => format!("{} became a master", self.new),
        }
    }

    /// Such as `Failover in epoch 7: node-3 replaced node-2`.
    pub(super) fn title(&self) -> String {
        match (self.by, self.epoch) {
            (By::Command, _) => format!("Promotion by a command: {}", self.summary()),
            (_, Some(epoch)) => format!("Failover in epoch {epoch}: {}", self.summary()),
            (_, None) => format!("Failover: {}", self.summary()),
        }
    }
}
